import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { packTar } from "modern-tar";
import { buildAgentPackage } from "./package.ts";
import { downloadRuntime } from "./runtime_download.ts";

const FOREIGN_ARCHITECTURE = Deno.build.arch === "x86_64" ? "aarch64" : "x86_64";

async function startMirror() {
  const entries = ["package/LICENSE", "package/deno"].map((name) => ({
    header: { name, size: name.length },
    body: name,
  }));
  const archive = new Uint8Array(gzipSync(await packTar(entries)));
  const directory = await Deno.makeTempDir();
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ url }) =>
      /:\d+\/@deno\/([\w-]+)\/-\/\1-[\d.]+\.tgz$/.test(url)
        ? new Response(archive)
        : new Response(null, { status: 404 }),
  );
  return {
    url: `http://127.0.0.1:${server.addr.port}/`,
    sha512: createHash("sha512").update(archive).digest("base64"),
    directory,
    async [Symbol.asyncDispose]() {
      await server.shutdown();
      await Deno.remove(directory, { recursive: true });
    },
  };
}

Deno.test("a runtime with the expected hash is extracted", async () => {
  await using mirror = await startMirror();
  const target = `${mirror.directory}/cache/deno`;
  await downloadRuntime({ name: "test", sha512: mirror.sha512 }, { mirror: mirror.url, target });
  assert.equal(await Deno.readTextFile(target), "package/deno");
});

Deno.test("an altered, missing or disabled download is reported and leaves no files", async () => {
  await using mirror = await startMirror();
  const build = (runtimeMirror: string) =>
    buildAgentPackage(FOREIGN_ARCHITECTURE, { runtimeDir: "", runtimeMirror, cacheDir: mirror.directory });
  await assert.rejects(build(mirror.url), /its SHA-512 is .*, expected/);
  await assert.rejects(build(`${mirror.url}elsewhere`), /HTTP status 404/);
  await assert.rejects(build(""), /server\.agent_runtime_dir/);
  assert.deepEqual([...Deno.readDirSync(mirror.directory)], []);
});
