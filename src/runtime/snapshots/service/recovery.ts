/** Brings the spaces of a lost host back on other servers. Never automatic, because the host may only be cut off. */

import { z } from "zod";
import { emptyAsOmitted } from "../../../base/mod.ts";
import { membersNamed, type Node } from "../../../cluster/node/mod.ts";
import type { Principal } from "../../../model/accounts/mod.ts";
import {
  canManageFor,
  describeLostAccess,
  describeVolumeLoss,
  formerHostnameOf,
  hostForCopy,
  hostStateOf,
  isRecovered,
  lostNameOf,
  NewSpace,
  receivesTemplateValues,
  recoverSpace,
  type Space,
  volumeLossOf,
} from "../../../model/spaces/mod.ts";
import { findWholeSnapshot, wholeSnapshots } from "../history.ts";
import { historySubjects } from "../repository.ts";
import { describeSnapshot, SnapshotInfo } from "./browser.ts";
import {
  auditSpace,
  authorized,
  type OperationDeps,
  rejectIf,
  rejectMixedVersions,
  SnapshotError,
  snapshotId,
  validated,
} from "./operation.ts";

/** The target zone and the snapshot. The defaults are the space's zone if it has a host, and the newest snapshot. */
export const RecoveryInput = NewSpace.pick({ zone: true }).extend({ snapshot_id: emptyAsOmitted(snapshotId) });

/** Preview of a recovery, in the names of the REST API. */
export const RecoveryPlan = z.object({
  to: z.object({ node_id: z.string(), hostname: z.string(), zone: z.string() }),
  /** The name that the original space gets, or "" without a snapshot. */
  lost_name: z.string(),
  snapshot: SnapshotInfo.nullable().describe("Null for a space that has never run, which only gets another server"),
  /** The newest live, stopped and complete snapshots, where they differ from `snapshot`. */
  alternatives: z.array(SnapshotInfo),
  warnings: z.array(z.string()),
});

/** Preview of a recovery. */
export type RecoveryPlan = z.output<typeof RecoveryPlan>;

/** Checks whether a space's host is lost, and no other space has taken its place. */
export function isRecoverable(node: Node, space: Space): boolean {
  return hostStateOf(node, space) !== "reachable" && !isRecovered(node, space) && !space.prebuild;
}

/**
 * Checks that a space has never run, as far as its record shows. If its cut-off host has started it since, those files
 * stay on that host.
 */
function hasNeverRun({ state, restore, volume_data, upstream_container_id }: Space): boolean {
  return !state?.has_started && !restore && !upstream_container_id && Object.keys(volume_data).length === 0;
}

/** Plans and starts recoveries. Methods throw what `SnapshotError.rejectionOf` understands. */
export class Recoveries {
  readonly #deps: OperationDeps;

  constructor(deps: OperationDeps) {
    this.#deps = deps;
  }

  /** Lists the spaces that the caller could recover, optionally those of one server. */
  candidates(principal: Principal, server?: string): Space[] {
    const { node, service } = this.#deps;
    const manageable = service.list(principal).filter((space) => canManageFor(principal, space.user_id));
    if (server === undefined) return manageable.filter((space) => isRecoverable(node, space));
    const named = [
      ...membersNamed(node.status(), server),
      ...node.status().members.filter(({ label }) => label === server),
    ];
    const hosted = manageable.filter(({ node_id }) =>
      node_id === server || formerHostnameOf(node, node_id) === server || named.some(({ id }) => id === node_id)
    );
    if (named.length === 0 && hosted.length === 0) {
      const problem = `"${server}" is not the hostname or ID of a member, or of a removed server with spaces`;
      throw new SnapshotError({ kind: "invalid", fields: { node_id: problem } });
    }
    return hosted.filter((space) => isRecoverable(node, space));
  }

  /** Validates a {@link RecoveryInput} and describes the recovery without starting it. */
  async plan(principal: Principal, target: Space, input: unknown): Promise<RecoveryPlan> {
    const { zone, snapshot_id = "latest" } = validated(RecoveryInput, input);
    const space = this.#admit(principal, target);
    const host = hostForCopy(this.#deps, space, zone);
    if ("kind" in host) throw new SnapshotError(host);
    const to = { node_id: host.node_id, hostname: host.hostname, zone: host.zone };
    if (snapshot_id === "latest" && hasNeverRun(space)) {
      return { to, lost_name: "", snapshot: null, alternatives: [], warnings: [] };
    }
    const history = await this.#deps.histories.of(space);
    const snapshot = describeSnapshot(findWholeSnapshot(history, snapshot_id));
    const all = wholeSnapshots(history).map(describeSnapshot);
    const offered = [
      all.find(({ consistency }) => consistency === "live"),
      all.find(({ consistency }) => consistency === "stopped"),
      all.find(({ is_complete }) => is_complete),
    ];
    const loss = volumeLossOf(space);
    return {
      to,
      lost_name: lostNameOf(this.#deps.node, space),
      snapshot,
      alternatives: all.filter((other) => offered.includes(other) && other.snapshot_id !== snapshot.snapshot_id),
      warnings: [
        ...history.warnings,
        ...snapshot.excluded_paths.map((path) => `${path} was excluded from the snapshot, and is not recovered`),
        ...receivesTemplateValues(this.#deps.node, space)
          ? []
          : [describeLostAccess(this.#deps.node, space, "gets its files back but cannot start")],
        ...loss ? [`${describeVolumeLoss(loss)} Only earlier snapshots have those files`] : [],
      ],
    };
  }

  /**
   * Creates the space that takes over, and returns its ID. Its host then restores the files. A space that has never run
   * keeps its ID, and stays stopped: a start would create its owner's volumes before other recoveries can fill them.
   */
  async recover(principal: Principal, target: Space, input: unknown): Promise<string> {
    const { to: host, snapshot } = await this.plan(principal, target, input);
    const source = this.#admit(principal, target);
    if (snapshot === null) {
      const outcome = await this.#deps.service.update(principal, source.space_id, { selected_node_id: host.node_id });
      rejectIf(outcome.kind !== "updated" && outcome);
      const details = `Recovered space ${source.name}, which has never run, on ${host.hostname}`;
      auditSpace(this.#deps, principal, source.space_id, { event: "Space Recover", details });
      return source.space_id;
    }
    const { snapshot_id } = snapshot, action = { kind: "snapshot", snapshot_id } as const;
    const outcome = await recoverSpace(this.#deps, { source, subjects: historySubjects(source), action, host });
    if (outcome.kind !== "created") throw new SnapshotError(outcome);
    const details = `Recovered space ${source.name} from snapshot ${snapshot_id} on ${host.hostname}`;
    auditSpace(this.#deps, principal, outcome.id, { event: "Space Recover", details });
    return outcome.id;
  }

  #admit(principal: Principal, target: Space): Space {
    const { node } = this.#deps, space = authorized(this.#deps, principal, target, "manage");
    rejectIf(
      hostStateOf(node, space) === "reachable" &&
        `The host of space "${space.name}" is reachable. Move, restore or fork the space instead`,
      "host_reachable",
    );
    rejectIf(
      isRecovered(node, space) && `Space "${space.name}" has already been recovered. Fork one of its snapshots instead`,
      "already_recovered",
    );
    rejectMixedVersions(this.#deps, "Recovering a space");
    return space;
  }
}
