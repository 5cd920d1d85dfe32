import { type Context, Hono } from "hono";
import type { Rejection } from "../../../../model/accounts/mod.ts";
import { describeDependents, History, Undeleter } from "../../../../model/history/mod.ts";
import type { Collection } from "../../../../model/resources/mod.ts";
import { setFlash } from "../../flash.ts";
import { readForm } from "../../form_body.ts";
import { type FormErrors, formErrorsOf, rejectionText } from "../../form_errors.ts";
import type { SignedIn, Site } from "../../site.ts";
import { notFoundPage } from "../not_found.tsx";
import { deletedPage, undeletePage } from "./deleted.tsx";
import { recordPath } from "./parts.tsx";
import { historyPage, versionPage, type VersionView } from "./versions.tsx";

/** Versions on a history page until the user asks for all. */
const VERSIONS_SHOWN = 20;

/** Creates the pages that show and restore one kind's past versions. The caller requires the kind's permission. */
export function historyRoutes(site: Site, collection: Collection): Hono<SignedIn> {
  const { kind } = collection, { one } = kind;
  const history = new History(site, collection), undeleter = new Undeleter(site, collection);
  const routes = new Hono<SignedIn>();
  const idIn = (c: Context) => c.req.param("id") ?? "";
  const unavailable = (c: Context<SignedIn>, rejection: Rejection) =>
    notFoundPage(
      c,
      site,
      rejection.kind === "invalid" ? `Version ${rejection.fields.version}.` : rejectionText(rejection, one),
    );
  const showVersion = async (c: Context<SignedIn>, state: Pick<VersionView, "chosen" | "formErrors"> = {}) => {
    const id = idIn(c), version = c.req.param("version") ?? "", { principal } = c.var;
    const [shown, planned] = await Promise.all([
      history.show(principal, id, version),
      collection.record(id) && history.revert(principal, id, { input: { version, dry_run: true } }),
    ]);
    if (shown.kind !== "done") return await unavailable(c, shown);
    if (planned !== undefined && planned.kind !== "done") return await unavailable(c, planned);
    return await versionPage(c, site, kind, { id, contents: shown.value, plan: planned?.value, ...state });
  };
  const showUndelete = async (c: Context<SignedIn>, state: { name?: string; formErrors?: FormErrors } = {}) => {
    const planned = await undeleter.undelete(c.var.principal, idIn(c), { input: { dry_run: true } });
    if (planned.kind === "not_found") return await unavailable(c, planned);
    const view = planned.kind === "done"
      ? { plan: planned.value, ...state }
      : { formErrors: formErrorsOf(planned, one) };
    return await undeletePage(c, site, kind, view);
  };

  routes.get("/deleted", async (c) => {
    const outcome = await undeleter.list(c.var.principal);
    return await (outcome.kind === "done" ? deletedPage(c, site, kind, outcome.value) : unavailable(c, outcome));
  });
  routes.get("/:id/history", async (c) => {
    const limit = c.req.query("all") === undefined ? VERSIONS_SHOWN : Infinity;
    const outcome = await history.list(c.var.principal, idIn(c), { limit });
    return await (outcome.kind === "done" ? historyPage(c, site, kind, outcome.value) : unavailable(c, outcome));
  });
  routes.get("/:id/history/:version", (c) => showVersion(c));
  routes.post("/:id/history/:version", async (c) => {
    const form = await readForm(c), chosen = form.list("field");
    const again = (status: FormErrors["status"], message: string) =>
      showVersion(c, { chosen, formErrors: { status, message, errors: {} } });
    if (chosen.length === 0) return await again(422, "Nothing was restored. Select at least one field.");
    const input = { version: c.req.param("version"), fields: chosen, current_version: form.text("current_version") };
    const outcome = await history.revert(c.var.principal, idIn(c), { input });
    if (outcome.kind === "contested") {
      return await again(409, `Nothing was restored, because the ${one} has just changed. Check the changes again.`);
    }
    if (outcome.kind !== "done") return await again(formErrorsOf(outcome, one).status, rejectionText(outcome, one));
    setFlash(
      c,
      `Restored ${one} “${collection.nameOf(outcome.value.id)}” from version ${outcome.value.target.version}.`,
    );
    return c.redirect(`${recordPath(kind, outcome.value.id)}/history`, 303);
  });
  routes.post("/:id/review", async (c) => {
    const input = { lost_edit_ids: (await readForm(c)).list("lost_edit_id") };
    const outcome = await history.review(c.var.principal, idIn(c), { input });
    if (outcome.kind === "done") {
      setFlash(c, "Marked the lost edit as reviewed.", { detail: "It stays in the history." });
    } else setFlash(c, rejectionText(outcome, one), { problem: true });
    return c.redirect(`${recordPath(kind, idIn(c))}/history`, 303);
  });
  routes.get("/:id/undelete", (c) => showUndelete(c));
  routes.post("/:id/undelete", async (c) => {
    const name = (await readForm(c)).line("name");
    const outcome = await undeleter.undelete(c.var.principal, idIn(c), { input: { name } });
    if (outcome.kind !== "done") return await showUndelete(c, { name, formErrors: formErrorsOf(outcome, one) });
    const relinked = describeDependents(outcome.value.relinked, 0).join(" and ");
    setFlash(c, `Undeleted ${one} “${outcome.value.name}”.`, { detail: relinked && `Gave it back to ${relinked}.` });
    return c.redirect(`/${kind.many}`, 303);
  });
  return routes;
}
