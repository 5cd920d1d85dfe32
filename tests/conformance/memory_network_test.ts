import assert from "node:assert/strict";
import { seededRandom } from "../../src/base/mod.ts";
import { VirtualClock } from "../fakes/virtual_clock.ts";
import { type DeliveryHook, MemoryNetwork } from "../fakes/memory_network/network.ts";
import { type Address, DialError, type Stream, type Transport } from "../../src/cluster/transport/transport.ts";

const A = "10.0.0.1:3100";
const B = "10.0.0.2:3100";

/** A node that records every event with its time. */
class Node {
  readonly received: string[] = [];
  readonly streams: Stream[] = [];

  private constructor(readonly transport: Transport, readonly clock: VirtualClock) {}

  static async at(address: Address, network: MemoryNetwork, clock: VirtualClock): Promise<Node> {
    const node = new Node(network.transport(address), clock);
    await node.transport.start({
      packet: (from, payload) => node.#note(`packet ${payload[0]} from ${from}`),
      accepted: (stream) => {
        stream.markAuthenticated();
        node.streams.push(stream);
        return node.handlers();
      },
    });
    return node;
  }

  handlers() {
    return {
      data: (chunk: Uint8Array) => this.#note(`data ${chunk.join(" ")}`),
      closed: (reason: string) => this.#note(reason),
    };
  }

  #note(what: string) {
    this.received.push(`${this.clock.monotonicMs()}: ${what}`);
  }

  /** Returns the events since the last call, without their times. */
  take(): string[] {
    return this.received.splice(0).map((line) => line.replace(/^[^:]*: /, ""));
  }
}

async function twoNodes(delivery?: DeliveryHook) {
  const clock = new VirtualClock(0);
  const network = new MemoryNetwork({ clock, random: seededRandom(7) });
  const a = await Node.at(A, network, clock);
  const b = await Node.at(B, network, clock);
  async function dial(): Promise<Stream> {
    const dialled = a.transport.dial(B, a.handlers());
    clock.advance(10);
    return await dialled;
  }
  const stream = await dial();
  if (delivery) network.delivery = delivery;
  return { clock, network, a, b, stream, dial };
}

Deno.test("MemoryNetwork delivers one copy of a packet per delay, and drops a packet without any", async () => {
  const { clock, network, a, b } = await twoNodes();
  network.delivery = (_from, _to, _channel, bytes) => ({ delaysMs: bytes === 1 ? [] : [5, 2] });
  a.transport.sendPacket(B, new Uint8Array([1]));
  a.transport.sendPacket(B, new Uint8Array([2, 2]));
  clock.advance(1);
  assert.deepEqual(b.take(), []);
  clock.advance(1);
  assert.equal(b.received.length, 1);
  clock.advance(3);
  assert.deepEqual(b.take(), [`packet 2 from ${A}`, `packet 2 from ${A}`]);
});

Deno.test("MemoryNetwork reorders packets, but keeps streams ordered despite loss and delay", async () => {
  const deliveries = [[50], [], [1], [1]];
  const { clock, a, b, stream } = await twoNodes(() => ({ delaysMs: deliveries.shift() ?? [1] }));
  for (const byte of [1, 2, 3]) stream.write(new Uint8Array([byte]));
  clock.advance(49);
  assert.deepEqual(b.take(), []);
  clock.advance(1);
  assert.deepEqual(b.take(), ["data 1"]);
  clock.advance(149);
  assert.deepEqual(b.take(), [], "a lost segment waits for its retransmission, and those behind it wait too");
  clock.advance(50);
  assert.deepEqual(b.take(), ["data 2", "data 3"]);
  deliveries.push([9], [1]);
  a.transport.sendPacket(B, new Uint8Array([1]));
  a.transport.sendPacket(B, new Uint8Array([2]));
  clock.advance(20);
  assert.deepEqual(b.take(), [`packet 2 from ${A}`, `packet 1 from ${A}`]);
});

Deno.test("MemoryNetwork stalls streams during a partition and resumes them afterwards", async () => {
  const { clock, network, a, b, stream } = await twoNodes();
  network.partition([A], [B]);
  stream.write(new Uint8Array([1]));
  stream.write(new Uint8Array([2]));
  a.transport.sendPacket(B, new Uint8Array([9]));
  clock.advance(60_000);
  assert.deepEqual([...a.take(), ...b.take()], []);
  assert.equal(stream.bufferedBytes, 2);
  network.heal();
  clock.advance(6_000);
  assert.deepEqual(b.take(), ["data 1", "data 2"]);
  assert.equal(stream.bufferedBytes, 0);
});

Deno.test("MemoryNetwork supports one-way partitions", async () => {
  const { clock, network, a, b } = await twoNodes();
  network.sever(A, B, { oneWay: true });
  a.transport.sendPacket(B, new Uint8Array([1]));
  b.transport.sendPacket(A, new Uint8Array([2]));
  clock.advance(10);
  assert.deepEqual(b.take(), []);
  assert.deepEqual(a.take(), [`packet 2 from ${B}`]);
});

Deno.test("MemoryNetwork closes the streams of a killed process, and refuses dials to it", async () => {
  const { clock, network, a, b } = await twoNodes();
  network.crash(B, "process");
  clock.advance(10);
  assert.deepEqual(a.take(), ["closed by the peer"]);
  const refused = assert.rejects(a.transport.dial(B, a.handlers()), { name: "DialError", message: /refused/ });
  clock.advance(10);
  await refused;
  assert.deepEqual(b.take(), [], "a dead process receives nothing");
});

Deno.test("MemoryNetwork stalls streams to a dead machine, and resets them when it returns", async () => {
  const { clock, network, a, b, stream } = await twoNodes();
  network.crash(B, "machine");
  stream.write(new Uint8Array([1]));
  const timedOut = assert.rejects(a.transport.dial(B, a.handlers()), { name: "DialError", message: /within 10 s/ });
  clock.advance(30_000);
  await timedOut;
  assert.deepEqual([...a.take(), ...b.take()], []);
  const restarted = await Node.at(B, network, clock);
  clock.advance(10_000);
  assert.deepEqual(a.take(), ["connection reset by the peer"]);
  assert.deepEqual([...b.take(), ...restarted.take()], []);
});

Deno.test("MemoryNetwork completes a dial if the partition heals in time", async () => {
  const { clock, network, a, b } = await twoNodes();
  network.partition([A], [B]);
  const dialled = a.transport.dial(B, a.handlers());
  clock.advance(3_000);
  network.heal();
  clock.advance(4_000);
  const stream = await dialled;
  stream.write(new Uint8Array([5]));
  clock.advance(10);
  assert.deepEqual(b.take(), ["data 5"]);
});

Deno.test("MemoryNetwork closes the half-open side of a dial that timed out", async () => {
  const { clock, network, a, b } = await twoNodes();
  network.sever(B, A, { oneWay: true });
  const failed = assert.rejects(a.transport.dial(B, a.handlers()), DialError);
  clock.advance(11_000);
  await failed;
  assert.equal(b.streams.length, 2);
  assert.deepEqual(b.take(), ["closed by the peer"]);
});

Deno.test("MemoryNetwork counts bytes by node and channel", async () => {
  const { clock, network, a, stream } = await twoNodes();
  stream.write(new Uint8Array(100));
  a.transport.sendPacket(B, new Uint8Array(30));
  clock.advance(10);
  assert.equal(network.traffic(A).packet.sentBytes, 30);
  assert.equal(network.traffic(B).packet.receivedBytes, 30);
  assert.equal(network.traffic(A).stream.sentBytes, 100);
  assert.equal(network.traffic(B).stream.receivedBytes, 100);
  assert.equal(network.traffic(B).packet.sentBytes, 0);
});

Deno.test("MemoryNetwork is deterministic for a seed", async () => {
  async function run(): Promise<string[]> {
    const random = seededRandom(3);
    const delivery: DeliveryHook = () => ({ delaysMs: random.float() < 0.3 ? [] : [1 + random.below(40)] });
    const { clock, a, b, stream } = await twoNodes(delivery);
    for (let i = 0; i < 40; i++) {
      stream.write(new Uint8Array([i]));
      a.transport.sendPacket(B, new Uint8Array([i]));
    }
    clock.advance(100_000);
    return b.received;
  }
  const first = await run();
  assert.ok(first.length > 60);
  assert.deepEqual(first, await run());
});

Deno.test("MemoryNetwork closes a stream with 32 MiB queued for an unreachable peer", async () => {
  const { clock, network, a, stream } = await twoNodes();
  network.partition([A], [B]);
  for (let i = 0; i < 33; i++) stream.write(new Uint8Array(2 ** 20));
  clock.advance(10);
  assert.equal(a.received.length, 1);
  assert.match(a.received[0], /reads too slowly: more than 32 MiB/);
});
