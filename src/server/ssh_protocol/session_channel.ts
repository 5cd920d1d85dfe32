/** Session channels: shells, commands and SFTP (RFC 4254, section 6). */
import type { ServerChannel, Session } from "ssh2";
import { printable } from "../../base/mod.ts";
import {
  type ByteStream,
  chunksOf,
  type Process,
  SIGNAL_NUMBERS,
  StreamError,
  type TerminalSize,
  writeAll,
} from "../../channels/mod.ts";
import { LOCALE_VARIABLES, type TerminalModes } from "../../runtime/agent/mod.ts";
import { SshChannel } from "./channel.ts";
import type { Forwarding, SshContext } from "./forwarding.ts";
import { END_OF_WRITE } from "./wire.ts";

/** OpenSSH's exit code for failures of the connection rather than the command. */
const EXIT_FAILURE = 255;
/** A shell's exit code after Ctrl-C. */
const EXIT_INTERRUPTED = 130;
/** Linux's limit for one variable. */
const MAX_ENVIRONMENT_LENGTH = 128 * 1024;
const MAX_TERMINAL_SIDE = 1000;
const VARIABLE = /^[A-Za-z_]\w*=[^\0]*$/;

/** A session channel. It collects settings until the client starts a shell, a command or SFTP. */
export class SessionChannel {
  readonly #context: SshContext;
  readonly #forwarding: Forwarding;
  /** Signals that arrived while the command was starting. */
  readonly #earlySignals = new Set<string>();
  readonly #environment: string[] = [];
  #terminal: TerminalSize | undefined;
  #modes: TerminalModes | undefined;
  #forwardsAgent = false;
  #environmentLength = 0;
  #channel: SshChannel | undefined;
  #process: Process | undefined;
  #isResizing = false;

  constructor(session: Session, context: SshContext, forwarding: Forwarding) {
    this.#context = context;
    this.#forwarding = forwarding;
    context.transport.adoptSession(session);
    // Programs detect SSH by these: Debian's bash then reads ~/.bashrc for commands too. Only the client's IP is real.
    this.#setVariable("SSH_CLIENT", `${context.clientIp} 0 22`);
    this.#setVariable("SSH_CONNECTION", `${context.clientIp} 0 127.0.0.1 22`);
    // `accept` and `reject` are undefined if the client wants no response.
    session.on("env", (accept, reject, { key, val }) => (this.#setVariable(key, val) ? accept : reject)?.());
    session.on("pty", (accept, _reject, info) => {
      this.#terminal = terminalSize(info);
      this.#modes = info.modes as unknown as TerminalModes; // See `patches/channel_requests.ts`.
      this.#setVariable("TERM", "term" in info && info.term ? String(info.term) : "dumb");
      accept?.();
    });
    session.on("window-change", (accept, _reject, info) => {
      this.#terminal &&= terminalSize(info);
      void this.#resize();
      accept?.();
    });
    session.on("auth-agent", (accept) => {
      this.#forwardsAgent = true;
      accept?.();
    });
    session.on("signal", (_accept, _reject, { name }) => this.#signal(name));
    session.on("shell", (accept) => void this.#start("shell", accept(), (channel) => this.#exec(channel)));
    session.on(
      "exec",
      (accept, _reject, { command }) => void this.#start("exec", accept(), (channel) => this.#exec(channel, command)),
    );
    session.on("subsystem", (accept, reject, { name }) => {
      if (name === "sftp") void this.#start("sftp", accept(), (channel) => this.#sftp(channel));
      else reject?.();
    });
    session.on("close", () => this.#channel?.stream.reset());
  }

  /** Shows text if the channel is interactive. */
  notify(text: string): void {
    if (this.#terminal) this.#channel?.write("stderr", new TextEncoder().encode(text)).catch(() => {}); // Already closed.
  }

  #setVariable(name: string, value: string): boolean {
    const entry = `${LOCALE_VARIABLES.includes(name) ? "KNOT_CLIENT_" : ""}${name}=${value}`;
    if (!VARIABLE.test(entry) || (this.#environmentLength += entry.length) > MAX_ENVIRONMENT_LENGTH) return false;
    this.#environment.push(entry);
    return true;
  }

  #signal(name: string): void {
    if (name !== END_OF_WRITE && !SIGNAL_NUMBERS.has(name)) return;
    if (!this.#process) this.#earlySignals.add(name);
    else if (name === END_OF_WRITE) this.#process.closeOutput?.();
    else this.#process.signal?.(name);
  }

  /** Runs the channel's program and reports its exit code, or the error. Never rejects. */
  async #start(
    type: string,
    accepted: ServerChannel | undefined,
    run: (channel: SshChannel) => Promise<number | string>,
  ): Promise<void> {
    if (!accepted) return; // A program has already started.
    const { transport, metrics, wait } = this.#context;
    const channel = this.#channel = new SshChannel(accepted, transport);
    metrics?.channels.inc({ type });
    try {
      const isReady = await wait.join(channel, { hasTerminal: this.#terminal !== undefined });
      channel.exit(isReady ? await run(channel) : EXIT_INTERRUPTED);
    } catch (error) {
      await this.#report(channel, type, error);
      channel.exit(EXIT_FAILURE);
    }
  }

  async #exec(channel: SshChannel, command?: string): Promise<number | string> {
    const { target, warnings } = this.#context;
    if (this.#environmentLength > MAX_ENVIRONMENT_LENGTH) {
      throw new Error(`The client's variables exceed the limit of ${MAX_ENVIRONMENT_LENGTH} bytes`);
    }
    // The channel is still useful if agent forwarding fails.
    const socket = this.#forwardsAgent &&
      await this.#forwarding.agentSocket().catch((error) => this.#report(channel, "agent_forward", error));
    await this.#forwarding.settled();
    const environment = [...this.#environment, ...socket ? [`SSH_AUTH_SOCK=${socket}`] : []];
    const terminal = this.#terminal;
    const process = this.#process = await target.exec({ command, environment, terminal, modes: this.#modes });
    for (const warning of warnings) this.notify(`knot: ${printable(warning)}\r\n`);
    for (const name of this.#earlySignals) this.#signal(name);
    void channel.stream.closed.then(() => process.close());
    if (terminal !== this.#terminal) void this.#resize();
    this.#copyInput(channel.stream, process).catch(() => {}); // A command need not read its input.
    for await (const { stream, bytes } of process.output) await channel.write(stream, bytes);
    const exitCode = await process.exitCode();
    return process.exitSignal?.() ?? exitCode ?? EXIT_FAILURE;
  }

  async #copyInput(input: ByteStream, process: Process): Promise<void> {
    for await (const chunk of chunksOf(input)) await process.write(chunk);
    if (!this.#terminal) await process.closeInput();
  }

  async #sftp(channel: SshChannel): Promise<number> {
    const server = await this.#context.target.sftp();
    void channel.stream.closed.then(() => server.reset());
    writeAll(server, chunksOf(channel.stream)).catch(() => {}); // The loop below gets the same error.
    for await (const chunk of chunksOf(server)) await channel.write("stdout", chunk);
    return 0;
  }

  /** Applies the latest size, one request at a time. Never rejects. */
  async #resize(): Promise<void> {
    const size = this.#terminal;
    if (this.#isResizing || !this.#process || !size) return;
    this.#isResizing = true;
    await this.#process.resize(size).catch(() => {}); // The command may have exited.
    this.#isResizing = false;
    if (size !== this.#terminal) void this.#resize();
  }

  /** Prints and counts an error, unless it was the client that closed the channel. */
  async #report(channel: SshChannel, type: string, error: unknown): Promise<void> {
    const line = new TextEncoder().encode(`knot: ${printable(StreamError.from(error).message)}\r\n`);
    await channel.write("stderr", line).then(() => this.#context.metrics?.errors.inc({ type }), () => {});
  }
}

/** Clients without a local terminal send a size of 0. */
function terminalSize({ cols, rows }: { cols: number; rows: number }): TerminalSize {
  return { columns: Math.min(cols || 80, MAX_TERMINAL_SIDE), rows: Math.min(rows || 24, MAX_TERMINAL_SIDE) };
}
