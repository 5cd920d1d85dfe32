import { cpSync, globSync } from "node:fs";
import { basename, join } from "node:path";
import settings from "../../deno.json" with { type: "json" };
import type { BuildInfo } from "../../src/base/mod.ts";
import { generateNotices, NOTICES_FILE } from "./notices.ts";
import { ROOT, runProgram } from "./subprocess.ts";

/** The forms that an executable can take. */
export type BuildForm = Exclude<BuildInfo["form"], "source">;

/** The file that both build forms start. */
export const ENTRY_FILE = "entry.js";

/**
 * Flags for running the bundles. Permissions and V8 flags are those of `deno task start`. A compiled executable is also
 * the agent, which needs `--allow-all` for FFI and /proc. Both call `gc()` during bulk streams. V8 flags have to be
 * embedded: a compiled executable ignores DENO_V8_FLAGS, and the `gc()` of node:v8 always collects the whole heap.
 */
export const RUNTIME_FLAGS: readonly string[] = [
  "--no-config",
  "--no-lock",
  "--no-check",
  "--no-remote",
  "--no-npm",
  ...settings.unstable.map((feature) => `--unstable-${feature}`),
  ...settings.tasks.start.command.split(" ").filter((word) => word.startsWith("--")),
];

/** Optional native add-ons of ssh2 and ws, which both fall back to JavaScript. */
const NATIVE_MODULES = ["*.node", "cpu-features", "bufferutil", "utf-8-validate"];

/** Writes what both forms contain into `directory`: bundles, assets and license notices. */
export async function writeBundles(directory: string): Promise<void> {
  // Each dynamic import becomes its own file, so a command parses only the code that it uses.
  await bundle("main.ts", "--code-splitting", `--outdir=${directory}`);
  // Workers keep their file names, because the code that starts them resolves those beside itself.
  for (const worker of globSync("src/**/*_worker.ts", { cwd: ROOT })) {
    await bundle(worker, `--output=${join(directory, basename(worker))}`);
  }
  await bundle("src/runtime/agent/main.ts", `--output=${join(directory, "agent.js")}`);
  await bundle("tools/build/export_agent.ts", `--output=${join(directory, "export_agent.js")}`);
  for (const { name } of Deno.readDirSync(directory)) {
    const path = join(directory, name);
    await Deno.writeTextFile(path, withoutExternalModules(await Deno.readTextFile(path)));
  }
  const filter = (path: string) => path !== join(ROOT, "static", "readme");
  cpSync(join(ROOT, "static"), join(directory, "static"), { recursive: true, filter });
  await Deno.writeTextFile(join(directory, NOTICES_FILE), await generateNotices());
}

/** Writes the file that an executable of this form starts. */
export async function writeEntryPoint(directory: string, form: BuildForm): Promise<void> {
  await Deno.writeTextFile(join(directory, ENTRY_FILE), entryPoint(form, await currentCommit()));
}

/**
 * Makes a bundle's `require()` of an optional dependency fail immediately. Deno would search `node_modules` in every
 * parent directory, and a compiled executable's files appear under /tmp, where any user can create one.
 */
export function withoutExternalModules(code: string): string {
  return code.replace(/\b__require\("(?!node:)/g, "$&node:unbundled/");
}

async function bundle(entry: string, ...flags: string[]): Promise<void> {
  const externals = NATIVE_MODULES.map((name) => `--external=${name}`);
  await runProgram(Deno.execPath(), [
    "bundle",
    "--quiet",
    "--frozen",
    ...externals,
    "--platform=deno",
    ...flags,
    entry,
  ]);
}

/** Generates the module that publishes the {@link BuildInfo}, then starts the CLI or the in-container agent. */
function entryPoint(form: BuildForm, commit: string | undefined): string {
  return `globalThis.knotBuild = {
  form: ${JSON.stringify(form)},
  commit: ${JSON.stringify(commit)},
  executable: ${form === "compiled" ? "Deno.execPath()" : 'Deno.env.get("_KNOT_EXECUTABLE")'},
  bundleDir: import.meta.dirname,
};
globalThis.__dirname = import.meta.dirname; // Bundled CommonJS libraries expect it.
if (Deno.args[0] === "internal-agent") await import("./agent.js");
else if (Deno.args[0] === "internal-export-agent") await import("./export_agent.js");
else await import("./main.js");
`;
}

function currentCommit(): Promise<string | undefined> {
  return runProgram("git", ["describe", "--always", "--dirty", "--exclude=*"]).catch(() => undefined);
}
