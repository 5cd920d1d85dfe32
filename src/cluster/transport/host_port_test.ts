import assert from "node:assert/strict";
import { silentLogger, systemClock } from "../../base/mod.ts";
import { Acceptor, eventually, StreamRecorder } from "../../../tests/conformance/transport_suite.ts";
import { looksLikeHttp } from "./protocol_detection.ts";
import { hostPortTransport } from "./host_port.ts";
import type { Resolver } from "./resolver.ts";
import { UNAUTHENTICATED_PER_ADDRESS_MAX } from "./unauthenticated.ts";

const unknown: Resolver = {
  addresses: () => Promise.reject(new Error("NXDOMAIN")),
  services: () => Promise.reject(new Error("NXDOMAIN")),
};

async function open(acceptor = new Acceptor(), { host = "127.0.0.1", resolver = unknown } = {}) {
  const address = host.includes(":") ? `[${host}]:0` : `${host}:0`;
  const transport = hostPortTransport({
    advertiseAddr: address,
    bindAddr: address,
    clock: systemClock,
    log: silentLogger,
    resolver,
  });
  await transport.start(acceptor);
  return transport;
}

const portOf = (address: string) => Number(/:(\d+)$/.exec(address)![1]);

Deno.test("hostPortTransport() tries every address of a name, for streams and for packets", async () => {
  const acceptor = new Acceptor();
  await using far = await open(acceptor);
  // The first address has no listener. Without an IPv6 socket, packets to it fail immediately.
  const resolver: Resolver = { ...unknown, addresses: () => Promise.resolve(["::1", "127.0.0.1"]) };
  await using near = await open(new Acceptor(), { resolver });
  const name = `knot1.internal:${portOf(far.address)}`;
  await eventually("a packet", () => {
    near.sendPacket(name, Uint8Array.of(1));
    return acceptor.packets.length > 0;
  });
  (await near.dial(name, new StreamRecorder())).write(Uint8Array.of(2));
  await eventually("the stream's data", () => acceptor.recorders[0]?.bytes === 1);
});

Deno.test("hostPortTransport() sends packets to the address that accepted a stream", async () => {
  const acceptor = new Acceptor();
  await using far = await open(acceptor); // IPv4 only.
  const resolver: Resolver = { ...unknown, addresses: () => Promise.resolve(["::1", "127.0.0.1"]) };
  const near = await open(new Acceptor(), { host: "::", resolver }).catch(() => undefined);
  if (!near) return; // This machine has no IPv6 loopback.
  await using _near = near;
  const name = `knot1.internal:${portOf(far.address)}`;
  await near.dial(name, new StreamRecorder());
  near.sendPacket(name, Uint8Array.of(1));
  await eventually("the packet", () => acceptor.packets.length > 0);
});

Deno.test("hostPortTransport() neither sends nor accepts datagrams over 1,200 bytes", async () => {
  const acceptor = new Acceptor();
  await using near = await open(acceptor);
  const raw = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 0 });
  const rawAddress = `127.0.0.1:${(raw.addr as Deno.NetAddr).port}`;
  for (const length of [1_201, 9_000, 1_200, 1, 2]) near.sendPacket(rawAddress, new Uint8Array(length));
  const received = [await raw.receive(), await raw.receive(), await raw.receive()];
  assert.deepEqual(received.map(([payload]) => payload.length), [1_200, 1, 2]);
  const to: Deno.NetAddr = { transport: "udp", hostname: "127.0.0.1", port: portOf(near.address) };
  for (const length of [1_201, 9_000, 0, 7]) await raw.send(new Uint8Array(length), to);
  await eventually("the small one", () => acceptor.packets.length > 0);
  assert.deepEqual(acceptor.packets, [{ from: rawAddress, payload: new Uint8Array(7) }]);
  raw.close();
});

Deno.test("hostPortTransport() finds peers by SRV records", async () => {
  const acceptor = new Acceptor();
  await using far = await open(acceptor);
  const record = { target: "127.0.0.1", port: portOf(far.address), priority: 1, weight: 1 };
  const resolver: Resolver = { ...unknown, services: () => Promise.resolve([record]) };
  await using near = await open(new Acceptor(), { resolver });
  near.sendPacket("srv+_knot._tcp.internal", Uint8Array.of(1));
  await near.dial("srv+_knot._tcp.internal", new StreamRecorder());
  await eventually("both", () => acceptor.streams.length === 1 && acceptor.packets.length === 1);
});

Deno.test("hostPortTransport() reports an unresolvable name and a URL address", async () => {
  await using near = await open();
  const nowhere = near.dial("nowhere.internal:3100", new StreamRecorder());
  await assert.rejects(nowhere, {
    message: 'Cannot connect to "nowhere.internal:3100": the name "nowhere.internal" cannot be resolved',
    reason: "unresolved",
  });
  const url = near.dial("wss://knot1.internal/", new StreamRecorder());
  await assert.rejects(url, { message: /"wss:.*not host:port/, reason: "bad_address" });
});

Deno.test("hostPortTransport() serves IPv6", async () => {
  const acceptor = new Acceptor({ echo: true });
  const far = await open(acceptor, { host: "::1" }).catch(() => undefined);
  if (!far) return; // This machine has no IPv6 loopback.
  await using _far = far;
  await using near = await open(new Acceptor(), { host: "::1" });
  assert.match(far.address, /^\[::1\]:\d+$/);
  near.sendPacket(far.address, Uint8Array.of(1));
  const received = new StreamRecorder();
  (await near.dial(far.address, received)).write(Uint8Array.of(2));
  await eventually("both", () => received.bytes === 1 && acceptor.packets.length === 1);
  assert.equal(acceptor.packets[0].from, near.address);
});

Deno.test("hostPortTransport() closes the stream of a peer that does not read, at 32 MiB", async () => {
  await using near = await open();
  const mute = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const received = new StreamRecorder();
  const stream = await near.dial(`127.0.0.1:${(mute.addr as Deno.NetAddr).port}`, received);
  const conn = await mute.accept();
  for (let i = 0; i < 64 && received.closeReasons.length === 0; i++) {
    stream.write(new Uint8Array(2 ** 20));
    assert.ok(stream.bufferedBytes <= 32 * 2 ** 20);
    await Promise.resolve();
  }
  assert.match(received.closeReasons[0], /reads too slowly: more than 32 MiB/);
  assert.equal(stream.bufferedBytes, 0);
  conn.close();
  mute.close();
});

Deno.test("hostPortTransport() accepts at most 64 unauthenticated connections per address", async () => {
  const acceptor = new Acceptor({ prove: false });
  await using far = await open(acceptor);
  const conns: Deno.TcpConn[] = [];
  for (let i = 0; i <= UNAUTHENTICATED_PER_ADDRESS_MAX; i++) {
    conns.push(await Deno.connect({ hostname: "127.0.0.1", port: portOf(far.address) }));
  }
  const refused = await conns.at(-1)!.read(new Uint8Array(1)).catch(() => null);
  assert.equal(refused, null);
  assert.equal(acceptor.streams.length, UNAUTHENTICATED_PER_ADDRESS_MAX);
  acceptor.streams[0].markAuthenticated();
  conns.push(await Deno.connect({ hostname: "127.0.0.1", port: portOf(far.address) }));
  await eventually("one more", () => acceptor.streams.length === UNAUTHENTICATED_PER_ADDRESS_MAX + 1);
  for (const conn of conns) conn.close();
});

Deno.test("hostPortTransport() delivers an HTTP client's bytes so that they can be recognized", async () => {
  const acceptor = new Acceptor({ prove: false });
  await using far = await open(acceptor);
  const request = fetch(`http://${far.address}/cluster`).catch(() => undefined);
  await eventually("the request", () => acceptor.recorders[0]?.bytes > 0);
  assert.ok(looksLikeHttp(acceptor.recorders[0].joined));
  acceptor.streams[0].close();
  await request;
});

Deno.test("hostPortTransport() cancels pending dials on disposal", async () => {
  const resolver: Resolver = { ...unknown, addresses: () => new Promise(() => {}) };
  const near = await open(new Acceptor(), { resolver });
  const dial = assert.rejects(near.dial("knot1.internal:3100", new StreamRecorder()), { reason: "stopped" });
  await near[Symbol.asyncDispose]();
  await dial;
});

Deno.test("hostPortTransport() names an address that is in use", async () => {
  await using first = await open();
  const second = hostPortTransport({
    advertiseAddr: first.address,
    bindAddr: first.address,
    clock: systemClock,
    log: silentLogger,
  });
  await assert.rejects(second.start(new Acceptor()), {
    message: new RegExp(`"${first.address}": the port is already in use`),
  });
  await second[Symbol.asyncDispose]();
});
