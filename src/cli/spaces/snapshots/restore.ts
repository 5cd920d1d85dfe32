import { Command, Option } from "commander";
import { printable } from "../../../base/mod.ts";
import type { RestoreReport } from "../../../runtime/snapshots/mod.ts";
import { isUnknownRoute, remoteOf } from "../../client/remote.ts";
import { CommandFailure } from "../../failure.ts";
import { confirm, yesOption } from "../../io/confirm.ts";
import type { Io } from "../../io/io.ts";
import { printJson } from "../../io/print_json.ts";
import { continuesNote, followProgress } from "../progress.ts";
import { confirmForSpace, settled } from "../space.ts";

const CONSEQUENCES = "The space's own volumes are replaced, and the current ones are kept for --undo.\n" +
  "Its container is recreated, so files outside volumes are lost.\n";

const HELP = `
Without --path: ${CONSEQUENCES}With --path: Files are overwritten in place, after a snapshot of their current contents.

Examples:
  knot spaces restore web-shop --snapshot 3fa85f64
  knot spaces restore web-shop --snapshot latest --path /home/dev/notes.txt
  knot spaces restore web-shop --undo`;

interface RestoreOptions {
  readonly snapshot?: string;
  readonly path?: string;
  readonly force?: true;
  readonly undo?: true;
  readonly status?: true;
  readonly yes?: true;
  readonly wait: boolean;
  readonly json?: true;
}

/** Creates `knot spaces restore`. */
export function restoreCommand(io: Io): Command {
  return new Command("restore")
    .description("restore a space's volumes, or one path, from a snapshot")
    .argument("<NAME>", "name or ID")
    .option("--snapshot <ID>", 'the snapshot (see knot spaces snapshots), or "latest"')
    .option("--path <PATH>", "restore only this file or directory")
    .option("--force", "restore even if the snapshot is larger than the host's free space")
    .addOption(
      new Option("--undo", "revert the last restore; repeating it reverts the undo").conflicts(["snapshot", "path"]),
    )
    .addOption(new Option("--status", "show the status of the latest restore").conflicts(["snapshot", "path", "undo"]))
    .addOption(yesOption())
    .option("--no-wait", "return once the request is recorded")
    .option("--json", "print the restore's status as JSON")
    .addHelpText("after", HELP)
    .action(async (name: string, options: RestoreOptions) => {
      const report = await (options.status ? readReport(io, name) : restore(io, name, options));
      if (options.json) return printJson(io, report);
      const hint = report.can_undo && report.phase === "done" ? `. Revert with knot spaces restore ${name} --undo` : "";
      io.stdout(`${printable(report.message)}${hint}\n`);
    });
}

async function restore(
  io: Io,
  name: string,
  { snapshot, path, force, undo, yes, wait }: RestoreOptions,
): Promise<RestoreReport> {
  const errorPrefix = `Cannot restore space "${name}"`;
  if (!undo && snapshot === undefined) {
    throw new CommandFailure(
      `${errorPrefix}: specify --snapshot ID. List the IDs with knot spaces snapshots ${name}`,
      "usage",
    );
  }
  if (!undo && path === undefined && !await lacksFiles(io, name, errorPrefix)) {
    io.stderr(CONSEQUENCES + await describeExclusions(io, name, { snapshot, errorPrefix }));
    if (!yes && io.stdinIsTerminal && !await confirm(io, `Restore space "${name}"?`)) {
      throw new CommandFailure("The space was not restored");
    }
  }
  if (undo) {
    const question =
      `Undo the last restore of space "${name}"? If that recreates its container, files outside volumes are lost.`;
    await confirmForSpace(io, { yes }, { name, errorPrefix, question });
  }
  const { restore_id } = await remoteOf(io).request(
    undo ? "POST /api/spaces/:id/restore/undo" : "POST /api/spaces/:id/restore",
    {
      id: name,
      json: { snapshot_id: snapshot, path, force },
      isStream: true, // Looking up a path in a large snapshot can outlast the usual timeout.
      errorPrefix,
    },
  );
  const report = await (wait ? awaitRestore(io, name, errorPrefix) : readReport(io, name));
  if (report.restore_id !== restore_id) {
    throw new CommandFailure(`${errorPrefix}: another request replaced the restore`);
  }
  return report;
}

/** Returns a line about the paths that a snapshot lacks because they were excluded, or "" if there are none. */
async function describeExclusions(
  io: Io,
  id: string,
  { snapshot, errorPrefix }: { snapshot?: string; errorPrefix: string },
): Promise<string> {
  const { snapshots } = await remoteOf(io).request("GET /api/spaces/:id/snapshots", { id, errorPrefix });
  const selected = snapshots.find((one) =>
    snapshot === "latest" ? one.has_space_volumes : one.snapshot_id === snapshot
  );
  const paths = selected?.excluded_paths?.join(", "); // Servers before 0.5 omit the field.
  return paths
    ? `The snapshot excludes ${printable(paths)}. In the replaced volumes, those paths will be missing.\n`
    : "";
}

/** Checks whether a space is a fork or recovered space that never received its files, and so has nothing to lose. */
async function lacksFiles(io: Io, id: string, errorPrefix: string): Promise<boolean> {
  const { operations } = await remoteOf(io).request("GET /api/spaces/:id/operations", { id, errorPrefix })
    .catch((error) => isUnknownRoute(error) ? { operations: [] } : Promise.reject(error));
  return operations.some(({ kind, phase }) => (kind === "fork" || kind === "recovery") && phase !== "done");
}

/** Shows progress until a space has its files and, if it is meant to run, until it runs. Throws if either fails. */
async function awaitRestore(io: Io, name: string, errorPrefix: string): Promise<RestoreReport> {
  const remote = remoteOf(io);
  const report = await followProgress(io, () => readReport(io, name), continuesNote("restore of the files", name));
  if (report.phase === "failed") throw new CommandFailure(printable(`${errorPrefix}: ${report.reason}`));
  const space = await remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
  if (space.state === "starting") {
    await settled(remote, io, {
      name,
      errorPrefix: `Space "${space.name}" has its files, but cannot start`,
      state: "running",
    });
  }
  return report;
}

/** Like {@link awaitRestore} for a fork or recovered space, which exists even if its restore fails. */
export async function awaitSeed(io: Io, { id, name }: { id: string; name: string }): Promise<void> {
  const { reason } = await awaitRestore(
    io,
    id,
    `Space "${name}" was created without files (delete it, or fill it from a snapshot with knot spaces restore)`,
  );
  if (reason) io.stderr(`Warning: ${printable(reason)}\n`);
}

function readReport(io: Io, name: string): Promise<RestoreReport> {
  return remoteOf(io).request("GET /api/spaces/:id/restore", {
    id: name,
    errorPrefix: `Cannot get the restore status of space "${name}"`,
  });
}
