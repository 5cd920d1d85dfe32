/** Gathers the facts about a runtime's volumes for the planner. */

import type { Node } from "../../cluster/node/mod.ts";
import { isRestoring } from "../../model/spaces/mod.ts";
import { isCacheVolume } from "../../model/templates/mod.ts";
import type { Driver, SpaceVolume } from "../drivers/mod.ts";
import { parseBinding } from "./bindings.ts";
import type { VolumeCopies } from "./copies.ts";
import type { VolumeCopy } from "./copy_plan.ts";
import { SpaceFates } from "./fates.ts";
import type { HostConfirmations } from "./host_confirmations.ts";
import type { PeerClaims, VolumeLedger } from "./ledger.ts";
import type { LedgerEntry } from "./ledger_entry.ts";
import { type HolderFacts, type MoveFacts, planVolume, type Protection, type Verdict } from "./plan.ts";

/** Dependencies of {@link surveyVolumes}. */
export interface SurveyDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly ledger: VolumeLedger;
  readonly claims: PeerClaims;
  readonly copies: VolumeCopies;
  readonly confirmations: HostConfirmations;
}

/** A volume with the records that refer to it, and the planner's decision. */
export interface SurveyedVolume extends SpaceVolume {
  readonly holders: readonly LedgerEntry[];
  readonly copy: VolumeCopy | undefined;
  readonly verdict: Verdict;
}

/** Lists a runtime's volumes with their verdicts. @throws {DriverError} */
export async function surveyVolumes(deps: SurveyDeps, driver: Driver): Promise<SurveyedVolume[]> {
  const { node, ledger, copies } = deps;
  // Listed first, so that the records are at least as recent.
  const [volumes, instances] = await Promise.all([driver.volumes.list(), driver.instances()]);
  await deps.claims.refresh(driver);
  const fates = new SpaceFates(deps);
  const mounted = new Set(instances.flatMap(({ volumes = [] }) => volumes.map(({ name }) => name)));
  const ofPeers = byVolume(ledger.peerEntries(driver.name));
  const entries = byVolume(ledger.list().filter(({ engine }) => engine === driver.name));
  const moves = byVolume(copies.list().filter((copy) => copy.driver === driver.name));
  const mayBeOutdated = !node.isClockConfirmed() || node.isStale("space");
  return volumes.map((volume) => {
    const { name } = volume, holders = entries.get(name) ?? [], copy = moves.get(name)?.at(-1);
    const verdict = planVolume({
      isUnaccounted: ofPeers.has(name) || (!copy && isUnaccounted({ ledger, fates, driver }, volume, holders)),
      holders: holders.map((entry) => holderFacts({ ledger, fates, driver }, entry, name)),
      move: copy && moveFacts(deps, fates, copy, name),
      isMounted: mounted.has(name),
      mayBeOutdated,
    });
    return { ...volume, holders, copy, verdict };
  });
}

/** Returns the reason for which one of an entry's volumes must never expire, if there is one. */
export function protectionOf(fates: SpaceFates, entry: LedgerEntry, name: string): Protection | undefined {
  const { space_id, space, protections, has_departed } = entry;
  if (Object.hasOwn(protections, name)) return protections[name];
  if (isCacheVolume(name)) return undefined;
  const bindings = Object.keys(entry.bindings).filter((key) => entry.bindings[key] === name).map(parseBinding);
  const users = bindings.filter(({ owner }) => owner === "user").map(({ userId }) => userId);
  const fate = fates.of(space_id);
  // A user's volume stays theirs when the space moves or is transferred.
  const isLeftBehind = fate === "elsewhere" || (has_departed && fate !== "here");
  if (users.some((userId) => isLeftBehind || userId !== space.user_id)) return "user_volume";
  return fate === "deleted" && fates.isRecovered(space_id) ? "recovered" : undefined;
}

interface Context {
  readonly ledger: VolumeLedger;
  readonly fates: SpaceFates;
  readonly driver: Driver;
}

function isUnaccounted(
  { ledger, fates, driver }: Context,
  { name, spaceId }: SpaceVolume,
  holders: readonly LedgerEntry[],
): boolean {
  if (spaceId === undefined) return !holders.some(({ adopted }) => adopted.includes(name));
  const fate = fates.of(spaceId), space = fates.current(spaceId);
  if (fate === "here" && ledger.get(space!.space_id) === undefined) return true;
  if (holders.length > 0) return false;
  // A restore fills its volumes before the ledger has them.
  return fate === "here" ? isRestoring(space!) : fate === "unknown" || driver.capabilities.shared;
}

function holderFacts({ ledger, fates, driver }: Context, entry: LedgerEntry, name: string): HolderFacts {
  const { space_id: spaceId, has_departed } = entry, currentId = fates.current(spaceId)?.space_id;
  let fate = fates.of(spaceId);
  // Any server of a scheduler can mount the volume. An undeleted space uses the volumes of its own entry.
  if (fate === "elsewhere" && driver.capabilities.shared && !has_departed) fate = "here";
  if (fate === "here" && currentId !== spaceId && (has_departed || ledger.get(currentId!))) fate = "elsewhere";
  return {
    spaceId,
    fate,
    deletedMs: entry.deleted_ms,
    isDropped: entry.dropped.includes(name),
    protection: protectionOf(fates, entry, name),
  };
}

function moveFacts(
  { copies, confirmations }: SurveyDeps,
  fates: SpaceFates,
  copy: VolumeCopy,
  name: string,
): MoveFacts {
  const fate = fates.of(copy.space_id), isConfirmed = confirmations.isConfirmed(copy, name);
  return {
    spaceId: copy.space_id,
    fate,
    deletedMs: copy.deleted_ms,
    stage: copies.stageOf(copy),
    usedMs: isConfirmed ? copy.used_ms[name] ?? 0 : undefined,
    hasOriginal: isConfirmed,
    isRecovered: fate === "deleted" && fates.isRecovered(copy.space_id),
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
