import { Command, Option } from "commander";
import { relativeTime } from "../../../../static/relative_time.js";
import { printable } from "../../../base/mod.ts";
import type { RecoveryPlan, SnapshotInfo } from "../../../runtime/snapshots/mod.ts";
import { remoteOf } from "../../client/remote.ts";
import { CommandFailure } from "../../failure.ts";
import { confirm, yesOption } from "../../io/confirm.ts";
import type { Io } from "../../io/io.ts";
import { printJson } from "../../io/print_json.ts";
import { timeCell } from "../../io/table.ts";
import { qualifiedNameOf } from "../space.ts";
import { describeConsistency } from "./browse.ts";
import { awaitSeed } from "./restore.ts";
import { formerFlag } from "../../former_flag.ts";

const HELP = `
The recovered space takes over the name and shares. The original is renamed to NAME-lost, and keeps its newer files if
its host returns. With Manage Spaces, --server and --all include the spaces of all users.

Examples:
  knot spaces recover web-shop --zone gb
  knot spaces recover --server knot2 --yes`;

interface RecoverOptions {
  readonly zone?: string;
  readonly snapshot?: string;
  readonly server?: string;
  readonly all?: true;
  readonly yes?: true;
  readonly wait: boolean;
  readonly json?: true;
}

/** A space by its ID, and its name for messages. */
interface Target {
  readonly id: string;
  readonly name: string;
}

/** Creates `knot spaces recover`. */
export function recoverCommand(io: Io): Command {
  return new Command("recover")
    .description("bring back a space whose host is lost, from its last snapshot")
    .argument("[NAME]", "name or ID")
    .option("--zone <ZONE>", "zone to recover in (default: the space's own, or else the nearest)")
    .option("--snapshot <ID>", "recover this snapshot instead of the newest")
    .addOption(
      new Option("--server <SERVER>", "recover all spaces of a lost server, by hostname or ID").conflicts("snapshot"),
    )
    .addOption(formerFlag("--node <SERVER>", "server").conflicts("snapshot"))
    .addOption(new Option("--all", "recover the spaces of all lost servers").conflicts(["snapshot", "server"]))
    .addOption(yesOption({ isRequired: true }))
    .option("--no-wait", "return once the spaces are created, before they have their files")
    .option("--json", "print the recovered spaces as a JSON array")
    .addHelpText("after", HELP)
    .action(async (name: string | undefined, options: RecoverOptions) => {
      if (Boolean(name) === Boolean(options.server || options.all)) {
        throw new CommandFailure("Cannot recover: specify one of NAME, --server and --all", "usage");
      }
      await recover(io, name ? [{ id: name, name }] : await lostSpaces(io, options), options);
    });
}

async function lostSpaces(io: Io, { server = "" }: RecoverOptions): Promise<Target[]> {
  const { spaces } = await remoteOf(io).request("GET /api/recoverable-spaces", {
    query: { node_id: server },
    errorPrefix: "Cannot list the spaces of lost servers",
  });
  if (spaces.length === 0) io.stderr("No space is waiting to be recovered\n");
  return spaces.map((space) => ({ id: space.space_id, name: space.username ? qualifiedNameOf(space) : space.name }));
}

/** Plans, confirms, requests and awaits the recoveries. A space that fails does not hold up the others. */
async function recover(io: Io, targets: readonly Target[], options: RecoverOptions): Promise<void> {
  const remote = remoteOf(io), { zone = "", snapshot = "" } = options, failures: string[] = [];
  const forEach = async <T extends Target, R>(
    items: readonly T[],
    step: (item: T, errorPrefix: string) => Promise<R>,
  ) => {
    const results: R[] = [];
    for (const item of items) {
      try {
        results.push(await step(item, `Cannot recover space "${item.name}"`));
      } catch (error) {
        if (!(error instanceof CommandFailure) || targets.length === 1) throw error;
        io.stderr(`${error.message}\n`);
        failures.push(item.name);
      }
    }
    return results;
  };
  const planned = await forEach(targets, async (target, errorPrefix) => {
    const query = { zone, snapshot_id: snapshot };
    const plan = await remote.request("GET /api/spaces/:id/recover/plan", { id: target.id, query, errorPrefix });
    io.stderr(`${describePlan(target.name, plan, io.nowMs()).map(printable).join("\n")}\n`);
    return { ...target, zone: plan.to.zone, snapshot_id: plan.snapshot?.snapshot_id ?? "" };
  });
  if (planned.length > 0 && !options.yes) {
    if (!io.stdinIsTerminal) throw new CommandFailure("Cannot recover: confirm with --yes", "usage");
    const question = planned.length === 1 ? "Recover the space?" : `Recover ${planned.length} spaces?`;
    if (!await confirm(io, question)) throw new CommandFailure("Nothing was recovered");
  }
  const created = await forEach(planned, async ({ id, name, ...json }, errorPrefix) => {
    const { space_id } = await remote.request("POST /api/spaces/:id/recover", { id, json, errorPrefix });
    return { id: space_id, name, ...json };
  });
  const recovered = await forEach(created, async ({ id, ...space }) => {
    const isEmpty = space.snapshot_id === "", verb = options.wait || isEmpty ? "Recovered" : "Recovering";
    if (options.wait && !isEmpty) await awaitSeed(io, { id, name: space.name });
    const message = `${verb} space "${space.name}" in zone ${space.zone}${isEmpty ? ", empty and stopped" : ""}`;
    if (!options.json) io.stdout(`${printable(message)}\n`);
    return { space_id: id, ...space };
  });
  if (options.json) printJson(io, recovered);
  if (failures.length > 0) throw new CommandFailure(printable(`Not recovered: ${failures.join(", ")}`));
}

function describePlan(
  name: string,
  { to, snapshot, alternatives, lost_name, warnings }: RecoveryPlan,
  nowMs: number,
): string[] {
  if (snapshot === null) {
    return [`Space "${name}" has never run, so it has no files. It will get a server in zone ${to.zone}.`];
  }
  const describe = (info: SnapshotInfo) =>
    `${relativeTime({ atMs: Math.min(Date.parse(info.created_at), nowMs), nowMs })} ` +
    `(${timeCell(info.created_at)}, snapshot ${info.snapshot_id}, ${describeConsistency(info)})`;
  return [
    `Space "${name}" will be recovered in zone ${to.zone}.`,
    `  Its files were saved ${describe(snapshot)}.`,
    `  Later changes stay on the lost host, in space "${lost_name}".`,
    ...snapshot.consistency === "live" ? ["  The space was running then, so a database may need repair."] : [],
    ...alternatives.map((other) => `  Also available with --snapshot: ${describe(other)}.`),
    ...warnings.map((warning) => `  Warning: ${warning}.`),
  ];
}
