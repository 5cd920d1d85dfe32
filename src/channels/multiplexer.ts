/** Many channels over one byte stream. `frame.ts` defines the wire format. */

import { type ByteStream, StreamError } from "./byte_stream.ts";
import { Channel, type ChannelHost, REASON_LENGTH_MAX } from "./channel.ts";
import { type Frame, FrameDecoder, FrameType, jsonFrame, jsonPayload, protocolError } from "./frame.ts";
import { FrameWriter } from "./frame_writer.ts";
import { type Lane, LaneBalancer, MAIN_LANE } from "./lanes.ts";

const DEFAULT_MAX_CHANNELS = 1024;
const DEFAULT_WINDOW_POOL_BYTES = 32 * 1024 * 1024;
/** Pings sent back to back at the start. The first round trips include the peer's startup. */
const INITIAL_PINGS = 4;
/** Keepalive intervals without any input after which the peer counts as gone. */
const SILENT_INTERVALS_MAX = 4;
const CHANNEL_ID_MAX = 0xffff_ffff;

/** A channel that the peer has accepted. */
export interface OpenedChannel {
  readonly stream: ByteStream;
  /** The unvalidated JSON value that the peer passed to `accept`. */
  readonly response: unknown;
}

/** The peer's request for a channel. */
export interface IncomingChannel {
  /** The unvalidated JSON value that the peer passed to `open`. */
  readonly request: unknown;
  /** Resolves when the channel is released, which includes cancellation before it was accepted. */
  readonly closed: Promise<StreamError | undefined>;
  accept(response?: unknown): ByteStream;
}

/** The options of a {@link Multiplexer}. */
export interface MultiplexerOptions {
  /** The two ends need different roles. Both can open channels. */
  readonly role: "client" | "server";
  /** Handles a request. Throwing rejects the channel, or resets it once accepted. By default all are rejected. */
  readonly onChannel?: (incoming: IncomingChannel) => void | Promise<void>;
  /** The limit on concurrent channels. */
  readonly maxChannels?: number;
  /** The total by which the channels' windows may grow beyond their initial size. */
  readonly windowPoolBytes?: number;
  /**
   * Lets windows grow even on a short path, for one client's stream that other multiplexers carry. Not for a connection
   * that clients share, where one client's bulk stream would queue up in front of another's keystrokes.
   */
  readonly isRelayed?: boolean;
  /** Pings at this interval, and closes the multiplexer after four intervals of silence. Off by default. */
  readonly keepaliveMs?: number;
  /** Saves an allocation per write. Only safe if the stream no longer refers to a chunk once its `write` resolves. */
  readonly reuseWriteBuffer?: boolean;
  /** Further streams for bulk streams, in the same order at both ends. Order is then kept only within each channel. */
  readonly lanes?: readonly Lane[];
}

/**
 * A multiplexer with credit-based flow control per channel, so a stalled reader blocks only its own channel.
 * The peer is untrusted: any protocol violation closes the multiplexer.
 *
 * @example
 * new Multiplexer(b, { role: "server", onChannel: (incoming) => serve(incoming.request, incoming.accept()) });
 * const { stream } = await new Multiplexer(a, { role: "client" }).open({ port: 3000 });
 */
export class Multiplexer {
  /** The streams and their writers, by lane. */
  readonly #streams: readonly ByteStream[];
  readonly #writers: readonly FrameWriter[];
  readonly #options: MultiplexerOptions;
  readonly #balancer: LaneBalancer;
  readonly #host: ChannelHost;
  readonly #channels = new Map<number, Channel>();
  readonly #opening = new Map<number, PromiseWithResolvers<unknown>>();
  readonly #closed = Promise.withResolvers<StreamError>();
  /** Resolves with the reason once the multiplexer is closed. Never rejects. */
  readonly closed: Promise<StreamError> = this.#closed.promise;
  readonly #keepalive: ReturnType<typeof setInterval> | undefined;
  #nextId: number;
  #lastPeerId = 0;
  #pingSentMs: number | undefined;
  #pongs = 0;
  #silentIntervals = 0;
  #reason: StreamError | undefined;

  constructor(stream: ByteStream, options: MultiplexerOptions) {
    const { lanes = [], windowPoolBytes = DEFAULT_WINDOW_POOL_BYTES, isRelayed } = options;
    this.#streams = [stream, ...lanes];
    this.#balancer = new LaneBalancer(lanes);
    this.#options = options;
    this.#nextId = options.role === "client" ? 1 : 2;
    const writerOptions = { ...options, channelCount: () => this.#channels.size };
    this.#writers = this.#streams.map((lane) => new FrameWriter(lane, (error) => this.close(error), writerOptions));
    this.#host = {
      windows: { availableBytes: windowPoolBytes, roundTripMs: undefined, isRelayed },
      send: (frame, lane) => this.#send(frame, lane),
      schedule: (channel) => this.#schedule(channel),
      release: ({ id }, reason) => {
        this.#channels.delete(id);
        this.#balancer.release(id);
        this.#opening.get(id)?.reject(reason);
      },
    };
    if (options.keepaliveMs) this.#keepalive = setInterval(() => this.#checkPeer(), options.keepaliveMs);
    this.#ping();
    for (const lane of this.#streams.keys()) this.#readFrames(lane).catch((error) => this.close(error));
  }

  /** The number of open channels. */
  get channelCount(): number {
    return this.#channels.size;
  }

  /**
   * Opens a channel and waits until the peer accepts it. `signal` cancels only this wait.
   *
   * @throws {StreamError} with the code and message of the peer's rejection.
   */
  async open(request: unknown, { signal }: { readonly signal?: AbortSignal } = {}): Promise<OpenedChannel> {
    if (this.#nextId > CHANNEL_ID_MAX) this.close(new StreamError("limit", "The connection ran out of channel IDs"));
    if (this.#reason) throw this.#reason;
    if (signal?.aborted) throw StreamError.from(signal.reason);
    this.#checkLimit(this.#channels.size + 1);
    const frame = jsonFrame(FrameType.open, this.#nextId, request);
    const channel = this.#addChannel(this.#nextId);
    this.#nextId += 2;
    const accepted = Promise.withResolvers<unknown>();
    this.#opening.set(channel.id, accepted);
    const cancel = (): void => channel.reset(signal?.reason);
    signal?.addEventListener("abort", cancel);
    this.#send(frame);
    try {
      return { stream: channel, response: await accepted.promise };
    } finally {
      this.#opening.delete(channel.id);
      signal?.removeEventListener("abort", cancel);
    }
  }

  /** Measures the round-trip time again, because the stream may now take another path. */
  remeasure(): void {
    this.#pongs = 0;
    this.#ping();
  }

  /** Waits until queued frames have been written to the underlying stream. Call it before an orderly `close`. */
  async flushed(): Promise<void> {
    await Promise.all(this.#writers.map((writer) => writer.flushed()));
  }

  /** Resets all channels and the underlying stream. Idempotent. */
  close(reason?: unknown): void {
    if (this.#reason) return;
    const error = StreamError.from(reason);
    // Even if the connection ended in an orderly way, its open channels did not.
    const isOrderly = reason === undefined || error.code === "ended";
    this.#reason = isOrderly ? new StreamError("disconnected", "The connection was closed") : error;
    clearInterval(this.#keepalive);
    this.#closed.resolve(this.#reason);
    for (const channel of this.#channels.values()) channel.release(this.#reason);
    for (const stream of this.#streams) stream.reset(this.#reason);
  }

  #send(frame: Frame, lane = MAIN_LANE): void {
    this.#writers[lane].send(frame);
  }

  #schedule(channel: Channel): void {
    const lane = channel.detector.isBulk ? this.#balancer.assign(channel.id, performance.now()) : MAIN_LANE;
    if (lane !== channel.lane) {
      this.#writers[channel.lane].unschedule(channel);
      this.#send({ type: FrameType.lane, channelId: channel.id, value: lane }, channel.lane);
      channel.lane = lane;
    }
    this.#writers[lane].schedule(channel);
  }

  async #readFrames(lane: number): Promise<void> {
    const stream = this.#streams[lane];
    const decoder = new FrameDecoder((frame) => this.#onFrame(frame, lane));
    for (let chunk = await stream.read(); chunk !== undefined; chunk = await stream.read()) {
      this.#silentIntervals = 0;
      decoder.push(chunk);
    }
    this.close();
  }

  #onFrame(frame: Frame, lane: number): void {
    if (this.#reason) return;
    // Frames for an unknown channel crossed our reset on the wire, and are dropped.
    const channel = this.#channels.get(frame.channelId);
    switch (frame.type) {
      case FrameType.data:
      case FrameType.end:
      case FrameType.reset:
      case FrameType.lane:
        return channel && this.#onOrderedFrame(channel, frame, lane);
      case FrameType.credit:
        return channel?.onCredit(frame.value);
      case FrameType.open:
        return this.#onOpen(frame.channelId, jsonPayload(frame));
      case FrameType.accept:
        return this.#opening.get(frame.channelId)?.resolve(jsonPayload(frame));
      case FrameType.ping:
        return this.#send({ type: FrameType.pong, channelId: 0, value: 0 });
      case FrameType.pong:
        return this.#onPong();
    }
  }

  #onOrderedFrame(channel: Channel, received: Frame, lane: number): void {
    if (received.type === FrameType.lane && received.value >= this.#streams.length) {
      throw protocolError(`unknown lane ${received.value}`);
    }
    const { id, sequencer } = channel;
    sequencer.push(received, lane);
    for (let frame = sequencer.next(); frame && this.#channels.has(id); frame = sequencer.next()) {
      if (frame.type === FrameType.end) channel.onEnd();
      else if (frame.type === FrameType.reset) channel.release(parseReason(jsonPayload(frame)));
      else if (frame.payload) channel.onData(frame.payload);
    }
  }

  #onOpen(id: number, request: unknown): void {
    if (id <= this.#lastPeerId || id % 2 === this.#nextId % 2) throw protocolError(`invalid channel ID ${id}`);
    this.#lastPeerId = id;
    const channel = this.#addChannel(id);
    const accept = (response?: unknown): ByteStream => {
      this.#send(jsonFrame(FrameType.accept, id, response));
      return channel;
    };
    try {
      this.#checkLimit(this.#channels.size);
      if (!this.#options.onChannel) throw new StreamError("unsupported", "The peer accepts no channels");
      Promise.resolve(this.#options.onChannel({ request, accept, closed: channel.closed }))
        .catch((error) => channel.reset(error));
    } catch (error) {
      channel.reset(error);
    }
  }

  #addChannel(id: number): Channel {
    const channel = new Channel(id, this.#host);
    this.#channels.set(id, channel);
    return channel;
  }

  #checkLimit(count: number): void {
    const limit = this.#options.maxChannels ?? DEFAULT_MAX_CHANNELS;
    if (count > limit) throw new StreamError("limit", `The limit of ${limit} concurrent channels is reached`);
  }

  #ping(): void {
    if (this.#pingSentMs !== undefined) return;
    this.#pingSentMs = performance.now();
    this.#send({ type: FrameType.ping, channelId: 0, value: 0 });
  }

  #onPong(): void {
    if (this.#pingSentMs === undefined) return;
    const { windows } = this.#host;
    const lowestMs = this.#pongs === 0 ? Infinity : windows.roundTripMs!;
    windows.roundTripMs = Math.min(lowestMs, performance.now() - this.#pingSentMs);
    this.#pingSentMs = undefined;
    if (++this.#pongs < INITIAL_PINGS) this.#ping();
  }

  #checkPeer(): void {
    if (++this.#silentIntervals <= SILENT_INTERVALS_MAX) this.#ping();
    else this.close(new StreamError("disconnected", "The peer stopped responding"));
  }
}

function parseReason(body: unknown): StreamError {
  const { code, message } = Object(body);
  if (typeof code !== "string" || typeof message !== "string") throw protocolError("a reset without a reason");
  return new StreamError(code.slice(0, REASON_LENGTH_MAX), message.slice(0, REASON_LENGTH_MAX));
}
