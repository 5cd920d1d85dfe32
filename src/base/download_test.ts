import assert from "node:assert/strict";
import { type DownloadOptions, downloadVerified } from "./download.ts";
import { sha256Of, startMirror } from "../../tests/fakes/mirror.ts";

const CONTENT = new TextEncoder().encode("release");
const PIN = { sha256: sha256Of(CONTENT), maxBytes: CONTENT.length };

Deno.test("a download follows redirects, reports progress and saves the verified file", async () => {
  await using mirror = await startMirror({
    "/latest": () => new Response(null, { status: 302, headers: { Location: "/file" } }),
    "/file": () => new Response(CONTENT),
  });
  const target = `${mirror.directory}/file`, progress: unknown[] = [];
  await downloadVerified(`${mirror.url}latest`, { ...PIN, target, onProgress: (...bytes) => progress.push(bytes) });
  assert.equal(await Deno.readTextFile(target), "release");
  assert.deepEqual(progress.at(-1), [7, 7]);
  assert.deepEqual(mirror.savedFiles(), ["file"]);
});

Deno.test("a missing, altered, oversized or aborted download fails and leaves no file", async () => {
  await using mirror = await startMirror({
    "/file": () => new Response(CONTENT),
    "/altered": () => new Response(CONTENT.toReversed()),
    "/stalled": () => new Response(new ReadableStream({ start: (controller) => controller.enqueue(CONTENT) })),
  });
  async function* double(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of body) yield* [chunk, chunk];
  }
  const abort = new AbortController();
  const cases: [string, Partial<DownloadOptions>, RegExp][] = [
    ["missing", {}, /HTTP status 404 for \/missing/],
    ["altered", {}, /SHA-256 is \w{64}, expected \w{64}/],
    ["file", { maxBytes: 6 }, /the download exceeds 6 bytes/],
    ["file", { extract: double }, /the extracted file exceeds 7 bytes/],
    ["stalled", { signal: abort.signal, onProgress: () => abort.abort() }, /AbortError/],
  ];
  const target = `${mirror.directory}/file`;
  for (const [path, options, error] of cases) {
    await assert.rejects(downloadVerified(mirror.url + path, { ...PIN, target, ...options }), error);
    assert.deepEqual(mirror.savedFiles(), []);
  }
});
