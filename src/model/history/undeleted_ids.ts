import { hash } from "node:crypto";
import type { Node } from "../../cluster/node/mod.ts";
import type { RecordKind, RecordView } from "../../cluster/records/mod.ts";

/**
 * Derives the ID that a deleted record gets when it is undeleted, a UUIDv8 (RFC 9562 §5.8). IDs are never reused, and
 * deriving the new one makes concurrent undeletes on different servers create the same record.
 */
export function successorId(deletedId: string): string {
  const digits = hash("sha256", `undelete ${deletedId}`, "hex");
  return digits.slice(0, 30).replace(/(.{8})(.{4})(.{3})(.{3})(.{12})/, "$1-$2-8$3-8$4-$5");
}

/** Follows a record's undeletes to its latest ID. The record with that ID may be deleted too. */
export function latestId(node: Pick<Node, "isKnown">, kind: RecordKind, id: string): string {
  while (node.isKnown(kind, successorId(id))) id = successorId(id);
  return id;
}

/** Lists the IDs that a record had before it was undeleted, newest first. */
export function formerIds({ fields }: Pick<RecordView, "fields">): string[] {
  return Array.isArray(fields.former_ids) ? fields.former_ids.map(String) : [];
}
