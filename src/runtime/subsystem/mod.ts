/** The runtime group as the server's adapters see it. `src/app/hosting.ts` assembles it. */
import type { RunPolicies, SpaceService, SpaceSharing } from "../../model/spaces/mod.ts";
import type { Connector, HostedSessions, LocalSpaces } from "../connect/mod.ts";
import type { DriverRegistry } from "../drivers/mod.ts";
import type { MaintenanceService } from "../maintenance/mod.ts";
import type { MoveService } from "../moves/mod.ts";
import type { Reconciler } from "../reconciler/mod.ts";
import type { ClusterVolumes, UnusedVolumes, VolumeLedger, VolumeLosses } from "../volumes/mod.ts";
import type { Snapshots } from "../snapshots/mod.ts";
import type { OperationService } from "./operations.ts";

export { OperationService } from "./operations.ts";

/** The spaces subsystem of one server. */
export interface Spaces {
  readonly service: SpaceService;
  readonly operations: OperationService;
  readonly moves: MoveService;
  readonly snapshots: Snapshots;
  readonly maintenance: MaintenanceService;
  readonly sharing: SpaceSharing;
  readonly policies: RunPolicies;
  readonly connector: Connector;
  readonly localSpaces: LocalSpaces;
  readonly sessions: HostedSessions;
  readonly reconciler: Reconciler;
  readonly drivers: DriverRegistry;
  readonly ledger: VolumeLedger;
  readonly volumeLosses: VolumeLosses;
  readonly unusedVolumes: UnusedVolumes;
  readonly clusterVolumes: ClusterVolumes;
  /** Starts reconciling this server's spaces. */
  start(): void;
  /** Closes all connections and stops reconciling. Workloads keep running. */
  close(): Promise<void>;
}
