import { z } from "zod";
import { type EngineClient, ignoreStatus, isAtLeast } from "./client.ts";
import { labelFilter } from "./containers.ts";
import type { Engine } from "./engine.ts";
import { removeVolumeHelpers } from "./volume_archives.ts";

/** The engine walks every file. */
const SIZES_MS_MAX = 10 * 60 * 1000;

const LISTED = z.object({
  Volumes: z.array(z.object({ Name: z.string(), Labels: z.record(z.string(), z.string()).nullish() })).nullish(),
});
const SIZES = z.object({
  Volumes: z.array(z.object({ Name: z.string(), UsageData: z.object({ Size: z.number() }).nullish() })).nullish(),
});

const PODMAN_VOLUME = z.object({ NeedsChown: z.boolean().optional() });
/** Earlier versions of Podman set a volume's owner only at its first mount. */
const RESETS_OWNER_VERSION = "5.1";

type VolumeCalls = Pick<Engine, "volumes" | "createVolume" | "resetsOwner" | "removeVolume" | "volumeSizes">;

/** Implements the engine's volume endpoints. */
export function volumeCalls(client: EngineClient): VolumeCalls {
  return {
    async volumes(labels) {
      const query = { filters: JSON.stringify({ label: labelFilter(labels) }) };
      const { Volumes } = await client.json(LISTED, { operation: "list volumes", path: "/volumes", query });
      return (Volumes ?? []).map(({ Name, Labels }) => ({ name: Name, labels: Labels ?? {} }));
    },

    async createVolume({ name, labels }, { isCopy = false } = {}) {
      // Podman never changes the owner of a volume that was created with one.
      const DriverOpts = isCopy && client.name === "podman" ? { o: "uid=0,gid=0" } : undefined;
      const body = { Name: name, Labels: labels, DriverOpts };
      await client.done({ operation: `create volume "${name}"`, method: "POST", path: "/volumes/create", body });
    },

    async resetsOwner(name) {
      if (client.name !== "podman" || !isAtLeast(client.version, RESETS_OWNER_VERSION)) return false;
      const call = { operation: `inspect volume "${name}"`, path: `/libpod/volumes/${encodeURIComponent(name)}/json` };
      return (await ignoreStatus([404], client.json(PODMAN_VOLUME, call)))?.NeedsChown === true;
    },

    async removeVolume(name) {
      await removeVolumeHelpers(client, name);
      // Without `force`: Podman would remove the containers that use the volume.
      const path = `/volumes/${encodeURIComponent(name)}`;
      await ignoreStatus([404], client.done({ operation: `remove volume "${name}"`, method: "DELETE", path }));
    },

    async volumeSizes() {
      const operation = "measure volumes";
      const query = { type: "volume" }; // Old engines ignore this and measure everything.
      const { Volumes } = await client.json(SIZES, { operation, path: "/system/df", query, timeoutMs: SIZES_MS_MAX });
      const known = (Volumes ?? []).flatMap(({ Name, UsageData }) =>
        UsageData && UsageData.Size >= 0 ? [[Name, UsageData.Size] as const] : []
      );
      return new Map(known);
    },
  };
}
