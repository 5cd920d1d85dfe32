import { systemEntropy } from "../../src/base/mod.ts";
import { createSpaces, type HostedSpaces, type SpacesDeps } from "../../src/app/hosting.ts";
import { Links } from "../../src/cluster/links/mod.ts";
import { AgentStartError, ConnectError, connectOverLinks } from "../../src/runtime/connect/mod.ts";
import { memoryWorkers } from "./memory_snapshots.ts";

type RequiredDeps = "node" | "resources" | "accounts" | "clock" | "log";

const NO_PROGRAMS = "The simulated engine runs no programs";
const unavailable = () => Promise.reject(new ConnectError("unavailable", NO_PROGRAMS));

/** Agents that never start, so that terminals and sessions run through the driver. They show no warning about it. */
export const NO_AGENTS: SpacesDeps["agents"] = {
  find: () => Promise.resolve(undefined),
  ensure: (local) => Promise.reject(Object.assign(new AgentStartError(local, NO_PROGRAMS), { warning: undefined })),
  of: () => ({ dial: unavailable, listen: unavailable, sftp: unavailable, ports: unavailable }),
  onStatus() {},
};

/** Creates the spaces subsystem without starting it. By default it has no engine, no peers and no snapshot storage. */
export function idleSpaces(deps: Pick<SpacesDeps, RequiredDeps> & Partial<SpacesDeps>): HostedSpaces {
  const { node, clock, log, entropy = systemEntropy, links = new Links({ node, clock, entropy, log }) } = deps;
  return createSpaces({
    nodeId: node.status().nodeId,
    engines: [],
    network: { ranges: [], hostRoutes: () => Promise.resolve([]) },
    defaultLimits: { pidsLimit: 0, memoryBytes: 0, cpus: 0 },
    remote: connectOverLinks(links),
    agents: NO_AGENTS,
    editor: unavailable,
    requiresServerSsh: false,
    server: { url: "http://127.0.0.1:3000", zone: "au", timezone: "UTC" },
    announce() {},
    ...deps,
    entropy,
    links,
    schedulers: deps.schedulers ?? [],
    snapshotBackend: deps.snapshotBackend ?? {
      config: { intervalMs: 0, keep: { hourly: 0, daily: 0, weekly: 0 }, maxBytes: 0, maxRepositoryBytes: 0 },
      workers: memoryWorkers(new Map()),
      announceStorage() {},
    },
  });
}
