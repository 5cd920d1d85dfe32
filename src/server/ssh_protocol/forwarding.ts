/** Forwarding of TCP ports (RFC 4254, section 7), Unix sockets and the authentication agent (OpenSSH extensions). */
import type { ServerChannel, SocketBindInfo, TcpipBindInfo } from "ssh2";
import { type ByteStream, pipe } from "../../channels/mod.ts";
import type { SessionClient, SocketAddress, SpaceListener } from "../../runtime/agent/mod.ts";
import { SshChannel } from "./channel.ts";
import type { LoginWait } from "./login_wait.ts";
import type { ChannelCallback, SshTransport } from "./transport.ts";

/** Channels per connection. A browser behind `ssh -D` opens a few hundred. */
export const MAX_CHANNELS = 512;
/** What the client shows for a channel beyond {@link MAX_CHANNELS}. */
export const CHANNEL_LIMIT_REASON = `The limit of ${MAX_CHANNELS} channels per connection is reached`;
const MAX_LISTENERS = 64;
/** Directories for the agent's socket. The second is writable even if the root filesystem is not. */
const SOCKET_DIRECTORIES = ["/tmp", "/dev/shm"];

/** The space behind a connection. */
export type SshTarget = Pick<SessionClient, "exec" | "dial" | "listen" | "sftp">;

/** An authenticated SSH connection and the space behind it. */
export interface SshContext {
  readonly transport: SshTransport;
  readonly clientIp: string;
  readonly target: SshTarget;
  /** Holds session channels back until the space is ready. */
  readonly wait: LoginWait;
  /** Lines that each interactive session starts with. */
  readonly warnings: readonly string[];
  readonly metrics?: Record<"channels" | "errors", { inc(labels: { type: string }): void }>;
}

type BindInfo = TcpipBindInfo | SocketBindInfo;

/** The forwards of one connection. They end when its target closes. */
export class Forwarding {
  readonly #context: SshContext;
  readonly #listeners = new Map<string, SpaceListener>();
  readonly #pendingListeners = new Set<Promise<unknown>>();
  #agentSocket: Promise<string> | undefined;

  constructor(context: SshContext) {
    this.#context = context;
    const { client } = context.transport;
    client.on(
      "tcpip",
      (accept, reject, { destIP, destPort }) => this.#dial({ host: destIP, port: destPort }, accept, reject),
    );
    client.on(
      "openssh.streamlocal",
      (accept, reject, { socketPath }) => this.#dial({ path: socketPath }, accept, reject),
    );
    client.on(
      "request",
      (
        accept: ((port?: number) => void) | undefined,
        reject: (() => void) | undefined,
        name: string,
        bind: BindInfo,
      ) => {
        if (name.startsWith("cancel-")) return (this.#cancel(bind) ? accept : reject)?.();
        this.#respond("remote_forward", this.#listen(bind), accept, reject);
      },
    );
  }

  /** Waits for the remote forwards requested so far. Clients send their command without waiting for those. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#pendingListeners);
  }

  /** Returns the path of a socket in the space that leads to the client's agent. All sessions share it. */
  agentSocket(): Promise<string> {
    return this.#agentSocket ??= this.#listenForAgent().catch((error) => {
      this.#agentSocket = undefined;
      throw error;
    });
  }

  #dial(address: SocketAddress, accept: () => ServerChannel, reject: () => void): void {
    const { transport, target } = this.#context;
    if (transport.channelCount > MAX_CHANNELS) return transport.rejectChannel(reject, CHANNEL_LIMIT_REASON);
    this.#respond(
      "local_forward",
      target.dial(address),
      (stream) => this.#pipe("local_forward", stream, accept()),
      (error) => transport.rejectChannel(reject, error.message),
    );
  }

  /** Responds to a request once `result` settles, unless the client has disconnected by then. */
  #respond<T>(type: string, result: Promise<T>, accept?: (value: T) => void, reject?: (error: Error) => void): void {
    const { transport: { closed }, metrics } = this.#context;
    result.then((value) => closed.aborted || accept?.(value)).catch((error) => {
      if (closed.aborted) return;
      metrics?.errors.inc({ type });
      reject?.(error);
    });
  }

  /** Starts a remote forward and returns its port. Like sshd by default, it binds loopback only. */
  async #listen(bind: BindInfo): Promise<number> {
    const { target, transport: { client } } = this.#context;
    if (this.#listeners.size + this.#pendingListeners.size >= MAX_LISTENERS) {
      throw new Error("Too many remote forwards");
    }
    const pending = target.listen("socketPath" in bind ? { path: bind.socketPath } : { port: bind.bindPort });
    this.#pendingListeners.add(pending);
    const listener = await pending.finally(() => this.#pendingListeners.delete(pending));
    const bindPort = "port" in listener.address ? listener.address.port : 0;
    this.#cancel({ ...bind, bindPort });
    this.#listeners.set(listenerKey({ ...bind, bindPort }), listener);
    void this.#serve("remote_forward", listener, (opened) => {
      if ("socketPath" in bind) client.openssh_forwardOutStreamLocal(bind.socketPath, opened);
      // Some clients reject an originator port of 0, and the real one is not known here.
      else client.forwardOut(bind.bindAddr, bindPort, "127.0.0.1", bindPort, opened);
    });
    return bindPort;
  }

  #cancel(bind: BindInfo): boolean {
    this.#listeners.get(listenerKey(bind))?.close();
    return this.#listeners.delete(listenerKey(bind));
  }

  async #listenForAgent([directory, ...fallbacks] = SOCKET_DIRECTORIES): Promise<string> {
    const { target, transport } = this.#context;
    const path = `${directory}/knot-ssh-${crypto.randomUUID()}.sock`;
    try {
      const listener = await target.listen({ path });
      void this.#serve("agent_forward", listener, (opened) => transport.openAgentChannel(opened))
        .then(() => this.#agentSocket = undefined);
      return path;
    } catch (error) {
      if (fallbacks.length === 0) throw error;
      return await this.#listenForAgent(fallbacks);
    }
  }

  /** Opens a channel to the client for each of the listener's connections. Never rejects. */
  async #serve(type: string, listener: SpaceListener, open: (opened: ChannelCallback) => void): Promise<void> {
    const { transport, metrics } = this.#context;
    try {
      for await (const stream of listener.connections) {
        if (transport.closed.aborted || transport.channelCount >= MAX_CHANNELS) stream.reset();
        else open((error, channel) => error ? stream.reset(error) : this.#pipe(type, stream, channel));
      }
    } catch {
      if (!transport.closed.aborted) metrics?.errors.inc({ type });
    }
  }

  #pipe(type: string, stream: ByteStream, channel: ServerChannel): void {
    this.#context.metrics?.channels.inc({ type });
    void pipe(stream, new SshChannel(channel, this.#context.transport).stream);
  }
}

function listenerKey(bind: BindInfo): string {
  return "socketPath" in bind ? `unix:${bind.socketPath}` : `tcp:${bind.bindPort}`;
}
