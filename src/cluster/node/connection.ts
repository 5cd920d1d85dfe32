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
  type StreamEncryption,
  type StreamFailure,
} from "../wire/mod.ts";
import { SilenceTimer } from "./silence_timer.ts";

/** Time after which a handshake is abandoned in favor of a new attempt. */
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** Interval at which the receiver of a slowly arriving message sends a sign of life. */
const CONFIRM_PROGRESS_MS = 1_500;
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
  /** Handles a message. Returns false if it is no evidence that the peer receives what this end sends. */
  message(connection: Connection, bytes: Uint8Array): boolean;
  /** Part of a large message has been sent or received. */
  progress(connection: Connection, direction: "received" | "sent", bulkClass: BulkClass): void;
  /** Nothing has arrived for `silentMs` although a response is due. Called every second. */
  silent(connection: Connection, silentMs: number): void;
  /** Data keeps arriving, but nothing has been sent back for a while. */
  receiving(connection: Connection): void;
  /** The peer has authenticated. */
  established(connection: Connection): void;
  /** Called once. `rejection` is set if the peer sent invalid data. */
  closed(connection: Connection, reason: string, rejection: Rejection | undefined): void;
}

/** An encrypted stream to one peer. Messages are queued until the handshake completes. */
export class Connection {
  /** Identifies the connection within this process. */
  readonly number: number;
  readonly #encryption: StreamEncryption;
  readonly #events: ConnectionEvents;
  readonly #clock: Clock;
  #stream: Stream | undefined;
  readonly #bulk = new BulkFlow({
    now: () => this.#clock.monotonicMs(),
    write: (frame) => {
      if (!this.#write(frame)) this.close(); // A dropped fragment would corrupt its message.
    },
    progress: (direction, bulkClass) => this.#events.progress(this, direction, bulkClass),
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
  /** Monotonic milliseconds at which the handshake completed. */
  establishedMs = Infinity;
  readonly silence: SilenceTimer;
  #expectsResponse = false;
  /** Monotonic time since which parts of a message have been arriving, while nothing was sent. */
  #unconfirmedSinceMs: number | undefined;

  constructor(
    /** The initiator is the side that dialed. */
    readonly role: "initiator" | "responder",
    { number, encryption, clock, events }: {
      number: number;
      encryption: StreamEncryption;
      clock: Clock;
      events: ConnectionEvents;
    },
  ) {
    this.number = number;
    this.#encryption = encryption;
    this.#events = events;
    this.#clock = clock;
    this.lastUsedMs = clock.monotonicMs();
    this.silence = new SilenceTimer(clock, {
      bufferedBytes: () => this.#stream!.bufferedBytes,
      silent: (silentMs) => events.silent(this, silentMs),
    });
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

  get remote(): string | undefined {
    return this.#stream?.remote;
  }

  /** Starts the handshake on an open stream. */
  attach(stream: Stream): void {
    this.#stream = stream;
    if (this.#closed) return stream.close();
    this.#cancelHandshake = this.#clock.after(HANDSHAKE_TIMEOUT_MS, () => stream.close());
    const first = this.#encryption.start();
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

  /** Reports silence from now on, or from the end of the handshake, until data arrives. */
  expectResponse(): void {
    if (!this.#established) this.#expectsResponse = true;
    else if (!this.#closed) this.silence.start();
  }

  /** Closes the connection without waiting for the transport, so that the next message dials a new one. */
  abandon(): void {
    this.close();
    this.#ended("the peer is silent");
  }

  close(): void {
    if (this.#stream !== undefined) this.#stream.close();
    else this.#ended("closed");
  }

  /** Returns false if the write queue is full, in which case the message is dropped like a packet. */
  #write(message: Uint8Array): boolean {
    if (this.#stream!.bufferedBytes + message.length + FRAMING_BYTES_MAX > WRITE_QUEUE_BYTES_MAX) return false;
    this.#unconfirmedSinceMs = undefined;
    try {
      this.#stream!.write(this.#encryption.seal(message));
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
        if (message === undefined || this.#events.message(this, message)) this.silence.received();
      }
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      this.#rejection = { reason: "bad_fragment", text: error.message };
      this.close();
    }
  }

  #data(chunk: Uint8Array): void {
    if (this.#closed || this.#rejection !== undefined) return;
    const isFirst = !this.#hasReceived;
    this.#hasReceived = true;
    const { write, messages, established, failure } = this.#encryption.receive(chunk);
    for (const bytes of write) this.#stream!.write(bytes);
    if (established && !this.#established) this.#establish();
    this.#receive(messages);
    if (messages.length > 0) this.#unconfirmedSinceMs = undefined;
    else if (this.#established) this.#partReceived();
    if (failure === undefined) return;
    const isForeign = isFirst && (looksLikeHttp(chunk) || looksLikeTls(chunk));
    this.#rejection = isForeign ? OTHER_TRANSPORT : failure;
    this.#stream!.close();
  }

  /** Handles a part of a message. If the rest takes long, its sender needs a sign of life, or it would redial. */
  #partReceived(): void {
    this.silence.received();
    const nowMs = this.#clock.monotonicMs();
    this.#unconfirmedSinceMs ??= nowMs;
    if (nowMs - this.#unconfirmedSinceMs >= CONFIRM_PROGRESS_MS) this.#events.receiving(this);
  }

  #establish(): void {
    this.establishedMs = this.#clock.monotonicMs();
    this.#cancelHandshake();
    this.#established = true;
    this.#peer = this.#encryption.peer;
    this.#stream!.markAuthenticated();
    const queue = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    for (const [message, bulkClass] of queue) this.send(message, bulkClass);
    if (this.#expectsResponse) this.expectResponse();
    this.#events.established(this);
  }

  /** Handles a stream that closed or failed to open. */
  #ended(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.silence.stop();
    this.#cancelHandshake();
    this.#queue = [];
    this.#events.closed(this, reason, this.#rejection);
  }

  /** Reports a failed dial. */
  failed(reason: string): void {
    this.#ended(reason);
  }
}
