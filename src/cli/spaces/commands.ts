import { Command } from "commander";
import type { Io } from "../io/io.ts";
import { copyCommand } from "./copy.ts";
import { exportCommand, importCommand } from "./volume_files.ts";
import { egressCommand } from "./egress.ts";
import { extendCommand } from "./extend.ts";
import { execCommand } from "./exec.ts";
import { logsCommand } from "./logs.ts";
import { undeleteCommand, volumesCommand } from "./retained_volumes.ts";
import { gitKeyCommand, rebuildCommand, setupCommand } from "./setup.ts";
import { moveCommand } from "./move.ts";
import { portsCommand } from "./ports.ts";
import { shareCommand, transferCommand, unshareCommand } from "./sharing.ts";
import { shellCommand } from "./shell.ts";
import { terminalsCommand } from "./terminals.ts";
import { zonesCommand } from "./zones.ts";
import { gitCredentialsCommand } from "./git_credentials.ts";
import { snapshotCommand } from "./snapshots/take.ts";
import { snapshotsCommand } from "./snapshots/browse.ts";
import { restoreCommand } from "./snapshots/restore.ts";
import { forkCommand } from "./snapshots/fork.ts";
import { recoverCommand } from "./snapshots/recover.ts";
import { dismissLossCommand } from "./volume_loss.ts";
import { listCommand, showCommand } from "./inspect.ts";
import { actionCommand, bulkCommand } from "./lifecycle.ts";
import { createCommand, deleteCommand, editCommand } from "./manage.ts";
import { cancelCommand, waitCommand } from "./operations.ts";
import { openCommand } from "./open.ts";

/** `knot spaces …`: manages spaces on any server. */
export function spacesCommand(io: Io): Command {
  return new Command("spaces")
    .description("manage and connect to spaces")
    .addHelpText(
      "after",
      "\nExamples:\n  knot spaces create web-shop --template Debian --start\n  knot spaces exec web-shop -- git status\n" +
        "  knot spaces cp notes.txt web-shop:/home/",
    )
    .addCommand(listCommand(io))
    .addCommand(showCommand(io))
    .addCommand(openCommand(io))
    .addCommand(createCommand(io))
    .addCommand(actionCommand(io, "start", "start a space and wait until it is running"))
    .addCommand(bulkCommand(io, "stop", "stop spaces; on Nomad and Kubernetes, only their volumes are kept"))
    .addCommand(actionCommand(io, "restart", "restart a space"))
    .addCommand(
      bulkCommand(io, "update", "recreate spaces from the latest version of their template; only volumes are kept"),
    )
    .addCommand(editCommand(io))
    .addCommand(moveCommand(io))
    .addCommand(snapshotCommand(io))
    .addCommand(snapshotsCommand(io))
    .addCommand(restoreCommand(io))
    .addCommand(forkCommand(io))
    .addCommand(recoverCommand(io))
    .addCommand(waitCommand(io))
    .addCommand(cancelCommand(io))
    .addCommand(deleteCommand(io))
    .addCommand(undeleteCommand(io))
    .addCommand(volumesCommand(io))
    .addCommand(dismissLossCommand(io))
    .addCommand(setupCommand(io))
    .addCommand(rebuildCommand(io))
    .addCommand(gitKeyCommand(io))
    .addCommand(gitCredentialsCommand(io))
    .addCommand(zonesCommand(io))
    .addCommand(portsCommand(io))
    .addCommand(egressCommand(io))
    .addCommand(shareCommand(io))
    .addCommand(unshareCommand(io))
    .addCommand(transferCommand(io))
    .addCommand(logsCommand(io))
    .addCommand(extendCommand(io))
    .addCommand(execCommand(io))
    .addCommand(shellCommand(io)).addCommand(terminalsCommand(io))
    .addCommand(copyCommand(io))
    .addCommand(exportCommand(io))
    .addCommand(importCommand(io));
}
