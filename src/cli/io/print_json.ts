import { Option } from "commander";
import type { Io } from "./io.ts";

/** The value of {@link jsonOption}. */
export interface JsonOption {
  readonly json?: boolean;
}

/** The outcome of a command, as a message without the final line break, and as the value that `--json` prints. */
export interface CommandResult {
  readonly text: string;
  readonly json: unknown;
}

/** Creates `--json` for a command that prints a {@link CommandResult}. */
export function jsonOption(): Option {
  return new Option("--json", "print the result as JSON");
}

/** Prints a value as JSON. */
export function printJson(io: Io, value: unknown): void {
  io.stdout(`${JSON.stringify(value, null, 2)}\n`);
}

/** Formats a result in the requested form, without the final line break. */
export function formatResult(options: JsonOption, { text, json }: CommandResult): string {
  return options.json ? JSON.stringify(json, null, 2) : text;
}

/** Prints a result in the requested form. An empty message prints nothing. */
export function printResult(io: Io, options: JsonOption, result: CommandResult): void {
  const text = formatResult(options, result);
  if (text !== "") io.stdout(`${text}\n`);
}
