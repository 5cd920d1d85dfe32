/** One of the connections of a resumable link. */

import { type ByteStream, type Lane, ResumableStream, StreamError, wrapStream } from "../../channels/mod.ts";

/** As large as a channel's largest window, so that a lane does not limit its bulk stream. */
const WINDOW_BYTES = 8 * 1024 * 1024;

/** How a lane detects a dead connection. */
export interface LaneTiming {
  readonly heartbeatSeconds: number;
  /** Silence after which the connection is dropped. TCP's own retransmissions would soon be minutes apart. */
  readonly timeoutSeconds: number;
}

/**
 * A resumable stream that watches its connection. It counts time in calls of {@link tick}, so that a pause of this
 * process does not count against the peer.
 */
export class LinkLane implements Lane {
  readonly closed: Promise<StreamError>;
  readonly #stream: ResumableStream;
  readonly #timing: LaneTiming;
  readonly #onConnected: () => void;
  #connection: ByteStream | undefined;
  #connectionSeconds = 0;
  #isConfirmed = false;
  #silentSeconds = 0;
  #wasClosedByPeer = false;

  constructor(role: "client" | "server", timing: LaneTiming, onConnected: () => void = () => {}) {
    this.#stream = new ResumableStream(role, { windowBytes: WINDOW_BYTES });
    this.closed = this.#stream.closed;
    this.#timing = timing;
    this.#onConnected = onConnected;
  }

  /** Whether the lane has a connection, which the peer may not have confirmed yet. */
  get isAttached(): boolean {
    return this.#connection !== undefined;
  }

  get isConnected(): boolean {
    return this.isAttached && this.#isConfirmed;
  }

  /** Time since anything was received. */
  get silentSeconds(): number {
    return this.#silentSeconds;
  }

  /** Whether the last connection ended without falling silent first, which suggests a crash rather than an outage. */
  get wasClosedByPeer(): boolean {
    return this.#wasClosedByPeer;
  }

  get hasUndeliveredData(): boolean {
    return this.#stream.unackedBytes > 0;
  }

  /** Continues on a new connection, and takes ownership of it. */
  attach(stream: ByteStream): void {
    const connection = wrapStream(stream, {
      read: async () => {
        const chunk = await stream.read();
        this.#silentSeconds = 0;
        return chunk;
      },
    });
    this.disconnect();
    this.#connection = connection;
    this.#connectionSeconds = 0;
    this.#isConfirmed = this.#wasClosedByPeer = false;
    const confirm = (): void => {
      this.#isConfirmed = true;
      this.#onConnected();
    };
    void this.#stream.attach(connection, confirm).then(() => {
      if (this.#connection !== connection) return;
      this.#connection = undefined;
      this.#wasClosedByPeer = this.#isConfirmed && this.#silentSeconds <= this.#timing.timeoutSeconds / 2;
    });
  }

  /** Drops the connection, but keeps the stream. */
  disconnect(): void {
    this.#connection?.reset();
    this.#connection = undefined;
  }

  /** Advances the lane's time by one second. */
  tick(): void {
    const { heartbeatSeconds, timeoutSeconds } = this.#timing;
    if (Math.min(++this.#silentSeconds, ++this.#connectionSeconds) > timeoutSeconds) this.disconnect();
    else if (this.#connectionSeconds % heartbeatSeconds === 0) this.#stream.heartbeat();
  }

  read(): Promise<Uint8Array> {
    return this.#stream.read().catch(throwDisconnected);
  }

  write(chunk: Uint8Array): Promise<void> {
    return this.#stream.write(chunk).catch(throwDisconnected);
  }

  closeWrite(): Promise<void> {
    return this.#stream.closeWrite();
  }

  reset(reason?: unknown): void {
    this.#stream.reset(reason);
  }
}

/** Creates the error for a link that the peer has closed. */
export function closedByPeer(): StreamError {
  return new StreamError("disconnected", "The other server closed the link");
}

function throwDisconnected(): never {
  throw closedByPeer();
}
