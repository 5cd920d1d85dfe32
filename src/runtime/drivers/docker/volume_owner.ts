/**
 * Gives empty, root-owned volumes to a container's non-root user, who could not write to them otherwise. Volumes with
 * files are never changed. The user also gets the parents that the engine creates for a mount point, such as `~/.cache`
 * for `~/.cache/pip`. Best effort: a read-only mount, for example, is skipped.
 */
import { posix } from "node:path";
import { createTarDecoder, packTar, type TarHeader } from "modern-tar";
import { DriverError, TOOLS_VOLUME } from "../driver.ts";
import { runScript } from "../script.ts";
import type { ContainerDetails, Engine } from "./engine.ts";
import { isRunner } from "./runner/container.ts";
import { shellScript } from "../../../base/mod.ts";
import chownVolumesScript from "./chown_volumes.sh" with { type: "text" };

const ACCOUNT_FILE_BYTES_MAX = 1024 * 1024;

const CHOWN_SCRIPT = shellScript(chownVolumesScript);

/** A container's non-root user. */
export interface ContainerUser {
  readonly uid: number;
  readonly gid: number;
  readonly home: string | undefined;
}

/** Runs `start`, and changes the owners if it is the container's first start. */
export async function withOwnedVolumes(
  engine: Engine,
  container: ContainerDetails,
  start: () => Promise<void>,
): Promise<void> {
  const isFirstStart = container.state === "created";
  if (isFirstStart && engine.name === "docker") await chownBeforeStart(engine, container);
  await start();
  if (isFirstStart && engine.name === "podman" && !isRunner(container)) await chownAfterStart(engine, container);
}

/** Changes the owner through the archive API, which needs no program or capability in the container. For Docker. */
async function chownBeforeStart(engine: Engine, container: ContainerDetails): Promise<void> {
  const { id } = container, targets = targetsOf(container);
  const user = targets.length > 0 ? await resolveUser(engine, container) : undefined;
  if (user === undefined) return;
  const chown = async (path: string, header: TarHeader | undefined) => {
    if (header?.type !== "directory" || header.uid !== 0) return;
    // Docker skips an entry named ".", but applies "/" to the destination itself.
    const entry = { name: "/", type: header.type, size: 0, mode: header.mode, uid: user.uid, gid: user.gid };
    await engine.writeFiles(id, path, ReadableStream.from([await packTar([{ header: entry }])]));
  };
  for (const target of targets) {
    await rootIfEmpty(engine, id, { target, targets }).then((root) => chown(target, root)).catch(() => {});
  }
  for (const parent of mountParents(container, user)) {
    await headerOf(engine, id, parent).then((header) => chown(parent, header)).catch(() => {});
  }
}

/** Changes the owner from inside. For Podman, which copies the owner of the image's directory during the first start. */
async function chownAfterStart(engine: Engine, container: ContainerDetails): Promise<void> {
  const targets = targetsOf(container);
  const user = targets.length > 0 ? await resolveUser(engine, container) : undefined;
  if (user === undefined) return;
  const parents = mountParents(container, user).map((parent) => `${parent}/`);
  await runScript((command) => engine.run(container.id, { ...command, user: "0" }), CHOWN_SCRIPT, {
    operation: "change the owner of the volumes",
    args: [`${user.uid}:${user.gid}`, ...targets, ...parents],
  }).catch(() => {});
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
