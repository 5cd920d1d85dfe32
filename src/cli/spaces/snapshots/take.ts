import { Command } from "commander";
import { printable } from "../../../base/mod.ts";
import { remoteOf } from "../../client/remote.ts";
import { CommandFailure } from "../../failure.ts";
import type { Io } from "../../io/io.ts";
import { printJson } from "../../io/print_json.ts";
import { continuesNote, followProgress } from "../progress.ts";

/** Creates `knot spaces snapshot`. */
export function snapshotCommand(io: Io): Command {
  return new Command("snapshot")
    .description("save a snapshot of a space's volumes now")
    .argument("<NAME>", "name or ID")
    .option("--no-wait", "return once the request is recorded")
    .option("--json", "print the status, with the snapshot's ID, as JSON")
    .action(async (name: string, { wait, json }: { wait: boolean; json?: true }) => {
      const remote = remoteOf(io), errorPrefix = `Cannot take a snapshot of space "${name}"`;
      const request = { id: name, errorPrefix };
      const requested = await remote.request("POST /api/spaces/:id/snapshot", request);
      const report = wait
        ? await followProgress(
          io,
          () => remote.request("GET /api/spaces/:id/snapshot", request),
          continuesNote("snapshot", name),
        )
        : requested;
      if (report.phase === "failed") throw new CommandFailure(printable(`${errorPrefix}: ${report.reason}`));
      if (json) printJson(io, report);
      else io.stdout(`${wait ? printable(report.message) : "Requested a snapshot"} of space "${name}"\n`);
      const warning = wait && (await remote.request("GET /api/spaces/:id", request)).snapshot_warning;
      if (warning) io.stderr(`Warning: ${printable(warning)}\n`);
    });
}
