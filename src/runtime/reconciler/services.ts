import { type CancelTimer, type Clock, pause, printable } from "../../base/mod.ts";
import type { ServiceStatus } from "../../model/spaces/mod.ts";
import type { HealthCheck } from "../../model/templates/mod.ts";
import type { DriverInstance, ServiceInstance, SpaceIdentity } from "../drivers/mod.ts";
import { INTERVAL_SECONDS_MIN, REASON_CHARACTERS_MAX, runCheck } from "./health.ts";
import { exitCodeCheck } from "./health_command.ts";
import { CRASH_WINDOW_MS } from "./plan.ts";

/** Interval between the checks of a starting service, for which the space's setup is waiting. */
const STARTING_INTERVAL_MS = 2_000;
/** Bounds of the doubling delay between restarts. Each restart replicates a new status. */
const RESTART_MS_MIN = 1_000, RESTART_MS_MAX = 5 * 60_000;
/** A service is in a crash loop after this many exits, each within the crash window of its start. */
const CRASH_LOOP_EXITS = 2;

/** Dependencies of {@link ServiceSupervisor}. */
export interface ServiceSupervisorDeps {
  readonly clock: Clock;
  /** Called when the health of a space's service changes, or its restart is due. */
  readonly onChange: (spaceId: string) => void;
}

type Condition = Pick<ServiceStatus, "state" | "reason">;

const STARTING: Condition = { state: "starting", reason: "" }, RUNNING: Condition = { state: "running", reason: "" };

/** Runs the health checks of services, and restarts those that exit. It never affects a space's phase. */
export class ServiceSupervisor {
  readonly #deps: ServiceSupervisorDeps;
  readonly #spaces = new Map<string, { readonly instanceId: string; readonly watches: readonly ServiceWatch[] }>();

  constructor(deps: ServiceSupervisorDeps) {
    this.#deps = deps;
  }

  /** Returns the status of a running instance's services, and keeps checking them until {@link forget}. */
  observe(instance: DriverInstance): ServiceStatus[] | undefined {
    return instance.services?.map((service, index) => {
      const { state, reason } = this.#watchesOf(instance)[index].observe(service);
      return {
        name: service.name,
        image: service.image,
        state,
        reason: printable(reason.slice(0, REASON_CHARACTERS_MAX)),
      };
    });
  }

  /** Starts the stopped services of a running instance whose backoff has elapsed. Schedulers do that themselves. */
  async restartStopped(instance: DriverInstance, space: SpaceIdentity): Promise<void> {
    if (instance.state !== "running" || !instance.driver.capabilities.keepsRootFilesystem) return;
    for (const [index, { state }] of (instance.services ?? []).entries()) {
      if (state === "stopped") await this.#watchesOf(instance)[index].restart(space);
    }
  }

  forget(spaceId: string): void {
    for (const watch of this.#spaces.get(spaceId)?.watches ?? []) watch.close();
    this.#spaces.delete(spaceId);
  }

  close(): void {
    for (const spaceId of [...this.#spaces.keys()]) this.forget(spaceId);
  }

  #watchesOf(instance: DriverInstance): readonly ServiceWatch[] {
    const { spaceId, id, services = [] } = instance, known = this.#spaces.get(spaceId);
    if (known?.instanceId === id) return known.watches;
    this.forget(spaceId);
    const watches = services.map(({ name }) => new ServiceWatch({ ...instance, service: name }, this.#deps));
    this.#spaces.set(spaceId, { instanceId: id, watches });
    return watches;
  }
}

/** The health and restart history of one service, during one run of its space. */
class ServiceWatch {
  readonly #target: DriverInstance;
  readonly #clock: Clock;
  readonly #notify: () => void;
  #health = STARTING;
  /** Present while health checks are running. */
  #checks: AbortController | undefined;
  #restarts = 0;
  /** Exits since the service last ran for the whole crash window, and how the first of them ended. */
  #exits = 0;
  #firstExit = "";
  #isDown = false;
  /** Present while a restarted service runs, until it has outlived the crash window. */
  #cancelProbation: CancelTimer | undefined;
  #startError: string | undefined;
  /** Present until the next restart is allowed. */
  #cancelBackoff: CancelTimer | undefined;

  constructor(target: DriverInstance, { clock, onChange }: ServiceSupervisorDeps) {
    this.#target = target;
    this.#clock = clock;
    this.#notify = () => onChange(target.spaceId);
  }

  /** A service in a crash loop keeps a reason while it is up, so that its space does not look healthy in between. */
  observe(service: ServiceInstance): Condition {
    const condition = service.state === "stopped" ? this.#observeExit(service) : this.#observeRun(service);
    if (this.#exits < CRASH_LOOP_EXITS || condition.reason !== "") return condition;
    return {
      ...condition,
      reason: `restarted after ${this.#exits} exits in a row${this.#firstExit && ` (at first: ${this.#firstExit})`}`,
    };
  }

  #observeExit({ exitCode, reason }: ServiceInstance): Condition {
    this.#stopChecks();
    const exit = exitCode === 0 && reason ? reason : `exited with code ${exitCode}${reason ? `: ${reason}` : ""}`;
    const latest = this.#startError ?? exit;
    if (!this.#isDown && this.#exits++ === 0) this.#firstExit = "";
    this.#isDown = true;
    if (exitCode !== 0 || reason) this.#firstExit ||= exit; // A container that was never started has the code 0.
    const first = this.#firstExit || latest;
    return { state: "failed", reason: latest.includes(first) ? latest : `${latest} (at first: ${first})` };
  }

  #observeRun({ state, healthCheck }: ServiceInstance): Condition {
    this.#isDown = false;
    if (state === "pending") {
      this.#stopChecks();
      return STARTING;
    }
    if (this.#exits > 0) {
      this.#cancelProbation ??= this.#clock.after(CRASH_WINDOW_MS, () => {
        this.#exits = this.#restarts = 0;
        this.#notify();
      });
    }
    if (healthCheck === undefined) return RUNNING;
    if (this.#checks === undefined) {
      this.#checks = new AbortController();
      void this.#runChecks(healthCheck, this.#checks.signal);
    }
    return this.#health;
  }

  async restart(space: SpaceIdentity): Promise<void> {
    if (this.#cancelBackoff !== undefined) return;
    this.#cancelBackoff = this.#clock.after(Math.min(RESTART_MS_MAX, RESTART_MS_MIN * 2 ** this.#restarts++), () => {
      this.#cancelBackoff = undefined;
      this.#notify();
    });
    this.#startError = await this.#target.driver.start(this.#target, space).then(
      () => undefined,
      (error: Error) => error.message,
    );
    if (this.#startError === undefined) this.#isDown = false;
    this.#notify();
  }

  close(): void {
    this.#stopChecks();
    this.#cancelBackoff?.();
  }

  #stopChecks(): void {
    this.#cancelProbation?.();
    this.#cancelProbation = undefined;
    this.#checks?.abort();
    this.#checks = undefined;
    this.#health = STARTING;
  }

  /** As in Compose, a starting service has its start period and all its retries to become healthy. Never rejects. */
  async #runChecks(
    { command, intervalMs, timeoutMs, startPeriodMs, retries }: HealthCheck,
    signal: AbortSignal,
  ): Promise<void> {
    const clock = this.#clock, deadlineMs = clock.monotonicMs() + startPeriodMs + retries * intervalMs;
    let failures = 0;
    while (!signal.aborted) {
      const result = await runCheck(this.#target, exitCodeCheck(command), { clock, timeoutMs });
      if (signal.aborted) return;
      const isStarting = () => this.#health === STARTING && clock.monotonicMs() < deadlineMs;
      if (result?.kind === "passed") {
        failures = 0;
        this.#setHealth(RUNNING);
      } else if (result && ++failures >= retries && !isStarting()) {
        this.#setHealth({ state: "unhealthy", reason: `the health check failed: ${result.reason}` });
      } else if (!result && this.#health === STARTING && !isStarting()) {
        this.#setHealth({ state: "unhealthy", reason: "the runtime cannot execute the health check" });
      }
      await pause(
        clock,
        isStarting() ? STARTING_INTERVAL_MS : Math.max(intervalMs, INTERVAL_SECONDS_MIN * 1000),
        signal,
      );
    }
  }

  #setHealth(health: Condition): void {
    if (health.state === this.#health.state) return;
    this.#health = health;
    this.#notify();
  }
}
