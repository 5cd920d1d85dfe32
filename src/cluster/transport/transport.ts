/** `host:port` (names, IPv4, `[IPv6]:port`, `srv+name`), or a `wss://`, `https://`, `ws://`, `http://` URL. */
export type Address = string;

/** Callbacks of a stream. An exception is logged and closes the stream. */
export interface StreamHandlers {
  /** Receives bytes in order, split at arbitrary points. The handler may keep the chunk. */
  data(chunk: Uint8Array): void;
  /** Called once, whichever side closed the stream, and never from inside `write` or `close`. */
  closed(reason: string): void;
}

/** An ordered, reliable stream of bytes to one peer, in chunks of any size. */
export interface Stream {
  /** The peer's socket address as `host:port`. */
  readonly remote: Address;
  /** Absent for plain TCP. */
  readonly isWebsocket?: true;
  /** Bytes handed to `write` that the operating system has not taken yet. */
  readonly bufferedBytes: number;
  /**
   * Queues `chunk` and takes ownership of it. Does nothing after close. Exceeding {@link WRITE_QUEUE_BYTES_MAX} closes
   * the stream.
   */
  write(chunk: Uint8Array): void;
  /**
   * Marks the peer as authenticated. Until then an accepted stream counts against the limits for unknown peers, and is
   * closed after {@link AUTH_TIMEOUT_MS}.
   */
  markAuthenticated(): void;
  /** Sends what is buffered (for at most a second), then closes. Idempotent. */
  close(): void;
}

/** Callbacks of a transport. Exceptions are logged and ignored. */
export interface TransportHandlers {
  /** A datagram arrived. `from` is the sender's socket address. */
  packet(from: Address, payload: Uint8Array): void;
  /** Returns the handlers for an incoming stream. */
  accepted(stream: Stream): StreamHandlers;
}

/** Carries bytes between server addresses. It is independent of messages and members. */
export interface Transport extends AsyncDisposable {
  /** Where this end listens, with port 0 resolved once `start` is done: `host:port`, or the advertised URL. */
  readonly address: Address;
  /** Largest datagram that `sendPacket` takes, in bytes; 0 when there are no datagrams (websocket). */
  readonly packetBytesMax: number;
  /** Starts to listen. @throws when the address cannot be bound; the message names it. */
  start(handlers: TransportHandlers): Promise<void>;
  /**
   * Hands one datagram to the network. Loss is silent: an unreachable peer is not an error, and a payload over
   * `packetBytesMax` is dropped. The payload is not changed by the caller afterwards.
   */
  sendPacket(to: Address, payload: Uint8Array): void;
  /**
   * Opens a stream, resolving the name and trying all of its addresses. Data is delivered only after the promise
   * resolves.
   *
   * @param theirKey the peer's public key, if known, for WebSocket admission
   * @throws {DialError} within 10 s if no address responds
   */
  dial(to: Address, handlers: StreamHandlers, theirKey?: Uint8Array): Promise<Stream>;
}

/** Maximum bytes queued on one stream. Only a peer that has stopped reading reaches it. */
export const WRITE_QUEUE_BYTES_MAX = 32 * 1024 * 1024;

/** Time that an incoming stream has to authenticate: several intercontinental round trips. */
export const AUTH_TIMEOUT_MS = 5_000;

/** Dial timeout, which allows three SYN retransmissions (1 + 2 + 4 s). */
export const DIAL_TIMEOUT_MS = 10_000;

/** Time that a closing stream has to flush its queue. */
export const FLUSH_TIMEOUT_MS = 1_000;

/** The cause of a failed dial, which distinguishes configuration errors from network errors. */
export type DialFailure =
  /** The connection was refused or timed out. Worth retrying. */
  | "unreachable"
  /** The name has no address. */
  | "unresolved"
  /** The TLS certificate is not trusted, or names another host. */
  | "untrusted"
  /** The peer is not a knot server. */
  | "not_knot"
  /** A knot server without cluster mode, or of the other transport. */
  | "other_transport"
  /** A knot server of another cluster key. */
  | "other_key"
  /** The address is invalid. */
  | "bad_address"
  /** This end is stopping. */
  | "stopped";

/** A failure to open a stream. The message includes the address and the cause. */
export class DialError extends Error {
  override readonly name = "DialError";
  readonly reason: DialFailure;

  constructor(message: string, options: { readonly reason?: DialFailure; readonly cause?: unknown } = {}) {
    super(message, { cause: options.cause });
    this.reason = options.reason ?? "unreachable";
  }
}
