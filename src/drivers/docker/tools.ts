/** Installs knot's tools in a volume that all spaces of an engine mount read-only. */
import { z } from "zod";
import type { Mount } from "../container_spec.ts";
import { type ToolArchive, TOOLS_VOLUME } from "../driver.ts";
import type { EngineClient } from "./client.ts";
import { fileCalls } from "./files.ts";

/** `nocopy` keeps an image from seeding the shared volume with its own files. */
export const TOOLS_MOUNT: Mount = { source: TOOLS_VOLUME, target: "/.knot", modes: ["ro", "nocopy", "z"] };

const INSPECTED = z.object({ Image: z.string(), Mounts: z.array(z.object({ Name: z.string().optional() })) });
const CREATED = z.object({ Id: z.string() });

/** Returns a function that makes a tool available in a container. */
export function toolInstaller(client: EngineClient): (containerId: string, tool: ToolArchive) => Promise<void> {
  const files = fileCalls(client);
  /** Spaces share an installation in progress, because a second one would replace files that are in use. */
  const installing = new Map<string, Promise<void>>();

  /** Writes to the volume through a container that never starts. */
  const fillVolume = async (image: string, { marker, pack }: ToolArchive) => {
    const operation = "install knot's tools";
    const mountPoint = `/${crypto.randomUUID()}`; // The image cannot have a symbolic link there.
    const HostConfig = { Binds: [`${TOOLS_MOUNT.source}:${mountPoint}:nocopy,z`], NetworkMode: "none" };
    const body = { Image: image, Cmd: ["true"], User: "0", HostConfig };
    const { Id } = await client.json(CREATED, { operation, method: "POST", path: "/containers/create", body });
    try {
      if (!await files.isDirectory(Id, `${mountPoint}/${marker}`)) await files.writeFiles(Id, mountPoint, pack("."));
    } finally {
      await client.done({ operation, method: "DELETE", path: `/containers/${Id}`, query: { v: "true" } });
    }
  };

  return async (id, tool) => {
    const { Image, Mounts } = await client.json(INSPECTED, {
      operation: "inspect a container",
      path: `/containers/${id}/json`,
    });
    // Containers created by knot 0.2 lack the mount and get their own copy.
    if (!Mounts.some(({ Name }) => Name === TOOLS_MOUNT.source)) {
      return await files.writeFiles(id, "/", tool.pack(TOOLS_MOUNT.target.slice(1)));
    }
    const done = installing.get(tool.marker) ?? fillVolume(Image, tool).finally(() => installing.delete(tool.marker));
    installing.set(tool.marker, done);
    await done;
  };
}
