import type { Clock } from "../../base/mod.ts";
import type { DriverInstance, DriverName, DriverRegistry } from "../drivers/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  egressOf,
  findSpace,
  type ObservedState,
  type RunPolicies,
  type Space,
  spaceOf,
} from "../../model/spaces/mod.ts";
import type { HealthChecks } from "./health.ts";
import type { IdleTimers } from "./idle_timers.ts";
import { CRASH_WINDOW_MS, isActive, type Snapshot } from "./plan.ts";
import type { VolumeLedger } from "../volumes/mod.ts";
import type { ServiceSupervisor } from "./services.ts";

/** How long an instance that could not be removed is ignored. Some stay busy for hours. */
const IGNORE_MS = 10 * 60_000;

/** Dependencies of {@link Observer}. */
export interface ObserverDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly drivers: DriverRegistry;
  readonly ledger: VolumeLedger;
  readonly policies: RunPolicies;
  readonly health: HealthChecks;
  readonly supervisor: ServiceSupervisor;
  readonly idle: IdleTimers;
  readonly clock: Clock;
}

/** The part of a snapshot that only exists in memory. Losing it just resets the crash counter. */
type Attempt = Pick<Snapshot, "crashes" | "isLaunching">;

const FIRST_ATTEMPT: Attempt = { crashes: 0, isLaunching: false };

/** Collects the planner's input from records, drivers and health checks. */
export class Observer {
  readonly #deps: ObserverDeps;
  readonly #attempts = new Map<string, Attempt>();
  /** Monotonic deadlines, by instance ID. */
  readonly #ignoredUntilMs = new Map<string, number>();

  constructor(deps: ObserverDeps) {
    this.#deps = deps;
  }

  hostedSpaces(): Space[] {
    const { node, nodeId } = this.#deps;
    return node.list("space").filter(({ fields }) => fields.node_id === nodeId).map((record) => spaceOf(node, record));
  }

  /** Returns undefined if the space is deleted or has another host. */
  hostedSpace(spaceId: string): Space | undefined {
    const space = findSpace(this.#deps.node, spaceId);
    return space?.node_id === this.#deps.nodeId ? space : undefined;
  }

  /** Returns the observed state, unless a previous host wrote it about a runtime that this server does not share. */
  stateOf({ state }: Space): ObservedState | undefined {
    const { nodeId, drivers } = this.#deps;
    return state?.server === nodeId || drivers.find(state?.engine)?.capabilities.shared ? state : undefined;
  }

  /** Returns the driver that holds a space's volumes; undefined before its first start here. */
  driverOf(space: Space): DriverName | undefined {
    return this.#deps.ledger.get(space.space_id)?.engine ?? (this.stateOf(space)?.engine || undefined);
  }

  /**
   * Lists the instances of one space, or of all.
   *
   * @throws {DriverError} if the space's driver is unavailable
   */
  async instances(spaceId?: string): Promise<DriverInstance[]> {
    const space = spaceId === undefined ? undefined : this.hostedSpace(spaceId);
    const found = await this.#deps.drivers.instances(spaceId, space && this.driverOf(space));
    const nowMs = this.#deps.clock.monotonicMs();
    for (const [id, untilMs] of this.#ignoredUntilMs) if (untilMs <= nowMs) this.#ignoredUntilMs.delete(id);
    return found.filter(({ id }) => !this.#ignoredUntilMs.has(id));
  }

  snapshot(space: Space, instances: readonly DriverInstance[]): Snapshot<DriverInstance> {
    const { node, policies, health, ledger } = this.#deps;
    const nowMs = node.agreedWallMs();
    const state = this.stateOf(space);
    const isCurrent = state?.request === space.wanted.request;
    const attempt = (isCurrent && this.#attempts.get(space.space_id)) || FIRST_ATTEMPT;
    let { crashes } = attempt;
    if (isCurrent && !instances.some(isActive)) {
      if (attempt.isLaunching) crashes++;
      else if (state.phase === "running") {
        crashes = Math.abs(nowMs - state.since_ms) < CRASH_WINDOW_MS ? crashes + 1 : 0;
      }
    }
    const origins = ledger.get(space.space_id)?.origins ?? {};
    const running = instances.find((instance) => instance.state === "running");
    return {
      ...policies.of(space),
      desired: space.wanted,
      state,
      instances,
      transferred: instances.find(({ requestId }) => (origins[requestId]?.user_id ?? space.user_id) !== space.user_id),
      keepsRootFilesystem: instances.every(({ driver }) => driver.capabilities.keepsRootFilesystem),
      isRestricted: egressOf(node, space) !== undefined,
      isLaunching: attempt.isLaunching,
      crashes,
      health: health.of(space, state?.phase === "running" ? running : undefined),
      expiredIdleTimeoutMs: this.#deps.idle.check(space),
      nowMs,
    };
  }

  recordAttempt(spaceId: string, attempt: Attempt): void {
    this.#attempts.set(spaceId, attempt);
  }

  /** Hides an instance temporarily, so that its space can continue without it. */
  ignore({ id }: DriverInstance): void {
    this.#ignoredUntilMs.set(id, this.#deps.clock.monotonicMs() + IGNORE_MS);
  }

  forget(spaceId: string): void {
    this.#attempts.delete(spaceId);
    this.#deps.health.forget(spaceId);
    this.#deps.supervisor.forget(spaceId);
    this.#deps.idle.forget(spaceId);
  }
}
