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
  type DriverName,
  DriverRegistry,
  type Engine,
  type NetworkSettings,
} from "../runtime/drivers/mod.ts";
import { createMaintenance } from "../runtime/maintenance/mod.ts";
import { createMoves, type MoveLinks } from "../runtime/moves/mod.ts";
import {
  createVolumes,
  UnusedVolumes,
  type VolumeCopies,
  VolumeLedger,
  type VolumeLosses,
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
import { Environments, Provisioner } from "../runtime/provisioning/mod.ts";
import type { Resources } from "../model/resources/mod.ts";
import {
  LastUseRecorder,
  RunPolicies,
  ShareIndex,
  type Space,
  SpaceService,
  SpaceSharing,
} from "../model/spaces/mod.ts";
import type { Spaces } from "../runtime/subsystem/mod.ts";
import { portEnvironment } from "../server/proxy/mod.ts";
import { SshServer } from "../server/ssh/mod.ts";
import { createSnapshots, type SnapshotBackend } from "../runtime/snapshots/mod.ts";

/** Dependencies of {@link createSpaces}. */
export interface SpacesDeps
  extends Pick<ConnectorDeps, "remote" | "agent" | "editor">, Pick<HostedSessionsDeps, "agents" | "requiresServerSsh"> {
  readonly node: Node;
  readonly nodeId: string;
  readonly resources: Resources;
  readonly accounts: Accounts;
  /** Container engines in order of preference. They need not be running. */
  readonly engines: readonly Engine[];
  /** Enables a private network per user in the engines. */
  readonly network?: NetworkSettings;
  /** Further drivers, ranked after the engines. */
  readonly schedulers?: readonly Driver[];
  readonly defaultLimits?: DefaultLimits;
  readonly links?: MoveLinks;
  readonly snapshotBackend?: SnapshotBackend;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  readonly server: ServerValues;
  /** Runs Git configuration and setup in spaces, which needs a runtime that really executes scripts. */
  readonly withSetup?: boolean;
  /** Announces the available drivers to the cluster. */
  readonly announce: (drivers: readonly DriverName[]) => void;
}

/** The spaces subsystem with its SSH server. */
export interface HostedSpaces extends Spaces {
  readonly ssh: SshServer;
}

/** Creates the subsystem without starting it. */
export function createSpaces(deps: SpacesDeps): HostedSpaces {
  const { node, nodeId, accounts, server: { zone, timezone } } = deps;
  const isMember = (serverId: string) => node.status().members.some(({ id }) => id === serverId);
  const drivers: DriverRegistry = new DriverRegistry({
    ...deps,
    drivers: [
      ...dockerDrivers(deps.engines, { serverId: nodeId, isMember, network: deps.network }),
      ...deps.schedulers ?? [],
    ],
    onAvailabilityChange: deps.announce,
    onConnect: () => reconciler.resync(),
    onInstanceChange(spaceId) {
      reconciler.enqueue(spaceId);
      volumes.collector.recheck();
    },
  });
  const owned = new OwnerIndex(node, "space");
  const shareIndex = new ShareIndex(node);
  const ledger = new VolumeLedger(node);
  const policies = new RunPolicies({ ...deps, owned, timezone });
  const { gitKeys, gitCredentials } = deps.resources;
  const environments: Environments = new Environments({
    node,
    gitKeys,
    gitCredentials,
    directoriesOf: (space) => workloads.directoriesOf(space),
    portVariablesOf: (space) => portEnvironment(deps, space, { isPermanent: false }),
  });
  const environmentOf = deps.withSetup ? (local: LocalSpace) => environments.variablesOf(local) : undefined;
  const localSpaces = new LocalSpaces({ ...deps, drivers, environmentOf });
  const idle: IdleTimers = new IdleTimers({
    ...deps,
    onChange: (spaceId) => reconciler.enqueue(spaceId),
    notify: (spaceId, text) => sessions.notify(spaceId, text),
  });
  const claims = new Claims({ ...deps, zone, drivers, ledger });
  const volumes = createVolumes({ ...deps, drivers, ledger, claims, audit: accounts.audit });
  const shared = {
    copies: volumes.copies,
    losses: volumes.losses,
    ...deps,
    idle,
    zone,
    audit: accounts.audit,
    claims,
    drivers,
    owned,
    shareIndex,
    ledger,
    policies,
    localSpaces,
  };
  const { reconciler, health, supervisor, workloads } = createReconciler(shared);
  const moves = createMoves({ ...shared, workloads });
  const enqueue = (spaceId: string) => reconciler.enqueue(spaceId);
  const takeovers = (deps.schedulers ?? []).filter(isShared).map((driver) =>
    new Takeover(driver, { ...shared, enqueue })
  );
  const guard = new AccessGuard(shared);
  const lastUse = new LastUseRecorder(deps);
  const userTraffic = {
    touch(spaceId: string) {
      idle.touch(spaceId);
      lastUse.touch(spaceId);
    },
  };
  const sessions = new HostedSessions({ ...shared, guard, idle: userTraffic });
  const pullProgress = (spaceId: string) => reconciler.pullProgress(spaceId);
  const service = new SpaceService({ ...shared, deletedSpaces: ledger });
  const snapshots = createSnapshots({ ...shared, workloads, service, sealer: accounts.sealer });
  const maintenance = createMaintenance({ ...shared, workloads, service, snapshots, moves: moves.service });
  const provisioner = new Provisioner({ ...shared, gitKeys, environments });
  const setupLogs = provisioner.logs.bind(provisioner);
  const connector = new SpaceConnector({
    ...shared,
    guard,
    sessions,
    idle: userTraffic,
    setupLogs,
    pullProgress,
    storedVolumes: (space, signal) => storedVolumesOf({ ...shared, workloads }, space, signal),
  });
  const ssh = new SshServer({ ...deps, shareIndex, service, connector });
  return {
    service,
    moves: moves.service,
    snapshots,
    maintenance: maintenance.service,
    sharing: new SpaceSharing(shared),
    policies,
    connector,
    ssh,
    localSpaces,
    sessions,
    reconciler,
    drivers,
    ledger,
    volumeLosses: volumes.losses,
    unusedVolumes: new UnusedVolumes({
      ...shared,
      collector: volumes.collector,
      workloadFor: (space, driver) => workloads.forReading(space, driver),
    }),
    start() {
      reconciler.start();
      volumes.start();
      moves.start();
      snapshots.start();
      drivers.start();
      sessions.start();
      if (deps.withSetup) provisioner.start();
      for (const takeover of takeovers) takeover.start();
    },
    async close() {
      drivers.close();
      for (const takeover of takeovers) takeover.close();
      const closing = Promise.all([
        maintenance.close(),
        provisioner.close(),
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

function createReconciler(
  deps:
    & SpacesDeps
    & { readonly claims: Claims; readonly copies: VolumeCopies; readonly losses: VolumeLosses }
    & Pick<Spaces, "drivers" | "ledger" | "policies" | "localSpaces">
    & {
      idle: IdleTimers;
    },
) {
  const { node, resources, accounts, server, localSpaces } = deps;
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
    ...portEnvironment(deps, space, { isPermanent: true }),
  ];
  const workloads = new Workloads({ ...deps, values, environment });
  const health = new HealthChecks({ ...deps, onChange: (spaceId) => reconciler.enqueue(spaceId) });
  const supervisor = new ServiceSupervisor({ ...deps, onChange: (spaceId) => reconciler.enqueue(spaceId) });
  const observer = new Observer({ ...deps, health, supervisor });
  const status = new StatusWriter({ ...deps, zone: server.zone, observer, health, supervisor, workloads });
  const shared = { ...deps, observer, status, supervisor, workloads };
  const reconciler: Reconciler = new Reconciler({
    ...shared,
    executor: new Executor({ ...shared, beforeStop: (instance) => localSpaces.drain(instance) }),
    adoption: new Adoption({ ...shared, zone: server.zone }),
  });
  return { reconciler, health, supervisor, workloads };
}
