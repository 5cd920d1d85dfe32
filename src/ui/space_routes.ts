import { type Context, Hono } from "hono";
import type { LifecycleAction, Space } from "../spaces/mod.ts";
import { setFlash } from "./flash.ts";
import { usesSpaces } from "./menu.ts";
import { pageBefore } from "./page_before.ts";
import { editSpacePage, saveSpace } from "./pages/edit_space.tsx";
import { forbiddenPage } from "./pages/forbidden.tsx";
import { createSpace, newSpacePage } from "./pages/new_space.tsx";
import { notFoundPage } from "./pages/not_found.tsx";
import { spacePage } from "./pages/space.tsx";
import { deleteSpacePage, renewSpacePage } from "./pages/space_questions.tsx";
import { spacesPage } from "./pages/spaces.tsx";
import { complaintOf, complaintText, isGone } from "./refusal.ts";
import type { SignedIn, Site } from "./site.ts";
import { spaceViewer } from "./space_view.ts";

/** Pages under `/spaces`. A space is called by its id, and one's own by its name, too. */
export function spaceRoutes(site: Site): Hono<SignedIn> {
  const { service } = site.spaces;
  const routes = new Hono<SignedIn>();
  routes.use("*", async (c, next) => {
    if (!usesSpaces(c.var.principal)) return await forbiddenPage(c, site);
    await next();
  });

  /** The page of a space, or the one that says that there is none. */
  const withSpace =
    (answer: (c: Context<SignedIn>, space: Space) => Response | Promise<Response>) =>
    async (c: Context<SignedIn>): Promise<Response> => {
      const space = service.get(c.var.principal, c.req.param("id") ?? "");
      return space === undefined
        ? await notFoundPage(c, site, "You have no space of this name. It may have been renamed or deleted.")
        : await answer(c, space);
    };
  const viewOf = (c: Context<SignedIn>, space: Space) => spaceViewer(site, c.var.principal)(space);

  routes.get("/", (c) => spacesPage(c, site));
  routes.get("/create", (c) => newSpacePage(c, site));
  routes.post("/create", (c) => createSpace(c, site));
  routes.get("/:id", withSpace((c, space) => spacePage(c, site, space)));
  routes.get("/:id/edit", withSpace((c, space) => editSpacePage(c, site, space)));
  routes.post("/:id/edit", withSpace((c, space) => saveSpace(c, site, space)));

  for (const action of ["start", "stop", "restart"] satisfies LifecycleAction[]) {
    routes.post(
      `/:id/${action}`,
      withSpace(async (c, space) => {
        const outcome = await service.act(c.var.principal, space.space_id, action);
        // It is as wanted already: two people, or two clicks.
        const isDone = outcome.kind === "updated" || (outcome.kind === "wrong_state" && action !== "restart");
        if (!isDone) setFlash(c, complaintText(outcome, "space"), { problem: true });
        return c.redirect(pageBefore(c), 303);
      }),
    );
  }

  routes.get("/:id/update", withSpace((c, space) => renewSpacePage(c, site, viewOf(c, space))));
  routes.post(
    "/:id/update",
    withSpace(async (c, space) => {
      const view = viewOf(c, space);
      const outcome = await service.act(c.var.principal, space.space_id, "update");
      if (outcome.kind !== "updated") return await renewSpacePage(c, site, view, complaintOf(outcome, "space"));
      return c.redirect(view.path, 303);
    }),
  );

  routes.get("/:id/delete", withSpace((c, space) => deleteSpacePage(c, site, viewOf(c, space))));
  routes.post("/:id/delete", async (c) => {
    const { principal } = c.var;
    const id = c.req.param("id");
    const space = service.get(principal, id);
    if (space === undefined && !site.node.ids("space").includes(id)) return await notFoundPage(c, site);
    const outcome = await service.delete(principal, id, { force: true });
    if (!isGone(outcome)) return await deleteSpacePage(c, site, viewOf(c, space!), complaintOf(outcome, "space"));
    setFlash(c, space === undefined ? "This space is deleted." : `Deleted space “${space.name}”.`);
    return c.redirect("/spaces", 303);
  });
  routes.post("/:id/undelete", async (c) => {
    const outcome = await service.undelete(c.var.principal, c.req.param("id"));
    if (outcome.kind === "created") setFlash(c, "Brought the space back, with its volumes.");
    else if (outcome.kind !== "not_found") setFlash(c, complaintText(outcome, "space"), { problem: true }); // Two clicks.
    return c.redirect("/spaces", 303);
  });
  return routes;
}
