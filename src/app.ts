import { Hono } from "hono";
import product from "../deno.json" with { type: "json" };
import { ClusterKey, createAccounts, createSealer } from "./accounts/mod.ts";
import { type Admin, adminRoutes, localAdmin, serveAdminSocket, SOCKET_FILE } from "./admin/mod.ts";
import { apiRoutes } from "./api/mod.ts";
import { serveAuditLog } from "./audit/mod.ts";
import {
  configureLog,
  decodeText,
  logger,
  seededRandom,
  systemClock as clock,
  systemEntropy as entropy,
} from "./base/mod.ts";
import { BackupSchedule, createBackup } from "./backup/mod.ts";
import { type CertificateFiles, startAcme, watchCertificate } from "./certificates/mod.ts";
import { clusterMode, type KnotConfig, parseHostPort } from "./config/mod.ts";
import { Agents, connectOverLinks, serveSpaceConnections } from "./connect/mod.ts";
import { hostRoutes, openEngine, openSchedulers } from "./drivers/mod.ts";
import { Editors } from "./editor/mod.ts";
import { createSpaces } from "./hosting/mod.ts";
import { LinkEndpoint, Links } from "./links/mod.ts";
import {
  AuditRows,
  checkDatabase,
  ClusterNode,
  type DatabaseCheck,
  EncryptedMessenger,
  forgetFormerId,
  type FreshStart,
  type NodeOptions,
  openServerIdentity,
  otherPeers,
  setLocalDataAside,
} from "./node/mod.ts";
import { createWebProxy } from "./proxy/mod.ts";
import { createResources } from "./resources/mod.ts";
import { SingleSignOn } from "./sso/mod.ts";
import {
  checkDatabaseFile,
  DATABASE_FILE,
  type Identity,
  openKvStore,
  type RecordStore,
  type SnapshotStore,
} from "./storage/mod.ts";
import {
  hostPortTransport,
  noWebsocketClusterBody,
  type Transport,
  type WebsocketTransport,
  websocketTransport,
} from "./transport/mod.ts";
import { uiRoutes } from "./ui/mod.ts";
import { normalizedPath, serveWeb, type WebServer } from "./web/mod.ts";
import {
  ClusterAdmission,
  deriveKeys,
  PACKET_PAYLOAD_BYTES_MAX,
  PROTOCOL_MAX,
  PROTOCOL_MIN,
  publicKeyText,
  ServerKeys,
} from "./wire/mod.ts";

const BOOT_ID_BYTES = 8;
const VERSION: string = product.version;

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
}

/** Admin access to the store of a stopped server. */
export interface OfflineAdmin extends AsyncDisposable {
  readonly admin: Admin;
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
  const { dataDir, zone } = config.server;
  const exit = Promise.withResolvers<number>();
  const onExpelled = (reason: string) => {
    log.error(reason);
    exit.resolve(1);
  };
  await using parts = new AsyncDisposableStack();
  const former = options.fresh && await setAside(config, options.fresh);
  const store = parts.use(await openKvStore({ dataDir, log: logger("storage"), clock }));
  const { server } = config;
  const certificate = server.acme.enabled
    ? parts.use(
      await startAcme({ server, caCerts: authorities(config), clock, log: logger("acme"), signal: options.signal }),
    )
    : server.tls.certFile === ""
    ? undefined
    : server.tls;
  const web = openWeb(config, certificate);
  parts.defer(() => web.shutdown());
  const url = config.server.url.replace(/:0$/, `:${web.port}`);
  const identity = await openServerIdentity(store, { entropy, wallMs: clock.wallMs() });
  const cluster = openCluster(config, identity);
  const transport = cluster?.transport;
  const node = await openNode(config, { store, identity, cluster, url, onExpelled });
  const clusterKey = cluster && followClusterKey(config, { node, keys: cluster.keys });
  web.serve(starting(transport)); // Peers may connect back as soon as we dial them.
  await node.start();
  parts.defer(() => node.stop());
  const links = new Links({ node, endpoint: cluster?.linkEndpoint, clock, entropy, log: logger("links") });
  parts.defer(() => links.close());
  if (former?.formerNodeId !== undefined) {
    parts.defer(forgetFormerId({ node, formerNodeId: former.formerNodeId, log: logger("cluster") }));
  }
  const { accounts, resources } = services(config, { node, url, store });
  parts.defer(() => accounts.close());
  parts.defer(() => resources.close());

  const agents = new Agents({
    config: { ...config.server.agent, cacheDir: `${dataDir}/agent` },
    clock,
    log: logger("agent"),
  });
  parts.defer(() => agents.close());
  const editors = parts.use(
    new Editors({ ...server.codeServer, cacheDir: `${dataDir}/editor`, log: logger("editor") }),
  );
  const spaces = createSpaces({
    node,
    nodeId: identity.nodeId,
    resources,
    accounts,
    engines: containerEngines(config),
    network: { ranges: config.server.localContainers.networkRanges, hostRoutes },
    schedulers: openSchedulers(server, { clusterId: () => node.status().clusterId, clock }).map((driver) =>
      parts.use(driver)
    ),
    clock,
    entropy,
    log: logger("spaces"),
    server: {
      url,
      zone,
      timezone: config.server.timezone,
      wildcardDomain: config.server.wildcardDomain,
      nomad: server.nomad,
      configured: server.templateValues,
    },
    withSetup: true,
    links,
    remote: connectOverLinks(links),
    agent: (local) => agents.of(local),
    editor: (local) => Promise.resolve(editors.ensureStarted(local)),
    announce(drivers) {
      node.announce({ runtimes: drivers.filter((name) => name === "docker" || name === "podman") });
      node.announceServices({ drivers });
    },
  });
  spaces.start();
  parts.defer(() => spaces.close());
  if (server.ssh.listen !== "") {
    const sshPort = spaces.ssh.listen(parseHostPort(server.ssh.listen)!);
    node.announceServices({ sshAddress: `${new URL(url).hostname}:${sshPort}` });
  }
  serveSpaceConnections({ links, connector: spaces.connector, clock });

  serveAuditLog(links, accounts.audit);
  if (certificate !== undefined) {
    const onExpiry = (certificateExpiresAtMs: number) => node.announceServices({ certificateExpiresAtMs });
    parts.use(watchCertificate({ files: certificate, reload: web.renewCertificate, onExpiry, clock, log }));
  }
  const backups = parts.use(scheduleBackups(config, node, store));

  const common = { node, links, accounts, resources, spaces, version: VERSION, zone, url, clock };
  const webProxy = createWebProxy({ ...common, ...spaces, entropy, log: logger("proxy") }, server);
  parts.defer(() => webProxy?.close());
  const api = apiRoutes({ ...common, webProxy, backups, log: logger("api") });
  parts.defer(() => api.close());
  const ssoDeps = { ...common, config: server.oidc, timezone: server.timezone, entropy, log: logger("sso") };
  const sso = server.oidc.issuer === ""
    ? undefined
    : parts.use(new SingleSignOn({ ...ssoDeps, caCerts: authorities(config) }));
  const ui = uiRoutes({ ...common, webProxy, sso, log: logger("ui") });
  parts.defer(() => ui.close());
  web.serve(clusterRoute(transport).route("/", api.app).route("/", ui.app), webProxy);
  links.start();

  parts.use(
    await serveAdminSocket({
      path: `${dataDir}/${SOCKET_FILE}`,
      app: adminRoutes({
        node,
        accounts,
        resources,
        check: () => checkDatabase(store),
        backup: () => backUp(config, store),
        stop: () => exit.resolve(0),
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
  const finished = stopOnExit(exit.promise, parts.move());
  log.info("Server started", { version: VERSION, url, port: web.port, zone, cluster: clusterMode(config), dataDir });
  return {
    url,
    finished,
    async stop() {
      exit.resolve(0);
      await finished;
    },
    renewCertificates() {
      if (transport !== undefined && "trust" in transport) transport.trust(authorities(config));
      return web.renewCertificate();
    },
  };
}

async function setAside({ server: { dataDir, cluster } }: KnotConfig, how: FreshStart) {
  const peers = cluster.advertiseAddr === "" ? [] : otherPeers(cluster.peers, cluster.advertiseAddr);
  return await setLocalDataAside({ how, dataDir, peers, clock, log: logger("storage") });
}

/** Waits for the exit code, then stops all components in reverse start order. */
async function stopOnExit(exit: Promise<number>, parts: AsyncDisposableStack): Promise<number> {
  const log = logger("server");
  try {
    const exitCode = await exit;
    log.info("Server stopping");
    await parts.disposeAsync();
    log.info("Server stopped");
    return exitCode;
  } catch (error) {
    log.error("Graceful shutdown failed", { error });
    return 1;
  }
}

/**
 * Opens a stopped server's data directory for administration. Changes replicate at the next start.
 *
 * @throws {Error} if the store cannot be opened
 */
export async function openOffline(config: KnotConfig): Promise<OfflineAdmin> {
  await configureLog({ level: "warn", format: config.log.format });
  await using parts = new AsyncDisposableStack();
  const store = parts.use(await openKvStore({ dataDir: config.server.dataDir, log: logger("storage"), clock }));
  const { url } = config.server;
  const identity = await openServerIdentity(store, { entropy, wallMs: clock.wallMs() });
  const node = await openNode(config, { store, identity, cluster: undefined, url });
  await node.start();
  parts.defer(() => node.stop());
  const { accounts, resources } = services(config, { node, url, store });
  parts.defer(() => accounts.close());
  parts.defer(() => resources.close());
  const rest = parts.move();
  return {
    admin: localAdmin({ node, accounts, resources, check: () => checkDatabase(store) }),
    [Symbol.asyncDispose]: () => rest.disposeAsync(),
  };
}

/**
 * Checks a stopped server's database without modifying it.
 *
 * @returns file-level `faults`, and the row `check` if the rows are readable
 * @throws {Error} if the file cannot be read at all
 */
export async function checkOffline(config: KnotConfig): Promise<{ faults: string[]; check?: DatabaseCheck }> {
  const { dataDir } = config.server;
  await configureLog({ level: "warn", format: config.log.format });
  await using store = await openKvStore({ dataDir, readOnly: true, log: logger("storage"), clock });
  const faults = checkDatabaseFile(`${dataDir}/${DATABASE_FILE}`);
  try {
    return { faults, check: await checkDatabase(store) };
  } catch (error) {
    return { faults: [...faults, (error as Error).message] };
  }
}

/** Returns the configured engines in order of preference. They need not be running. */
function containerEngines({ server: { docker, podman, localContainers } }: KnotConfig) {
  const settings = { docker, podman };
  const names = [...new Set([...localContainers.runtimePref, "docker", "podman"] as const)];
  return names.filter((name) => settings[name].host !== "").map((name) => openEngine({ name, ...settings[name] }));
}

function services(config: KnotConfig, { node, url, store }: { node: ClusterNode; url: string; store: RecordStore }) {
  const { dataDir, encrypt, authIpRateLimiting, totp, oidc, zone, timezone, auditRetentionDays } = config.server;
  const accounts = createAccounts({
    node,
    clock,
    entropy,
    log: logger("accounts"),
    config: { dataDir, url, encrypt, timezone, ipRateLimiting: authIpRateLimiting, totp, oidc },
    audit: { store: new AuditRows(store), zone, retentionDays: auditRetentionDays },
  });
  const resources = createResources({ node, clock, entropy, accounts, zone, timezone, log: logger("resources") });
  return { accounts, resources };
}

async function openNode(
  { server }: KnotConfig,
  { store, identity: { nodeId }, cluster, url, onExpelled }: {
    store: RecordStore;
    identity: Identity;
    cluster: ClusterParts | undefined;
    url: string;
    onExpelled?: (reason: string) => void;
  },
): Promise<ClusterNode> {
  const bootId = hex(entropy(BOOT_ID_BYTES));
  return await ClusterNode.open({
    nodeId,
    bootId,
    metadata: {
      address: server.cluster.advertiseAddr,
      zone: server.zone,
      hostname: server.hostname,
      version: VERSION,
      apiEndpoint: url,
      publicKey: cluster === undefined ? "" : publicKeyText(cluster.keys.own.publicKey),
      clusterKeyId: cluster?.keys.cluster.idHex ?? "",
      protocolMin: PROTOCOL_MIN,
      protocolMax: PROTOCOL_MAX,
    },
    store,
    clock,
    random: seededRandom(new DataView(entropy(4).buffer).getUint32(0)),
    entropy,
    log: logger("cluster"),
    probeIdleStore: true,
    freeMemoryBytes: () => Deno.systemMemoryInfo().available,
    onExpelled,
    cluster: cluster && clusterOptions(server.cluster, { nodeId, bootId, ...cluster }),
  });
}

function clusterOptions(
  cluster: KnotConfig["server"]["cluster"],
  { nodeId, bootId, transport, keys, linkEndpoint }: ClusterParts & { nodeId: string; bootId: string },
): NodeOptions["cluster"] {
  return {
    peers: cluster.peers,
    packetBytesMax: PACKET_PAYLOAD_BYTES_MAX,
    hasDatagrams: transport.packetBytesMax > 0 && !cluster.tcpOnly,
    messenger: (events) =>
      linkEndpoint.wrapMessenger(events, (transport, events) =>
        new EncryptedMessenger({
          nodeId,
          bootId,
          transport,
          keys,
          compression: cluster.compression,
          streamsOnly: cluster.tcpOnly,
          keepConnections: transport.packetBytesMax === 0,
          clock,
          entropy,
          log: logger("cluster"),
        }, events)),
  };
}

/** Components that exist only in cluster mode. */
interface ClusterParts {
  readonly keys: ServerKeys;
  readonly transport: Transport | WebsocketTransport;
  readonly linkEndpoint: LinkEndpoint;
}

function openCluster(config: KnotConfig, { secretKey }: Identity): ClusterParts | undefined {
  if (clusterMode(config) === "off") return undefined;
  const keys = new ServerKeys({ secretKey, cluster: deriveKeys(config.server.cluster.key) });
  const transport = clusterTransport(config, keys);
  return { keys, transport, linkEndpoint: new LinkEndpoint({ transport, keys, clock }) };
}

/** Replaces the configured cluster key with the replicated one, now and after each rotation. */
function followClusterKey({ server }: KnotConfig, { node, keys }: { node: ClusterNode; keys: ServerKeys }): ClusterKey {
  return new ClusterKey({
    node,
    sealer: createSealer(server.encrypt, entropy),
    entropy,
    configured: server.cluster.key,
    log: logger("cluster"),
    use(key, members) {
      keys.cluster = deriveKeys(key);
      keys.members = members;
      node.announceKey(keys.cluster.idHex, members);
    },
  });
}

function clusterTransport(config: KnotConfig, keys: ServerKeys): Transport | WebsocketTransport {
  const { cluster, tls } = config.server;
  const log = logger("transport");
  if (clusterMode(config) === "host_port") {
    return hostPortTransport({ advertiseAddr: cluster.advertiseAddr, bindAddr: cluster.bindAddr, clock, log });
  }
  return websocketTransport({
    advertiseAddr: cluster.advertiseAddr,
    admission: new ClusterAdmission({ keys, entropy, now: () => clock.monotonicMs() }),
    caCerts: authorities(config),
    skipVerify: tls.skipVerify,
    useProxy: cluster.useProxy,
    clock,
    log,
  });
}

/** Reads the private CA certificates used to verify peers, if configured. */
function authorities({ server: { tls } }: KnotConfig): string[] {
  return tls.caFile === "" ? [] : [decodeText(Deno.readFileSync(tls.caFile))];
}

/** Creates the endpoint for WebSocket peers, which also reports a transport mismatch. */
function clusterRoute(transport: Transport | WebsocketTransport | undefined): Hono {
  const app = new Hono({ getPath: normalizedPath });
  if (transport !== undefined && "clusterRoute" in transport) return app.get("/cluster", transport.clusterRoute);
  return app.get("/cluster", (c) => c.json(noWebsocketClusterBody(transport ? "host_port" : "none"), 404));
}

/** Creates the app that handles requests during startup. */
function starting(transport: Transport | undefined): Hono {
  return clusterRoute(transport).all(
    "*",
    (c) => c.json({ error: "The server is starting" }, 503, { "Retry-After": "1" }),
  );
}

function openWeb({ server: { listen, trustedProxies } }: KnotConfig, tls: CertificateFiles | undefined): WebServer {
  const { host, port } = parseHostPort(listen)!; // Validated when the configuration was loaded.
  return serveWeb(starting(undefined), {
    listen,
    host,
    port,
    tls,
    trustedProxies,
    clock,
    log: logger("server"),
  });
}

function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Streams a backup of a stopped server. @throws {Error} if the database cannot be opened */
export async function* backUpOffline(config: KnotConfig): AsyncGenerator<Uint8Array> {
  await configureLog({ level: "warn", format: config.log.format });
  await using store = await openKvStore({
    dataDir: config.server.dataDir,
    readOnly: true,
    log: logger("storage"),
    clock,
  });
  yield* backUp(config, store);
}

function backUp({ server: { encrypt, hostname } }: KnotConfig, store: SnapshotStore): AsyncIterable<Uint8Array> {
  const sealer = createSealer(encrypt, entropy);
  return createBackup({ store, sealer, hostname, version: VERSION, clock, log: logger("backup") });
}

function scheduleBackups(config: KnotConfig, node: ClusterNode, store: SnapshotStore): BackupSchedule | undefined {
  if (config.server.backup.dir === "") return undefined;
  return new BackupSchedule({
    config: config.server.backup,
    nodeId: node.status().nodeId,
    createBackup: () => backUp(config, store),
    isReady: () => node.status().readiness.kind === "ready",
    clock,
    log: logger("backup"),
  });
}
