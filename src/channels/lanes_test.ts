import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { BulkDetector, LaneBalancer, MAIN_LANE } from "./lanes.ts";
import { type ByteStream, chunksOf, closeStream, Multiplexer, streamPair, wrapStream } from "./mod.ts";

Deno.test("a blocked bulk lane delays no other channel, and its channel stays in order", async () => {
  const [main, bulk] = [streamPair(), streamPair()];
  const unblocked = Promise.withResolvers<void>();
  const lanes = (stream: ByteStream) => [{
    ...wrapStream(stream, { read: () => unblocked.promise.then(() => stream.read()) }),
    isConnected: true,
  }];
  const accepted: ByteStream[] = [];
  new Multiplexer(main[1], {
    role: "server",
    lanes: lanes(bulk[1]),
    onChannel: (c) => void accepted.push(c.accept()),
  });
  const client = new Multiplexer(main[0], { role: "client", lanes: lanes(bulk[0]) });
  const [download, typing] = [(await client.open({})).stream, (await client.open({})).stream];
  const sent = randomBytes(100_000);
  await download.write(sent.subarray(0, 10));
  await download.write(sent.subarray(10));
  await closeStream(download);
  const receiving = buffer(chunksOf(accepted[0]));
  await typing.write(Uint8Array.of(7));
  assert.deepEqual(await Promise.race([receiving, accepted[1].read()]), Uint8Array.of(7));
  unblocked.resolve();
  assert.ok(sent.equals(await receiving));
});

Deno.test("LaneBalancer spreads bulk streams over the connected lanes, and reuses a freed one", () => {
  const lanes = [{ isConnected: false }, { isConnected: false }, { isConnected: false }];
  const balancer = new LaneBalancer(lanes);
  assert.equal(balancer.assign(1, 0), MAIN_LANE);
  lanes[0].isConnected = lanes[2].isConnected = true;
  assert.deepEqual([1, 2, 3].map((id) => balancer.assign(id, 0)), [1, 3, 1]);
  balancer.release(2);
  assert.deepEqual([3, 1].map((id) => balancer.assign(id, 1_000)), [3, 1]);
});

Deno.test("BulkDetector classifies small responses as interactive, also after a bulk stream", () => {
  const detector = new BulkDetector();
  detector.onWrite(1 << 30, 0);
  assert.equal(detector.isBulk, true);
  for (let count = 0; count < 1_000; count++) {
    detector.onReceive();
    detector.onWrite(1_000, 5_000);
    assert.equal(detector.isBulk, false);
  }
});
