import { Buffer } from "node:buffer";
import { Command, Option, type ParseOptionsResult } from "commander";
import { collect } from "../collect.ts";
import { CommandFailure, RemoteExit } from "../failure.ts";
import type { Io } from "../io.ts";
import { type Call, remoteOf } from "../records/remote.ts";
import { BROKEN_PIPE, jsonLines } from "./output.ts";
import { addressOf } from "./space.ts";

const OPTION_WITH_VALUE = /^(?:--workdir|--env|-[it]*[we])$/;

interface ExecOptions {
  readonly workdir?: string;
  readonly env: readonly string[];
  readonly interactive?: true;
  readonly stdin?: true;
  readonly tty?: true;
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
    .option("-w, --workdir <PATH>", "working directory, relative to the space's repository or home directory")
    .option("-e, --env <KEY[=VALUE]>", "set an environment variable, or pass on a local one; repeatable", collect, [])
    .option("-i, --interactive", "pass on standard input")
    .option("--stdin", "same as --interactive")
    .addOption(new Option("-t, --tty").hideHelp())
    .addHelpText(
      "after",
      "\nExamples:\n  knot spaces exec web-shop npm test\n  knot spaces exec -i web-shop psql < dump.sql",
    )
    .action(async (name: string, command: string[], options: ExecOptions) => {
      const tried = `Cannot run "${command[0]}" in space "${name}"`;
      if (options.tty) throw new CommandFailure(`${tried} with a terminal: use knot spaces shell, or ssh -t`, "usage");
      const request = execRequest(io, { ...options, path: `${addressOf(name)}/exec`, command });
      const response = await remoteOf(io).call({ ...request, tried, isStream: true });
      for await (const { stdout, stderr, exit_code } of jsonLines(response, tried)) {
        if (typeof stdout === "string") io.writeBytes("stdout", Buffer.from(stdout, "base64"));
        if (typeof stderr === "string") io.writeBytes("stderr", Buffer.from(stderr, "base64"));
        if (io.hasNoReader()) throw new RemoteExit(BROKEN_PIPE);
        if (typeof exit_code === "number") throw new RemoteExit(exit_code < 0 ? 1 : exit_code);
      }
      throw new CommandFailure(`${tried}: the server closed the connection`);
    });
}

function execRequest(io: Io, options: ExecOptions & { path: string; command: string[] }): Omit<Call, "tried"> {
  const { path, workdir = "", env, stdin, interactive = stdin } = options;
  const variables = env.flatMap((entry) =>
    entry.includes("=") ? entry : io.env[entry] === undefined ? [] : `${entry}=${io.env[entry]}`
  );
  const command = variables.length === 0 ? options.command : ["env", "--", ...variables, ...options.command];
  if (!interactive) return { method: "POST", path, json: { command, workdir } };
  const query = new URLSearchParams([["workdir", workdir], ...command.map((part) => ["command", part])]);
  const first = { method: "POST", path, json: { command: ["true"] }, isStream: true } as const;
  return {
    method: "POST",
    path: `${path}?${query}`,
    bytes: { type: "application/octet-stream", open: io.inputBytes, first },
  };
}
