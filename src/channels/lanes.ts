/**
 * Spreads a multiplexer's bulk streams over additional connections, called lanes.
 *
 * One TCP connection has one congestion window and one send queue, so on a lossy path a download would delay every
 * keystroke behind it. Each direction of a channel starts on the main lane, moves to a bulk lane while it sends in
 * bulk, and then returns. Classifying by behavior also covers opaque streams such as SSH.
 */

import type { ByteStream } from "./byte_stream.ts";
import { type Frame, frameBytes, FrameType, protocolError } from "./frame.ts";
import { WINDOW_BYTES_MAX } from "./receive_window.ts";

/** The lane that carries control frames and interactive channels. Bulk lanes are numbered from 1. */
export const MAIN_LANE = 0;

/** A channel is a bulk stream while it overflows a leaky bucket of this size, which holds a full-screen redraw. */
const INTERACTIVE_BURST_BYTES = 24 * 1024;
const INTERACTIVE_BYTES_PER_MS = 12;
/** Each received frame allows a response of this size, so that a rapid exchange of small messages stays interactive. */
const RESPONSE_BYTES = 2 * 1024;
/** How often a bulk stream looks for a less busy lane. */
const REBALANCE_INTERVAL_MS = 100;
/** A bulk stream that has not sent for this long no longer occupies its lane. */
const BULK_IDLE_MS = 5_000;
/** Credit limits the data that can overtake a lane change. The rest is room for frames without data. */
const HELD_BYTES_MAX = 2 * WINDOW_BYTES_MAX;

/** An additional stream to the same peer. It must deliver everything written to it, even if it reconnects. */
export interface Lane extends ByteStream {
  /** Only connected lanes receive new bulk streams. */
  readonly isConnected: boolean;
}

/** The assignment of outgoing bulk streams to the lanes of one multiplexer. */
export class LaneBalancer {
  readonly #lanes: readonly Pick<Lane, "isConnected">[];
  readonly #bulkStreams = new Map<number, { lane: number; assignedMs: number }>();

  constructor(lanes: readonly Pick<Lane, "isConnected">[]) {
    this.#lanes = lanes;
  }

  /** Returns the connected lane with the fewest other bulk streams, or the main lane if none is connected. */
  assign(channelId: number, nowMs: number): number {
    const current = this.#bulkStreams.get(channelId);
    if (current && nowMs - current.assignedMs < REBALANCE_INTERVAL_MS) return current.lane;
    const loads = [Infinity, ...this.#lanes.map(({ isConnected }) => isConnected ? 0 : Infinity)];
    for (const [id, { lane, assignedMs }] of this.#bulkStreams) {
      if (id === channelId || nowMs - assignedMs > BULK_IDLE_MS) this.#bulkStreams.delete(id);
      else loads[lane]++;
    }
    const least = Math.min(...loads);
    if (least === Infinity) return MAIN_LANE;
    // The current lane, and otherwise the first, most likely has an open congestion window.
    const lane = current && loads[current.lane] === least ? current.lane : loads.indexOf(least);
    this.#bulkStreams.set(channelId, { lane, assignedMs: nowMs });
    return lane;
  }

  /** Frees the lane of a closed channel. */
  release(channelId: number): void {
    this.#bulkStreams.delete(channelId);
  }
}

/** A leaky bucket that tells a bulk stream from interactive traffic. */
export class BulkDetector {
  #levelBytes = 0;
  #updatedMs = 0;
  #isBulk = false;

  /** Whether the latest write was part of a bulk stream. */
  get isBulk(): boolean {
    return this.#isBulk;
  }

  onWrite(bytes: number, nowMs: number): void {
    const remaining = Math.max(0, this.#levelBytes - (nowMs - this.#updatedMs) * INTERACTIVE_BYTES_PER_MS);
    this.#levelBytes = Math.min(remaining + bytes, 2 * INTERACTIVE_BURST_BYTES);
    this.#updatedMs = nowMs;
    this.#isBulk = this.#levelBytes > INTERACTIVE_BURST_BYTES;
  }

  onReceive(): void {
    // A bulk stream can receive many acknowledgements between two writes.
    if (!this.#isBulk) this.#levelBytes -= RESPONSE_BYTES;
  }
}

/** Restores the order of one channel's frames, by holding back those that overtook the `lane` frame before them. */
export class LaneSequencer {
  readonly #held: Frame[][] = [];
  #heldBytes = 0;
  #lane = MAIN_LANE;

  /** Adds a frame that arrived on `lane`. Throws a `protocol` error if too much is held back. */
  push(frame: Frame, lane: number): void {
    this.#heldBytes += heldBytes(frame);
    if (this.#heldBytes > HELD_BYTES_MAX) throw protocolError("too much data ahead of a lane change");
    (this.#held[lane] ??= []).push(frame);
  }

  /** Takes the next frame in the sender's order, if it has arrived. */
  next(): Frame | undefined {
    for (;;) {
      const frame = this.#held[this.#lane]?.shift();
      if (!frame) return undefined;
      this.#heldBytes -= heldBytes(frame);
      if (frame.type !== FrameType.lane) return frame;
      this.#lane = frame.value;
    }
  }
}

function heldBytes(frame: Frame): number {
  return frame.payload?.length ?? frameBytes(frame);
}
