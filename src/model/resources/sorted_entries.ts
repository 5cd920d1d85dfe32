import type { RecordKind } from "../../cluster/records/mod.ts";

/** An index entry for listing and searching without decoding the record. */
export interface Entry {
  readonly kind: RecordKind;
  readonly id: string;
  readonly name: string;
  /** The name's {@link sortKey}. */
  readonly key: string | number;
  /** The name and other searchable fields, normalized by {@link searchKey}. */
  readonly text: string;
}

/** Small enough that inserting into or searching a block takes microseconds. */
const BLOCK_ENTRIES_MAX = 512;

/** Separates entries in a block's search text. Cannot occur in a query. */
const SEPARATOR = "\n\0\n";

/** A sort position: by key, then by ID. */
export type SortPosition = Pick<Entry, "key" | "id">;

interface Block {
  readonly entries: Entry[];
  /** The entries' concatenated search text, built lazily. */
  text: string | undefined;
}

/** A sorted list split into blocks, for fast updates with 100,000 entries. */
export class SortedEntries {
  readonly #blocks: Block[] = [];
  #count = 0;

  get count(): number {
    return this.#count;
  }

  insert(entry: Entry): void {
    const at = this.#blockOf(entry);
    const { entries } = this.#blocks[at] ?? (this.#blocks[at] = { entries: [], text: undefined });
    entries.splice(countBefore(entries, entry), 0, entry);
    this.#blocks[at].text = undefined;
    this.#count++;
    if (entries.length <= BLOCK_ENTRIES_MAX) return;
    this.#blocks.splice(at + 1, 0, { entries: entries.splice(BLOCK_ENTRIES_MAX / 2), text: undefined });
  }

  /** Removes a previously inserted entry. */
  remove(entry: Entry): void {
    const at = this.#blockOf(entry);
    const block = this.#blocks[at];
    block.entries.splice(countBefore(block.entries, entry) - 1, 1);
    block.text = undefined;
    this.#count--;
    if (block.entries.length === 0) this.#blocks.splice(at, 1);
  }

  /** Yields the entries that contain `text`, in order. */
  *matching(text = ""): Generator<Entry> {
    for (const block of this.#blocks) {
      if (text === "") yield* block.entries;
      else yield* entriesWith(text, block);
    }
  }

  /** Returns the index of the block for a position. */
  #blockOf(position: SortPosition): number {
    const at = countWhile(this.#blocks, ({ entries }) => isBefore(entries[entries.length - 1], position));
    return Math.min(at, Math.max(0, this.#blocks.length - 1));
  }
}

/** Searches a block's concatenated text, which avoids per-entry work for non-matches. */
function* entriesWith(text: string, block: Block): Generator<Entry> {
  const { entries } = block;
  const all = block.text ??= entries.map((entry) => entry.text).join(SEPARATOR);
  let [next, end] = [0, 0];
  for (let at = all.indexOf(text); at >= 0; at = all.indexOf(text, end)) {
    while (end <= at) end += entries[next++].text.length + SEPARATOR.length;
    yield entries[next - 1];
  }
}

/** Counts the entries at or before a position. */
export function countBefore(sorted: readonly SortPosition[], position: SortPosition): number {
  return countWhile(sorted, (other) => isBefore(other, position) || other.id === position.id);
}

function isBefore(a: SortPosition, b: SortPosition): boolean {
  return a.key < b.key || (a.key === b.key && a.id < b.id);
}

/** Binary-searches for the length of the prefix that satisfies `test`. */
function countWhile<T>(sorted: readonly T[], test: (item: T) => boolean): number {
  let [from, to] = [0, sorted.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (test(sorted[middle])) from = middle + 1;
    else to = middle;
  }
  return from;
}
