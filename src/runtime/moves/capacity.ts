/** Keeps a move from filling its target's disk. */

import { type Clock, formatBytes, withTimeout } from "../../base/mod.ts";
import { type Driver, usableBytes, type VolumeAccess } from "../drivers/mod.ts";

/** Measuring can take minutes. The move then proceeds, and the target ends it if its capacity runs out. */
const SIZES_TIMEOUT_MS = 15_000;

/** The disk capacity that a target has for one move. */
export interface Capacity {
  /** Undefined if the runtime cannot tell, as on schedulers, whose volumes need not share a disk. */
  readonly bytes: number | undefined;
  /** Counts received bytes. Throws before they would fill the disk. */
  take(bytes: number): void;
}

/** The target's side. Concurrent moves count against each other's capacity. */
export class IncomingCapacity {
  #receivedBytes = 0;

  /** Measures what the disk can take before it counts as full. */
  async measure(driver: Driver, access: Omit<VolumeAccess, "name">): Promise<Capacity> {
    const receivedBefore = this.#receivedBytes;
    const usage = await driver.volumes.diskUsage?.(access).catch(() => undefined); // The image may lack `df`.
    const bytes = usage && usableBytes(usage);
    return {
      bytes,
      take: (count) => {
        this.#receivedBytes += count;
        if (bytes === undefined || this.#receivedBytes - receivedBefore <= bytes) return;
        throw new Error(`its disk only has room for ${formatBytes(bytes)}. Free some space, or choose another server`);
      },
    };
  }
}

/** The source's side: throws if the volumes exceed the target's capacity. Call it while the space still runs. */
export async function assertVolumesFit(
  { driver, clock }: { readonly driver: Driver | undefined; readonly clock: Clock },
  names: readonly string[],
  capacityBytes: number | undefined,
): Promise<void> {
  if (driver === undefined || capacityBytes === undefined || names.length === 0) return;
  const sizes = await withTimeout(clock, SIZES_TIMEOUT_MS, driver.volumes.sizes().catch(() => undefined));
  const neededBytes = names.reduce((sum, name) => sum + (sizes?.get(name) ?? 0), 0);
  if (neededBytes <= capacityBytes) return;
  throw new Error(
    `The volumes need ${formatBytes(neededBytes)}, counting sparse files in full, but the target's disk only has ` +
      `room for ${formatBytes(capacityBytes)}. Delete files, or choose another server`,
  );
}
