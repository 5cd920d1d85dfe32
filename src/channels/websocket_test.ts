import assert from "node:assert/strict";
import { type ByteStream, chunksOf, closeStream, fromWebSocket, pipe, streamPair } from "./mod.ts";

async function connectedPair() {
  const accepted = Promise.withResolvers<ByteStream>();
  const listener = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    const { socket, response } = Deno.upgradeWebSocket(request);
    accepted.resolve(fromWebSocket(socket));
    return response;
  });
  const client = fromWebSocket(new WebSocket(`ws://127.0.0.1:${listener.addr.port}`));
  return { client, server: await accepted.promise, [Symbol.asyncDispose]: () => listener.shutdown() };
}

Deno.test("closing a WebSocket ends a pipe in order, after all its messages", async () => {
  await using pair = await connectedPair();
  const [near, far] = streamPair();
  const piped = pipe(pair.server, near);
  for (const byte of [1, 2]) await pair.client.write(Uint8Array.of(byte));
  await closeStream(pair.client);
  assert.equal(await piped, undefined);
  assert.deepEqual(await Array.fromAsync(chunksOf(far)), [Uint8Array.of(1), Uint8Array.of(2)]);
});

Deno.test("a reset reaches the WebSocket's peer with as much of its message as fits", async () => {
  await using pair = await connectedPair();
  pair.server.reset("ü".repeat(100));
  await assert.rejects(pair.client.read(), { message: "ü".repeat(61) });
});

Deno.test("a WebSocket whose messages go unread is reset", async () => {
  await using pair = await connectedPair();
  const chunk = new Uint8Array(1024 * 1024);
  for (let count = 0; count < 48; count++) await pair.client.write(chunk);
  assert.equal((await pair.server.closed)?.code, "limit");
  pair.client.reset();
});
