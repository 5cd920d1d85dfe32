import { Buffer } from "node:buffer";
import { Command, Option, type ParseOptionsResult } from "commander";
import { collect } from "../collect.ts";
import { CommandFailure, readable, RemoteExit } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { remoteNear } from "../client/dial.ts";
import type { Call } from "../client/remote.ts";
import { execOverSocket, interruptionOf, type Invocation } from "./exec_socket.ts";
import { BROKEN_PIPE, jsonLines } from "./output.ts";
import { addressOf } from "./space.ts";
import { checkServiceSupport } from "./services.ts";
import { formerFlag } from "../former_flag.ts";

const OPTION_WITH_VALUE = /^(?:--service|--workdir|--env|--user|-[dit]*[weu])$/;
/** Starts its arguments in the background. If the program is missing, the shell reports that instead. */
const DETACH = `command -v -- "$1" >/dev/null || exec "$1"; trap '' HUP; "$@" </dev/null >/dev/null 2>&1 &`;

interface ExecOptions {
  readonly service?: string;
  readonly workdir?: string;
  readonly env?: readonly string[];
  readonly interactive?: true;
  readonly tty?: true;
  readonly detach?: true;
  readonly user?: string;
}

/** Accepts options before and after the space's name, and leaves everything from the program on to the program. */
class ExecCommand extends Command {
  override parseOptions(args: string[]): ParseOptionsResult {
    for (let index = 0, operands = 0; index < args.length && args[index] !== "--"; index++) {
      if (OPTION_WITH_VALUE.test(args[index])) index++;
      else if (!args[index].startsWith("-") && ++operands === 2) {
        return super.parseOptions(args.toSpliced(index, 0, "--"));
      }
    }
    return super.parseOptions(args);
  }
}

/** `knot spaces exec`, with the options of `docker exec`. */
export function execCommand(io: Io): Command {
  return new ExecCommand("exec")
    .description("run a command in a space, and pass on its output and exit code")
    .argument("<NAME>", "name or ID")
    .argument("<COMMAND...>", "program and arguments")
    .option("--service <NAME>", "run the command in one of the space's services")
    .option("-w, --workdir <PATH>", "working directory, relative to the space's repository or home directory")
    .option("-e, --env <KEY[=VALUE]>", "set an environment variable, or pass on a local one (repeatable)", collect)
    .option("-i, --interactive", "pass on standard input")
    .addOption(formerFlag("--stdin", "interactive"))
    .option("-t, --tty", "allocate a terminal")
    .option("-d, --detach", "run in the background, without input or output")
    .addOption(new Option("-u, --user <USER>").hideHelp())
    .addHelpText(
      "after",
      "\nExamples:\n  knot spaces exec web-shop npm test\n  knot spaces exec -i --service db web-shop psql < dump.sql\n" +
        "  knot spaces exec -it web-shop top",
    )
    .action(async (space: string, program: string[], options: ExecOptions) => {
      const invocation = invocationOf(io, { space, program, ...options });
      await checkServiceSupport(io, invocation);
      const exitCode = invocation.interactive || invocation.tty ? await execOverSocket(io, invocation) : undefined;
      throw new RemoteExit(exitCode ?? await execOverHttp(io, invocation));
    });
}

function invocationOf(io: Io, options: ExecOptions & { space: string; program: string[] }): Invocation {
  const { space, service, program, workdir = "", env = [], detach, user } = options;
  const interactive = !detach && Boolean(options.interactive), tty = !detach && Boolean(options.tty);
  const errorPrefix = `Cannot run "${program[0]}" in space "${space}"`;
  if (user !== undefined) {
    throw new CommandFailure([
      `${errorPrefix} with --user: the template decides which user runs commands`,
      'Use sudo if the image has it, or set "user" in the template\'s job',
    ], "usage");
  }
  if (interactive && tty && !io.stdinIsTerminal) {
    throw new CommandFailure(`${errorPrefix}: standard input is not a terminal. Use -i without -t`, "usage");
  }
  const variables = env.flatMap((entry) =>
    entry.includes("=") ? entry : io.env[entry] === undefined ? [] : `${entry}=${io.env[entry]}`
  );
  const command = [
    ...variables.length > 0 ? ["env", "--", ...variables] : [],
    ...detach ? ["sh", "-c", DETACH, "knot"] : [],
    ...program,
  ];
  return { space, service, program: program[0], command, workdir, interactive, tty, errorPrefix };
}

/** Runs a command without a terminal, and returns its exit code. */
async function execOverHttp(io: Io, invocation: Invocation): Promise<number> {
  const { errorPrefix } = invocation;
  const remote = await remoteNear(io, invocation.space);
  const response = await remote.call({ ...execRequest(io, invocation), errorPrefix, isStream: true });
  try {
    for await (const { stdout, stderr, exit_code } of jsonLines(response, "The server reported")) {
      if (typeof stdout === "string") io.writeBytes("stdout", Buffer.from(stdout, "base64"));
      if (typeof stderr === "string") io.writeBytes("stderr", Buffer.from(stderr, "base64"));
      if (io.hasNoReader()) return BROKEN_PIPE;
      if (typeof exit_code === "number") return exit_code < 0 ? 1 : exit_code;
    }
  } catch (error) {
    throw interruptionOf(invocation, readable(error));
  }
  throw interruptionOf(invocation);
}

function execRequest(io: Io, { space, service, command, workdir, interactive }: Invocation): Omit<Call, "errorPrefix"> {
  const path = `${addressOf(space)}/exec`;
  if (!interactive) return { method: "POST", path, json: { command, workdir, service } };
  const query = new URLSearchParams([["workdir", workdir], ...command.map((part) => ["command", part])]);
  if (service !== undefined) query.set("service", service);
  const first = { method: "POST", path, json: { command: ["true"] }, isStream: true } as const;
  return {
    method: "POST",
    path: `${path}?${query}`,
    bytes: { type: "application/octet-stream", open: io.inputBytes, first },
  };
}
