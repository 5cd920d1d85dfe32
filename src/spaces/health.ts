import { OPERATOR } from "../accounts/mod.ts";
import { type CancelTimer, type Clock, printable } from "../base/mod.ts";
import { DriverError } from "../drivers/mod.ts";
import type { Resources, Template } from "../resources/mod.ts";
import type { PlacedContainer } from "./engines.ts";
import { type Finding, type HealthCommand, healthCommand } from "./health_command.ts";
import type { Health, Space } from "./space.ts";

/** Where a template says 0. As in the original. */
const INTERVAL_SECONDS = 30, TIMEOUT_SECONDS = 10, FAILURES_MAX = 3;
/** Each check starts a process: more often would be felt. */
const INTERVAL_SECONDS_MIN = 5;
/** What a check says. */
export const OUTPUT_CHARACTERS_MAX = 256 * 1024;
const REASON_CHARACTERS_MAX = 300;

const UNKNOWN: Health = { kind: "unknown", reason: "" };

/** What checks need. */
export interface HealthChecksParts {
  readonly resources: Resources;
  readonly clock: Clock;
  /** Hears when a space is well, or ill, and was not before. */
  readonly onChange: (spaceId: string) => void;
}

/** The checks of one run of one container. */
interface Watch {
  /** Another run, or another check, begins anew. */
  readonly key: string;
  health: Health;
  failures: number;
  cancelTimer: CancelTimer;
}

/** Runs the health checks of templates, inside the containers. */
export class HealthChecks {
  readonly #parts: HealthChecksParts;
  readonly #watches = new Map<string, Watch>();

  constructor(parts: HealthChecksParts) {
    this.#parts = parts;
  }

  /** How a space is, as far as is known. Checks go on by themselves from here on. `running`: its container, if that runs. */
  of(space: Space, running: PlacedContainer | undefined): Health {
    const template = this.#parts.resources.templates.get(OPERATOR, space.template_id);
    const timeoutSeconds = template?.health_check_timeout || TIMEOUT_SECONDS;
    const check = template && healthCommand(template, { timeoutSeconds });
    if (running === undefined || template === undefined || check === undefined) {
      this.forget(space.space_id);
      return UNKNOWN;
    }
    const key = JSON.stringify([running.id, space.state?.since_ms, check.command, rhythmOf(template)]);
    const known = this.#watches.get(space.space_id);
    if (known?.key === key) return known.health;
    this.forget(space.space_id);
    const { health: kind = "unknown", reason = "" } = space.state ?? {};
    const watch: Watch = { key, health: { kind, reason }, failures: 0, cancelTimer: () => {} };
    this.#watches.set(space.space_id, watch);
    const { intervalMs, failuresMax } = rhythmOf(template);
    const goOn = (delayMs: number) => {
      watch.cancelTimer = this.#parts.clock.after(delayMs, async () => {
        const finding = await this.#find(running, check, timeoutSeconds * 1000);
        if (this.#watches.get(space.space_id) !== watch) return;
        goOn(intervalMs);
        this.#weigh(space.space_id, watch, { finding, failuresMax });
      });
    };
    goOn(intervalMs * shareOf(space.space_id)); // Not all at once after a start of the server.
    return watch.health;
  }

  /** As its checks said last. */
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

  #weigh(
    spaceId: string,
    watch: Watch,
    { finding, failuresMax }: { finding: Finding | undefined; failuresMax: number },
  ): void {
    if (finding === undefined) return;
    watch.failures = finding.kind === "failed" ? watch.failures + 1 : 0;
    if (finding.kind === "failed" && watch.failures < failuresMax) return;
    const health = healthOf(finding);
    if (health.kind === watch.health.kind) return;
    watch.health = health;
    this.#parts.onChange(spaceId);
  }

  /** Undefined where the engine could not be asked: that says nothing of the space. */
  async #find({ engine, id }: PlacedContainer, check: HealthCommand, timeoutMs: number): Promise<Finding | undefined> {
    let cancelTimer = () => {};
    try {
      const process = await engine.run(id, { command: check.command });
      let output = "", isLate = false;
      cancelTimer = this.#parts.clock.after(timeoutMs, () => {
        isLate = true;
        process.close();
      });
      const decoder = new TextDecoder();
      for await (const { bytes } of process.output) {
        if (output.length < OUTPUT_CHARACTERS_MAX) output += decoder.decode(bytes, { stream: true });
      }
      if (isLate) return { kind: "failed", reason: `no answer within ${timeoutMs / 1000} s` };
      return check.read(output, await process.exitCode());
    } catch (error) {
      const isMissing = error instanceof DriverError && /not found|no such file/i.test(error.message);
      return isMissing ? check.read("", 127) : undefined; // So say some engines, others by the exit code.
    } finally {
      cancelTimer();
    }
  }
}

function healthOf(finding: Finding): Health {
  if (finding.kind === "passed") return { kind: "well", reason: "" };
  const reason = printable(finding.reason.slice(0, REASON_CHARACTERS_MAX));
  if (finding.kind === "failed") return { kind: "ill", reason: `Its health check failed: ${reason}` };
  return { kind: "unchecked", reason: `Its health cannot be checked: ${reason}` };
}

function rhythmOf({ health_check_interval, health_check_max_failures }: Template) {
  return {
    intervalMs: Math.max(INTERVAL_SECONDS_MIN, health_check_interval || INTERVAL_SECONDS) * 1000,
    failuresMax: health_check_max_failures || FAILURES_MAX,
  };
}

/** From 0 to 1, always the same for one space. */
function shareOf(spaceId: string): number {
  return (parseInt(spaceId.slice(-4), 16) || 0) / 0xffff;
}
