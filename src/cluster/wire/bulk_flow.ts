import { concatBytes } from "@noble/hashes/utils.js";
import { FormatError } from "../../codec/mod.ts";
import { MESSAGE_BYTES_MAX } from "./codec.ts";

/** `sync` messages belong to a comparison and keep their order. A small `push` may overtake other bulk data. */
export type BulkClass = "sync" | "push";

/** Bits of a bulk frame's first byte. Ordinary messages are CBOR arrays, whose first byte is 0x80 or more. */
const LAST = 1, SYNC = 2, ACK = 4;
const FLAGS_MAX = LAST | SYNC | ACK;

/** Queueing delay that bulk data may cause. It can overshoot to twice that, still well within a probe's deadline. */
const TARGET_DELAY_MS = 80;
/** The most that is attributed to jitter and other traffic. */
const NOISE_MS_MAX = 500;
const WINDOW_BYTES_MIN = 8 * 1024;
const WINDOW_BYTES_INITIAL = 32 * 1024;
const WINDOW_BYTES_MAX = 8 * 1024 * 1024;
const FRAGMENT_BYTES_MIN = 4 * 1024;
const FRAGMENT_BYTES_MAX = 256 * 1024;
/** Smaller messages are not worth an acknowledgement. */
const UNPACED_BYTES_MAX = 16 * 1024;
/** Room for one comparison turn of every kind, and the largest record. */
const QUEUED_BYTES_MAX = 64 * 1024 * 1024;
/** The link is measured again after this much idle time. */
const IDLE_RESET_MS = 10_000;

interface SentFragment {
  readonly bytes: number;
  readonly sentMs: number;
  readonly flags: number;
  /** Bytes in flight once it was sent, including its own. */
  readonly inFlightBytes: number;
}

/** Dependencies of a {@link BulkFlow}. */
export interface BulkFlowDeps {
  /** Monotonic milliseconds. */
  now(): number;
  /** Writes one frame to the ordered, reliable connection. */
  write(frame: Uint8Array): void;
  /** Reports that part of a message has arrived here, or at the peer. */
  progress(direction: "received" | "sent", bulkClass: BulkClass): void;
}

/**
 * Paces the bulk messages of one connection so that probes never queue behind them. Added in protocol 3.
 *
 * Bytes in socket buffers, proxies and routers cannot be overtaken, so the sender limits what is in flight instead:
 * messages are split into acknowledged fragments, and the window follows the queueing delay, as in LEDBAT (RFC 6817).
 */
export class BulkFlow {
  readonly #queue: Array<{ rest: Uint8Array; readonly flags: number }> = [];
  readonly #inFlight: SentFragment[] = [];
  #queuedBytes = 0;
  #inFlightBytes = 0;
  #windowBytes = WINDOW_BYTES_INITIAL;
  #baseDelayMs = Infinity;
  /** Extra delay seen even with a minimal window. Backing off would not reduce it. */
  #noiseMs = 0;
  #lastAckMs = -Infinity;
  #fragments: Uint8Array[] = [];
  #fragmentBytes = 0;

  constructor(private readonly deps: BulkFlowDeps) {}

  /** Sends or queues a message. Returns false if the queue is full. */
  send(message: Uint8Array, bulkClass: BulkClass): boolean {
    if (message.length <= UNPACED_BYTES_MAX && (bulkClass === "push" || this.#queue.length === 0)) {
      this.deps.write(message);
      return true;
    }
    if (this.#queuedBytes + message.length > QUEUED_BYTES_MAX) return false;
    if (this.#inFlight.length === 0 && this.deps.now() - this.#lastAckMs > IDLE_RESET_MS) {
      this.#windowBytes = WINDOW_BYTES_INITIAL;
      this.#baseDelayMs = Infinity;
      this.#noiseMs = 0;
    }
    this.#queue.push({ rest: message, flags: bulkClass === "sync" ? SYNC : 0 });
    this.#queuedBytes += message.length;
    this.#fillWindow();
    return true;
  }

  /**
   * Handles any frame of the connection, and returns the message that it is or completes.
   *
   * @throws {FormatError} if fragments are undersized or add up to more than the largest message
   */
  receive(frame: Uint8Array): Uint8Array | undefined {
    const [flags] = frame;
    if (frame.length === 0 || flags > FLAGS_MAX) return frame;
    if (flags & ACK) return void this.#acknowledged();
    const fragment = frame.slice(1);
    this.#fragmentBytes += fragment.length;
    if (this.#fragmentBytes > MESSAGE_BYTES_MAX || (!(flags & LAST) && fragment.length < FRAGMENT_BYTES_MIN)) {
      throw new FormatError("Cannot reassemble message: a fragment is too small or the message is too large");
    }
    this.#fragments.push(fragment);
    this.deps.write(Uint8Array.of(ACK));
    this.deps.progress("received", flags & SYNC ? "sync" : "push");
    if (!(flags & LAST)) return undefined;
    this.#fragmentBytes = 0;
    return concatBytes(...this.#fragments.splice(0));
  }

  #acknowledged(): void {
    const fragment = this.#inFlight.shift();
    if (fragment === undefined) return;
    this.#inFlightBytes -= fragment.bytes;
    this.#lastAckMs = this.deps.now();
    const delayMs = this.#lastAckMs - fragment.sentMs;
    this.#baseDelayMs = Math.min(this.#baseDelayMs, delayMs);
    const extraMs = delayMs - this.#baseDelayMs;
    if (fragment.inFlightBytes <= WINDOW_BYTES_MIN) {
      this.#noiseMs = Math.min(NOISE_MS_MAX, Math.max(this.#noiseMs, extraMs));
    }
    // Halves or doubles the window per round trip. It only grows while it limits the sender.
    if (extraMs > TARGET_DELAY_MS + this.#noiseMs) {
      this.#windowBytes = Math.max(WINDOW_BYTES_MIN, this.#windowBytes - fragment.bytes / 2);
    } else if (this.#queue.length > 0) {
      this.#windowBytes = Math.min(WINDOW_BYTES_MAX, this.#windowBytes + fragment.bytes);
    }
    this.#fillWindow();
    this.deps.progress("sent", fragment.flags & SYNC ? "sync" : "push");
  }

  #fillWindow(): void {
    const size = Math.floor(Math.min(FRAGMENT_BYTES_MAX, Math.max(FRAGMENT_BYTES_MIN, this.#windowBytes / 4)));
    while (this.#queue.length > 0 && this.#inFlightBytes + size <= this.#windowBytes) {
      const [head] = this.#queue;
      const fragment = head.rest.subarray(0, size);
      head.rest = head.rest.subarray(size);
      const flags = head.rest.length === 0 ? head.flags | LAST : head.flags;
      if (flags & LAST) this.#queue.shift();
      this.#queuedBytes -= fragment.length;
      this.#inFlightBytes += fragment.length;
      this.#inFlight.push({
        bytes: fragment.length,
        sentMs: this.deps.now(),
        flags,
        inFlightBytes: this.#inFlightBytes,
      });
      this.deps.write(concatBytes(Uint8Array.of(flags), fragment));
    }
  }
}
