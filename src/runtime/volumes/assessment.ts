/** Gathers the facts about a runtime's volumes for the planner. */

import type { Node } from "../../cluster/node/mod.ts";
import { isRestoring } from "../../model/spaces/mod.ts";
import { isCacheVolume } from "../../model/templates/mod.ts";
import type { Driver, SpaceVolume } from "../drivers/mod.ts";
import { parseBinding } from "./bindings.ts";
import type { VolumeCopies } from "./copies.ts";
import type { VolumeCopy } from "./copy_plan.ts";
import { SpaceLocator } from "./space_locator.ts";
import type { HostConfirmations } from "./host_confirmations.ts";
import type { PeerClaims, VolumeLedger } from "./ledger.ts";
import { type LedgerEntry, ownVolumes } from "./ledger_entry.ts";
import { type HolderFacts, type MoveFacts, planVolume, type Protection, type Verdict } from "./plan.ts";

/** Dependencies of {@link assessVolumes}. */
export interface AssessmentDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly ledger: VolumeLedger;
  readonly claims: PeerClaims;
  readonly copies: VolumeCopies;
  readonly confirmations: HostConfirmations;
}

/** A volume with the records that refer to it, and the planner's decision. */
export interface AssessedVolume extends SpaceVolume {
  readonly holders: readonly LedgerEntry[];
  readonly copy: VolumeCopy | undefined;
  readonly verdict: Verdict;
}

/** What this process knows about the volumes of its restores and local copies. See `VolumeFacts` for the terms. */
export interface VolumeActivity {
  readonly busy: ReadonlySet<string>;
  readonly discarded: ReadonlySet<string>;
}

/** Lists a runtime's volumes with their verdicts. @throws {DriverError} */
export async function assessVolumes(
  deps: AssessmentDeps,
  driver: Driver,
  { busy, discarded }: VolumeActivity,
): Promise<AssessedVolume[]> {
  const { node, ledger, copies } = deps;
  // The runtime is listed before the records are read. A volume is recorded before it is created, so every listed
  // volume then has its record.
  const [volumes, instances] = await Promise.all([driver.volumes.list(), driver.instances()]);
  await deps.claims.refresh(driver);
  const locator = new SpaceLocator(deps);
  const mounted = new Set(instances.flatMap(({ volumes = [] }) => volumes.map(({ name }) => name)));
  const ofPeers = byVolume(ledger.peerEntries(driver.name));
  const entries = byVolume(ledger.list().filter(({ engine }) => engine === driver.name));
  const moves = byVolume(copies.list().filter((copy) => copy.driver === driver.name));
  const mayBeOutdated = !node.isClockConfirmed() || node.isStale("space");
  return volumes.map((volume) => {
    const { name } = volume, holders = entries.get(name) ?? [], copy = moves.get(name)?.at(-1);
    const verdict = planVolume({
      isUnaccounted: ofPeers.has(name) || (!copy && isUnaccounted({ ledger, locator, driver }, volume, holders)),
      holders: holders.map((entry) => holderFacts({ ledger, locator, driver }, entry, volume)),
      move: copy && moveFacts(deps, locator, copy, name),
      isDiscarded: (discarded.has(name) || volume.isPartial) && !ofPeers.has(name),
      isBusy: busy.has(name) && !discarded.has(name),
      isMounted: mounted.has(name),
      mayBeOutdated,
    });
    return { ...volume, holders, copy, verdict };
  });
}

/** Returns the reason for which one of an entry's volumes must never expire, if there is one. */
export function protectionOf(locator: SpaceLocator, entry: LedgerEntry, name: string): Protection | undefined {
  const { space_id, space, protections, has_departed } = entry;
  if (Object.hasOwn(protections, name)) return protections[name];
  if (isCacheVolume(name)) return undefined;
  const bindings = Object.keys(entry.bindings).filter((key) => entry.bindings[key] === name).map(parseBinding);
  const users = bindings.filter(({ owner }) => owner === "user").map(({ userId }) => userId);
  const location = locator.locate(space_id);
  // A user's volume stays theirs when the space moves or is transferred.
  const isLeftBehind = location === "elsewhere" || (has_departed && location !== "here");
  if (users.some((userId) => isLeftBehind || userId !== space.user_id)) return "user_volume";
  return location === "deleted" && locator.isRecovered(space_id) ? "recovered" : undefined;
}

interface Context {
  readonly ledger: VolumeLedger;
  readonly locator: SpaceLocator;
  readonly driver: Driver;
}

function isUnaccounted(
  { ledger, locator, driver }: Context,
  { name, spaceId }: SpaceVolume,
  holders: readonly LedgerEntry[],
): boolean {
  if (spaceId === undefined) return !holders.some(({ adopted }) => adopted.includes(name));
  const location = locator.locate(spaceId), space = locator.current(spaceId);
  if (location === "here" && ledger.get(space!.space_id) === undefined) return true;
  if (holders.length > 0) return false;
  // A restore fills its volumes before the ledger has them.
  return location === "here" ? isRestoring(space!) : location === "unknown" || driver.capabilities.shared;
}

function holderFacts({ ledger, locator, driver }: Context, entry: LedgerEntry, volume: SpaceVolume): HolderFacts {
  const { name } = volume;
  const { space_id: spaceId, has_departed } = entry, currentId = locator.current(spaceId)?.space_id;
  let location = locator.locate(spaceId);
  // On a scheduler, every server can mount the volume, so a space on another server still uses it. An undeleted space
  // that has its own ledger entry uses that entry's volumes, and no longer these.
  if (location === "elsewhere" && driver.capabilities.shared && !has_departed) location = "here";
  if (location === "here" && currentId !== spaceId && (has_departed || ledger.get(currentId!))) location = "elsewhere";
  return {
    spaceId,
    location,
    deletedMs: entry.deleted_ms,
    isDropped: entry.dropped.includes(name),
    protection: protectionOf(locator, entry, name),
    isPrebuildVolume: entry.is_prebuild && !has_departed && volume.spaceId === spaceId &&
      Object.values(ownVolumes(entry)).includes(name),
  };
}

function moveFacts(
  { copies, confirmations }: AssessmentDeps,
  locator: SpaceLocator,
  copy: VolumeCopy,
  name: string,
): MoveFacts {
  const location = locator.locate(copy.space_id), isConfirmed = confirmations.isConfirmed(copy, name);
  return {
    spaceId: copy.space_id,
    location,
    deletedMs: copy.deleted_ms,
    stage: copies.stageOf(copy),
    usedMs: isConfirmed ? copy.used_ms[name] ?? 0 : undefined,
    hasOriginal: isConfirmed,
    isRecovered: location === "deleted" && locator.isRecovered(copy.space_id),
  };
}

function byVolume<T extends { readonly volumes: Readonly<Record<string, string>> }>(
  records: readonly T[],
): ReadonlyMap<string, readonly T[]> {
  const grouped = new Map<string, T[]>();
  for (const record of records) {
    for (const name of Object.values(record.volumes)) {
      if (!grouped.has(name)) grouped.set(name, []);
      grouped.get(name)!.push(record);
    }
  }
  return grouped;
}
