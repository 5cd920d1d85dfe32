import { type Context, Hono } from "hono";
import type { Principal, Rejection } from "../../../../model/accounts/mod.ts";
import type { Space, SpaceAction } from "../../../../model/spaces/mod.ts";
import { SnapshotError } from "../../../../runtime/snapshots/mod.ts";
import { setFlash } from "../../flash.ts";
import { readForm } from "../../form_body.ts";
import { formErrorsOf, rejectionText } from "../../form_errors.ts";
import { snapshotsPath } from "../../parts/space_snapshots.tsx";
import type { SignedIn, Site } from "../../site.ts";
import type { SpaceHandler } from "../../space_view.ts";
import { browsePage, downloadFromSnapshot } from "./browse.tsx";
import { deletePage, exclusionsPage, searchPage, submitDeletion, submitExclusions } from "./delete.tsx";
import { forkPage, type FormPage, type FormState, recoverPage, restorePage, undoPage } from "./forms.tsx";
import { snapshotsPage } from "./list.tsx";

type WithSpace = (action: SpaceAction, handle: SpaceHandler) => (c: Context<SignedIn>) => Promise<Response>;
/** Carries out a form, and returns the ID of the space whose progress to show. */
type Submit = (principal: Principal, space: Space, values: FormState["values"]) => Promise<string>;

/** Builds the pages of snapshots, restores, forks and recoveries, under `/spaces`. */
export function snapshotRoutes(site: Site, withSpace: WithSpace): Hono<SignedIn> {
  const { requests, recoveries } = site.spaces.snapshots;
  const routes = new Hono<SignedIn>();
  const form = (path: string, show: FormPage, submit: Submit) => {
    const showBlank: SpaceHandler = (c, site, { space }) => show(c, site, { space, values: c.req.query() });
    routes.get(path, withSpace("manage", flashingRejections(showBlank)));
    routes.post(path, withSpace("manage", flashingRejections(submitting(show, submit))));
  };
  routes.get("/:id/snapshots", withSpace("history", flashingRejections(snapshotsPage, () => "/spaces")));
  routes.post("/:id/snapshots", withSpace("manage", flashingRejections(takeSnapshot)));
  routes.get("/:id/snapshots/search", withSpace("history_files", searchPage));
  routes.get("/:id/snapshots/delete", withSpace("manage", flashingRejections(deletePage)));
  routes.post("/:id/snapshots/delete", withSpace("manage", flashingRejections(submitDeletion)));
  routes.get("/:id/snapshots/exclusions", withSpace("manage", exclusionsPage));
  routes.post("/:id/snapshots/exclusions", withSpace("manage", submitExclusions));
  routes.get("/:id/snapshots/:snapshot", withSpace("history_files", flashingRejections(browsePage)));
  routes.get("/:id/snapshots/:snapshot/download", withSpace("history_files", flashingRejections(downloadFromSnapshot)));
  form(
    "/:id/restore",
    restorePage,
    (user, space, values) => requests.restore(user, space, values).then(() => space.space_id),
  );
  form("/:id/restore/undo", undoPage, (user, space) => requests.undo(user, space).then(() => space.space_id));
  form("/:id/fork", forkPage, (user, space, values) => requests.fork(user, space, values));
  form("/:id/recover", recoverPage, (user, space, values) => recoveries.recover(user, space, values));
  return routes;
}

const takeSnapshot: SpaceHandler = async (c, site, { space }) => {
  await site.spaces.snapshots.requests.snapshot(c.var.principal, space);
  return c.redirect(snapshotsPath(space), 303);
};

function submitting(show: FormPage, submit: Submit): SpaceHandler {
  return async (c, site, { space }) => {
    const form = await readForm(c), { path, snapshot_id } = c.req.query();
    const values = {
      name: form.line("name"),
      zone: form.line("zone"),
      snapshot_id: form.line("snapshot_id") || snapshot_id,
      path,
    };
    try {
      return c.redirect(snapshotsPath({ space_id: await submit(c.var.principal, space, values) }), 303);
    } catch (error) {
      return await show(c, site, { space, values, formErrors: formErrorsOf(rejectionOf(error), "space") });
    }
  };
}

function flashingRejections(handle: SpaceHandler, pathOf: (space: Space) => string = snapshotsPath): SpaceHandler {
  return async (c, site, view) => {
    try {
      return await handle(c, site, view);
    } catch (error) {
      setFlash(c, rejectionText(rejectionOf(error), "space"), { problem: true });
      return c.redirect(pathOf(view.space), 303);
    }
  };
}

/** Reasons are shown as they are, because the usual "Nothing was saved" would mislead on these pages. */
function rejectionOf(error: unknown): Rejection {
  const rejection = SnapshotError.rejectionOf(error);
  return "reason" in rejection ? { kind: "wrong_state", reason: rejection.reason } : rejection;
}
