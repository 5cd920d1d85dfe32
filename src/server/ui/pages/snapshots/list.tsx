import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { formatBytes } from "../../../../base/mod.ts";
import { isOngoing, pendingSeedOf, type Space, volumeLossOf } from "../../../../model/spaces/mod.ts";
import { isRecoverable, type SnapshotInfo } from "../../../../runtime/snapshots/mod.ts";
import { asSentence } from "../../form_errors.ts";
import { page, PageTitle } from "../../parts/layout.tsx";
import { isPartWanted, LiveNews } from "../../parts/live.tsx";
import { Moment } from "../../parts/moment.tsx";
import { OperationNotice } from "../../parts/operation_notice.tsx";
import { LastSaved, snapshotsPath } from "../../parts/space_snapshots.tsx";
import { Table } from "../../parts/table.tsx";
import type { SignedIn, Site } from "../../site.ts";
import type { SpaceView } from "../../space_view.ts";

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
  const { browser, status } = site.spaces.snapshots, { space, backup } = view, base = `/spaces/${space.space_id}`;
  const [{ snapshots, warnings }, operations] = await Promise.all([
    browser.list(c.var.principal, space),
    site.spaces.operations.report(space),
  ]);
  const saving = operations.find(({ kind }) => kind === "snapshot");
  const restoring = operations.find(({ kind }) => kind === "restore" || kind === "fork" || kind === "recovery");
  const nowMs = site.clock.wallMs(), isBusy = operations.some(isOngoing);
  const canRestore = view.server.reach === "reached" && !view.conflictWith("restore");
  const canFork = canRestore && space.state?.has_started, canSave = canFork && status.isEnabled(space);
  const canUndo = canRestore && (await status.restoreReport(space))?.can_undo;
  const live = (
    <div
      id="snapshots"
      class="stack"
      data-live={isBusy ? ACTIVE_REFRESH_MS : IDLE_REFRESH_MS}
      data-said={saving && `Snapshot: ${saving.phase}`}
    >
      <form method="post" class="row" action={snapshotsPath(space)}>
        <p class="grow">
          <LastSaved view={view} nowMs={nowMs} />
        </p>
        {isRecoverable(site.node, space) && snapshots.length > 0 && (
          <a class="button primary" href={`${base}/recover`}>Recover…</a>
        )}
        {canFork && <a class="button" href={`${base}/fork`}>Fork…</a>}
        {canSave && <button class="button primary" id="take-snapshot" type="submit">Take snapshot</button>}
      </form>
      {[backup.recovery_notice, backup.snapshot_warning, ...warnings].filter(Boolean).map((text) => (
        <p class="notice warn">{asSentence(text)}</p>
      ))}
      {saving && (isOngoing(saving) || (saving.phase === "cancelled" && saving.is_latest)) && (
        <OperationNotice view={view} operation={saving} />
      )}
      {restoring && (
        <OperationNotice view={view} operation={restoring}>
          <a href={base}>Open the space</a>
          {canUndo && (
            <>
              {" · "}
              <a href={`${base}/restore/undo`}>{undoLabelOf(space)}</a>
            </>
          )}
        </OperationNotice>
      )}
      <div class="row">
        <p class="grow quiet">
          {space.snapshot_excludes?.length ? `Not saved: ${space.snapshot_excludes.join(", ")}` : ""}
        </p>
        {view.can("history_files") && <a href={`${base}/snapshots/search`}>Find a path…</a>}
        <a href={`${base}/snapshots/exclusions`}>Exclude paths…</a>
      </div>
      {snapshots.length > 0 ? <SnapshotTable {...{ view, snapshots, nowMs, canRestore }} /> : (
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

const SnapshotTable: FC<{ view: SpaceView; snapshots: readonly SnapshotInfo[]; nowMs: number; canRestore: boolean }> = (
  { view: { space, can }, snapshots, nowMs, canRestore },
) => {
  const hasOwnVolumes = snapshots.some(({ has_space_volumes }) => has_space_volumes);
  const lostAtMs = Math.floor((volumeLossOf(space)?.detected_at_ms ?? Infinity) / 1_000) * 1_000;
  const actions = ({ snapshot_id: id, has_space_volumes }: SnapshotInfo) => {
    const link = (label: string, path: string) => (
      <a class="button" href={`/spaces/${space.space_id}/${path}`} aria-label={`${label} ${id}`}>{label}</a>
    );
    const canSeed = has_space_volumes || !hasOwnVolumes;
    return (
      <div class="row">
        {can("history_files") && link("Browse", `snapshots/${id}`)}
        {canRestore && (pendingSeedOf(space) ? canSeed : has_space_volumes) &&
          link("Restore", `restore?snapshot_id=${id}`)}
        {canSeed && link("Fork", `fork?snapshot_id=${id}`)}
        {link("Delete", `snapshots/delete?snapshot_id=${id}`)}
      </div>
    );
  };
  return (
    <div class="sheet">
      <Table
        label="Snapshots"
        rows={snapshots}
        columns={[
          {
            label: "Taken",
            cell: ({ created_at }) => (
              <>
                <Moment atMs={Date.parse(created_at)} nowMs={nowMs} isPast />{" "}
                {Date.parse(created_at) >= lostAtMs && <span class="tag warn">After the loss</span>}
              </>
            ),
          },
          { label: "ID", cell: ({ snapshot_id }) => <code>{snapshot_id}</code> },
          {
            label: "State",
            cell: ({ consistency, is_complete }) => is_complete ? consistency : `${consistency}, incomplete`,
          },
          { label: "Trigger", cell: ({ trigger }) => TRIGGERS[trigger] ?? trigger },
          { label: "Directories", breakable: true, cell: ({ directories }) => directories.join(", ") },
          { label: "Size", numeric: true, cell: ({ bytes }) => formatBytes(bytes) },
          { label: "Actions", isUntitled: true, cell: actions },
        ]}
      />
    </div>
  );
};
