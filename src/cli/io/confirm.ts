/**
 * Confirmations. On a terminal, a command that loses data or ends someone's access says what and asks, unless `--yes` is
 * given. `--json` makes no difference, because prompts go to standard error.
 */
import { Option } from "commander";
import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "./io.ts";

/** The value of {@link yesOption}. */
export interface YesOption {
  readonly yes?: boolean;
}

/** Creates `--yes`. With `isRequired`, the command refuses to run without either a terminal or this flag. */
export function yesOption({ isRequired = false } = {}): Option {
  return new Option("-y, --yes", `skip the confirmation${isRequired ? "; required without" : " on"} a terminal`);
}

/** Prompts for confirmation on stderr. The default is no. */
export async function confirm(io: Io, question: string): Promise<boolean> {
  io.stderr(`${printable(question)} [y/N] `);
  return /^y(es)?$/i.test((await io.readLine() ?? "").trim());
}

/** Checks whether {@link confirmOnTerminal} would ask, for callers that need a request to build the question. */
export function willAsk(io: Io, { yes }: YesOption): boolean {
  return io.stdinIsTerminal && !yes;
}

/** Asks on a terminal, and lets a script proceed. @throws {CommandFailure} if the user declines */
export async function confirmOnTerminal(io: Io, options: YesOption, question: string): Promise<void> {
  if (willAsk(io, options) && !await confirm(io, question)) throw new CommandFailure("Nothing was changed");
}
