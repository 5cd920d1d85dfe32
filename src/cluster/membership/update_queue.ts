import type { MemberUpdate, NodeId } from "./member.ts";

interface Queued {
  readonly update: MemberUpdate;
  sent: number;
  /** The encoded size, cached because measuring costs as much as sending. */
  bytes: number | undefined;
}

/**
 * Updates waiting to be piggybacked (SWIM §4.1), least transmitted first. Holds only the newest update per member, so
 * it is bounded by the cluster size.
 */
export class UpdateQueue {
  readonly #queued = new Map<NodeId, Queued>();

  get isEmpty(): boolean {
    return this.#queued.size === 0;
  }

  /** Queues an update, replacing any about the same member. */
  add(update: MemberUpdate): void {
    this.#queued.set(update.id, { update, sent: 0, bytes: undefined });
  }

  delete(id: NodeId): void {
    this.#queued.delete(id);
  }

  /** Returns updates that fit in `bytesMax` and counts them as sent. Each is dropped after `transmitsMax` sends. */
  take(
    { bytesMax, transmitsMax, measure }: {
      bytesMax: number;
      transmitsMax: number;
      measure: (update: MemberUpdate) => number;
    },
  ): MemberUpdate[] {
    if (this.#queued.size === 0) return [];
    const order = [...this.#queued.values()].sort((a, b) => a.sent - b.sent);
    const taken: MemberUpdate[] = [];
    let bytesLeft = bytesMax;
    for (const queued of order) {
      const bytes = queued.bytes ??= measure(queued.update);
      if (bytes > bytesLeft) continue;
      bytesLeft -= bytes;
      taken.push(queued.update);
      queued.sent++;
      if (queued.sent >= transmitsMax) this.#queued.delete(queued.update.id);
    }
    return taken;
  }
}
