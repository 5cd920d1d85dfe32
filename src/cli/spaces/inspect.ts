/** The commands that list and show spaces. */
import { Command } from "commander";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { ApiFailure, type Fields, remoteOf } from "../client/remote.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { egressCell } from "./egress.ts";
import { addFilterOptions, type FilterOptions, findSpaces } from "./filters.ts";
import { type AnySpace, qualifiedNameOf, type SpaceDetails } from "./space.ts";
import { warnOfVolumeLoss } from "./volume_loss.ts";
import { recoveryHint, serverCell, stateCell } from "./host_state.ts";
import { serviceRows } from "./services.ts";

interface Output {
  readonly json?: true;
}

/** Creates `knot spaces list`. */
export function listCommand(io: Io): Command {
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
        const isOwn = space.user_id === user_id, isNamed = isOwn || Boolean(space.qualified_name ?? space.username);
        const name = isOwn ? space.name : qualifiedNameOf(space);
        return [
          name,
          stateCell(space),
          space.template_name,
          space.zone,
          serverCell(space),
          savedCell(space),
          updateCell(space),
          timeCell(space.last_used_at ?? ""),
          isNamed ? space.description : `Space "${space.name}" of a deleted user`,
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

/** Creates `knot spaces show`. */
export function showCommand(io: Io): Command {
  return new Command("show")
    .description("show details of a space")
    .argument("<NAME>", "name or ID")
    .option("--json", "print the API response as JSON")
    .action(async (name: string, { json }: Output) => {
      const space = await remoteOf(io).request("GET /api/spaces/:id", {
        id: name,
        errorPrefix: `Cannot show space "${name}"`,
      });
      if (json) return printJson(io, space);
      warnOfVolumeLoss(io, space);
      const shown = ["name", "state", "reason", "template_name", "zone", "node_hostname", "description", "started_at"];
      const reason = space.status?.reason ?? space.reason;
      const cells: Fields = { ...space, state: stateCell(space), reason, node_hostname: serverCell(space) };
      const rows = shown.map((field) => [`${field}:`, timeCell(String(cells[field] ?? ""))]);
      const { status = "none", error } = space.setup ?? {};
      rows.splice(1, 0, ["owner:", space.username || "deleted user"]);
      if (space.repo) rows.push(["repo:", `${space.repo} ${space.branch}`.trim()]);
      const { effective_egress = "open" } = space;
      if (effective_egress !== "open") rows.push(["egress:", egressCell(effective_egress)]);
      if (status !== "none") rows.push(["setup:", error ? `${status}: ${error}` : status]);
      io.stdout(
        tableOf([
          ...rows,
          ...noticeRows(space, name),
          ...serviceRows(space),
          ...await accessRows(io, space),
          ...portRows(space.published_ports),
        ]),
      );
    });
}

/** Lists the ways to connect to a space. Only a running space has any. */
async function accessRows(io: Io, space: SpaceDetails): Promise<string[][]> {
  if (space.state !== "running") return [];
  const remote = remoteOf(io), call = { id: space.space_id, errorPrefix: "Cannot list the ports" };
  const [{ user_id }, { ports = [] }] = await Promise.all([
    remote.request("GET /api/users/whoami", { errorPrefix: "Cannot identify you" }),
    remote.request("GET /api/spaces/:id/ports", call).catch((error) => {
      if (!(error instanceof ApiFailure)) throw error;
      io.stderr(`knot: warning: ${error.message}\n`); // The other details are still useful.
      return { ports: [] };
    }),
  ]);
  const handle = space.user_id === user_id ? space.name : qualifiedNameOf(space);
  return [
    ...space.has_ssh ? [["ssh:", `ssh knot.${handle}`], ["ssh_setup:", "knot ssh-config update"]] : [],
    ...space.has_code_server ? [["editor:", space.code_server_url]] : [],
    ...ports.map(({ port, name, url, visibility }) => [
      "port:",
      [port, name, url && `${url} (${visibility})`].filter(Boolean).join(" "),
    ]),
  ];
}

/** Lists the conditions that may need the user's attention. */
function noticeRows(space: SpaceDetails, name: string): string[][] {
  const hasProblem = ["warning", "error"].includes(space.status?.severity);
  const notices = {
    health: space.health_known && (!space.healthy ? "unhealthy" : hasProblem ? "the check passes" : "healthy"),
    update: space.update_available && `${updateCell(space)}: run knot spaces update ${name}`,
    update_failed: space.update_failed,
    last_used_at: space.last_used_at && timeCell(space.last_used_at),
    idle_stop_at: space.idle_stop_at && timeCell(space.idle_stop_at),
    last_snapshot: savedCell(space),
    snapshot_warning: space.snapshot_warning,
    volume_loss: space.volume_loss?.message,
    recovered: space.recovery_notice,
    recovery: recoveryHint(space, name),
    host_warning: space.host_warning,
    warning: space.quota_warning,
  };
  return Object.entries(notices).filter(([, text]) => text).map(([label, text]) => [`${label}:`, String(text)]);
}

function updateCell({ update_required, update_available }: AnySpace): string {
  return update_required ? "required" : update_available ? "available" : "";
}

/** Formats the time of a space's last snapshot. Servers without snapshots omit the field. */
function savedCell({ last_snapshot_at: savedAt }: AnySpace): string {
  return savedAt ? timeCell(savedAt) : "no snapshot";
}

/** Formats published ports as `docker ps` does. Servers that run 0.2 report none. */
function portRows(ports: SpaceDetails["published_ports"] = []): string[][] {
  return ports.map((
    { host_ip, host_port, container_port, protocol },
  ) => ["port:", `${host_ip || "0.0.0.0"}:${host_port}->${container_port}/${protocol}`]);
}
