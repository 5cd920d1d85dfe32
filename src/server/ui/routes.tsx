import { Hono } from "hono";
import { BoundedMap } from "../../base/mod.ts";
import { Permission } from "../../model/accounts/mod.ts";
import { AUTHORIZE_PATH } from "../proxy/mod.ts";
import { loadAssets } from "./assets.ts";
import { clusterEvents } from "./cluster_events.tsx";
import { isCrossSite, normalizedPath } from "../http/mod.ts";
import { setFlash } from "./flash.ts";
import { FormTooLargeError } from "./form_bytes.ts";
import { accountRoutes } from "./pages/account.tsx";
import { newTokenPage } from "./pages/account_tokens.tsx";
import { auditLogPage } from "./pages/audit_log.tsx";
import { resultsPage } from "./pages/bulk_results.tsx";
import { clusterInfoPage } from "./pages/cluster_info.tsx";
import { dashboardPage } from "./pages/dashboard.tsx";
import { crossSitePage, failurePage, tooLargePage } from "./pages/failure.tsx";
import { groupPages } from "./pages/groups.ts";
import { joiningPage } from "./pages/joining.tsx";
import { notFoundPage } from "./pages/not_found.tsx";
import { peerViewsPage } from "./pages/peer_views.tsx";
import { portSignInPage } from "./pages/port_sign_in.tsx";
import { rolePages } from "./pages/roles.tsx";
import { searchPage } from "./pages/search.tsx";
import { serverRoutes } from "./pages/server.tsx";
import { setupRoutes } from "./pages/setup.tsx";
import { signInRoutes } from "./pages/sign_in.tsx";
import { SNAPSHOT_STORAGE_PATH, snapshotStoragePage } from "./pages/snapshot_storage.tsx";
import { requestPrebuilds } from "./pages/template_prebuilds.tsx";
import { templatePages } from "./pages/templates.tsx";
import { terminalPage } from "./pages/terminal.tsx";
import { accessRoutes, userPages } from "./pages/users.tsx";
import { variablePages } from "./pages/variables.tsx";
import { unusedVolumeRoutes } from "./pages/unused_volumes.tsx";
import { serverPath } from "./parts/cluster_table.tsx";
import { PeerViewWatch } from "./peer_view_watch.ts";
import { rejectionText } from "./form_errors.ts";
import { addStarterTemplate } from "./pages/starter_templates.tsx";
import { recordPages } from "./record_pages.ts";
import { securityHeaders } from "./security_headers.ts";
import type { SignedIn, Site, UiDeps } from "./site.ts";
import { spaceRoutes } from "./space_routes.ts";
import { createSpaceProbes } from "./space_probes.ts";
import { permit, signedIn } from "./auth_middleware.ts";
import { cliDownloadRoutes } from "./cli_downloads.ts";
import { installCliPage } from "./pages/install_cli.tsx";
import { newLinkPage, passwordLinkRoutes } from "./pages/password_link.tsx";
import { ssoRoutes } from "./pages/sso.tsx";

/** The number of bulk actions whose results can be shown. Each holds up to 1,000 rows. */
const BULK_RUNS_MAX = 100;

/** The web UI's routes and lifecycle. */
export interface Ui {
  /** Handles every path, so mount it at "/" after all other routes. */
  readonly app: Hono;
  /** Ends the event streams, which a graceful stop would otherwise wait for. */
  close(): void;
}

/**
 * Creates the web UI.
 *
 * @throws {Error} if the static files are not found
 */
export function uiRoutes(parts: UiDeps): Ui {
  const probes = createSpaceProbes({ ...parts, ...parts.spaces });
  const bulkRuns: Site["bulkRuns"] = new BoundedMap(BULK_RUNS_MAX);
  const site: Site = { ...parts, assets: loadAssets(), peerViews: new PeerViewWatch(parts), probes, bulkRuns };
  const events = clusterEvents(site);
  const app = new Hono({ getPath: normalizedPath });
  app.use("*", securityHeaders);
  app.route("/static", site.assets.routes);
  app.use(
    "*",
    async (c, next) => isCrossSite(c.req.raw, site.url) ? await crossSitePage(c, site) : await next(),
  );
  app.use("*", async (c, next) => {
    if (c.req.path.startsWith("/auth/oidc/")) await site.sso?.whenJoined();
    const { kind } = site.node.status().readiness;
    if (kind === "joining") return await joiningPage(c, site);
    if (kind === "setup_needed" && c.req.path !== "/setup") return c.redirect("/setup", 303);
    await next();
  });
  app.route("/setup", setupRoutes(site));
  app.route("/", signInRoutes(site));
  app.route("/", ssoRoutes(site));
  app.route("/", passwordLinkRoutes(site));
  app.route("/cli/download", cliDownloadRoutes(site));
  app.route("/", pagesBehindSignIn(site, events));
  app.all("*", (c) => notFoundPage(c, site));
  app.onError((error, c) => {
    if (error instanceof FormTooLargeError) return tooLargePage(c, site, error.message);
    site.log.error("Page request failed", {
      path: c.req.path,
      method: c.req.method,
      error: error.stack ?? error.message,
    });
    return failurePage(c, site);
  });
  return { app, close: () => events.close() };
}

function pagesBehindSignIn(site: Site, events: ReturnType<typeof clusterEvents>): Hono<SignedIn> {
  const app = new Hono<SignedIn>();
  const guard = signedIn(site);
  app.get("/", guard, (c) => dashboardPage(c, site));
  app.get("/search", guard, (c) => searchPage(c, site));
  app.get("/cli", guard, (c) => installCliPage(c, site));
  app.get(AUTHORIZE_PATH, guard, (c) => portSignInPage(c, site));
  // The address of the browser editor in upstream knot.
  app.get(
    "/proxy/spaces/:id/code-server/*",
    (c) => c.redirect(`/spaces/${encodeURIComponent(c.req.param("id"))}/editor`),
  );
  app.use("/spaces/*", guard);
  app.get("/spaces/-/results/:run", (c) => resultsPage(c, site));
  app.route("/spaces", spaceRoutes(site));
  app.use("/volumes/*", guard);
  app.route("/volumes", unusedVolumeRoutes(site));
  app.use("/account/*", guard);
  app.route("/account", accountRoutes(site));
  app.get(
    "/api-tokens/create/:name",
    guard,
    (c) => newTokenPage(c, site, { input: { name: c.req.param("name"), access: "full" } }),
  );
  const { users, groups, templates, variables, roles, all } = site.resources;
  const pages = new Map<unknown, Hono<SignedIn>>([
    [users, recordPages(site, users, userPages(site))],
    [groups, recordPages(site, groups, groupPages(site))],
    [templates, recordPages(site, templates, templatePages(site))],
    [variables, recordPages(site, variables, variablePages)],
    [roles, recordPages(site, roles, rolePages)],
  ]);
  app.use("/users/*", guard);
  app.post("/users/:id/reset-totp", permit(site, Permission.ManageUsers), async (c) => {
    const id = c.req.param("id");
    const outcome = await site.accounts.access.resetTotp(c.var.principal, id);
    if (outcome.kind === "updated") setFlash(c, "Reset two-factor authentication.");
    else setFlash(c, rejectionText(outcome, "user"), { problem: true });
    return c.redirect(`/users/${encodeURIComponent(id)}/edit`, 303);
  });
  app.post(
    "/users/:id/sign-in-link",
    permit(site, Permission.ManageUsers),
    (c) => newLinkPage(c, site, c.req.param("id")),
  );
  app.use("/users/:id/:part{sessions|tokens}/*", permit(site, Permission.ManageUsers));
  app.route("/users", accessRoutes(site));
  app.post("/templates/starter", guard, permit(site, Permission.ManageTemplates), (c) => addStarterTemplate(c, site));
  app.post(
    "/templates/:id/prebuild",
    guard,
    permit(site, Permission.ManageTemplates),
    (c) => requestPrebuilds(c, site),
  );
  for (const collection of all) {
    const { many, permission } = collection.kind;
    if (permission === undefined) continue; // Per-user resources are on the account page.
    app.use(`/${many}/*`, guard);
    app.route(`/${many}`, pages.get(collection) ?? recordPages(site, collection));
  }
  app.get("/spaces/:id/terminal", guard, (c) => terminalPage(c, site));
  app.get("/audit-log", guard, permit(site, Permission.ViewAuditLogs), (c) => auditLogPage(c, site));
  app.get(SNAPSHOT_STORAGE_PATH, guard, permit(site, Permission.ViewClusterInfo), (c) => snapshotStoragePage(c, site));
  app.get("/server", guard, (c) => c.redirect(serverPath(site.node.status().nodeId), 303));
  app.use("/cluster-info/*", guard, permit(site, Permission.ViewClusterInfo));
  app.route("/cluster-info/servers", serverRoutes(site)); // A standalone server has this page, but not those below.
  app.use("/cluster-info/*", async (c, next) => {
    if (!site.node.status().clustered) return await notFoundPage(c, site, "This server is not part of a cluster.");
    await next();
  });
  app.get("/cluster-info", (c) => clusterInfoPage(c, site));
  app.get("/cluster-info/opinions", (c) => peerViewsPage(c, site));
  app.get("/cluster-info/events", (c) => events.open(c));
  return app;
}
