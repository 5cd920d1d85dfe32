/**
 * Lists a volume's files with the image's own tools. A move compares the listings of original and copy, which depend on
 * neither server's archiver.
 */

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { type Driver, DriverError, type Process, type VolumeAccess } from "../drivers/mod.ts";
import { shellScript } from "../../base/mod.ts";
import listingScript from "./listing.sh" with { type: "text" };

/** Paths are hashed into buckets, so that a listing of any size takes constant memory and only one bucket is compared. */
const BUCKETS = 1024;
/** Bounds one bucket's records, which travel in a single message. */
const BUCKET_CHARACTERS_MAX = 200_000;
/** More than a path and a link target, with every byte escaped. */
const RECORD_LENGTH_MAX = 64 * 1024;
const ERROR_LENGTH_MAX = 400;
const CHECKSUM_BYTES = 6, CHECKSUM_MODULUS = 2 ** (8 * CHECKSUM_BYTES);

/** Lists the directory in its argument, in the format that this file parses. */
export const LISTING_SCRIPT = shellScript(listingScript);

/** Names can contain line breaks, so a line that does not start like this continues the previous record. */
const RECORD_START = /^(?:m ([\da-f]+ \d+:\d+) (?=\.\/)|l (?=.?\.\/)|(\\?)([\da-f]{32}) {2}(?=\.\/))/;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r" };

/** One fact about a path. Strings hold bytes as Latin-1, because names need not be UTF-8. */
export interface ListingRecord {
  readonly kind: "metadata" | "link" | "contents";
  /** For a link, followed by its target. */
  readonly path: string;
  readonly value: string;
}

/** The records of one bucket. */
export interface BucketRecords {
  readonly records: readonly ListingRecord[];
  readonly isTruncated: boolean;
}

/** The checksums of a listing. They bind each fact to its path, and do not depend on the order. */
export interface ListingDigest {
  readonly buckets: readonly number[];
  /** The number of files, directories and symbolic links. */
  readonly entries: number;
}

/**
 * Lists a volume through a worker. `onProgress` receives the share of the files that have been read.
 *
 * @throws {DriverError} unless every file was listed
 */
export function listVolume(
  driver: Driver,
  volume: VolumeAccess,
  onProgress?: (share: number) => void,
): Promise<ListingDigest> {
  return digestListing(recordsIn(driver, volume), onProgress);
}

/** Lists a volume again, and returns the records of one bucket. */
export function listBucket(driver: Driver, volume: VolumeAccess, bucket: number): Promise<BucketRecords> {
  return selectBucket(recordsIn(driver, volume), bucket);
}

/** Computes the checksums of a listing. */
export async function digestListing(
  records: AsyncIterable<ListingRecord>,
  onProgress?: (share: number) => void,
): Promise<ListingDigest> {
  const buckets = new Array<number>(BUCKETS).fill(0);
  let entries = 0, files = 0, readFiles = 0;
  for await (const record of records) {
    const checksum = createHash("sha256").update(keyOf(record), "latin1").digest().readUIntBE(0, CHECKSUM_BYTES);
    const bucket = bucketOf(record);
    buckets[bucket] = (buckets[bucket] + checksum) % CHECKSUM_MODULUS;
    if (record.kind === "contents") onProgress?.(Math.min(1, ++readFiles / files));
    else entries++;
    if (record.kind === "metadata" && record.value.startsWith("8")) files++; // S_IFREG
  }
  return { buckets, entries };
}

/** Collects the records of one bucket. */
export async function selectBucket(all: AsyncIterable<ListingRecord>, bucket: number): Promise<BucketRecords> {
  const records: ListingRecord[] = [];
  let characters = 0;
  for await (const record of all) {
    if (bucketOf(record) !== bucket) continue;
    characters += JSON.stringify(record).length;
    if (characters <= BUCKET_CHARACTERS_MAX) records.push(record);
  }
  return { records, isTruncated: characters > BUCKET_CHARACTERS_MAX };
}

/** Names a path at which a copy differs from its original, given the same bucket of both. */
export function describeMismatch(original: BucketRecords, copy: BucketRecords): string {
  const absentFrom = (side: BucketRecords, other: BucketRecords) => {
    const keys = new Set(side.records.map(keyOf));
    return side.isTruncated ? undefined : other.records.find((record) => !keys.has(keyOf(record)));
  };
  const expected = absentFrom(copy, original), record = expected ?? absentFrom(original, copy);
  if (record === undefined) return "its files differ from the original's";
  const path = JSON.stringify(Buffer.from(record.path, "latin1").toString().replace("./", ""));
  if (record.kind === "link") {
    return `symbolic link ${path} is ${expected ? "missing or differs" : "not in the original"}`;
  }
  if (!expected) return `${path} is not in the original`;
  if (!copy.records.some((other) => other.path === record.path)) return `${path} is missing`;
  return record.kind === "contents" ? `the contents of ${path} differ` : `the type, mode or owner of ${path} differs`;
}

/** Parses the output of {@link LISTING_SCRIPT}. Throws unless it is complete. */
export async function* parseListing(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<ListingRecord> {
  let line = "", record = "";
  for await (const chunk of chunks) {
    const lines = (line + Buffer.from(chunk).toString("latin1")).split("\n");
    line = lines.pop()!;
    for (const next of lines) {
      const isStart = RECORD_START.test(next);
      if (isStart && record !== "") yield parseRecord(record);
      record = isStart || record === "" ? next : `${record}\n${next}`;
    }
    if (line.length + record.length > RECORD_LENGTH_MAX) throw new Error("the listing is malformed");
  }
  if (line !== "" || !/(^|\n)end$/.test(record)) throw new Error("the listing is truncated");
  if (record !== "end") yield parseRecord(record.slice(0, -"\nend".length));
}

function parseRecord(text: string): ListingRecord {
  const [start, metadata, isEscaped, checksum] = RECORD_START.exec(text) ?? [];
  if (start === undefined) throw new Error("the listing is malformed");
  const path = text.slice(start.length);
  if (metadata) return { kind: "metadata", path, value: metadata };
  if (!checksum) return { kind: "link", path, value: "" };
  // GNU md5sum escapes line breaks and backslashes.
  const unescaped = isEscaped ? path.replace(/\\(.)/g, (_, letter) => ESCAPES[letter] ?? letter) : path;
  return { kind: "contents", path: unescaped, value: checksum };
}

async function* recordsIn(driver: Driver, { name, workload, signal }: VolumeAccess): AsyncGenerator<ListingRecord> {
  const volumes = { "/volume": name };
  await using worker = await driver.volumes.startWorker({ purpose: "list", access: "read", workload, volumes, signal });
  const process = await driver.exec(worker.instance, {
    command: ["sh", "-ec", LISTING_SCRIPT, "knot-list", "/volume"],
  });
  const close = () => process.close();
  signal.addEventListener("abort", close);
  try {
    signal.throwIfAborted();
    yield* parseListing(checkedOutput(process));
  } catch (cause) {
    signal.throwIfAborted();
    throw new DriverError("rejected", `Cannot list the files of volume "${name}": ${(cause as Error).message}`, {
      cause,
    });
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}

/** Any message is a failure, because some versions of `find` hide the exit codes of the commands that they run. */
async function* checkedOutput(process: Process): AsyncGenerator<Uint8Array> {
  let stderr = "";
  for await (const { stream, bytes } of process.output) {
    if (stream === "stdout") yield bytes;
    else if (stderr.length < RECORD_LENGTH_MAX) stderr += new TextDecoder().decode(bytes);
  }
  const code = await process.exitCode(), [message] = stderr.trim().split("\n");
  if (code === 0 && message === "") return;
  // The cause is at the end, after a path that can be long.
  const half = ERROR_LENGTH_MAX / 2;
  const shortened = message.length > ERROR_LENGTH_MAX ? `${message.slice(0, half)}…${message.slice(-half)}` : message;
  throw new Error(shortened || (code === undefined ? "the connection was lost" : `exit code ${code}`));
}

function keyOf({ kind, path, value }: ListingRecord): string {
  return `${kind} ${value} ${path}`;
}

function bucketOf({ path }: ListingRecord): number {
  return crc32(path) % BUCKETS;
}
