import { OPERATOR } from "../../model/accounts/mod.ts";
import { type CancelTimer, type Clock, printable } from "../../base/mod.ts";
import { awaitExit, DriverError, type DriverInstance, NoAnswerError } from "../drivers/mod.ts";
import type { Resources, Template } from "../../model/resources/mod.ts";
import { type CheckResult, type HealthCommand, healthCommand } from "./health_command.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { type Health, receivesTemplateValues, type Space } from "../../model/spaces/mod.ts";

/** Upstream knot's defaults, used where the template has 0. */
const INTERVAL_SECONDS = 30, TIMEOUT_SECONDS = 10, FAILURES_MAX = 3;
/** Each check starts a process, so shorter intervals would be noticeable. */
export const INTERVAL_SECONDS_MIN = 5;
/** Limit of the output that is read from a check. */
export const OUTPUT_CHARACTERS_MAX = 256 * 1024;
/** Limit of a reason, which is replicated. */
export const REASON_CHARACTERS_MAX = 300;

const UNKNOWN: Health = { kind: "unknown", reason: "" };

/** Dependencies of {@link HealthChecks}. */
export interface HealthChecksDeps {
  readonly node: Node;
  readonly resources: Resources;
  readonly clock: Clock;
  /** Called when a space's health changes. */
  readonly onChange: (spaceId: string) => void;
}

/** The checks of one run of one container. */
interface Watch {
  /** Changes with the run or the check, which resets the failure count. */
  readonly key: string;
  health: Health;
  failures: number;
  cancelTimer: CancelTimer;
}

/** Runs the health checks of templates, inside the containers. */
export class HealthChecks {
  readonly #deps: HealthChecksDeps;
  readonly #watches = new Map<string, Watch>();

  constructor(deps: HealthChecksDeps) {
    this.#deps = deps;
  }

  /** Returns the last known health, and keeps checking while `running` is given. */
  of(space: Space, running: DriverInstance | undefined): Health {
    const template = this.#deps.resources.templates.get(OPERATOR, space.template_id);
    const timeoutSeconds = template?.health_check_timeout || TIMEOUT_SECONDS;
    // A check's command may hold secrets, and the space's processes can read it.
    const check = template && receivesTemplateValues(this.#deps.node, space)
      ? healthCommand(template, { timeoutSeconds })
      : undefined;
    if (running === undefined || template === undefined || check === undefined) {
      this.forget(space.space_id);
      return UNKNOWN;
    }
    const key = JSON.stringify([running.id, space.state?.since_ms, check.command, timingOf(template)]);
    const known = this.#watches.get(space.space_id);
    if (known?.key === key) return known.health;
    this.forget(space.space_id);
    const { health: kind = "unknown", reason = "" } = space.state ?? {};
    const watch: Watch = {
      key,
      health: { kind, reason: kind === "unknown" ? "" : reason },
      failures: 0,
      cancelTimer: () => {},
    };
    this.#watches.set(space.space_id, watch);
    const { intervalMs, failuresMax } = timingOf(template);
    const schedule = (delayMs: number) => {
      watch.cancelTimer = this.#deps.clock.after(delayMs, async () => {
        const result = await runCheck(running, check, { clock: this.#deps.clock, timeoutMs: timeoutSeconds * 1000 });
        if (this.#watches.get(space.space_id) !== watch) return;
        schedule(intervalMs);
        this.#record(space.space_id, watch, { result, failuresMax });
      });
    };
    schedule(intervalMs * jitterOf(space.space_id)); // Spreads the checks after a server start.
    return watch.health;
  }

  /** Returns the last known health without starting checks. */
  kindOf(spaceId: string): Health["kind"] {
    return this.#watches.get(spaceId)?.health.kind ?? "unknown";
  }

  /** Ends the checks of a space. */
  forget(spaceId: string): void {
    this.#watches.get(spaceId)?.cancelTimer();
    this.#watches.delete(spaceId);
  }

  close(): void {
    for (const spaceId of [...this.#watches.keys()]) this.forget(spaceId);
  }

  #record(
    spaceId: string,
    watch: Watch,
    { result, failuresMax }: { result: CheckResult | undefined; failuresMax: number },
  ): void {
    if (result === undefined) return;
    watch.failures = result.kind === "failed" ? watch.failures + 1 : 0;
    if (result.kind === "failed" && watch.failures < failuresMax) return;
    const health = healthOf(result);
    if (health.kind === watch.health.kind) return;
    watch.health = health;
    this.#deps.onChange(spaceId);
  }
}

/** Runs a check once. Returns undefined if the driver or its connection failed, which says nothing about the space. */
export async function runCheck(
  instance: DriverInstance,
  check: HealthCommand,
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
): Promise<CheckResult | undefined> {
  try {
    const process = await instance.driver.exec(instance, { command: check.command }), decoder = new TextDecoder();
    let output = "";
    const exitCode = await awaitExit(process, { clock, timeoutMs }, async (chunks) => {
      for await (const { bytes } of chunks) {
        if (output.length < OUTPUT_CHARACTERS_MAX) output += decoder.decode(bytes, { stream: true });
      }
    });
    return check.read(output, exitCode);
  } catch (error) {
    if (error instanceof NoAnswerError && error.ending === "timed_out") return { kind: "failed", reason: error.phrase };
    const isMissing = error instanceof DriverError && /not found|no such file/i.test(error.message);
    return isMissing ? check.read("", 127) : undefined; // Some engines report this as an error rather than an exit code.
  }
}

function healthOf(result: CheckResult): Health {
  if (result.kind === "passed") return { kind: "healthy", reason: "" };
  const reason = printable(result.reason.slice(0, REASON_CHARACTERS_MAX));
  if (result.kind === "failed") return { kind: "unhealthy", reason: `The health check failed: ${reason}` };
  return { kind: "unchecked", reason: `The health check cannot run: ${reason}` };
}

function timingOf({ health_check_interval, health_check_max_failures }: Template) {
  return {
    intervalMs: Math.max(INTERVAL_SECONDS_MIN, health_check_interval || INTERVAL_SECONDS) * 1000,
    failuresMax: health_check_max_failures || FAILURES_MAX,
  };
}

/** Returns a stable number between 0 and 1 for a space. */
function jitterOf(spaceId: string): number {
  return (parseInt(spaceId.slice(-4), 16) || 0) / 0xffff;
}
