import { Command } from "commander";
import type { Admin } from "../../ops/admin/mod.ts";
import type { WithServer } from "../admin/connection.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { confirmRemoval } from "./affected.ts";
import { yesOption } from "../io/confirm.ts";
import { formatResult, jsonOption } from "../io/print_json.ts";

/** `knot cluster leave`: removes the local server from its cluster and stops it. */
export function clusterLeaveCommand(io: Io, atServer: WithServer): Command {
  const command = new Command("leave")
    .description("permanently remove this server from the cluster and stop it")
    .addOption(yesOption()).addOption(jsonOption())
    .addHelpText(
      "after",
      "\n" +
        "It lists the server's spaces first; move them with knot cluster drain.\n" +
        "The data directory is kept. If restarted, the server joins as a new member.\n" +
        "To stop a server temporarily, send SIGTERM or press Ctrl-C instead.\n\n" +
        "Example:\n" +
        "  knot cluster leave",
    );
  return command.action(({ yes }: { yes?: true }) =>
    atServer(command, async (admin) => {
      await confirmRemoval(io, admin, { member: "", allowsLive: true, yes });
      const outcome = await admin.leaveCluster();
      if (outcome.kind === "failed") throw new CommandFailure(`Cannot leave the cluster: ${outcome.reason}`);
      const json = { node_id: outcome.nodeId, peers: outcome.others, peers_notified: outcome.reached };
      return formatResult(command.opts(), { text: leavingText(outcome), json });
    })
  );
}

type LeaveResult = Extract<Awaited<ReturnType<Admin["leaveCluster"]>>, { kind: "leaving" }>;

/** Describes which peers were notified. */
function leavingText({ nodeId, reached, others }: LeaveResult): string {
  const leaves = "The server is leaving the cluster and stopping";
  if (others === 0) return `${leaves}; it was the only member`;
  if (reached === 0) {
    return `${leaves}, but no peer was reachable: run knot cluster forget ${nodeId} on another server`;
  }
  const summary = reached === 1 ? "notified 1 peer" : `notified ${reached} peers`;
  return reached === others
    ? `${leaves}; ${summary}`
    : `${leaves}; ${summary}, which will inform the remaining ${others - reached}`;
}
