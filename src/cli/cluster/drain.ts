import { Command, Option } from "commander";
import { printable } from "../../base/mod.ts";
import type { DrainItem, DrainReport } from "../../runtime/maintenance/mod.ts";
import type { AdminConnector } from "../admin/connection.ts";
import { CommandFailure } from "../failure.ts";
import { confirm, yesOption } from "../io/confirm.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf } from "../io/table.ts";
import { spacesTable } from "./affected.ts";
import { type MaintenanceClient, openMaintenance } from "./maintenance_client.ts";
import { follow, hasEnded } from "../spaces/progress.ts";
import { formerFlag } from "../former_flag.ts";

const HELP = `
Each space moves as with knot spaces move, preferably within its zone, and its owner's volumes go with it. A volume at
the target is never overwritten. The exit code is 1 if anything was left; fix the cause and run the command again.
Neither interrupting the command nor restarting the server cancels the drain.
The server stays cordoned until knot cluster uncordon.

Examples:
  knot cluster drain knot2
  knot cluster drain knot2 --zone gb --yes`;

interface DrainOptions {
  readonly zone?: string;
  readonly server?: string;
  readonly yes?: true;
  readonly wait: boolean;
  readonly status?: true;
  readonly cancel?: true;
  readonly json?: true;
}

/** `knot cluster drain SERVER`: cordons a server and moves its spaces away. */
export function clusterDrainCommand(io: Io, connector: AdminConnector): Command {
  const command = new Command("drain")
    .description("cordon a server, and move its spaces and users' volumes to other servers")
    .argument("<SERVER>", "server ID, address, hostname or zone, as listed by knot cluster members")
    .option("--zone <ZONE>", "move spaces only to this zone")
    .option("--server <SERVER>", "move spaces only to this server, by hostname or ID")
    .addOption(formerFlag("--to <SERVER>", "server"))
    .addOption(yesOption())
    .option("--no-wait", "return once the drain has started")
    .addOption(new Option("--status", "show the status of the latest drain").conflicts(["zone", "server", "cancel"]))
    .addOption(new Option("--cancel", "cancel the drain in progress").conflicts(["zone", "server"]))
    .option("--json", "print the drain's status as JSON")
    .addHelpText("after", HELP);
  return command.action(async (server: string, options: DrainOptions) => {
    const { status, cancel = false, wait, json } = options;
    const action = status ? "get the drain status of" : cancel ? "cancel the drain of" : "drain";
    await using client = await openMaintenance({ io, connector, command }, {
      server,
      errorPrefix: `Cannot ${action} "${server}"`,
    });
    const first = status || cancel ? await client.drainStatus({ cancel }) : await start(io, client, options);
    const report = wait && !status && first.phase === "running" ? await followDrain(io, client, server) : first;
    if (json) printJson(io, report);
    else io.stdout(formatReport(report));
    if (status || cancel || report.phase === "running" || (report.phase === "done" && report.left === 0)) return;
    throw new CommandFailure(
      printable(`"${server}" is not empty. Fix the causes, then run knot cluster drain ${server} again`),
    );
  });
}

async function start(
  io: Io,
  client: MaintenanceClient,
  { zone, server: target, yes }: DrainOptions,
): Promise<DrainReport> {
  const server = await client.describe();
  if (io.stdinIsTerminal && !yes && server.is_reachable && server.spaces.length > 0) {
    io.stderr(
      `${spacesTable(server)}Each space is stopped while its volumes are copied. Files outside volumes are lost.\n`,
    );
    if (!await confirm(io, `Drain ${server.hostname}?`)) throw new CommandFailure("The server was not drained");
  }
  return await client.drain({ zone, node_id: target });
}

/** Prints a line for each item that ends. A terminal also gets the progress of the current move. */
function followDrain(io: Io, client: MaintenanceClient, server: string): Promise<DrainReport> {
  const printed = new Set<string>();
  return follow(io, {
    read: () => client.drainStatus({ cancel: false }),
    isEnded: hasEnded,
    interruptNote:
      `The drain continues. Check it with knot cluster drain ${server} --status, or cancel it with --cancel`,
    isTransient: () => true, // The drained server may be restarting, and then continues.
    describe(report) {
      for (const item of report.items.filter(({ status }) => status !== "waiting")) {
        const key = `${item.status} ${labelOf(item)}`;
        if (printed.has(key) || (item.status === "moving" && io.stdoutIsTerminal)) continue;
        printed.add(key);
        io.stderr(`${printable(`${labelOf(item)}: ${item.status === "moving" ? "Moving" : item.message}`)}\n`);
      }
      const moving = report.items.find(({ status }) => status === "moving");
      const message = moving ? `${report.message}. ${moving.name}: ${moving.message}` : report.message;
      return io.stdoutIsTerminal ? { message } : undefined;
    },
  });
}

function formatReport({ message, items, notes }: DrainReport): string {
  const rows = items.map(({ kind, name, username, status, message }) => [kind, name, username, status, message]);
  const table = rows.length > 0 ? tableOf([["KIND", "NAME", "OWNER", "STATUS", "DETAILS"], ...rows]) : "";
  return table + [message, ...notes].map((line) => `${printable(line)}\n`).join("");
}

function labelOf({ kind, name, username }: DrainItem): string {
  return `${kind === "space" ? "Space" : "Volume"} "${name}" of ${username || "a deleted user"}`;
}
