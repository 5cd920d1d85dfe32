import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import type { AdminConnector } from "../admin/connection.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { openMaintenance } from "./maintenance_client.ts";

const DESCRIPTIONS = {
  cordon: "stop placing spaces on a server; its own spaces keep running",
  uncordon: "let a server take new spaces again, and cancel its drain",
};

/** `knot cluster cordon SERVER` and `knot cluster uncordon SERVER`. */
export function clusterCordonCommand(io: Io, connector: AdminConnector, verb: keyof typeof DESCRIPTIONS): Command {
  const command = new Command(verb)
    .description(DESCRIPTIONS[verb])
    .argument("<SERVER>", "server ID, address, hostname or zone, as listed by knot cluster members")
    .option("--json", "print the server and its spaces as JSON")
    .addHelpText("after", `\nExample:\n  knot cluster ${verb} knot2`);
  return command.action(async (server: string, { json }: { json?: true }) => {
    await using client = await openMaintenance({ io, connector, command }, {
      server,
      errorPrefix: `Cannot ${verb} "${server}"`,
    });
    const report = await client.setCordon({ isCordoned: verb === "cordon" }), { hostname, spaces, full_disk } = report;
    if (json) return printJson(io, report);
    const hint = spaces.length > 0 ? `. To move its spaces away, run knot cluster drain ${hostname}` : "";
    const message = verb === "cordon"
      ? `Cordoned ${hostname}, which takes no new spaces${hint}`
      : `Uncordoned ${hostname}${full_disk && `. It takes new spaces once the disk that holds ${full_disk} has room`}`;
    io.stdout(`${printable(message)}\n`);
  });
}
