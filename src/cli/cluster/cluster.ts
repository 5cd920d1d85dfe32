import { Command } from "commander";
import type { AdminConnector, WithServer } from "../admin/connection.ts";
import { clusterCordonCommand } from "./cordon.ts";
import { clusterDrainCommand } from "./drain.ts";
import { clusterForgetCommand } from "./forget.ts";
import { clusterInvitationsCommand, clusterInviteCommand, clusterRevokeCommand } from "./invite.ts";
import { clusterJoinCommand } from "./join/command.ts";
import { clusterKeyCommand, clusterRotateKeyCommand } from "./key.ts";
import { clusterLeaveCommand } from "./leave.ts";
import { clusterLostEditsCommand } from "./lost_edits.ts";
import { clusterMembersCommand } from "./members.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { addConfigOptions, readServerConfig } from "../settings.ts";

/** `knot cluster …`: membership commands that run through the local server. */
export function clusterCommand(io: Io, connector: AdminConnector): Command {
  const atServer: WithServer = async (command, task) => {
    const { config } = readServerConfig(command, io);
    await using connection = await connector.connect(config.server.dataDir);
    if (connection === undefined) {
      throw new CommandFailure(
        `Cannot reach the server: none is running with data directory "${config.server.dataDir}" (see --data-dir)`,
      );
    }
    io.stdout(`${await task(connection.admin)}\n`);
  };
  return new Command("cluster")
    .description("inspect and manage the servers of the cluster")
    .addHelpText("after", "\nExample:\n  knot cluster members")
    .addCommand(addConfigOptions(clusterMembersCommand(io, connector), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterInviteCommand(io, atServer), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterInvitationsCommand(atServer), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterRevokeCommand(io, atServer), ["server.data_dir"]))
    .addCommand(clusterJoinCommand(io, connector))
    .addCommand(addConfigOptions(clusterKeyCommand(atServer), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterRotateKeyCommand(io, atServer), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterCordonCommand(io, connector, "cordon"), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterCordonCommand(io, connector, "uncordon"), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterDrainCommand(io, connector), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterForgetCommand(io, atServer), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterLeaveCommand(io, atServer), ["server.data_dir"]))
    .addCommand(addConfigOptions(clusterLostEditsCommand(io), ["server.data_dir"]), { hidden: true });
}
