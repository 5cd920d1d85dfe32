/**
 * Adds to an ssh2 connection what its API lacks: backpressure, messages for the user, and agent channels.
 * Only this file, `channel.ts` and `patches/` use ssh2's internals, which is why its version is pinned.
 */
import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Connection, ServerChannel, Session } from "ssh2";
import { printable } from "../../base/mod.ts";
import { type ByteStream, StreamError, toDuplex } from "../../channels/mod.ts";
import { SERVER_OPTIONS, type SshLibrary } from "./library.ts";
import { type Decipher, raisePacketLimit } from "./patches/packet_size.ts";
import { sshEncode } from "./wire.ts";

/** Unsent output at which channels stop writing. */
const BACKLOG_BYTES = 256 * 1024;
/** Unsent output at which input stops too, because requests cause responses. */
const MAX_BACKLOG_BYTES = 1024 * 1024;
/** Time for a client to read its disconnect message. */
const LINGER_MS = 2_000;
/** Shorter than any `ServerAliveInterval` times its default count. */
const LOGIN_KEEPALIVE_MS = 2_000;
/** ssh2 cannot turn keepalives off. This is the longest interval of a timer. */
const NO_KEEPALIVE = { keepaliveInterval: 2 ** 31 - 1 };
/** The values that ssh2 assumes for every channel. */
const CHANNEL_WINDOW_BYTES = 2 * 1024 * 1024, CHANNEL_PACKET_BYTES = 32 * 1024;
/** Numbers from RFC 4250, sections 4.1.2 and 4.2.2. */
const MSG_DISCONNECT = 1, MSG_IGNORE = 2, MSG_USERAUTH_BANNER = 53, DISCONNECT_SERVICE_NOT_AVAILABLE = 7;

/** Receives the result of opening a channel to the client. */
export type ChannelCallback = (error: Error | undefined, channel: ServerChannel) => void;

interface Internals {
  readonly _chanMgr: { readonly _count: number; add(callback: ChannelCallback): number; remove(id: number): void };
  readonly _protocol: {
    /** Set during a key exchange, while ssh2 queues output without limit. */
    readonly _kexinit?: Buffer;
    readonly _cipher: { allocPacket(payloadLength: number): Buffer; encrypt(packet: Buffer): void };
    readonly _decipher: Decipher;
    ping(): void;
    openssh_authAgent(id: number, window: number, packetSize: number): void;
    channelClose(id: number): void;
    channelOpenFail(id: number, code: number, description: string): void;
  };
}

interface SessionInternals {
  readonly _channel?: ServerChannel;
  readonly _chanInfo: Record<"incoming" | "outgoing", { readonly id: number }>;
}

/** An SSH connection over a byte stream. */
export class SshTransport {
  readonly client: Connection;
  readonly #socket: Duplex;
  readonly #internals: Internals;
  readonly #closed = new AbortController();
  /** Aborts when the connection ends, for whatever reason. */
  readonly closed: AbortSignal = this.#closed.signal;
  #writable = Promise.withResolvers<void>();
  #pong: Promise<void> | undefined;

  /** Starts the protocol. `onClient` runs when the client has sent its version line, before any other input. */
  static accept(
    stream: ByteStream,
    { library, hostKey, hasKeepalive = true }: { library: SshLibrary; hostKey: string; hasKeepalive?: boolean },
    onClient: (transport: SshTransport) => void,
  ): void {
    const socket = batchingSocket(stream);
    new library.Server(
      { ...SERVER_OPTIONS, ...!hasKeepalive && NO_KEEPALIVE, hostKeys: [hostKey] },
      (client) => onClient(new SshTransport(client, socket)),
    )
      .injectSocket(socket as Socket);
  }

  private constructor(client: Connection, socket: Duplex) {
    this.client = client;
    this.#socket = socket;
    this.#internals = client as unknown as Internals;
    const wake = () => {
      this.#writable.resolve();
      this.#writable = Promise.withResolvers();
    };
    socket.on("drain", wake);
    client.on("rekey", wake).on("error", () => this.#close());
    // ssh2 throws on any use after the socket's end, so channels must stop before it handles these events.
    for (const event of ["end", "close"]) socket.prependListener(event, () => this.#close());
    this.closed.addEventListener("abort", wake);
  }

  get channelCount(): number {
    return this.#internals._chanMgr._count;
  }

  /** Waits until the connection accepts more output. ssh2 itself only honors the window that the client announces. */
  async whenWritable(): Promise<void> {
    while (!this.closed.aborted) {
      if (this.#socket.writableLength < BACKLOG_BYTES && this.#internals._protocol._kexinit === undefined) return;
      await this.#writable.promise;
    }
    throw this.closed.reason;
  }

  /** Calls `listener` when the connection ends, or now if it has. */
  onClose(listener: () => void): void {
    if (this.closed.aborted) listener();
    else this.closed.addEventListener("abort", listener);
  }

  /** Sends a keepalive, and resolves at the client's next input. */
  ping(): Promise<void> {
    return this.#pong ??= new Promise<void>((resolve) => {
      this.#socket.once("data", () => resolve());
      this.#internals._protocol.ping();
    }).finally(() => this.#pong = undefined);
  }

  /** Accepts packets as large as sshd does. Meant for authenticated clients. */
  allowLargePackets(): void {
    const raise = () => raisePacketLimit(this.#internals._protocol._decipher);
    raise();
    this.client.on("rekey", raise);
  }

  /** Shows the user a line of text. Only valid during authentication. */
  banner(message: string): void {
    this.#send(MSG_USERAUTH_BANNER, sshEncode(`knot: ${printable(message)}\r\n`, ""));
  }

  /**
   * Keeps a client waiting for a response, until the returned function is called. OpenSSH sends no keepalives before
   * its login, but still gives up on a server that is silent for as long as `ServerAliveInterval` allows.
   */
  keepClientWaiting(): () => void {
    const timer = setInterval(() => this.#send(MSG_IGNORE, sshEncode("")), LOGIN_KEEPALIVE_MS);
    this.onClose(() => clearInterval(timer));
    return () => clearInterval(timer);
  }

  /** Closes the connection and shows the user why. Idempotent. */
  disconnect(message: string): void {
    this.#send(MSG_DISCONNECT, sshEncode(DISCONNECT_SERVICE_NOT_AVAILABLE, printable(message), ""));
    this.#close();
  }

  /** Opens a channel to the client's authentication agent. */
  openAgentChannel(callback: ChannelCallback): void {
    const { _protocol, _chanMgr } = this.#internals;
    _protocol.openssh_authAgent(_chanMgr.add(callback), CHANNEL_WINDOW_BYTES, CHANNEL_PACKET_BYTES);
  }

  /** Calls ssh2's `reject` for a channel, adding the description that the client shows. */
  rejectChannel(reject: () => void, description: string): void {
    const { _protocol } = this.#internals;
    const { channelOpenFail } = _protocol;
    _protocol.channelOpenFail = (id, code) => channelOpenFail.call(_protocol, id, code, printable(description));
    reject();
    _protocol.channelOpenFail = channelOpenFail;
  }

  /** Makes sure that ssh2 releases a session, even one that never starts a command, and delivers all its requests. */
  adoptSession(session: Session): void {
    // ssh2 compares this name during cleanup, and bundlers rename classes.
    Object.defineProperty(session.constructor, "name", { value: "Session" });
    // ssh2 would drop signals and resizes after the end of the input.
    session.on("eof", () => Object.assign(session, { _ending: false }));
    session.once("close", () => {
      const { _channel, _chanInfo } = session as unknown as SessionInternals;
      if (_channel) return;
      this.#internals._chanMgr.remove(_chanInfo.incoming.id);
      this.#internals._protocol.channelClose(_chanInfo.outgoing.id);
    });
  }

  #send(type: number, body: Buffer): void {
    if (this.closed.aborted) return;
    const { _cipher } = this.#internals._protocol;
    const packet = _cipher.allocPacket(1 + body.length);
    packet.set([type, ...body], 5); // After the packet and padding lengths.
    _cipher.encrypt(packet);
  }

  #close(): void {
    if (this.closed.aborted) return;
    this.#closed.abort(new StreamError("disconnected", "The SSH connection was closed"));
    if (this.#socket.destroyed) return;
    this.#socket.removeAllListeners("data").end();
    const timer = setTimeout(() => this.#socket.destroy(), LINGER_MS);
    this.#socket.once("close", () => clearTimeout(timer));
  }
}

/** Creates a socket that joins the writes of one task, because ssh2 writes each packet in three pieces. */
function batchingSocket(stream: ByteStream): Duplex {
  const socket = toDuplex(stream);
  const write = socket.write.bind(socket);
  socket.write = (chunk: Buffer) => {
    if (socket.writableCorked === 0) {
      socket.cork();
      queueMicrotask(() => socket.uncork());
    }
    if (socket.writableLength > MAX_BACKLOG_BYTES) socket.pause();
    return write(chunk);
  };
  return socket.on("drain", () => socket.resume()).on("end", () => socket.end());
}
