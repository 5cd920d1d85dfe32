/**
 * Gives empty, root-owned volumes to a container's non-root user, who could not write to them otherwise. Volumes with
 * files are never changed. The user also gets the parents that the engine creates for a mount point, such as `~/.cache`
 * for `~/.cache/pip`. Read-only mounts are skipped.
 */
import { posix } from "node:path";
import { createTarDecoder, packTar, type TarHeader } from "modern-tar";
import { DRIVER_TITLES, DriverError, type MountedVolume, TOOLS_VOLUME } from "../driver.ts";
import { runScript } from "../script.ts";
import { idleJob } from "../worker.ts";
import type { ContainerDetails, Engine } from "./engine.ts";
import { LABELS } from "./labels.ts";
import { HELPER_LABEL } from "./volume_archives.ts";
import { isRunner } from "./runner/container.ts";
import { shellScript } from "../../../base/mod.ts";
import chownVolumesScript from "./chown_volumes.sh" with { type: "text" };

const ACCOUNT_FILE_BYTES_MAX = 1024 * 1024;

const CHOWN_SCRIPT = shellScript(chownVolumesScript);

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** A container's non-root user. */
export interface ContainerUser extends Owner {
  readonly home: string | undefined;
}

/**
 * Runs `start`, and sets the owners before or after it. Every start does so, which also repairs the volumes that an
 * earlier release left to root.
 *
 * @throws {DriverError} `rejected` at the first start, if a volume that the user cannot write to still belongs to root
 */
export async function withOwnedVolumes(
  engine: Engine,
  container: ContainerDetails,
  start: () => Promise<void>,
): Promise<void> {
  const user = writableVolumes(container).length > 0 ? await resolveUser(engine, container) : undefined;
  const reject = (target: string) =>
    new DriverError(
      "rejected",
      `${DRIVER_TITLES[engine.name]} did not let knot give the volume at ${target} to user "${container.user}", who ` +
        "cannot write to it. Set its owner on the host, or mount it read-only",
    );
  const isFirstStart = container.state === "created";
  if (engine.name === "docker") {
    const [failed] = user ? await chownBeforeStart(engine, container, user) : [];
    if (failed !== undefined && isFirstStart) throw reject(failed);
    return await start();
  }
  await pinOwners(engine, container, writableVolumes(container));
  await start();
  const [failed] = user && !isRunner(container) ? await chownAfterStart(engine, container, user) : [];
  if (failed === undefined || !isFirstStart) return;
  await engine.stop(container.id, { graceSeconds: 0 });
  throw reject(failed);
}

/** Keeps Podman from giving volumes to root when a worker or helper mounts them. See {@link pinOwners}. */
export async function protectOwners(engine: Engine, names: readonly string[]): Promise<void> {
  for (const name of names) {
    if (!await engine.resetsOwner?.(name)) continue;
    const isNamed = (volume: MountedVolume) => volume.name === name;
    const users = (await engine.containers({})).filter(({ labels, volumes }) =>
      LABELS.space in labels && volumes.some(isNamed)
    );
    const listed = users.find(({ state }) => state === "running") ?? users.at(0);
    const container = listed && await engine.container(listed.id);
    if (container !== undefined) await pinOwners(engine, container, writableVolumes(container).filter(isNamed));
  }
}

/**
 * Ends the habit of Podman 5 to reset the owner of an empty volume whenever a container with that volume starts. A
 * restart or a snapshot would otherwise give it to root.
 *
 * Podman 5.4 and later reset the owner one last time after an extraction into the volume, so this function extracts an
 * empty archive and then sets the right owner. Creating the volume with `o=uid=…` would have the same effect, but it
 * would not help existing volumes, and would ignore the owner and mode of the image's directory.
 */
async function pinOwners(
  engine: Engine,
  container: ContainerDetails,
  volumes: readonly MountedVolume[],
): Promise<void> {
  const { id, state } = container;
  for (const { name, target } of volumes) {
    if (!await engine.resetsOwner?.(name)) continue;
    // Podman leaves a volume with files alone, and one that holds another's mount point is not empty for long.
    const before = await rootIfEmpty(engine, id, { target, targets: [target] }).catch(() => undefined);
    if (before === undefined) continue;
    const owner = (state === "running" ? await ownerInside(engine, id, target) : undefined) ??
      await resolveUser(engine, container);
    const pin = async (id: string, path: string) => {
      await engine.writeFiles(id, path, ReadableStream.from([await packTar([])]));
      // If the image has the directory, Podman has just copied its owner, mode and time, which are right for a new volume.
      const hasImageOwner = Number((await headerOf(engine, id, path))?.mtime) !== Number(before.mtime);
      if (!hasImageOwner) await chown(engine, id, { path, header: before, owner: owner ?? { uid: 0, gid: 0 } });
    };
    // An extraction into a running container does not have that effect.
    await (state === "created" ? pin(id, target) : withHelper(engine, { container, name }, pin));
  }
}

/** Reads a directory's owner with the image's `stat`, because Podman's archives hide it. Returns undefined for root. */
async function ownerInside(engine: Engine, id: string, path: string): Promise<Owner | undefined> {
  const { stdout } = await runScript((command) => engine.run(id, command), 'stat -c "%u %g" "$1"', {
    operation: `read the owner of ${path}`,
    args: [path],
  });
  const [uid, gid] = stdout.toString().split(" ").map(Number);
  return uid > 0 && gid >= 0 ? { uid, gid } : undefined;
}

/** Sets a directory's owner through the archive API, which needs no program or capability in the container. */
async function chown(
  engine: Engine,
  id: string,
  { path, header: { mode, mtime }, owner: { uid, gid } }: { path: string; header: TarHeader; owner: Owner },
): Promise<void> {
  // Docker 29.7 skips an entry for the destination itself. Podman reaches a stopped container's volume in no other way.
  const [directory, name] = engine.name === "docker" ? [posix.dirname(path), posix.basename(path)] : [path, "."];
  const header = { name: `${name}/`, type: "directory", size: 0, mode, mtime, uid, gid } as const;
  await engine.writeFiles(id, directory, ReadableStream.from([await packTar([{ header }])]));
}

/** Changes the owners on Docker. Returns the mount points of the volumes that stayed unwritable. */
async function chownBeforeStart(engine: Engine, container: ContainerDetails, user: ContainerUser): Promise<string[]> {
  const { id } = container, targets = targetsOf(container), failed: string[] = [];
  for (const { name, target } of writableVolumes(container)) {
    const header = await rootIfEmpty(engine, id, { target, targets }).catch(ignoreRejection);
    if (header?.uid !== 0) continue;
    // Docker extracts nothing into a read-only parent, such as a read-only root filesystem.
    await chown(engine, id, { path: target, header, owner: user })
      .catch(() =>
        withHelper(engine, { container, name }, (id, path) => chown(engine, id, { path, header, owner: user }))
      )
      .catch(ignoreRejection);
    if (!canWrite(user, await headerOf(engine, id, target))) failed.push(target);
  }
  for (const path of container.state === "created" ? mountParents(container, user) : []) {
    const header = await headerOf(engine, id, path).catch(ignoreRejection);
    if (header?.type === "directory" && header.uid === 0) {
      await chown(engine, id, { path, header, owner: user }).catch(ignoreRejection);
    }
  }
  return failed;
}

/** Gives `use` access to one of a container's volumes, through a second container that never starts. */
async function withHelper(
  engine: Engine,
  { container: { imageId, imageName }, name }: { container: ContainerDetails; name: string },
  use: (id: string, path: string) => Promise<void>,
): Promise<void> {
  const image = imageName && await engine.hasImage(imageName) ? imageName : imageId;
  const nonce = crypto.randomUUID(), path = `/${nonce}`; // The image cannot have a symbolic link there.
  const mounts = [{ source: name, target: path, modes: ["nocopy"] }];
  const { container } = idleJob({ name: image, pull: "never" }, { mounts, memoryBytes: 0 });
  const id = await engine.create({ ...container, name: `knot-owner-${nonce}`, labels: { [HELPER_LABEL]: name } });
  try {
    await use(id, path);
  } finally {
    await engine.remove(id);
  }
}

/**
 * Changes the owners on Podman, where only a process inside can tell whether a directory belongs to root. Returns the
 * mount points of the volumes that stayed unwritable.
 */
async function chownAfterStart(engine: Engine, container: ContainerDetails, user: ContainerUser): Promise<string[]> {
  const { id } = container, targets = writableVolumes(container).map(({ target }) => target);
  const parents = container.state === "created" ? mountParents(container, user) : [];
  /** Returns the paths that still belong to root. The container may have exited already, or have no shell. */
  const attempt = () =>
    runScript((command) => engine.run(id, { ...command, user: "0" }), CHOWN_SCRIPT, {
      operation: "change the owner of the volumes",
      args: [`${user.uid}:${user.gid}`, ...targets, ...parents.map((parent) => `${parent}/`)],
    }).then(({ stdout }) => targets.filter((target) => stdout.toString().split("\n").includes(target)), () => []);
  const unwritable: string[] = [];
  for (const path of await attempt()) { // The job may have dropped the capability CHOWN.
    const header = await headerOf(engine, id, path);
    if (header === undefined) continue;
    await chown(engine, id, { path, header, owner: user }).catch(ignoreRejection);
    if (!canWrite(user, { ...header, uid: 0, gid: 0 })) unwritable.push(path);
  }
  return unwritable.length === 0 ? [] : (await attempt()).filter((path) => unwritable.includes(path));
}

function canWrite(user: Owner, header: TarHeader | undefined): boolean {
  const { uid, gid, mode = 0 } = header ?? {};
  return uid === user.uid || (mode & (gid === user.gid ? 0o020 : 0o002)) !== 0;
}

/** Swallows an engine's error about a path, but not an outage of the engine. */
function ignoreRejection(error: unknown): undefined {
  if (!(error instanceof DriverError) || error.kind === "unavailable") throw error;
}

function writableVolumes({ volumes, readOnlyTargets = [] }: ContainerDetails): MountedVolume[] {
  return volumes.filter(({ name, target }) => name !== TOOLS_VOLUME && !readOnlyTargets.includes(target));
}

/** Lists the directories between the user's home or a volume and a mount point below it, except those of the host. */
function mountParents(container: ContainerDetails, { home = "/" }: ContainerUser): string[] {
  const { bindTargets } = container, volumes = targetsOf(container), parents = new Set<string>();
  const isBelow = (path: string, roots: readonly string[]) => roots.some((root) => path.startsWith(`${root}/`));
  const roots = [home, ...volumes].filter((root) => root.length > 1);
  for (const target of [...volumes, ...bindTargets]) {
    for (let path = posix.dirname(target); isBelow(path, roots); path = posix.dirname(path)) parents.add(path);
  }
  return [...parents].filter((path) => !volumes.includes(path) && !isBelow(`${path}/`, bindTargets));
}

function targetsOf({ volumes }: ContainerDetails): string[] {
  return volumes.filter(({ name }) => name !== TOOLS_VOLUME).map(({ target }) => target);
}

/** Resolves `USER[:GROUP]` as runtimes do. Returns undefined for root and for an unknown name. */
export async function resolveUser(
  engine: Engine,
  container: ContainerDetails,
): Promise<ContainerUser | undefined> {
  const [user, group] = container.user.split(":");
  if (["", "0", "root"].includes(user)) return undefined;
  const lookUp = async (path: string, key: string) => {
    // An image need not have the file, but an engine that does not respond says nothing about it.
    const text = await readText(engine, container.id, path).catch((error) =>
      error instanceof DriverError && error.kind === "unavailable" ? Promise.reject(error) : ""
    );
    return text.split("\n").map((line) => line.split(":")).find(([name, , id]) => name === key || id === key);
  };
  const account = await lookUp("/etc/passwd", user);
  const uid = Number(account?.[2] ?? user);
  const gid = Number(group ? (await lookUp("/etc/group", group))?.[2] ?? group : account?.[3] ?? 0);
  return uid > 0 && gid >= 0 ? { uid, gid, home: account?.[5] } : undefined;
}

async function headerOf(engine: Engine, id: string, path: string): Promise<TarHeader | undefined> {
  for await (const { header } of (await engine.readFiles(id, path)).pipeThrough(createTarDecoder())) return header;
}

async function readText(engine: Engine, id: string, path: string): Promise<string> {
  for await (const { header, body } of (await engine.readFiles(id, path)).pipeThrough(createTarDecoder())) {
    return header.size <= ACCOUNT_FILE_BYTES_MAX ? await new Response(body).text() : "";
  }
  return "";
}

/** Returns the header of a volume's root if the volume holds nothing but the mount points of other volumes. */
async function rootIfEmpty(
  engine: Engine,
  id: string,
  { target, targets }: { target: string; targets: readonly string[] },
): Promise<TarHeader | undefined> {
  let root: TarHeader | undefined;
  for await (const { header, body } of (await engine.readFiles(id, target)).pipeThrough(createTarDecoder())) {
    const path = header.name.replace(/^[^/]*/, () => target);
    if (header.type !== "directory" || !targets.some((other) => `${other}/`.startsWith(path))) return undefined;
    root ??= header;
    await body.cancel();
  }
  return root;
}
