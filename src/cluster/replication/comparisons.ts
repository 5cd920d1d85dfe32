import type { NodeId } from "../membership/mod.ts";
import type { RecordKind } from "../records/mod.ts";
import { type ComparisonSource, firstTurn, respondToTurn, splitRecord } from "./compare.ts";
import type { ReplicationEnv } from "./effect.ts";
import { type Exchange, FetchLease } from "./fetch_lease.ts";
import { type CompareMessage, RECORDS_MAX, type TurnMessage } from "./message.ts";
import type { Peers } from "./peers.ts";
import type { RecordKey, RecordTable } from "./record_table.ts";

/** A comparison without progress for this long is abandoned. Records already received stay. */
const IDLE_TIMEOUT_MS = 30_000;
/** A comparison whose turn takes longer than this no longer keeps others from starting. */
const SLOW_TURN_MS = 1_500;
/** Packed bytes in one `records` message. */
const MESSAGE_BYTES_MAX = 256 * 1024;
/** Number of distinct salts, which also identify comparisons. */
const SALTS = 0x10000;

interface Comparison extends Exchange {
  readonly salt: number;
}

type Ranges = Pick<CompareMessage, "cuts" | "lists" | "wanted">;

/**
 * Runs range-based set reconciliation with other servers, one comparison per kind. Initiator and responder take turns
 * over the stream until no range differs. Only the initiator tracks completion.
 */
export class Comparisons {
  readonly lease: FetchLease;
  /** Comparisons that this server initiated. */
  readonly #open = new Map<string, Comparison>();
  /** Partners with an abandoned comparison: finishing the other kinds does not make the sync complete. */
  readonly #incomplete = new Set<NodeId>();
  /** When each partner last took a turn or exchanged data, in either role. */
  readonly #activeMs = new Map<NodeId, number>();
  #lastTurnMs = -Infinity;

  /** @param completed called when this server holds everything that `partner` held at the start */
  constructor(
    private readonly env: ReplicationEnv,
    private readonly table: RecordTable,
    private readonly peers: Peers,
    private readonly completed: (partner: NodeId) => void,
  ) {
    this.lease = new FetchLease(env, peers);
  }

  /** Checks that no comparison is running that would find the same differences soon. */
  canBegin(partner: NodeId): boolean {
    const isRecent = (atMs = -Infinity) => this.env.now.monotonicMs - atMs < SLOW_TURN_MS;
    if (this.#openWith(partner).length > 0 || isRecent(this.#activeMs.get(partner))) return false;
    return this.#open.size === 0 || !isRecent(this.#lastTurnMs);
  }

  /** Compares records of these kinds with `partner`, each starting at an ID. */
  begin(partner: NodeId, kinds: ReadonlyArray<{ readonly recordKind: RecordKind; readonly from: string }>): void {
    this.#incomplete.delete(partner);
    this.#lastTurnMs = this.env.now.monotonicMs;
    for (const { recordKind, from } of kinds) {
      const comparison = { partner, isInitiator: true, recordKind, salt: this.env.random.below(SALTS) };
      this.#open.set(nameOf(comparison), comparison);
      this.#resetTimeout(comparison);
      const start = () => this.#takeTurn(comparison, firstTurn(this.#compared(comparison), from));
      if (this.lease.admits(comparison)) start();
      else this.lease.defer(comparison, start);
    }
  }

  /** Handles the end of the partner's turn. The records that preceded it are on disk. */
  receive(partner: NodeId, message: TurnMessage): void {
    const exchange = { partner, isInitiator: message.isAnswer, recordKind: message.recordKind };
    this.lease.settle(exchange);
    if (message.kind === "records_end") return;
    const comparison = { ...exchange, salt: message.salt };
    const hasReplied = this.#isCurrent(comparison) && this.#respond(comparison, message);
    if (hasReplied || !requestsRecords(message)) return;
    this.peers.send(partner, "stream", {
      kind: "records_end",
      recordKind: message.recordKind,
      isAnswer: !message.isAnswer,
    });
  }

  /** Notes that records are being exchanged with `partner`. */
  progressed(partner: NodeId, direction: "received" | "sent"): void {
    this.#activeMs.set(partner, this.env.now.monotonicMs);
    this.lease.renew(partner, direction);
    for (const comparison of this.#openWith(partner)) this.#resetTimeout(comparison);
  }

  /** Sends `partner` the results of merging its records with local edits. */
  sendBack(partner: NodeId, merged: readonly RecordKey[]): void {
    const packed = merged.flatMap(([kind, id]) => this.table.packed(kind, id) ?? []); // A session may have expired.
    this.#sendRecords(partner, packed.flatMap(splitRecord));
  }

  /** Ends all comparisons with a partner that is gone, or whose records cannot be stored. */
  abandon(partner: NodeId): void {
    for (const comparison of this.#openWith(partner)) this.#end(comparison, { isComplete: false });
    this.#activeMs.delete(partner);
    this.lease.forget(partner);
  }

  /** Handles the timer `comparison`. */
  timedOut(name: string): void {
    const comparison = this.#open.get(name);
    if (comparison !== undefined) this.#end(comparison, { isComplete: false });
  }

  /** Sends the requested records immediately, and the next turn once the lease allows. Returns true if a turn was sent. */
  #respond(comparison: Comparison, ranges: Ranges): boolean {
    this.#activeMs.set(comparison.partner, this.env.now.monotonicMs);
    const compare = () => respondToTurn(this.#compared(comparison), ranges);
    const response = compare();
    this.#sendRecords(comparison.partner, response.records);
    if (isEmpty(response) || this.lease.admits(comparison)) return this.#takeTurn(comparison, response);
    // Compared again by then, so that records fetched from another source are not requested twice.
    this.lease.defer(comparison, () => this.#takeTurn(comparison, compare()));
    return false;
  }

  /** Returns true if a message was sent. Only the responder has to report that nothing differs. */
  #takeTurn(comparison: Comparison, ranges: Ranges): boolean {
    const { partner, isInitiator, recordKind, salt } = comparison;
    if (!this.#isCurrent(comparison)) return false;
    if (isInitiator && isEmpty(ranges)) {
      this.#end(comparison, { isComplete: true });
      return false;
    }
    if (isInitiator) {
      this.#lastTurnMs = this.env.now.monotonicMs;
      this.#resetTimeout(comparison);
    }
    if (requestsRecords(ranges)) this.lease.acquire(comparison);
    const { cuts, lists, wanted } = ranges;
    this.peers.send(partner, "stream", {
      kind: "compare",
      recordKind,
      salt,
      isAnswer: !isInitiator,
      cuts,
      lists,
      wanted,
    });
    return true;
  }

  #isCurrent(comparison: Comparison): boolean {
    return !comparison.isInitiator || this.#open.get(nameOf(comparison))?.salt === comparison.salt;
  }

  #openWith(partner: NodeId): Comparison[] {
    return [...this.#open.values()].filter((comparison) => comparison.partner === partner);
  }

  #compared({ recordKind, salt }: Comparison): ComparisonSource {
    return { index: this.table.index(recordKind), packedAt: (number) => this.table.packedAt(number), salt };
  }

  #resetTimeout(comparison: Comparison): void {
    this.env.after(IDLE_TIMEOUT_MS, "comparison", nameOf(comparison));
  }

  #end(comparison: Comparison, { isComplete }: { isComplete: boolean }): void {
    const { partner } = comparison;
    this.env.cancel("comparison", nameOf(comparison));
    this.#open.delete(nameOf(comparison));
    if (!isComplete) this.#incomplete.add(partner);
    if (this.#openWith(partner).length === 0 && !this.#incomplete.delete(partner)) this.completed(partner);
  }

  #sendRecords(partner: NodeId, all: readonly Uint8Array[]): void {
    for (const records of batchRecords(all)) this.peers.send(partner, "stream", { kind: "records", records });
  }
}

function nameOf({ partner, recordKind }: Exchange): string {
  return `${partner} ${recordKind}`;
}

/** Checks whether the response can contain records. Digests alone only lead to further ranges. */
function requestsRecords({ lists, wanted }: Ranges): boolean {
  return lists.length + wanted.length > 0;
}

function isEmpty(ranges: Ranges): boolean {
  return ranges.cuts.length === 0 && !requestsRecords(ranges);
}

function* batchRecords(records: readonly Uint8Array[]): Generator<readonly Uint8Array[]> {
  let from = 0, bytes = 0;
  for (const [at, { length }] of records.entries()) {
    if (at > from && (bytes + length > MESSAGE_BYTES_MAX || at - from >= RECORDS_MAX)) {
      yield records.slice(from, at);
      from = at;
      bytes = 0;
    }
    bytes += length;
  }
  if (from < records.length) yield records.slice(from);
}
