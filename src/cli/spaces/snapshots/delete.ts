/** The options of `knot spaces snapshots` that search and delete snapshots, and that exclude paths from them. */

import { posix } from "node:path";
import { formatBytes, printable } from "../../../base/mod.ts";
import type { FoundSnapshot } from "../../../runtime/snapshots/mod.ts";
import { isUnknownRoute, remoteOf } from "../../client/remote.ts";
import { CommandFailure } from "../../failure.ts";
import { confirm } from "../../io/confirm.ts";
import type { Io } from "../../io/io.ts";
import { printJson } from "../../io/print_json.ts";
import { tableOf, timeCell } from "../../io/table.ts";

/** The parsed options. `delete` is true if no IDs follow it. */
export interface DeleteOptions {
  readonly delete?: string[] | true;
  readonly containing?: string;
  readonly exclude?: string[];
  readonly include?: string[];
  readonly exclusions?: true;
  readonly yes?: true;
  readonly json?: true;
}

/** Lists the snapshots that contain a path. Fails if a repository could not be read. */
export async function searchSnapshots(io: Io, name: string, { containing: path, json }: DeleteOptions): Promise<void> {
  const errorPrefix = `Cannot search the snapshots of space "${name}"`;
  const report = await remoteOf(io)
    .request("GET /api/spaces/:id/snapshots/search", { id: name, query: { path }, errorPrefix, isStream: true })
    .catch(explainOldServer(errorPrefix));
  printWarnings(io, report.warnings);
  if (json) printJson(io, report);
  else if (report.snapshots.length > 0) io.stdout(snapshotTable(io, report.snapshots));
  else if (report.is_complete) io.stdout(`No snapshot contains ${printable(path!)}\n`);
  if (report.is_complete) return;
  const problems = report.not_searched.map((problem) => `Not searched: ${problem}`);
  throw new CommandFailure([...problems, `Other snapshots may contain ${path}. Repeat the search`].map(printable));
}

/** Shows what a deletion selects, asks for confirmation and deletes it. Fails unless all of the data is erased. */
export async function deleteSnapshots(io: Io, name: string, options: DeleteOptions): Promise<void> {
  const { containing, yes, json } = options, errorPrefix = `Cannot delete snapshots of space "${name}"`;
  let snapshot_ids = Array.isArray(options.delete) ? options.delete : undefined;
  if ((snapshot_ids === undefined) === (containing === undefined)) {
    throw new CommandFailure(`${errorPrefix}: specify either --delete ID… or --containing PATH --delete`, "usage");
  }
  const request = (dry_run: boolean) =>
    remoteOf(io).request("POST /api/spaces/:id/snapshots/delete", {
      id: name,
      json: { snapshot_ids, containing, dry_run },
      errorPrefix,
      isStream: true, // Erasing the data of a large repository takes minutes.
    }).catch(explainOldServer(errorPrefix));
  if (!yes) {
    if (!io.stdinIsTerminal) throw new CommandFailure(`${errorPrefix}: confirm with --yes`, "usage");
    const { snapshots, warnings, not_purged } = await request(true);
    if (snapshots.length > 0) io.stderr(snapshotTable(io, snapshots));
    printWarnings(io, [...warnings, ...not_purged]);
    const question = snapshots.length > 0
      ? `Permanently delete ${count(snapshots)}, with all saved files?`
      : "No readable snapshot matches. Erase what earlier snapshots and interrupted uploads may have left?";
    if (!await confirm(io, question)) throw new CommandFailure("Nothing was deleted");
    snapshot_ids ??= snapshots.map(({ snapshot_id }) => snapshot_id); // A snapshot that was not shown stays.
  }
  if (!json) io.stderr("Deleting snapshots and erasing their data…\n");
  const report = await request(false), { snapshots, freed_bytes, not_purged } = report;
  printWarnings(io, report.warnings);
  if (json) printJson(io, report);
  if (!report.is_purged) {
    const advice = "The data may still exist. Repeat the command once the cause is fixed";
    throw new CommandFailure([...not_purged.map((problem) => `Not purged: ${problem}`), advice].map(printable));
  }
  if (json) return;
  const none = containing ? `No snapshot contains ${printable(containing)}` : "The snapshots were already deleted";
  const ids = printable(snapshots.map(({ snapshot_id }) => snapshot_id).join(", "));
  io.stdout(
    `${snapshots.length > 0 ? `Deleted ${count(snapshots)} (${ids})` : none}. Freed ${formatBytes(freed_bytes)}\n`,
  );
  if (containing) {
    io.stderr("If a space still has the file, its next snapshot saves it again. Delete it, or use --exclude\n");
  }
}

/** Adds and removes excluded paths, and prints the resulting list. */
export async function editExclusions(io: Io, name: string, options: DeleteOptions): Promise<void> {
  const { exclude = [], json } = options, remote = remoteOf(io);
  const include = options.include?.map((path) => posix.normalize(path).replace(/(.)\/$/, "$1")) ?? [];
  const isEdit = exclude.length + include.length > 0;
  const errorPrefix = `Cannot ${isEdit ? "change" : "list"} the excluded paths of space "${name}"`;
  const request = { id: name, errorPrefix };
  let { paths } = await remote.request("GET /api/spaces/:id/snapshots/exclusions", request)
    .catch(explainOldServer(errorPrefix));
  const unknown = include.find((path) => !paths.includes(path));
  if (unknown !== undefined) {
    throw new CommandFailure(
      printable(`${errorPrefix}: "${unknown}" is not among them: ${paths.join(", ") || "none"}`),
    );
  }
  if (isEdit) {
    const body = { paths: [...paths.filter((path) => !include.includes(path)), ...exclude] };
    ({ paths } = await remote.request("PUT /api/spaces/:id/snapshots/exclusions", { ...request, json: body }));
  }
  if (json) return printJson(io, { paths });
  const lines = paths.length > 0 ? paths : [`The snapshots of space "${name}" exclude nothing`];
  io.stdout(`${lines.map(printable).join("\n")}\n`);
  if (exclude.length === 0) return;
  io.stderr("No later snapshot can restore these paths. Earlier ones keep them: see --containing PATH --delete\n");
}

function snapshotTable({ columns }: Io, snapshots: readonly FoundSnapshot[]): string {
  const rows = snapshots.map(({ snapshot_id, created_at, space_name, is_space_deleted, bytes, directories }) => [
    snapshot_id,
    timeCell(created_at),
    is_space_deleted ? `${space_name} (deleted)` : space_name || "(shared volumes only)",
    formatBytes(bytes),
    directories.join(" "),
  ]);
  return tableOf([["ID", "TAKEN", "SPACE", "SIZE", "DIRECTORIES"], ...rows], { columns });
}

function count({ length }: readonly FoundSnapshot[]): string {
  return length === 1 ? "1 snapshot" : `${length} snapshots`;
}

function printWarnings(io: Io, warnings: readonly string[]): void {
  for (const warning of warnings) io.stderr(`Warning: ${printable(warning)}\n`);
}

function explainOldServer(errorPrefix: string): (error: unknown) => never {
  return (error) => {
    throw isUnknownRoute(error) ? new CommandFailure(`${errorPrefix}: the server needs knot 0.5 or later`) : error;
  };
}
