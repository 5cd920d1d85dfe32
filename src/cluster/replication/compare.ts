import { packByRegister, unpackRecord } from "../records/mod.ts";
import { type Digest, type DigestIndex, END, type Entry } from "./digest_index.ts";
import { type CompareMessage, LISTED_MAX, RANGES_MAX, RECORD_BYTES_MAX } from "./message.ts";

/** Branching factor: 10,000 records are split into ranges of 625, then of 40, which are listed. */
const PARTS = 16;
/** Ranges up to this size are listed, which costs about as much as splitting them again. */
const LISTED_EACH_MAX = 48;
/** Maximum record bytes per response, beyond its first record. The rest is requested again. */
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024;
/** Maximum scans of the index that one request may cause. The ranges of a valid request barely overlap. */
const SCANS_MAX = 4;

type Ranges = Pick<CompareMessage, "cuts" | "lists" | "wanted">;

/** The response to a peer's turn. */
export interface TurnResponse extends Ranges {
  /** Packed records that the peer lacks. */
  readonly records: readonly Uint8Array[];
}

/** The local side of a comparison. */
export interface ComparisonSource {
  readonly index: DigestIndex;
  readonly packedAt: (number: number) => Uint8Array;
  /** Mixed into all short hashes, so that a collision does not recur in the next comparison. */
  readonly salt: number;
}

/** Builds the opening turn, which describes the local records from the ID `from` onward. */
export function firstTurn(source: ComparisonSource, from: string): TurnResponse {
  const response = new ResponseBuilder(source);
  response.describe(from, END);
  return response;
}

/**
 * Computes one turn of range-based set reconciliation (Meyer 2023). Compares ID ranges by digest, splits those that
 * differ, and lists the records of short ones. For a received list, it sends the records that the peer lacks and
 * requests those missing here. Turns are stateless, so an interrupted comparison keeps its progress. Ranges that do not
 * fit in the response are described again, so that the peer returns to them.
 */
export function respondToTurn(source: ComparisonSource, request: Ranges): TurnResponse {
  const response = new ResponseBuilder(source);
  for (const { range: [from = "", upTo = END], hashes } of request.wanted) response.send(from, upTo, new Set(hashes));
  for (const { bounds, digests } of request.cuts) {
    for (const [at, digest] of digests.entries()) {
      response.compareDigest(bounds[at] ?? "", bounds[at + 1] ?? END, digest);
    }
  }
  for (const { range: [from = "", upTo = END], hashes } of request.lists) response.compareList(from, upTo, hashes);
  response.close();
  return response;
}

class ResponseBuilder implements TurnResponse {
  readonly cuts: Array<{ bounds: string[]; digests: number[] }> = [];
  readonly lists: Array<{ range: string[]; hashes: number[] }> = [];
  readonly wanted: Array<{ range: string[]; hashes: number[] }> = [];
  readonly records: Uint8Array[] = [];
  #ranges = 0;
  #listed = 0;
  #bytes = 0;
  #comparedRanges = 0;
  #scanned = 0;
  /** The span of all ranges that did not fit in the response. */
  #overflow: { from: string; upTo: string } | undefined;

  constructor(private readonly compared: ComparisonSource) {}

  /** Describes a range: as a list if it is short, and otherwise as digests of its parts. */
  describe(from: string, upTo: string): void {
    const { index, salt } = this.compared;
    const { count } = index.digest(from, upTo);
    if (count <= LISTED_EACH_MAX && this.#listed + count <= LISTED_MAX) {
      const hashes = Array.from(index.entries(from, upTo), (entry) => shortHash(entry, salt));
      this.#listed += count;
      this.lists.push({ range: [from, upTo], hashes });
    } else if (count > LISTED_EACH_MAX && this.#ranges + PARTS <= RANGES_MAX / 2 && this.#chargeScan(from, upTo)) {
      this.#cut(index.cut(from, upTo, PARTS));
    } else this.#cut([from, upTo]); // The response is full, so leave the split to the peer.
  }

  compareDigest(from: string, upTo: string, digest: number): void {
    const { index, salt } = this.compared;
    if (++this.#comparedRanges > RANGES_MAX) return;
    if (shortDigest(index.digest(from, upTo), salt) !== digest) this.describe(from, upTo);
  }

  /** Sends the records missing from the peer's list, and requests those missing here. */
  compareList(from: string, upTo: string, hashes: readonly number[]): void {
    const { index, salt } = this.compared;
    if (!this.#chargeScan(from, upTo)) return;
    const theirs = new Set(hashes);
    const missing: Entry[] = [];
    for (const entry of index.entries(from, upTo)) if (!theirs.delete(shortHash(entry, salt))) missing.push(entry);
    if (theirs.size > 0) this.wanted.push({ range: [from, upTo], hashes: [...theirs] });
    this.#sendAll(missing, upTo);
  }

  /** Sends the requested records of a range. */
  send(from: string, upTo: string, wanted: ReadonlySet<number>): void {
    const { index, salt } = this.compared;
    if (!this.#chargeScan(from, upTo)) return;
    this.#sendAll([...index.entries(from, upTo)].filter((entry) => wanted.has(shortHash(entry, salt))), upTo);
  }

  /** Describes the overflow as a single range. */
  close(): void {
    if (this.#overflow !== undefined) this.#addCut([this.#overflow.from, this.#overflow.upTo]);
  }

  /** Charges a range to the scan budget, and returns false once that is spent. The next comparison covers the rest. */
  #chargeScan(from: string, upTo: string): boolean {
    const { index } = this.compared;
    this.#scanned += index.digest(from, upTo).count;
    return this.#scanned <= SCANS_MAX * index.count;
  }

  #sendAll(entries: readonly Entry[], upTo: string): void {
    for (const { id, number } of entries) {
      const packed = this.compared.packedAt(number);
      if (this.#bytes > 0 && this.#bytes + packed.length > RESPONSE_BYTES_MAX) return this.#cut([id, upTo]);
      this.#bytes += packed.length;
      this.records.push(...splitRecord(packed));
    }
  }

  #cut(bounds: string[]): void {
    if (this.#ranges < RANGES_MAX - 1) return this.#addCut(bounds);
    const [from, upTo] = [bounds[0], bounds.at(-1)!];
    const rest = this.#overflow ??= { from, upTo };
    if (from < rest.from) rest.from = from;
    if (upTo > rest.upTo) rest.upTo = upTo;
  }

  #addCut(bounds: string[]): void {
    const { index, salt } = this.compared;
    const digests = bounds.slice(1).map((bound, at) => shortDigest(index.digest(bounds[at], bound), salt));
    this.#ranges += digests.length;
    this.cuts.push({ bounds, digests });
  }
}

/** Splits a packed record if it is too large for one message. */
export function splitRecord(packed: Uint8Array): readonly Uint8Array[] {
  return packed.length <= RECORD_BYTES_MAX ? [packed] : packByRegister(unpackRecord(packed));
}

/** Reduces a range digest to 16 bits. One difference in 65,536 is missed until the next comparison changes the salt. */
function shortDigest({ high, low, count }: Digest, salt: number): number {
  return mix(high, (low ^ Math.imul(count, 0x9e3779b1)) >>> 0, salt) >>> 16;
}

/** Reduces a record hash to 24 bits. With 16, a comparison with 1,000 differences would usually have a collision. */
function shortHash({ high, low }: Entry, salt: number): number {
  return mix(high, low, salt) >>> 8;
}

/** Mixes the inputs into 32 bits with the finalizer of MurmurHash3. */
function mix(high: number, low: number, salt: number): number {
  let mixed = Math.imul(high ^ salt, 0x85ebca6b) ^ Math.imul(low ^ (salt << 7), 0xc2b2ae35);
  mixed ^= mixed >>> 16;
  mixed = Math.imul(mixed + low, 0x85ebca6b);
  mixed ^= mixed >>> 13;
  mixed = Math.imul(mixed + high, 0xc2b2ae35);
  return (mixed ^ mixed >>> 16) >>> 0;
}
