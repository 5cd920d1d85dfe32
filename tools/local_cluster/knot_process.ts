import { join, resolve } from "node:path";
import settings from "../../deno.json" with { type: "json" };

/** Maximum output lines kept for failure reports. */
const LOG_LINES_MAX = 5_000;

/** Without these, a process on Windows has neither sockets nor a temporary directory. */
const WINDOWS_VARIABLES = ["SystemRoot", "TEMP"];

const ROOT = join(import.meta.dirname!, "..", "..");

/** The result of a `knot` command. */
export interface Finished {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Options for starting `knot` from an executable or from source. */
export interface KnotOptions {
  /** Additional environment variables. Only those that Deno needs are inherited. */
  readonly env?: Record<string, string>;
  readonly cwd?: string;
  /** The executable; default: KNOT_BINARY, and without it the source. */
  readonly binary?: string;
  /** The file to run instead of `main.ts`, relative to the repository. */
  readonly entry?: string;
  /** Aborting it ends the process. */
  readonly signal?: AbortSignal;
}

/** A running `knot` process with its interleaved stdout and stderr. */
export class KnotProcess {
  readonly pid: number;
  /** Resolves with the exit status after all output has been read. */
  readonly finished: Promise<Deno.CommandStatus>;
  readonly #child: Deno.ChildProcess;
  readonly #lines: string[] = [];
  #lineCount = 0;
  #ended: Deno.CommandStatus | undefined;

  constructor(args: readonly string[], options: KnotOptions = {}) {
    this.#child = knotCommand(args, { ...options, stdin: "null" }).spawn();
    this.pid = this.#child.pid;
    const read = Promise.all([this.#read(this.#child.stdout), this.#read(this.#child.stderr)]);
    this.finished = this.#child.status.then(async (status) => {
      await read;
      this.#ended = status;
      return status;
    });
  }

  /** The exit status, or undefined while the process runs. */
  get ended(): Deno.CommandStatus | undefined {
    return this.#ended;
  }

  /** The last {@link LOG_LINES_MAX} output lines, oldest first. */
  get lines(): readonly string[] {
    return this.#lines;
  }

  /** Total number of output lines. */
  get lineCount(): number {
    return this.#lineCount;
  }

  /** Sends a signal, unless the process has exited. */
  signal(signal: "SIGTERM" | "SIGINT" | "SIGKILL" | "SIGSTOP" | "SIGCONT" | "SIGHUP" | "SIGUSR2"): void {
    if (this.#ended !== undefined) return;
    try {
      this.#child.kill(signal);
    } catch (error) {
      // The process has just exited, and its output is still being read.
      if (!(error instanceof TypeError || error instanceof Deno.errors.NotFound)) throw error;
    }
  }

  /** Returns the resident set size. Linux only. */
  async residentBytes(): Promise<number> {
    // Deno requires --allow-all to read /proc.
    const { stdout } = await new Deno.Command("cat", { args: [`/proc/${this.pid}/status`] }).output();
    return Number(/^VmRSS:\s+(\d+) kB$/m.exec(new TextDecoder().decode(stdout))![1]) * 1024;
  }

  async #read(stream: ReadableStream<Uint8Array>): Promise<void> {
    let rest = "";
    for await (const text of stream.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      this.#keep(lines);
    }
    if (rest !== "") this.#keep([rest]);
  }

  #keep(lines: readonly string[]): void {
    this.#lines.push(...lines);
    this.#lineCount += lines.length;
    this.#lines.splice(0, Math.max(0, this.#lines.length - LOG_LINES_MAX));
  }
}

/** Fields 14 and 15 of `/proc/PID/stat` count CPU time in hundredths of a second. */
const TICK_MS = 10;

/** Returns the CPU milliseconds used so far, by PID. Empty on systems other than Linux. */
export async function cpuTimes(pids: readonly number[]): Promise<Map<number, number>> {
  if (Deno.build.os !== "linux" || pids.length === 0) return new Map();
  try {
    // Deno requires --allow-all to read /proc. Exited processes are missing from the output.
    const command = new Deno.Command("cat", { args: pids.map((pid) => `/proc/${pid}/stat`), stderr: "null" });
    const stats = new TextDecoder().decode((await command.output()).stdout);
    // The parenthesized name may contain any character, and is followed by the third field.
    return new Map(Array.from(stats.matchAll(/^(\d+) \(.*\) (\S .*)$/gm), ([, pid, rest]) => {
      const fields = rest.split(" ");
      return [Number(pid), (Number(fields[11]) + Number(fields[12])) * TICK_MS];
    }));
  } catch {
    return new Map(); // If spawning fails, callers rely on output alone.
  }
}

/** Checks whether a process with this ID exists. */
export function isRunning(pid: number): boolean {
  try {
    Deno.kill(pid, "SIGCONT"); // Harmless to a process that runs.
    return true;
  } catch {
    return false;
  }
}

/** Runs a `knot` command to completion. */
export async function knot(args: readonly string[], options: KnotOptions = {}): Promise<Finished> {
  const { code, stdout, stderr } = await knotCommand(args, { ...options, stdin: "null" }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code, stdout: text(stdout), stderr: text(stderr) };
}

/** Returns the command line with which a user can run this `knot` from any directory. */
export function knotCommandLine(binary = Deno.env.get("KNOT_BINARY")): string {
  const words = binary ? [resolve(ROOT, binary)] : [Deno.execPath(), ...sourceArguments()];
  return words.map((word) => /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`).join(" ");
}

/** Prepares a `knot` command with piped output. */
export function knotCommand(args: readonly string[], options: KnotOptions & { stdin: "null" | "piped" }): Deno.Command {
  const { env = {}, stdin, entry, binary = entry ? undefined : Deno.env.get("KNOT_BINARY") } = options;
  const common = { stdin, stdout: "piped", stderr: "piped", clearEnv: true, signal: options.signal } as const;
  // Use another directory and a minimal environment, to verify that the executable is self-contained.
  if (binary) {
    return new Deno.Command(resolve(ROOT, binary), {
      ...common,
      args: [...args],
      env: { ...inherited(["PATH", ...WINDOWS_VARIABLES]), XDG_CACHE_HOME: join(ROOT, "dist", "cache"), ...env },
      cwd: options.cwd ?? "/",
    });
  }
  return new Deno.Command(Deno.execPath(), {
    ...common,
    args: [...sourceArguments(entry), ...args],
    env: {
      ...inherited(["PATH", "HOME", "SSL_CERT_FILE", "DENO_TLS_CA_STORE"]),
      DENO_DIR: denoDir(),
      NO_COLOR: "1",
      ...env,
    },
    cwd: options.cwd ?? ROOT,
  });
}

let knownDenoDir = Deno.env.get("DENO_DIR");

/** Returns Deno's cache directory, which a process with another HOME would not find. Its default varies by platform. */
export function denoDir(): string {
  if (knownDenoDir) return knownDenoDir;
  const { stdout } = new Deno.Command(Deno.execPath(), { args: ["info", "--json", "--no-config"] }).outputSync();
  return knownDenoDir = JSON.parse(new TextDecoder().decode(stdout)).denoDir;
}

/** Returns the arguments of the `start` task, with absolute paths. */
function sourceArguments(entry?: string): string[] {
  const file = join(ROOT, entry ?? "main.ts");
  const flags = settings.tasks.start.command.split(" ").filter((word) => word.startsWith("--"));
  return ["run", "--quiet", `--config=${join(ROOT, "deno.json")}`, ...flags, file];
}

function inherited(names: readonly string[]): Record<string, string> {
  return Object.fromEntries(names.flatMap((name) => {
    const value = Deno.env.get(name);
    return value === undefined ? [] : [[name, value]];
  }));
}
