import type { ByteStream } from "../../channels/mod.ts";
import type { EgressDenial, LogLine, Process, PullProgress, Usage } from "../drivers/mod.ts";
import type { ConnectAction } from "../../model/spaces/mod.ts";
import {
  ConnectError,
  type EditorStatus,
  type ExecRequest,
  type SessionCarrier,
  type SessionRequest,
  type SocketAddress,
  type SpaceConnection,
  type SpaceListener,
  type SpaceOperations,
  type TerminalAttachment,
  type TerminalInfo,
  type TerminalRequest,
  type WriteTarget,
} from "./connection.ts";

/** The actions that cover each operation. `dial` also depends on the address. */
const COVERED_BY: Readonly<Record<Exclude<keyof SpaceOperations, "dial">, readonly ConnectAction[]>> = {
  exec: ["exec", "ssh", "files"],
  terminal: ["terminal"],
  terminals: ["usage"],
  session: ["ssh", "forward"],
  listen: ["ssh"],
  sftp: ["ssh", "files"],
  ports: ["forward", "ssh"],
  editor: ["editor"],
  logs: ["logs"],
  usage: ["usage"],
  denials: ["usage"],
  pullProgress: ["usage", "logs", "ssh", "terminal"],
  readFiles: ["files"],
  writeFiles: ["files"],
  isDirectory: ["files"],
  exportVolumes: ["export"],
};

const LOOPBACK_HOSTS = [undefined, "localhost", "127.0.0.1", "::1"];

/** Restricts local or remote operations to one action, and ends everything they opened when `lifetime` aborts. */
export class GuardedConnection implements SpaceConnection {
  readonly closed: AbortSignal;
  readonly #inner: SpaceOperations;
  readonly #action: ConnectAction;
  readonly #lifetime: AbortController;
  readonly #checkService: ((name: string) => void) | undefined;
  readonly #cleanups = new Set<() => void>();

  constructor(
    inner: SpaceOperations,
    action: ConnectAction,
    lifetime: AbortController,
    checkService?: (name: string) => void,
  ) {
    this.#checkService = checkService;
    this.#inner = inner;
    this.#action = action;
    this.#lifetime = lifetime;
    this.closed = lifetime.signal;
    this.closed.addEventListener("abort", () => this.#cleanups.forEach((cleanup) => cleanup()));
  }

  close(): void {
    if (!this.closed.aborted) this.#lifetime.abort(new ConnectError("closed", "The connection to the space is closed"));
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async exec(request: ExecRequest): Promise<Process> {
    if (request.service !== undefined) this.#checkService?.(request.service);
    const process = await this.#call("exec", () => this.#inner.exec(request));
    const release = this.#own(() => process.close());
    return {
      output: this.#iterate(process.output, release),
      write: (bytes) => this.#call("exec", () => process.write(bytes)),
      closeInput: () => this.#call("exec", () => process.closeInput()),
      resize: (size) => this.#call("exec", () => process.resize(size)),
      exitCode: () => this.#call("exec", () => process.exitCode()),
      close() {
        release();
        process.close();
      },
    };
  }

  async terminal(request: TerminalRequest): Promise<TerminalAttachment> {
    const attachment = await this.#call("terminal", () => this.#inner.terminal(request));
    this.#own(() => attachment.close());
    return attachment;
  }

  terminals(): Promise<TerminalInfo[]> {
    return this.#call("terminals", () => this.#inner.terminals());
  }

  async session(request: SessionRequest): Promise<SessionCarrier> {
    if (request.port === undefined && this.#action !== "ssh") {
      throw new ConnectError("forbidden", "This connection may not open a session that runs commands");
    }
    const carrier = await this.#call("session", () => this.#inner.session(request));
    this.#ownStream(carrier.stream);
    return carrier;
  }

  async dial(address: SocketAddress): Promise<ByteStream> {
    if (!canDial(this.#action, address)) {
      throw new ConnectError("forbidden", "This connection may not dial that address");
    }
    return this.#ownStream(await this.#call("dial", () => this.#inner.dial(address)));
  }

  async listen(address: SocketAddress): Promise<SpaceListener> {
    const listener = await this.#call("listen", () => this.#inner.listen(address));
    const release = this.#own(() => listener.close());
    const close = () => {
      release();
      listener.close();
    };
    return { address: listener.address, connections: this.#accept(listener), close };
  }

  async sftp(): Promise<ByteStream> {
    return this.#ownStream(await this.#call("sftp", () => this.#inner.sftp()));
  }

  ports(): Promise<number[]> {
    return this.#call("ports", () => this.#inner.ports());
  }

  editor(): Promise<EditorStatus> {
    return this.#call("editor", () => this.#inner.editor());
  }

  async logs(options: Parameters<SpaceOperations["logs"]>[0]): Promise<AsyncIterable<LogLine>> {
    if (options.service !== undefined) this.#checkService?.(options.service);
    return this.#iterate(await this.#call("logs", () => this.#inner.logs(options)));
  }

  denials(): Promise<EgressDenial[]> {
    return this.#call("denials", () => this.#inner.denials());
  }

  usage(): Promise<Usage> {
    return this.#call("usage", () => this.#inner.usage());
  }

  pullProgress(): Promise<PullProgress | undefined> {
    return this.#call("pullProgress", () => this.#inner.pullProgress());
  }

  async readFiles(path: string): Promise<ReadableStream<Uint8Array>> {
    return this.#untilClosed(await this.#call("readFiles", () => this.#inner.readFiles(path)));
  }

  writeFiles(target: WriteTarget, archive: ReadableStream<Uint8Array>): Promise<void> {
    return this.#call("writeFiles", () => this.#inner.writeFiles(target, this.#untilClosed(archive)));
  }

  isDirectory(path: string): Promise<boolean> {
    return this.#call("isDirectory", () => this.#inner.isDirectory(path));
  }

  async exportVolumes(): Promise<ReadableStream<Uint8Array>> {
    return this.#untilClosed(await this.#call("exportVolumes", () => this.#inner.exportVolumes()));
  }

  async #call<T>(operation: keyof SpaceOperations, run: () => Promise<T>): Promise<T> {
    this.closed.throwIfAborted();
    if (operation !== "dial" && !COVERED_BY[operation].includes(this.#action)) {
      throw new ConnectError("forbidden", `This connection is not authorized for the "${operation}" operation`);
    }
    try {
      return await run();
    } catch (error) {
      throw ConnectError.from(this.closed.reason ?? error);
    }
  }

  /** Runs `cleanup` when the connection closes, and throws if it already has. Returns a function that unregisters it. */
  #own(cleanup: () => void): () => void {
    if (this.closed.aborted) cleanup();
    this.closed.throwIfAborted();
    this.#cleanups.add(cleanup);
    return () => this.#cleanups.delete(cleanup);
  }

  #ownStream(stream: ByteStream): ByteStream {
    void stream.closed.then(this.#own(() => stream.reset(this.closed.reason)));
    return stream;
  }

  async *#accept({ connections }: SpaceListener): AsyncGenerator<ByteStream> {
    for await (const stream of connections) yield this.#ownStream(stream);
  }

  /** Ends quietly if the caller closed the connection, and throws if it was revoked or lost. */
  async *#iterate<T>(source: AsyncIterable<T>, onEnd?: () => void): AsyncGenerator<T> {
    try {
      for await (const item of source) {
        if (this.closed.aborted) break;
        yield item;
      }
      onEnd?.();
    } catch (error) {
      if (!this.closed.aborted) throw ConnectError.from(error);
    }
    if (this.closed.aborted && this.closed.reason.code !== "closed") throw this.closed.reason;
  }

  #untilClosed(stream: ReadableStream<Uint8Array>): ReadableStream<Uint8Array> {
    const reader = stream.getReader();
    const cancel = (reason: unknown) => reader.cancel(reason).catch(() => {});
    const release = this.#own(() => void cancel(this.closed.reason));
    reader.closed.then(release, release);
    return new ReadableStream({
      pull: async (controller) => {
        const { done, value } = await reader.read();
        this.closed.throwIfAborted();
        if (done) controller.close();
        else controller.enqueue(value);
      },
      cancel,
    }, { highWaterMark: 0 });
  }
}

/** The editor listens on a Unix socket, so only actions that imply a shell may dial one. */
function canDial(action: ConnectAction, address: SocketAddress): boolean {
  if (action === "ssh") return true;
  if ("path" in address) return action === "editor";
  const isPortAllowed = typeof action === "string" ? action === "forward" : action.webPort === address.port;
  return isPortAllowed && LOOPBACK_HOSTS.includes(address.host);
}
