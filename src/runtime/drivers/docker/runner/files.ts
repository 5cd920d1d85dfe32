import { DriverError, type DriverFiles, type InstanceRef } from "../../driver.ts";
import { filesOverExec } from "../../scheduler/scripts.ts";
import type { Engine } from "../engine.ts";
import { isRunner } from "./container.ts";

/** Redirects the file access of a running runner into its dev container, which the engine's archive API cannot see. */
export function withRunnerFiles(engine: Engine, direct: DriverFiles): DriverFiles {
  const nested = filesOverExec(({ id }, command) => engine.run(id, command));
  // The archive API writes as root, and could plant a setuid program or replace the runner's own.
  const stopped: DriverFiles = {
    ...direct,
    write: () =>
      Promise.reject(
        new DriverError("rejected", "Cannot copy files into a stopped dev container. Start the space first"),
      ),
  };
  const filesOf = async ({ id }: InstanceRef) => {
    const container = await engine.container(id);
    if (!isRunner(container)) return direct;
    return container?.state === "running" ? nested : stopped;
  };
  return {
    ...direct,
    readVolume: direct.readVolume ?? ((instance, { target }) => direct.read(instance, target)),
    read: async (instance, path) => (await filesOf(instance)).read(instance, path),
    write: async (instance, directory, archive) => (await filesOf(instance)).write(instance, directory, archive),
    isDirectory: async (instance, path) => (await filesOf(instance)).isDirectory(instance, path),
  };
}
