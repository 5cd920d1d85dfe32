import { Command } from "commander";
import { printable } from "../../base/mod.ts";
import {
  describeDependents,
  type FieldDifference,
  type HistoryEvent,
  type RecordHistory,
  RETENTION_DAYS,
} from "../../model/history/mod.ts";
import type { ApiResponses } from "../../server/api/mod.ts";
import { hasCode, isUnknownRoute, remoteOf, type ResponseOf, type RouteCall } from "../client/remote.ts";
import { collect } from "../collect.ts";
import { CommandFailure } from "../failure.ts";
import { confirm, willAsk, yesOption } from "../io/confirm.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf, timeCell } from "../io/table.ts";
import { yamlOf } from "./edit_text.ts";
import type { Kind } from "./kinds.ts";
import { Names } from "./names.ts";
import { editable } from "./record.ts";

interface Options {
  readonly json?: true;
  readonly yes?: true;
  readonly dryRun?: true;
}

/** Creates the commands `history`, `revert`, `review`, `deleted` and `undelete` of one kind. */
export function historyCommands(io: Io, kind: Kind): Command[] {
  return [historyCommand, revertCommand, reviewCommand, deletedCommand, undeleteCommand].map((create) =>
    create(io, kind)
  );
}

/** Names the users of a record that is about to be deleted, and asks whether to go on if there are any. */
export async function confirmDeletion(
  io: Io,
  kind: Kind,
  { id, name, errorPrefix }: { id: string; name: string; errorPrefix: string },
): Promise<void> {
  const dependents = await remoteOf(io).request("GET /api/:kind/:id/dependents", {
    kind: segmentOf(kind),
    id,
    errorPrefix,
  }).then(({ dependents }) => dependents, (error) => {
    if (isUnknownRoute(error)) return undefined;
    throw error;
  });
  if (dependents?.length === 0) return;
  io.stderr(
    dependents === undefined
      ? `The server is older than knot 0.5: it cannot list what uses this ${kind.one}, and keeps no history of it.\n`
      : linesOf([`The ${kind.one} "${name}" is used by`, ...indented(describeDependents(dependents))]),
  );
  if (dependents !== undefined && kind.one === "template") return; // The server rejects its deletion, and says why.
  if (!await confirm(io, `Delete ${kind.one} "${name}"?`)) throw new CommandFailure(`The ${kind.one} was not deleted`);
}

function historyCommand(io: Io, kind: Kind): Command {
  const { command, one, example } = kind;
  return new Command("history")
    .description(`show who changed a ${one}, where, and how`)
    .argument("<NAME>", `name or ID, also of a deleted ${one}`)
    .option("--version <VERSION>", "print this version's fields as YAML")
    .option("--limit <NUMBER>", "maximum number of versions", "20")
    .option("--json", "print as JSON")
    .addHelpText(
      "after",
      `\nExamples:\n  knot ${command} history ${example.name}\n  knot ${command} history ${example.name} --version 3f9a1c`,
    )
    .action(async (name: string, { version, limit, json }: Options & { version?: string; limit: string }) => {
      const call = callFor(kind, name, `Cannot show the history of ${one} "${name}"`);
      if (version !== undefined) {
        const contents = await request(io, "GET /api/:kind/:id/history/:version", { ...call, version });
        if (json) return printJson(io, contents);
        const text = yamlOf(await editable(kind, contents.fields, new Names(remoteOf(io))));
        return io.stdout(io.stdoutIsTerminal ? text.split("\n").map(printable).join("\n") : text);
      }
      const history = await request(io, "GET /api/:kind/:id/history", { ...call, query: { limit } });
      if (json) return printJson(io, history);
      io.stdout(history.events.map((event) => linesOf(eventLines(event))).join("\n"));
      io.stderr(linesOf(historyHints(kind, history)));
    });
}

function revertCommand(io: Io, kind: Kind): Command {
  const { command, one, example } = kind;
  return new Command("revert")
    .description(`revert a ${one} to an earlier version`)
    .argument("<NAME>", "name or ID")
    .requiredOption("--version <VERSION>", `a version from knot ${command} history`)
    .option("--field <FIELD>", "revert only this field (repeatable)", collect)
    .option("--dry-run", "show the changes without applying them")
    .option("-y, --yes", "skip the confirmation, which a change of restrictions or permissions needs")
    .option("--json", "print the changes as JSON")
    .addHelpText("after", `\nExample:\n  knot ${command} revert ${example.name} --version 3f9a1c`)
    .action(async (name: string, options: Options & { version: string; field?: string[] }) => {
      const { version, field: fields, dryRun, yes, json } = options;
      const errorPrefix = `Cannot revert ${one} "${name}"`;
      const route = "POST /api/:kind/:id/revert", call = callFor(kind, name, errorPrefix);
      const plan = await request(io, route, { ...call, json: { version, fields, dry_run: true } });
      const access = plan.changes.filter(({ affects_access }) => affects_access).map(({ label }) => label);
      previewWriter(io, options)(linesOf([...plan.changes.flatMap(changeLines), ...plan.notes]));
      if (!dryRun && !yes && access.length > 0) {
        const warning = `This changes restrictions or permissions (${access.join(", ")})`;
        if (!io.stdinIsTerminal) throw new CommandFailure(`${errorPrefix}: ${warning}. Add --yes`, "usage");
        if (!await confirm(io, `${warning}. Revert?`)) throw new CommandFailure(`The ${one} was not reverted`);
      }
      if (!dryRun) {
        const body = { version: plan.target.version, fields, current_version: plan.current_version };
        await remoteOf(io).request(route, { ...call, id: plan.id, json: body });
      }
      if (json) return printJson(io, plan);
      const result = plan.changes.length === 0 ? "Nothing to change: " : dryRun ? "Would revert " : "Reverted ";
      const relation = plan.changes.length === 0 ? "already matches" : "to";
      io.stdout(linesOf([`${result}${one} "${plan.name}" ${relation} version ${plan.target.version}`]));
    });
}

function reviewCommand(io: Io, kind: Kind): Command {
  const { command, one, example } = kind;
  return new Command("review")
    .description(`accept that edits of a ${one} lost a merge, and clear its flag`)
    .argument("<NAME>", "name or ID")
    .option("--json", "print the number of edits as JSON")
    .addHelpText("after", `\nExample:\n  knot ${command} review ${example.name}`)
    .action(async (name: string, { json }: Options) => {
      const call = callFor(kind, name, `Cannot review ${one} "${name}"`);
      const result = await request(io, "POST /api/:kind/:id/review", { ...call, json: {} });
      if (json) return printJson(io, result);
      const edits = result.reviewed === 1 ? "1 lost edit" : `${result.reviewed} lost edits`;
      io.stdout(linesOf([`Marked ${edits} of ${one} "${name}" as reviewed`]));
    });
}

function deletedCommand(io: Io, kind: Kind): Command {
  const { command } = kind;
  return new Command("deleted")
    .description(`list the deleted ${command} that can be undeleted`)
    .option("--json", "print as a JSON array")
    .addHelpText("after", `\nExample:\n  knot ${command} deleted`)
    .action(async ({ json }: Options) => {
      const { items } = await request(io, "GET /api/deleted/:kind", {
        kind: segmentOf(kind),
        errorPrefix: `Cannot list deleted ${command}`,
      });
      if (json) return printJson(io, items);
      if (items.length === 0) return io.stderr(`No ${command} to undelete. They are kept for ${RETENTION_DAYS} days\n`);
      const rows = items.map(({ name, at, author, server, id }) => [name, timeCell(at), author ?? "-", server, id]);
      io.stdout(tableOf([["NAME", "DELETED", "BY", "SERVER", "ID"], ...rows], { columns: io.columns }));
    });
}

function undeleteCommand(io: Io, kind: Kind): Command {
  const { command, one, example } = kind;
  return new Command("undelete")
    .description(`bring back a deleted ${one}`)
    .argument("<NAME>", "ID, or name for the one that was deleted last")
    .option("--name <NAME>", "a new name, if the old one is taken")
    .option("--dry-run", "show the effects without applying them")
    .addOption(yesOption())
    .option("--json", "print the effects as JSON")
    .addHelpText("after", `\nExample:\n  knot ${command} undelete ${example.name}`)
    .action(async (idOrName: string, options: Options & { name?: string }) => {
      const { name, dryRun, json } = options;
      const route = "POST /api/:kind/:id/undelete";
      const call = {
        ...callFor(kind, idOrName, `Cannot undelete ${one} "${idOrName}"`),
        notFoundHint: `See knot ${command} deleted`,
      };
      let plan = await request(io, route, { ...call, json: { name, dry_run: true } });
      const relinked = describeDependents(plan.relinked, Infinity);
      const regain = relinked.length > 0 ? [`These get the ${one} back:`, ...indented(relinked)] : [];
      previewWriter(io, options)(linesOf([...plan.access.flatMap(changeLines), ...regain]));
      io.stderr(linesOf(plan.warnings.map((warning) => `Warning: ${warning}`)));
      const asks = regain.length + plan.warnings.length > 0 && !dryRun && willAsk(io, options);
      if (asks && !await confirm(io, `Undelete ${one} "${plan.name}"?`)) {
        throw new CommandFailure(`The ${one} was not undeleted`);
      }
      if (!dryRun) {
        plan = await remoteOf(io).request(route, { ...call, id: plan.deleted_id, json: { name } }).catch((error) => {
          throw hasCode(error, "name_taken")
            ? new CommandFailure(`${error.message}. Choose another with --name`)
            : error;
        });
      }
      if (json) return printJson(io, plan);
      const result = plan.exists && regain.length === 0
        ? "Already undeleted:"
        : dryRun
        ? "Would undelete"
        : "Undeleted";
      io.stdout(linesOf([`${result} ${one} "${plan.name}", with the new ID ${plan.id}`]));
    });
}

/** Returns where to print the effects of a change. With `--json`, they are only printed to explain a prompt. */
function previewWriter(io: Io, options: Options): (text: string) => void {
  return !options.json ? io.stdout : willAsk(io, options) ? io.stderr : () => {};
}

/** Returns a kind's segment in the paths of the API, such as `groups`. */
function segmentOf({ path }: Kind): string {
  return path.slice("/api/".length);
}

/** Returns the options that the requests about one record share. */
function callFor(kind: Kind, id: string, errorPrefix: string) {
  const notFoundHint = `See knot ${kind.command} list and knot ${kind.command} deleted`;
  return { kind: segmentOf(kind), id, errorPrefix, notFoundHint };
}

/** Calls a route of the history, and warns of the servers whose versions are missing from the response. */
async function request<Name extends keyof ApiResponses>(
  io: Io,
  name: Name,
  call: RouteCall<Name>,
): Promise<ResponseOf<Name>> {
  const body = await remoteOf(io).request(name, call).catch((error) => {
    if (!isUnknownRoute(error)) throw error;
    throw new CommandFailure(`${call.errorPrefix}: the server keeps no history. Connect to one with knot 0.5 or later`);
  });
  const { missing_servers: missing = [] } = body as Partial<RecordHistory>;
  io.stderr(linesOf(missing.map(({ server, reason }) => `Warning: versions from ${server} are missing. ${reason}`)));
  return body;
}

function eventLines({ event, version, previous_version, at, author, server, ...rest }: HistoryEvent): string[] {
  const marks = [
    rest.is_current && "current",
    rest.lost_fields.length > 0 && `lost a merge: ${rest.lost_fields.join(", ")}`,
  ];
  const heading = [
    version ?? "-".repeat(previous_version?.length ?? 1),
    timeCell(at),
    `${event}${author === null ? "" : ` by ${author}`} on ${server}`,
    ...marks.flatMap((mark) => mark ? `(${mark})` : []),
  ];
  const isOldest = previous_version === null && event === "edited";
  return [
    heading.join("  "),
    ...indented(isOldest ? ["Earlier versions are not kept"] : rest.changes.flatMap(changeLines)),
  ];
}

function changeLines({ field, summary, diff }: FieldDifference): string[] {
  return [`${field}: ${summary}`, ...indented(diff?.replaceAll("\t", "    ").split("\n") ?? [])];
}

/** Says what to do about older versions, a deletion and lost edits. */
function historyHints({ command }: Kind, { id, is_deleted, count, events, lost_edits }: RecordHistory): string[] {
  const omitted = count - events.filter(({ version }) => version !== null).length;
  const lost = lost_edits.flatMap(({ version, fields, author, server }) => [
    `An edit of ${fields.join(", ")} by ${author ?? "an unknown user"} on ${server} lost a merge.`,
    version === null
      ? "  No server that responded has its contents."
      : `  Reapply it: knot ${command} revert ${id} --version ${version} --field ${fields.join(" --field ")}`,
  ]);
  return [
    ...omitted > 0 ? [`Show all ${count} versions with --limit ${count}`] : [],
    ...is_deleted ? [`Bring it back: knot ${command} undelete ${id}`] : [],
    ...lost.length > 0 ? [...lost, `  Or keep the current version: knot ${command} review ${id}`] : [],
  ];
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}

function linesOf(lines: readonly string[]): string {
  return lines.map((line) => `${printable(line)}\n`).join("");
}
