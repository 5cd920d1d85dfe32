import assert from "node:assert/strict";
import { eraseSnapshots, findInSnapshots } from "./purge.ts";

const ID = "a".repeat(64);
const printing = (...chunks: string[]) => () =>
  ReadableStream.from(chunks.map((text) => new TextEncoder().encode(text)));

Deno.test("a search finds a snapshot whose ID spans two chunks of output", async () => {
  const run = printing(`[{"matches":[{"path":"/a"}],"hits":1,"snap`, `shot":"${ID}"}]\n`);
  assert.deepEqual(await findInSnapshots(run, { resticIds: [ID], paths: ["/a"] }), [ID]);
});

Deno.test("a search fails if restic skips an unreadable directory", async () => {
  const run = printing(`Unable to load tree ${ID}\n ... which belongs to snapshot ${ID}\n[]\n`);
  await assert.rejects(findInSnapshots(run, { resticIds: [ID], paths: ["/a"] }), /unreadable/);
});

Deno.test("erasing fails if restic exits with 0 but leaves a pack, or prints no statistics", async () => {
  for (const output of ["total prune:           0 blobs / 16.001 MiB\n", ""]) {
    const erasing = eraseSnapshots(printing(output), { resticIds: [ID], freeBytes: () => Promise.resolve(Infinity) });
    await assert.rejects(erasing, /left deleted data in the repository/);
  }
});
