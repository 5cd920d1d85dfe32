import { resolve } from "node:path";
import { Hono } from "hono";
import product from "../../deno.json" with { type: "json" };
import { apiRoutes } from "../server/api/mod.ts";
import { buildInfo, type ErrorCode, logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import type { BackupSchedule } from "../ops/backup/mod.ts";
import type { CertificateFiles } from "../ops/certificates/mod.ts";
import { type KnotConfig, parseHostPort } from "../config/mod.ts";
import type { HostedSpaces } from "./hosting.ts";
import { measureDisk } from "../runtime/disks/mod.ts";
import { FactsReader } from "../runtime/maintenance/mod.ts";
import { createWebProxy } from "../server/proxy/mod.ts";
import { SingleSignOn } from "../model/sso/mod.ts";
import { type MixedTransport, noWebsocketClusterBody } from "../cluster/transport/mod.ts";
import { uiRoutes } from "../server/ui/mod.ts";
import { normalizedPath, serveWeb, type WebServer } from "../server/http/mod.ts";
import type { CoreServices } from "./services.ts";
import { readCaCerts } from "./tls.ts";

/** Dependencies of {@link serveRoutes}. */
export interface RouteDeps extends CoreServices {
  readonly spaces: HostedSpaces;
  readonly backups: BackupSchedule | undefined;
  readonly web: WebServer;
  readonly transport: MixedTransport | undefined;
}

/** Binds the web listener, which responds with 503 until {@link serveRoutes} is called. */
export function openWeb(
  { server: { listen, trustedProxies } }: KnotConfig,
  tls: CertificateFiles | undefined,
): WebServer {
  const { host, port } = parseHostPort(listen)!; // Validated when the configuration was loaded.
  return serveWeb(startupRoutes(undefined), {
    listen,
    host,
    port,
    tls,
    trustedProxies,
    clock,
    log: logger("server"),
  });
}

/** Serves the API, the web UI and the spaces' web ports until `stack` is disposed. */
export function serveRoutes(
  config: KnotConfig,
  { web, transport, backups, spaces, ...core }: RouteDeps,
  stack: AsyncDisposableStack,
): { readonly sso: SingleSignOn | undefined } {
  const { server } = config;
  const common = { ...core, spaces, version: product.version, zone: server.zone, clock };
  const webProxy = createWebProxy({ ...common, ...spaces, entropy, log: logger("proxy") }, server);
  stack.defer(() => webProxy?.close());
  const api = apiRoutes({ ...common, webProxy, backups, log: logger("api") });
  stack.defer(() => api.close());
  const ssoDeps = { ...common, config: server.oidc, timezone: server.timezone, entropy, log: logger("sso") };
  const sso = server.oidc.issuer === ""
    ? undefined
    : stack.use(new SingleSignOn({ ...ssoDeps, caCerts: readCaCerts(config) }));
  const serverFacts = new FactsReader({
    links: core.links,
    drivers: spaces.drivers,
    directories: { Database: resolve(server.dataDir), Snapshots: server.snapshots.dir, Backups: server.backup.dir },
    measure: measureDisk,
    backups,
    clock,
  });
  const forgetMember = (id: string) => core.node.forget(id);
  const cli = { executable: buildInfo().executable, directory: server.cliDir };
  const ui = uiRoutes({ ...common, webProxy, sso, cli, serverFacts, forgetMember, log: logger("ui") });
  stack.defer(() => ui.close());
  web.serve(clusterRoute(transport).route("/", api.app).route("/", ui.app), webProxy);
  return { sso };
}

/** Creates the app that handles requests during startup. */
export function startupRoutes(transport: MixedTransport | undefined): Hono {
  return clusterRoute(transport).all(
    "*",
    (c) =>
      c.json({ error: "The server is starting", code: "server_starting" satisfies ErrorCode }, 503, {
        "Retry-After": "1",
      }),
  );
}

/** Creates the endpoint for WebSocket peers, which also reports a transport mismatch. */
function clusterRoute(transport: MixedTransport | undefined): Hono {
  const app = new Hono({ getPath: normalizedPath });
  if (transport?.clusterRoute) return app.get("/cluster", transport.clusterRoute);
  return app.get("/cluster", (c) => c.json(noWebsocketClusterBody(transport ? "host_port" : "none"), 404));
}
