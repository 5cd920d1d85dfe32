/** Runs ShellCheck on every shell script of the checkout. A missing ShellCheck is an error only in CI. */
import { spawnSync } from "node:child_process";

const IGNORED = [".git", "node_modules", "dist", "coverage", "knot-data"];

/** Yields the files that end in `.sh`, and those without an extension that start like a shell script. */
function* shellScripts(directory: string): Generator<string> {
  for (const { name, isDirectory, isFile } of Deno.readDirSync(directory)) {
    const path = `${directory}/${name}`;
    if (isDirectory && !IGNORED.includes(name)) yield* shellScripts(path);
    if (!isFile) continue;
    if (name.endsWith(".sh") || (!name.includes(".") && /^#!.*\b(ba)?sh\b/.test(Deno.readTextFileSync(path)))) {
      yield path;
    }
  }
}

const scripts = [...shellScripts(".")].sort();
const { error, status } = spawnSync("shellcheck", scripts, { stdio: "inherit" });
if (error === undefined) {
  if (status === 0) console.error(`Checked ${scripts.length} shell scripts`);
  Deno.exit(status ?? 1);
}
if (!("code" in error) || error.code !== "ENOENT") throw error;
console.error(
  `ShellCheck is not installed, so ${scripts.length} shell scripts were not checked. CI requires that check. ` +
    'Install it with "apt-get install shellcheck" or "brew install shellcheck".',
);
Deno.exit(Deno.env.get("CI") ? 1 : 0);
