import { resolve } from "node:path";
import { logger, systemClock as clock, systemEntropy as entropy } from "../base/mod.ts";
import { type KnotConfig, parseHostPort } from "../config/mod.ts";
import { Agents, connectOverLinks, serveSpaceConnections } from "../runtime/connect/mod.ts";
import { dataDirReserve, DiskMonitor, measureDisk } from "../runtime/disks/mod.ts";
import { hostRoutes, MemberRanges, openEngine, openSchedulers } from "../runtime/drivers/mod.ts";
import { Editors } from "../runtime/editor/mod.ts";
import { createSpaces, type HostedSpaces } from "./hosting.ts";
import { schedulerScope } from "../cluster/node/mod.ts";
import type { CoreServices } from "./services.ts";
import { readCaCerts } from "./tls.ts";
import { openRestic, type SnapshotBackend } from "../runtime/snapshots/mod.ts";

/** Starts drivers, reconciler and connections to spaces. They stop with `stack`. */
export function startSpaces(
  config: KnotConfig,
  { node, links, accounts, resources, url }: CoreServices,
  stack: AsyncDisposableStack,
): HostedSpaces & { readonly snapshotBackend: SnapshotBackend } {
  const { server } = config;
  const { dataDir, zone } = server;
  const agents = new Agents({
    config: { ...server.agent, cacheDir: `${dataDir}/agent` },
    clock,
    log: logger("agent"),
  });
  stack.defer(() => agents.close());
  const editors = stack.use(
    new Editors({ ...server.codeServer, cacheDir: `${dataDir}/editor`, log: logger("editor") }),
  );
  const scope = () => {
    const { clusterId } = node.status();
    return clusterId && schedulerScope(clusterId);
  };
  const snapshotBackend: SnapshotBackend = {
    ...stack.use(openRestic(server.snapshots, { dataDir, caCerts: readCaCerts(config), clock })),
    config: server.snapshots,
    announceStorage: (snapshotStorage, snapshotStorageError) =>
      node.announceServices({ snapshotStorage, snapshotStorageError }),
  };
  const { networkRanges, privateRanges, gatewayImage } = server.localContainers, members = new MemberRanges(clock);
  const memberRanges = () => members.resolve(node.status().members.map(({ metadata }) => metadata?.address ?? ""));
  const spaces = createSpaces({
    node,
    nodeId: node.status().nodeId,
    resources,
    accounts,
    engines: containerEngines(config),
    network: { ranges: networkRanges, hostRoutes, privateRanges, memberRanges, gatewayImage },
    defaultLimits: server.defaultLimits,
    schedulers: openSchedulers(server, { clusterId: scope, clock }).map((driver) => stack.use(driver)),
    clock,
    entropy,
    log: logger("spaces"),
    server: {
      url,
      zone,
      timezone: server.timezone,
      wildcardDomain: server.wildcardDomain,
      nomad: server.nomad,
      configured: server.templateValues,
    },
    snapshotBackend,
    links,
    remote: connectOverLinks(links),
    agents,
    requiresServerSsh: !server.ssh.resumable,
    editor: (local) => Promise.resolve(editors.ensureStarted(local)),
    announce(drivers) {
      node.announce({ runtimes: drivers.filter((name) => name === "docker" || name === "podman") });
      node.announceServices({ drivers });
    },
  });
  if (server.wildcardDomain) node.announceServices({ wildcardDomain: server.wildcardDomain });
  spaces.start();
  stack.defer(() => spaces.close());
  const disks = new DiskMonitor({
    node,
    drivers: spaces.drivers,
    dataDir: resolve(dataDir),
    reserve: dataDirReserve(dataDir),
    measure: measureDisk,
    announce: (fullDisk) => node.announceServices({ fullDisk }),
    clock,
    log: logger("storage"),
  });
  disks.start();
  stack.defer(() => disks.close());
  if (!server.ssh.resumable) node.announceServices({ requiresServerSsh: true });
  if (server.ssh.listen !== "") {
    const sshPort = spaces.ssh.listen(parseHostPort(server.ssh.listen)!);
    node.announceServices({ sshAddress: `${new URL(url).hostname}:${sshPort}` });
  }
  serveSpaceConnections({ links, connector: spaces.connector, clock });
  return { ...spaces, snapshotBackend };
}

/** Returns the configured engines in order of preference. They need not be running. */
function containerEngines({ server: { docker, podman, localContainers } }: KnotConfig) {
  const settings = { docker, podman };
  const names = [...new Set([...localContainers.runtimePref, "docker", "podman"] as const)];
  return names.filter((name) => settings[name].host !== "").map((name) => openEngine({ name, ...settings[name] }));
}
