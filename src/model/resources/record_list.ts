import { Buffer } from "node:buffer";
import type { Principal } from "../accounts/mod.ts";
import { confusableKey, forEachYielding, lineKey, searchKey } from "../../base/mod.ts";
import type { RecordView } from "../../cluster/records/mod.ts";
import type { Kind, ResourceMetadata, Rules } from "./definition.ts";
import { entryOf, NameIndex, sortKey } from "./name_index.ts";
import type { ResourceDeps } from "./deps.ts";
import { type Item, Reader } from "./reader.ts";
import { countBefore, type Entry, SortedEntries, type SortPosition } from "./sorted_entries.ts";

/** Pagination, sorting and filtering options. */
export interface PageQuery<T> {
  readonly itemsMax: number;
  /** Number of items to skip. */
  readonly start?: number;
  /** The previous page's `next` cursor. Requires sorting by name. */
  readonly after?: string;
  readonly search?: string;
  readonly descending?: boolean;
  /** Sort key, by default the name. A custom key requires a full scan. */
  readonly by?: (item: T) => string | number;
  /** Filter predicate. Requires a full scan. */
  readonly where?: (item: T) => boolean;
}

/** One page of results. */
export interface Page<T> {
  readonly items: readonly T[];
  /** Number of search matches across all pages. */
  readonly matching: number;
  /** Number of items before the search is applied. */
  readonly total: number;
  /** For {@link PageQuery.after}; undefined on the last page. */
  readonly next: string | undefined;
}

/** A reference to a record, for selection lists. */
export interface Choice {
  readonly id: string;
  readonly name: string;
  readonly in_conflict: boolean;
}

/** Read access to the records of one kind, filtered by principal. */
export class RecordList<T extends ResourceMetadata> {
  readonly kind: Kind;
  protected readonly deps: ResourceDeps;
  protected readonly rules: Rules;
  protected readonly reader: Reader;
  readonly #names: NameIndex;

  constructor(kind: Kind, rules: Rules, deps: ResourceDeps) {
    this.kind = kind;
    this.deps = deps;
    this.rules = rules;
    this.reader = new Reader({ kind, rules, node: deps.node, lostEdits: deps.lostEdits });
    this.#names = new NameIndex({ node: deps.node, kind, builtIn: rules.builtIn ?? [] });
  }

  /** Finds a visible record by ID or name. */
  get(principal: Principal, idOrName: string): T | undefined {
    const builtIn = this.builtIn(idOrName);
    const record = builtIn ? undefined : this.find(idOrName);
    return this.#typed(builtIn ?? (record && this.reader.shown(principal, record)));
  }

  /** Finds the stored record by ID or name, without authorization. Built-in items have none. */
  record(idOrName: string): RecordView | undefined {
    return this.builtIn(idOrName) ? undefined : this.find(idOrName);
  }

  /** Decodes any version of a record, without authorization. */
  decode(record: RecordView): Item {
    return this.reader.whole(record);
  }

  /** Lists visible records by name, built-in ones first. `owner` applies to per-user resources. */
  async list(principal: Principal, { owner = principal.userId } = {}): Promise<T[]> {
    if (this.rules.ownedBy !== undefined) return this.owned(principal, owner);
    const items: T[] = [];
    await forEachYielding(await this.#entries(), ({ id }) => {
      const item = this.get(principal, id);
      if (item !== undefined) items.push(item);
    });
    return items;
  }

  /** Lists a user's own records, oldest first. */
  owned(principal: Principal, owner = principal.userId): T[] {
    const records = this.rules.ownedBy?.(principal, owner) ?? [];
    return records.map((record) => this.#typed(this.reader.whole(record))).filter((item) => item !== undefined);
  }

  /** Lists IDs and names from the index, without decoding records. */
  async choices(): Promise<Choice[]> {
    const { node } = this.deps;
    return (await this.#entries()).map(({ kind, id, name }) => ({ id, name, in_conflict: node.inConflict(kind, id) }));
  }

  /** Lists records with a name conflict. */
  conflicts(): Array<Pick<Choice, "id" | "name">> {
    const ids = this.kind.records.flatMap((kind) => this.deps.node.conflicts(kind));
    return ids.map((id) => ({ id, name: this.nameOf(id) ?? "" }));
  }

  /** Returns a record's name, if it exists. */
  nameOf(id: string): string | undefined {
    const name = (this.builtIn(id) ?? this.reader.byId(id)?.fields)?.[this.kind.nameField];
    return name === undefined ? undefined : String(name);
  }

  /** Resolves an ID or name to an ID. */
  idOf(idOrName: string): string | undefined {
    return (this.builtIn(idOrName) ?? this.find(idOrName))?.id;
  }

  /** Checks whether the ID belongs to an immutable built-in item. */
  isBuiltIn(id: string): boolean {
    return this.builtIn(id) !== undefined;
  }

  get count(): number {
    return this.kind.records.reduce((sum, kind) => sum + this.deps.node.count(kind), 0);
  }

  /** Returns one page. When sorted by name, only that page's records are decoded. */
  async page(principal: Principal, query: PageQuery<T>): Promise<Page<T>> {
    const { itemsMax, start = 0, after, search = "", descending = false, by, where } = query;
    const searched = searchKey(search);
    const isRead = by !== undefined || where !== undefined || !this.reader.seesAll(principal);
    const entries = isRead ? await this.#scanVisible(principal, { by, where }) : await this.#names.entries();
    const found = [...entries.matching(searched)];
    if (descending) found.reverse();
    const from = after === undefined ? start : countBefore(found, parseCursor(after));
    const shown = found.slice(from, from + itemsMax);
    const last = shown.at(-1);
    return {
      items: shown.map(({ id }) => this.get(principal, id)).filter((item) => item !== undefined),
      matching: found.length,
      total: entries.count,
      next: last !== undefined && from + itemsMax < found.length ? cursorOf(last) : undefined,
    };
  }

  /** Returns the first records that match `text`. */
  async search(principal: Principal, text: string, itemsMax: number): Promise<T[]> {
    const searched = searchKey(text);
    const owned = this.rules.ownedBy?.(principal, principal.userId).map((record) => entryOf(this.kind, record));
    const found: T[] = [];
    const entries = owned?.filter((entry) => entry.text.includes(searched)) ??
      (await this.#names.entries()).matching(searched);
    for (const { id } of entries) {
      if (found.length === itemsMax) break;
      const item = this.get(principal, id);
      if (item !== undefined) found.push(item);
    }
    return found;
  }

  /** Builds the index in the background so that the first request is fast. */
  async prepare(): Promise<void> {
    await this.#names.entries();
  }

  close(): void {
    this.#names.close();
  }

  /** Finds another record whose name differs only in case or looks identical. */
  protected async similarName({ id, name }: { id: string; name: string }): Promise<string | undefined> {
    const folded = (text: string) => lineKey(text).toLowerCase();
    const confusableName = (text: string) => confusableKey(text).toLowerCase();
    const [ownFolded, ownConfusable] = [folded(name), confusableName(name)];
    const isSimilar = (entry: Entry) =>
      entry.id !== id && entry.name !== name &&
      (folded(entry.name) === ownFolded || confusableName(entry.name) === ownConfusable);
    return [...(await this.#names.entries()).matching()].find(isSimilar)?.name;
  }

  protected find(idOrName: string): RecordView | undefined {
    const { records: [kind], nameField } = this.kind;
    return this.reader.byId(idOrName) ??
      (this.rules.find ? this.rules.find(idOrName) : this.deps.node.findByName(kind, nameField, idOrName));
  }

  protected builtIn(idOrName: string): Item | undefined {
    return this.rules.builtIn?.find(({ id, name }) =>
      id === idOrName || String(name).toLowerCase() === idOrName.toLowerCase()
    );
  }

  async #entries(): Promise<Entry[]> {
    const [builtIn, others]: [Entry[], Entry[]] = [[], []];
    for (const entry of (await this.#names.entries()).matching()) {
      (this.builtIn(entry.id) ? builtIn : others).push(entry);
    }
    return [...builtIn, ...others];
  }

  /** Scans, filters and sorts all visible records, in time slices. */
  async #scanVisible(principal: Principal, { by, where }: Pick<PageQuery<T>, "by" | "where">): Promise<SortedEntries> {
    const seen = new SortedEntries();
    await forEachYielding([...(await this.#names.entries()).matching()], (entry) => {
      const item = this.get(principal, entry.id);
      if (item === undefined || where?.(item) === false) return;
      seen.insert(by === undefined ? entry : { ...entry, key: sortKey(by(item)) });
    });
    return seen;
  }

  /** Casts an item to its type. Safe because it was decoded with this kind's definition. */
  #typed(item: Item | undefined): T | undefined {
    return item as T | undefined;
  }
}

/** Encodes a pagination cursor that stays valid after deletions. */
function cursorOf({ name, id }: Entry): string {
  return Buffer.from(`${id} ${name}`).toString("base64url");
}

function parseCursor(cursor: string): SortPosition {
  const [id, ...name] = Buffer.from(cursor, "base64url").toString().split(" ");
  return { id, key: sortKey(name.join(" ")) };
}
