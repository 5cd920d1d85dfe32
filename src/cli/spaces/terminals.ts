import { Command } from "commander";
import { remoteOf, type ResponseOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { isNotRunning, startHint } from "./space.ts";

/** `knot spaces terminals`: the user's terminal sessions in a space. */
export function terminalsCommand(io: Io): Command {
  return new Command("terminals")
    .description("list your terminals in a space")
    .argument("<NAME>", "name or ID")
    .option("--json", "print JSON")
    .addHelpText("after", "\nExample:\n  knot spaces terminals web-shop\n  knot spaces shell web-shop --attach 3f9a")
    .action(async (space: string, { json }: { json?: true }) => {
      const list = await listTerminals(io, space);
      if (json) return printJson(io, list);
      if (list.terminals.length === 0) {
        return io.stdout(
          await isNotRunning(io, space)
            ? `No terminals: space "${space}" is not running. ${startHint(space)}\n`
            : `No terminals. Open one with: knot spaces shell ${space}\n`,
        );
      }
      const rows = list.terminals.map((
        { name, shell, job, created_at, detached_at },
      ) => [name, shell, job, timeCell(created_at), detached_at ? `detached ${timeCell(detached_at)}` : "attached"]);
      io.stdout(tableOf([["TERMINAL", "SHELL", "JOB", "STARTED", "STATE"], ...rows], io));
    });
}

/** Returns the name of the one terminal whose name starts with `prefix`. @throws {CommandFailure} */
export async function findTerminal(io: Io, space: string, prefix: string): Promise<string> {
  const matches = (await listTerminals(io, space)).terminals.filter(({ name }) => name.startsWith(prefix));
  if (matches.length === 1) return matches[0].name;
  const count = matches.length === 0 ? "none" : "several";
  throw new CommandFailure(
    `"${prefix}" matches ${count} of your terminals. List them with: knot spaces terminals ${space}`,
  );
}

function listTerminals(io: Io, id: string): Promise<ResponseOf<"GET /api/spaces/:id/terminals">> {
  const errorPrefix = `Cannot list the terminals of space "${id}"`;
  return remoteOf(io).request("GET /api/spaces/:id/terminals", { id, errorPrefix });
}
