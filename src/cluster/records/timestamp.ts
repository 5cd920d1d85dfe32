import { assert } from "../../base/mod.ts";
import type { RecordState, Timestamp } from "./record.ts";

/** Maximum time of a timestamp: 48 bits, the year 10889. */
export const TIMESTAMP_MS_MAX = 2 ** 48 - 1;
/** Maximum counter of a timestamp: 16 bits. */
export const TIMESTAMP_COUNTER_MAX = 0xffff;
/** Bytes of a timestamp in packed form. */
export const TIMESTAMP_BYTES = 24;
/** Clocks are clamped to the year 2100, so that a wrong clock cannot exhaust a record's timestamps. */
const WALL_MS_MAX = Date.UTC(2100, 0);

/** The timestamp that loses to all others. */
export const LOWEST_TIMESTAMP: Timestamp = "0".repeat(2 * TIMESTAMP_BYTES);

/** The node ID in the timestamp of a repair. It sorts before the ID of every server. */
const REPAIR_NODE = "0".repeat(32);

const TIMESTAMP_PATTERN = /^[0-9a-f]{48}$/;
const NODE_PATTERN = /^[0-9a-f]{32}$/;

/** The components of a timestamp. */
export interface TimestampParts {
  /** Milliseconds since the Unix epoch, 0 … {@link TIMESTAMP_MS_MAX}. */
  readonly ms: number;
  /** Orders timestamps within one millisecond, 0 … {@link TIMESTAMP_COUNTER_MAX}. */
  readonly counter: number;
  /** The writer's node ID as 32 lowercase hex digits. */
  readonly node: string;
}

/** The server that makes a write, and its current time. */
export interface Author {
  /** UUID of the server, with or without dashes. */
  readonly nodeId: string;
  /** Milliseconds since the Unix epoch. */
  readonly wallMs: number;
}

/**
 * Returns the timestamp for a write: the author's clock, or the successor of the record's `newest` timestamp if that is
 * later. A write thus supersedes everything that its author observed, regardless of clock skew.
 *
 * @returns undefined if `newest` has no successor, which only a malicious peer can cause
 */
export function timestampAfter(newest: Timestamp | undefined, { nodeId, wallMs }: Author): Timestamp | undefined {
  const node = nodeId.replaceAll("-", "");
  const now = formatTimestamp({ ms: Math.min(Math.max(0, Math.floor(wallMs)), WALL_MS_MAX), counter: 0, node });
  if (newest === undefined || now > newest) return now;
  return successor(newest, node);
}

/**
 * Returns the timestamp of a repair. A repair rewrites a register without being anyone's edit, for example to encrypt
 * its value with another key. It takes the register's own timestamp with the counter raised by one and node ID zero, so
 * every server computes the same one, and it loses to any edit that would have replaced the repaired value.
 *
 * @returns undefined if `repaired` has no successor, which only a malicious peer can cause
 */
export function repairTimestamp(repaired: Timestamp): Timestamp | undefined {
  return successor(repaired, REPAIR_NODE);
}

/** Checks whether a register was last written by a repair; see {@link repairTimestamp}. */
export function isRepairTimestamp(timestamp: Timestamp): boolean {
  return timestamp.endsWith(REPAIR_NODE) && timestamp !== LOWEST_TIMESTAMP;
}

function successor(timestamp: Timestamp, node: string): Timestamp | undefined {
  const { ms, counter } = parseTimestamp(timestamp);
  if (counter < TIMESTAMP_COUNTER_MAX) return formatTimestamp({ ms, counter: counter + 1, node });
  return ms < TIMESTAMP_MS_MAX ? formatTimestamp({ ms: ms + 1, counter: 0, node }) : undefined;
}

/** Formats a timestamp. */
export function formatTimestamp({ ms, counter, node }: TimestampParts): Timestamp {
  assert(
    Number.isInteger(ms) && ms >= 0 && ms <= TIMESTAMP_MS_MAX,
    `Cannot format timestamp: ${ms} ms is out of range`,
  );
  assert(
    Number.isInteger(counter) && counter >= 0 && counter <= TIMESTAMP_COUNTER_MAX,
    `Cannot format timestamp: counter ${counter} is out of range`,
  );
  assert(NODE_PATTERN.test(node), `Cannot format timestamp: node "${node}" is not 32 hex digits`);
  return ms.toString(16).padStart(12, "0") + counter.toString(16).padStart(4, "0") + node;
}

/** Parses a well-formed timestamp. */
export function parseTimestamp(timestamp: Timestamp): TimestampParts {
  assert(
    TIMESTAMP_PATTERN.test(timestamp),
    `Cannot parse timestamp "${timestamp}": expected 48 lower-case hex digits`,
  );
  return { ms: timestampMs(timestamp), counter: parseInt(timestamp.slice(12, 16), 16), node: timestamp.slice(16) };
}

/** Returns the Unix milliseconds of a well-formed timestamp. */
export function timestampMs(timestamp: Timestamp): number {
  return parseInt(timestamp.slice(0, 12), 16);
}

/** Yields all timestamps of a record, unordered and with duplicates. */
export function* timestampsOf(state: RecordState): Generator<Timestamp> {
  if (state.deletedAt !== undefined) yield state.deletedAt;
  for (const register of state.fields.values()) yield register.timestamp;
  for (const elements of state.sets.values()) {
    for (const membership of elements.values()) yield membership.timestamp;
  }
}

/** Returns the newest timestamp of a record. */
export function newestTimestamp(state: RecordState): Timestamp {
  let newest = "";
  for (const timestamp of timestampsOf(state)) if (timestamp > newest) newest = timestamp;
  assert(newest !== "", `Cannot find the newest timestamp of ${state.kind} "${state.id}": the record is empty`);
  return newest;
}
