/** Chooses the servers to which a drain moves a space. */

import { type Clock, withTimeout } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import type { Resources } from "../../model/resources/mod.ts";
import {
  describeClosedHosts,
  type Host,
  hostsFor,
  hostsSupportingVolumes,
  type Space,
  whyHostCannotEnforce,
  whyVolumesUnsupported,
} from "../../model/spaces/mod.ts";
import type { DriverRegistry } from "../drivers/mod.ts";
import type { MoveLinks } from "../moves/mod.ts";
import { isClaimed } from "../reconciler/mod.ts";
import { existingUserVolumes, type UserVolumeDeps } from "../volumes/mod.ts";
import { type DrainInput, TARGET_SERVICE, TargetFacts, type TargetQuery } from "./protocol.ts";

/** Only the best servers are asked, so that a large cluster does not cost a link to each. */
const CANDIDATES_MAX = 6;
const QUERY_TIMEOUT_MS = 15_000;

/** Dependencies of this file's functions. */
export interface TargetDeps extends UserVolumeDeps {
  readonly node: Node;
  readonly resources: Resources;
  readonly drivers: DriverRegistry;
  readonly links: MoveLinks;
  readonly clock: Clock;
}

/** A server that can take a space. */
export type Target = Host & TargetFacts;

/** The criteria for choosing a target. */
export interface TargetCriteria {
  readonly limits: DrainInput;
  /** The bindings of the owner's volumes that the space would take along. */
  readonly bindings: readonly string[];
  /** The server to which those volumes have already moved. */
  readonly preferredId: string | undefined;
}

/**
 * Lists the targets for a space, best first: those of its scheduler, the preferred one, those of its zone, and those
 * that can take its owner's volumes.
 *
 * @throws {Error} with the reason if there is none
 */
export async function findTargets(deps: TargetDeps, space: Space, wishes: TargetCriteria): Promise<Target[]> {
  const { node, resources, links, clock } = deps, { limits: { zone, node_id: server }, bindings, preferredId } = wishes;
  const template = resources.templates.get(OPERATOR, space.template_id);
  if (template === undefined) throw new Error("Its template was deleted. Choose another template first");
  const isPreferred = (host: Host) => host.node_id === preferredId, isInZone = (host: Host) => host.zone === space.zone;
  const hosts = hostsFor(node, template).filter((host) =>
    !whyHostCannotEnforce(node, space, host) &&
    host.node_id !== space.node_id && (!zone || host.zone === zone) &&
    (!server || host.node_id === server || host.hostname === server)
  );
  if (hosts.length === 0) {
    const closed = describeClosedHosts(node, template, { zone, server, exceptId: space.node_id });
    const which = zone || server ? "of the requested servers" : "other server";
    throw new Error(
      `${zone || server ? "None" : "No"} ${which} can run template "${template.name}"${closed && `: ${closed}`}`,
    );
  }
  const supporting = hostsSupportingVolumes(node, space, hosts);
  if (supporting.length === 0) throw new Error(whyVolumesUnsupported(node, space, hosts[0]));
  const candidates = rank(supporting, [isPreferred, isInZone]).slice(0, CANDIDATES_MAX);
  const query: TargetQuery = { spaceId: space.space_id, platform: template.platform, bindings: [...bindings] };
  const problems: string[] = [];
  const responses = await Promise.all(candidates.map(async (host) => {
    try {
      const response = await withTimeout(clock, QUERY_TIMEOUT_MS, links.call(host.node_id, TARGET_SERVICE, query));
      if (response !== undefined) return [{ ...host, ...TargetFacts.parse(response) }];
      problems.push(`${host.hostname} does not respond`);
    } catch (error) {
      problems.push(`${host.hostname}: ${(error as Error).message}`);
    }
    return [];
  }));
  const targets = responses.flat();
  if (targets.length === 0) throw new Error(`No target is available. ${problems.join("; ")}`);
  return rank(targets, [(host) => host.sharesScheduler, isPreferred, isInZone, (host) => host.existing.length === 0]);
}

/** Tells a draining server what it has to know about this one. */
export async function answerTargetQuery(deps: TargetDeps, query: TargetQuery): Promise<TargetFacts> {
  const { drivers } = deps, { spaceId, platform, bindings } = query;
  const claims = await Promise.all(drivers.available.map((driver) => isClaimed(driver, spaceId)));
  const driver = drivers.forPlatform(platform), existing = await existingUserVolumes(deps, driver, bindings);
  return { sharesScheduler: claims.includes(true), existing, takesUnmounted: !driver.capabilities.shared };
}

/** Sorts by the first criterion on which two items differ, and otherwise keeps their order. */
function rank<T>(items: readonly T[], criteria: readonly ((item: T) => boolean)[]): T[] {
  return items.toSorted((a, b) => criteria.map((meets) => Number(meets(b)) - Number(meets(a))).find(Boolean) ?? 0);
}
