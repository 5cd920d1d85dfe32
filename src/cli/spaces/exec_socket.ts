import { printable } from "../../base/mod.ts";
import { type ByteStream, type Process, remoteProcess } from "../../channels/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { ScreenModes } from "../io/screen_modes.ts";
import { Tunnel } from "../ssh/tunnel.ts";
import { BROKEN_PIPE } from "./output.ts";

const DEFAULT_SIZE = { columns: 80, rows: 24 };

/** A command to run in a space. */
export interface Invocation {
  readonly space: string;
  /** The user's program, which `command` may wrap. */
  readonly program: string;
  readonly command: readonly string[];
  readonly service?: string;
  readonly workdir: string;
  readonly interactive: boolean;
  readonly tty: boolean;
  /** Error message prefix. */
  readonly errorPrefix: string;
}

/**
 * Runs a command over a WebSocket and returns its exit code. Returns undefined if the handshake failed, as it does with
 * knot 0.2, and the command can run over HTTP instead.
 *
 * @throws {CommandFailure}
 */
export async function execOverSocket(io: Io, invocation: Invocation): Promise<number | undefined> {
  const { space, service, command, workdir, interactive, tty } = invocation;
  using tunnel = new Tunnel(io, { space, target: "exec" });
  const size = { ...DEFAULT_SIZE, ...io.columns && { columns: io.columns } };
  using terminal = tty && interactive ? io.openTerminal() : undefined;
  let stream: ByteStream;
  try {
    stream = await tunnel.open({ command, workdir, service, ...tty && { terminal: terminal?.size ?? size } });
  } catch (error) {
    if (tty || tunnel.hasConnected) throw error;
    if (await tunnel.check().then(() => true, () => false)) {
      io.stderr("Warning: a proxy does not forward WebSockets. Sending the input over HTTP, which it may buffer.\n");
    }
    return undefined;
  }
  const process = remoteProcess(stream);
  using cleanup = new DisposableStack();
  if (terminal) {
    cleanup.defer(terminal.onResize(() => void process.resize(terminal.size)));
    cleanup.defer(io.onStopSignal(() => stream.reset("interrupted by a signal"))); // Restores the terminal.
  }
  if (interactive) forwardInput(io, process).catch((error) => stream.reset(error));
  const modes = terminal && new ScreenModes();
  for await (const chunk of process.output) {
    modes?.observe(chunk.bytes);
    io.writeBytes(chunk.stream, chunk.bytes);
    if (io.hasNoReader()) return BROKEN_PIPE;
  }
  const exitCode = await process.exitCode();
  if (exitCode !== undefined) return exitCode;
  if (modes) io.stdout(modes.reset());
  throw interruptionOf(invocation, (await stream.closed)?.message);
}

/** Creates the error for a command that has started, but whose exit code has not arrived. */
export function interruptionOf({ space, program }: Invocation, cause = "The connection was closed"): CommandFailure {
  return new CommandFailure([
    printable(`Lost the connection to "${program}" in space "${space}": ${cause}`),
    "The command has started and may still be running. Unlike ssh and knot spaces shell, exec does not resume",
  ]);
}

async function forwardInput(io: Io, process: Process): Promise<void> {
  for await (const chunk of io.inputBytes()) await process.write(chunk);
  await process.closeInput();
}
