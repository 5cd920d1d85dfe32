import type { FileOwnership } from "../../../src/config/file_ownership.ts";
import { type ConfigSources, loadConfig, type LoadResult } from "../../../src/config/load.ts";

/** A key in the format of `knot genkey`. */
export const CLUSTER_KEY = "sQ7mXw2KcRzV9bTn4HdLpY6fJgA1uE8N";

/**
 * Loads a configuration from in-memory files by absolute path, with cwd `/work` and home `/home/ann`. `ownership` has the
 * owners of each file and its symbolic link; without it there are none, as on Windows. `closed` lists inaccessible
 * directories.
 */
export function loadWith(
  { files = {}, ownership = {}, closed = [], ...sources }:
    & {
      files?: Record<string, string>;
      ownership?: Record<string, readonly FileOwnership[]>;
      closed?: readonly string[];
    }
    & Partial<Omit<ConfigSources, "readFile">>,
): LoadResult {
  return loadConfig({
    flags: {},
    env: {},
    cwd: "/work",
    home: "/home/ann",
    machine: { hostname: "box", timezone: "Europe/Zurich" },
    ...sources,
    readFile: (path, onOwnership) => {
      if (closed.some((directory) => path.startsWith(`${directory}/`))) {
        throw new Deno.errors.PermissionDenied(`Permission denied (os error 13): lstat '${path}'`);
      }
      if (!(path in files)) throw new Deno.errors.NotFound(`No such file or directory (os error 2): open '${path}'`);
      for (const file of ownership[path] ?? []) onOwnership?.(file);
      return files[path];
    },
  });
}

/** Returns the problems of a `knot.toml` with this content. */
export function problemsOf(toml: string, sources: Partial<ConfigSources> = {}): readonly string[] {
  const loaded = loadWith({ files: { "/work/knot.toml": toml }, ...sources });
  return loaded.kind === "invalid" ? loaded.problems : [];
}

/** Returns the warnings of a `knot.toml` with this content. */
export function warningsOf(toml: string, sources: Partial<ConfigSources> = {}): readonly string[] {
  return loadWith({ files: { "/work/knot.toml": toml }, ...sources }).warnings;
}
