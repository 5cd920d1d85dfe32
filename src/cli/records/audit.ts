import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { describeChanges } from "../../model/accounts/mod.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { type Fields, remoteAt, remoteOf } from "../client/remote.ts";
import { formerFlag } from "../former_flag.ts";

const COLUMNS = ["when", "actor", "event", "details", "zone"] as const;

interface AuditOptions {
  readonly text?: string;
  readonly user?: string;
  readonly event?: string;
  readonly since?: string;
  readonly until?: string;
  readonly limit: string;
  readonly allServers?: true;
  readonly json?: true;
}

/** Creates `knot audit`. */
export function auditCommand(io: Io): Command {
  return new Command("audit")
    .description("show the audit log of the connected server, newest first")
    .option("--all-servers", "merge the logs of all reachable servers")
    .option("--text <TEXT>", "only entries that contain this text")
    .option("--user <NAME>", "only this user's actions")
    .option("--event <EVENT>", 'only this event, such as "Group Update"')
    .option("--since <TIME>", "not before this time, such as 2027-01-31 or 2027-01-31T12:00:00Z")
    .option("--until <TIME>", "not after this time")
    .addOption(formerFlag("--actor <NAME>", "user"))
    .addOption(formerFlag("--from <TIME>", "since"))
    .addOption(formerFlag("--to <TIME>", "until"))
    .option("--limit <NUMBER>", "maximum number of entries, up to 1000", "100")
    .option("--json", "print as a JSON array")
    .addHelpText(
      "after",
      '\nExamples:\n  knot audit --all-servers --user ann\n  knot audit --event "Login Failed" --since 2027-01-31 --json',
    )
    .action(
      async ({ text = "", user = "", event = "", since = "", until = "", limit, allServers, json }: AuditOptions) => {
        if (!/^\d+$/.test(limit)) {
          throw new CommandFailure(
            `Cannot show the audit log: --limit must be a whole number, not "${limit}"`,
            "usage",
          );
        }
        const query = {
          q: text,
          actor: user,
          event,
          from: since,
          to: until,
          "max-items": limit,
          scope: allServers && "cluster",
        };
        const remote = allServers ? remoteOf(io) : await remoteAt(io);
        const { items, missing_servers } = await remote
          .request("GET /api/audit-logs", { query, errorPrefix: "Cannot show the audit log" });
        if (allServers && !missing_servers) {
          io.stderr("Warning: the server is older than knot 0.3 and returns only its own entries\n");
        }
        for (const { server, reason } of missing_servers ?? []) {
          io.stderr(`${printable(`Warning: entries from ${server} are missing: ${reason}`)}\n`);
        }
        if (json) return printJson(io, items);
        const columns = allServers ? [...COLUMNS, "server"] : COLUMNS;
        const rows = items.map(withChanges).map((item) => columns.map((name) => timeCell(String(item[name] ?? ""))));
        io.stdout(tableOf([columns.map((name) => name.toUpperCase()), ...rows], { columns: io.columns }));
      },
    );
}

/**
 * Appends the old and new values of an edit, or the address of a sign-in, to an entry's details. `--json` also has the
 * values of creations and deletions.
 */
function withChanges(item: Fields): Fields {
  const properties = Object(item.properties), changes = properties.changed ? describeChanges(properties) : [];
  const hasUnnamedAddress = properties.ip && !String(item.details).includes(properties.ip);
  const text = changes.join("; ") || properties.changed || (hasUnnamedAddress && `from ${properties.ip}`);
  return text ? { ...item, details: `${item.details} (${text})` } : item;
}
