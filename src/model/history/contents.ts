import type { Rejection, Sealer } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  editTimestamp,
  type HistoryEntry,
  readFields,
  type RecordState,
  type Value,
  viewRecord,
} from "../../cluster/records/mod.ts";
import type { Collection, Values } from "../resources/mod.ts";
import { latestId } from "./undeleted_ids.ts";

/** The field of a variable that a {@link Secret} stands for. */
export const SECRET_FIELD = "value";

/**
 * A variable's value that is never shown. `identity` is equal for equal values. `text` is undefined if the value was
 * purged, or if this server cannot decrypt it.
 */
interface Secret {
  readonly kind: "protected" | "purged";
  readonly identity: string;
  readonly text?: string;
}

/** The fields of one version of a record, under the names and with the defaults of the kind's definition. */
export interface Contents {
  readonly values: Values;
  readonly secret?: Secret;
}

/** Decodes a version. `value` comes from its history entry, and is undefined for a current version. */
export function contentsOf(
  { collection, sealer }: { collection: Collection; sealer: Pick<Sealer, "open"> },
  { state, value }: { readonly state: RecordState; readonly value?: HistoryEntry["value"] },
): Contents {
  const record = viewRecord(state, ""), item = collection.decode(record);
  const values = Object.fromEntries(Object.keys(collection.kind.fields).map((name) => [name, item[name]]));
  const { protected_value: stored } = readFields(record, { protected_value: "" });
  if (stored !== "") {
    const text = sealer.open(stored);
    return { values: { ...values, [SECRET_FIELD]: "" }, secret: { kind: "protected", identity: text ?? stored, text } };
  }
  if (value !== "purged") return { values };
  return { values, secret: { kind: "purged", identity: editTimestamp(state, SECRET_FIELD) } };
}

/**
 * Returns the contents that restoring `version` gives a record. References follow the groups that were undeleted since.
 * A protected variable stays protected, and keeps its value if that of `version` was purged.
 *
 * @param options `current` is undefined for a deleted record; `fields` limits the restore to those fields
 */
export function restoredContents(
  { collection, node }: { collection: Collection; node: Node },
  version: Contents,
  { current, fields }: { current?: Contents; fields?: readonly string[] } = {},
): Contents {
  const values: Record<string, Value> = { ...current?.values };
  for (const [name, { of }] of Object.entries(collection.kind.fields)) {
    const value = version.values[name];
    if (fields?.includes(name) === false) continue;
    const isReference = (of === "group" || of === "role") && Array.isArray(value);
    values[name] = isReference ? [...new Set(value.map((id) => latestId(node, of, String(id))))].sort() : value;
  }
  const isLost = version.secret?.kind === "purged" ||
    (version.secret === undefined && current?.values.protected === true);
  const source = current !== undefined && (isLost || fields?.includes(SECRET_FIELD) === false) ? current : version;
  if (SECRET_FIELD in values) values[SECRET_FIELD] = source.values[SECRET_FIELD];
  if (current?.values.protected === true || source.secret?.kind === "protected") values.protected = true;
  return { values, secret: source.secret };
}

/** Returns the input that writes the given fields of `contents`, or the reason why a variable's value is unavailable. */
export function inputOf(
  { values, secret }: Contents,
  fields: readonly string[],
): { readonly kind: "input"; readonly input: Values } | Rejection {
  const input = Object.fromEntries(fields.map((name) => [name, values[name]]));
  if (secret === undefined || !fields.includes(SECRET_FIELD)) return { kind: "input", input };
  if (secret.text !== undefined) return { kind: "input", input: { ...input, [SECRET_FIELD]: secret.text } };
  const reason = secret.kind === "purged"
    ? "The variable's value was purged, because a protected variable has had its name. Create the variable again"
    : "This server cannot decrypt the variable's earlier value. Add the key that encrypted it to server.encrypt_previous";
  return { kind: "wrong_state", code: secret.kind === "purged" ? "wrong_state" : "wrong_encryption_key", reason };
}
