import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import fc from "fast-check";
import { type ByteStream, chunksOf, ExactReader, ResumableStream, streamPair } from "./mod.ts";

const WINDOW_BYTES = 2 * 1024 * 1024;
const NOISE = randomBytes(2 * WINDOW_BYTES + 100_000);

/** Small values cut the headers at the start of a carrier. */
const byteCount = fc.oneof(fc.nat(60), fc.nat(5_000), fc.nat(WINDOW_BYTES));
const writeSizes = fc.tuple(fc.array(fc.nat(3_000), { maxLength: 20 }), byteCount, byteCount).map((all) => all.flat());
/** A carrier that stalls after `up` and `down` bytes. What happens then is its `outcome`. */
const faultyCarrier = fc.record({
  up: byteCount,
  down: byteCount,
  outcome: fc.constantFrom("reset", "silent", "late", "duplicate"),
});

/** Copies `limit` bytes, and the rest once `released` resolves. Resets do not travel. */
async function copy(from: ByteStream, to: ByteStream, limit: number, released: Promise<void>, log: Uint8Array[] = []) {
  for await (const chunk of chunksOf(from)) {
    log.push(chunk);
    await to.write(chunk.subarray(0, limit));
    if (chunk.length > limit) await released.then(() => to.write(chunk.subarray(limit)));
    limit = Math.max(0, limit - chunk.length);
  }
}

async function assertDelivers(from: ByteStream, to: ByteStream, sizes: readonly number[]): Promise<void> {
  let total = 0;
  const writes = sizes.map((size) => from.write(NOISE.subarray(total, total += size)));
  assert.ok(NOISE.subarray(0, total).equals(await new ExactReader(to).read(total)));
  await Promise.all(writes);
}

function connect(client = new ResumableStream("client"), server = new ResumableStream("server")) {
  const [near, far] = streamPair();
  void client.attach(near);
  void server.attach(far);
  return { client, server };
}

Deno.test("a resumable stream delivers every byte once despite cut, late and duplicate carriers", async () => {
  const property = fc.asyncProperty(writeSizes, writeSizes, fc.array(faultyCarrier), async (ups, downs, faults) => {
    const client = new ResumableStream("client"), server = new ResumableStream("server");
    const deliveries = Promise.all([assertDelivers(client, server, ups), assertDelivers(server, client, downs)]);
    const endings: Promise<{ code: string }>[] = [];
    let afterNextAttach = () => {};
    for (const { up, down, outcome } of [...faults, { up: Infinity, down: Infinity, outcome: "silent" }]) {
      const [near, nearPeer] = streamPair(), [far, farPeer] = streamPair();
      const { promise: released, resolve: release } = Promise.withResolvers<void>();
      const log: Uint8Array[] = [];
      endings.push(client.attach(near), server.attach(far));
      void Promise.allSettled([copy(nearPeer, farPeer, up, released, log), copy(farPeer, nearPeer, down, released)]);
      if (up % 2 === 0) await setImmediate(); // Otherwise the two carriers race.
      afterNextAttach();
      await setImmediate();
      if (outcome === "reset") [near, far].forEach((end) => end.reset());
      afterNextAttach = () => {
        if (outcome === "late") release();
        if (outcome !== "duplicate") return;
        const [replay, end] = streamPair();
        endings.push(server.attach(end));
        replay.write(Buffer.concat(log)).catch(() => {});
      };
    }
    const codes: string[] = [];
    for (const ending of endings) void ending.then(({ code }) => codes.push(code));
    await deliveries;
    await Promise.all([assertDelivers(client, server, [100]), assertDelivers(server, client, [100])]);
    assert.ok(!codes.includes("protocol"));
  });
  await fc.assert(property, { seed: 20_261_225, numRuns: 150 });
});

Deno.test("writes wait while a window of data is unread", async () => {
  const { client, server } = connect();
  await client.write(NOISE.subarray(0, WINDOW_BYTES));
  const writing = client.write(Uint8Array.of(1));
  assert.equal(await Promise.race([writing, setImmediate("waiting")]), "waiting");
  await new ExactReader(server).read(WINDOW_BYTES + 1);
});

Deno.test("a reset reaches the peer with its reason, after the data", async () => {
  const { client, server } = connect();
  await server.write(Uint8Array.of(7));
  server.reset("Access has ended");
  assert.deepEqual(await client.read(), Uint8Array.of(7));
  await assert.rejects(client.read(), { code: "gone", message: "Access has ended" });
});

Deno.test("invalid offsets, lengths and frame types are protocol errors", async () => {
  const frame = (type: number, value: number) => [type, 0, 0, 0, 0, value, 0, 0, 0];
  for (const invalid of [frame(3, 1), frame(4, 1), frame(5, 1), frame(2, 0), frame(9, 0)]) {
    const [near, far] = streamPair();
    const ending = new ResumableStream("client").attach(near);
    await far.write(Uint8Array.of(...frame(1, 1), ...frame(2, 0), ...invalid));
    assert.equal((await ending).code, "protocol");
  }
});
