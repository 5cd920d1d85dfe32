import { Command, Option } from "commander";
import { formatBytes, printable } from "../../../base/mod.ts";
import type { SnapshotInfo } from "../../../runtime/snapshots/mod.ts";
import { remoteOf, type ResponseOf } from "../../client/remote.ts";
import { CommandFailure } from "../../failure.ts";
import type { Io } from "../../io/io.ts";
import { printJson } from "../../io/print_json.ts";
import { tableOf, timeCell } from "../../io/table.ts";
import { addressOf } from "../space.ts";
import { saveDownload } from "../volume_files.ts";
import { type DeleteOptions, deleteSnapshots, editExclusions, searchSnapshots } from "./delete.ts";

const HELP = `
Browsing and downloading also work while the space's host is down.
--containing and --delete reach all spaces of the owner, including deleted ones, and NAME may be a deleted space.

Examples:
  knot spaces snapshots web-shop
  knot spaces snapshots web-shop --snapshot 3fa85f64 --path /home/dev
  knot spaces snapshots web-shop --path /home/dev/notes.txt --output notes.txt
  knot spaces snapshots web-shop --delete 3fa85f64 9b1deb4d
  knot spaces snapshots web-shop --containing /home/dev/.env --delete
  knot spaces snapshots web-shop --exclude /home/dev/.cache`;

const BROWSING = ["snapshot", "path", "output"], NOT_EXCLUDING = [...BROWSING, "containing", "delete"];

interface BrowseOptions extends DeleteOptions {
  readonly snapshot?: string;
  readonly path?: string;
  readonly output?: string;
}

/** Creates `knot spaces snapshots`. */
export function snapshotsCommand(io: Io): Command {
  return new Command("snapshots")
    .description("list, browse, search and delete a space's snapshots, or exclude paths")
    .argument("<NAME>", "name or ID")
    .option("--snapshot <ID>", 'list the files of this snapshot (default with --path: "latest")')
    .option("--path <PATH>", "absolute path of a file or directory in the space")
    .addOption(
      new Option("-o, --output <FILE>", "download --path to FILE, or - for standard output; a directory as tar")
        .conflicts("json"),
    )
    .addOption(
      new Option("--containing <PATH>", "list the snapshots that contain this absolute path").conflicts(BROWSING),
    )
    .addOption(
      new Option("--delete [ID...]", "permanently delete these snapshots, or all that --containing finds").conflicts(
        BROWSING,
      ),
    )
    .addOption(
      new Option("--exclude <PATH...>", "leave these files or directories out of later snapshots").conflicts(
        NOT_EXCLUDING,
      ),
    )
    .addOption(new Option("--include <PATH...>", "save these excluded paths again").conflicts(NOT_EXCLUDING))
    .addOption(new Option("--exclusions", "list the excluded paths").conflicts(NOT_EXCLUDING))
    .option("-y, --yes", "skip the confirmation of --delete; required without a terminal")
    .option("--json", "print as JSON")
    .addHelpText("after", HELP)
    .action((name: string, options: BrowseOptions) => {
      if (options.delete) return deleteSnapshots(io, name, options);
      if (options.containing !== undefined) return searchSnapshots(io, name, options);
      if (options.exclude ?? options.include ?? options.exclusions) return editExclusions(io, name, options);
      if (options.output !== undefined) return download(io, name, { ...options, output: options.output });
      return (options.snapshot ?? options.path) === undefined
        ? listSnapshots(io, name, options)
        : listFiles(io, name, options);
    });
}

/** Describes the state in which a snapshot found the space. */
export function describeConsistency({ consistency, is_complete }: SnapshotInfo): string {
  return is_complete ? consistency : `${consistency}, incomplete`;
}

async function listSnapshots(io: Io, name: string, { json }: BrowseOptions): Promise<void> {
  const remote = remoteOf(io), errorPrefix = `Cannot list the snapshots of space "${name}"`;
  const { snapshots, warnings } = await remote.request("GET /api/spaces/:id/snapshots", { id: name, errorPrefix });
  if (snapshots.length === 0 && warnings.length > 0) {
    throw new CommandFailure([errorPrefix, ...warnings].map(printable));
  }
  for (const warning of warnings) io.stderr(`Warning: ${printable(warning)}\n`);
  if (json) return printJson(io, snapshots);
  const { snapshot_warning, volume_loss } = await remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
  if (snapshots.length === 0) {
    const advice = snapshot_warning || `Take one with knot spaces snapshot ${name}`;
    return io.stdout(`${printable(`Space "${name}" has no snapshots. ${advice}`)}\n`);
  }
  // Snapshot times can lack the fraction of a second. Without a loss this is NaN, which no time reaches.
  const lostAtMs = Math.floor(Date.parse(volume_loss?.detected_at ?? "") / 1_000) * 1_000;
  const rows = snapshots.map((snapshot) => {
    const { snapshot_id, created_at, trigger, files, bytes, directories } = snapshot;
    return [
      snapshot_id,
      timeCell(created_at),
      describeConsistency(snapshot) + (Date.parse(created_at) >= lostAtMs ? ", after the loss" : ""),
      trigger,
      String(files),
      formatBytes(bytes),
      directories.join(" "),
    ];
  });
  io.stdout(
    tableOf([["ID", "TAKEN", "STATE", "TRIGGER", "FILES", "SIZE", "DIRECTORIES"], ...rows], { columns: io.columns }),
  );
}

async function listFiles(io: Io, name: string, options: BrowseOptions): Promise<void> {
  const errorPrefix = `Cannot browse the snapshot of space "${name}"`;
  const listing = await remoteOf(io).read<ResponseOf<"GET /api/spaces/:id/snapshots/:snapshot/files">>({
    path: routeOf(name, "files", options),
    errorPrefix,
    isStream: true,
  });
  if (options.json) return printJson(io, listing);
  const rows = (listing.entry.type === "directory" ? listing.files : [listing.entry])
    .map((
      { name, type, size, modified_at },
    ) => [name, type, type === "file" ? formatBytes(size) : "", timeCell(modified_at)]);
  io.stdout(tableOf([["NAME", "TYPE", "SIZE", "MODIFIED"], ...rows]));
  if (listing.is_truncated) io.stderr(`Only the first ${rows.length} entries are listed. A download has all of them\n`);
}

async function download(io: Io, name: string, options: BrowseOptions & { output: string }): Promise<void> {
  const { path, output: file } = options, errorPrefix = `Cannot download from the snapshot of space "${name}"`;
  if (path === undefined) throw new CommandFailure(`${errorPrefix}: specify a file or directory with --path`, "usage");
  await saveDownload(io, {
    path: routeOf(name, "download", options),
    file,
    errorPrefix,
    done: `Downloaded ${printable(path)}`,
  });
}

function routeOf(name: string, action: string, { snapshot = "latest", path = "/" }: BrowseOptions): string {
  return `${addressOf(name)}/snapshots/${encodeURIComponent(snapshot)}/${action}?${new URLSearchParams({ path })}`;
}
