import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { CHUNK_BYTES, inChunks, inputInChunks } from "./chunks.ts";

Deno.test("an archive is sent in fixed-size chunks regardless of read sizes", async () => {
  const bytes = crypto.getRandomValues(new Uint8Array(60_000));
  const sent = await Array.fromAsync(ReadableStream.from([bytes, bytes, bytes]).pipeThrough(inChunks()));
  assert.deepEqual(sent.map(({ length }) => length), [CHUNK_BYTES, CHUNK_BYTES, 180_000 - 2 * CHUNK_BYTES]);
  assert.ok(Buffer.concat(sent).equals(Buffer.concat([bytes, bytes, bytes])));
  assert.deepEqual(await Array.fromAsync(new Blob([]).stream().pipeThrough(inChunks())), []);
});

Deno.test("interactive input is sent immediately", async () => {
  const typed = ["a", "bc"].values();
  const read = (into: Uint8Array) => {
    const { value } = typed.next();
    return Promise.resolve(value === undefined ? null : new TextEncoder().encodeInto(value, into).written);
  };
  const sent = await Array.fromAsync(inputInChunks({ read }));
  assert.deepEqual(sent.map((chunk) => new TextDecoder().decode(chunk)), ["a", "bc"]);
});
