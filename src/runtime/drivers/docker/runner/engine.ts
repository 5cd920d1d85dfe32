import dockerfile from "../../../../../deploy/runner/Dockerfile" with { type: "text" };
import { BoundedMap, logger, Mutex } from "../../../../base/mod.ts";
import { RUNNER_IMAGE } from "../../../../model/templates/mod.ts";
import { BuiltImage, type ImageRecipe } from "../built_image.ts";
import type { EngineClient } from "../client.ts";
import type { Engine } from "../engine.ts";
import { LABELS } from "../labels.ts";
import { writeRootFiles } from "./archive.ts";
import { isRunner, runnerCommand, runnerSpec } from "./container.ts";
import { saveHome } from "./home.ts";
import { explainAppArmor, hostSecurityOptions } from "./host_security.ts";
import { RUNNER_FILES } from "./scripts.ts";

/** More containers than a host runs. A miss costs one inspection. */
const KNOWN_CONTAINERS_MAX = 4_096;

const IMAGE: ImageRecipe = {
  name: RUNNER_IMAGE,
  title: "dev container runner image",
  dockerfile,
  versionLabel: "knot.runner-version",
  remedy: "Without internet access, name a prebuilt image in the template",
};

/**
 * Adds runners to an engine. A runner is a space's container that holds a rootless Docker, which runs the dev container.
 * Every command for a runner passes through here, so that no caller can execute one as its root.
 */
export function withRunners<E extends Engine>(client: EngineClient, engine: E): E {
  const known = new BoundedMap<string, boolean>(KNOWN_CONTAINERS_MAX);
  /** Podman must not read the seccomp profile while another creation rewrites it. */
  const createLock = new Mutex();

  const isRunnerId = async (id: string) => {
    const container = known.get(id) === undefined ? await engine.container(id) : undefined;
    if (container !== undefined) known.set(id, isRunner(container));
    return known.get(id) ?? false;
  };

  const saveRunnerHome = async (spaceId: string, helperImage: string) => {
    for (const container of await engine.containers({ [LABELS.space]: spaceId })) {
      if (isRunner(container) && container.state === "stopped") await saveHome(client, container.id, helperImage);
    }
  };

  const calls: Pick<Engine, "create" | "start" | "run" | "saveRunnerHome"> = {
    async create(spec, settings) {
      const { runner } = spec;
      if (runner === undefined) return await engine.create(spec, settings);
      await saveRunnerHome(spec.labels[LABELS.space], spec.image);
      return await createLock.run(async () => {
        const options = await hostSecurityOptions(client, spec.image);
        return await engine.create(runnerSpec(spec, runner, options), settings).catch(explainAppArmor);
      });
    },

    async start(id) {
      if (!await isRunnerId(id)) return await engine.start(id);
      await writeRootFiles(client, { id, path: "/" }, RUNNER_FILES);
      await engine.start(id).catch(explainAppArmor);
    },

    saveRunnerHome,

    run: async (id, command) => await engine.run(id, await isRunnerId(id) ? runnerCommand(command) : command),
  };
  return new BuiltImage(client, IMAGE, logger("runner")).addTo({ ...engine, ...calls });
}
