import {
  type ByteStream,
  closeStream,
  type IncomingChannel,
  Multiplexer,
  observeStream,
  ResumableStream,
  serveProcess,
  StreamError,
  wrapProcess,
} from "../../../channels/mod.ts";
import type { SpaceListener } from "../listener.ts";
import type { Platform, SessionProcess } from "../platform.ts";
import {
  CLIENT_EXITED,
  type CommandRequest,
  EXITED_CLIENT_TIMEOUT_MS,
  type Login,
  type SessionOwner,
  type SessionRequest,
  type SocketAddress,
} from "../protocol.ts";
import { serveSocketRequest } from "../socket_requests.ts";
import { RedrawFilter } from "../terminal/redraw_filter.ts";
import type { OutputBuffers } from "./output_buffers.ts";

/** How long a client has to prove that it is alive, before another connection of its user takes its listener. */
const PROBE_TIMEOUT_MS = 2_000;

/** Options of {@link Session}. */
export interface SessionOptions {
  readonly userId: string;
  /** Restricts the session to connections to this port. */
  readonly port: number | undefined;
  readonly login?: Login;
  readonly detachTimeoutMs: number;
  readonly platform: Platform;
  readonly buffers: OutputBuffers;
  readonly onActivity: () => void;
  /** Lists the sessions of the same user. */
  readonly siblings: () => readonly Session[];
}

/** The agent's end of one SSH connection or port forward: its processes, sockets and SFTP channels. */
export class Session {
  readonly owner: SessionOwner;
  readonly closed: Promise<unknown>;
  readonly #options: SessionOptions;
  readonly #stream = new ResumableStream("server");
  readonly #channels: Multiplexer;
  readonly #processes = new Map<number, SessionProcess>();
  readonly #listeners = new Map<string, SpaceListener>();
  #expiry: { readonly atMs: number; readonly cancel: () => void } | undefined;
  #isClosed = false;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.owner = { userId: options.userId, action: options.port === undefined ? "ssh" : "forward" };
    this.#channels = new Multiplexer(this.#stream, {
      role: "server",
      isRelayed: true,
      onChannel: async (incoming) => void await this.#handle(incoming),
    });
    this.closed = this.#channels.closed.then(() => {
      this.#isClosed = true;
      this.#cancelExpiry();
    });
  }

  /** The monotonic time at which the session ends. Infinite while a client is attached. */
  get expiresAtMs(): number {
    return this.#expiry?.atMs ?? Infinity;
  }

  /** Serves a carrier until it ends or is replaced. Never rejects. */
  async attach(carrier: ByteStream): Promise<void> {
    const { platform: { clock }, detachTimeoutMs, buffers } = this.#options;
    const { code } = await this.#stream.attach(carrier, () => {
      this.#cancelExpiry();
      this.#channels.remeasure();
    });
    if (this.#stream.isAttached || this.#isClosed) return;
    buffers.recheck();
    const timeoutMs = code === CLIENT_EXITED ? EXITED_CLIENT_TIMEOUT_MS : detachTimeoutMs;
    this.#expiry ??= {
      atMs: clock.monotonicMs() + timeoutMs,
      cancel: clock.after(timeoutMs, () => this.close("The session expired")),
    };
  }

  /** Ends the session like a lost connection to sshd. */
  close(reason: string): void {
    this.#channels.close(reason);
  }

  /** Ends the session, and hangs up its commands even if they have no terminal. */
  async hangUp(reason: string): Promise<void> {
    this.close(reason);
    await Promise.all(this.#processes.values().map((process) => process.hangUp()));
  }

  async #handle(incoming: IncomingChannel): Promise<unknown> {
    const { platform, port, onActivity } = this.#options;
    // The client is trusted as far as its grant goes: a malformed request fails its own channel.
    const request = port === undefined
      ? incoming.request as SessionRequest
      : { kind: "dial", address: { port } } as const;
    switch (request.kind) {
      case "exec":
        return await this.#exec(request, incoming);
      case "signal":
        this.#processes.get(request.id)?.signal?.(request.name);
        return await closeStream(incoming.accept());
      case "close_output":
        this.#processes.get(request.id)?.closeOutput?.();
        return await closeStream(incoming.accept());
      default:
        return await serveSocketRequest(request, (response) => observeStream(incoming.accept(response), onActivity), {
          ...platform,
          listen: (address) => this.#listen(address),
        });
    }
  }

  async #exec(request: CommandRequest & { readonly id: number }, incoming: IncomingChannel): Promise<void> {
    const { platform, login, buffers, onActivity } = this.#options;
    if (!login) throw new StreamError("forbidden", "This session cannot run commands");
    const process = await platform.spawn(request, login);
    onActivity();
    this.#processes.set(request.id, process);
    void incoming.closed.then(() => this.#processes.delete(request.id));
    const redraws = request.terminal && new RedrawFilter(platform.clock);
    async function* output() {
      for await (const chunk of process.output) {
        if (!redraws || redraws.isActivity(chunk.bytes)) onActivity();
        yield chunk;
      }
    }
    await serveProcess(
      incoming.accept(),
      wrapProcess(process, {
        output: request.terminal ? buffers.readAhead(output(), () => !this.#stream.isAttached) : output(),
        write(bytes) {
          onActivity();
          return process.write(bytes);
        },
      }),
    );
  }

  /**
   * Listens on an address, and tries once more if that fails.
   *
   * The first attempt can miss the address's holder. While the agent starts, the requests of a killed client and of its
   * successor both wait, and then arrive together, so that neither finds the other's listener yet.
   */
  async #listen(address: SocketAddress): Promise<SpaceListener> {
    try {
      return await this.#takeOverAndListen(address);
    } catch {
      await new Promise((resolve) => setTimeout(resolve));
      return await this.#takeOverAndListen(address);
    }
  }

  /** Listens on an address, taking it over from a dead connection of the same user. */
  async #takeOverAndListen(address: SocketAddress): Promise<SpaceListener> {
    const { platform, siblings } = this.#options;
    const holder = siblings().find((session) => session !== this && session.#listeners.has(keyOf(address)));
    if (holder && !await holder.#isClientAlive()) {
      holder.#listeners.get(keyOf(address))?.close();
      // The runtime releases the socket once its pending accept has been cancelled.
      await new Promise((resolve) => setTimeout(resolve));
    }
    const bound = await platform.listen(address), key = keyOf(bound.address);
    const listener: SpaceListener = {
      ...bound,
      close: () => {
        if (this.#listeners.get(key) === listener) this.#listeners.delete(key);
        bound.close();
      },
    };
    this.#listeners.set(key, listener);
    return listener;
  }

  async #isClientAlive(): Promise<boolean> {
    if (!this.#stream.isAttached) return false;
    const timeout = new AbortController();
    const cancel = this.#options.platform.clock.after(PROBE_TIMEOUT_MS, () => timeout.abort());
    return await this.#channels.open({ kind: "probe" }, timeout).then(() => true, () => false).finally(cancel);
  }

  #cancelExpiry(): void {
    this.#expiry?.cancel();
    this.#expiry = undefined;
  }
}

function keyOf(address: SocketAddress): string {
  return "path" in address ? `unix:${address.path}` : `tcp:${address.port}`;
}
