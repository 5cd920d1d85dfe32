import { existsSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname!, "..", "..");

const RELEASE_COMMITS = { "0.1": "ea6e402", "0.2": "fc17d51", "0.3": "a70337bc", "0.4": "05999acc" } as const;

/** From 0.3 on, a release brings its own bundler. */
const BUNDLER = "tools/build/bundle.ts";

/** A published version of knot. */
export type Release = keyof typeof RELEASE_COMMITS;

/**
 * Returns the path of a script that runs an earlier release, for the `binary` option of servers and commands.
 * The release is extracted from Git history and bundled once, into `dist/releases`. Needs git and tar.
 *
 * @throws {Error} if the clone lacks the release's commit.
 */
export async function releaseBinary(release: Release): Promise<string> {
  const directory = join(ROOT, "dist", "releases", release);
  await Deno.mkdir(directory, { recursive: true });
  using lock = await Deno.open(join(directory, "lock"), { create: true, write: true });
  await lock.lock(true); // Test files run in parallel.
  const launcher = join(directory, "knot");
  if (!existsSync(launcher)) await bundleRelease(release, directory);
  // Rewritten each time, because the runtime's path may have changed. It names the real directory, so that it outlives a
  // checkout that only links to it.
  await Deno.writeTextFile(`${launcher}.tmp`, launcherScript(await Deno.realPath(directory)), { mode: 0o755 });
  await Deno.rename(`${launcher}.tmp`, launcher);
  return launcher;
}

async function bundleRelease(release: Release, directory: string): Promise<void> {
  const source = await Deno.makeTempDir({ prefix: "knot-release-" });
  const run = async (program: string, ...args: string[]) => {
    const { success, stderr } = await new Deno.Command(program, { args, cwd: source }).output();
    if (success) return;
    const cause = new TextDecoder().decode(stderr).trim();
    throw new Error(`Cannot build release ${release}: ${cause}. A shallow clone needs "git fetch --unshallow"`);
  };
  const bundle = (entry: string, output: string) =>
    run(Deno.execPath(), "bundle", "--quiet", "--platform=deno", `--output=${join(directory, output)}`, entry);
  try {
    await run("git", "-C", ROOT, "archive", `--output=${join(source, "source.tar")}`, RELEASE_COMMITS[release]);
    await run("tar", "-xf", "source.tar");
    if (existsSync(join(source, BUNDLER))) {
      // From 0.4 on, a separate function writes the entry point.
      const script = `import * as bundler from "./${BUNDLER}";
        await bundler.writeBundles(Deno.args[0], "self-extracting");
        await bundler.writeEntryPoint?.(Deno.args[0], "self-extracting");`;
      return await run(Deno.execPath(), "eval", script, directory);
    }
    await run("tar", "-xf", "source.tar", "-C", directory, "static");
    await bundle("main.ts", "entry.js");
    const worker = "src/templates/yaml_worker.ts";
    if (existsSync(join(source, worker))) await bundle(worker, "yaml_worker.ts");
  } finally {
    await Deno.remove(source, { recursive: true });
  }
}

/** Uses the flags that the releases were compiled with. */
function launcherScript(directory: string): string {
  const quote = (word: string) => `'${word.replaceAll("'", "'\\''")}'`;
  return `#!/bin/sh
export DENO_NO_UPDATE_CHECK=1 _KNOT_EXECUTABLE="$0"
exec ${quote(Deno.execPath())} run --quiet --no-config --no-lock --no-prompt --no-code-cache \\
  --unstable-kv --unstable-net --unstable-no-legacy-abort \\
  --v8-flags=--max-semi-space-size=16,--heap-growing-percent=100,--expose-gc \\
  --allow-all ${quote(join(directory, "entry.js"))} "$@"
`;
}
