import { createHash } from "node:crypto";
import { OPERATOR } from "../accounts/mod.ts";
import type { PullProgress } from "../drivers/mod.ts";
import type { Template } from "../resources/mod.ts";
import { issuesByField } from "../templates/mod.ts";
import type { Engines } from "./engines.ts";
import { ALWAYS_OPEN, type Hours, hoursAt } from "./schedule.ts";
import type { VolumeKeeper } from "./kept_volumes.ts";
import { amountsOf, hasPower, type Holdings } from "./quota.ts";
import { LABELS } from "./next_step.ts";
import type { Space } from "./space.ts";
import type { TemplateValues } from "./template_values.ts";

const UNIT_MS: Readonly<Record<string, number>> = { minute: 60_000, hour: 3_600_000, day: 86_400_000 };

/** Of a container's name; the end of the space's id fits behind it. */
const NAME_CHARACTERS_MAX = 100;

/** When a space runs, as its owner's account and its template say. */
export interface Rules {
  /** For people: why it must not run at all; else "". */
  readonly barred: string;
  readonly hours: Hours;
  /** When its hours begin: if the template says so, and its owner may have one more that runs. */
  readonly startsByItself: () => boolean;
  readonly uptimeMsMax: number;
  readonly restartsIll: boolean;
}

/** How the making of a container ended. */
export type Made =
  | { readonly kind: "made" }
  /** For the owner: what is wrong, and what to do. Trying again is of no use. */
  | { readonly kind: "broken"; readonly reason: string };

/** What the builder needs. */
export interface BuilderParts extends Holdings {
  readonly engines: Engines;
  readonly volumes: VolumeKeeper;
  readonly values: TemplateValues;
  readonly nodeId: string;
  /** In which schedules are meant. */
  readonly timezone: string;
}

/** Makes containers from templates. */
export class Builder {
  readonly #parts: BuilderParts;

  constructor(parts: BuilderParts) {
    this.#parts = parts;
  }

  /** Without its template a space runs as long as its owner wants. */
  rulesOf({ template_id, user_id }: Space, nowMs: number): Rules {
    const template = this.#templateOf(template_id);
    const barred = this.#whyBarred(user_id);
    if (template === undefined) {
      return { barred, hours: ALWAYS_OPEN, startsByItself: () => false, uptimeMsMax: Infinity, restartsIll: false };
    }
    const { schedule_enabled, schedule, auto_start, max_uptime, max_uptime_unit, compute_units } = template;
    const mayStart = () => barred === "" && hasPower(amountsOf(this.#parts, user_id), compute_units);
    return {
      barred,
      hours: schedule_enabled ? hoursAt(schedule, { nowMs, timezone: this.#parts.timezone }) : ALWAYS_OPEN,
      startsByItself: () => schedule_enabled && auto_start && mayStart(),
      uptimeMsMax: max_uptime > 0 ? max_uptime * (UNIT_MS[max_uptime_unit] ?? Infinity) : Infinity,
      restartsIll: template.health_check_auto_restart,
    };
  }

  /**
   * Makes the container, its volumes before it, and fetches the image if it must. `makeRoom` is called when all else is there.
   *
   * @throws {DriverError} when there is no engine for it, or it did not do it
   */
  async make(space: Space, { makeRoom, onProgress, signal }: {
    readonly makeRoom: () => Promise<void>;
    readonly onProgress: (progress: PullProgress) => void;
    readonly signal: AbortSignal;
  }): Promise<Made> {
    const { resources, engines, volumes, values, nodeId } = this.#parts;
    const template = this.#templateOf(space.template_id);
    if (template === undefined) return broken("Its template was deleted. Make a new space from another one.");
    const madeFrom = this.madeFrom(space); // The template may change while its image comes.
    const engine = engines.forPlatform(template.platform, volumes.engineOf(space.space_id));
    const job = await resources.renderJob(template, values.of(space, template));
    if (job.kind === "broken") {
      const [problem] = Object.entries(issuesByField(job.problems));
      return broken(`The template "${template.name}" cannot be used: ${problem.join(" ")}`);
    }
    const { image } = job.container;
    if (job.pull === "always" || (job.pull === "missing" && !await engine.hasImage(image))) {
      onProgress({ doneBytes: 0, totalBytes: 0 }); // A registry may take long to say anything.
      await engine.pull(image, { login: job.login, onProgress, signal });
    }
    signal.throwIfAborted();
    const labels = { [LABELS.space]: space.space_id, [LABELS.server]: nodeId };
    const names = new Map(job.volumes.map(({ name }) => [name, space.volume_data[name]?.id ?? name]));
    await volumes.remember(space, engine.name, Object.fromEntries(names));
    for (const name of names.values()) await engine.createVolume({ name, labels });
    await makeRoom();
    const { name } = job.container;
    const isTaken = await engine.container(name) !== undefined; // By a space that was renamed since, for one.
    await engine.create({
      ...job.container,
      name: isTaken ? `${name.slice(0, NAME_CHARACTERS_MAX)}-${space.space_id.slice(-12)}` : name,
      mounts: job.container.mounts.map((mount) => ({ ...mount, source: names.get(mount.source) ?? mount.source })),
      labels: {
        ...labels,
        [LABELS.request]: space.wanted.request,
        [LABELS.madeFrom]: madeFrom,
        [LABELS.template]: template.id,
        [LABELS.volumes]: JSON.stringify([...names.values()]),
        [LABELS.folders]: JSON.stringify(
          job.container.mounts.filter(({ source }) => names.has(source)).map(({ target }) => target),
        ),
      },
    });
    return { kind: "made" };
  }

  /** Changes when a new container would come out different: with the template, and with what its owner has filled in. */
  madeFrom({ template_id, custom_fields }: Pick<Space, "template_id" | "custom_fields">): string {
    const parts = [this.#templateOf(template_id)?.hash ?? "", custom_fields.map(({ name, value }) => [name, value])];
    return createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 16);
  }

  /** An owner of whom this server has not heard yet is no reason. */
  #whyBarred(userId: string): string {
    const { node } = this.#parts;
    const owner = node.get("user", userId);
    if (owner?.fields.active === false) return "The account of its owner is not active.";
    return owner === undefined && node.ids("user").includes(userId) ? "The account of its owner was deleted." : "";
  }

  #templateOf(id: string): Template | undefined {
    return this.#parts.resources.templates.get(OPERATOR, id);
  }
}

function broken(reason: string): Made {
  return { kind: "broken", reason };
}
