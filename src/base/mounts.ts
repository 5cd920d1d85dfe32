/** Notices a disk that is not mounted. Its mount point is then an ordinary directory, which accepts every write. */

import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";

/** The files that list the configured and the present mounts. */
export interface MountTables {
  readonly configured: string;
  readonly mounted: string;
}

/** Throws if /etc/fstab places a path on a disk that is not mounted. Does nothing on systems without the tables. */
export async function assertMounted(
  path: string,
  { configured, mounted }: MountTables = { configured: "/etc/fstab", mounted: "/proc/self/mounts" },
): Promise<void> {
  if (!existsSync(configured) || !existsSync(mounted)) return;
  const present = await readMountPoints(mounted);
  for (const point of await readMountPoints(configured)) {
    if (!`${resolve(path)}/`.startsWith(`${point}/`)) continue;
    if (present.includes(existsSync(point) ? await Deno.realPath(point) : point)) continue;
    throw new Error(`The disk at ${point} is not mounted. Mount it, or remove it from ${configured}`);
  }
}

/** Returns the highest directory above a path that is on the same file system, such as `/mnt/data`. */
export async function mountPointOf(path: string): Promise<string> {
  if (!existsSync(path)) return await mountPointOf(dirname(resolve(path)));
  let point = await Deno.realPath(path);
  const { dev } = await Deno.stat(point);
  while (point !== dirname(point) && (await Deno.stat(dirname(point))).dev === dev) point = dirname(point);
  return point;
}

/** Reads the second column of a table, in which a space is written as `\040`. */
async function readMountPoints(table: string): Promise<string[]> {
  return [...(await Deno.readTextFile(table)).matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\/\S*)/gm)].map(([, point]) =>
    resolve(point.replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8))))
  );
}
