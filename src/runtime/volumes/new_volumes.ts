/** The steps that restores and local copies share, so that an interrupted one leaves no volume behind. */

import type { Driver } from "../drivers/mod.ts";
import type { VolumeCollector } from "./collector.ts";

/** Volumes that do not exist yet, and the space that is to receive them. */
export interface NewVolumes {
  readonly driver: Driver;
  readonly spaceId: string;
  readonly names: readonly string[];
  readonly signal: AbortSignal;
}

/**
 * Runs `fill`, which creates the volumes and writes their files, and then `commit`, which gives them to the space.
 *
 * The volumes are marked as partial before `fill`, and the marks are removed before `commit`. A mark that is found after
 * a crash therefore proves that no space has ever used its volume, and the collector deletes it.
 *
 * The volumes are deleted immediately if `fill` fails, or if `commit` throws the reason of `signal`. After any other
 * error of `commit`, the space may have received them, so they are kept.
 */
export async function fillNewVolumes(
  collector: Pick<VolumeCollector, "discard" | "reserve">,
  { driver, spaceId, names, signal }: NewVolumes,
  { fill, commit }: { fill(): Promise<void>; commit(): Promise<void> },
): Promise<void> {
  using _reservation = await collector.reserve(names, signal);
  let isFilled = false;
  try {
    for (const name of names) await driver.volumes.markPartial?.(name, spaceId);
    await fill();
    for (const name of names) await driver.volumes.markComplete?.(name);
    signal.throwIfAborted();
    isFilled = true;
    await commit();
  } catch (error) {
    if (!isFilled || error === signal.reason) await collector.discard(driver, names);
    throw error;
  }
}
