import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { formatBytes } from "../../../../base/mod.ts";
import {
  isOngoing,
  type OperationReport,
  pendingSeedOf,
  type Space,
  volumeLossOf,
} from "../../../../model/spaces/mod.ts";
import { isRecoverable, type SnapshotInfo } from "../../../../runtime/snapshots/mod.ts";
import { asSentence } from "../../form_errors.ts";
import { page, PageTitle } from "../../parts/layout.tsx";
import { isPartWanted, LiveNews } from "../../parts/live.tsx";
import { Moment } from "../../parts/moment.tsx";
import { MenuLink, MoreMenu } from "../../parts/more_menu.tsx";
import { OperationNotice } from "../../parts/operation_notice.tsx";
import { LastSaved, snapshotsPath } from "../../parts/space_snapshots.tsx";
import type { SignedIn, Site } from "../../site.ts";
import { isForkable, type SpaceView } from "../../space_view.ts";
import { nameSnapshot, type TimeFormat, timeFormatFor } from "./times.ts";

const ACTIVE_REFRESH_MS = 1_000;
const IDLE_REFRESH_MS = 60_000;
const TRIGGERS: Readonly<Record<string, string>> = {
  request: "On request",
  stop: "After a stop",
  schedule: "Scheduled",
  restore: "Before a restore",
};

/** Renders a space's snapshots, with the progress of a snapshot or restore. */
export async function snapshotsPage(c: Context<SignedIn>, site: Site, view: SpaceView): Promise<Response> {
  const { browser, status } = site.spaces.snapshots,
    { space, snapshots: summary } = view,
    base = `/spaces/${space.space_id}`;
  const [{ snapshots, warnings }, operations] = await Promise.all([
    browser.list(c.var.principal, space),
    site.spaces.operations.report(space),
  ]);
  const saving = operations.find(({ kind }) => kind === "snapshot");
  const restoring = operations.find(({ kind }) => kind === "restore" || kind === "fork" || kind === "recovery");
  const nowMs = site.clock.wallMs(), isBusy = operations.some(isOngoing);
  const canRestore = view.server.reach === "reached" && !view.conflictWith("restore");
  const canSave = canRestore && space.state?.has_started && status.isEnabled(space);
  const formatTime = timeFormatFor(site, c.var.principal);
  const canUndo = canRestore && (await status.restoreReport(space))?.can_undo;
  const live = (
    <div
      id="snapshots"
      class="stack"
      data-live={isBusy ? ACTIVE_REFRESH_MS : IDLE_REFRESH_MS}
      data-said={saving && `Snapshot: ${saving.phase}`}
    >
      <form method="post" class="row" action={snapshotsPath(space)}>
        <p class="grow lead">
          <LastSaved view={view} nowMs={nowMs} />
          {space.snapshot_excludes?.length ? <small>{`Not saved: ${space.snapshot_excludes.join(", ")}`}</small> : null}
        </p>
        {isRecoverable(site.node, space) && snapshots.length > 0 && (
          <a class="button primary" href={`${base}/recover`}>Recover…</a>
        )}
        {view.can("history_files") && <a class="button" href={`${base}/snapshots/search`}>Find a path…</a>}
        <a class="button" href={`${base}/snapshots/exclusions`}>Exclude paths…</a>
        {isForkable(view) && <a class="button" href={`${base}/fork`}>Fork…</a>}
        {canSave && <button class="button primary" id="take-snapshot" type="submit">Take snapshot</button>}
      </form>
      {[summary.recovery_notice, summary.snapshot_warning, ...warnings].filter(Boolean).map((text) => (
        <p class="notice warn">{asSentence(text)}</p>
      ))}
      {saving && (isOngoing(saving) || (saving.phase === "cancelled" && saving.is_latest)) && (
        <OperationNotice view={view} operation={saving} />
      )}
      {restoring && (
        <OperationNotice
          view={view}
          operation={{ ...restoring, message: describeRestore(restoring, { space, snapshots, formatTime }) }}
        >
          <a href={base}>Open the space</a>
          {canUndo && (
            <>
              {" · "}
              <a href={`${base}/restore/undo`}>{undoLabelOf(space)}</a>
            </>
          )}
        </OperationNotice>
      )}
      {snapshots.length > 0
        ? <SnapshotList {...{ view, snapshots, nowMs, canRestore, formatTime }} />
        : (
          <div class="card empty">
            <h2>No snapshots to show</h2>
            <p>Snapshots save the volumes of a space regularly while it runs, after it stops, and on request.</p>
          </div>
        )}
    </div>
  );
  if (isPartWanted(c)) return await c.html(live);
  const title = `Snapshots of ${space.name}`;
  const content = (
    <>
      <PageTitle title={title} up={{ label: space.name, path: base }} />
      {live}
      <LiveNews />
    </>
  );
  return await page(c, site, { title, active: "/spaces", scripts: ["live.js", "moments.js"] }, content);
}

/** A failed restore has nothing to undo, so the link beside its message names the restore that it applies to. */
function undoLabelOf({ restore_state }: Space): string {
  return `${restore_state?.is_undone ? "Redo" : "Undo"}${
    restore_state?.phase === "failed" ? " the previous restore" : ""
  }…`;
}

/** Adds the path and the snapshot's time to the message of a restore. */
function describeRestore(
  { phase, message, reason }: OperationReport,
  { space, snapshots, formatTime }: { space: Space; snapshots: readonly SnapshotInfo[]; formatTime: TimeFormat },
): string {
  const { action, reversal } = space.restore ?? {};
  if (action?.kind !== "path" && action?.kind !== "snapshot") return message;
  const path = action.kind === "path" ? action.path : undefined;
  const source = nameSnapshot(action.snapshot_id, snapshots, formatTime);
  if (phase === "done" && !reversal) return `Restored ${path ?? "the files"} from ${source}. ${reason}`.trim();
  return `${asSentence(message)} ${path ? `Path: ${path}, from` : "Source:"} ${source}`;
}

interface ListProps {
  readonly view: SpaceView;
  readonly snapshots: readonly SnapshotInfo[];
  readonly nowMs: number;
  readonly canRestore: boolean;
  readonly formatTime: TimeFormat;
}

const SnapshotList: FC<ListProps> = (props) => {
  const hasOwnVolumes = props.snapshots.some(({ has_space_volumes }) => has_space_volumes);
  return (
    <ul class="sheet list entries" aria-label="Snapshots">
      {props.snapshots.map((snapshot) => (
        <SnapshotRow {...props} snapshot={snapshot} canSeed={snapshot.has_space_volumes || !hasOwnVolumes} />
      ))}
    </ul>
  );
};

/** One snapshot. `canSeed`: it can fill a new space, because it lacks none of the space's own volumes. */
const SnapshotRow: FC<ListProps & { snapshot: SnapshotInfo; canSeed: boolean }> = (
  { view: { space, can }, snapshot, canSeed, nowMs, canRestore, formatTime },
) => {
  const { snapshot_id: id, created_at, trigger, taken_by, has_space_volumes, directories, bytes, files } = snapshot;
  const base = `/spaces/${space.space_id}`, browsePath = can("history_files") && `${base}/snapshots/${id}`;
  const lostAtMs = Math.floor((volumeLossOf(space)?.detected_at_ms ?? Infinity) / 1_000) * 1_000;
  const isRestorable = canRestore && (pendingSeedOf(space) ? canSeed : has_space_volumes);
  const [label, path] = isRestorable ? ["Restore", `${base}/restore?snapshot_id=${id}`] : ["Browse", browsePath];
  const origin = taken_by && (!has_space_volumes || taken_by !== space.name) ? `, taken by space ${taken_by}` : "";
  return (
    <li id={`snapshot-${id}`}>
      <div class="grow lead">
        <h2>
          {browsePath ? <a href={browsePath}>{formatTime(created_at)}</a> : formatTime(created_at)}{" "}
          {!snapshot.is_complete && <span class="tag warn">Incomplete</span>}{" "}
          {Date.parse(created_at) >= lostAtMs && <span class="tag warn">After the loss</span>}
        </h2>
        <small>
          <Moment atMs={Date.parse(created_at)} nowMs={nowMs} isPast />
          {` · ${TRIGGERS[trigger] ?? trigger}${snapshot.consistency === "live" ? ", while running" : ""} · `}
          <code>{id}</code>
        </small>
        <small>{`${has_space_volumes ? "" : "Shared volumes only: "}${directories.join(", ")}${origin}`}</small>
      </div>
      <div class="number">
        {formatBytes(bytes)}
        <small>{files === 1 ? "1 file" : `${files.toLocaleString("en")} files`}</small>
      </div>
      <div class="row">
        {path && <a class="button main" href={path} aria-label={`${label} ${id}`}>{label}</a>}
        <MoreMenu subject={id}>
          {browsePath && <MenuLink path={browsePath} icon="folder" label="Browse files" />}
          {canSeed && <MenuLink path={`${base}/fork?snapshot_id=${id}`} icon="git-fork" label="Fork" />}
          <MenuLink path={`${base}/snapshots/delete?snapshot_id=${id}`} icon="trash-2" label="Delete" />
        </MoreMenu>
      </div>
    </li>
  );
};
