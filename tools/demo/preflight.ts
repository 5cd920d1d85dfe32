import { join, resolve } from "node:path";
import type { DemoOptions } from "./options.ts";

const ROOT = join(import.meta.dirname!, "..", "..");

/** The source needs this version of Deno, or a newer one. */
const DENO_MIN = [2, 9] as const;

/** Open files that one process needs: a base amount, plus some per server. */
const FILES_MIN = 44;
const FILES_PER_SERVER = 4;

/** What one server writes in an hour or two. */
const BYTES_PER_SERVER = 2 * 1024 * 1024;

/** Returns the first unmet requirement of the demo with its remedy, or undefined. */
export async function checkPrerequisites(options: DemoOptions): Promise<string | undefined> {
  if (Deno.build.os === "windows") return "Cannot start servers on Windows, where knot is only a client. Use WSL 2";
  const binary = options.binary ?? Deno.env.get("KNOT_BINARY");
  return (binary ? await badExecutable(resolve(ROOT, binary)) : oldRuntime()) ??
    await fewFiles(options.servers) ??
    await diskSpaceProblem(options.servers);
}

function oldRuntime(version = Deno.version.deno): string | undefined {
  const [major, minor] = version.split(".").map(Number);
  if (major > DENO_MIN[0] || major === DENO_MIN[0] && minor >= DENO_MIN[1]) return undefined;
  return `Cannot run knot from source: this is Deno ${version}, and it needs ${DENO_MIN.join(".")} or newer. ` +
    "Run `deno upgrade`, or `npx -y deno@2.9.6 task demo`";
}

async function badExecutable(file: string): Promise<string | undefined> {
  try {
    const { isFile, mode } = await Deno.stat(file);
    if (!isFile) return `Cannot run --binary "${file}": it is not a file. \`deno task compile\` builds dist/knot`;
    if (mode !== null && (mode & 0o111) === 0) {
      return `Cannot run --binary "${file}": it is not executable. Run \`chmod +x ${file}\``;
    }
  } catch (error) {
    const reason = error instanceof Deno.errors.NotFound ? "there is no such file" : (error as Error).message;
    return `Cannot run --binary "${file}": ${reason}. \`deno task compile\` builds dist/knot`;
  }
}

/** Checks the limit on open files, which Deno has already raised to the hard limit. */
async function fewFiles(servers: number): Promise<string | undefined> {
  const needed = FILES_MIN + servers * FILES_PER_SERVER;
  const remedy = "Run `ulimit -n 1024` first; if that fails, open a new terminal or ask this machine's administrator";
  try {
    const { stdout } = await new Deno.Command("sh", { args: ["-c", "ulimit -n"], stderr: "null" }).output();
    const allowed = Number(new TextDecoder().decode(stdout)); // NaN for "unlimited".
    if (!(allowed < needed)) return undefined;
    return `Cannot start ${servers} servers: a process may open ${allowed} files here, and needs ${needed}. ${remedy}`;
  } catch (error) {
    return `Cannot start a process: ${(error as Error).message}. ${remedy}`;
  }
}

/** Tries to write as much as the servers will. */
async function diskSpaceProblem(servers: number): Promise<string | undefined> {
  let file: string | undefined;
  try {
    file = await Deno.makeTempFile({ prefix: "knot-cluster-" });
    await Deno.writeFile(file, new Uint8Array(servers * BYTES_PER_SERVER));
  } catch (error) {
    const directory = Deno.env.get("TMPDIR") ?? "the temporary directory";
    return `Cannot write the servers' data to ${directory}: ${(error as Error).message}. ` +
      "Free some space, or choose another directory: `TMPDIR=/var/tmp deno task demo`";
  } finally {
    if (file !== undefined) await Deno.remove(file);
  }
}
