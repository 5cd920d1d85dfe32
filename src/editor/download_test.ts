import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { zstdCompressSync } from "node:zlib";
import { zipSync } from "fflate";
import { packTar } from "modern-tar";
import { downloadRelease } from "./download.ts";

Deno.test("a release is unpacked only if it matches its pin, and is downloaded once", async () => {
  const files = ["bin/node", "include/node.h"].map((name) => ({ header: { name, size: 2 }, body: "ok" }));
  const archive = zipSync({ "pkg-a.tar.zst": zstdCompressSync(await packTar(files)) }, { level: 0 });
  const pin = { path: "a.conda", bytes: archive.length, sha256: createHash("sha256").update(archive).digest("hex") };
  const responses = [
    new Response("gone", { status: 404 }),
    new Response(archive.toReversed()),
    new Response(new Uint8Array(archive.length + 1)),
    new Response(archive.slice()),
  ];
  await using mirror = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => responses.shift()!);
  const cacheDir = await Deno.makeTempDir();
  let percent = 0;
  const download = () =>
    downloadRelease({ version: "1", machine: "x86_64", packages: [pin] }, {
      mirror: `http://127.0.0.1:${mirror.addr.port}/`,
      cacheDir,
      signal: new AbortController().signal,
      onProgress: (value) => percent = value,
    });
  try {
    for (const error of [/status 404 for a.conda/, /has SHA-256 \w+, but \w+ is pinned/, /larger than its pinned/]) {
      await assert.rejects(download(), error);
      assert.deepEqual([...Deno.readDirSync(cacheDir)], []);
    }
    const directory = await download();
    assert.deepEqual([...Deno.readDirSync(directory)].map(({ name }) => name), ["bin"]);
    assert.deepEqual([await Deno.readTextFile(`${directory}/bin/node`), percent], ["ok", 100]);
    assert.equal(await download(), directory);
  } finally {
    await Deno.remove(cacheDir, { recursive: true });
  }
});
