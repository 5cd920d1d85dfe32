import type { NodeId, Status } from "../membership/mod.ts";

/** Time after which differing digests are compared even while writes are in flight. */
const DIFFERS_MS_MAX = 3_000;
/** A server that has just started waits only this long for its peer to initiate. */
const BEHIND_MS_MAX = 200;
/** Bounds of the interval between comparisons with one member. It doubles until both are in sync. */
const GAP_MS_MIN = 500;
const GAP_MS_MAX = 60_000;
/** A member that was in sync this recently is assumed to lack the records fetched from another. */
const RECENTLY_SYNCED_MS = 5_000;

/** The sync state of one member, from its last status. */
interface SyncState {
  inSync: boolean;
  /** The member's number of records and tombstones. */
  records: number;
  /** Monotonic times at which the member was last in sync, and at which it diverged. */
  lastInSyncMs: number;
  differsSinceMs: number;
  /** Both sides' digests of the kinds that differ, and the monotonic time at which they last changed. */
  difference: string;
  changedMs: number;
  nextMs: number;
  gapMs: number;
}

/** Tracks the digests piggybacked on probes, and decides when to compare. */
export class SyncWatch {
  readonly #states = new Map<NodeId, SyncState>();
  #progressedMs = -Infinity;

  get(id: NodeId): { readonly inSync: boolean; readonly records: number } | undefined {
    return this.#states.get(id);
  }

  /** Lists the members that are in sync, or were until recently. */
  recentlySynced(nowMs: number): NodeId[] {
    return [...this.#states].filter(([, { inSync, lastInSyncMs }]) =>
      inSync || nowMs - lastInSyncMs < RECENTLY_SYNCED_MS
    ).map(([id]) => id);
  }

  /** Lets the next difference with one member, or with any, start a comparison without backoff. */
  resetBackoff(only?: NodeId): void {
    for (const [id, state] of this.#states) {
      if (id === (only ?? id)) Object.assign(state, { nextMs: -Infinity, gapMs: GAP_MS_MIN });
    }
  }

  /** Notes that records are being exchanged. The partner does not matter, because comparisons take turns. */
  progressed(nowMs: number): void {
    this.#progressedMs = nowMs;
  }

  /** Returns for how long the difference with a member has not changed or moved, or undefined if there is none. */
  stuckMs(id: NodeId, nowMs: number): number | undefined {
    const state = this.#states.get(id);
    return state?.inSync === false ? nowMs - Math.max(state.changedMs, this.#progressedMs) : undefined;
  }

  forget(id: NodeId): void {
    this.#states.delete(id);
  }

  /** Records a member's status. `difference` is "" if all digests are equal. Returns true if `inSync` changed. */
  statusReceived(
    id: NodeId,
    { recordCount }: Status,
    { difference, nowMs }: { difference: string; nowMs: number },
  ): boolean {
    const before = this.#states.get(id), inSync = difference === "";
    const state = before ??
      {
        inSync,
        difference,
        changedMs: nowMs,
        records: 0,
        lastInSyncMs: -Infinity,
        differsSinceMs: nowMs,
        nextMs: -Infinity,
        gapMs: GAP_MS_MIN,
      };
    const hasChanged = before?.inSync !== inSync;
    if (inSync) {
      state.lastInSyncMs = nowMs;
      state.nextMs = -Infinity;
      state.gapMs = GAP_MS_MIN;
    } else if (hasChanged) state.differsSinceMs = nowMs;
    if (difference !== state.difference) state.changedMs = nowMs;
    state.difference = difference;
    state.inSync = inSync;
    state.records = recordCount;
    this.#states.set(id, state);
    return hasChanged;
  }

  /** Checks whether it is time to compare with a member whose digests differ. */
  isDue(id: NodeId, { isOurTurn, isBehind, nowMs }: { isOurTurn: boolean; isBehind: boolean; nowMs: number }): boolean {
    const state = this.#states.get(id);
    if (state === undefined || nowMs < state.nextMs) return false;
    return isOurTurn || nowMs - state.differsSinceMs >= (isBehind ? BEHIND_MS_MAX : DIFFERS_MS_MAX);
  }

  /** Delays the next comparison with the member, because one is starting. */
  backOff(id: NodeId, nowMs: number): void {
    const state = this.#states.get(id)!;
    state.nextMs = nowMs + state.gapMs;
    state.gapMs = Math.min(GAP_MS_MAX, 2 * state.gapMs);
  }
}
