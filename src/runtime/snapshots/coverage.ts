/** Computes when a space's files were last saved, and which servers may store them. It needs only the records. */

import { OPERATOR } from "../../model/accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { Resources } from "../../model/resources/mod.ts";
import { awaitsHandover, type Space } from "../../model/spaces/mod.ts";
import { SCHEDULERS, zoneAllowed } from "../../model/templates/mod.ts";
import type { Histories } from "./history.ts";
import { isRemoteStorage, spaceIdOf, spaceSubjects, type StorageServer, storageServers } from "./repository.ts";

/** Dependencies of {@link coverageOf}. */
export interface CoverageDeps {
  readonly node: Node;
  readonly resources: Resources;
  readonly histories: Histories;
}

/** A space's coverage: how much of its work would survive the loss of its host, and where further snapshots can go. */
export interface Coverage {
  /** The servers that may store its snapshots. */
  readonly servers: readonly StorageServer[];
  /** The reason why no snapshots of the space are taken, or undefined if they are. */
  readonly disabled: string | undefined;
  /** The time of the least recently saved volume. Undefined if any volume has no usable snapshot. */
  readonly savedAtMs: number | undefined;
  readonly isComplete: boolean;
  /** Losing the space's host would also lose its newest snapshot. */
  readonly isOnHost: boolean;
}

/** Computes a space's coverage. Damaged repositories, and those whose storage has left the cluster, do not count. */
export function coverageOf({ node, resources, histories }: CoverageDeps, space: Space): Coverage {
  const all = storageServers(node), own = spaceSubjects(space);
  if (all.length === 0) {
    const disabled = "No server stores snapshots. An admin can set server.snapshots.dir";
    return { servers: [], disabled, savedAtMs: undefined, isComplete: true, isOnHost: false };
  }
  const template = resources.templates.get(OPERATOR, space.template_id);
  const servers = all.filter(({ zone }) => template !== undefined && zoneAllowed(template.zones, zone));
  const subjects = space.snapshot_state?.subjects ?? own.slice(0, 1);
  const newest = subjects.flatMap((subject) =>
    histories.repositories(space, spaceIdOf(subject) ? own : [subject])
      .filter(({ saved_at_ms, damage }) => saved_at_ms > 0 && damage === "")
      .filter(({ storage_id }) => all.some(({ storageId }) => storageId === storage_id))
      .sort((a, b) => b.saved_at_ms - a.saved_at_ms).slice(0, 1)
  );
  const isSaved = newest.length > 0 && newest.length === subjects.length;
  return {
    servers,
    disabled: (space.prebuild && "A prebuild is a cache, which its host can build again") ??
      whyDisabled(template, servers) ?? (awaitsHandover(space) ? TRANSFERRED : undefined),
    savedAtMs: isSaved ? Math.min(...newest.map(({ saved_at_ms }) => saved_at_ms)) : undefined,
    isComplete: newest.every(({ is_complete }) => is_complete),
    isOnHost: newest.some(({ server_id, storage_id }) =>
      sharesFailureDomain(space, { id: server_id, storageId: storage_id })
    ),
  };
}

/** Checks whether a server's storage is on the machine that has a space's volumes. */
export function sharesFailureDomain(
  { node_id, state }: Space,
  { id, storageId }: Pick<StorageServer, "id" | "storageId">,
): boolean {
  return id === node_id && !isRemoteStorage(storageId) && !SCHEDULERS.some((name) => name === state?.engine);
}

/** Returns a warning for the owner if a space's files are not saved as expected, or else "". */
export function coverageWarning({ snapshot_state: state }: Space, coverage: Coverage): string {
  if (coverage.disabled !== undefined) return coverage.disabled;
  if (state?.subjects?.length === 0) return NO_VOLUMES;
  if (state?.error) {
    const { error, first_error } = state, cause = first_error && first_error !== error;
    return `The last snapshot failed. ${error}${cause ? `. The first failure was: ${first_error}` : ""}`;
  }
  if (!coverage.isComplete) return "The last snapshot lacks files that could not be read";
  return coverage.isOnHost ? "The last snapshot is stored on the space's own host, and would be lost with it" : "";
}

/** Why a space without volumes has no snapshots. */
export const NO_VOLUMES = "The space has no volumes, and files outside volumes are not saved";

/**
 * Why a transferred space has no snapshots until its next start. That start removes the former owner's dotfiles, which
 * the new owner could otherwise read in a snapshot or a fork.
 */
const TRANSFERRED = "The space was transferred. Start it once to resume its snapshots";

function whyDisabled(
  template: { disable_snapshots: boolean } | undefined,
  servers: readonly StorageServer[],
): string | undefined {
  if (template === undefined) return "The space's template was deleted";
  if (template.disable_snapshots) return "The space's template disables snapshots";
  return servers.length === 0 ? "No server in the template's zones stores snapshots" : undefined;
}
