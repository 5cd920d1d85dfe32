/** Moves one space, or all the spaces that share a user's volumes, off this server. */

import type { Entropy } from "../../base/mod.ts";
import { OPERATOR, type Rejection } from "../../model/accounts/mod.ts";
import {
  conflictOf,
  findSpace,
  isInProgress,
  moveStatusOf,
  newRequestId,
  type Space,
  type SpaceService,
  statusOf,
  waitForChange,
  waitUntil,
} from "../../model/spaces/mod.ts";
import type { MoveService } from "../moves/mod.ts";
import type { Workloads } from "../reconciler/mod.ts";
import { bindingOf, listUserVolumes, supersedeUserVolume, updateSpace, type UserVolume } from "../volumes/mod.ts";
import type { DrainInput, DrainItem, DrainReport } from "./protocol.ts";
import { findTargets, type Target, type TargetDeps } from "./targets.ts";
import type { Destination, DrainMove, EvacuationState } from "./progress.ts";

/** How often an evacuation reads the progress of a move, and checks whether its drain is cancelled. */
const POLL_MS = 250;
/** Covers a start in progress, and a long grace period. */
const STOP_TIMEOUT_MS = 15 * 60_000;
/** How long a drain waits to see whether a space starts at its target. */
const START_TIMEOUT_MS = 2 * 60_000;
/** Another target is only tried after a failure that did not stop the space. */
const ATTEMPTS_MAX = 3;
const CANCELLED = "The drain was cancelled", MOVED_BY_OTHER = "Moved by another request";

/** Dependencies of an {@link Evacuation}. */
export interface EvacuationDeps extends TargetDeps {
  readonly moves: MoveService;
  readonly service: Pick<SpaceService, "act" | "delete">;
  readonly workloads: Workloads;
  readonly entropy: Entropy;
}

type Outcome = Pick<DrainItem, "status" | "message">;

/** The drain that an evacuation is part of. */
export interface EvacuationContext {
  readonly limits: DrainInput;
  /** Empty, unless a restart has interrupted the evacuation. The evacuation changes it in place. */
  readonly state: EvacuationState;
  /** Aborts when the server stops. */
  readonly signal: AbortSignal;
  isCancelled(): boolean;
  /** Stores `state`, or throws. */
  save(): Promise<void>;
  reportSpace(spaceId: string, outcome: Outcome, progress?: DrainReport["progress"]): void;
  reportVolume(volume: Pick<UserVolume, "name" | "binding">, outcome: Outcome): void;
}

/** A user's volume that a space could take along. */
interface MovableVolume extends UserVolume {
  /** The space mounts it, or would at its next start. */
  readonly isMounted: boolean;
}

/**
 * A user's volumes travel with the first space that mounts them. The other spaces that mount them are stopped before
 * that, and follow to the same target. Those that no space mounts travel with the user's first space that moves.
 */
export class Evacuation {
  readonly #deps: EvacuationDeps;
  readonly #context: EvacuationContext;
  readonly #state: EvacuationState;

  constructor(deps: EvacuationDeps, context: EvacuationContext) {
    this.#deps = deps;
    this.#context = context;
    this.#state = context.state;
  }

  /** Moves the spaces in turn, and reports each one. Only throws if the server stops or its runtime fails. */
  async run(spaces: readonly Space[]): Promise<void> {
    const { held, move } = this.#state;
    for (const [id, entry] of Object.entries(held)) {
      // A crash came between saving the hold and saving its stop.
      if (entry.request === undefined && this.#find(id)?.wanted.run === false) {
        entry.request = this.#require(id).wanted.request;
      }
    }
    const interrupted = move && await this.#follow(move).catch(() => undefined); // The space may have been deleted.
    if (interrupted?.status === "moved") await this.#conclude(move!.spaceId, interrupted);
    // A space without volumes here must not reach the target first, where it would create empty ones.
    const hasRun = ({ space_id }: Space) => Number(this.#deps.ledger.get(space_id) !== undefined);
    for (const { space_id: id } of spaces.toSorted((a, b) => hasRun(b) - hasRun(a))) {
      if (interrupted?.status === "moved" && id === move!.spaceId) continue;
      await this.#conclude(id, await this.#evacuate(id).catch(({ message }: Error) => ({ status: "left", message })));
    }
    this.#context.signal.throwIfAborted();
    for (const id of Object.keys(held)) await this.#resume(id); // Spaces that were left before they were stopped.
    await this.#supersedeOriginals();
  }

  async #conclude(id: string, outcome: Outcome): Promise<void> {
    this.#context.signal.throwIfAborted();
    const warning = await this.#resume(id);
    this.#context.reportSpace(id, {
      ...outcome,
      message: warning ? `${outcome.message}. ${warning}` : outcome.message,
    });
  }

  async #evacuate(id: string): Promise<Outcome> {
    const { limits, reportSpace } = this.#context;
    this.#assertNotCancelled();
    reportSpace(id, { status: "moving", message: "Choosing a target" });
    while (isInProgress(moveStatusOf(this.#find(id) ?? {})) && !this.#context.isCancelled()) await this.#pause(id);
    const space = this.#find(id);
    if (space?.node_id !== this.#deps.nodeId) {
      return { status: "moved", message: space ? MOVED_BY_OTHER : "Deleted in the meantime" };
    }
    this.#assertNotCancelled();
    const conflict = conflictOf(this.#deps.node, space, "move");
    if (conflict) throw new Error(conflict.reason);
    const volumes = await this.#userVolumesOf(space), bindings = volumes.map(({ binding }) => binding);
    const preferredId = Object.values(this.#state.copied).at(0)?.to.node_id;
    const targets = await findTargets(this.#deps, space, { limits, bindings, preferredId });
    const failures = new Set<string>();
    for (const target of targets.slice(0, ATTEMPTS_MAX)) {
      this.#assertNotCancelled();
      if (target.sharesScheduler) return await this.#handOver(id, target);
      const moveId = newRequestId(this.#deps.entropy), outcome = await this.#move({ id, moveId }, target, volumes);
      if (outcome.status === "moved") return outcome;
      failures.add(outcome.message);
      const { move_state: last, move_cancelled } = this.#require(id);
      if (move_cancelled === moveId || (last?.id === moveId && last.resume !== undefined)) break;
    }
    throw new Error([...failures].join(". "));
  }

  /** Makes another server of the same scheduler the host, as a takeover does. The workload keeps running. */
  async #handOver(id: string, target: Target): Promise<Outcome> {
    const { node, nodeId } = this.#deps;
    if (!await this.#settle([id], STOP_TIMEOUT_MS)) {
      throw new Error("It is still starting or stopping");
    }
    await updateSpace(
      node,
      id,
      (space) => space.node_id === nodeId ? { node_id: target.node_id, zone: target.zone } : undefined,
    );
    return { status: "moved", message: `Handed over to ${describe(target)}, which uses the same scheduler` };
  }

  /** Moves a space with those of its owner's volumes that the target lacks. */
  async #move(
    { id, moveId }: { id: string; moveId: string },
    { existing, takesUnmounted, node_id, hostname, zone }: Target,
    offered: readonly MovableVolume[],
  ): Promise<Outcome> {
    const { moves } = this.#deps;
    const movable = offered.filter(({ isMounted }) => isMounted || takesUnmounted);
    const carried = movable.filter(({ binding }) => !existing.includes(binding));
    // No other space is stopped for a move that would be rejected.
    const plan = await moves.plan(OPERATOR, this.#require(id), { node_id });
    if (plan.kind !== "planned") return { status: "left", message: describeRejection(plan) };
    this.#noteIntervention(id);
    await this.#hold(carried.flatMap(({ users }) => users).filter(({ space_id }) => space_id !== id));
    const volumes = movable.map(({ name, binding, isMounted }) => ({
      name,
      binding,
      isMounted,
      isCarried: !existing.includes(binding),
    }));
    const move = this.#state.move = { id: moveId, spaceId: id, to: { node_id, hostname, zone }, volumes };
    await this.#context.save();
    const userVolumes = Object.fromEntries(carried.map(({ binding, name }) => [binding, name]));
    const request = await moves.request(OPERATOR, this.#require(id), { node_id }, { id: moveId, userVolumes });
    return request.kind === "requested"
      ? await this.#follow(move)
      : { status: "left", message: describeRejection(request) };
  }

  /** Waits for the end of a move, and records what it has copied. The space's registers may describe another move. */
  async #follow(move: DrainMove): Promise<Outcome> {
    const { moves, nodeId } = this.#deps, { spaceId: id } = move;
    let report = await moves.report(this.#require(id));
    for (; report !== undefined && isInProgress(report); report = await moves.report(this.#require(id))) {
      this.#context.reportSpace(id, { status: "moving", message: report.message }, report.progress);
      const space = this.#require(id);
      if (this.#context.isCancelled()) {
        if (report.move_id !== move.id) break;
        if (space.move_cancelled !== move.id) await moves.cancel(OPERATOR, space);
      }
      await this.#pause(id);
    }
    delete this.#state.move;
    const held = this.#state.held[id], space = this.#require(id);
    // A move that stops a space replaces its request.
    if (held && space.wanted.request === move.id) held.request = move.id;
    if (space.node_id === nodeId) {
      const message = report?.move_id === move.id ? report.message : "Another request replaced the drain's move";
      return { status: "left", message };
    }
    if (space.move_state?.id !== move.id) return { status: "moved", message: MOVED_BY_OTHER };
    this.#recordVolumes(move, space);
    return { status: "moved", message: `Moved to ${describe(move.to)}` };
  }

  #recordVolumes({ volumes, to }: DrainMove, space: Space): void {
    const { copied, rejected } = this.#state, { reportVolume } = this.#context;
    for (const volume of volumes) {
      if (volume.isCarried) {
        copied[volume.binding] = { name: volume.name, to, isDiverged: false };
        reportVolume(volume, { status: "moved", message: `Copied to ${describe(to)}` });
      } else if (copied[volume.binding]?.to.node_id !== to.node_id) {
        const use = volume.isMounted ? `, which space "${space.name}" mounts now` : "";
        const message = `${to.hostname} already has the user's volume${use}. ` +
          "Save this one with knot spaces volumes download";
        rejected.push(volume.name);
        reportVolume(volume, { status: "left", message });
      }
    }
  }

  /** Lists the owner's volumes that a space mounts, and those that no space mounts and that have no outcome yet. */
  async #userVolumesOf(space: Space): Promise<MovableVolume[]> {
    const engine = this.#deps.ledger.get(space.space_id)?.engine;
    const owned = (await listUserVolumes(this.#deps)).filter((volume) =>
      volume.userId === space.user_id && volume.engine === engine
    );
    if (owned.length === 0) return [];
    const { job } = await this.#deps.workloads.render(space);
    const mounted = job.volumes.map((volume) => bindingOf(volume, space.user_id));
    // A scheduler only reads the volumes of the space's job.
    const readsAny = !this.#deps.drivers.require(engine!).capabilities.shared;
    return owned.map((volume) => ({ ...volume, isMounted: mounted.includes(volume.binding) }))
      .filter(({ isMounted, users, binding, name }) =>
        isMounted ||
        (readsAny && users.length === 0 && !(binding in this.#state.copied) && !this.#state.rejected.includes(name))
      );
  }

  /** Stops the spaces, and remembers which of them to start again. */
  async #hold(spaces: readonly Space[]): Promise<void> {
    const ids = [...new Set(spaces.map(({ space_id }) => space_id))];
    const { held } = this.#state;
    for (const id of ids.filter((id) => !(id in held))) {
      const wasRunning = ["running", "starting"].includes(statusOf(this.#require(id)));
      held[id] = { wasRunning };
      await this.#context.save(); // First, so that a crash cannot leave the space stopped.
      const outcome = wasRunning ? await this.#deps.service.act(OPERATOR, id, "stop") : undefined;
      if (outcome && outcome.kind !== "updated") throw new Error(describeRejection(outcome));
      held[id].request = this.#require(id).wanted.request;
    }
    if (!await this.#settle(ids, STOP_TIMEOUT_MS)) {
      throw new Error("Another space that mounts its owner's volumes did not stop");
    }
  }

  /** Starts a space that the drain stopped, wherever it is now. Returns a warning if it should run but does not. */
  async #resume(id: string): Promise<string | undefined> {
    const held = this.#state.held[id], space = this.#find(id);
    const outcome = held?.wasRunning && space !== undefined && space.wanted.request === held.request
      ? await this.#deps.service.act(OPERATOR, id, "start")
      : undefined;
    delete this.#state.held[id];
    if (outcome && outcome.kind !== "updated") return `It was not started again: ${describeRejection(outcome)}`;
    if (space === undefined || space.node_id === this.#deps.nodeId) return undefined;
    if (!await this.#settle([id], START_TIMEOUT_MS)) return "It has not started there yet";
    const state = this.#find(id)?.state;
    return state?.phase === "failed" ? `It does not start there: ${state.reason}` : undefined;
  }

  /** Reports the copied volumes as left if a user has started a held space, which may have written to them. */
  #noteIntervention(id: string): void {
    const space = this.#require(id), held = this.#state.held[id];
    if (held === undefined || held.request === space.wanted.request) return;
    delete this.#state.held[id];
    for (const [binding, copy] of Object.entries(this.#state.copied)) {
      const message = `Space "${space.name}" ran after the volume was copied to ${copy.to.hostname}. ` +
        "Save its later changes with knot spaces volumes download";
      copy.isDiverged = true;
      this.#context.reportVolume({ binding, name: copy.name }, { status: "left", message });
    }
  }

  /** Lets a later drain bring the volumes back, which the outdated originals would prevent. */
  async #supersedeOriginals(): Promise<void> {
    const { copied } = this.#state;
    if (Object.keys(copied).length === 0) return;
    for (const volume of await listUserVolumes(this.#deps)) {
      const copy = copied[volume.binding], isCopied = copy?.name === volume.name && !copy.isDiverged;
      if (isCopied && volume.users.length === 0) await supersedeUserVolume(this.#deps.ledger, volume);
    }
  }

  /** Waits until none of the spaces is starting or stopping, and returns whether that happened in time. */
  #settle(ids: readonly string[], timeoutMs: number): Promise<boolean> {
    const { node, clock } = this.#deps, { signal } = this.#context;
    const isSettled = (space: Space | undefined) =>
      space === undefined ||
      (space.wanted.request === (space.state?.request ?? "") && !["starting", "stopping"].includes(statusOf(space)));
    return waitUntil(node, ids, () => ids.every((id) => isSettled(this.#find(id))), { clock, signal, timeoutMs });
  }

  async #pause(id: string): Promise<void> {
    const { node, clock } = this.#deps;
    await waitForChange(node, id, { clock, signal: this.#context.signal, timeoutMs: POLL_MS });
  }

  #assertNotCancelled(): void {
    if (this.#context.isCancelled()) throw new Error(CANCELLED);
  }

  #find(id: string): Space | undefined {
    return findSpace(this.#deps.node, id);
  }

  #require(id: string): Space {
    const space = this.#find(id);
    if (space === undefined) throw new Error("A space was deleted during the move");
    return space;
  }
}

function describe({ hostname, zone }: Destination): string {
  return `${hostname} in zone ${zone}`;
}

function describeRejection(rejection: Rejection): string {
  if ("reason" in rejection) return rejection.reason;
  return "fields" in rejection ? Object.values(rejection.fields).join(". ") : "The space was changed concurrently";
}
