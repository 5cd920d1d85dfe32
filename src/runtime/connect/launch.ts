/** Starts shells and commands in a space with the environment of a login, and ends them again. */
import { Buffer } from "node:buffer";
import { shellScript, systemClock, withTimeout } from "../../base/mod.ts";
import { type Command, type OutputChunk, type Process, runScript, type TerminalSize } from "../drivers/mod.ts";
import type { Login, SessionProcess } from "../agent/mod.ts";
import { AGENT_LOGIN_SCRIPT, driverScript } from "./launch_script.ts";
import type { ExecRequest } from "./connection.ts";
import { asSpaceUser } from "./space_user.ts";
import drainScript from "./scripts/drain.sh" with { type: "text" };

/** How long a hang-up waits for the launcher to report its process ID. */
const BANNER_TIMEOUT_MS = 5_000;
/** The banner is the launcher's first output. Only the echo of early input can precede it. */
const BANNER_OFFSET_MAX = 64 * 1024;
// deno-lint-ignore no-control-regex -- an OSC sequence, which terminals do not display.
const BANNER = /\x1b\]knot;(\d+);([^\x07]*)\x07/;

const TERMINAL_ENVIRONMENT = ["TERM=xterm-256color", "COLORTERM=truecolor"];

/** An identifier, except those that are read-only or numeric in a shell. */
const EXPORTABLE = /^(?!(E?UID|PPID|OPTIND|SHELLOPTS|BASH\w*)=)[A-Za-z_]\w*=/;

const DRAIN = shellScript(drainScript);
/** Bounds `drain.sh` on an overloaded host. */
const DRAIN_TIMEOUT_MS = 10_000;

/** Executes a command in one instance. */
export type Exec = (command: Command) => Promise<Process>;

/** The launcher's report before it becomes the command. */
interface Banner {
  readonly processId: number;
  /** The shells that the image has. The first is the user's. */
  readonly shells: readonly string[];
}

/** Settings that apply to every process of a space. */
export interface LaunchDefaults {
  readonly spaceId: string;
  /** Used if the image has it. Otherwise a login gets the account's shell. */
  readonly shell: string | undefined;
  /** `KEY=value` entries. `KNOT_WORKDIR` sets the default working directory. */
  readonly environment: readonly string[];
}

/**
 * Starts a command or login shell.
 *
 * @throws {DriverError}
 */
export async function launch(exec: Exec, request: ExecRequest, defaults: LaunchDefaults): Promise<LaunchedProcess> {
  const { workdir = "", terminal, environment = [] } = request, { command, assignments } = splitEnv(request.command);
  const entries = [
    ...(terminal ? TERMINAL_ENVIRONMENT : []),
    ...defaults.environment,
    ...environment,
    ...assignments.map((assignment, index) => `KNOT_ASSIGN_${index}=${assignment}`),
    markerOf(defaults.spaceId),
  ];
  const process = await exec({
    command: [
      "sh",
      "-c",
      asSpaceUser(driverScript(request)),
      "knot",
      defaults.shell ?? "",
      workdir,
      ...[command].flat(),
    ],
    environment: [...new Map(entries.map((entry) => [entry.split("=")[0], entry])).values()],
    terminal,
  });
  return new LaunchedProcess(process, { exec, bannerStream: terminal ? "stdout" : "stderr" });
}

/**
 * Takes the variables out of `env -- NAME=value… PROGRAM`, which `knot spaces exec --env` sends, because every account on
 * the host can read arguments. `run_program.sh` exports them instead. A name that a shell cannot export stays with `env`.
 */
function splitEnv(command: ExecRequest["command"]): { command: ExecRequest["command"]; assignments: string[] } {
  if (typeof command === "string" || command[0] !== "env" || command[1] !== "--") return { command, assignments: [] };
  const program = command.findIndex((word, index) => index > 1 && !word.includes("="));
  if (program < 0) return { command, assignments: [] };
  const { exported = [], kept } = Object.groupBy(
    command.slice(2, program),
    (word) => EXPORTABLE.test(word) ? "exported" : "kept",
  );
  return { command: [...kept ? ["env", "--", ...kept] : [], ...command.slice(program)], assignments: exported };
}

/** Returns the instructions with which the agent starts processes like {@link launch}. */
export function agentLogin({ spaceId, shell, environment }: LaunchDefaults): Login {
  return { script: AGENT_LOGIN_SCRIPT, shell, environment: [...environment, markerOf(spaceId)] };
}

/** Lets all launched processes of a space and their descendants exit. Runtimes only signal the main process. */
export async function drainProcesses(exec: Exec, spaceId: string): Promise<void> {
  await sendSignals(exec, DRAIN, markerOf(spaceId));
}

/** Runs a script that signals processes. Ignores failures, which are normal once the instance has stopped. */
async function sendSignals(exec: Exec, script: string, target: string): Promise<void> {
  const options = { operation: "signal processes", args: [target], timeoutMs: DRAIN_TIMEOUT_MS };
  await runScript(exec, asSpaceUser(script), options).catch(() => {});
}

function markerOf(spaceId: string): string {
  return `KNOT_SESSION=${spaceId}`;
}

interface LaunchedProcessOptions {
  readonly exec: Exec;
  readonly bannerStream: OutputChunk["stream"];
}

/** A process that is sent SIGHUP when it is closed early. Runtimes would leave it running. */
export class LaunchedProcess implements SessionProcess {
  readonly output: AsyncIterable<OutputChunk>;
  readonly #process: Process;
  readonly #chunks: AsyncIterator<OutputChunk>;
  readonly #options: LaunchedProcessOptions;
  readonly #banner = Promise.withResolvers<Banner | undefined>();
  readonly #ended = Promise.withResolvers<void>();
  /** Resolves once the process has exited, or has been sent its signal. */
  readonly ended: Promise<void> = this.#ended.promise;
  #searchBytesLeft = BANNER_OFFSET_MAX;
  #hasExited = false;
  #nextSize: TerminalSize | undefined;
  #resized = Promise.resolve();
  #hungUp: Promise<void> | undefined;

  constructor(process: Process, options: LaunchedProcessOptions) {
    this.#process = process;
    this.#options = options;
    this.#chunks = process.output[Symbol.asyncIterator]();
    this.output = this.#readAll();
  }

  /** Resolves while `output` is being read; undefined if the launcher did not run. */
  get shells(): Promise<readonly string[] | undefined> {
    return this.#banner.promise.then((banner) => banner?.shells);
  }

  write(bytes: Uint8Array): Promise<void> {
    return this.#process.write(bytes);
  }

  closeInput(): Promise<void> {
    return this.#process.closeInput();
  }

  /** Applies the latest size, one request at a time: an engine may reorder concurrent requests. */
  resize(size: TerminalSize): Promise<void> {
    const apply = () => {
      const latest = this.#nextSize!;
      this.#nextSize = undefined;
      return this.#process.resize(latest);
    };
    if (this.#nextSize === undefined) this.#resized = this.#resized.then(apply, apply);
    this.#nextSize = size;
    return this.#resized;
  }

  exitCode(): Promise<number | undefined> {
    return this.#process.exitCode();
  }

  close(): void {
    void this.hangUp();
  }

  /** Closes the process and resolves once the signal has been sent. Idempotent; never rejects. */
  hangUp(): Promise<void> {
    return this.#hungUp ??= this.#hangUp().then(this.#ended.resolve);
  }

  async #hangUp(): Promise<void> {
    if (this.#searchBytesLeft > 0) void this.#skipToBanner();
    const banner = this.#hasExited
      ? undefined
      : await withTimeout(systemClock, BANNER_TIMEOUT_MS, this.#banner.promise);
    this.#process.close();
    // Each exec leads its own process group.
    if (banner !== undefined) {
      await sendSignals(this.#options.exec, 'kill -HUP "-$1" || kill -HUP "$1"', String(banner.processId));
    }
  }

  async #skipToBanner(): Promise<void> {
    while (this.#searchBytesLeft > 0 && await this.#read().catch(() => undefined));
  }

  async *#readAll(): AsyncGenerator<OutputChunk> {
    try {
      for (let chunk = await this.#read(); chunk !== undefined; chunk = await this.#read()) {
        if (chunk.bytes.length > 0) yield chunk;
      }
    } finally {
      if (!this.#hasExited) this.close();
    }
  }

  async #read(): Promise<OutputChunk | undefined> {
    const { done, value: chunk } = await this.#chunks.next();
    if (done) {
      this.#hasExited = true;
      this.#ended.resolve();
      this.#banner.resolve(undefined);
      return undefined;
    }
    if (this.#searchBytesLeft <= 0 || chunk.stream !== this.#options.bannerStream) return chunk;
    const { stream, bytes } = chunk;
    const match = BANNER.exec(Buffer.from(bytes).toString("latin1"));
    this.#searchBytesLeft = match === null ? this.#searchBytesLeft - bytes.length : 0;
    if (match === null) return chunk;
    this.#banner.resolve({ processId: Number(match[1]), shells: match[2].split(" ") });
    return {
      stream,
      bytes: new Uint8Array(
        Buffer.concat([bytes.subarray(0, match.index), bytes.subarray(match.index + match[0].length)]),
      ),
    };
  }
}
