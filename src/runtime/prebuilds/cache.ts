import type { Clock, Logger } from "../../base/mod.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { splitRepositoryUrl } from "../../model/resources/mod.ts";
import { listPrebuilds, type Prebuild, prebuildKey, type Space } from "../../model/spaces/mod.ts";
import { layoutDifference } from "../../model/templates/mod.ts";
import type { GitFilesDeps } from "../provisioning/mod.ts";
import type { CreateContext } from "../reconciler/mod.ts";
import { type LocalCopies, updateSpace } from "../volumes/mod.ts";
import { assertCanRead } from "./access.ts";
import { hasNewInputs, type InputDeps, inputsHash, jobOf, whyOutdated } from "./inputs.ts";

const AGE_UNITS = [["day", 86_400_000], ["hour", 3_600_000], ["minute", 60_000]] as const;

/** Dependencies of {@link PrebuildCache}. */
export interface PrebuildCacheDeps extends InputDeps, GitFilesDeps {
  readonly nodeId: string;
  readonly localCopies: LocalCopies;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Gives a new space a copy of its host's matching prebuild: match, check access, copy, bind.
 *
 * Binding the copy in the ledger is the commit point. Before it the space has no volumes, so after a crash or a stop
 * the next start simply tries again.
 */
export class PrebuildCache {
  readonly #deps: PrebuildCacheDeps;

  constructor(deps: PrebuildCacheDeps) {
    this.#deps = deps;
  }

  /**
   * Runs before a space gets a container. It changes only a space that has never had files.
   *
   * @throws {Error} only what would also fail the start without a prebuild, such as an invalid job or a missing image
   */
  async beforeCreate(space: Space, context: CreateContext): Promise<void> {
    const { node, resources, workloads, ledger, log } = this.#deps, { space_id: spaceId } = space;
    if (space.prebuild !== undefined) return await this.#beginBuild(space, context);
    const template = resources.templates.get(OPERATOR, space.template_id);
    if (!template?.prebuilds.length || space.repo === "" || hasHadFiles(space) || ledger.get(spaceId)) return;
    const key = prebuildKey(template.id, { ...space, repo: splitRepositoryUrl(space.clone_url).url });
    await workloads.prepare(space, undefined, context); // Checks the template's groups, and may pull a newer image.
    let notice: string;
    try {
      if (space.no_prebuild) throw new Error("The space was created without one");
      if (!template.prebuilds.some((entry) => prebuildKey(template.id, entry) === key)) {
        throw new Error("The template has none for exactly this repository URL and these custom fields");
      }
      const source = this.#find(key), { ended_ms, commit } = source.prebuild;
      await this.#copy(source, space, context);
      notice = `Using the prebuild of ${formatAge(node.agreedWallMs() - ended_ms)} ago (${commit.slice(0, 7)})`;
      log.info("Prebuild copied", { spaceId, prebuildId: source.space_id });
    } catch (error) {
      context.signal.throwIfAborted();
      notice = `Not using a prebuild. ${error instanceof Error ? error.message : error}`;
      log.info("Prebuild not used", { spaceId, error: String(error) });
    }
    await updateSpace(node, spaceId, () => ({ prebuild_notice: notice }));
  }

  /** Records what a build starts from. Its images are pulled first, so that their IDs are those of its containers. */
  async #beginBuild(space: Space, context: CreateContext): Promise<void> {
    const { node, workloads, ledger } = this.#deps;
    if (space.prebuild?.inputs_hash !== "") return;
    await workloads.prepare(space, undefined, context);
    await ledger.markPrebuild(space, (await jobOf(this.#deps, space)).driver.name);
    const inputs_hash = await inputsHash(this.#deps, space);
    await updateSpace(node, space.space_id, ({ prebuild }) => prebuild && { prebuild: { ...prebuild, inputs_hash } });
  }

  /** Returns this host's newest usable prebuild of an entry, or throws the reason why it has none. */
  #find(key: string): Prebuild {
    const { node, nodeId } = this.#deps;
    const builds = listPrebuilds(node).filter(({ node_id, prebuild }) => node_id === nodeId && prebuild.key === key);
    const ready = builds.findLast(({ prebuild }) => prebuild.phase === "ready"), latest = builds.at(-1);
    if (ready !== undefined) return ready;
    if (latest === undefined) throw new Error("The space's host has none");
    throw new Error(latest.prebuild.phase === "failed" ? "Its build has failed" : "It is still being built");
  }

  async #copy(source: Prebuild, space: Space, { signal, reportWait }: CreateContext): Promise<void> {
    const deps = this.#deps, { ledger, localCopies } = deps, { remotes, bytes } = source.prebuild;
    const outdated = whyOutdated(deps, source);
    if (outdated !== undefined) throw new Error(outdated);
    if (await hasNewInputs(deps, source)) throw new Error("An image or a variable has changed since it was built");
    const [prebuildJob, spaceJob] = [await jobOf(deps, source), await jobOf(deps, space)], { driver } = spaceJob;
    const difference = layoutDifference(prebuildJob.job, spaceJob.job);
    if (difference !== undefined) throw new Error(`The space differs from it in the job's ${difference}`);
    // The ledger lacks the space if the database was restored from a backup, and the engine may still have its files.
    const volumes = await driver.volumes.list();
    if (volumes.some(({ spaceId, isPartial }) => spaceId === space.space_id && !isPartial)) {
      throw new Error("The space already has files");
    }
    await reportWait("Waiting for its copy of the prebuild.");
    await assertCanRead(deps, { space, spaceJob, prebuildJob, remotes, signal });
    const request = { sourceId: source.space_id, driver, workload: spaceJob.workload, withCache: true, bytes, signal };
    await localCopies.copy(request, (names) => ledger.rebind(space, driver.name, names));
  }
}

/** Checks whether a space's record shows that it has or had files, here or elsewhere. */
function hasHadFiles(space: Space): boolean {
  const { state, setup, seed, restore, move_state, former_ids, volume_data, upstream_container_id } = space;
  return Boolean(state?.has_started || setup.start || seed || restore || move_state || upstream_container_id) ||
    former_ids.length > 0 || Object.keys(volume_data).length > 0;
}

function formatAge(ms: number): string {
  const [unit, unitMs] = AGE_UNITS.find(([, unitMs]) => ms >= unitMs) ?? [], count = Math.floor(ms / (unitMs ?? 1));
  return unit === undefined ? "less than a minute" : `${count} ${unit}${count === 1 ? "" : "s"}`;
}
