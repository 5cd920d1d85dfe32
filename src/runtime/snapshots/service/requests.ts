/** Records requests for snapshots, restores and forks, which the hosts then execute. */

import { z } from "zod";
import { emptyAsOmitted } from "../../../base/mod.ts";
import { hasCapability, mixedVersionError, type Value } from "../../../cluster/node/mod.ts";
import { type Principal, updated } from "../../../model/accounts/mod.ts";
import {
  awaitsHandover,
  checkTemplateAccess,
  conflictOf,
  hostForCopy,
  hostStateOf,
  newRequestId,
  NewSpace,
  nextSnapshotRequest,
  pendingSeedOf,
  type RestoreAction,
  type Space,
} from "../../../model/spaces/mod.ts";
import { SCHEDULERS } from "../../../model/templates/mod.ts";
import { coverageOf, NO_VOLUMES } from "../coverage.ts";
import { findSnapshot, findWholeSnapshot, locate } from "../history.ts";
import { historySubjects } from "../repository.ts";
import { listPath } from "./browser.ts";
import {
  auditSpace,
  authorized,
  type OperationDeps,
  rejectIf,
  rejectMixedVersions,
  SnapshotError,
  snapshotId,
  spacePath,
  validated,
} from "./operation.ts";

/** A snapshot to restore, and optionally the only file or directory to restore from it. */
export const RestoreInput = z.object({
  snapshot_id: snapshotId,
  path: spacePath.optional(),
  force: z.boolean().optional().describe("Restore even if the snapshot is larger than the host's free space"),
});

/** A new space. Without a snapshot, it gets its source's current files. */
export const ForkInput = NewSpace.pick({ name: true, zone: true })
  .extend({ snapshot_id: emptyAsOmitted(snapshotId), start: z.boolean().optional() });

/** The requests of users. Methods throw what `SnapshotError.rejectionOf` understands. */
export class SnapshotRequests {
  readonly #deps: OperationDeps;

  constructor(deps: OperationDeps) {
    this.#deps = deps;
  }

  /** Requests a snapshot. */
  async snapshot(principal: Principal, target: Space): Promise<void> {
    const space = authorized(this.#deps, principal, target, "operate");
    const entry = { event: "Space Snapshot", details: `Requested a snapshot of space ${space.name}` };
    await this.#write(principal, space, { snapshot_request: this.#nextSnapshotRequest(space) }, entry);
  }

  /** Requests the restore of a {@link RestoreInput}, and returns the request's ID. */
  async restore(principal: Principal, target: Space, input: unknown): Promise<string> {
    const { snapshot_id: requested, path, force } = validated(RestoreInput, input);
    const space = this.#restorable(principal, target);
    const history = await this.#deps.histories.of(space);
    const snapshot = (path === undefined ? findWholeSnapshot : findSnapshot)(history, requested);
    const [{ id: snapshot_id, isOwn }] = snapshot, isSeed = pendingSeedOf(space) !== undefined;
    if (path === undefined) {
      rejectIf(
        !isOwn && !isSeed &&
          `Space "${space.name}" only has volumes that its owner's other spaces share. Restore a path instead`,
      );
      const action = { kind: "snapshot", snapshot_id, ...force && { force } } as const;
      return await this.#requestRestore(principal, space, { action }, `snapshot ${snapshot_id}`);
    }
    rejectIf(isSeed && `Space "${space.name}" has no files yet. Restore a whole snapshot first`, "no_files");
    await listPath(this.#deps, snapshot, path);
    const action = { kind: "path", snapshot_id, path, mode: "merge", ...force && { force } } as const;
    const request = { action, is_shared: !locate(snapshot, path).part.isOwn };
    return await this.#requestRestore(principal, space, request, `${path} from snapshot ${snapshot_id}`);
  }

  /** Requests that the last restore be reverted, and returns the request's ID. That can be undone in turn. */
  async undo(principal: Principal, target: Space): Promise<string> {
    const space = this.#restorable(principal, target), action = undoActionOf(space);
    if (action === undefined) {
      throw new SnapshotError({
        kind: "wrong_state",
        code: "operation_not_found",
        reason: `Space "${space.name}" has no restore to undo`,
      });
    }
    const [reversal, last] = space.restore_state?.is_undone ? ["redo", "undo"] as const : ["undo", "restore"] as const;
    const request = { action, reversal, is_shared: space.restore_state?.is_undo_shared === true };
    return await this.#requestRestore(principal, space, request, `the files from before the last ${last}`);
  }

  /** Creates the space of a {@link ForkInput}, and returns its ID. Its host then copies or restores the files. */
  async fork(principal: Principal, target: Space, input: unknown): Promise<string> {
    const { service, histories } = this.#deps;
    const source = authorized(this.#deps, principal, target, "manage");
    const { snapshot_id, start, name, zone } = validated(ForkInput, input);
    rejectMixedVersions(this.#deps, "Forking a space");
    const action: RestoreAction = snapshot_id === undefined
      ? this.#forkAction(source, zone)
      : { kind: "snapshot", snapshot_id: findWholeSnapshot(await histories.of(source), snapshot_id)[0].id };
    const outcome = await service.fork(principal, { source, subjects: historySubjects(source), action, name, zone });
    if (outcome.kind !== "created") throw new SnapshotError(outcome);
    auditSpace(this.#deps, principal, source.space_id, {
      event: "Space Fork",
      details: `Forked space ${source.name} as ${name}`,
    });
    const started = start ? await service.act(principal, outcome.id, "start") : undefined;
    rejectIf(
      started && "reason" in started && `Space "${name}" was created, but cannot start. ${started.reason}`,
      "created_not_started",
    );
    return outcome.id;
  }

  /** Chooses how a fork gets its source's current files: by a copy if it stays on their host, or else from a snapshot. */
  #forkAction(source: Space, zone: string | undefined): RestoreAction {
    const obstacle = this.#obstacleToCopy(source, zone), { disabled } = coverageOf(this.#deps, source);
    if (obstacle !== undefined) {
      rejectIf(disabled && `The fork needs a snapshot, because ${obstacle}. ${disabled}`, "feature_disabled");
      return { kind: "fork", request: this.#nextSnapshotRequest(source) };
    }
    // The next start removes the former owner's dotfiles, which the new owner could otherwise read in the fork.
    rejectIf(
      awaitsHandover(source) && `Space "${source.name}" was transferred. Start it once first`,
      "feature_disabled",
    );
    this.#rejectUnreadable(source);
    return { kind: "fork", request: 0, is_local: true };
  }

  /** Returns why a fork cannot copy its source's volumes, as a clause, or undefined if it can. */
  #obstacleToCopy(source: Space, zone: string | undefined): string | undefined {
    this.#rejectBusy(source, "snapshot"); // Placement would report an unreachable host less clearly.
    const host = hostForCopy(this.#deps, source, zone);
    if ("kind" in host) throw new SnapshotError(host);
    if (SCHEDULERS.some((name) => name === source.state?.engine)) return "only Docker and Podman can copy volumes";
    if (host.node_id !== source.node_id) {
      if (zone && zone !== source.zone) return "it goes to another zone";
      return "the source's host takes no new spaces, for example because it is cordoned or its disk is full";
    }
    const member = this.#deps.node.status().members.find(({ id }) => id === host.node_id);
    if (member?.self || hasCapability(member?.metadata, "local_forks")) return undefined;
    return "the source's host must be upgraded to knot 0.5 to copy volumes";
  }

  /** Checks that the host can take a snapshot now, and returns the value that requests one. */
  #nextSnapshotRequest(space: Space): number {
    const { node } = this.#deps;
    const members = node.status().members.filter(({ id }) => id === space.node_id);
    rejectIf(coverageOf(this.#deps, space).disabled, "feature_disabled");
    rejectIf(mixedVersionError({ members }, "snapshots", "Taking a snapshot"), "upgrade_required");
    this.#rejectUnreadable(space);
    return nextSnapshotRequest(space, node.agreedWallMs());
  }

  /** Throws unless the space has files, and its host can read them now. */
  #rejectUnreadable(space: Space): void {
    this.#rejectBusy(space, "snapshot");
    rejectIf(
      !space.state?.has_started && `Space "${space.name}" has never been started, so it has no files`,
      "no_files",
    );
    rejectIf(space.details?.directories.length === 0 && NO_VOLUMES, "no_files");
  }

  #restorable(principal: Principal, target: Space): Space {
    const space = authorized(this.#deps, principal, target, "manage");
    rejectMixedVersions(this.#deps, "Restoring a space");
    this.#rejectBusy(space, "restore");
    return space;
  }

  #rejectBusy(space: Space, access: "snapshot" | "restore"): void {
    rejectIf(
      hostStateOf(this.#deps.node, space) !== "reachable" &&
        `The host of space "${space.name}" is unreachable. Recover the space, or fork or download one of its snapshots`,
      "server_unreachable",
    );
    rejectIf(conflictOf(this.#deps.node, space, access));
  }

  async #requestRestore(
    principal: Principal,
    target: Space,
    request: Omit<NonNullable<Space["restore"]>, "id">,
    what: string,
  ): Promise<string> {
    const space = this.#restorable(principal, target), id = newRequestId(this.#deps.entropy);
    // Replacing the volumes removes the container, and the space could not get another.
    rejectIf(
      request.action.kind !== "path" && this.#deps.service.isOutdated(space) &&
        checkTemplateAccess(this.#deps.node, space, "can only have single paths restored"),
    );
    const entry = { event: "Space Restore", details: `Requested a restore of ${what} in space ${space.name}` };
    await this.#write(principal, space, { restore: { id, ...request } }, entry);
    return id;
  }

  async #write(
    principal: Principal,
    { space_id: id }: Space,
    fields: Record<string, Value>,
    entry: { event: string; details: string },
  ): Promise<void> {
    const outcome = updated(await this.#deps.node.write([{ op: "update", kind: "space", id, fields }]));
    rejectIf(outcome.kind !== "updated" && outcome);
    auditSpace(this.#deps, principal, id, entry);
  }
}

/**
 * Returns the action that reverts a space's last restore, if that is still possible. The replaced volumes stay with
 * their host and their owner, so a move or a transfer ends the possibility.
 */
export function undoActionOf(
  { restore_state, user_id, node_id, volume_replacement, state }: Space,
): RestoreAction | undefined {
  const undo = restore_state?.undo;
  if (undo?.kind !== "volumes") return undo;
  const isAtHand = volume_replacement?.server === node_id || SCHEDULERS.some((name) => name === state?.engine);
  return isAtHand && undo.user_id === user_id && Object.keys(undo.volumes).length > 0 ? undo : undefined;
}
