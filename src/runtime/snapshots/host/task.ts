import type { Clock, Entropy, Logger } from "../../../base/mod.ts";
import type { Space } from "../../../model/spaces/mod.ts";
import type { Claims } from "../../reconciler/mod.ts";
import type { LocalCopies, VolumeCopies, VolumeLosses } from "../../volumes/mod.ts";
import type { SnapshotWorkers } from "../backend.ts";
import type { CoverageDeps } from "../coverage.ts";
import type { StoreClient } from "../store_client.ts";
import type { VolumeSourceDeps } from "./volumes.ts";
import type { SnapshotProgress } from "../protocol.ts";
import type { VolumeReplacements } from "./replacements.ts";

/** Dependencies of a host's snapshots and restores. */
export interface HostDeps extends CoverageDeps, VolumeSourceDeps {
  readonly client: StoreClient;
  readonly workers: SnapshotWorkers;
  readonly replacements: VolumeReplacements;
  readonly copies: VolumeCopies;
  readonly localCopies: LocalCopies;
  readonly losses: VolumeLosses;
  readonly claims: Claims;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/** A snapshot or restore in progress. */
export interface Task {
  /** The space as it was when the task began. */
  readonly space: Space;
  /** Aborts when the space is deleted or gets another host, and at shutdown. The task then records no outcome. */
  readonly lifetime: AbortSignal;
  /** Aborts with `lifetime`, and when a user cancels the task before its commit point. */
  readonly signal: AbortSignal;
  report(step: SnapshotProgress["step"], progress?: Partial<Omit<SnapshotProgress, "step">>): void;
}
