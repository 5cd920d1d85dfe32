import assert from "node:assert/strict";
import { buffer, text } from "node:stream/consumers";
import fc from "fast-check";
import { encodeFrames, type Frame, FrameDecoder, FrameType, INITIAL_WINDOW_BYTES, jsonFrame } from "./frame.ts";
import {
  type ByteStream,
  chunksOf,
  closeStream,
  ExactReader,
  Multiplexer,
  StreamError,
  streamPair,
  wrapStream,
} from "./mod.ts";
import { ReceiveWindow } from "./receive_window.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function connect(maxChannels?: number): { client: Multiplexer; server: Multiplexer; open(): Promise<ByteStream[]> } {
  const [a, b] = streamPair();
  const accepted: ByteStream[] = [];
  const server = new Multiplexer(b, { role: "server", maxChannels, onChannel: (c) => void accepted.push(c.accept()) });
  const client = new Multiplexer(a, { role: "client" });
  return { client, server, open: async () => [(await client.open({})).stream, accepted.shift()!] };
}

Deno.test("a half-closed channel carries the response and is then released", async () => {
  const { client, server, open } = connect();
  const [a, b] = await open();
  await Promise.all([a.write(bytes("request")), a.closeWrite()]);
  assert.equal(await text(chunksOf(b)), "request");
  await Promise.all([b.write(bytes("response")), b.closeWrite()]);
  assert.equal(await text(chunksOf(a)), "response");
  assert.deepEqual([await a.closed, client.channelCount, server.channelCount], [undefined, 0, 0]);
});

Deno.test("a stalled reader holds one window and blocks no other channel", async () => {
  const { open } = connect();
  const [writer, stalled] = await open();
  let written = 0;
  const writing = (async () => {
    for (; written < 4 << 20; written += 4096) await writer.write(new Uint8Array(4096));
    await writer.closeWrite();
  })();
  const [a, b] = await open();
  const [other] = await Promise.all([buffer(chunksOf(b)), a.write(new Uint8Array(32 << 20)), a.closeWrite()]);
  assert.deepEqual([other.length, written], [32 << 20, INITIAL_WINDOW_BYTES]);
  assert.equal((await buffer(chunksOf(stalled))).length, 4 << 20);
  await writing;
});

Deno.test("a write waits for credit instead of sending a tiny part", async () => {
  const [writer, reader] = await connect().open();
  await writer.write(new Uint8Array(INITIAL_WINDOW_BYTES - 10));
  const writing = Promise.all([writer.write(new Uint8Array(8192).fill(1)), writer.closeWrite()]);
  const chunks = await Array.fromAsync(chunksOf(reader));
  assert.deepEqual(chunks.filter((chunk) => chunk.includes(1)).map(({ length }) => length), [8192]);
  await writing;
});

Deno.test("a small write overtakes another channel's backlog", async () => {
  const { open } = connect();
  const [[bulk], [keys]] = [await open(), await open()];
  const writes = [bulk.write(new Uint8Array(INITIAL_WINDOW_BYTES)), keys.write(bytes("x"))];
  assert.equal(await Promise.race(writes.map((write, index) => write.then(() => index))), 1);
});

Deno.test("a reset delivers its reason after the data sent before it", async () => {
  const [a, b] = await connect().open();
  await a.write(bytes("partial"));
  a.reset(new StreamError("forbidden", "Access was revoked"));
  await b.closed;
  assert.deepEqual(await b.read(), bytes("partial"));
  await assert.rejects(b.read(), { code: "forbidden", message: "Access was revoked" });
  await assert.rejects(b.write(bytes("x")), { code: "forbidden" });
});

Deno.test("a lost connection never looks like the end of a channel", async () => {
  const { server, open } = connect();
  const [a] = await open();
  server.close();
  await assert.rejects(a.read(), { code: "disconnected" });
});

Deno.test("channels over the limit are rejected until one closes", async () => {
  const { open } = connect(1);
  const [a] = await open();
  await assert.rejects(open(), { code: "limit" });
  await closeStream(a);
  await open();
});

Deno.test("an open that gets no response ends by its signal or by the keepalive", async () => {
  const client = new Multiplexer(streamPair()[0], { role: "client", keepaliveMs: 1 });
  const abort = new AbortController();
  const [cancelled, waiting] = [client.open({}, abort), client.open({})];
  abort.abort(new StreamError("cancelled", "No longer needed"));
  await assert.rejects(cancelled, { code: "cancelled" });
  await assert.rejects(waiting, /stopped responding/);
});

const open = jsonFrame(FrameType.open, 1, {});
const data = (value: number): Frame => ({ type: FrameType.data, channelId: 1, value, payload: new Uint8Array(value) });
const VIOLATIONS: Record<string, Frame[]> = {
  "an unknown frame type": [{ type: 99, channelId: 0, value: 0 }],
  "an oversized frame": [{ type: FrameType.open, channelId: 1, value: 2 ** 31 }],
  "invalid JSON": [{ ...data(3), type: FrameType.open }],
  "a reused channel ID": [open, open],
  "a channel ID of the other role": [{ ...open, channelId: 2 }],
  "data beyond the credit": [open, data(INITIAL_WINDOW_BYTES), data(1)],
  "data after the end": [open, { type: FrameType.end, channelId: 1, value: 0 }, data(1)],
  "a reset without a reason": [open, jsonFrame(FrameType.reset, 1, null)],
};

for (const [violation, frames] of Object.entries(VIOLATIONS)) {
  Deno.test(`${violation} closes the multiplexer`, async () => {
    const [a, b] = streamPair();
    const server = new Multiplexer(b, { role: "server", onChannel: (incoming) => void incoming.accept() });
    await a.write(encodeFrames(frames)).catch(() => {});
    assert.equal((await server.closed).code, "protocol");
  });
}

Deno.test("a peer that sends requests without reading is disconnected", async () => {
  const [a, b] = streamPair();
  const server = new Multiplexer(b, { role: "server" });
  await a.write(encodeFrames(Array(40_000).fill({ type: FrameType.ping, channelId: 0, value: 0 }))).catch(() => {});
  assert.equal((await server.closed).code, "limit");
});

Deno.test("frames decode identically wherever the input is split", () => {
  fc.assert(fc.property(fc.array(fc.jsonValue()), fc.integer({ min: 1, max: 40 }), (requests, chunkBytes) => {
    const frames = requests.map((request, id) => jsonFrame(FrameType.open, id, request));
    const encoded = encodeFrames(frames);
    const decoded: Frame[] = [];
    const decoder = new FrameDecoder((frame) => decoded.push(frame));
    for (let at = 0; at < encoded.length; at += chunkBytes) decoder.push(encoded.subarray(at, at + chunkBytes));
    assert.deepEqual(decoded, frames);
  }));
});

Deno.test("a window grows only while it limits the rate, and only within the shared pool", () => {
  using stack = new DisposableStack();
  let nowMs = 0;
  performance.now = () => nowMs;
  stack.defer(() => Reflect.deleteProperty(performance, "now"));
  const cases = [
    { roundTripMs: 1, msPerWindow: 100, isRelayed: true, expectedGrowth: 0 },
    { roundTripMs: 1, msPerWindow: 15, isRelayed: true, expectedGrowth: INITIAL_WINDOW_BYTES },
    // On a short path that clients share, a larger window would only delay keystrokes.
    { roundTripMs: 1, msPerWindow: 5, isRelayed: false, expectedGrowth: 0 },
    { roundTripMs: 1_000, msPerWindow: 100, isRelayed: false, expectedGrowth: 1 << 20 },
  ];
  for (const { roundTripMs, msPerWindow, isRelayed, expectedGrowth } of cases) {
    const pool = { availableBytes: 1 << 20, roundTripMs, isRelayed };
    const window = new ReceiveWindow(pool);
    let growth = 0;
    for (let round = 0; round < 100; round++) {
      nowMs += msPerWindow;
      growth += window.consume(INITIAL_WINDOW_BYTES) - INITIAL_WINDOW_BYTES;
    }
    window.release();
    assert.deepEqual([growth, pool.availableBytes], [expectedGrowth, 1 << 20]);
  }
});

Deno.test("a window that carries another multiplexer, and so fills every other round trip, grows to 2 MiB", () => {
  using stack = new DisposableStack();
  let nowMs = 0, size = INITIAL_WINDOW_BYTES;
  performance.now = () => nowMs;
  stack.defer(() => Reflect.deleteProperty(performance, "now"));
  const window = new ReceiveWindow({ availableBytes: 32 << 20, roundTripMs: 150 });
  for (let round = 0; round < 10; round++) {
    nowMs += 300;
    size = window.consume(size);
  }
  assert.equal(size, 2 << 20);
});

Deno.test("after remeasure, windows grow on a path that has become longer", async () => {
  using stack = new DisposableStack();
  let nowMs = 0, delayMs = 0;
  performance.now = () => nowMs;
  stack.defer(() => Reflect.deleteProperty(performance, "now"));
  const [a, b] = streamPair();
  let grantedBytes = 0;
  const decoder = new FrameDecoder(({ type, value }) => {
    if (type === FrameType.ping) nowMs += delayMs;
    if (type === FrameType.credit) grantedBytes += value;
  });
  const observed = wrapStream(a, { write: (chunk) => (decoder.push(chunk), a.write(chunk)) });
  const receiver = new Multiplexer(observed, { role: "client" });
  new Multiplexer(b, {
    role: "server",
    onChannel: ({ accept }) => accept().write(new Uint8Array(INITIAL_WINDOW_BYTES)),
  });
  const measureGrowth = async () => {
    for (let round = 0; round < 8; round++) (await receiver.open({})).stream.reset(); // The pings pass.
    const { stream } = await receiver.open({});
    grantedBytes = 0;
    nowMs += 150;
    await new ExactReader(stream).read(INITIAL_WINDOW_BYTES);
    await receiver.flushed();
    return grantedBytes - INITIAL_WINDOW_BYTES;
  };
  assert.equal(await measureGrowth(), 0);
  delayMs = 150;
  receiver.remeasure();
  assert.equal(await measureGrowth(), INITIAL_WINDOW_BYTES);
});
