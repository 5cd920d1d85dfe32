import { createHash } from "node:crypto";
import { createWriteStream, globSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { packTar } from "modern-tar/fs";
import { ENTRY_FILE, RUNTIME_FLAGS } from "./bundle.ts";

const ALL_CHUNKS_FILE = "all_chunks.js";

/** Writes a shell launcher followed by an archive of the bundles and `runtime`, the path of a `deno` executable. */
export async function writeSelfExtracting(
  bundleDir: string,
  options: { output: string; runtime: string },
): Promise<void> {
  const { output, runtime } = options;
  await deferImports(bundleDir);
  await Deno.copyFile(runtime, join(bundleDir, "deno"));
  const template = await Deno.readTextFile(new URL("./launcher.sh", import.meta.url));
  const launcher = template
    .replaceAll("@ID@", await contentHash(bundleDir))
    .replaceAll("@ENTRY@", ENTRY_FILE)
    .replaceAll("@FLAGS@", RUNTIME_FLAGS.join(" "))
    .replaceAll("@ARCHIVE_LINE@", String(template.split("\n").length));
  await Deno.writeTextFile(output, launcher, { mode: 0o755 });
  await pipeline(packTar(bundleDir), createGzip(), createWriteStream(output, { flags: "a" }));
}

/**
 * Hides the dynamic imports from Deno, which reads and hashes every module that it can find before it runs any. Only a
 * server still reads them all at its start, because the cache directory may be cleaned while it runs.
 */
async function deferImports(directory: string): Promise<void> {
  const imports = new Set<string>();
  for (const name of globSync("*.js", { cwd: directory })) {
    const path = join(directory, name);
    const code = (await Deno.readTextFile(path)).replace(/\bimport\(("\.\/[^"]+")\)/g, (call, specifier) => {
      imports.add(call);
      return `import(String(${specifier}))`;
    });
    const preload = `if (Deno.args.includes("server")) await import(String("./${ALL_CHUNKS_FILE}"));\n`;
    await Deno.writeTextFile(path, name === ENTRY_FILE ? preload + code : code);
  }
  await Deno.writeTextFile(join(directory, ALL_CHUNKS_FILE), `export default () => [${[...imports].join(", ")}];\n`);
}

/** Ignores timestamps, so that identical builds share one cache directory. */
async function contentHash(directory: string): Promise<string> {
  const hash = createHash("sha256");
  for (const name of globSync("**/*", { cwd: directory }).sort()) {
    const { isFile, size } = await Deno.stat(join(directory, name));
    if (isFile) hash.update(`${name}\0${size}\0`).update(await Deno.readFile(join(directory, name)));
  }
  return hash.digest("hex").slice(0, 16);
}
