import assert from "node:assert/strict";
import fc from "fast-check";
import { HELLO_BYTES, HELLO_RESPONSE_BYTES } from "./handshake.ts";
import {
  bytes,
  connectedPair,
  type Flight,
  Net,
  rejectionOf,
} from "../../../tests/support/in_process/packets_fixture.ts";
import { PACKET_OVERHEAD_BYTES } from "./packets.ts";
import { REPLAY_WINDOW_PACKETS } from "./replay_window.ts";

/** Records all packets between two servers, starting with the first hello. */
function conversation() {
  const net = new Net();
  const [a, b] = [net.add("a:1"), net.add("b:1")];
  for (let i = 0; i < 20; i++) {
    a.send(b, `number ${i}`);
    if (i % 3 === 0) b.send(a, `ack ${i}`);
    net.settle();
  }
  assert.deepEqual([a.received.length, b.received.length], [7, 20]);
  return { net, a, b, recorded: net.recorded.splice(0) };
}

Deno.test("replayed packets have no effect in any order", () => {
  const { net, a, b, recorded } = conversation();
  for (let round = 0; round < 500; round++) {
    const { to, datagram } = recorded[net.random.below(recorded.length)];
    net.nowMs += net.random.below(100);
    net.servers.get(to)!.take(`attacker:${round % 5}`, datagram);
    if (round % 10 === 0) net.settle();
  }
  net.settle();
  assert.deepEqual([a.received.length, b.received.length], [7, 20]);
  const before = net.recorded.length;
  a.send(b, "still here");
  net.settle();
  assert.equal(b.received.at(-1), "still here");
  assert.equal(net.recorded.length, before + 1, "on the same session");
});

Deno.test("a replayed hello gets the cached response", () => {
  const { b, recorded } = conversation();
  const { datagram: hello } = recorded.find(({ datagram }) => datagram.length === HELLO_BYTES)!;
  const responses = Array.from({ length: 100 }, (_, at) => b.sessions.open(`x:${at}`, hello).datagrams[0]);
  for (const response of responses) assert.deepEqual(response, responses[0]);
});

Deno.test("packets captured before a restart cannot be replayed after it", () => {
  const { net, b, recorded } = conversation();
  b.start();
  b.received.length = 0;
  net.servers.delete("a:1");
  const all: Flight[] = [...recorded];
  for (let round = 0; round < 3; round++) {
    for (const { datagram } of all) b.take("attacker:1", datagram);
    all.push(...net.recorded.splice(0));
    net.nowMs += 15_000;
  }
  assert.deepEqual(b.received, []);
});

Deno.test("a packet for one server is rejected by another", () => {
  const { net, a, b } = connectedPair();
  const c = net.add("c:1");
  a.send(c, "hello");
  net.settle();
  const [forB] = a.seal(b, "ack 5");
  const [forC] = a.seal(c, "ack 5");
  assert.equal(rejectionOf(c.take("a:1", forB)), "lost");
  const renamed = forB.slice();
  renamed.set(forC.subarray(6, 10), 6); // Readdressed to c.
  assert.equal(rejectionOf(c.take("a:1", renamed)), "forged");
  assert.equal(rejectionOf(b.take("a:1", forB)), "payload");
});

Deno.test("reordered packets are accepted only within the replay window", () => {
  const { a, b } = connectedPair();
  const packets = Array.from({ length: REPLAY_WINDOW_PACKETS + 1 }, () => a.seal(b, "x")[0]);
  assert.equal(rejectionOf(b.take("a:1", packets.at(-1)!)), "payload");
  assert.equal(rejectionOf(b.take("a:1", packets[0])), "replayed");
  for (const packet of packets.slice(1, -1).reverse()) assert.equal(rejectionOf(b.take("a:1", packet)), "payload");
  for (const packet of packets) assert.equal(rejectionOf(b.take("a:1", packet)), "replayed");
});

Deno.test("no reply is longer than the packet that caused it", () => {
  const { net, a, b } = connectedPair();
  assert.ok(HELLO_RESPONSE_BYTES < HELLO_BYTES);
  b.start();
  for (let length = 1; length < 200; length++) {
    net.nowMs += 1_000;
    const [packet] = a.sessions.seal(b.nodeId, new Uint8Array(length))!;
    for (const reply of b.take("a:1", packet).datagrams) assert.ok(reply.length < packet.length);
  }
});

Deno.test("replies to a flood are limited per address and globally, and handshakes still succeed", () => {
  const { net, a, b } = connectedPair();
  b.start();
  const [packet] = a.seal(b, "x".repeat(200));
  const replies = (from: (i: number) => string, count: number) => {
    let sum = 0;
    for (let i = 0; i < count; i++) sum += b.sessions.open(from(i), packet).datagrams.length;
    return sum;
  };
  assert.ok(replies(() => "victim:1", 1000) <= 4);
  assert.ok(replies((i) => `victim${i}:1`, 3000) <= 400);
  net.nowMs += 1000;
  assert.ok(replies((i) => `victim${i}:2`, 3000) <= 200);
  b.send(a, "still able to join");
  net.settle();
  assert.equal(a.received.at(-1), "still able to join");
});

Deno.test("forged hellos, responses and lost notices evict no session", () => {
  const { net, a, b, recorded } = conversation();
  const forged = (datagram: Uint8Array) => {
    const copy = datagram.slice();
    copy[6 + net.random.below(copy.length - 6)] ^= 1 + net.random.below(255);
    return copy;
  };
  for (let i = 0; i < 2_000; i++) {
    const { to, datagram } = recorded[i % recorded.length];
    net.servers.get(to)!.take(`x:${i}`, forged(datagram));
  }
  net.inFlight.length = 0;
  const [packet] = a.seal(b, "x");
  assert.equal(packet.length, PACKET_OVERHEAD_BYTES + 1);
  assert.equal(rejectionOf(b.take("a:1", packet)), "payload");
});

Deno.test("a forged response does not abort a pending handshake", () => {
  const net = new Net();
  const [a, b] = [net.add("a:1"), net.add("b:1")];
  a.send(b, "ping");
  net.deliverOne();
  const [{ datagram: response }] = net.inFlight;
  for (let at = 10; at < response.length; at++) {
    const forged = response.slice();
    forged[at] ^= 1;
    assert.equal(rejectionOf(a.take("b:1", forged)), "forged", `byte ${at}`);
  }
  net.settle();
  assert.deepEqual(b.received, ["ping"]);
});

Deno.test("a leaked cluster key or key pair does not decrypt captured traffic", () => {
  const { net, a, b, recorded } = conversation();
  const attacker = new Net(9).add("b:1");
  Object.assign(attacker, { nodeId: b.nodeId, keys: b.keys, net });
  attacker.start(); // The attacker has b's key pair and the cluster key.
  for (const { to, datagram } of recorded) if (to === b.address) attacker.take(a.address, datagram);
  assert.deepEqual(attacker.received, []);
});

Deno.test("foreign packets are rejected with a specific reason", () => {
  const { a, b } = connectedPair();
  const [good] = a.seal(b, "good");
  const changed = (at: number, value: number) => {
    const copy = good.slice();
    copy[at] = value;
    return copy;
  };
  const newer = changed(3, 7);
  newer[4] = 9;
  const otherProtocol = b.sessions.open("a:1", newer);
  assert.ok(otherProtocol.kind === "rejected" && otherProtocol.reason === "other_protocol");
  assert.match(otherProtocol.detail!, /protocol 7 to 9, this server 2 to 5/);
  assert.equal(
    rejectionOf(b.sessions.open("a:1", changed(4, 5))),
    "forged",
    "a compatible but modified version range fails authentication",
  );
  assert.equal(rejectionOf(b.sessions.open("a:1", changed(5, 99))), "other_protocol");
  assert.equal(rejectionOf(b.sessions.open("a:1", new Uint8Array())), "garbage");
  assert.equal(rejectionOf(b.sessions.open("a:1", bytes("GET / HTTP/1.1\r\n\r\n".repeat(9)))), "garbage");
  assert.equal(rejectionOf(b.sessions.open("a:1", good)), "payload");
});

Deno.test("a server detects its own hello", () => {
  const net = new Net();
  const a = net.add("a:1");
  assert.equal(rejectionOf(a.take("a:1", a.seal(a, "me")[0])), "own");
});

Deno.test("any bit flip invalidates an encrypted packet", () => {
  const { a, b } = connectedPair();
  const [sealed] = a.seal(b, "ping");
  for (let bit = 0; bit < sealed.length * 8; bit++) {
    const changed = sealed.slice();
    changed[bit >> 3] ^= 1 << (bit & 7);
    assert.notEqual(rejectionOf(b.sessions.open("a:1", changed)), "payload", `bit ${bit}`);
  }
  assert.equal(rejectionOf(b.sessions.open("a:1", sealed)), "payload");
});

Deno.test("open() never throws on arbitrary input", () => {
  const { b, recorded } = conversation();
  const good = recorded.map(({ datagram }) => datagram);
  const bits = fc.array(fc.tuple(fc.nat(5000), fc.nat(7)), { maxLength: 4 });
  fc.assert(fc.property(fc.constantFrom(...good), bits, fc.nat(1300), (packet, flips, length) => {
    const changed = packet.slice(0, length);
    for (const [at, bit] of flips) if (changed.length > 0) changed[at % changed.length] ^= 1 << bit;
    b.sessions.open("x:1", changed);
  }));
  fc.assert(fc.property(fc.uint8Array({ maxLength: 1500 }), (random) => {
    assert.equal(rejectionOf(b.sessions.open("x:1", random)), "garbage");
  }));
});
