/** The commands that start, stop, restart and update spaces. */
import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { hasCode, type Remote, remoteOf } from "../client/remote.ts";
import { confirm, type YesOption } from "../io/confirm.ts";
import { addBulkOptions, type BulkOptions, isBulk, runBulk } from "./bulk.ts";
import { addressOf, confirmAction, printSpaceResult, settled } from "./space.ts";
import { warnOfVolumeLoss } from "./volume_loss.ts";
import { type JsonOption, jsonOption } from "../io/print_json.ts";

/** Creates `knot spaces start` or `restart`. */
export function actionCommand(io: Io, action: "start" | "restart", description: string): Command {
  return new Command(action)
    .description(description)
    .argument("<NAME>", "name or ID")
    .option("--no-wait", "return without waiting for completion")
    .option("-y, --yes", "skip the confirmation on a terminal, and apply an update that the template requires")
    .addOption(jsonOption())
    .action(async (name: string, options: JsonOption & YesOption & { wait: boolean }) => {
      const remote = remoteOf(io), { wait } = options;
      await confirmAction(io, action, name, options);
      try {
        await act(remote, io, { name, shown: name, action, wait });
      } catch (error) {
        if (!hasCode(error, "update_required") || !await confirmRequiredUpdate(io, name, options)) throw error;
        await act(remote, io, { name, shown: name, action: "update", wait });
      }
      await printSpaceResult(io, options, { name, text: wait ? `Space "${name}" is running` : "" });
    });
}

/** Asks on a terminal whether to apply the update that a space needs before it can start. */
async function confirmRequiredUpdate(io: Io, name: string, { yes }: YesOption): Promise<boolean> {
  if (!yes && !io.stdinIsTerminal) return false;
  io.stderr("The space requires an update before the next start. Files outside volumes are discarded.\n");
  return yes || await confirm(io, `Update and start space "${name}"?`);
}

/** Creates `knot spaces stop` or `update`, which also act on many spaces. */
export function bulkCommand(io: Io, action: "stop" | "update", description: string): Command {
  const command = new Command(action)
    .description(description)
    .argument("[NAME...]", "names or IDs; omit them to select spaces with filters")
    .option("--no-wait", "return without waiting for completion");
  return addBulkOptions(command, action).action(async (names: string[], options: BulkOptions) => {
    if (isBulk(names, options)) return await runBulk(io, action, names, options);
    const [name] = names, { wait } = options;
    await confirmAction(io, action, name, options);
    await act(remoteOf(io), io, { name, shown: name, action, wait });
    io.stdout(wait ? `Space "${name}" ${action === "stop" ? "has stopped" : "is running"}\n` : "");
  });
}

/** Requests a lifecycle action and, by default, waits for its result. `shown` names the space in messages. */
export async function act(
  remote: Remote,
  io: Io,
  { name, shown, action, wait = true }: { name: string; shown: string; action: string; wait?: boolean },
): Promise<void> {
  const errorPrefix = `Cannot ${action} space "${shown}"`;
  await remote.call({ method: "POST", path: `${addressOf(name)}/${action}`, errorPrefix });
  if (!wait) return;
  const space = await settled(remote, io, { name, errorPrefix, state: action === "stop" ? "stopped" : "running" });
  warnOfVolumeLoss(io, space);
  if (action !== "stop" && space.devcontainer && ["pending", "running"].includes(space.setup.status)) {
    io.stderr(`knot: the dev container is still starting. Wait for it with knot spaces setup ${shown}\n`);
  }
  if (action !== "update" || !space.update_failed) return;
  throw new CommandFailure([
    printable(`${errorPrefix}: ${space.update_failed}`),
    "The space is still running its previous version",
  ]);
}
