import { ACCESS_FIELDS, namesField } from "../../src/cluster/records/access_fields.ts";
import { isEditMetadata, SHARED_KINDS, type Write } from "../../src/cluster/records/mod.ts";
import { REVOCATION_FIELDS } from "../../src/cluster/records/revocations.ts";

/** The fields that have passed the check, which simulations repeat for every write. */
const classified = new Set<string>();

/** Checks that `access_fields.ts` lists a field of a replicated kind in exactly one class. */
export function isClassified(kind: string, field: string): boolean {
  if (classified.has(`${kind}.${field}`) || REVOCATION_FIELDS.includes(field) || isEditMetadata(field)) return true;
  const { lists = {}, ...classes } = ACCESS_FIELDS[kind];
  const matches = [...Object.keys(lists), ...Object.values(classes)].filter((names) => namesField(names, field));
  if (matches.length === 1) classified.add(`${kind}.${field}`);
  return matches.length === 1;
}

/**
 * Fails if product code writes a replicated field that is not classified, which catches the registers that no schema
 * declares. Tests may write any field, for example to imitate a later release.
 *
 * @param method the running method that received the writes, whose caller is their author
 */
export function assertClassified(writes: readonly Write[], method: (...args: never[]) => unknown): void {
  const unclassified = writes.flatMap((write) =>
    write.op === "delete" || !SHARED_KINDS.includes(write.kind)
      ? []
      : Object.keys({ ...write.fields, ...write.sets }).filter((field) => !isClassified(write.kind, field))
        .map((field) => `${write.kind}.${field}`)
  );
  if (unclassified.length === 0) return;
  const error = new Error(`Classify these fields in src/cluster/records/access_fields.ts: ${unclassified.join(", ")}`);
  Error.captureStackTrace(error, method);
  const caller = error.stack?.split("\n")[1] ?? "";
  if (caller.includes(new URL("../../src/", import.meta.url).href) && !/_test\.tsx?:/.test(caller)) throw error;
}
