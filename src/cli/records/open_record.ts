import { known } from "./given_fields.ts";
import type { Kind } from "./kinds.ts";
import { Names } from "./names.ts";
import { editable, find, sendable } from "./record.ts";
import type { Fields, Remote } from "../client/remote.ts";

/** A record that is being edited. */
export interface OpenRecord {
  readonly id: string;
  /** The record as the API returned it. */
  readonly stored: Fields;
  /** The editable fields, with references as names. */
  readonly fields: Fields;
  /** Returns the fields that differ from the record. Throws if one is read-only. */
  changesIn(edited: Fields): Fields;
  /** Applies the changes, unless they conflict with a concurrent edit. */
  send(changes: Fields): Promise<void>;
}

/** Opens a record by name or ID. @throws {CommandFailure} if it does not exist */
export async function openRecord(
  remote: Remote,
  kind: Kind,
  { name, errorPrefix }: { name: string; errorPrefix: string },
): Promise<OpenRecord> {
  const { record, etag } = await find(remote, kind, { name, errorPrefix });
  const names = new Names(remote);
  const fields = await editable(kind, record, names);
  const id = String(record[kind.idName]);
  return {
    id,
    stored: record,
    fields,
    changesIn(edited) {
      const changes = Object.entries(edited).filter(([field, value]) =>
        !isSame(value, fields[field]) && !isSame(value, record[field])
      );
      for (const [field] of changes) known(field, { kind, task: "edit", errorPrefix });
      return Object.fromEntries(changes);
    },
    async send(changes) {
      const json = await sendable(kind, changes, { names, errorPrefix, record });
      const headers = etag === undefined ? undefined : { "If-Match": etag };
      await remote.call({ method: "PUT", path: `${kind.path}/${encodeURIComponent(id)}`, json, headers, errorPrefix });
    },
  };
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
