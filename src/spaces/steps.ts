import { type Clock, printable } from "../base/mod.ts";
import type { PullProgress } from "../drivers/mod.ts";
import type { Node, Value } from "../node/mod.ts";
import type { Builder } from "./builder.ts";
import type { Engines, PlacedContainer } from "./engines.ts";
import type { HealthChecks } from "./health.ts";
import type { VolumeKeeper } from "./kept_volumes.ts";
import { byWorth, type Facts, LABELS, QUICK_END_MS, type Step } from "./next_step.ts";
import { type ObservedState, type Phase, type Space, spaceOf } from "./space.ts";

/** Time for the programs of a container to end by themselves, as Docker gives. */
const GRACE_SECONDS = 10;

/** A container that the engine could not remove is left alone for so long: some stay busy for hours. */
const LEFT_MS = 10 * 60_000;

/** Behind the name of a container that an update replaces, with the end of its own id: others may have the same name. */
const REPLACED = /\.replaced-[\w-]+$/;

/** What steps are taken with. */
export interface StepsParts {
  readonly node: Node;
  /** This server's. */
  readonly nodeId: string;
  readonly zone: string;
  readonly engines: Engines;
  readonly builder: Builder;
  readonly volumes: VolumeKeeper;
  readonly health: HealthChecks;
  readonly clock: Clock;
  /** Whether this server may touch what carries such labels. */
  readonly isOurs: (labels: Readonly<Record<string, string>>) => boolean;
}

/** Sees how a space of this server stands, and takes one step with it. */
export class Steps {
  readonly #parts: StepsParts;
  /** How often its container ended by itself soon after its start, in a row, by space. */
  readonly #quickEnds = new Map<string, number>();
  /** Until when containers are left alone, by id, in monotonic ms. Their spaces go on without them. */
  readonly #leftUntilMs = new Map<string, number>();

  constructor(parts: StepsParts) {
    this.#parts = parts;
  }

  /** All that this server is to keep. */
  spaces(): Space[] {
    const { node, nodeId } = this.#parts;
    return node.list("space").filter(({ fields }) => fields.node_id === nodeId).map((record) => spaceOf(node, record));
  }

  /** One that this server is to keep. Undefined for one that is deleted, or belongs elsewhere. */
  spaceAt(spaceId: string): Space | undefined {
    const { node, nodeId } = this.#parts;
    const record = node.get("space", spaceId);
    return record?.fields.node_id === nodeId ? spaceOf(node, record) : undefined;
  }

  /** The server may have been given another zone since its spaces were made. */
  async followZone(): Promise<void> {
    const { zone } = this.#parts;
    for (const space of this.spaces()) if (space.zone !== zone) await this.#write(space, { zone });
  }

  /** The containers of one space, or of all. @throws {DriverError} when the engine that has the space's does not answer */
  async containers(spaceId?: string): Promise<PlacedContainer[]> {
    const { clock, engines, isOurs, volumes } = this.#parts;
    const found = spaceId === undefined
      ? await engines.containers({})
      : await engines.containers({ [LABELS.space]: spaceId }, this.spaceAt(spaceId) && volumes.engineOf(spaceId));
    const nowMs = clock.monotonicMs();
    return found.filter(({ id, labels }) => isOurs(labels) && (this.#leftUntilMs.get(id) ?? 0) <= nowMs);
  }

  factsOf(space: Space, containers: readonly PlacedContainer[]): Facts<PlacedContainer> {
    const { builder, clock, health, nodeId } = this.#parts;
    const nowMs = clock.wallMs();
    const state = space.state?.server === nodeId ? space.state : undefined;
    const running = containers.find((container) => container.state === "running");
    let quickEnds = state?.request === space.wanted.request ? this.#quickEnds.get(space.space_id) ?? 0 : 0;
    if (state?.phase === "running" && running === undefined) {
      quickEnds = Math.abs(nowMs - state.since_ms) < QUICK_END_MS ? quickEnds + 1 : 0;
    }
    return {
      wanted: space.wanted,
      state,
      containers,
      ...builder.rulesOf(space, nowMs),
      quickEnds,
      health: health.of(space, state?.phase === "running" ? running : undefined),
      nowMs,
    };
  }

  async take(step: Exclude<Step<PlacedContainer>, { kind: "rest" }>, { space, facts, ...making }: {
    readonly space: Space;
    readonly facts: Facts<PlacedContainer>;
    readonly onProgress: (progress: PullProgress) => void;
    readonly signal: AbortSignal;
  }): Promise<void> {
    const { volumes } = this.#parts;
    const [container, ...others] = byWorth(facts);
    switch (step.kind) {
      case "report":
        this.#quickEnds.set(space.space_id, facts.quickEnds);
        return await this.#report(space, step, placeOf(container));
      case "go_back":
        this.#quickEnds.delete(space.space_id);
        return await this.#report(space, { phase: "starting", updateFailed: step.reason }, placeOf(container));
      case "make": {
        const makeRoom = async () => step.replaced && await setAside(step.replaced);
        const made = await this.#parts.builder.make(space, { makeRoom, ...making });
        return made.kind === "broken" ? void await this.#complain(space, made.reason, { isLast: true }) : undefined;
      }
      case "start":
        if (!await started(step.container)) return;
        if (others.length === 0) await volumes.dropOthers(space, container);
        // At once: whether it ends by itself is another matter than whether it was started.
        return await this.#report(space, { phase: "running" }, placeOf(step.container));
      case "stop":
        return await step.container.engine.stop(step.container.id, { graceSeconds: GRACE_SECONDS });
      case "remove":
        await this.#remove(step.container);
        if (others.length === 1 && step.container === others[0]) await volumes.dropOthers(space, container);
    }
  }

  async #remove(container: PlacedContainer): Promise<void> {
    const { id, state } = container;
    try {
      await container.engine.remove(id);
      this.#leftUntilMs.delete(id);
    } catch (error) {
      if (state !== "running") this.#leftUntilMs.set(id, this.#parts.clock.monotonicMs() + LEFT_MS);
      throw error;
    }
  }

  /**
   * Tells why a request does not come to its end. `isLast`: a start has failed then; a stop is tried on. True: an update has, and the space starts
   * as it was.
   */
  async complain(spaceId: string, why: string, { isLast }: { isLast: boolean }): Promise<boolean> {
    const space = this.spaceAt(spaceId);
    return space !== undefined && await this.#complain(space, why, { isLast });
  }

  async #complain(space: Space, why: string, { isLast }: { isLast: boolean }): Promise<boolean> {
    const { wanted, state } = space;
    const phase = wanted.request === state?.request ? state.phase : wanted.run ? "starting" : "stopping";
    const reason = printable(why);
    const isUpdate = wanted.renew && (wanted.request !== state?.request || state.update_failed === "");
    if (phase === "starting" && isLast && isUpdate && (state?.container_id ?? "") !== "") {
      await this.#report(space, { phase, updateFailed: reason }, state);
      return true;
    }
    if (phase === "starting" && isLast) await this.#report(space, { phase: "failed", reason }, state);
    else if (["starting", "stopping", "restarting"].includes(phase) && state?.reason !== reason) {
      await this.#report(space, { phase, reason }, state);
    }
    return false;
  }

  /** Of a deleted space, and of one that belongs to another server now, nothing runs here. Its volumes stay. */
  async leave(spaceId: string, containers: readonly PlacedContainer[]): Promise<void> {
    const { node, nodeId, health } = this.#parts;
    const record = node.get("space", spaceId);
    const server = containers[0]?.labels[LABELS.server];
    if (record !== undefined && server !== nodeId && record.fields.node_id === server) {
      return await this.#takeOver(spaceOf(node, record), containers[0]);
    }
    if (!node.ids("space").includes(spaceId)) return; // This server may not have heard of it yet.
    for (const { engine, id } of containers) {
      await engine.stop(id, { graceSeconds: GRACE_SECONDS });
      await engine.remove(id);
    }
    health.forget(spaceId);
    this.#quickEnds.delete(spaceId);
  }

  /** The server that had it was forgotten, and this one stands in its place: on the same engine. */
  async #takeOver(space: Space, { engine }: PlacedContainer): Promise<void> {
    const { nodeId, volumes, zone } = this.#parts;
    const own = await engine.volumes({ [LABELS.space]: space.space_id });
    const names = [
      ...own.map(({ name }) => [name, name]),
      ...Object.entries(space.volume_data).map(([name, { id }]) => [name, id]),
    ];
    await volumes.remember(space, engine.name, Object.fromEntries(names));
    const fields = { node_id: nodeId, zone, ...(space.state && { state: { ...space.state, server: nodeId } }) };
    await this.#write(space, fields);
  }

  /** Tells everybody, by the record. */
  async #report(
    space: Space,
    { phase, reason = "", updateFailed }: { phase: Phase; reason?: string; updateFailed?: string },
    { engine, container_id, made_from, template_id }: Place = NOWHERE,
  ): Promise<void> {
    const { nodeId, clock, health } = this.#parts;
    const before = space.state?.server === nodeId ? space.state : undefined;
    const state: ObservedState = {
      server: nodeId,
      request: space.wanted.request,
      phase,
      reason,
      since_ms: before?.phase === phase ? before.since_ms : clock.wallMs(),
      engine,
      container_id,
      made_from,
      template_id,
      has_started: before?.has_started === true || phase === "running",
      health: before?.phase === "running" && phase === "running" ? health.kindOf(space.space_id) : "unknown",
      update_failed: updateFailed ?? (before?.request === space.wanted.request ? before.update_failed : ""),
    };
    await this.#write(space, { state: { ...state } });
  }

  async #write({ space_id: id, name }: Space, fields: Record<string, Value>): Promise<void> {
    const outcome = await this.#parts.node.write([{ op: "update", kind: "space", id, fields }]);
    if (outcome.kind === "committed" || outcome.kind === "not_found") return;
    throw new Error(`Cannot write down what became of the space "${name}": ${outcome.kind}`);
  }
}

type Place = Pick<ObservedState, "engine" | "container_id" | "made_from" | "template_id">;

const NOWHERE: Place = { engine: "", container_id: "", made_from: "", template_id: "" };

function placeOf(container: PlacedContainer | undefined): Place {
  if (container === undefined) return NOWHERE;
  const { engine, id, labels } = container;
  return {
    engine: engine.name,
    container_id: id,
    made_from: labels[LABELS.madeFrom] ?? "",
    template_id: labels[LABELS.template] ?? "",
  };
}

/** It stays until the container that takes its name and place has lasted. */
async function setAside({ engine, id, name, state }: PlacedContainer): Promise<void> {
  if (state === "running") await engine.stop(id, { graceSeconds: GRACE_SECONDS });
  if (!REPLACED.test(name)) await engine.rename(id, `${name}.replaced-${id.slice(-12)}`);
}

/** False where somebody removed the container a moment ago: then another one is to be made. */
async function started({ engine, id, name }: PlacedContainer): Promise<boolean> {
  try {
    // One that was set aside, and is not replaced after all. Somebody else may have its name by now.
    if (REPLACED.test(name)) await engine.rename(id, name.replace(REPLACED, "")).catch(() => {});
    await engine.start(id);
    return true;
  } catch (error) {
    if (await engine.container(id) === undefined) return false;
    throw error;
  }
}
