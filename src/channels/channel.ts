/** One channel of a multiplexer. */

import { type ByteStream, StreamError } from "./byte_stream.ts";
import { type Frame, FrameType, INITIAL_WINDOW_BYTES, jsonFrame, protocolError } from "./frame.ts";
import { countGarbage } from "./garbage.ts";
import { BulkDetector, LaneSequencer, MAIN_LANE } from "./lanes.ts";
import { ReceiveWindow, type WindowPool } from "./receive_window.ts";

/** The most that a channel sends before the next channel gets its turn. */
const DATA_FRAME_BYTES = 64 * 1024;
/** A write waits for more credit instead of sending a smaller part of itself. */
const FRAGMENT_BYTES_MIN = 4096;
/** Unread chunks are merged up to this size, so that tiny frames cannot multiply the memory a window takes. */
const MERGE_BYTES = 2048;
/** The longest error code or message in a reset. */
export const REASON_LENGTH_MAX = 2000;

/** The multiplexer, as a channel sees it. */
export interface ChannelHost {
  readonly windows: WindowPool;
  /** Sends a control frame ahead of queued data. */
  send(frame: Frame, lane?: number): void;
  /** Requests calls of {@link Channel.nextFrame} until it returns nothing. */
  schedule(channel: Channel): void;
  release(channel: Channel, reason: StreamError | undefined): void;
}

interface PendingWrite {
  /** The unsent bytes, or `undefined` for the end of the stream. */
  rest: Uint8Array | undefined;
  resolve(): void;
  reject(reason: StreamError): void;
}

/** A stream with its own credit. Data that arrived before the peer's reset can still be read. */
export class Channel implements ByteStream {
  readonly id: number;
  readonly detector: BulkDetector = new BulkDetector();
  readonly sequencer: LaneSequencer = new LaneSequencer();
  /** The lane of the outgoing direction. */
  lane: number = MAIN_LANE;
  readonly #host: ChannelHost;
  readonly #window: ReceiveWindow;
  readonly #closed = Promise.withResolvers<StreamError | undefined>();
  readonly closed: Promise<StreamError | undefined> = this.#closed.promise;
  readonly #unread: Uint8Array[] = [];
  readonly #writes: PendingWrite[] = [];
  #wakeReader: (() => void) | undefined;
  #credit = INITIAL_WINDOW_BYTES;
  #ending: Promise<void> | undefined;
  #endSent = false;
  #endReceived = false;
  #released = false;
  #reason: StreamError | undefined;

  constructor(id: number, host: ChannelHost) {
    this.id = id;
    this.#host = host;
    this.#window = new ReceiveWindow(host.windows);
  }

  async read(): Promise<Uint8Array | undefined> {
    for (;;) {
      const chunk = this.#unread.shift();
      if (chunk) {
        const credit = this.#released || this.#endReceived ? 0 : this.#window.consume(chunk.length);
        if (credit > 0) this.#host.send({ type: FrameType.credit, channelId: this.id, value: credit });
        return chunk;
      }
      if (this.#endReceived) return undefined;
      if (this.#reason) throw this.#reason;
      await new Promise<void>((resolve) => this.#wakeReader = resolve);
    }
  }

  write(chunk: Uint8Array): Promise<void> {
    this.detector.onWrite(chunk.length, performance.now());
    return chunk.length === 0 ? Promise.resolve() : this.#enqueue(chunk);
  }

  closeWrite(): Promise<void> {
    return this.#ending ??= this.#enqueue(undefined).catch(() => {});
  }

  reset(reason?: unknown): void {
    if (this.#released) return;
    const error = StreamError.from(reason);
    // Discarded data must not look like a complete stream.
    if (this.#unread.splice(0).length > 0) this.#endReceived = false;
    this.release(error);
    const body = { code: error.code, message: error.message.slice(0, REASON_LENGTH_MAX) };
    this.#host.send(jsonFrame(FrameType.reset, this.id, body), this.lane);
  }

  /** Takes the next frame that the credit allows. */
  nextFrame(): Frame | undefined {
    const write = this.#writes.at(0);
    if (!write) return undefined;
    if (!write.rest) {
      this.#writes.shift()?.resolve();
      this.#endSent = true;
      if (this.#endReceived) this.release(undefined);
      return { type: FrameType.end, channelId: this.id, value: 0 };
    }
    // Avoids the silly window syndrome (RFC 9293, 3.8.6.2). A reader that catches up grants at least half a window.
    if (this.#credit < Math.min(write.rest.length, FRAGMENT_BYTES_MIN)) return undefined;
    const payload = write.rest.subarray(0, Math.min(this.#credit, DATA_FRAME_BYTES));
    this.#credit -= payload.length;
    countGarbage(payload.length);
    if (payload.length === write.rest.length) this.#writes.shift()?.resolve();
    else write.rest = write.rest.subarray(payload.length);
    return { type: FrameType.data, channelId: this.id, value: payload.length, payload };
  }

  /** Buffers received data for the reader. */
  onData(payload: Uint8Array): void {
    if (this.#endReceived) throw protocolError("data after the end of a channel");
    this.#window.receive(payload.length);
    countGarbage(payload.length);
    this.detector.onReceive();
    const last = this.#unread.at(-1);
    if (last && last.length + payload.length <= MERGE_BYTES) {
      const merged = new Uint8Array(last.length + payload.length);
      merged.set(last);
      merged.set(payload, last.length);
      this.#unread[this.#unread.length - 1] = merged;
    } else {
      // A small view that waits in the queue would keep its whole buffer alive.
      this.#unread.push(last && payload.length * 8 < payload.buffer.byteLength ? new Uint8Array(payload) : payload);
    }
    this.#wakeReader?.();
  }

  /** Adds credit granted by the peer. */
  onCredit(bytes: number): void {
    this.#credit += bytes;
    if (this.#writes.length > 0) this.#host.schedule(this);
  }

  /** Ends the incoming direction. */
  onEnd(): void {
    this.#endReceived = true;
    this.#wakeReader?.();
    if (this.#endSent) this.release(undefined);
  }

  /** Removes the channel from its multiplexer without notifying the peer. */
  release(reason: StreamError | undefined): void {
    this.#released = true;
    this.#reason = reason;
    if (reason) this.#writes.splice(0).forEach((write) => write.reject(reason));
    this.#wakeReader?.();
    this.#window.release();
    this.#host.release(this, reason);
    this.#closed.resolve(reason);
  }

  #enqueue(rest: Uint8Array | undefined): Promise<void> {
    if (this.#reason || this.#ending) {
      return Promise.reject(this.#reason ?? new StreamError("ended", "The stream is closed"));
    }
    return new Promise((resolve, reject) => {
      this.#writes.push({ rest, resolve, reject });
      this.#host.schedule(this);
    });
  }
}
