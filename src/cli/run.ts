import { Command, CommanderError, Option } from "commander";
import { describeLookalike, logger, rateLimited, systemClock } from "../base/mod.ts";
import { type Backend, loadCommands } from "./commands.ts";
import { CommandFailure, EXIT, readable, RemoteExit } from "./failure.ts";
import { GROUPED_HELP } from "./help_groups.ts";
import type { Io } from "./io/io.ts";
import type { ServerState } from "./server/server.ts";
import { VERSION } from "./version.ts";

/** Rate limit for logging uncaught errors, which do not stop the server. */
const STRAY_ERRORS_LIMIT = { perKeyMs: 10_000, keysMax: 16, clock: systemClock };

/**
 * Runs a command line. Never rejects: errors are printed as `knot: …`, with a stack trace if KNOT_DEBUG is 1.
 *
 * @param args the arguments after the program name
 * @returns the exit code: 0 for success, 1 for failure, 2 for a usage or configuration error
 */
export async function run(args: readonly string[], io: Io, backend: Backend): Promise<number> {
  const serverState: ServerState = { exitCode: EXIT.done };
  const program = createProgram(io);
  const strayErrors = rateLimited(logger("server"), STRAY_ERRORS_LIMIT);
  const unsubscribe = io.onUncaughtError((error) => {
    if (serverState.running) strayErrors.error("Uncaught error", { error }, readable(error));
    else io.exitNow(reported(error, io));
  });
  try {
    await loadCommands(args[0] ?? "help", { ...backend, io, serverState, program: () => program });
    adopt(program);
    if (args.length === 0) program.outputHelp();
    else await program.parseAsync([...args], { from: "user" });
    return serverState.exitCode;
  } catch (error) {
    const exitCode = reported(error, io);
    if (isInputError(error)) reportLookalike(args, error, io);
    return exitCode;
  } finally {
    unsubscribe();
  }
}

function createProgram(io: Io): Command {
  const program: Command = new Command("knot")
    .description("Self-hosted, container-based development environments.")
    .version(VERSION, "-v, --version", "print the version")
    .helpOption("-h, --help", "show help")
    .helpCommand(false) // The custom help command supports nested commands.
    .addHelpText("after", PROGRAM_EXAMPLES)
    .enablePositionalOptions() // Otherwise the program would consume subcommand flags with the same name.
    .exitOverride()
    .configureHelp({ ...GROUPED_HELP, helpWidth: HELP_WIDTH })
    .configureOutput({
      writeOut: io.stdout,
      writeErr: io.stderr,
      outputError: (text, write) => write(oneLine(text, "knot")),
      getOutHasColors: () => false,
      getErrHasColors: () => false,
    });
  program.addOption(new Option("-V").hideHelp()).on("option:V", () => {
    io.stdout(`${VERSION}\n`);
    throw new CommanderError(EXIT.done, "commander.version", VERSION);
  });
  return program;
}

const PROGRAM_EXAMPLES = "\n" +
  "Examples:\n" +
  "  knot server                                  run a server on port 3000 with data in ./knot-data\n" +
  "  knot scaffold --server > knot.toml           write an example configuration\n" +
  "  knot help server                             list server flags and environment variables\n" +
  "  knot connect https://knot1.example.com       sign in to a server\n\n" +
  "Exit codes: 0 success, 1 failure, 2 invalid usage or configuration. Set KNOT_DEBUG=1 for stack traces.";

/**
 * Reformats a Commander error and its suggestion as one line. Leaves out excess arguments and the value of an unknown
 * option, because either can be a secret, as in `knot cluster join TOKEN`.
 */
function oneLine(text: string, command: string): string {
  const line = text.trimEnd().replace(/^error: /, "knot: ")
    .replace(/^(knot: too many arguments.*? but got \d+):.*/s, "$1").replace(
      /^(knot: unknown option '[^=]*)=.*'/s,
      "$1'",
    ).replace(/\n\(Did you mean (.*)\?\)/, ": did you mean $1?");
  if (/: (?:did you mean|there is) /.test(line)) return `${line}\n`;
  const [, option] = /[ ,][–—]([a-z][a-z-]*)/.exec(text) ?? []; // Word processors turn two hyphens into a dash.
  const hint = option === undefined ? `see ${command} --help` : `long options start with two hyphens: --${option}`;
  return `${line.replace(/\.$/, "")}: ${hint}\n`;
}

/** Help is the same in every terminal and in tests. */
const HELP_WIDTH = 110;

/** Recursively applies the program's output and exit settings to its subcommands. */
function adopt(parent: Command, path = "knot"): void {
  for (const command of parent.commands) {
    const own = `${path} ${command.name()}`;
    // "secrets set" rejects further arguments itself, because Commander's error would repeat a secret value.
    command.copyInheritedSettings(parent).allowExcessArguments(own === "knot secrets set")
      .configureOutput({ outputError: (text, write) => write(oneLine(text, own)) });
    adopt(command, own);
  }
}

function reported(error: unknown, io: Io): number {
  if (error instanceof CommanderError) { // Commander has already printed the error, help or version.
    return error.exitCode === 0 ? EXIT.done : EXIT.usage;
  }
  if (error instanceof RemoteExit) return error.exitCode;
  const lines = error instanceof CommandFailure ? error.message.split("\n") : [readable(error)];
  for (const line of lines) io.stderr(`knot: ${line}\n`);
  if (io.env.KNOT_DEBUG === "1" && error instanceof Error) io.stderr(`${stackOf(error)}\n`);
  return error instanceof CommandFailure && error.kind === "usage" ? EXIT.usage : EXIT.failed;
}

/** Checks whether a command failed because of what it was given: its usage, a rejected value or an unknown name. */
function isInputError(error: unknown): error is Error {
  if (error instanceof CommanderError) return error.exitCode !== 0;
  if (!(error instanceof CommandFailure)) return false;
  return error.kind === "usage" || [400, 404].includes(Reflect.get(error, "status"));
}

/** Names a no-break space or a curly quote in the arguments, or in a value that the error quotes from a file. */
function reportLookalike(args: readonly string[], { message }: Error, io: Io): void {
  const index = args.findIndex((argument) => describeLookalike(argument));
  const found = describeLookalike(args[index] ?? message.replace(/‘.*?’/g, "")); // Programs in spaces quote like that.
  // By position, because an argument can be a secret.
  if (found) io.stderr(`knot: ${index < 0 ? "The input" : `Argument ${index + 1}`} has ${found}\n`);
}

function stackOf(error: Error): string {
  const cause = error.cause instanceof Error ? `\nCaused by: ${stackOf(error.cause)}` : "";
  return `${error.stack ?? error.message}${cause}`;
}
