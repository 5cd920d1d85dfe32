import { isDeepStrictEqual } from "node:util";
import { WorkQueue } from "../../base/mod.ts";
import type { RecordChange } from "../../cluster/node/mod.ts";
import { OPERATOR, type Rejection } from "../../model/accounts/mod.ts";
import { isPrebuildRecord, type PrebuildEntry, type Template } from "../../model/resources/mod.ts";
import {
  describeSetupFailure,
  entriesOnHost,
  hostStateOf,
  listPrebuilds,
  NEVER_STARTED,
  type Prebuild,
  prebuildKey,
  type PrebuildState,
  reasonOf,
  setupOf,
  type SpaceService,
  statusOf,
  whyClosed,
} from "../../model/spaces/mod.ts";
import { zoneAllowed } from "../../model/templates/mod.ts";
import { DriverError } from "../drivers/mod.ts";
import { updateSpace } from "../volumes/mod.ts";
import { hasNewInputs, jobOf, whyOutdated } from "./inputs.ts";
import { type Action, type Build, planPrebuilds, type Target } from "./plan.ts";
import { type SealDeps, sealPrebuild } from "./seal.ts";

/** Interval between checks for what no record announces: a new image, a due build, or free quota or disk space. */
const CHECK_INTERVAL_MS = 30_000;
const CLOSE_TIMEOUT_MS = 2_000;
/** Record kinds whose change can make a build due. `cluster` holds cordons and build requests. */
const INPUT_KINDS = ["template", "template_variable", "local_variable", "cluster"];
const ALL = "all";

/** Dependencies of {@link PrebuildBuilder}. */
export interface PrebuildBuilderDeps extends SealDeps {
  readonly service: Pick<SpaceService, "prebuilds" | "delete">;
  readonly zone: string;
}

interface TemplateTarget extends Target {
  readonly template: Template;
  readonly entry: PrebuildEntry;
}

/**
 * The build loop: keeps one ready prebuild on this host for each entry of each template. Every host builds its own, so
 * no leader is needed.
 *
 * A build is a new space, which the reconciler starts and the provisioner sets up like any other. The loop then seals
 * and stops it, and deletes its predecessor. All state is in the spaces' records, so a restart loses nothing.
 */
export class PrebuildBuilder {
  readonly #deps: PrebuildBuilderDeps;
  readonly #queue: WorkQueue;
  readonly #closing = new AbortController();
  /** This host's prebuilds as of the last pass, by space ID. */
  #builds = new Map<string, Prebuild>();
  #unsubscribe = () => {};

  constructor(deps: PrebuildBuilderDeps) {
    const onError = (error: unknown) => deps.log.warn("Cannot maintain the prebuilds", { error: String(error) });
    this.#deps = deps;
    this.#queue = new WorkQueue({ clock: deps.clock, concurrency: 1, work: () => this.#pass(), onError });
  }

  start(): void {
    this.#unsubscribe = this.#deps.node.onChange((change) => {
      if (this.#isRelevant(change)) this.#queue.add(ALL);
    });
    this.#queue.add(ALL);
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    this.#closing.abort();
    await this.#queue.close(CLOSE_TIMEOUT_MS);
  }

  #isRelevant({ kind, id }: RecordChange): boolean {
    if (kind !== "space") return INPUT_KINDS.includes(kind);
    const record = this.#deps.node.get(kind, id);
    return this.#builds.has(id) || (record !== undefined && isPrebuildRecord(record));
  }

  async #pass(): Promise<void> {
    const { node, nodeId, service } = this.#deps, all = listPrebuilds(node), targets = this.#targets();
    this.#builds = new Map(all.filter(({ node_id }) => node_id === nodeId).map((space) => [space.space_id, space]));
    if (all.length > 0 || targets.length > 0) this.#queue.addAfter(ALL, CHECK_INTERVAL_MS);
    // The prebuilds of a removed server would count against their builders' quotas forever.
    for (const space of all) if (hostStateOf(node, space) === "removed") await this.#delete(space.space_id);
    const builds = await Promise.all(this.#builds.values().map((space) => this.#observe(space)));
    const reported = service.prebuilds.errorsOf(nodeId);
    const errors = Object.fromEntries(Object.entries(reported).filter(([key]) => targets.some((t) => t.key === key)));
    for (const action of planPrebuilds(targets, builds, node.agreedWallMs())) {
      if (action.kind !== "build") {
        await this.#execute(action);
        continue;
      }
      try {
        await this.#build(targets.find(({ key }) => key === action.key)!, action);
        delete errors[action.key];
        break;
      } catch (error) {
        errors[action.key] = `Cannot begin a build: ${(error as Error).message}`;
      }
    }
    if (!isDeepStrictEqual(errors, reported)) await service.prebuilds.reportErrors(errors);
  }

  #targets(): TemplateTarget[] {
    const { node, resources, service, zone } = this.#deps;
    const templates = node.list("template").flatMap(({ id }) => resources.templates.get(OPERATOR, id) ?? [])
      .filter(({ active, zones, prebuilds }) => prebuilds.length > 0 && active && zoneAllowed(zones, zone));
    return templates.flatMap((template) => {
      const self = node.status().members.find(({ self }) => self);
      const buildable = self && !whyClosed(node, self) ? entriesOnHost(node, template, self) : [];
      return template.prebuilds.filter(({ zones }) => zoneAllowed(zones, zone)).map((entry) => ({
        template,
        entry,
        key: prebuildKey(template.id, entry),
        intervalMs: entry.interval_hours * 3_600_000 || Infinity,
        request: service.prebuilds.latestRequest(template.id),
        canBuild: buildable.includes(entry),
      }));
    });
  }

  async #observe(space: Prebuild): Promise<Build> {
    const deps = this.#deps, setup = setupOf(deps.node, space);
    // An unreachable engine or a job that cannot be rendered is no evidence of a change. Each use checks again.
    const isStale = whyOutdated(deps, space) !== undefined || await hasNewInputs(deps, space).catch(() => false);
    return {
      ...space.prebuild,
      id: space.space_id,
      isStale,
      status: statusOf(space),
      reason: reasonOf(space),
      setup: { status: setup.status, error: describeSetupFailure(setup) },
    };
  }

  async #build({ key, template, entry }: TemplateTarget, action: Action & { kind: "build" }): Promise<void> {
    const { service, localCopies, log } = this.#deps, { signal } = this.#closing;
    const previous = this.#builds.values().find(({ prebuild }) => prebuild.key === key && prebuild.phase === "ready");
    if (previous) {
      await localCopies.assertRoom({ ...await jobOf(this.#deps, previous), signal }, previous.prebuild.bytes);
    }
    if (action.replaces !== undefined) await this.#delete(action.replaces);
    const outcome = await service.prebuilds.create(template, entry, action);
    if (outcome.kind !== "created") throw new Error(explain(outcome));
    log.info("Prebuild started", { template: template.name, spaceId: outcome.id });
  }

  async #execute(action: Exclude<Action, { kind: "build" }>): Promise<void> {
    const { localCopies, log } = this.#deps, { signal } = this.#closing, space = this.#builds.get(action.id)!;
    if (action.kind === "delete") return await this.#delete(action.id);
    if (action.kind === "fail") return await this.#fail(space, action.error);
    try {
      if (action.kind === "seal") {
        return await this.#update(space, { ...await sealPrebuild(this.#deps, space, signal), phase: "sealed" });
      }
      const bytes = await localCopies.measure({ ...await jobOf(this.#deps, space), sourceId: action.id, signal });
      await this.#update(space, { bytes, phase: "ready" });
      log.info("Prebuild ready", { spaceId: action.id, commit: space.prebuild.commit, bytes });
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof DriverError && error.kind === "unavailable") throw error; // The next pass tries again.
      await this.#fail(space, (error as Error).message);
    }
  }

  async #fail(space: Prebuild, error: string): Promise<void> {
    this.#deps.log.warn("Prebuild failed", { spaceId: space.space_id, error });
    await this.#update(space, { error, phase: "failed" });
  }

  /** Moves a build to a phase in which its space is stopped. */
  async #update({ space_id }: Prebuild, change: Partial<PrebuildState>): Promise<void> {
    const { node } = this.#deps, ended_ms = Math.round(node.agreedWallMs());
    await updateSpace(node, space_id, ({ prebuild, wanted }) =>
      prebuild && {
        prebuild: { ...prebuild, ...change, ended_ms },
        ...wanted.run && { wanted: { ...NEVER_STARTED, request: `${wanted.request}-stop` } },
      });
  }

  async #delete(spaceId: string): Promise<void> {
    const outcome = await this.#deps.service.delete(OPERATOR, spaceId, { force: true });
    if (outcome.kind !== "deleted" && outcome.kind !== "not_found") throw new Error(explain(outcome));
  }
}

/** Formats a rejection. That of a field completes a sentence about the builder or the template. */
function explain(rejection: Rejection): string {
  if ("reason" in rejection) return rejection.reason;
  const [field, problem] = Object.entries("fields" in rejection ? rejection.fields : {}).at(0) ?? [];
  return field ? `The ${field === "user_id" ? "builder" : field.replace("_id", "")} ${problem}` : rejection.kind;
}
