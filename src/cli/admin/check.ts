import { Command } from "commander";
import type { SecretCount, StoreCheck } from "../../ops/admin/mod.ts";
import { type AdminConnector, noData, type OfflineCheck } from "./connection.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { readServerConfig } from "../settings.ts";
import { tableOf } from "../io/table.ts";
import { type JsonOption, jsonOption, printJson } from "../io/print_json.ts";

/** Prefix of the rows that hold the server's identity. */
const OWN_ROWS = "meta/";

/** `knot admin check`: verifies the database, read-only. Exits with 1 if it finds problems. */
export function adminCheckCommand(io: Io, connector: AdminConnector): Command {
  const command = new Command("check")
    .description("check the database for corruption without modifying it")
    .addOption(jsonOption())
    .addHelpText(
      "after",
      "\n" +
        "Verifies every row, and counts the secrets that each key protects. If the server is stopped, also checks the\n" +
        "integrity of the database file.\n" +
        "Exits with 0 if no problems are found, otherwise 1.\n\n" +
        "Examples:\n" +
        "  knot admin check\n" +
        "  knot admin check --data-dir /var/lib/knot",
    );
  return command.action(async ({ json }: JsonOption) => {
    const { config } = readServerConfig(command, io);
    const { dataDir } = config.server;
    await using connection = await connector.connect(dataDir);
    if (connection === undefined) {
      if (!await connector.hasData(dataDir)) throw noData(dataDir);
      const hasKeys = config.server.encrypt !== ""; // With --data-dir alone, the server's keys are unknown.
      return report(io, await connector.checkOffline(config), { dataDir, running: false, hasKeys, json });
    }
    const outcome = await connection.admin.checkDatabase();
    if (outcome.kind === "failed") throw new CommandFailure(`Cannot check the database: ${outcome.reason}`);
    report(io, { faults: [], check: outcome.check }, { dataDir, running: true, hasKeys: true, json });
  });
}

/** Prints row counts, and throws a `CommandFailure` if there are problems. */
function report(
  io: Io,
  { faults, check }: OfflineCheck,
  { dataDir, running, hasKeys, json }: { dataDir: string; running: boolean; hasKeys: boolean } & JsonOption,
): void {
  const print = json ? () => {} : io.stdout;
  if (check !== undefined) print(countsOf(check));
  const secrets = check?.secrets ?? [];
  if (secrets.length > 0) print(`\n${secretsTable(secrets)}\n`);
  const lines = [
    ...faults.map((fault) => `The database file is corrupt: ${fault}`),
    ...check?.problems.map(({ row, reason }) => `Cannot read row "${row}": ${reason}`) ?? [],
  ];
  const unlisted = (check?.problemCount ?? 0) - (check?.problems.length ?? 0);
  if (unlisted > 0) lines.push(`${unlisted} more rows cannot be read`);
  const unreadable = secrets.reduce((sum, count) => sum + count.unreadable, 0);
  if (json) {
    printJson(io, {
      ok: lines.length === 0 && !(unreadable > 0 && hasKeys),
      file_checked: !running,
      rows: check?.counts ?? null,
      problems: lines,
      quarantined_rows: check?.setAsideCount ?? 0,
      secrets: secrets.map(({ byKey, ...counts }) => ({ ...counts, by_key: byKey })),
    });
  }
  if (lines.length > 0) throw new CommandFailure([...lines, remedyFor(faults, check, dataDir)]);
  if (unreadable > 0 && hasKeys) {
    throw new CommandFailure(
      `The database is intact, but server.encrypt cannot decrypt ${unreadable} of its secrets. Correct that setting, or ` +
        "add their key to server.encrypt_previous",
    );
  }
  const quarantinedCount = check?.setAsideCount ?? 0;
  if (quarantinedCount > 0) {
    print(
      `${quarantinedCount} corrupt rows were quarantined. A cluster restores their data from peers; on a standalone ` +
        "server it is lost.\n",
    );
  }
  const scope = running ? "The server is running. Stop it to also check the database file.\n" : "";
  print(`No problems found in the database in "${dataDir}".\n${scope}`);
}

function countsOf({ rows, counts }: StoreCheck): string {
  const lines = Object.entries(counts).map(([label, count]) => [label, String(count)]);
  return tableOf([["KIND", "ROWS"], ...lines, ["all", String(rows)]]);
}

/** Formats one column per key, in the order of the configuration. */
function secretsTable(secrets: readonly SecretCount[]): string {
  const keys = secrets[0].byKey.map((_, index) => index === 0 ? "ENCRYPT" : `PREVIOUS ${index}`);
  const rows = secrets.map(({ byKey, plaintext, unreadable, lost }) => [...byKey, plaintext, unreadable + lost]);
  const totals = rows.reduce((sums, row) => sums.map((sum, column) => sum + row[column]));
  return tableOf([
    ["SECRETS", ...keys, "PLAINTEXT", "UNREADABLE"],
    ...rows.map((row, index) => [secrets[index].label, ...row.map(String)]),
    ["all secrets", ...totals.map(String)],
  ]);
}

/** Returns the remedy. The server quarantines corrupt rows itself, but cannot repair its identity or the file. */
function remedyFor(faults: readonly string[], check: StoreCheck | undefined, dataDir: string): string {
  if (faults.length === 0 && !check?.problems.some(({ row }) => row.startsWith(OWN_ROWS))) {
    return "The server can still start: it quarantines corrupt records and restores them from its peers, if any. " +
      "Corrupt audit log entries are skipped";
  }
  return `Restore "${dataDir}" from a backup, or start once with "knot server --reseed" to move the file aside and ` +
    "resync from the cluster";
}
