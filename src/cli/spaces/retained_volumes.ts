import { Command } from "commander";
import { formatBytes, printable } from "../../base/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { type JsonOption, jsonOption, printJson, printResult } from "../io/print_json.ts";
import { failoverOf } from "../client/failover.ts";
import { type Remote, remoteAt, type ResponseOf } from "../client/remote.ts";
import { tableOf } from "../io/table.ts";
import { saveDownload } from "./volume_files.ts";
import { startHint } from "./space.ts";
import { confirm, yesOption } from "../io/confirm.ts";

/** A result from one server. */
interface Found<Row> {
  readonly row: Row;
  readonly remote: Remote;
}

const SERVER = ["--server <SERVER>", "hostname of the server to use if the name exists on more than one"] as const;

/** `knot spaces undelete`: brings back a deleted space while its volumes are retained. */
export function undeleteCommand(io: Io): Command {
  return new Command("undelete")
    .description("bring back a deleted space with its volumes, or list the deleted spaces if no name is given")
    .argument("[NAME]", "name or ID")
    .option(...SERVER)
    .option("--json", "print the list or the result as JSON")
    .addHelpText("after", "\nExamples:\n  knot spaces undelete\n  knot spaces undelete web-shop")
    .action(async (name: string | undefined, { json, server }: { json?: true; server?: string }) => {
      const errorPrefix = name === undefined ? "Cannot list deleted spaces" : `Cannot undelete space "${name}"`;
      const found = await onAllServers(io, async (remote) => {
        const { spaces, other_servers } = await remote.request("GET /api/spaces/deleted", { errorPrefix });
        return { rows: spaces, other_servers };
      });
      if (name === undefined) {
        const rows = found.map(({ row }) => row);
        return json ? printJson(io, rows) : io.stdout(tableOf([
          ["NAME", "OWNER", "SERVER", "EXPIRES", "ID"],
          ...rows.map((
            row,
          ) => [
            row.name,
            row.username || "deleted user",
            row.node_hostname,
            formatExpiry(row.seconds_left),
            row.space_id,
          ]),
        ]));
      }
      const keys = ["space_id", "name"] as const;
      const { row, remote } = only(found, { name, server, keys, errorPrefix, list: "knot spaces undelete" });
      const { space_id } = await remote.request("POST /api/spaces/:id/undelete", { id: row.space_id, errorPrefix });
      printResult(io, { json }, {
        text: `Undeleted space "${row.name}". ${startHint(row.name)}`,
        json: { space_id, name: row.name },
      });
    });
}

/** `knot spaces volumes`: manages unused volumes. */
export function volumesCommand(io: Io): Command {
  return new Command("volumes")
    .description("manage unused volumes")
    .addHelpText(
      "after",
      "\nExamples:\n  knot spaces volumes\n  knot spaces volumes download 0199f3a2-home home.tar\n" +
        "  knot spaces volumes delete 0199f3a2-home",
    )
    .addCommand(listCommand(io), { isDefault: true })
    .addCommand(downloadCommand(io))
    .addCommand(deleteCommand(io));
}

const RESTRICTED = "restricted: has a former owner's files, so only an administrator can download or delete it";
const UNUSED = "/api/volumes/unused";

function listCommand(io: Io): Command {
  return new Command("list")
    .description("list unused volumes on all servers")
    .option("--json", "print as a JSON array")
    .action(async ({ json }: { json?: true }) => {
      const found = await findUnused(io, "Cannot list unused volumes");
      const rows = found.map(({ row }) => row);
      if (json) return printJson(io, rows);
      const cells = rows.map((row) => [
        row.name,
        typeof row.size_bytes === "number" ? formatBytes(row.size_bytes) : "-",
        row.space_name,
        row.username || "deleted user",
        row.node_hostname,
        formatExpiry(row.seconds_left),
        [row.message, row.is_restricted && RESTRICTED].filter(Boolean).join("; "),
      ]);
      io.stdout(tableOf([["NAME", "SIZE", "SPACE", "OWNER", "SERVER", "EXPIRES", "REASON"], ...cells]));
    });
}

function downloadCommand(io: Io): Command {
  return new Command("download")
    .description("save an unused volume as a tar archive")
    .argument("<NAME>", "volume name")
    .argument("<FILE>", "output file (overwritten), or - for standard output")
    .option(...SERVER)
    .addOption(jsonOption())
    .action(async (name: string, file: string, { server, json }: JsonOption & { server?: string }) => {
      const errorPrefix = `Cannot download volume "${name}"`;
      const found = await findUnused(io, errorPrefix);
      const { row, remote } = only(found, { name, server, keys: ["name"], errorPrefix, list: "knot spaces volumes" });
      if (row.reason === undefined) {
        throw new CommandFailure(printable(`${errorPrefix}: upgrade ${row.node_hostname} to knot 0.4`));
      }
      const path = `${UNUSED}/${encodeURIComponent(name)}/download`;
      await saveDownload(io, { path, file, errorPrefix, json, done: `Downloaded volume "${name}"` }, remote);
    });
}

function deleteCommand(io: Io): Command {
  return new Command("delete")
    .description("permanently delete an unused volume")
    .argument("<NAME>", "volume name")
    .option(...SERVER)
    .addOption(yesOption({ isRequired: true })).addOption(jsonOption())
    .action(async (name: string, { yes, server, json }: JsonOption & { yes?: true; server?: string }) => {
      const errorPrefix = `Cannot delete volume "${name}"`;
      const found = await findUnused(io, errorPrefix);
      const { row, remote } = only(found, { name, server, keys: ["name"], errorPrefix, list: "knot spaces volumes" });
      if (!yes) {
        if (!io.stdinIsTerminal) {
          throw new CommandFailure(`${errorPrefix}: confirmation requires a terminal. Add --yes`, "usage");
        }
        const from = `of space "${row.space_name}" on ${row.node_hostname}`;
        if (!await confirm(io, `Permanently delete volume "${name}" ${from}?`)) {
          throw new CommandFailure("Nothing was deleted");
        }
      }
      await remote.call({ method: "DELETE", path: `${UNUSED}/${encodeURIComponent(name)}`, errorPrefix });
      printResult(io, { json }, { text: `Deleted volume "${name}"`, json: { name, node_hostname: row.node_hostname } });
    });
}

type UnusedVolumes = ResponseOf<"GET /api/volumes/unused">;

function findUnused(io: Io, errorPrefix: string): Promise<Found<UnusedVolumes["volumes"][number]>[]> {
  return onAllServers(io, async (remote) => {
    const { volumes, other_servers } = await remote.request(`GET ${UNUSED}`, { errorPrefix });
    return { rows: volumes, other_servers };
  });
}

/** Queries the connected server and the others that it lists, warning about unreachable ones. */
async function onAllServers<Row>(
  io: Io,
  list: (remote: Remote) => Promise<{ rows: Row[] } & Pick<UnusedVolumes, "other_servers">>,
): Promise<Found<Row>[]> {
  const home = await remoteAt(io, await failoverOf(io).server());
  const { rows, other_servers } = await list(home);
  const found = rows.map((row) => ({ row, remote: home }));
  for (const { url } of other_servers) {
    try {
      const remote = await remoteAt(io, url);
      found.push(...(await list(remote)).rows.map((row) => ({ row, remote })));
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      io.stderr(`knot: ${printable(error.message)}\n`);
    }
  }
  return found;
}

/** Returns the single match. Throws a `CommandFailure` for none or several. */
function only<Row extends { node_hostname: string }>(
  found: readonly Found<Row>[],
  { name, server, keys, errorPrefix, list }: {
    name: string;
    server?: string;
    keys: readonly (keyof Row)[];
    errorPrefix: string;
    list: string;
  },
): Found<Row> {
  const matching = found.filter(({ row }) =>
    keys.some((key) => row[key] === name) && (server ?? row.node_hostname) === row.node_hostname
  );
  if (matching.length === 1) return matching[0];
  const problem = matching.length === 0
    ? "not found"
    : `${matching.length} matches found. Select one ${keys.length > 1 ? "by its ID or " : ""}with --server`;
  throw new CommandFailure(`${errorPrefix}: ${problem}. See ${list}`);
}

/** Formats the time until expiry. */
function formatExpiry(seconds: number | null): string {
  if (typeof seconds !== "number") return "never";
  const hours = Math.ceil(seconds / 3_600);
  return hours <= 48 ? `in ${hours} h` : `in ${Math.round(hours / 24)} days`;
}
