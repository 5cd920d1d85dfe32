/**
 * Gives empty, root-owned volumes to a container's non-root user, who could not write to them otherwise. Volumes with
 * files are never changed. Best effort: a read-only mount, for example, is skipped.
 */
import { createTarDecoder, packTar, type TarHeader } from "modern-tar";
import { TOOLS_VOLUME } from "../driver.ts";
import { collectStdout } from "../process.ts";
import type { ContainerDetails, Engine } from "./engine.ts";

const ACCOUNT_FILE_BYTES_MAX = 1024 * 1024;

const CHOWN_SCRIPT = `owner=$1; shift
for dir; do [ -O "$dir" ] && [ -z "$(ls -A "$dir")" ] && chown "$owner" "$dir"; done`;

/** Changes the owner through the archive API, which needs no program or capability in the container. For Docker. */
export async function chownBeforeStart(engine: Engine, container: ContainerDetails): Promise<void> {
  const owner = await resolveUser(engine, container);
  if (owner === undefined) return;
  const targets = targetsOf(container);
  for (const target of targets) {
    const root = await rootIfEmpty(engine, container.id, { target, targets }).catch(() => undefined);
    if (root?.uid !== 0) continue;
    // Docker skips an entry named ".", but applies "/" to the destination itself.
    const archive = await packTar([{ header: { name: "/", type: "directory", size: 0, mode: root.mode, ...owner } }]);
    await engine.writeFiles(container.id, target, ReadableStream.from([archive])).catch(() => {});
  }
}

/** Changes the owner from inside. For Podman, which copies the owner of the image's directory during the first start. */
export async function chownAfterStart(engine: Engine, container: ContainerDetails): Promise<void> {
  const owner = await resolveUser(engine, container);
  if (owner === undefined) return;
  const command = ["sh", "-c", CHOWN_SCRIPT, "knot-helper", `${owner.uid}:${owner.gid}`, ...targetsOf(container)];
  await engine.run(container.id, { command, user: "0" }).then(collectStdout).catch(() => {});
}

function targetsOf({ volumes }: ContainerDetails): string[] {
  return volumes.filter(({ name }) => name !== TOOLS_VOLUME).map(({ target }) => target);
}

/** Resolves `USER[:GROUP]` as runtimes do. Returns undefined if there is nothing to change. */
async function resolveUser(
  engine: Engine,
  container: ContainerDetails,
): Promise<{ uid: number; gid: number } | undefined> {
  const [user, group] = container.user.split(":");
  if (["", "0", "root"].includes(user) || targetsOf(container).length === 0) return undefined;
  const lookUp = async (path: string, key: string) => {
    const lines = (await readText(engine, container.id, path).catch(() => "")).split("\n");
    return lines.map((line) => line.split(":")).find(([name, , id]) => name === key || id === key);
  };
  const account = await lookUp("/etc/passwd", user);
  const uid = Number(account?.[2] ?? user);
  const gid = Number(group ? (await lookUp("/etc/group", group))?.[2] ?? group : account?.[3] ?? 0);
  return uid > 0 && gid >= 0 ? { uid, gid } : undefined;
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
