import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { buffer } from "node:stream/consumers";
import {
  type ByteStream,
  chunksOf,
  closeStream,
  fromConn,
  Multiplexer,
  pipe,
  StreamError,
  streamPair,
  toDuplex,
} from "./mod.ts";
import { fromDuplex } from "../../tests/fakes/from_duplex.ts";

async function channelPair(): Promise<ByteStream[]> {
  const [a, b] = streamPair();
  const accepted = Promise.withResolvers<ByteStream>();
  new Multiplexer(b, { role: "server", onChannel: (incoming) => accepted.resolve(incoming.accept()) });
  return [(await new Multiplexer(a, { role: "client" }).open({})).stream, await accepted.promise];
}

const PAIRS: Record<string, () => ByteStream[] | Promise<ByteStream[]>> = {
  memory: streamPair,
  channel: channelPair,
  duplex: () => streamPair().map((stream) => fromDuplex(toDuplex(stream))),
  async tcp() {
    using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    return (await Promise.all([Deno.connect({ port: listener.addr.port }), listener.accept()])).map(fromConn);
  },
  async pipe() {
    const [[a, b], [c, d]] = [await channelPair(), await channelPair()];
    void pipe(b, c);
    return [a, d];
  },
};

for (const [name, createPair] of Object.entries(PAIRS)) {
  Deno.test(`${name}: each direction ends independently`, async () => {
    const [a, b] = await createPair();
    for (const [from, to] of [[a, b], [b, a]]) {
      const sent = randomBytes(700_000);
      const [received] = await Promise.all([buffer(chunksOf(to)), from.write(sent), from.closeWrite()]);
      assert.ok(sent.equals(received));
    }
    assert.deepEqual(await Promise.all([a.closed, b.closed]), [undefined, undefined]);
  });

  Deno.test(`${name}: a reset rejects the pending read and later writes`, async () => {
    const [a, b] = await createPair();
    const reading = a.read();
    a.reset(new StreamError("forbidden", "Access was revoked"));
    await assert.rejects(reading, { code: "forbidden" });
    await assert.rejects(a.write(Uint8Array.of(1)), { code: "forbidden" });
    b.reset();
  });
}

Deno.test("a pipe delivers all data of an orderly close to a slow reader", async () => {
  const [a, b] = await PAIRS.pipe();
  await Promise.all([a.write(new Uint8Array(400_000)), closeStream(a)]);
  assert.equal((await buffer(chunksOf(b))).length, 400_000);
});

Deno.test("a pipe forwards a reset without waiting for a stalled reader", async () => {
  const [a, b] = await PAIRS.pipe();
  await a.write(new Uint8Array(400_000));
  a.reset(new StreamError("forbidden", "Access was revoked"));
  assert.equal((await b.closed)?.code, "forbidden");
});
