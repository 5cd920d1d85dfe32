import { confusableKey } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Field, Reference } from "./kinds.ts";
import { type Fields, type Remote, rowsOf } from "../client/remote.ts";

/** Resolves references between IDs and names, with a per-command cache. */
export class Names {
  readonly #remote: Remote;
  readonly #lists = new Map<Reference, Promise<readonly Fields[]>>();

  constructor(remote: Remote) {
    this.#remote = remote;
  }

  /** Maps IDs to names. Unknown or inaccessible IDs are returned unchanged. */
  async of(reference: Reference, ids: unknown): Promise<string[]> {
    const rows = await this.#rows(reference).catch(() => []);
    return listed(ids).map((id) => String(rows.find((row) => row[reference.idName] === id)?.name ?? id));
  }

  /**
   * Maps names or IDs to IDs. Unknown values in `present` are kept.
   *
   * @throws {CommandFailure} for any other unknown name
   */
  async idsOf(
    reference: Reference,
    names: unknown,
    { errorPrefix, present }: { errorPrefix: string; present: unknown },
  ) {
    const rows = await this.#rows(reference);
    return listed(names).map((name) => {
      const text = String(name);
      const row = rows.find((row) => row.name === text) ?? rows.find((row) => String(row[reference.idName]) === text) ??
        rows.find((row) => comparisonKey(String(row.name)) === comparisonKey(text));
      const id = row ? row[reference.idName] : listed(present).find((id) => String(id) === text);
      if (id !== undefined) return id;
      const known = rows.map((row) => row.name).join(", ");
      throw new CommandFailure(`${errorPrefix}: "${text}" not found; available: ${known || "none"}`, "usage");
    });
  }

  #rows(reference: Reference): Promise<readonly Fields[]> {
    const rows = this.#lists.get(reference) ??
      this.#remote.read({ path: reference.path, errorPrefix: `Cannot look up names at ${reference.path}` }).then(
        rowsOf,
      );
    this.#lists.set(reference, rows);
    return rows;
  }
}

/** Whether a field holds ids of other records. */
export function isReference(field: Field | undefined): field is Reference {
  return typeof field === "object";
}

function comparisonKey(name: string): string {
  return confusableKey(name).toLowerCase();
}

function listed(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : value === undefined || value === null ? [] : [value];
}
