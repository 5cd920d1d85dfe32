import { Command, Option } from "commander";
import { printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { remoteOf, type ResponseOf } from "../client/remote.ts";
import { addressOf, settled } from "./space.ts";
import { chooseMoveZone } from "./zones.ts";
import { continuesNote, followProgress } from "./progress.ts";
import { confirm, yesOption } from "../io/confirm.ts";
import { formerFlag } from "../former_flag.ts";

type MovePlan = ResponseOf<"GET /api/spaces/:id/move/plan">;
type MoveReport = ResponseOf<"GET /api/spaces/:id/move">;

interface MoveOptions {
  readonly zone?: string;
  readonly server?: string;
  readonly yes?: true;
  readonly wait: boolean;
  readonly status?: true;
  readonly cancel?: true;
  readonly json?: true;
}

/** Creates `knot spaces move`. */
export function moveCommand(io: Io): Command {
  return new Command("move")
    .description("move a space and its volumes to another zone or server")
    .argument("<NAME>", "name or ID")
    .option("--zone <ZONE>", 'the target zone, or "nearest"')
    .option("--server <SERVER>", "the target server, by hostname or ID")
    .addOption(formerFlag("--node <SERVER>", "server"))
    .addOption(yesOption({ isRequired: true }))
    .option("--no-wait", "return once the request is recorded")
    .addOption(new Option("--status", "show the status of the latest move").conflicts(["zone", "server", "cancel"]))
    .addOption(new Option("--cancel", "cancel the move in progress").conflicts(["zone", "server"]))
    .option("--json", "print the move's status as JSON")
    .addHelpText(
      "after",
      "\nInterrupting the command does not cancel the move.\n\n" +
        "Examples:\n  knot spaces move web-shop --zone gb\n  knot spaces move web-shop --cancel",
    )
    .action(async (name: string, options: MoveOptions) => {
      const action = options.status ? readReport : options.cancel ? cancel : move;
      const report = await action(io, name, options);
      if (options.json) printJson(io, report);
      else io.stdout(`${printable(report.message)}\n`);
    });
}

async function move(io: Io, name: string, { zone = "", server = "", yes, wait }: MoveOptions): Promise<MoveReport> {
  const errorPrefix = `Cannot move space "${name}"`;
  if (!zone && !server) throw new CommandFailure(`${errorPrefix}: specify the target with --zone or --server`, "usage");
  const remote = remoteOf(io);
  const call = { id: name, errorPrefix }, query = { zone: await chooseMoveZone(io, name, zone), node_id: server };
  const plan = await remote.request("GET /api/spaces/:id/move/plan", { ...call, query });
  io.stderr(`${describePlan(name, plan).map(printable).join("\n")}\n`);
  if (!yes) await confirmMove(io, errorPrefix);
  const { move_id } = await remote.request("POST /api/spaces/:id/move", {
    ...call,
    json: { node_id: plan.to.node_id },
  });
  if (!wait) return await readReport(io, name);
  const report = await followProgress(io, () => readReport(io, name), continuesNote("move", name));
  if (report.phase !== "done" || report.to.node_id !== plan.to.node_id) {
    const cause = report.move_id === move_id ? report.reason || report.message : "another request replaced the move";
    const { node_hostname } = await remote.request("GET /api/spaces/:id", call);
    throw new CommandFailure(
      [`${errorPrefix}: ${cause}`, `The space and its files are on ${node_hostname}`].map(printable),
    );
  }
  const { state } = await remote.request("GET /api/spaces/:id", call);
  if (state === "starting" || state === "failed") {
    await settled(remote, io, { name, errorPrefix: `Space "${name}" was moved, but cannot start`, state: "running" });
  }
  return report;
}

async function cancel(io: Io, name: string, { wait }: MoveOptions): Promise<MoveReport> {
  const errorPrefix = `Cannot cancel the move of space "${name}"`;
  await remoteOf(io).call({ method: "DELETE", path: `${addressOf(name)}/move`, errorPrefix });
  const read = () => readReport(io, name), note = `The cancellation continues. Follow it with knot spaces wait ${name}`;
  const report = await (wait ? followProgress(io, read, note) : read());
  if (report.phase === "done") throw new CommandFailure(`${errorPrefix}: the move had already completed`);
  return report;
}

/** A server that runs knot 0.3 omits the last two fields. */
function describePlan(name: string, plan: MovePlan): string[] {
  const { from, to, volumes, not_preserved = ["ACLs, extended attributes and sockets"], verification_warning } = plan;
  const list = (items: readonly { name: string; directory?: string }[]): string[] =>
    items.map(({ name, directory }) => `  volume ${name}${directory ? ` (${directory})` : ""}`);
  return [
    `Space "${name}" will move from ${from.hostname} (zone ${from.zone}) to ${to.hostname} (zone ${to.zone}).`,
    "It is stopped while its volumes are copied. The source keeps its copy until the target has used them for 7 days.",
    ...verification_warning ? [`Warning: ${verification_warning}`] : [],
    "Will move:",
    ...volumes ? list(volumes.moving) : [`  the space's own volumes (${from.hostname} cannot list them now)`],
    ...volumes?.moving.length === 0 ? ["  no files, because the space has no volumes of its own"] : [],
    "Will not move:",
    "  files outside volumes, which are lost, and directories mounted from the host",
    ...volumes
      ? list(volumes.staying).map((line) => `${line}, which is shared or unused`)
      : ["  volumes that other spaces can use"],
    "Volumes are copied with tar, which can drop:",
    ...not_preserved.map((item) => `  ${item}`),
  ];
}

async function confirmMove(io: Io, errorPrefix: string): Promise<void> {
  if (!io.stdinIsTerminal) throw new CommandFailure(`${errorPrefix}: confirm with --yes`, "usage");
  if (!await confirm(io, "Move the space?")) throw new CommandFailure("The space was not moved");
}

function readReport(io: Io, name: string): Promise<MoveReport> {
  return remoteOf(io).request("GET /api/spaces/:id/move", {
    id: name,
    errorPrefix: `Cannot get the move status of space "${name}"`,
  });
}
