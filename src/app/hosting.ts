import { type Accounts, OwnerIndex } from "../model/accounts/mod.ts";
import type { Clock, Entropy, Logger } from "../base/mod.ts";
import {
  AccessGuard,
  type ConnectorDeps,
  HostedSessions,
  type HostedSessionsDeps,
  type LocalSpace,
  LocalSpaces,
  SpaceConnector,
} from "../runtime/connect/mod.ts";
import {
  type DefaultLimits,
  dockerDrivers,
  type Driver,
  type DriverInstance,
  type DriverName,
  DriverRegistry,
  type Engine,
  type NetworkSettings,
} from "../runtime/drivers/mod.ts";
import { createMaintenance } from "../runtime/maintenance/mod.ts";
import { createMoves, type MoveLinks } from "../runtime/moves/mod.ts";
import {
  ClusterVolumes,
  createVolumes,
  type LocalCopies,
  UnusedVolumes,
  VolumeLedger,
} from "../runtime/volumes/mod.ts";
import type { Node } from "../cluster/node/mod.ts";
import {
  Adoption,
  Claims,
  Executor,
  HealthChecks,
  IdleTimers,
  isShared,
  Observer,
  Reconciler,
  type ServerValues,
  ServiceSupervisor,
  StatusWriter,
  storedVolumesOf,
  Takeover,
  TemplateValues,
  Workloads,
} from "../runtime/reconciler/mod.ts";
import { Environments, Provisioner, SecretDelivery } from "../runtime/provisioning/mod.ts";
import { PrebuildBuilder, PrebuildCache } from "../runtime/prebuilds/mod.ts";
import type { Resources } from "../model/resources/mod.ts";
import {
  LastUseRecorder,
  RunPolicies,
  ShareIndex,
  type Space,
  SpaceService,
  SpaceSharing,
} from "../model/spaces/mod.ts";
import { OperationService, type Spaces } from "../runtime/subsystem/mod.ts";
import { portEnvironment } from "../server/proxy/mod.ts";
import { SshServer } from "../server/ssh/mod.ts";
import { createSnapshots, type SnapshotBackend } from "../runtime/snapshots/mod.ts";

/** Dependencies of {@link createSpaces}. All are required, so that omitting one cannot silently disable a feature. */
export interface SpacesDeps
  extends Pick<ConnectorDeps, "remote" | "editor">, Pick<HostedSessionsDeps, "agents" | "requiresServerSsh"> {
  readonly node: Node;
  readonly nodeId: string;
  readonly resources: Resources;
  readonly accounts: Accounts;
  /** Container engines in order of preference. They need not be running. */
  readonly engines: readonly Engine[];
  /** The address ranges for the private network of each user in the engines. */
  readonly network: NetworkSettings;
  /** Further drivers, ranked after the engines. */
  readonly schedulers: readonly Driver[];
  readonly defaultLimits: DefaultLimits;
  readonly links: MoveLinks;
  readonly snapshotBackend: SnapshotBackend;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  readonly server: ServerValues;
  /** Announces the available drivers to the cluster. */
  readonly announce: (drivers: readonly DriverName[]) => void;
}

/** The spaces subsystem with its SSH server. */
export interface HostedSpaces extends Spaces {
  readonly ssh: SshServer;
  readonly localCopies: LocalCopies;
}

/** Creates the subsystem without starting it. */
export function createSpaces(deps: SpacesDeps): HostedSpaces {
  const { node, nodeId, resources, accounts, links, agents, clock, entropy, log, server, requiresServerSsh } = deps;
  const { audit, sealer } = accounts,
    { gitKeys, gitCredentials, personalSecrets } = resources,
    { zone, timezone } = server;
  // The components below report changes to the reconciler, which is created from them later.
  const enqueue = (spaceId: string) => reconciler.enqueue(spaceId);

  // Records, and the runtimes that hold containers and volumes.
  const owned = new OwnerIndex(node, "space");
  const shareIndex = new ShareIndex(node);
  const ledger = new VolumeLedger(node);
  const policies = new RunPolicies({ node, resources, owned, clock, timezone });
  const service = new SpaceService({
    node,
    resources,
    owned,
    shareIndex,
    policies,
    deletedSpaces: ledger,
    audit,
    clock,
    entropy,
    zone,
  });
  const secrets = new SecretDelivery(personalSecrets);
  const isMember = (serverId: string) => node.status().members.some(({ id }) => id === serverId);
  const drivers: DriverRegistry = new DriverRegistry({
    drivers: [
      ...dockerDrivers(deps.engines, { serverId: nodeId, isMember, network: deps.network, log }),
      ...deps.schedulers,
    ],
    clock,
    log,
    onAvailabilityChange: deps.announce,
    onConnect: () => reconciler.resync(),
    onInstanceChange(spaceId) {
      enqueue(spaceId);
      secrets.invalidate(spaceId);
      volumes.collector.recheck();
    },
  });
  const claims = new Claims({ node, nodeId, zone, drivers, ledger });
  const volumes = createVolumes({ node, nodeId, drivers, ledger, claims, links, audit, clock, entropy, log });
  const { copies, losses, collector, localCopies } = volumes;
  const workloads = createWorkloads(deps, { drivers, ledger, claims });

  // Access to the spaces of this server.
  const environments = new Environments({
    node,
    gitKeys,
    gitCredentials,
    secrets,
    directoriesOf: (space) => workloads.directoriesOf(space),
    portVariablesOf: (space) => portEnvironment({ node, resources, server }, space, { isPermanent: false }),
  });
  const environmentOf = (local: LocalSpace) => environments.variablesOf(local);
  const localSpaces = new LocalSpaces({ node, nodeId, drivers, clock, environmentOf });
  const idle: IdleTimers = new IdleTimers({
    node,
    clock,
    log,
    onChange: enqueue,
    notify: (spaceId, text) => sessions.notify(spaceId, text),
  });
  const lastUse = new LastUseRecorder({ node, log });
  const userTraffic = {
    touch(spaceId: string) {
      idle.touch(spaceId);
      lastUse.touch(spaceId);
    },
  };
  const guard = new AccessGuard({ node, accounts, clock });
  const sessions = new HostedSessions({
    node,
    nodeId,
    localSpaces,
    agents,
    guard,
    idle: userTraffic,
    requiresServerSsh,
    clock,
  });
  const connector = new SpaceConnector({
    nodeId,
    guard,
    localSpaces,
    sessions,
    clock,
    idle: userTraffic,
    remote: deps.remote,
    agent: (local) => agents.of(local),
    editor: deps.editor,
    setupLogs: (spaceId, options) => provisioner.logs(spaceId, options),
    pullProgress: (spaceId) => reconciler.pullProgress(spaceId),
    storedVolumes: (space, signal) => storedVolumesOf({ ledger, drivers, workloads }, space, signal),
  });
  const ssh = new SshServer({
    node,
    nodeId,
    accounts,
    shareIndex,
    service,
    connector,
    requiresServerSsh,
    clock,
    entropy,
    log,
  });

  // Prebuilds: the loop that builds them, and their use at a space's first start.
  const prebuildDeps = {
    node,
    nodeId,
    resources,
    drivers,
    workloads,
    ledger,
    localCopies,
    gitKeys,
    gitCredentials,
    clock,
    log,
  };
  const prebuildBuilder = new PrebuildBuilder({ ...prebuildDeps, service, localSpaces, environments, zone });
  const prebuildCache = new PrebuildCache(prebuildDeps);

  // Converging workloads on their desired state.
  const health = new HealthChecks({ node, resources, clock, onChange: enqueue });
  const supervisor = new ServiceSupervisor({ clock, onChange: enqueue });
  const observer = new Observer({ node, nodeId, drivers, ledger, policies, health, supervisor, idle, clock });
  const status = new StatusWriter({ node, nodeId, zone, observer, health, supervisor, workloads });
  const beforeStop = (instance: DriverInstance) => localSpaces.drain(instance);
  const reconciler: Reconciler = new Reconciler({
    node,
    observer,
    executor: new Executor({
      node,
      observer,
      status,
      workloads,
      ledger,
      losses,
      beforeStop,
      beforeCreate: (space, context) => prebuildCache.beforeCreate(space, context),
    }),
    adoption: new Adoption({ node, nodeId, zone, resources, drivers, ledger, status }),
    status,
    supervisor,
    workloads,
    ledger,
    claims,
    copies,
    clock,
    log,
  });
  const takeovers = deps.schedulers.filter(isShared).map((driver) =>
    new Takeover(driver, { node, nodeId, zone, drivers, ledger, claims, clock, log, enqueue })
  );

  // Long-running operations.
  const provisioner = new Provisioner({
    node,
    nodeId,
    localSpaces,
    environments,
    secrets,
    personalSecrets,
    gitKeys,
    idle,
    clock,
    log,
  });
  const moves = createMoves({
    node,
    nodeId,
    resources,
    links,
    drivers,
    workloads,
    ledger,
    claims,
    copies,
    losses,
    audit,
    clock,
    entropy,
    log,
  });
  const snapshots = createSnapshots({
    node,
    nodeId,
    resources,
    service,
    links,
    snapshotBackend: deps.snapshotBackend,
    drivers,
    workloads,
    ledger,
    claims,
    copies,
    losses,
    collector,
    localCopies,
    sealer,
    audit,
    clock,
    entropy,
    log,
  });
  const maintenance = createMaintenance({
    node,
    nodeId,
    resources,
    service,
    moves: moves.service,
    snapshots,
    links,
    drivers,
    workloads,
    ledger,
    claims,
    audit,
    clock,
    entropy,
    log,
  });
  const unusedVolumes = new UnusedVolumes({
    node,
    nodeId,
    drivers,
    ledger,
    collector,
    workloadFor: (space, driver) => workloads.forReading(space, driver),
    audit,
    clock,
  });

  return {
    service,
    operations: new OperationService({ node, audit, moves: moves.service, snapshots }),
    moves: moves.service,
    snapshots,
    maintenance: maintenance.service,
    sharing: new SpaceSharing({ node, audit }),
    policies,
    connector,
    ssh,
    localSpaces,
    sessions,
    reconciler,
    drivers,
    ledger,
    localCopies,
    volumeLosses: losses,
    unusedVolumes,
    clusterVolumes: new ClusterVolumes({ node, links, local: unusedVolumes, service, clock }),
    start() {
      reconciler.start();
      volumes.start();
      moves.start();
      snapshots.start();
      maintenance.start();
      drivers.start();
      sessions.start();
      provisioner.start();
      prebuildBuilder.start();
      for (const takeover of takeovers) takeover.start();
    },
    async close() {
      drivers.close();
      for (const takeover of takeovers) takeover.close();
      const closing = Promise.all([
        maintenance.close(),
        provisioner.close(),
        prebuildBuilder.close(),
        sessions.close(),
        reconciler.close(),
        volumes.close(),
        moves.close(),
        snapshots.close(),
      ]);
      guard.close();
      await Promise.all([closing, connector.close()]);
      ssh.close();
      idle.close();
      health.close();
      supervisor.close();
      owned.close();
      shareIndex.close();
    },
  };
}

/** Creates the component that renders a space's template into the workload that a driver runs. */
function createWorkloads(
  { node, resources, accounts, server, defaultLimits }: SpacesDeps,
  { drivers, ledger, claims }: { drivers: DriverRegistry; ledger: VolumeLedger; claims: Claims },
): Workloads {
  const values = new TemplateValues({
    node,
    server,
    variables: () => resources.variableValues(),
    decrypt: (ciphertext) => accounts.sealer.open(ciphertext),
  });
  // Vite rejects requests for host names that it does not know.
  const domain = server.wildcardDomain?.replace(/:\d+$/, "");
  const environment = (space: Space) => [
    ...domain ? [`__VITE_ADDITIONAL_SERVER_ALLOWED_HOSTS=${domain}`] : [],
    ...portEnvironment({ node, resources, server }, space, { isPermanent: true }),
  ];
  return new Workloads({ node, resources, server, drivers, ledger, claims, values, environment, defaultLimits });
}
