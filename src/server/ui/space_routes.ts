import { type Context, Hono } from "hono";
import { authorize, type LifecycleAction, retrySetup, type SpaceAction } from "../../model/spaces/mod.ts";
import { setFlash } from "./flash.ts";
import { usesSpaces } from "./menu.ts";
import { pageBefore } from "./page_before.ts";
import { readForm } from "./form_body.ts";
import { bulkPage, submitBulk } from "./pages/bulk_spaces.tsx";
import { editSpacePage, saveSpace } from "./pages/edit_space.tsx";
import { forbiddenPage } from "./pages/forbidden.tsx";
import { movePage, moveStatusPage, requestMove } from "./pages/move_space.tsx";
import { createSpace, newSpacePage } from "./pages/new_space.tsx";
import { notFoundPage } from "./pages/not_found.tsx";
import { spacePage } from "./pages/space.tsx";
import { deleteSpacePage, updateSpacePage } from "./pages/space_confirmations.tsx";
import {
  configurePort,
  sharePage,
  shareSpace,
  transferPage,
  transferSpace,
  unshareSpace,
} from "./pages/space_sharing.tsx";
import { spacesPage } from "./pages/spaces.tsx";
import { cancelOperation } from "./parts/operation_notice.tsx";
import { submitAllow } from "./parts/space_egress.tsx";
import { submitExtension } from "./parts/idle_notice.tsx";
import { asSentence, formErrorsOf, isGone, rejectionText } from "./form_errors.ts";
import type { SignedIn, Site } from "./site.ts";
import { rebuildPage, submitRebuild } from "./pages/rebuild_space.tsx";
import { runInService, servicePage } from "./pages/space_service.tsx";

import { type SpaceHandler, spaceViewer } from "./space_view.ts";
import { dismissVolumeLoss } from "./parts/volume_loss_notice.tsx";
import { snapshotRoutes } from "./pages/snapshots/routes.ts";

/** Builds the pages under `/spaces`, which address a space by ID or name. */
export function spaceRoutes(site: Site): Hono<SignedIn> {
  const routes = new Hono<SignedIn>();
  routes.use("*", async (c, next) => {
    if (!usesSpaces(c.var.principal)) return await forbiddenPage(c, site);
    await next();
  });

  /** Resolves the path's space, and hides forms whose action the services would reject. */
  const withSpace = (action: SpaceAction, handle: SpaceHandler) => async (c: Context<SignedIn>) => {
    const { principal } = c.var;
    const space = site.spaces.service.get(principal, c.req.param("id") ?? "");
    if (space === undefined) {
      return await notFoundPage(c, site, "You have no space of this name. It may have been renamed or deleted.");
    }
    const access = authorize(site.node, principal, space, action);
    if (access.kind === "forbidden") return await forbiddenPage(c, site, asSentence(access.reason));
    return await handle(c, site, spaceViewer(site, principal)(space));
  };

  routes.get("/", (c) => spacesPage(c, site));
  routes.get("/create", (c) => newSpacePage(c, site));
  routes.post("/create", (c) => createSpace(c, site));
  for (const action of ["stop", "update"] as const) { // No space can be named "-".
    routes.get(`/-/${action}`, (c) => bulkPage(c, site, action));
    routes.post(`/-/${action}`, (c) => submitBulk(c, site, action));
  }
  routes.get("/:id", withSpace("view", spacePage));
  routes.get("/:id/edit", withSpace("manage", (c, site, { space }) => editSpacePage(c, site, space)));
  routes.post("/:id/edit", withSpace("manage", (c, site, { space }) => saveSpace(c, site, space)));
  for (const action of ["start", "stop", "restart"] as const) {
    routes.post(`/:id/${action}`, withSpace("operate", lifecycleHandler(action)));
  }
  routes.get("/:id/update", withSpace("manage", updateSpacePage));
  routes.post("/:id/update", withSpace("manage", updateSpace));
  routes.post("/:id/extend", withSpace("operate", (c, site, { space }) => submitExtension(c, site, space)));
  routes.post("/:id/setup", withSpace("operate", runSetup));
  routes.get("/:id/rebuild", withSpace("manage", rebuildPage));
  routes.post("/:id/rebuild", withSpace("manage", submitRebuild));
  routes.get("/:id/services/:service", withSpace("view", servicePage));
  routes.post("/:id/services/:service", withSpace("exec", runInService));
  routes.get("/:id/editor", withSpace("editor", openEditor));
  routes.post("/:id/ports/:port", withSpace("manage", configurePort));
  routes.post("/:id/egress/allow", withSpace("view", submitAllow));
  routes.get("/:id/share", withSpace("share", sharePage));
  routes.post("/:id/share", withSpace("share", shareSpace));
  routes.post("/:id/unshare", withSpace("operate", unshareSpace));
  routes.get("/:id/transfer", withSpace("transfer", transferPage));
  routes.post("/:id/transfer", withSpace("transfer", transferSpace));
  routes.get("/:id/move", withSpace("manage", movePage));
  routes.post("/:id/move", withSpace("manage", requestMove));
  routes.get("/:id/move/status", withSpace("view", moveStatusPage));
  routes.post("/:id/move/cancel", withSpace("manage", cancelOperation)); // The form of a server that runs knot 0.4.
  routes.post("/:id/operations/:operation/cancel", withSpace("operate", cancelOperation));
  routes.post("/:id/dismiss-loss", withSpace("manage", dismissVolumeLoss));
  routes.route("/", snapshotRoutes(site, withSpace));
  routes.get("/:id/delete", withSpace("manage", deleteSpacePage));
  routes.post("/:id/delete", (c) => deleteSpace(c, site, c.req.param("id")));
  routes.post("/:id/undelete", (c) => undeleteSpace(c, site, c.req.param("id")));
  return routes;
}

function lifecycleHandler(action: Exclude<LifecycleAction, "update">): SpaceHandler {
  return async (c, site, { space, status, isUpdateRequired, can }) => {
    const { service } = site.spaces;
    const starts = action === "restart" || (action === "start" && status !== "running" && status !== "starting");
    if (starts && isUpdateRequired && can("manage")) return c.redirect(`/spaces/${space.space_id}/update`, 303);
    const outcome = await service.act(c.var.principal, space.space_id, action);
    // After a double click, the space is already in the requested state.
    const isRepeated = outcome.kind === "wrong_state" && action !== "restart" &&
      (action === "stop" || service.get(c.var.principal, space.space_id)?.wanted.run === true);
    if (outcome.kind !== "updated" && !isRepeated) setFlash(c, rejectionText(outcome, "space"), { problem: true });
    return c.redirect(pageBefore(c), 303);
  };
}

const runSetup: SpaceHandler = async (c, site, { space, path }) => {
  const outcome = await retrySetup(site, c.var.principal, space);
  if (outcome.kind !== "updated") setFlash(c, rejectionText(outcome, "space"), { problem: true });
  return c.redirect(path, 303);
};

const updateSpace: SpaceHandler = async (c, site, view) => {
  const { service } = site.spaces, { principal } = c.var, { space_id: id } = view.space;
  const keepsState = (await readForm(c)).flag("keep_stopped");
  const outcome = await (keepsState ? service.updateInPlace(principal, id) : service.act(principal, id, "update"));
  if (outcome.kind !== "updated") return await updateSpacePage(c, site, view, formErrorsOf(outcome, "space"));
  return c.redirect(view.path, 303);
};

/** Without web ports, the space's page explains what is missing. */
const openEditor: SpaceHandler = (c, { webProxy }, { space, path }) =>
  c.redirect(webProxy?.urlOf(space, "editor") ?? path, 303);

async function deleteSpace(c: Context<SignedIn>, site: Site, id: string): Promise<Response> {
  const { principal } = c.var;
  const space = site.spaces.service.get(principal, id);
  if (space === undefined && !site.node.isKnown("space", id)) return await notFoundPage(c, site);
  const outcome = await site.spaces.service.delete(principal, id, { force: true });
  if (!isGone(outcome)) {
    return await deleteSpacePage(c, site, spaceViewer(site, principal)(space!), formErrorsOf(outcome, "space"));
  }
  setFlash(c, space === undefined ? "This space has been deleted." : `Deleted space “${space.name}”.`);
  return c.redirect("/spaces", 303);
}

/** `not_found` is the second request of a double click. */
async function undeleteSpace(c: Context<SignedIn>, site: Site, id: string): Promise<Response> {
  const outcome = await site.spaces.service.undelete(c.var.principal, id);
  if (outcome.kind === "created") setFlash(c, "Undeleted the space with its volumes.");
  else if (outcome.kind !== "not_found") setFlash(c, rejectionText(outcome, "space"), { problem: true });
  return c.redirect("/spaces", 303);
}
