import { posix } from "node:path";
import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { formatBytes } from "../../../../base/mod.ts";
import { hostStateOf } from "../../../../model/spaces/mod.ts";
import type { SnapshotFile } from "../../../../runtime/snapshots/mod.ts";
import { attachmentHeaders } from "../../../http/mod.ts";
import { Icon, type IconName } from "../../parts/icon.tsx";
import { page, PageTitle } from "../../parts/layout.tsx";
import { snapshotsPath } from "../../parts/space_snapshots.tsx";
import type { SignedIn, Site } from "../../site.ts";
import type { SpaceView } from "../../space_view.ts";
import { timeFormatFor } from "./times.ts";

/** Renders a directory of a snapshot. */
export async function browsePage(c: Context<SignedIn>, site: Site, { space }: SpaceView): Promise<Response> {
  const listing = await site.spaces.snapshots.browser.files(c.var.principal, space, pathIn(c));
  const { snapshot: { snapshot_id, created_at }, path, files } = listing,
    formatTime = timeFormatFor(site, c.var.principal);
  const base = `${snapshotsPath(space)}/${snapshot_id}`, canRestore = hostStateOf(site.node, space) === "reachable";
  const queryOf = (name: string) => new URLSearchParams({ path: posix.join(path, name) });
  if (listing.entry.type !== "directory") return c.redirect(`${base}?${queryOf("..")}`, 303);
  const restorePath = (name: string) => `/spaces/${space.space_id}/restore?snapshot_id=${snapshot_id}&${queryOf(name)}`;
  const row = ({ name, type, size, modified_at }: SnapshotFile) => (
    <li>
      <Icon name={type === "directory" ? "folder" : "file"} />
      <div class="grow">
        {type === "directory" ? <a href={`${base}?${queryOf(name)}`}>{`${name}/`}</a> : name}
        <small>{`${type === "file" ? formatBytes(size) : type} · ${formatTime(modified_at)}`}</small>
      </div>
      <div class="row">
        {(type === "file" || type === "directory") && (
          <FileAction
            label="Download"
            icon="arrow-down-to-line"
            name={name}
            path={`${base}/download?${queryOf(name)}`}
          />
        )}
        {canRestore && <FileAction label="Restore" icon="rotate-ccw" name={name} path={restorePath(name)} />}
      </div>
    </li>
  );
  const directoriesFirst = files.toSorted((a, b) => Number(b.type === "directory") - Number(a.type === "directory"));
  const title = `Snapshot of ${formatTime(created_at)}`, { taken_by, bytes } = listing.snapshot;
  const content = (
    <>
      <PageTitle
        title={title}
        up={{ label: `Snapshots of ${space.name}`, path: snapshotsPath(space) }}
        lead={[snapshot_id, formatBytes(bytes), taken_by && `taken by space ${taken_by}`].filter(Boolean).join(" · ")}
      />
      <div class="row">
        <Breadcrumb base={base} path={path} />
        {listing.is_in_volume && <a class="button" href={`${base}/download?${queryOf(".")}`}>Download as tar</a>}
        {listing.is_in_volume && canRestore && <a class="button" href={restorePath(".")}>Restore directory…</a>}
      </div>
      {files.length === 0
        ? (
          <div class="card empty">
            <h2>This directory is empty</h2>
          </div>
        )
        : <ul class="sheet list entries" aria-label="Files">{directoriesFirst.map(row)}</ul>}
      {listing.is_truncated && (
        <p class="quiet">{`Showing the first ${files.length} entries. A download has all of them.`}</p>
      )}
    </>
  );
  return await page(c, site, { title, active: "/spaces" }, content);
}

/** The directories from the snapshot's root to `path`, each a link except the last. */
const Breadcrumb: FC<{ base: string; path: string }> = ({ base, path }) => {
  const names = path.split("/").filter(Boolean);
  const linkTo = (depth: number) => `${base}?${new URLSearchParams({ path: `/${names.slice(0, depth).join("/")}` })}`;
  return (
    <nav class="row grow lead breadcrumb" aria-label="Breadcrumb">
      {["All volumes", ...names].map((name, depth) =>
        depth === names.length ? <strong aria-current="location">{name}</strong> : (
          <>
            <a href={linkTo(depth)}>{name}</a>
            <Icon name="chevron-right" />
          </>
        )
      )}
    </nav>
  );
};

/** A button that shows only its icon on a phone. */
const FileAction: FC<{ label: string; icon: IconName; name: string; path: string }> = ({ label, icon, name, path }) => (
  <a class="button" href={path} aria-label={`${label} ${name}`}>
    <Icon name={icon} />
    <span class="wide">{label}</span>
  </a>
);

/** Responds with a file of a snapshot, or with a directory as tar. */
export async function downloadFromSnapshot(c: Context<SignedIn>, site: Site, { space }: SpaceView): Promise<Response> {
  const { body, fileName, size } = await site.spaces.snapshots.browser.download(c.var.principal, space, pathIn(c));
  const isHead = c.req.method === "HEAD";
  if (isHead) await body.cancel();
  return c.newResponse(isHead ? null : body, 200, attachmentHeaders(fileName, size));
}

function pathIn(c: Context): object {
  return { snapshot_id: c.req.param("snapshot"), path: c.req.query("path") };
}
