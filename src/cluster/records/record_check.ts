import { FormatError } from "../../codec/mod.ts";
import {
  ELEMENT_BYTES_MAX,
  FIELD_NAME_BYTES_MAX,
  ID_BYTES_MAX,
  KIND_BYTES_MAX,
  REGISTER_OVERHEAD_BYTES,
  WRITTEN_LIMITS,
} from "./limits.ts";
import type { RecordState } from "./record.ts";

const encoder = new TextEncoder();
const NAME_PATTERN = /^[a-z][a-z0-9_]*$/;
const ID_PATTERN = /^[A-Za-z0-9._:-]+$/; // Safe in addresses, log lines and file names.

/** @throws {FormatError} if `kind` cannot name a kind */
export function checkKind(kind: string): void {
  if (kind.length > KIND_BYTES_MAX || !NAME_PATTERN.test(kind)) throw invalidName("kind", kind, KIND_BYTES_MAX);
}

/** @throws {FormatError} if `id` cannot be a record's id */
export function checkId(id: string): void {
  if (id.length > ID_BYTES_MAX || !ID_PATTERN.test(id)) throw invalidName("id", id, ID_BYTES_MAX);
}

/**
 * Checks the invariants that hold even after merges: names are valid, and a live record is not empty.
 *
 * @throws {FormatError} with the record and the violation
 */
export function checkNames(state: RecordState): void {
  checkKind(state.kind);
  checkId(state.id);
  if (state.deletedAt !== undefined) return;
  const errorPrefix = `Cannot keep ${state.kind} "${state.id}"`;
  if (state.fields.size + state.sets.size === 0) {
    throw new FormatError(`${errorPrefix}: it has neither fields nor sets`);
  }
  for (const name of [...state.fields.keys(), ...state.sets.keys()]) {
    if (name.length > FIELD_NAME_BYTES_MAX || !NAME_PATTERN.test(name)) {
      throw invalidName("field", name, FIELD_NAME_BYTES_MAX);
    }
  }
  for (const [name, elements] of state.sets) {
    if (elements.size === 0) throw new FormatError(`${errorPrefix}: set "${name}" has no elements`);
    for (const element of elements.keys()) {
      if (!element.isWellFormed()) {
        throw new FormatError(`${errorPrefix}: an element of set "${name}" is not valid Unicode`);
      }
      const bytes = encoder.encode(element).length;
      if (bytes > ELEMENT_BYTES_MAX) {
        throw new FormatError(
          `${errorPrefix}: an element of set "${name}" has ${bytes} bytes, the limit is ${ELEMENT_BYTES_MAX}`,
        );
      }
    }
  }
}

/** Returns an upper bound of the packed size of a record's registers. */
export function bytesOf({ fields, sets }: RecordState): number {
  let bytes = 0;
  for (const [name, { value }] of fields) bytes += name.length + value.length + REGISTER_OVERHEAD_BYTES;
  for (const [name, elements] of sets) {
    bytes += name.length;
    for (const element of elements.keys()) bytes += encoder.encode(element).length + REGISTER_OVERHEAD_BYTES;
  }
  return bytes;
}

/** Describes the first write limit that a record exceeds, if any. */
export function sizeProblem(state: RecordState): string | undefined {
  const { sets } = state;
  const found: ReadonlyArray<readonly [label: string, count: number, max: number]> = [
    ["fields", countedFields(state), WRITTEN_LIMITS.fields],
    ["sets", sets.size, WRITTEN_LIMITS.sets],
    ...[...sets].map(([name, { size }]) => [`elements in set "${name}"`, size, WRITTEN_LIMITS.setElements] as const),
    ["bytes", bytesOf(state), WRITTEN_LIMITS.bytes],
  ];
  const exceeded = found.find(([, count, max]) => count > max);
  return exceeded &&
    `Cannot keep ${state.kind} "${state.id}": ${exceeded[0]} are ${exceeded[1]}, the limit is ${exceeded[2]}`;
}

/** Git credentials have a limit of their own. If they counted here, a user could leave no room for a password reset. */
function countedFields({ fields }: RecordState): number {
  return [...fields.keys()].filter((name) => !name.startsWith("git_credential_")).length;
}

function invalidName(label: string, text: string, max: number): FormatError {
  return new FormatError(
    `Cannot use "${text.slice(0, max)}" as ${label}: expected up to ${max} characters of ${
      label === "id" ? "letters, digits and . _ : -" : "a-z, 0-9 and _, a letter first"
    }`,
  );
}
