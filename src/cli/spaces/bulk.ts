/** `knot spaces stop` and `knot spaces update` for many spaces: preview, confirmation, requests and results. */
import type { Command } from "commander";
import { printable } from "../../base/mod.ts";
import { type Fields, isUnknownRoute, type Remote, remoteOf, type ResponseOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import { confirm } from "../io/confirm.ts";
import type { Io } from "../io/io.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf } from "../io/table.ts";
import { addFilterOptions, filterOf, type FilterOptions } from "./filters.ts";
import { confirmAction, type ListedSpace, qualifiedNameOf, WAIT_MS_MAX } from "./space.ts";
import { poll } from "./progress.ts";

/** Small enough for a response within the request timeout, even on a slow disk. */
const REQUEST_SPACES_MAX = 200;
/** Each poll lists all matching spaces. */
const POLL_MS = 2_000;
/** Time between reports of a delay, such as a pull that is being retried. */
const DELAY_REPORT_MS = 30_000;

const ACTIONS = {
  stop: { verb: "Stop", done: "stopped", warning: "On Nomad and Kubernetes, files outside volumes are discarded." },
  update: {
    verb: "Update",
    done: "updated",
    warning: "Files outside volumes are discarded. Running spaces restart, and stopped ones stay stopped.",
  },
} as const;

type BulkAction = keyof typeof ACTIONS;

/** The options of a bulk action. */
export interface BulkOptions extends FilterOptions {
  readonly dryRun?: true;
  readonly force?: true;
  readonly keepState?: true;
  readonly yes?: true;
  readonly json?: true;
  readonly wait: boolean;
}

/** One space's entry in the API's response. Waiting turns `requested` into `stopped`, `updated` or `failed`. */
type Result = Omit<ResponseOf<"POST /api/spaces/bulk">["results"][number], "result"> & { readonly result: string };

/** Adds the options with which a command acts on many spaces. */
export function addBulkOptions(command: Command, action: BulkAction): Command {
  addFilterOptions(command)
    .option("--user <NAME>", "only this user's spaces; by default, filters match all spaces that you manage")
    .option("--all-users", "all spaces that you manage");
  if (action === "update") {
    command.option("--keep-state", "leave a single stopped space stopped, as filters and several names do")
      .option("--force", "also update spaces that are not outdated");
  }
  const example = action === "stop" ? "--unused-for 2w" : "--template Debian";
  return command
    .option("--dry-run", "list what would happen, and change nothing")
    .option("-y, --yes", "skip the confirmation; for filters or several names, required without a terminal")
    .option("--json", "print the result for each space as JSON")
    .addHelpText(
      "after",
      `\nExamples:\n  knot spaces ${action} web-shop\n  knot spaces ${action} ${example} --dry-run`,
    );
}

/** Checks whether a command line is more than the form for one space, which starts what it updates. */
export function isBulk(names: readonly string[], { wait: _wait, yes: _yes, ...options }: BulkOptions): boolean {
  return names.length !== 1 || Object.keys(options).length > 0;
}

/** Acts on the named or matching spaces after confirmation. Fails, after printing all results, if any space fails. */
export async function runBulk(
  io: Io,
  action: BulkAction,
  names: readonly string[],
  options: BulkOptions,
): Promise<void> {
  const selection = selectionOf(action, names, options);
  const remote = remoteOf(io), { force = false } = options, { done } = ACTIONS[action];
  let results = await send(remote, { action, force, ...selection, dry_run: true });
  const planned = results.filter(({ result }) => result === "planned");
  if (!options.dryRun && planned.length > 0) {
    if (names.length === 1) await confirmAction(io, action, names[0], options);
    else if (!options.yes) await askToProceed(io, action, planned);
    // By ID, so that only the confirmed spaces are affected.
    for (let start = 0; start < planned.length; start += REQUEST_SPACES_MAX) {
      const space_ids = planned.slice(start, start + REQUEST_SPACES_MAX).map(({ space_id }) => space_id);
      const sent = new Map((await send(remote, { action, force, space_ids })).map((one) => [one.space_id, one]));
      results = results.map((one) => sent.get(one.space_id) ?? one);
    }
    if (options.wait) results = await awaitResults(io, remote, action, results);
  }
  if (options.json) printJson(io, results);
  else io.stdout(results.length === 0 ? "No spaces match\n" : `${resultTable(results)}${summaryOf(results)}\n`);
  if (options.dryRun) return io.stderr(planned.length > 0 ? `${ACTIONS[action].warning}\nNothing was changed.\n` : "");
  const failures = results.filter(({ result }) => result === "failed").length;
  if (failures > 0) throw new CommandFailure(`${countOf(failures)} could not be ${done}`);
}

function selectionOf(action: BulkAction, names: readonly string[], options: BulkOptions): object {
  const { user, allUsers } = options;
  const filter = { ...filterOf(options), ...user !== undefined && { user }, ...allUsers && { all_users: true } };
  if (names.length > 0 === Object.keys(filter).length > 0) {
    throw new CommandFailure(`Cannot ${action} spaces: give either names or filters such as --template`, "usage");
  }
  return names.length > 0 ? { space_ids: names } : { filter };
}

async function send(remote: Remote, json: { readonly action: BulkAction } & Fields): Promise<Result[]> {
  const errorPrefix = `Cannot ${json.action} spaces`;
  try {
    return (await remote.request("POST /api/spaces/bulk", { json, errorPrefix }))
      .results;
  } catch (error) {
    if (!isUnknownRoute(error)) throw error;
    throw new CommandFailure(`${errorPrefix}: the server needs knot 0.4 or later to ${json.action} several spaces`);
  }
}

async function askToProceed(io: Io, action: BulkAction, planned: readonly Result[]): Promise<void> {
  const { verb, warning } = ACTIONS[action];
  const rows = planned.map(({ name, username, state }) => [name, username || "deleted user", state]);
  io.stderr(`${tableOf([["NAME", "OWNER", "STATE"], ...rows])}${warning}\n`);
  if (!io.stdinIsTerminal) {
    throw new CommandFailure(
      `Cannot ${action} ${countOf(planned.length)}: confirmation is required. Add --yes`,
      "usage",
    );
  }
  if (!await confirm(io, `${verb} ${countOf(planned.length)}?`)) throw new CommandFailure("Nothing was changed");
}

/** Polls until each requested space has finished or failed. Those on an unreachable host stay `requested`. */
async function awaitResults(io: Io, remote: Remote, action: BulkAction, sent: readonly Result[]): Promise<Result[]> {
  const results = [...sent], pending = new Set([...results.keys()].filter((at) => results[at].result === "requested"));
  const total = pending.size;
  const call = { query: { all_zones: "true" }, errorPrefix: "Cannot follow the requests, which continue" };
  let reportedMs = io.nowMs();
  if (total === 0) return results;
  for await (
    const list of poll(io, () => remote.request("GET /api/spaces", call), {
      intervalMs: POLL_MS,
      timeoutMs: WAIT_MS_MAX,
      interruptNote: "The requests were sent, and continue. They cannot be cancelled. Check them with knot spaces list",
    })
  ) {
    const spaces = new Map(list.spaces.map((space) => [space.space_id, space])), before = pending.size;
    for (const at of pending) {
      const outcome = outcomeOf(action, results[at], spaces.get(results[at].space_id));
      if (outcome === undefined) continue;
      results[at] = { ...results[at], ...outcome };
      pending.delete(at);
    }
    if (io.stdoutIsTerminal && pending.size < before) io.stderr(`${total - pending.size} of ${total} finished …\n`);
    if (pending.size === 0) break;
    const delayed = [...pending].map((at) => spaces.get(results[at].space_id)).find((space) => space?.reason);
    if (delayed === undefined || io.nowMs() - reportedMs < DELAY_REPORT_MS) continue;
    io.stderr(`Waiting for ${countOf(pending.size)}. ${printable(`${qualifiedNameOf(delayed)}: ${delayed.reason}`)}\n`);
    reportedMs = io.nowMs();
  }
  for (const at of pending) results[at] = { ...results[at], result: "failed", reason: "Not finished after an hour" };
  return results;
}

/** Returns undefined while the space's host is working on the request. */
function outcomeOf(
  action: BulkAction,
  { state: before }: Result,
  space: ListedSpace | undefined,
): Pick<Result, "result" | "reason"> | undefined {
  const failed = (reason: string) => ({ result: "failed", reason });
  if (space === undefined) return failed("The space was deleted");
  if (space.state === "waiting") return { result: "requested", reason: "Continues when the space's server is back" };
  if (action === "stop") {
    if (space.state === "stopping") return undefined;
    return space.state === "stopped" ? { result: "stopped", reason: "" } : failed("The space was started again");
  }
  if (space.is_updating || space.state === "starting") return undefined;
  const wasActive = before === "running" || before === "starting";
  if (space.update_failed) return failed(space.update_failed);
  if (wasActive && space.state !== "running") return failed(space.reason || "The space was stopped by another request");
  return space.update_available ? failed("The space is still outdated") : { result: "updated", reason: "" };
}

/** Omits the skipped spaces, which would bury the others. The summary counts them. */
function resultTable(results: readonly Result[]): string {
  const rows = results.filter(({ result }) => result !== "skipped")
    .map(({ name, username, state, result, reason }) => [name, username || "deleted user", state, result, reason]);
  return rows.length === 0 ? "" : tableOf([["NAME", "OWNER", "STATE", "RESULT", "REASON"], ...rows]);
}

function summaryOf(results: readonly Result[]): string {
  const labelOf = ({ result, reason }: Result) => result === "skipped" ? `skipped (${reason.toLowerCase()})` : result;
  return printable([...Map.groupBy(results, labelOf)].map(([label, { length }]) => `${length} ${label}`).join(", "));
}

function countOf(spaces: number): string {
  return spaces === 1 ? "1 space" : `${spaces} spaces`;
}
