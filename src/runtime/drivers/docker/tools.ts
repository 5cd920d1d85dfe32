/** Installs knot's tools in a volume that all spaces of an engine mount read-only. */
import { packTar, unpackTar } from "modern-tar";
import { z } from "zod";
import type { Mount } from "../container_spec.ts";
import { type ToolArchive, TOOLS_VOLUME } from "../driver.ts";
import { type EngineClient, ignoreStatus } from "./client.ts";
import { fileCalls } from "./files.ts";

/** `nocopy` keeps an image from seeding the shared volume with its own files. */
export const TOOLS_MOUNT: Mount = { source: TOOLS_VOLUME, target: "/.knot", modes: ["ro", "nocopy", "z"] };

/** The previous version stays, because an editor that was started before an upgrade still reads its files. */
const VERSIONS_KEPT = 2;

const INSPECTED = z.object({
  Image: z.string(),
  Config: z.object({ Image: z.string().optional() }).optional(),
  Mounts: z.array(z.object({ Name: z.string().optional() })),
});
const CREATED = z.object({ Id: z.string() });

/** Returns a function that makes a tool available in a container. */
export function toolInstaller(client: EngineClient): (containerId: string, tool: ToolArchive) => Promise<void> {
  const files = fileCalls(client);
  /** Spaces share an installation in progress, because a second one would replace files that are in use. */
  const installing = new Map<string, Promise<void>>();

  const fillVolume = (image: string, tool: ToolArchive) =>
    withToolsVolume(client, image, async ({ helperId, mountPoint }) => {
      if (await files.isDirectory(helperId, `${mountPoint}/${tool.marker}`)) return;
      await rotateVersions(client, { helperId, mountPoint }, tool);
      await files.writeFiles(helperId, mountPoint, tool.pack("."));
    });

  return async (id, tool) => {
    const { Image, Config, Mounts } = await client.json(INSPECTED, {
      operation: "inspect a container",
      path: `/containers/${id}/json`,
    });
    // Containers created by knot 0.2 lack the mount and get their own copy.
    if (!Mounts.some(({ Name }) => Name === TOOLS_MOUNT.source)) {
      return await files.writeFiles(id, "/", tool.pack(TOOLS_MOUNT.target.slice(1)));
    }
    // The containerd image store forgets an image's ID when its name is rebuilt, even while containers use it.
    const install = () =>
      fillVolume(Image, tool).catch((error) =>
        Config?.Image && /no such image/i.test(error.message) ? fillVolume(Config.Image, tool) : Promise.reject(error)
      );
    const done = installing.get(tool.marker) ?? install().finally(() => installing.delete(tool.marker));
    installing.set(tool.marker, done);
    await done;
  };
}

/** Gives `write` access to the tools volume through a container that never starts. */
export function withToolsVolume(client: EngineClient, image: string, write: VolumeWriter): Promise<void> {
  return withVolumeFiles(client, { image, volume: TOOLS_MOUNT.source, operation: "install knot's tools" }, write);
}

type VolumeWriter = (helper: { helperId: string; mountPoint: string }) => Promise<void>;

/** Gives `write` access to any volume through a container that never starts. */
export async function withVolumeFiles(
  client: EngineClient,
  { image, volume, operation }: { image: string; volume: string; operation: string },
  write: VolumeWriter,
): Promise<void> {
  const mountPoint = `/${crypto.randomUUID()}`; // The image cannot have a symbolic link there.
  const HostConfig = { Binds: [`${volume}:${mountPoint}:nocopy,z`], NetworkMode: "none" };
  const body = { Image: image, Cmd: ["true"], User: "0", HostConfig };
  const { Id } = await client.json(CREATED, { operation, method: "POST", path: "/containers/create", body });
  try {
    await write({ helperId: Id, mountPoint });
  } finally {
    await client.done({ operation, method: "DELETE", path: `/containers/${Id}`, query: { v: "true" } });
  }
}

/**
 * Creates the directory for a new version, adds it to the tool's index and removes the oldest version. The archive API
 * cannot delete, so an empty file replaces that directory. Running `rm` would let an image write to the shared volume.
 */
async function rotateVersions(
  client: EngineClient,
  { helperId, mountPoint }: { helperId: string; mountPoint: string },
  { name, id }: ToolArchive,
): Promise<void> {
  const call = { operation: `remove old versions of ${name}`, path: `/containers/${helperId}/archive` };
  const indexName = `${name}.versions`;
  const archive = await ignoreStatus([404], client.open({ ...call, query: { path: `${mountPoint}/${indexName}` } }));
  const index = archive && (await unpackTar(archive))[0]?.data;
  const versions = [...new Set([id, ...new TextDecoder().decode(index).match(/\w+/g) ?? []])];
  const file = (name: string, body = "") => ({ header: { name, size: body.length }, body });
  const changes = await packTar([
    ...versions.slice(VERSIONS_KEPT).map((old) => file(old)),
    file(indexName, versions.slice(0, VERSIONS_KEPT).join("\n")),
    { header: { name: id, type: "directory", size: 0 } },
  ]);
  await client.done({ ...call, method: "PUT", query: { path: mountPoint }, body: ReadableStream.from([changes]) });
}
