import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { VirtualClock } from "../../../tests/simulation/virtual_clock.ts";
import { silentLogger as log } from "../../base/mod.ts";
import {
  type ByteStream,
  chunksOf,
  ExactReader,
  type IncomingChannel,
  streamPair,
  wrapStream,
  writeAll,
} from "../../channels/mod.ts";
import type { Peer } from "../wire/mod.ts";
import { BULK_LANES, type LinkSupervisor, ResumableLink } from "./resumable_link.ts";

function echo(incoming: IncomingChannel): Promise<void> {
  const stream = incoming.accept();
  return writeAll(stream, chunksOf(stream));
}

/** Creates both ends of a link. A connection that loses data during an outage never recovers. */
async function linkFixture() {
  const clock = new VirtualClock();
  const network = { isDown: false, connections: [] as ByteStream[] };
  const connect = () =>
    streamPair().map((end) => {
      let isBroken = false;
      network.connections.push(end);
      return wrapStream(end, {
        write: (chunk) => {
          isBroken ||= network.isDown;
          return isBroken ? Promise.resolve() : end.write(chunk);
        },
      });
    });
  const supervisor: LinkSupervisor = {
    hasRestarted: () => false,
    onResume: () => {},
    dialLane: (_link, lane) =>
      network.isDown
        ? Promise.reject(new Error("No route"))
        : Promise.resolve(connect().forEach((end, index) => links[index].attach(end, { lane, path: "direct" }))),
  };
  const common = { id: "1", peer: { nodeId: "peer" } as Peer, path: "direct", supervisor, clock, log } as const;
  const links = connect().map((end, index) =>
    new ResumableLink(end, { ...common, multiplexer: { role: index === 0 ? "client" : "server", onChannel: echo } })
  );
  const advance = async (seconds: number) => {
    for (let elapsed = 0; elapsed < seconds; elapsed++) await setImmediate().then(() => clock.run(1_000));
    await setImmediate();
  };
  const { stream } = await links[0].open({});
  return { link: links[0], stream, network, advance };
}

async function assertEchoes(stream: ByteStream, bytes: number): Promise<void> {
  const sent = randomBytes(bytes);
  const [received] = await Promise.all([new ExactReader(stream).read(bytes), stream.write(sent)]);
  assert.ok(sent.equals(received));
}

Deno.test("a link connects its bulk lanes only once it carries bulk data", async () => {
  const { link, stream, advance } = await linkFixture();
  await assertEchoes(stream, 100);
  await advance(60);
  assert.equal(link.connectionCount, 1);
  await assertEchoes(stream, 1 << 20);
  await advance(60);
  assert.equal(link.connectionCount, 1 + BULK_LANES);
});

Deno.test("during an outage of two minutes a bulk stream pauses, and a new request fails", async () => {
  const { link, stream, network, advance } = await linkFixture();
  await assertEchoes(stream, 1 << 20);
  network.isDown = true;
  const echo = assertEchoes(stream, 1 << 20);
  const request = assert.rejects(link.open({}), { code: "unreachable" });
  link.onPeerDead();
  await Promise.all([advance(5), request]);
  await advance(115);
  assert.equal(link.isPaused, true);
  network.isDown = false;
  await Promise.all([advance(2), echo]);
  assert.equal(link.isPaused, false);
});

Deno.test("a longer outage closes a link's channels", async () => {
  const { stream, network, advance } = await linkFixture();
  network.isDown = true;
  await advance(140);
  await assert.rejects(stream.read(), { code: "disconnected", message: /two minutes/ });
});

Deno.test("a link replaces connections that were reset, but ends if the peer is also declared dead", async () => {
  const { link, stream, network, advance } = await linkFixture();
  network.connections.forEach((end) => end.reset());
  await Promise.all([advance(2), assertEchoes(stream, 100)]);
  network.connections.forEach((end) => end.reset());
  await advance(0);
  link.onPeerDead();
  await assert.rejects(stream.read(), { code: "disconnected", message: /is down/ });
});
