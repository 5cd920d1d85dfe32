import type { NodeId } from "../membership/mod.ts";
import type { RecordKind } from "../records/mod.ts";
import type { ReplicationEnv } from "./effect.ts";
import type { Peers } from "./peers.ts";

/** A source that sends nothing for this long, plus two round trips, loses the lease. */
const LEASE_TIMEOUT_MS = 1_500;
/**
 * A request follows the records that this server sends in the same turn, so the source cannot respond before they have
 * arrived. That upload extends the lease for this long at most, or one slow source would hold up all others.
 */
const UPLOAD_MS_MAX = 3_000;
/** Bounds the memory of deferred turns. A dropped turn times out at the initiator, which then starts over. */
const DEFERRED_TURNS_MAX = 256;

/** One comparison of one kind. Two servers can run one in each direction at the same time. */
export interface Exchange {
  readonly partner: NodeId;
  readonly isInitiator: boolean;
  readonly recordKind: RecordKind;
}

/**
 * Lets this server request records from one source at a time, so that it receives each missed record once. The lease
 * covers one turn and passes on in order of arrival. It expires when the source falls silent.
 */
export class FetchLease {
  #holder: { readonly source: Exchange; readonly kinds: Set<RecordKind> } | undefined;
  #acquiredMs = -Infinity;
  readonly #deferred = new Map<string, { readonly exchange: Exchange; readonly resume: () => void }>();

  constructor(private readonly env: ReplicationEnv, private readonly peers: Pick<Peers, "timeoutMs">) {}

  /** Checks whether the exchange may take its turn now. */
  admits(exchange: Exchange): boolean {
    return this.#holder === undefined || (this.#isHeldBy(exchange) && this.#deferred.size === 0);
  }

  /** Calls `resume` when the exchange may take its turn. */
  defer(exchange: Exchange, resume: () => void): void {
    if (this.#deferred.size >= DEFERRED_TURNS_MAX) return;
    this.#deferred.set(`${exchange.partner} ${exchange.isInitiator} ${exchange.recordKind}`, { exchange, resume });
  }

  /** Takes the lease for a request that is being sent. */
  acquire(exchange: Exchange): void {
    this.#holder ??= { source: exchange, kinds: new Set() };
    this.#holder.kinds.add(exchange.recordKind);
    this.#acquiredMs = this.env.now.monotonicMs;
    this.renew(exchange.partner, "sent");
  }

  /** Extends the lease if `partner` holds it, because data was exchanged with it. */
  renew(partner: NodeId, direction: "received" | "sent"): void {
    if (this.#holder?.source.partner !== partner) return;
    if (direction === "sent" && this.env.now.monotonicMs - this.#acquiredMs > UPLOAD_MS_MAX) return;
    this.env.after(LEASE_TIMEOUT_MS + 2 * this.peers.timeoutMs(partner), "fetch_lease");
  }

  /** Notes that the records requested in this exchange are stored. */
  settle(exchange: Exchange): void {
    if (!this.#isHeldBy(exchange)) return;
    this.#holder!.kinds.delete(exchange.recordKind);
    if (this.#holder!.kinds.size === 0) this.release();
  }

  /** Drops the partner's lease and deferred turns. */
  forget(partner: NodeId): void {
    for (const [key, { exchange }] of this.#deferred) if (exchange.partner === partner) this.#deferred.delete(key);
    if (this.#holder?.source.partner === partner) this.release();
  }

  /** Passes the lease on. Also handles the timer `fetch_lease`. */
  release(): void {
    this.env.cancel("fetch_lease");
    this.#holder = undefined;
    for (const [key, { exchange, resume }] of this.#deferred) {
      if (this.#holder !== undefined && !this.#isHeldBy(exchange)) continue;
      this.#deferred.delete(key);
      resume();
    }
  }

  #isHeldBy({ partner, isInitiator }: Exchange): boolean {
    return this.#holder?.source.partner === partner && this.#holder.source.isInitiator === isInitiator;
  }
}
