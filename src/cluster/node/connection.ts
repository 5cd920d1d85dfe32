import type { CancelTimer, Clock } from "../../base/mod.ts";
import { FormatError } from "../../codec/mod.ts";
import {
  looksLikeHttp,
  looksLikeTls,
  type Stream,
  type StreamHandlers,
  WRITE_QUEUE_BYTES_MAX,
} from "../transport/mod.ts";
import {
  type BulkClass,
  BulkFlow,
  NonceExhaustedError,
  type Peer,
  type StreamFailure,
  type StreamSession,
} from "../wire/mod.ts";

/** Time after which a handshake is abandoned in favor of a new attempt. */
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** Upper bound of the encryption overhead of the largest message. */
const FRAMING_BYTES_MAX = 64 * 1024;
/** Limits of the queue during a handshake. Further messages are dropped, which gossip tolerates. */
const QUEUED_MESSAGES_MAX = 1_024;
const QUEUED_BYTES_MAX = 32 * 1024 * 1024;

/** The reason for rejecting a peer. */
export type Rejection =
  | StreamFailure
  | { readonly reason: "other_transport" | "bad_fragment"; readonly text: string; readonly nodeId?: undefined };

const OTHER_TRANSPORT: Rejection = {
  reason: "other_transport",
  text:
    "the peer uses HTTP or TLS, but a host:port address stands for TCP and UDP: list a web port as a URL, and a cluster port as host:port",
};

/** Callbacks from a connection to its owner. */
export interface ConnectionEvents {
  message(connection: Connection, bytes: Uint8Array): void;
  /** Part of a comparison's data has been transferred. */
  progress(connection: Connection, direction: "received" | "sent"): void;
  /** The peer has authenticated. */
  established(connection: Connection): void;
  /** Called once. `rejection` is set if the peer sent invalid data. */
  closed(connection: Connection, reason: string, rejection: Rejection | undefined): void;
}

/** An encrypted stream to one peer. Messages are queued until the handshake completes. */
export class Connection {
  /** Identifies the connection within this process. */
  readonly number: number;
  readonly #session: StreamSession;
  readonly #events: ConnectionEvents;
  readonly #clock: Clock;
  #stream: Stream | undefined;
  readonly #bulk = new BulkFlow({
    now: () => this.#clock.monotonicMs(),
    write: (frame) => {
      if (!this.#write(frame)) this.close(); // A dropped fragment would corrupt its message.
    },
    progress: (direction) => this.#events.progress(this, direction),
  });
  #queue: Array<[Uint8Array, BulkClass | undefined]> = [];
  #queuedBytes = 0;
  #rejection: Rejection | undefined;
  #hasReceived = false;
  #established = false;
  #peer: Peer | undefined;
  #cancelHandshake: CancelTimer = () => {};
  #closed = false;
  /** ID of the dialed member, which is not authenticated yet. */
  expected: string | undefined;
  /** Another connection to the same peer is used instead. */
  isSuperseded = false;
  /** The peer has no datagrams, so the connection stays open while idle. */
  isPersistent = false;
  /** Monotonic milliseconds of the last message in either direction. */
  lastUsedMs: number;
  /** Monotonic time of the first write since data was last received, if any. */
  #unansweredSinceMs: number | undefined;
  #bufferedBytesBefore = 0;

  constructor(
    /** The initiator is the side that dialed. */
    readonly role: "initiator" | "responder",
    { number, session, clock, events }: {
      number: number;
      session: StreamSession;
      clock: Clock;
      events: ConnectionEvents;
    },
  ) {
    this.number = number;
    this.#session = session;
    this.#events = events;
    this.#clock = clock;
    this.lastUsedMs = clock.monotonicMs();
  }

  get isWebsocket(): boolean {
    return this.#stream?.isWebsocket ?? false;
  }

  /** Callbacks for the transport. */
  readonly handlers: StreamHandlers = {
    data: (chunk) => this.#data(chunk),
    closed: (reason) => this.#ended(reason),
  };

  get isEstablished(): boolean {
    return this.#established;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** The authenticated peer, once established. */
  get peer(): Peer | undefined {
    return this.#peer;
  }

  /**
   * Returns how long the peer has been silent since a write. A draining write buffer counts as activity, because a
   * large message may take minutes on a slow link.
   */
  silentMs(): number {
    if (this.#unansweredSinceMs === undefined) return 0;
    const bufferedBytes = this.#stream?.bufferedBytes ?? 0;
    if (bufferedBytes < this.#bufferedBytesBefore) this.#unansweredSinceMs = this.#clock.monotonicMs();
    this.#bufferedBytesBefore = bufferedBytes;
    return this.#clock.monotonicMs() - this.#unansweredSinceMs;
  }

  get remote(): string | undefined {
    return this.#stream?.remote;
  }

  /** Starts the handshake on an open stream. */
  attach(stream: Stream): void {
    this.#stream = stream;
    if (this.#closed) return stream.close();
    this.#cancelHandshake = this.#clock.after(HANDSHAKE_TIMEOUT_MS, () => stream.close());
    const first = this.#session.start();
    if (first !== undefined) stream.write(first);
  }

  /** Sends a message, or queues it while the handshake runs. A message with a `bulkClass` is paced. */
  send(message: Uint8Array, bulkClass?: BulkClass): void {
    if (this.#closed) return;
    if (this.#established) {
      if (bulkClass === undefined) this.#write(message);
      // A comparison that lost a message must not complete.
      else if (!this.#bulk.send(message, bulkClass) && bulkClass === "sync") this.close();
      return;
    }
    if (this.#queue.length >= QUEUED_MESSAGES_MAX || this.#queuedBytes + message.length > QUEUED_BYTES_MAX) return;
    this.#queue.push([message, bulkClass]);
    this.#queuedBytes += message.length;
  }

  close(): void {
    if (this.#stream !== undefined) this.#stream.close();
    else this.#ended("closed");
  }

  /** Returns false if the write queue is full, in which case the message is dropped like a packet. */
  #write(message: Uint8Array): boolean {
    if (this.#stream!.bufferedBytes + message.length + FRAMING_BYTES_MAX > WRITE_QUEUE_BYTES_MAX) return false;
    this.#unansweredSinceMs ??= this.#clock.monotonicMs();
    try {
      this.#stream!.write(this.#session.seal(message));
    } catch (error) {
      if (!(error instanceof NonceExhaustedError)) throw error;
      this.#stream!.close(); // The next message opens a new connection.
    }
    return true;
  }

  #receive(frames: readonly Uint8Array[]): void {
    try {
      for (const frame of frames) {
        this.lastUsedMs = this.#clock.monotonicMs();
        const message = this.#bulk.receive(frame);
        if (message !== undefined) this.#events.message(this, message);
      }
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      this.#rejection = { reason: "bad_fragment", text: error.message };
      this.close();
    }
  }

  #data(chunk: Uint8Array): void {
    if (this.#closed || this.#rejection !== undefined) return;
    this.#unansweredSinceMs = undefined;
    const isFirst = !this.#hasReceived;
    this.#hasReceived = true;
    const { write, messages, established, failure } = this.#session.receive(chunk);
    for (const bytes of write) this.#stream!.write(bytes);
    if (established && !this.#established) this.#establish();
    this.#receive(messages);
    if (failure === undefined) return;
    const isForeign = isFirst && (looksLikeHttp(chunk) || looksLikeTls(chunk));
    this.#rejection = isForeign ? OTHER_TRANSPORT : failure;
    this.#stream!.close();
  }

  #establish(): void {
    this.#cancelHandshake();
    this.#established = true;
    this.#peer = this.#session.peer;
    this.#stream!.markAuthenticated();
    const queue = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    for (const [message, bulkClass] of queue) this.send(message, bulkClass);
    this.#events.established(this);
  }

  /** Handles a stream that closed or failed to open. */
  #ended(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelHandshake();
    this.#queue = [];
    this.#events.closed(this, reason, this.#rejection);
  }

  /** Reports a failed dial. */
  failed(reason: string): void {
    this.#ended(reason);
  }
}
