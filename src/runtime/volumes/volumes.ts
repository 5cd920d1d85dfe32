/** Assembles the parts of the module. */

import { VolumeCollector, type VolumeCollectorDeps } from "./collector.ts";
import { VolumeCopies, type VolumeCopiesDeps } from "./copies.ts";
import { HostConfirmations, type HostConfirmationsDeps } from "./host_confirmations.ts";
import { LocalCopies, type LocalCopiesDeps } from "./local_copies.ts";
import { VolumeLosses, type VolumeLossesDeps } from "./losses.ts";

/** The dependencies of {@link createVolumes}. */
export type VolumesDeps = Omit<
  VolumeCollectorDeps & VolumeCopiesDeps & HostConfirmationsDeps & VolumeLossesDeps & LocalCopiesDeps,
  "collector" | "copies" | "confirmations" | "losses" | "onAborted"
>;

/** One server's bookkeeping of volumes. */
export interface Volumes {
  readonly copies: VolumeCopies;
  readonly losses: VolumeLosses;
  readonly collector: VolumeCollector;
  readonly localCopies: LocalCopies;
  start(): void;
  close(): Promise<void>;
}

/** Creates the subsystem without starting it. */
export function createVolumes(deps: VolumesDeps): Volumes {
  const losses = new VolumeLosses(deps);
  const copies: VolumeCopies = new VolumeCopies({ ...deps, onAborted: () => collector.collectAborted() });
  const confirmations = new HostConfirmations({ ...deps, copies, losses });
  const collector = new VolumeCollector({ ...deps, copies, losses, confirmations });
  return {
    copies,
    losses,
    collector,
    localCopies: new LocalCopies({ ...deps, collector }),
    start() {
      copies.start();
      collector.start();
    },
    async close() {
      await Promise.all([copies.close(), collector.close()]);
    },
  };
}
