import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { collect } from "../collect.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { Names } from "../records/names.ts";
import { ApiFailure, type Fields, type Remote, remoteOf } from "../client/remote.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { confirm } from "../io/confirm.ts";
import { addBulkOptions, type BulkOptions, isBulk, runBulk } from "./bulk.ts";
import { addFilterOptions, type FilterOptions, findSpaces } from "./filters.ts";
import { copyCommand } from "./copy.ts";
import { exportCommand, importCommand } from "./volume_files.ts";
import { extendCommand } from "./extend.ts";
import { execCommand } from "./exec.ts";
import { logsCommand } from "./logs.ts";
import { undeleteCommand, volumesCommand } from "./retained_volumes.ts";
import { followSetup, gitKeyCommand, rebuildCommand, setupCommand } from "./setup.ts";
import { moveCommand } from "./move.ts";
import { portsCommand } from "./ports.ts";
import { shareCommand, transferCommand, unshareCommand } from "./sharing.ts";
import { shellCommand } from "./shell.ts";
import { terminalsCommand } from "./terminals.ts";
import { addressOf, qualifiedNameOf, settled } from "./space.ts";
import { chooseZone, zonesCommand } from "./zones.ts";
import { gitCredentialsCommand } from "./git_credentials.ts";
import { snapshotCommand } from "./snapshots/take.ts";
import { snapshotsCommand } from "./snapshots/browse.ts";
import { restoreCommand } from "./snapshots/restore.ts";
import { forkCommand } from "./snapshots/fork.ts";
import { recoverCommand } from "./snapshots/recover.ts";
import { dismissLossCommand, warnOfVolumeLoss } from "./volume_loss.ts";
import { recoveryHint, serverCell, stateCell } from "./host_state.ts";
import { serviceRows } from "./services.ts";

interface Output {
  readonly json?: true;
}

interface CreateOptions extends Output {
  readonly template: string;
  readonly description?: string;
  readonly zone?: string;
  readonly repo?: string;
  readonly branch?: string;
  readonly set?: readonly string[];
  readonly start?: true;
}

interface EditOptions {
  readonly name?: string;
  readonly description?: string;
  readonly template?: string;
  readonly repo?: string;
  readonly branch?: string;
  readonly set?: readonly string[];
}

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

function listCommand(io: Io): Command {
  return addFilterOptions(new Command("list"))
    .description("list your spaces in all zones")
    .option("--all-users", "list all users' spaces (requires Manage Spaces)")
    .option("--user <NAME>", "list another user's spaces (requires Manage Spaces)")
    .option("--json", "print as a JSON array")
    .addHelpText("after", "\nExample:\n  knot spaces list --all-users --template Debian --outdated")
    .action(async ({ json, ...options }: Output & FilterOptions) => {
      const { user_id, spaces } = await findSpaces(io, options);
      if (json) return printJson(io, spaces);
      warnOfVolumeLoss(io, ...spaces);
      const rows = spaces.map((space) => {
        const isOwn = space.user_id === user_id, hasOwner = isOwn || Boolean(space.username);
        const name = isOwn ? space.name : qualifiedNameOf(space);
        return [
          name,
          stateCell(space),
          space.template_name,
          space.zone,
          serverCell(space),
          savedCell(space),
          updateCell(space),
          timeCell(String(space.last_used_at ?? "")),
          hasOwner ? space.description : `Space "${space.name}" of a deleted user`,
        ].map(String);
      });
      io.stdout(
        tableOf([
          ["NAME", "STATE", "TEMPLATE", "ZONE", "SERVER", "SAVED", "UPDATE", "LAST USE", "DESCRIPTION"],
          ...rows,
        ], {
          columns: io.columns,
        }),
      );
    });
}

function showCommand(io: Io): Command {
  return new Command("show")
    .description("show details of a space")
    .argument("<NAME>", "name or ID")
    .option("--json", "print the API response as JSON")
    .action(async (name: string, { json }: Output) => {
      const space = await remoteOf(io).read({
        path: addressOf(name),
        errorPrefix: `Cannot show space "${name}"`,
      });
      if (json) return printJson(io, space);
      warnOfVolumeLoss(io, space);
      const shown = ["name", "state", "reason", "template_name", "zone", "node_hostname", "description", "started_at"];
      const cells: Fields = { ...space, state: stateCell(space), node_hostname: serverCell(space) };
      const rows = shown.map((field) => [`${field}:`, timeCell(String(cells[field] ?? ""))]);
      const { status = "none", error } = Object(space.setup);
      if (space.repo) rows.push(["repo:", `${space.repo} ${space.branch}`.trim()]);
      if (status !== "none") rows.push(["setup:", error ? `${status}: ${error}` : status]);
      io.stdout(
        tableOf([...rows, ...noticeRows(space, name), ...serviceRows(space), ...portRows(space.published_ports)]),
      );
    });
}

/** Lists the conditions that may need the user's attention. */
function noticeRows(space: Fields, name: string): string[][] {
  const notices = {
    health: space.health_known && (space.healthy ? "healthy" : "unhealthy"),
    update: space.update_available && `${updateCell(space)}: run knot spaces update ${name}`,
    update_failed: space.update_failed,
    last_used_at: space.last_used_at && timeCell(String(space.last_used_at)),
    idle_stop_at: space.idle_stop_at && timeCell(String(space.idle_stop_at)),
    last_snapshot: savedCell(space),
    snapshot_warning: space.snapshot_warning,
    volume_loss: Object(space.volume_loss).message,
    recovered: space.recovery_notice,
    recovery: recoveryHint(space, name),
    host_warning: space.host_warning,
    warning: space.quota_warning,
  };
  return Object.entries(notices).filter(([, text]) => text).map(([label, text]) => [`${label}:`, String(text)]);
}

function updateCell({ update_required, update_available }: Fields): string {
  return update_required ? "required" : update_available ? "available" : "";
}

/** Formats the time of a space's last snapshot. Servers without snapshots omit the field. */
function savedCell({ last_snapshot_at: savedAt }: Fields): string {
  return savedAt ? timeCell(String(savedAt)) : "no backup";
}

/** Formats published ports as `docker ps` does. Servers that run 0.2 report none. */
function portRows(ports: unknown): string[][] {
  return (Array.isArray(ports) ? ports : []).map((
    { host_ip, host_port, container_port, protocol },
  ) => ["port:", `${host_ip || "0.0.0.0"}:${host_port}->${container_port}/${protocol}`]);
}

function createCommand(io: Io): Command {
  return new Command("create")
    .description("create a space from a template")
    .argument("<NAME>", "letters, digits and hyphens")
    .requiredOption("--template <NAME>", "template name or ID (see knot templates list)")
    .option("--description <TEXT>", "description of the space")
    .option("--zone <ZONE>", `zone to run in, or "nearest" (default: the connected server's)`)
    .option("--set <FIELD=VALUE>", "set a custom field (repeatable)", collect)
    .option("--repo <URL>", "Git repository to clone; for private ones, see git-key and git-credentials")
    .option("--branch <NAME>", "branch or tag to check out")
    .option("--start", "start the space and wait until it is running")
    .option("--json", "print the ID as JSON")
    .addHelpText("after", "\nExample:\n  knot spaces create web-shop --template Node.js --set size=large --start")
    .action(async (name: string, { template, set = [], start, json, ...given }: CreateOptions) => {
      const remote = remoteOf(io);
      const errorPrefix = `Cannot create space "${name}"`;
      const fields = {
        name,
        template_id: await templateIdOf(remote, { name: template, errorPrefix }),
        ...given,
        zone: await chooseZone(io, template, given.zone),
        custom_fields: set.map((text) => parseCustomField(text)),
      };
      const { space_id } = await remote.read({ method: "POST", path: "/api/spaces", json: fields, errorPrefix });
      if (start) await startNewSpace(remote, io, { id: String(space_id), name });
      if (json) printJson(io, { space_id });
      if (start) await followSetup(remote, io, { name, print: io.stderr });
      if (!json) {
        io.stdout(
          start ? `Space "${name}" is running\n` : `Created space "${name}". Start it with knot spaces start ${name}\n`,
        );
      }
    });
}

async function startNewSpace(remote: Remote, io: Io, { id, name }: { id: string; name: string }): Promise<void> {
  try {
    await act(remote, io, { name: id, shown: name, action: "start" });
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    throw new CommandFailure([error.message, `The space was created. Retry with knot spaces start ${name}`]);
  }
}

function actionCommand(io: Io, action: "start" | "restart", description: string): Command {
  return new Command(action)
    .description(description)
    .argument("<NAME>", "name or ID")
    .option("--no-wait", "return without waiting for completion")
    .action(async (name: string, { wait }: { wait: boolean }) => {
      const remote = remoteOf(io);
      try {
        await act(remote, io, { name, shown: name, action, wait });
      } catch (error) {
        if (!await confirmRequiredUpdate(remote, io, name, error)) throw error;
        await act(remote, io, { name, shown: name, action: "update", wait });
      }
      io.stdout(wait ? `Space "${name}" is running\n` : "");
    });
}

/** Asks on a terminal whether to update a space, if `error` is the rejection of its start for that reason. */
async function confirmRequiredUpdate(remote: Remote, io: Io, name: string, error: unknown): Promise<boolean> {
  if (!(error instanceof ApiFailure) || error.status !== 423 || !io.stdinIsTerminal) return false;
  const space = await remote.read({ path: addressOf(name), errorPrefix: `Cannot show space "${name}"` });
  if (!space.update_required || !error.message.includes("requires an update")) return false;
  io.stderr("The template requires an update before the next start. Files outside volumes are discarded.\n");
  return await confirm(io, `Update and start space "${name}"?`);
}

function bulkCommand(io: Io, action: "stop" | "update", description: string): Command {
  const command = new Command(action)
    .description(description)
    .argument("[NAME...]", "names or IDs; omit them to select spaces with filters")
    .option("--no-wait", "return without waiting for completion");
  return addBulkOptions(command, action).action(async (names: string[], options: BulkOptions) => {
    if (isBulk(names, options)) return await runBulk(io, action, names, options);
    const [name] = names, { wait } = options;
    await act(remoteOf(io), io, { name, shown: name, action, wait });
    io.stdout(wait ? `Space "${name}" ${action === "stop" ? "has stopped" : "is running"}\n` : "");
  });
}

async function act(
  remote: Remote,
  io: Io,
  { name, shown, action, wait = true }: { name: string; shown: string; action: string; wait?: boolean },
): Promise<void> {
  const errorPrefix = `Cannot ${action} space "${shown}"`;
  await remote.call({ method: "POST", path: `${addressOf(name)}/${action}`, errorPrefix });
  if (!wait) return;
  const space = await settled(remote, io, { name, errorPrefix, state: action === "stop" ? "stopped" : "running" });
  warnOfVolumeLoss(io, space);
  if (action !== "update" || !space.update_failed) return;
  throw new CommandFailure([
    printable(`${errorPrefix}: ${space.update_failed}`),
    "The space is still running its previous version",
  ]);
}

function editCommand(io: Io): Command {
  return new Command("edit")
    .description("edit a space; custom field changes apply at the next knot spaces update")
    .argument("<NAME>", "name or ID")
    .option("--repo <URL>", "Git repository to clone at the next start or setup retry")
    .option("--branch <NAME>", "branch or tag to check out if the repository is not cloned yet")
    .option("--name <NAME>", "rename the space")
    .option("--template <NAME>", "switch templates at the next start; only volumes are kept")
    .option("--description <TEXT>", "description of the space")
    .option("--set <FIELD=VALUE>", "set a custom field (repeatable)", collect)
    .action(
      async (name: string, { set = [], template, ...given }: EditOptions) => {
        const remote = remoteOf(io);
        const errorPrefix = `Cannot edit space "${name}"`;
        const space = await remote.read({ path: addressOf(name), errorPrefix });
        const before = new Map((space.custom_fields as ReadonlyArray<Fields>).map((field) => [field.name, field]));
        for (const field of set.map((text) => parseCustomField(text))) before.set(field.name, field);
        const json = {
          ...given,
          ...(template !== undefined && { template_id: await templateIdOf(remote, { name: template, errorPrefix }) }),
          ...(set.length > 0 && { custom_fields: [...before.values()] }),
        };
        if (Object.keys(json).length === 0) {
          throw new CommandFailure(
            `${errorPrefix}: specify --name, --description, --template, --repo, --branch or --set`,
            "usage",
          );
        }
        await remote.call({ method: "PUT", path: addressOf(String(space.space_id)), json, errorPrefix });
        io.stdout(`Updated space "${given.name ?? name}"\n`);
      },
    );
}

async function templateIdOf(
  remote: Remote,
  { name, errorPrefix }: { name: string; errorPrefix: string },
): Promise<unknown> {
  const templates = { path: "/api/templates", idName: "template_id" };
  return (await new Names(remote).idsOf(templates, name, { errorPrefix, present: [] }))[0];
}

function deleteCommand(io: Io): Command {
  return new Command("delete")
    .description("delete a stopped space; its volumes are kept for 7 days")
    .argument("<NAME>", "name or ID")
    .action(async (name: string) => {
      const errorPrefix = `Cannot delete space "${name}"`;
      const remote = remoteOf(io);
      const { has_ever_started, host_state } = await remote.read({ path: addressOf(name), errorPrefix });
      await remote.call({ method: "DELETE", path: addressOf(name), errorPrefix });
      const canUndelete = has_ever_started && host_state !== "removed"; // Only its host can restore a space.
      const hint = canUndelete ? `. Restore it within 7 days with knot spaces undelete ${name}` : "";
      io.stdout(`Deleted space "${name}"${hint}\n`);
    });
}

function parseCustomField(text: string): { readonly name: string; readonly value: string } {
  const at = text.indexOf("=");
  if (at < 1) throw new CommandFailure(`Invalid --set "${text}": expected FIELD=VALUE`, "usage");
  return { name: text.slice(0, at), value: text.slice(at + 1) };
}
