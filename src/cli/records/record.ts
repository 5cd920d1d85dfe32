import { CommandFailure } from "../failure.ts";
import type { Kind } from "./kinds.ts";
import { isReference, type Names } from "./names.ts";
import { type Fields, type Remote, rowsOf } from "../client/remote.ts";

/** A fetched record and its version, if any. */
export interface Found {
  readonly record: Fields;
  readonly etag?: string;
}

/** Finds a record by name or ID. @throws {CommandFailure} if it does not exist or the name is ambiguous */
export async function find(remote: Remote, kind: Kind, { name, errorPrefix }: { name: string; errorPrefix: string }) {
  const notFoundHint = `See knot ${kind.command} list`;
  if (!kind.isOwned) {
    const { response, body: record } = await remote.readWithResponse({
      path: `${kind.path}/${encodeURIComponent(name)}`,
      errorPrefix,
      notFoundHint,
    });
    return { record, etag: response.headers.get("ETag") ?? undefined };
  }
  const rows = rowsOf(await remote.read({ path: kind.path, errorPrefix }));
  const found = rows.filter((row) => row[kind.idName] === name || row[kind.nameField] === name);
  if (found.length === 1) return { record: found[0] };
  const problem = found.length === 0 ? "not found" : `${found.length} records have this name: use the ID`;
  throw new CommandFailure(`${errorPrefix}: ${problem}. ${notFoundHint}`);
}

/** Returns the editable fields, with references as names and without secrets. */
export async function editable(kind: Kind, record: Fields, names: Names): Promise<Fields> {
  const shown: Record<string, unknown> = {};
  for (const [name, field] of kind.fieldsFor("edit")) {
    if (field === "secret" || !(name in record)) continue;
    shown[name] = isReference(field) ? await names.of(field, record[name]) : record[name];
  }
  return shown;
}

/** Converts edited fields back to the API's format. */
export async function sendable(
  kind: Kind,
  fields: Fields,
  { names, errorPrefix, record = {} }: { names: Names; errorPrefix: string; record?: Fields },
): Promise<Fields> {
  const sent: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(fields)) {
    const field = kind.fields[name];
    sent[name] = isReference(field) ? await names.idsOf(field, value, { errorPrefix, present: record[name] }) : value;
  }
  return sent;
}
