import { isDeepStrictEqual } from "node:util";
import { printable } from "../../base/mod.ts";
import type { DriverInstance } from "../drivers/mod.ts";
import type { Node, Value } from "../../cluster/node/mod.ts";
import { encodeState, type ObservedState, type Phase, type Space } from "../../model/spaces/mod.ts";
import { SCHEDULERS } from "../../model/templates/mod.ts";
import type { HealthChecks } from "./health.ts";
import type { Observer } from "./observer.ts";
import type { Workloads } from "./workloads.ts";
import type { ServiceSupervisor } from "./services.ts";

/** Dependencies of {@link StatusWriter}. */
export interface StatusWriterDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly zone: string;
  readonly observer: Observer;
  readonly health: HealthChecks;
  readonly supervisor: ServiceSupervisor;
  readonly workloads: Workloads;
}

/** A change of the observed state. */
export interface Report {
  readonly phase: Phase;
  readonly reason?: string;
  /** Why the update is being rolled back. */
  readonly updateFailed?: string;
}

type InstanceFields = Pick<ObservedState, "engine" | "container_id" | "made_from" | "template_id">;

const NO_INSTANCE: InstanceFields = { engine: "", container_id: "", made_from: "", template_id: "" };

/** Writes the registers of a space that belong to its host. Every method throws if the write is not committed. */
export class StatusWriter {
  readonly #deps: StatusWriterDeps;

  constructor(deps: StatusWriterDeps) {
    this.#deps = deps;
  }

  async report(space: Space, report: Report, instance: DriverInstance | undefined): Promise<void> {
    const fields = instance && {
      engine: instance.driver.name,
      container_id: instance.id,
      made_from: instance.specHash,
      template_id: instance.templateId,
    };
    if (report.phase !== "running") this.#deps.supervisor.forget(space.space_id);
    // One write, so that clients never see a running space without its ports and services.
    const details = instance && report.phase === "running" ? await this.#changedDetails(space, instance) : undefined;
    await this.#write(space, {
      state: this.#nextState(space, report, fields ?? this.#withoutInstance(space)),
      ...details,
    });
  }

  /** Brings the details of a converged space up to date. */
  async reportDetails(space: Space, instance: DriverInstance): Promise<void> {
    const details = await this.#changedDetails(space, instance);
    if (details !== undefined) await this.#write(space, details);
  }

  /** Reports why a restricted instance has no connection, or with an undefined reason that it has one. */
  async reportOffline(spaceId: string, { id }: DriverInstance, reason: string | undefined): Promise<void> {
    const space = this.#deps.observer.hostedSpace(spaceId);
    const offline = reason === undefined ? undefined : { container_id: id, reason };
    if (space && !isDeepStrictEqual(offline, space.offline)) await this.#write(space, { offline: offline ?? null });
  }

  /**
   * Reports why a request is not making progress. A final error fails a start and rolls an update back; a stop is
   * retried indefinitely. Returns true if a rollback has begun.
   */
  async reportFailure(space: Space, message: string, { isFinal }: { isFinal: boolean }): Promise<boolean> {
    const { wanted } = space;
    const state = this.#deps.observer.stateOf(space);
    const write = (report: Report) => this.#write(space, { state: this.#nextState(space, report, state) });
    if (!wanted.run && wanted.renew && wanted.request !== state?.request && state?.phase !== "running") {
      // Any report would accept the request, which ends the update of a stopped space.
      if (isFinal) await write({ phase: "stopped", updateFailed: printable(message) });
      return false;
    }
    const isRestart = wanted.restart && !wanted.renew && state?.phase === "running";
    const accepted = !wanted.run ? "stopping" : isRestart ? "restarting" : "starting";
    const phase = wanted.request === state?.request ? state.phase : accepted;
    const reason = printable(message);
    if (phase === "starting" && isFinal) {
      const isUpdate = wanted.renew && (wanted.request !== state?.request || state.update_failed === "");
      const rollsBack = isUpdate && Boolean(state?.container_id);
      await write(rollsBack ? { phase, updateFailed: reason } : { phase: "failed", reason });
      return rollsBack;
    }
    if (["starting", "stopping", "restarting"].includes(phase) && state?.reason !== reason) {
      await write({ phase, reason });
    }
    return false;
  }

  /** Makes this server the host of a space, keeping its observed state. */
  async reportHost(space: Space): Promise<void> {
    const { nodeId, zone } = this.#deps;
    await this.#write(space, {
      node_id: nodeId,
      zone,
      ...(space.state && { state: encodeState({ ...space.state, server: nodeId }) }),
    });
  }

  /** Updates the zone of hosted spaces after this server was configured for another one. */
  async reportZone(): Promise<void> {
    const { observer, zone } = this.#deps;
    for (const space of observer.hostedSpaces()) if (space.zone !== zone) await this.#write(space, { zone });
  }

  /** A stopped space has no instance on a scheduler, but its volumes still tie it to that scheduler. */
  #withoutInstance(space: Space): InstanceFields {
    const driver = this.#deps.observer.driverOf(space);
    return { ...NO_INSTANCE, engine: SCHEDULERS.find((name) => name === driver) ?? "" };
  }

  async #changedDetails(space: Space, instance: DriverInstance): Promise<Record<string, Value> | undefined> {
    const details = await this.#deps.workloads.describe(space, instance);
    const list = instance.state === "running" ? this.#deps.supervisor.observe(instance) : undefined;
    const services = list && { container_id: instance.id, list };
    const changes = {
      ...(!isDeepStrictEqual(details, space.details) && { details }),
      ...(services && !isDeepStrictEqual(services, space.services) && { services }),
    };
    return Object.keys(changes).length > 0 ? changes : undefined;
  }

  #nextState(
    space: Space,
    { phase, reason = "", updateFailed }: Report,
    { engine, container_id, made_from, template_id }: InstanceFields = NO_INSTANCE,
  ): Value {
    const { node, nodeId, observer, health } = this.#deps;
    const before = observer.stateOf(space);
    return encodeState({
      server: nodeId,
      request: space.wanted.request,
      phase,
      reason,
      since_ms: before?.phase === phase ? before.since_ms : node.agreedWallMs(),
      engine,
      container_id,
      made_from,
      template_id,
      has_started: before?.has_started === true || phase === "running",
      health: before?.phase === "running" && phase === "running" ? health.kindOf(space.space_id) : "unknown",
      update_failed: updateFailed ?? (before?.request === space.wanted.request ? before.update_failed : ""),
    });
  }

  async #write({ space_id: id, name }: Space, fields: Record<string, Value>): Promise<void> {
    const outcome = await this.#deps.node.write([{ op: "update", kind: "space", id, fields }]);
    if (outcome.kind === "committed" || outcome.kind === "not_found") return;
    throw new Error(`Cannot save the state of space "${name}": ${outcome.kind}`);
  }
}
