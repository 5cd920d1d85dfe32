/** Builds the `knot` executable, in either form, from one set of bundles. */
import { basename, dirname, join, resolve } from "node:path";
import { type BuildForm, writeBundles } from "./bundle.ts";
import { isRuntimeAvailable, writeCompiled } from "./compiled.ts";
import { writeSelfExtracting } from "./self_extracting.ts";
import { smokeTest } from "./smoke.ts";
import { ROOT } from "./subprocess.ts";

/** Options of {@link buildExecutable}. */
export interface BuildOptions {
  /** A target triple of `deno compile`. Default: this machine. */
  readonly target?: string;
  /** Default: `dist/knot`, or `dist/knot-TARGET`. Windows targets get the suffix `.exe`. */
  readonly output?: string;
  /** Default: `compiled` if the official runtime is available, otherwise `self-extracting`. */
  readonly form?: BuildForm;
}

/**
 * Builds the executable and, if it is for this machine, smoke-tests it. Replaces the output atomically, so a failed
 * build leaves the previous executable in place. Prints its progress.
 *
 * @throws {Error} if no runtime is available for the target, or if bundling or the smoke test fails.
 */
export async function buildExecutable(options: BuildOptions = {}): Promise<{ path: string; form: BuildForm }> {
  const { target = Deno.build.target } = options;
  const name = resolve(options.output ?? join(ROOT, "dist", options.target ? `knot-${target}` : "knot"));
  const path = target.includes("windows") ? name.replace(/(\.exe)?$/, ".exe") : name;
  const form = await chooseForm(target, options.form);
  await Deno.mkdir(dirname(path), { recursive: true });
  const staging = await Deno.makeTempDir({ dir: dirname(path), prefix: ".knot-build-" });
  try {
    const bundleDir = join(staging, ".bundles");
    const output = join(staging, basename(path));
    console.log(`Building a ${form} executable with Deno ${Deno.version.deno}`);
    await writeBundles(bundleDir, form);
    if (form === "compiled") await writeCompiled(bundleDir, { output, target });
    else await writeSelfExtracting(bundleDir, { output, runtime: Deno.execPath() });
    const isNative = target === Deno.build.target;
    if (isNative) await smokeTest(output, { form, cacheDir: join(staging, ".cache") });
    await Deno.rename(output, path);
    const megabytes = Math.round((await Deno.stat(path)).size / 1e6);
    console.log(`Built ${path} (${megabytes} MB); smoke test ${isNative ? "passed" : "skipped for another platform"}`);
    return { path, form };
  } finally {
    await Deno.remove(staging, { recursive: true });
  }
}

async function chooseForm(target: string, requested: BuildForm | undefined): Promise<BuildForm> {
  if (requested !== "self-extracting") {
    if (await isRuntimeAvailable(target)) return "compiled";
    const reason = `The "deno compile" runtime for ${target} is not cached and cannot be downloaded from dl.deno.land`;
    if (requested === "compiled") throw new Error(`${reason}. Set DENORT_BIN to a copy of it`);
    console.log(reason);
  }
  if (target === Deno.build.target && Deno.build.os !== "windows") return "self-extracting";
  throw new Error(
    `A self-extracting executable for ${target} is not possible: it needs sh and contains this machine's Deno. ` +
      "Check the target's name, or set DENORT_BIN to its official runtime",
  );
}
