import { resolve } from "node:path";
import { Command, Option } from "commander";
import type { RestoreNote, RestoreOptions, RestoreReport } from "../../ops/backup/mod.ts";
import { printable } from "../../base/mod.ts";
import { CommandFailure, readable } from "../failure.ts";
import { generateKey } from "../server/genkey.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { readServerConfig } from "../settings.ts";
import { tableOf } from "../io/table.ts";
import { VERSION } from "../version.ts";

const HELP = `
The data directory must be empty. A failed restore changes nothing.
knot's own backups require --replace or --new-cluster. Backups of upstream knot require neither, and need
server.encrypt set to upstream's key.

Examples:
  knot admin restore knot.backup --replace
  knot admin restore knot.backup.age --identity key.txt --new-cluster --dry-run
  knot admin restore upstream.json --data-dir /var/lib/knot`;

const HEADINGS: Readonly<Record<RestoreNote["kind"], string>> = {
  renamed: "Renamed",
  changed: "Changed",
  skipped: "Skipped",
  warning: "Warnings",
};

interface Flags {
  readonly replace?: true;
  readonly newCluster?: true;
  readonly adoptWorkloads?: true;
  readonly dryRun?: true;
  readonly identity?: string;
  readonly encryptKey?: string;
  readonly json?: true;
}

/** `knot admin restore FILE`: restores a backup, or imports one of upstream knot. */
export function adminRestoreCommand(io: Io): Command {
  const command = new Command("restore")
    .description("restore a backup, or import one of upstream knot, into an empty data directory")
    .argument("<FILE>", "backup file, or upstream's backup directory")
    .addOption(new Option("--replace", "keep the identity of the server that wrote the backup").conflicts("newCluster"))
    .option("--new-cluster", "renew cluster ID and keys, and drop members and sessions: for a rollback or rehearsal")
    .addOption(
      new Option(
        "--adopt-workloads",
        "with --new-cluster, take over the spaces on Nomad and Kubernetes: for a rollback",
      )
        .conflicts("replace"),
    )
    .option("--dry-run", "verify the backup and print the report without writing anything")
    .option("-i, --identity <FILE>", "age identity file that decrypts the backup")
    .option(
      "-e, --encrypt-key <KEY>",
      "passphrase of the backup, or key of an upstream backup [KNOT_BACKUP_ENCRYPT_KEY]",
    )
    .option("--json", "print the report as JSON")
    .addHelpText("after", HELP);
  return command.action(async (file: string, flags: Flags) => {
    const { server } = readServerConfig(command, io).config;
    const { dryRun = false, identity } = flags;
    const { restoreBackupAt } = await import("../../ops/backup/mod.ts");
    let report: RestoreReport;
    try {
      if (io.stdoutIsTerminal) io.stderr(`${dryRun ? "Verifying" : "Restoring"} "${file}"…\n`);
      report = await restoreBackupAt(resolve(io.cwd, file), {
        server,
        version: VERSION,
        mode: restoreMode(flags),
        dryRun,
        passphrase: flags.encryptKey ?? io.env.KNOT_BACKUP_ENCRYPT_KEY,
        identityFile: identity && io.readFile(resolve(io.cwd, identity)),
      });
    } catch (cause) {
      throw new CommandFailure(`Cannot restore "${file}": ${readable(cause)}`, "failed", { cause });
    }
    if (flags.json) return printJson(io, { ...report, data_dir: server.dataDir, dry_run: dryRun });
    io.stdout(formatReport(report));
    io.stdout(
      dryRun
        ? "\nDry run: the backup is valid. Nothing was written.\n"
        : `\nRestored to "${server.dataDir}". Volume contents are not part of a backup. You can start the server now.\n`,
    );
  });
}

function restoreMode({ replace, newCluster, adoptWorkloads }: Flags): RestoreOptions["mode"] {
  if (replace) return { kind: "replace" };
  return newCluster && { kind: "new_cluster", clusterKey: generateKey(), adoptWorkloads };
}

function formatReport({ source, counts, notes }: RestoreReport): string {
  const table = tableOf([["KIND", "COUNT"], ...Object.entries(counts).map(([kind, count]) => [kind, String(count)])]);
  const sections = Object.entries(HEADINGS).map(([kind, heading]) => {
    const lines = notes.filter((note) => note.kind === kind).map(({ message }) => `  ${printable(message)}\n`);
    return lines.length === 0 ? "" : `\n${heading}:\n${lines.join("")}`;
  });
  return `Source: ${printable(source)}\n\n${table}${sections.join("")}`;
}
