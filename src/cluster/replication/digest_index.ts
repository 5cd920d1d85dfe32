import type { Version } from "../records/mod.ts";

/** Sorts after every ID, because IDs consist of ASCII letters, digits and `. _ : -`. */
export const END = "~";

/** Maximum IDs per block. Summing a block takes a microsecond, and 100,000 records need 200 blocks. */
const BLOCK_IDS_MAX = 512;

/** The XOR of 64-bit hashes, in two halves. It is order-independent, and adding a hash twice removes it. */
export interface Digest {
  readonly high: number;
  readonly low: number;
  /** Number of hashes included. */
  readonly count: number;
}

/** A record's ID, slab entry number and version hash. */
export interface Entry {
  readonly id: string;
  readonly number: number;
  readonly high: number;
  readonly low: number;
}

interface Block {
  readonly ids: string[];
  readonly numbers: number[];
  /** The high and low half of each ID's hash, interleaved. */
  readonly hashes: number[];
  high: number;
  low: number;
}

/** The records of one kind in the order of their ids, with a digest of every range. */
export class DigestIndex {
  /** Sorted, non-empty blocks. */
  readonly #blocks: Block[] = [];
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Returns a record's slab entry number, or undefined if it is not indexed. */
  numberOf(id: string): number | undefined {
    const block = this.#blocks[this.#blockOf(id)];
    const position = block === undefined ? 0 : lowerBound(block.ids, id);
    return block?.ids[position] === id ? block.numbers[position] : undefined;
  }

  /** Inserts or updates a record. */
  set(id: string, number: number, version: Version): void {
    const high = parseInt(version.slice(0, 8), 16), low = parseInt(version.slice(8), 16);
    const at = this.#blockOf(id);
    const block = this.#blocks[at] ?? this.#newBlock(0);
    const position = lowerBound(block.ids, id);
    if (block.ids[position] === id) {
      toggle(block, position);
      block.numbers[position] = number;
      block.hashes.splice(2 * position, 2, high, low);
    } else if (block.ids.length >= BLOCK_IDS_MAX && position === block.ids.length) {
      // IDs mostly arrive in order, so start a new block instead of splitting a full one.
      return this.#append(this.#newBlock(at + 1), { id, number, high, low });
    } else {
      block.ids.splice(position, 0, id);
      block.numbers.splice(position, 0, number);
      block.hashes.splice(2 * position, 0, high, low);
      this.#count++;
    }
    toggle(block, position);
    if (block.ids.length > BLOCK_IDS_MAX) this.#split(at);
  }

  /** Removes a record. Returns its slab entry number, or undefined if it was not indexed. */
  delete(id: string): number | undefined {
    const at = this.#blockOf(id);
    const block = this.#blocks[at];
    const position = block === undefined ? 0 : lowerBound(block.ids, id);
    if (block?.ids[position] !== id) return undefined;
    toggle(block, position);
    block.ids.splice(position, 1);
    block.hashes.splice(2 * position, 2);
    const [number] = block.numbers.splice(position, 1);
    this.#count--;
    if (block.ids.length === 0) this.#blocks.splice(at, 1);
    return number;
  }

  /** Computes the digest of the half-open range [`from`, `upTo`). */
  digest(from = "", upTo = END): Digest {
    const sum = { high: 0, low: 0, count: 0 };
    for (let at = this.#blockOf(from); at < this.#blocks.length && this.#blocks[at].ids[0] < upTo; at++) {
      const block = this.#blocks[at];
      const first = lowerBound(block.ids, from), last = Math.max(first, lowerBound(block.ids, upTo));
      sum.count += last - first;
      if (last - first === block.ids.length) {
        sum.high ^= block.high;
        sum.low ^= block.low;
      } else {
        for (let position = 2 * first; position < 2 * last; position += 2) {
          sum.high ^= block.hashes[position];
          sum.low ^= block.hashes[position + 1];
        }
      }
    }
    return { high: sum.high >>> 0, low: sum.low >>> 0, count: sum.count };
  }

  /** Yields the records in [`from`, `upTo`) in order. */
  *entries(from = "", upTo = END): Generator<Entry> {
    for (let at = this.#blockOf(from); at < this.#blocks.length; at++) {
      const { ids, numbers, hashes } = this.#blocks[at];
      for (let position = lowerBound(ids, from); position < ids.length; position++) {
        if (ids[position] >= upTo) return;
        yield {
          id: ids[position],
          number: numbers[position],
          high: hashes[2 * position],
          low: hashes[2 * position + 1],
        };
      }
    }
  }

  /**
   * Splits a range into `rangeCount` similar parts, and returns their bounds, including `from` and `upTo`. Each inner
   * bound is the shortest string that separates its neighboring IDs.
   */
  cut(from: string, upTo: string, rangeCount: number): string[] {
    const { count } = this.digest(from, upTo);
    const bounds = [from];
    let position = 0, before = "";
    for (const { id } of this.entries(from, upTo)) {
      if (position > 0 && position === Math.round(bounds.length * count / rangeCount)) {
        bounds.push(shortestSeparator(before, id));
      }
      before = id;
      position++;
    }
    return [...bounds, upTo];
  }

  /** Returns the index of the last block that starts at or before `id`, or 0. */
  #blockOf(id: string): number {
    let low = 0, high = this.#blocks.length;
    if (high > 0 && this.#blocks[high - 1].ids[0] <= id) return high - 1; // Fast path: new IDs sort last.
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (this.#blocks[middle].ids[0] <= id) low = middle;
      else high = middle;
    }
    return low;
  }

  #newBlock(at: number): Block {
    const block = { ids: [], numbers: [], hashes: [], high: 0, low: 0 };
    this.#blocks.splice(at, 0, block);
    return block;
  }

  #append(block: Block, { id, number, high, low }: Entry): void {
    block.ids.push(id);
    block.numbers.push(number);
    block.hashes.push(high, low);
    toggle(block, block.ids.length - 1);
    this.#count++;
  }

  #split(at: number): void {
    const left = this.#blocks[at], right = this.#newBlock(at + 1);
    const half = left.ids.length >> 1;
    for (let position = half; position < left.ids.length; position++) toggle(left, position);
    right.ids.push(...left.ids.splice(half));
    right.numbers.push(...left.numbers.splice(half));
    right.hashes.push(...left.hashes.splice(2 * half));
    for (let position = 0; position < right.ids.length; position++) toggle(right, position);
  }
}

/** Adds the hash at `position` to its block's digest, or removes it. */
function toggle(block: Block, position: number): void {
  block.high ^= block.hashes[2 * position];
  block.low ^= block.hashes[2 * position + 1];
}

/** Returns the index of the first ID that is not less than `bound`. */
function lowerBound(ids: readonly string[], bound: string): number {
  let low = 0, high = ids.length;
  if (high > 0 && ids[high - 1] < bound) return high;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (ids[middle] < bound) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the shortest prefix of `after` that is greater than `before`. */
function shortestSeparator(before: string, after: string): string {
  let shared = 0;
  while (before[shared] === after[shared]) shared++;
  return after.slice(0, shared + 1);
}
