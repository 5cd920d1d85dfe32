/** The live results of a rollout, a bulk stop or the recovery of a server's spaces. */
import type { Context } from "hono";
import type { Child } from "hono/jsx";
import { formatBytes } from "../../../base/mod.ts";
import { type BulkResult, hostStateOf, isUpdating, statusOf } from "../../../model/spaces/mod.ts";
import type { BulkRun, FollowedSpace, Outcome } from "../bulk_run.ts";
import { setFlash } from "../flash.ts";
import { Card } from "../parts/card.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { isPartWanted, LiveNews } from "../parts/live.tsx";
import { State } from "../parts/state.tsx";
import { Table } from "../parts/table.tsx";
import type { SignedIn, Site } from "../site.ts";
import { type SpaceView, spaceViewer } from "../space_view.ts";

const BUSY_REFRESH_MS = 1_000, IDLE_REFRESH_MS = 10_000;

const WORDS = {
  stop: { title: "Stop", busy: "Stopping", done: "Stopped" },
  update: { title: "Rollout", busy: "Updating", done: "Updated" },
  recover: { title: "Recovery", busy: "Recovering", done: "Recovered" },
} as const;

/** Remembers a run, and redirects to its results. */
export function showResults(c: Context<SignedIn>, site: Site, run: Omit<BulkRun, "userId">): Response {
  if (run.rows.length === 0) {
    setFlash(c, "No space was selected.", { problem: true });
    return c.redirect(run.up.path, 303);
  }
  const id = crypto.randomUUID();
  const { principal } = c.var;
  const rows = run.rows.map((row) => ({
    ...row,
    request: site.spaces.service.get(principal, row.space_id)?.wanted.request,
  }));
  site.bulkRuns.set(id, { ...run, rows, userId: principal.userId });
  return c.redirect(`/spaces/-/results/${id}`, 303);
}

/** Renders `/spaces/-/results/:run`. */
export async function resultsPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { principal } = c.var, run = site.bulkRuns.get(c.req.param("run") ?? "");
  if (run?.userId !== principal.userId) {
    setFlash(c, "These results are no longer available. The list shows the current status of each space.");
    return c.redirect("/spaces", 303);
  }
  const view = spaceViewer(site, principal);
  const rows = run.rows.map((row): FollowedSpace => {
    const space = site.spaces.service.get(principal, row.space_id);
    const outcome = row.result === "requested" ? outcomeOf(site, run.action, row, space && view(space)) : rejected(row);
    // A later stop or template edit must not turn a success into a failure.
    if (outcome.kind === "good") row.outcome = outcome;
    return { ...row, outcome };
  });
  const count = (...kinds: string[]) => rows.filter(({ outcome }) => kinds.includes(outcome!.kind)).length;
  const summary = [...Map.groupBy(rows, ({ outcome }) => outcome!.label.toLowerCase())]
    .map(([label, { length }]) => `${length} ${label}`).join(", ");
  const finished = rows.length - count("busy", "warn"), isFinished = finished === rows.length;
  const live = (
    <div id="results" data-live={count("busy") > 0 ? BUSY_REFRESH_MS : IDLE_REFRESH_MS} data-said={summary}>
      <Card id="progress" title={isFinished ? "Finished" : `${finished} of ${rows.length} finished`} more={summary}>
        {!isFinished && (
          <div class="body">
            <svg class="bar busy" aria-hidden="true">
              <rect width={`${Math.round(100 * finished / rows.length)}%`} />
            </svg>
            <small>The servers continue if you leave this page.</small>
            <noscript>
              <a href={c.req.path}>Reload to refresh</a>
            </noscript>
          </div>
        )}
        <ResultTable label="Results" rows={rows} />
      </Card>
    </div>
  );
  if (isPartWanted(c)) return await c.html(live);
  const title = `${WORDS[run.action].title} of ${countOf(rows.length)}`;
  const content = (
    <>
      <PageTitle title={title} up={run.up}>
        <LiveNews />
      </PageTitle>
      {live}
    </>
  );
  return await page(c, site, { title, active: "/spaces", scripts: ["live.js"] }, content);
}

function rejected({ result, reason }: BulkResult): Outcome {
  return result === "failed" ? { kind: "bad", label: "Failed", reason } : { kind: "off", label: "Skipped", reason };
}

function outcomeOf(site: Site, action: BulkRun["action"], row: FollowedSpace, view: SpaceView | undefined): Outcome {
  const failed = (reason: string): Outcome => ({ kind: "bad", label: "Failed", reason });
  if (view === undefined) return row.outcome ?? failed("The space was deleted");
  const { space, derived } = view, status = statusOf(space);
  // A container that crashes within its first minute is rolled back after it was reported as updated.
  const { state } = space;
  if (action === "update" && state?.update_failed && state.request === row.request) return failed(state.update_failed);
  if (row.outcome) return row.outcome;
  if (isWorking(action, view)) {
    return hostStateOf(site.node, space) === "reachable"
      ? { kind: "busy", label: WORDS[action].busy, reason: pullText(view) ?? derived.reason }
      : { kind: "warn", label: "Waiting", reason: `Continues when ${view.server.name} is reachable again` };
  }
  const reason = {
    stop: () => status !== "stopped" && "The space was started again",
    update: () => whyNotUpdated(row, view),
    recover: () => derived.code === "failed" && (derived.reason || derived.label),
  }[action]();
  return reason ? failed(reason) : { kind: "good", label: WORDS[action].done };
}

function pullText({ progress }: SpaceView): string | undefined {
  if (!progress?.totalBytes) return undefined;
  return `Pulling the image: ${formatBytes(progress.doneBytes)} of ${formatBytes(progress.totalBytes)}`;
}

function isWorking(action: BulkRun["action"], { space, derived }: SpaceView): boolean {
  if (action === "stop") return statusOf(space) === "stopping";
  return statusOf(space) === "starting" ||
    (action === "update" ? isUpdating(space) : ["recovering", "waiting"].includes(derived.code));
}

function whyNotUpdated({ state: before }: BulkResult, { space, derived, isOutdated }: SpaceView): string | false {
  if (statusOf(space) === "failed" && before !== "failed") return derived.reason || "The space failed to start";
  return isOutdated &&
    "The space is still outdated: another request replaced the update, or its template changed again";
}

/** Lists spaces with their outcome, or else with the reason why their request was not made. */
export function ResultTable({ label, rows }: { label: string; rows: readonly FollowedSpace[] }): Child {
  return (
    <Table<FollowedSpace & Outcome>
      label={label}
      rows={rows.map((row) => ({ ...row, reason: "", ...row.outcome ?? rejected(row) }))}
      columns={[
        {
          label: "Space",
          cell: ({ space_id, name, username }) => username ? <a href={`/spaces/${space_id}`}>{name}</a> : name,
        },
        { label: "Owner", value: ({ username }) => username },
        { label: "Result", cell: ({ kind, label }) => <State kind={kind} label={label} /> },
        { label: "Details", value: ({ reason }) => reason || "–", breakable: true },
      ]}
    />
  );
}

/** Formats a number of spaces, as in "1 space". */
export function countOf(spaces: number): string {
  return spaces === 1 ? "1 space" : `${spaces} spaces`;
}
