/** The composition root. This file has the start order; the others construct each part. */
import product from "../../deno.json" with { type: "json" };
import { adminRoutes, serveAdminSocket, SOCKET_FILE } from "../ops/admin/mod.ts";
import { serveAuditLog } from "../model/audit/mod.ts";
import { HistoryPruner, serveHistory } from "../model/history/mod.ts";
import { configureLog, logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import { watchCertificate } from "../ops/certificates/mod.ts";
import { clusterMode, type KnotConfig } from "../config/mod.ts";
import { Links } from "../cluster/links/mod.ts";
import {
  archiveLocalData,
  forgetFormerId,
  type FreshStart,
  openServerIdentity,
  otherPeers,
  rememberForeignContact,
} from "../cluster/node/mod.ts";
import { openKvStore } from "../cluster/storage/mod.ts";
import { backUp, scheduleBackups } from "./backups.ts";
import { followClusterKey, openCluster, openNode } from "./cluster.ts";
import { openWeb, serveRoutes, startupRoutes } from "./http.ts";
import { serveInvitations } from "./invitations.ts";
import { createInspector } from "./inspection.ts";
import { preparePlatform } from "./platform.ts";
import { checkStore, watchSettings } from "./secrets.ts";
import { openServices } from "./services.ts";
import { startSpaces } from "./spaces.ts";
import { openCertificate, readCaCerts } from "./tls.ts";
import { trackPasswordBackup } from "../runtime/snapshots/mod.ts";

export { inspectOffline } from "./inspection.ts";
export { backUpOffline, checkOffline, openOffline } from "./offline.ts";

/** A server that runs in this process. */
export interface RunningServer {
  /** The server's public URL. */
  readonly url: string;
  /** Resolves with the exit code when the server has stopped, for whatever reason. */
  readonly finished: Promise<number>;
  /** Shuts down gracefully. Idempotent. */
  stop(): Promise<void>;
  /**
   * Reloads changed certificate files and returns whether the server's own certificate changed.
   *
   * @throws {Error} if the files are invalid; the previous certificates stay in use
   */
  renewCertificates(): boolean;
  /** Switches to a rotated `server.oidc.client_secret`. */
  useOidcClientSecret(secret: string): void;
}

/**
 * Wires up and starts a server in this process.
 *
 * @param options `signal` aborts startup; `fresh` moves the local data aside first
 * @throws {Error} if the store, an address or a file is unusable; nothing is left running
 */
export async function startServer(
  config: KnotConfig,
  options: { signal?: AbortSignal; fresh?: FreshStart } = {},
): Promise<RunningServer> {
  await configureLog({ level: config.log.level, format: config.log.format });
  const log = logger("server");
  preparePlatform(log);
  const { dataDir, zone } = config.server;
  const exit = Promise.withResolvers<number>();
  const onExpelled = (reason: string) => {
    log.error(reason);
    exit.resolve(1);
  };
  await using stack = new AsyncDisposableStack();
  const former = options.fresh && await archiveForFreshStart(config, options.fresh);
  const store = stack.use(await openKvStore({ dataDir, log: logger("storage"), clock }));
  const certificate = await openCertificate(config, stack, options.signal);
  const web = openWeb(config, certificate);
  stack.defer(() => web.shutdown());
  const url = config.server.url.replace(/:0$/, `:${web.port}`);
  const identity = await openServerIdentity(store, { entropy, wallMs: clock.wallMs() });
  const cluster = openCluster(config, identity);
  const transport = cluster?.transport;
  const node = await openNode(config, { store, identity, cluster, url, onExpelled });
  const clusterKey = cluster && followClusterKey(config, { node, keys: cluster.keys });
  web.serve(startupRoutes(transport)); // Peers may connect back as soon as we dial them.
  await node.start();
  stack.defer(() => node.stop());
  const links = new Links({ node, endpoint: cluster?.linkEndpoint, clock, entropy, log: logger("links") });
  stack.defer(() => links.close());
  // After --adopt, the cluster that was left may still be in contact. That must not allow a second --adopt.
  if (options.fresh !== "adopt") stack.defer(rememberForeignContact({ node, store, log: logger("cluster") }));
  if (former?.formerNodeId !== undefined) {
    stack.defer(forgetFormerId({ node, formerNodeId: former.formerNodeId, log: logger("cluster") }));
  }
  const { accounts, resources } = openServices(config, { node, url, store }, stack);
  stack.use(watchSettings(config, { node, accounts }));

  const core = { node, links, accounts, resources, url };
  const spaces = startSpaces(config, core, stack);
  serveAuditLog(links, accounts.audit);
  serveHistory(links, node);
  stack.use(new HistoryPruner({ node, clock, log: logger("resources") }));
  if (certificate !== undefined) {
    const onExpiry = (certificateExpiresAtMs: number) => node.announceServices({ certificateExpiresAtMs });
    stack.use(watchCertificate({ files: certificate, reload: web.renewCertificate, onExpiry, clock, log }));
  }
  const backups = stack.use(scheduleBackups(config, node, store));

  const { sso } = serveRoutes(config, { ...core, spaces, backups, web, transport }, stack);
  links.start();
  let { oidc } = config.server; // A joining server must receive a client secret that was reloaded since the start.
  const invitations = cluster && clusterKey && await serveInvitations(
    () => ({ ...config, server: { ...config.server, oidc } }),
    { node, store, audit: accounts.audit, clusterKey, cluster },
  );

  stack.use(
    await serveAdminSocket({
      path: `${dataDir}/${SOCKET_FILE}`,
      app: adminRoutes({
        node,
        accounts,
        resources,
        check: () => checkStore(config, store),
        inspect: createInspector(config, {
          node,
          drivers: spaces.drivers,
          snapshotBackend: spaces.snapshotBackend,
          backups,
          probePath: web.probePath,
          url,
        }),
        backup: () => trackPasswordBackup(node, () => backUp(config, store)),
        stop: () => exit.resolve(0),
        maintenance: spaces.maintenance,
        invitations,
        cluster: clusterKey && {
          key: () => clusterKey.present,
          changeKey: (key, options) => clusterKey.change(key, options),
          forget: (id, options) => node.forget(id, options),
          leave: () => void node.stop({ permanently: true }).then(() => exit.resolve(0), exit.reject),
        },
        log: logger("admin"),
      }),
      log: logger("admin"),
    }),
  );
  options.signal?.throwIfAborted();
  Promise.all(resources.all.map((collection) => collection.prepare()))
    .catch((error) => log.error("Cannot build the record list indexes", { error }));
  const finished = stopOnExit(exit.promise, stack.move());
  log.info("Server started", {
    version: product.version,
    url,
    port: web.port,
    zone,
    cluster: clusterMode(config),
    dataDir,
  });
  return {
    url,
    finished,
    async stop() {
      exit.resolve(0);
      await finished;
    },
    useOidcClientSecret(clientSecret) {
      oidc = { ...oidc, clientSecret };
      sso?.useClientSecret(clientSecret);
    },
    renewCertificates() {
      transport?.trust(readCaCerts(config));
      return web.renewCertificate();
    },
  };
}

async function archiveForFreshStart({ server: { dataDir, cluster } }: KnotConfig, mode: FreshStart) {
  const peers = cluster.advertiseAddr === "" ? [] : otherPeers(cluster.peers, cluster.advertiseAddr);
  return await archiveLocalData({ how: mode, dataDir, peers, clock, log: logger("storage") });
}

/** Waits for the exit code, then stops all components in reverse start order. */
async function stopOnExit(exit: Promise<number>, stack: AsyncDisposableStack): Promise<number> {
  const log = logger("server");
  try {
    const exitCode = await exit;
    log.info("Server stopping");
    await stack.disposeAsync();
    log.info("Server stopped");
    return exitCode;
  } catch (error) {
    log.error("Graceful shutdown failed", { error });
    return 1;
  }
}
