import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { remoteOf } from "../client/remote.ts";
import type { Io } from "../io/io.ts";
import { timeCell } from "../io/table.ts";
import { addressOf, type AnySpace } from "./space.ts";
import { type JsonOption, jsonOption, printResult } from "../io/print_json.ts";
import { confirmOnTerminal, type YesOption, yesOption } from "../io/confirm.ts";

/** Creates `knot spaces dismiss-loss`. */
export function dismissLossCommand(io: Io): Command {
  return new Command("dismiss-loss")
    .description("dismiss a space's report of lost volumes, which lets its snapshots be pruned again")
    .argument("<NAME>", "name or ID")
    .addOption(yesOption()).addOption(jsonOption())
    .action(async (name: string, options: JsonOption & YesOption) => {
      const remote = remoteOf(io), errorPrefix = `Cannot dismiss the lost volumes of space "${name}"`;
      const { volume_loss } = await remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
      if (!volume_loss) {
        return printResult(io, options, { text: `Space "${name}" reports no lost volumes`, json: { volumes: [] } });
      }
      const { loss_id, volumes } = volume_loss;
      await confirmOnTerminal(
        io,
        options,
        "The snapshots that have the lost files can then be pruned. Dismiss the loss?",
      );
      const path = `${addressOf(name)}/volume-loss?${new URLSearchParams({ loss_id })}`;
      await remote.call({ method: "DELETE", path, errorPrefix });
      printResult(io, options, { text: printable(`Dismissed the loss of ${volumes.join(", ")}`), json: { volumes } });
    });
}

/** Warns on standard error about each of the spaces that reports lost volumes, and says what to do. */
export function warnOfVolumeLoss(io: Io, ...spaces: readonly AnySpace[]): void {
  for (const { name, space_id, volume_loss, last_snapshot_at } of spaces) {
    if (!volume_loss) continue;
    const { message, detected_at } = volume_loss;
    const lines = [
      `Warning: space "${name}" has lost files. ${message}`,
      last_snapshot_at
        ? `  Restore a snapshot from before ${timeCell(detected_at)}: see knot spaces snapshots ${space_id}`
        : "  The space has no snapshots",
      `  Dismiss this warning with knot spaces dismiss-loss ${space_id}`,
    ];
    io.stderr(`${lines.map(printable).join("\n")}\n`);
  }
}
