import { dirname, join, resolve } from "node:path";

/** The socket's file name in the data directory. */
export const SOCKET_FILE = "knot.sock";

/** Size of `sun_path` minus the terminator: 108 on Linux, 104 on macOS and BSD. */
const SOCKET_PATH_BYTES_MAX = Deno.build.os === "linux" ? 107 : 103;

/** Returns the file that points to a socket relocated because its path was too long. */
function pointerTo(path: string): string {
  return `${path}.path`;
}

/** Returns `path`, or a path in a new private directory if it is too long for a socket. */
export async function chooseSocketPath(path: string): Promise<string> {
  if (fits(path)) return path;
  const directory = await Deno.makeTempDir({ prefix: "knot-" }); // Mode 700.
  const elsewhere = join(directory, SOCKET_FILE);
  await Deno.writeTextFile(pointerTo(path), elsewhere, { mode: 0o600 });
  return elsewhere;
}

/** Lists candidate socket paths, pointer target first. Either may be stale. */
export async function findSocketPaths(path: string): Promise<string[]> {
  const pointed = (await Deno.readTextFile(pointerTo(path)).catch(() => "")).trim();
  return [pointed, path].filter((candidate) => candidate !== "" && fits(candidate));
}

/** Checks the absolute path's length, because the runtime resolves relative paths. */
function fits(path: string): boolean {
  return new TextEncoder().encode(resolve(path)).length <= SOCKET_PATH_BYTES_MAX;
}

/** Removes the pointer file and directory from {@link chooseSocketPath}, after the socket was removed. */
export async function forgetSocketPath({ path, socket }: { path: string; socket: string }): Promise<void> {
  if (socket === path) return;
  await Deno.remove(dirname(socket)).catch(() => {}); // Removes the directory only if it exists and is empty.
  await Deno.remove(pointerTo(path)).catch(() => {});
}
