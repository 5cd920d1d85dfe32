/** The pages that search and delete snapshots, and that exclude paths from them. */

import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { formatBytes } from "../../../../base/mod.ts";
import type { Space } from "../../../../model/spaces/mod.ts";
import { type DeletionReport, type FoundSnapshot, SnapshotError } from "../../../../runtime/snapshots/mod.ts";
import { setFlash } from "../../flash.ts";
import { readForm } from "../../form_body.ts";
import { asSentence, type FormErrors, formErrorsOf } from "../../form_errors.ts";
import { confirmationPage } from "../../parts/confirmation_page.tsx";
import { ErrorSummary, TextArea, TextField } from "../../parts/fields.tsx";
import { page, PageTitle } from "../../parts/layout.tsx";
import { snapshotsPath } from "../../parts/space_snapshots.tsx";
import { Table } from "../../parts/table.tsx";
import type { SignedIn, Site } from "../../site.ts";
import type { SpaceHandler } from "../../space_view.ts";
import { nameSnapshot, type TimeFormat, timeFormatFor } from "./times.ts";

/** Asks for a path, and lists the snapshots that contain it. */
export const searchPage: SpaceHandler = async (c, site, { space }) => {
  const path = c.req.query("path")?.trim(), base = snapshotsPath(space), title = "Find a path in snapshots";
  const outcome = path === undefined
    ? undefined
    : await site.spaces.snapshots.deletions.search(c.var.principal, space.space_id, { path }).catch(formErrorsFrom);
  const [report, formErrors] = outcome && "errors" in outcome ? [undefined, outcome] : [outcome, undefined];
  const content = (
    <>
      <PageTitle title={title} up={linksOf(space).up} />
      <ErrorSummary message={formErrors?.message} errors={formErrors?.errors ?? {}} />
      <form method="get" class="card">
        <TextField
          name="path"
          label="Path"
          value={path}
          errors={formErrors?.errors ?? {}}
          hint="A file or directory, such as /home/dev/.env. All spaces of the owner are searched, including deleted ones."
          required
        />
        <div class="row">
          <button class="button primary" type="submit">Search</button>
          {report && (
            <a class="button" href={`${base}/delete?${new URLSearchParams({ containing: path! })}`}>Purge this path…</a>
          )}
        </div>
      </form>
      <Notices
        texts={[...report?.not_searched.map((text) => `Not searched: ${text}`) ?? [], ...report?.warnings ?? []]}
      />
      {report?.snapshots.length
        ? (
          <>
            <h2>{`Found ${path} in ${count(report.snapshots)}`}</h2>
            <FoundTable
              formatTime={timeFormatFor(site, c.var.principal)}
              snapshots={report.snapshots}
              search={{ space, path: path! }}
            />
          </>
        )
        : report?.is_complete && (
          <div class="card empty">
            <h2>{`No snapshot contains ${path}`}</h2>
          </div>
        )}
    </>
  );
  return await page(
    c,
    site,
    { title, active: "/spaces", status: formErrors?.status },
    content,
  );
};

/** Confirms the deletion of the snapshot `snapshot_id`, or of all that contain the path `containing`. */
export const deletePage: SpaceHandler = async (c, site, { space }) => {
  const { snapshot_id, containing } = c.req.query();
  const input = { snapshot_ids: snapshot_id === undefined ? undefined : [snapshot_id], containing, dry_run: true };
  const report = await site.spaces.snapshots.deletions.delete(c.var.principal, space.space_id, input);
  return await confirmDeletion(c, site, { space, report });
};

/** Deletes the snapshots that the confirmation has shown. If data remains, it says where and offers to try again. */
export const submitDeletion: SpaceHandler = async (c, site, { space }) => {
  const { snapshot_id, containing } = c.req.query(), shown = (await readForm(c)).list("snapshot_ids");
  const input = { snapshot_ids: snapshot_id === undefined ? shown : [snapshot_id], containing };
  const report = await site.spaces.snapshots.deletions.delete(c.var.principal, space.space_id, input);
  if (!report.is_purged) {
    const message = "The data may still exist in the places below. Try again once the cause is fixed.";
    return await confirmDeletion(c, site, { space, report, formErrors: { status: 503, errors: {}, message } });
  }
  const subject = snapshot_id !== undefined
    ? nameSnapshot(snapshot_id, report.snapshots, timeFormatFor(site, c.var.principal))
    : count(report.snapshots) + (containing ? ` with ${containing}` : "");
  setFlash(c, `Deleted ${subject} and freed ${formatBytes(report.freed_bytes)}.`);
  return c.redirect(snapshotsPath(space), 303);
};

/** Shows the excluded paths for editing. */
export const exclusionsPage: SpaceHandler = (c, site, { space }) =>
  exclusionsForm(c, site, { space, text: space.snapshot_excludes?.join("\n") ?? "" });

/** Saves the excluded paths. */
export const submitExclusions: SpaceHandler = async (c, site, { space }) => {
  const text = (await readForm(c)).text("paths"), paths = text.split("\n").map((line) => line.trim()).filter(Boolean);
  const outcome = await site.spaces.snapshots.setExclusions(c.var.principal, space, { paths }).catch(formErrorsFrom);
  if ("errors" in outcome) {
    const [problem] = Object.values(outcome.errors); // Validation names a single line, such as `paths.2`.
    return await exclusionsForm(c, site, {
      space,
      text,
      formErrors: { ...outcome, errors: problem ? { paths: problem } : {} },
    });
  }
  setFlash(c, "Saved the excluded paths. They apply from the next snapshot.");
  return c.redirect(snapshotsPath(space), 303);
};

function exclusionsForm(
  c: Context<SignedIn>,
  site: Site,
  { space, text, formErrors }: { space: Space; text: string; formErrors?: FormErrors },
): Response | Promise<Response> {
  const fields = (
    <>
      <p>
        Later snapshots leave these paths out, so{" "}
        <strong>no restore or recovery can bring them back</strong>. A path in a volume that the owner's spaces share is
        excluded for all of them. Earlier snapshots do not change.
      </p>
      <TextArea
        name="paths"
        label="Paths"
        value={text}
        rows={6}
        code
        errors={formErrors?.errors ?? {}}
        hint="One absolute path per line, without wildcards, such as /home/dev/.cache."
      />
    </>
  );
  const form = { title: "Exclude paths from snapshots", text: fields, yes: "Save", tone: "primary" } as const;
  return confirmationPage(c, site, { ...form, ...linksOf(space) }, formErrors);
}

function confirmDeletion(
  c: Context<SignedIn>,
  site: Site,
  { space, report, formErrors }: { space: Space; report: DeletionReport; formErrors?: FormErrors },
): Response | Promise<Response> {
  const { snapshots, not_purged, warnings } = report, containing = c.req.query("containing");
  const text = (
    <>
      <p>
        {snapshots.length > 0
          ? `This deletes ${count(snapshots)} with all saved files, from every repository. It cannot be undone.`
          : "No readable snapshot matches. This erases what earlier snapshots and interrupted uploads may have left."}
      </p>
      {containing && (
        <p>
          If a space still has <code>{containing}</code>, its next snapshot saves it again. Delete or exclude it first.
        </p>
      )}
      <Notices
        texts={[...not_purged.map((text) => `${formErrors ? "Not purged" : "Cannot be read"}: ${text}`), ...warnings]}
      />
      {snapshots.length > 0 && <FoundTable formatTime={timeFormatFor(site, c.var.principal)} snapshots={snapshots} />}
      {snapshots.map(({ snapshot_id }) => <input type="hidden" name="snapshot_ids" value={snapshot_id} />)}
    </>
  );
  const form = { title: "Delete snapshots?", text, yes: formErrors ? "Try again" : "Delete permanently" };
  return confirmationPage(c, site, { ...form, ...linksOf(space) }, formErrors);
}

/** A table of snapshots. With `search`, each row can be deleted, and those of the searched space link to the path. */
const FoundTable: FC<
  { formatTime: TimeFormat; snapshots: readonly FoundSnapshot[]; search?: { space: Space; path: string } }
> = ({ formatTime, snapshots, search }) => {
  const actions = ({ snapshot_id: id, space_name, taken_by, is_space_deleted }: FoundSnapshot) => {
    const { space, path } = search!, base = snapshotsPath(space);
    return (
      <div class="row">
        {(space_name || taken_by) === space.name && !is_space_deleted && (
          <a class="button" href={`${base}/${id}?${new URLSearchParams({ path })}`} aria-label={`Browse ${id}`}>
            Browse
          </a>
        )}
        <a class="button" href={`${base}/delete?snapshot_id=${id}`} aria-label={`Delete ${id}`}>Delete…</a>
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
            cell: ({ created_at, snapshot_id }) => (
              <>
                {formatTime(created_at)}
                <small>
                  <code>{snapshot_id}</code>
                </small>
              </>
            ),
          },
          { label: "Space", cell: originOf },
          { label: "Size", cell: ({ bytes }) => formatBytes(bytes) },
          { label: "Directories", breakable: true, cell: ({ directories }) => directories.join(", ") },
          ...search ? [{ label: "Actions", isUntitled: true, breakable: true, cell: actions }] : [],
        ]}
      />
    </div>
  );
};

function originOf({ space_name, taken_by, is_space_deleted }: FoundSnapshot): string {
  if (space_name !== "") return is_space_deleted ? `${space_name} (deleted)` : space_name;
  return taken_by ? `${taken_by} (shared volumes only)` : "Shared volumes only";
}

const Notices: FC<{ texts: readonly string[] }> = ({ texts }) => (
  <>{texts.map((text) => <p class="notice warn">{asSentence(text)}</p>)}</>
);

function linksOf(
  space: Space,
): { up: { label: string; path: string }; no: { label: string; path: string }; active: string } {
  const path = snapshotsPath(space);
  return { up: { label: `Snapshots of ${space.name}`, path }, no: { label: "Cancel", path }, active: "/spaces" };
}

function count({ length }: readonly FoundSnapshot[]): string {
  return length === 1 ? "1 snapshot" : `${length} snapshots`;
}

function formErrorsFrom(error: unknown): FormErrors {
  const rejection = SnapshotError.rejectionOf(error);
  return formErrorsOf(rejection.kind === "missing" ? { kind: "not_found" } : rejection, "space");
}
