/** Moves one space, or all the spaces that share a user's volumes, off this server. */

import { pause } from "../../base/mod.ts";
import { OPERATOR, type Rejection } from "../../model/accounts/mod.ts";
import {
  conflictOf,
  findSpace,
  isInProgress,
  moveStatusOf,
  type Space,
  type SpaceService,
  statusOf,
} from "../../model/spaces/mod.ts";
import type { MoveService } from "../moves/mod.ts";
import type { Workloads } from "../reconciler/mod.ts";
import { bindingOf, listUserVolumes, supersedeUserVolume, updateSpace, type UserVolume } from "../volumes/mod.ts";
import type { DrainInput, DrainItem } from "./protocol.ts";
import { findTargets, type Target, type TargetDeps } from "./targets.ts";

const POLL_MS = 250;
/** Covers a start in progress, and a long grace period. */
const STOP_TIMEOUT_MS = 15 * 60_000;
/** How long a drain waits to see whether a space starts at its target. */
const START_TIMEOUT_MS = 2 * 60_000;
/** Another target is only tried after a failure that did not stop the space. */
const ATTEMPTS_MAX = 3;
const CANCELLED = "The drain was cancelled";

/** Dependencies of an {@link Evacuation}. */
export interface EvacuationDeps extends TargetDeps {
  readonly moves: MoveService;
  readonly service: Pick<SpaceService, "act">;
  readonly workloads: Workloads;
}

type Outcome = Pick<DrainItem, "status" | "message">;

/** The drain that an evacuation is part of. */
export interface EvacuationContext {
  readonly limits: DrainInput;
  /** Aborts when the server stops. */
  readonly signal: AbortSignal;
  isCancelled(): boolean;
  reportSpace(spaceId: string, outcome: Outcome): void;
  reportVolume(name: string, outcome: Outcome): void;
}

/** A user's volume that a space could take along. */
interface MovableVolume extends UserVolume {
  /** The space mounts it, or would at its next start. */
  readonly isMounted: boolean;
}

/** A space that has to stay stopped from the copy of its owner's volumes until its own move. */
interface HeldSpace {
  /** The request that keeps it stopped. Any other one means that a user has intervened. */
  readonly request: string;
  readonly wasRunning: boolean;
}

/**
 * A user's volumes travel with the first space that mounts them. The other spaces that mount them are stopped before
 * that, and follow to the same target. Those that no space mounts travel with the user's first space that moves.
 */
export class Evacuation {
  readonly #deps: EvacuationDeps;
  readonly #context: EvacuationContext;
  readonly #held = new Map<string, HeldSpace>();
  /** The volumes that have been copied, by binding. */
  readonly #copied = new Map<string, { readonly volume: UserVolume; readonly to: Target }>();
  /** The names of the copied volumes whose original may have changed since. */
  readonly #diverged = new Set<string>();
  /** The names of the volumes that were left because their target has one of its own. */
  readonly #rejected = new Set<string>();

  constructor(deps: EvacuationDeps, context: EvacuationContext) {
    this.#deps = deps;
    this.#context = context;
  }

  /** Moves the spaces in turn, and reports each one. Only throws if the server stops or its runtime fails. */
  async run(spaces: readonly Space[]): Promise<void> {
    const { signal, reportSpace } = this.#context;
    // A space without volumes here must not reach the target first, where it would create empty ones.
    const hasRun = ({ space_id }: Space) => Number(this.#deps.ledger.get(space_id) !== undefined);
    for (const { space_id: id } of spaces.toSorted((a, b) => hasRun(b) - hasRun(a))) {
      const outcome = await this.#evacuate(id).catch((error: Error): Outcome => ({
        status: "left",
        message: error.message,
      }));
      signal.throwIfAborted();
      const warning = await this.#resume(id);
      reportSpace(id, { ...outcome, message: warning ? `${outcome.message}. ${warning}` : outcome.message });
    }
    for (const id of this.#held.keys()) await this.#resume(id); // Spaces that were left before they were stopped.
    await this.#supersedeOriginals();
  }

  async #evacuate(id: string): Promise<Outcome> {
    const { limits, reportSpace } = this.#context;
    this.#assertNotCancelled();
    reportSpace(id, { status: "moving", message: "Choosing a target" });
    await this.#until(() => !isInProgress(moveStatusOf(this.#find(id) ?? {})) || this.#context.isCancelled());
    const space = this.#find(id);
    if (space?.node_id !== this.#deps.nodeId) {
      return { status: "moved", message: space ? "Moved by another request" : "Deleted in the meantime" };
    }
    const conflict = conflictOf(this.#deps.node, space, "move");
    if (conflict) throw new Error(conflict.reason);
    const volumes = await this.#userVolumesOf(space), bindings = volumes.map(({ binding }) => binding);
    const preferredId = [...this.#copied.values()].at(0)?.to.node_id;
    const targets = await findTargets(this.#deps, space, { limits, bindings, preferredId });
    let reason = "";
    for (const target of targets.slice(0, ATTEMPTS_MAX)) {
      this.#assertNotCancelled();
      if (target.sharesScheduler) return await this.#handOver(id, target);
      const failure = await this.#move(id, target, volumes);
      if (failure === undefined) return { status: "moved", message: `Moved to ${describe(target)}` };
      reason = failure;
      if (this.#find(id)?.move_state?.resume !== undefined) break;
    }
    throw new Error(reason);
  }

  /** Makes another server of the same scheduler the host, as a takeover does. The workload keeps running. */
  async #handOver(id: string, target: Target): Promise<Outcome> {
    const { node, nodeId } = this.#deps;
    if (!await this.#until(() => this.#isSettled(id), STOP_TIMEOUT_MS)) {
      throw new Error("It is still starting or stopping");
    }
    await updateSpace(
      node,
      id,
      (space) => space.node_id === nodeId ? { node_id: target.node_id, zone: target.zone } : undefined,
    );
    return { status: "moved", message: `Handed over to ${describe(target)}, which uses the same scheduler` };
  }

  /** Moves a space with those of its owner's volumes that the target lacks. Returns the reason of a failure. */
  async #move(id: string, target: Target, offered: readonly MovableVolume[]): Promise<string | undefined> {
    const { moves, nodeId } = this.#deps, { reportSpace, reportVolume } = this.#context;
    const volumes = offered.filter(({ isMounted }) => isMounted || target.takesUnmounted);
    const carried = volumes.filter(({ binding }) => !target.existing.includes(binding));
    // No other space is stopped for a move that would be rejected.
    const plan = await moves.plan(OPERATOR, this.#require(id), { node_id: target.node_id });
    if (plan.kind !== "planned") return describeRejection(plan);
    this.#noteIntervention(id);
    await this.#hold(carried.flatMap(({ users }) => users).filter(({ space_id }) => space_id !== id));
    const userVolumes = Object.fromEntries(carried.map(({ binding, name }) => [binding, name]));
    const request = await moves.request(OPERATOR, this.#require(id), { node_id: target.node_id }, { userVolumes });
    if (request.kind !== "requested") return describeRejection(request);
    let report = await moves.report(this.#require(id));
    for (; isInProgress(report); report = await moves.report(this.#require(id))) {
      reportSpace(id, { status: "moving", message: report!.message });
      const space = this.#require(id);
      if (this.#context.isCancelled() && space.move_cancelled !== request.id) await moves.cancel(OPERATOR, space);
      await this.#pause();
    }
    const held = this.#held.get(id), space = this.#require(id);
    // A move that stops a space replaces its request.
    if (held && space.wanted.request === request.id) this.#held.set(id, { ...held, request: request.id });
    if (space.node_id === nodeId) return report!.message;
    for (const volume of volumes) {
      if (carried.includes(volume)) {
        this.#copied.set(volume.binding, { volume, to: target });
        reportVolume(volume.name, { status: "moved", message: `Copied to ${describe(target)}` });
      } else if (this.#copied.get(volume.binding)?.to.node_id !== target.node_id) {
        const use = volume.isMounted ? `, which space "${space.name}" mounts now` : "";
        const message = `${target.hostname} already has the user's volume${use}. ` +
          "Save this one with knot spaces volumes download";
        this.#rejected.add(volume.name);
        reportVolume(volume.name, { status: "left", message });
      }
    }
    return undefined;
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
        isMounted || (readsAny && users.length === 0 && !this.#copied.has(binding) && !this.#rejected.has(name))
      );
  }

  /** Stops the spaces, and remembers which of them to start again. */
  async #hold(spaces: readonly Space[]): Promise<void> {
    const ids = [...new Set(spaces.map(({ space_id }) => space_id))];
    for (const id of ids.filter((id) => !this.#held.has(id))) {
      const wasRunning = ["running", "starting"].includes(statusOf(this.#require(id)));
      const outcome = wasRunning ? await this.#deps.service.act(OPERATOR, id, "stop") : undefined;
      if (outcome && outcome.kind !== "updated") throw new Error(describeRejection(outcome));
      this.#held.set(id, { request: this.#require(id).wanted.request, wasRunning });
    }
    if (!await this.#until(() => ids.every((id) => this.#isSettled(id)), STOP_TIMEOUT_MS)) {
      throw new Error("Another space that mounts its owner's volumes did not stop");
    }
  }

  /** Starts a space that the drain stopped, wherever it is now. Returns a warning if it should run but does not. */
  async #resume(id: string): Promise<string | undefined> {
    const held = this.#held.get(id), space = this.#find(id);
    this.#held.delete(id);
    if (held?.wasRunning && space?.wanted.request === held.request) {
      const outcome = await this.#deps.service.act(OPERATOR, id, "start");
      if (outcome.kind !== "updated") return `It was not started again: ${describeRejection(outcome)}`;
    }
    if (space === undefined || space.node_id === this.#deps.nodeId) return undefined;
    if (!await this.#until(() => this.#isSettled(id), START_TIMEOUT_MS)) return "It has not started there yet";
    const state = this.#find(id)?.state;
    return state?.phase === "failed" ? `It does not start there: ${state.reason}` : undefined;
  }

  /** Reports the copied volumes as left if a user has started a held space, which may have written to them. */
  #noteIntervention(id: string): void {
    const space = this.#require(id), held = this.#held.get(id);
    if (held === undefined || held.request === space.wanted.request) return;
    this.#held.delete(id);
    for (const { volume, to } of this.#copied.values()) {
      const message = `Space "${space.name}" ran after the volume was copied to ${to.hostname}. ` +
        "Save its later changes with knot spaces volumes download";
      this.#diverged.add(volume.name);
      this.#context.reportVolume(volume.name, { status: "left", message });
    }
  }

  /** Lets a later drain bring the volumes back, which the outdated originals would prevent. */
  async #supersedeOriginals(): Promise<void> {
    if (this.#copied.size === 0) return;
    for (const volume of await listUserVolumes(this.#deps)) {
      const isCopied = this.#copied.get(volume.binding)?.volume.name === volume.name &&
        !this.#diverged.has(volume.name);
      if (isCopied && volume.users.length === 0) await supersedeUserVolume(this.#deps.ledger, volume);
    }
  }

  #isSettled(id: string): boolean {
    const space = this.#find(id);
    if (space === undefined) return true;
    return space.wanted.request === (space.state?.request ?? "") && !["starting", "stopping"].includes(statusOf(space));
  }

  /** Polls a condition, and returns whether it was met in time. */
  async #until(isMet: () => boolean, timeoutMs = Infinity): Promise<boolean> {
    for (let waitedMs = 0; !isMet(); waitedMs += POLL_MS) {
      if (waitedMs >= timeoutMs) return false;
      await this.#pause();
    }
    return true;
  }

  async #pause(): Promise<void> {
    await pause(this.#deps.clock, POLL_MS, this.#context.signal);
    this.#context.signal.throwIfAborted();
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

function describe({ hostname, zone }: Target): string {
  return `${hostname} in zone ${zone}`;
}

function describeRejection(rejection: Rejection): string {
  if ("reason" in rejection) return rejection.reason;
  return "fields" in rejection ? Object.values(rejection.fields).join(". ") : "The space was changed concurrently";
}
