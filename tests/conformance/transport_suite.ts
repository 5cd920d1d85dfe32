import assert from "node:assert/strict";
import { type Clock, type Logger, silentLogger, systemClock } from "../../src/base/mod.ts";
import {
  type Address,
  AUTH_TIMEOUT_MS,
  DialError,
  type Stream,
  type StreamHandlers,
  type Transport,
  type TransportHandlers,
} from "../../src/cluster/transport/mod.ts";

/** A started endpoint under test. */
export interface End extends AsyncDisposable {
  readonly transport: Transport;
  /** The address at which other endpoints reach it. */
  readonly address: Address;
}

/** A factory for the transports of one test. */
export interface TransportWorld extends AsyncDisposable {
  open(handlers: TransportHandlers, options: { readonly clock: Clock; readonly log: Logger }): Promise<End>;
  /** An address on which nothing listens. */
  deadAddress(): Address;
}

/** A generous timeout for busy machines. A passing test never waits for it. */
const TIMEOUT_MS = 8_000;
const MEBIBYTE = 2 ** 20;

/**
 * Polls until `condition` holds.
 *
 * @throws on timeout, naming `what`
 */
export async function eventually(what: string, condition: () => boolean): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (!condition()) {
    if (performance.now() > deadline) throw new Error(`Still waiting for: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
}

/** Stream handlers that record all events. */
export class StreamRecorder implements StreamHandlers {
  readonly chunks: Uint8Array[] = [];
  readonly closeReasons: string[] = [];
  bytes = 0;
  dataAfterEnd = false;

  data(chunk: Uint8Array): void {
    this.dataAfterEnd ||= this.closeReasons.length > 0;
    this.chunks.push(chunk);
    this.bytes += chunk.length;
  }

  closed(reason: string): void {
    this.closeReasons.push(reason);
  }

  get joined(): Uint8Array {
    const joined = new Uint8Array(this.bytes);
    let at = 0;
    for (const chunk of this.chunks) {
      joined.set(chunk, at);
      at += chunk.length;
    }
    return joined;
  }
}

/** Transport handlers that accept every stream, and echo its data if `echo` is set. */
export class Acceptor implements TransportHandlers {
  readonly streams: Stream[] = [];
  readonly recorders: StreamRecorder[] = [];
  readonly packets: Array<{ from: Address; payload: Uint8Array }> = [];
  readonly #echo: boolean;
  readonly #prove: boolean;

  constructor({ echo = false, prove = true } = {}) {
    this.#echo = echo;
    this.#prove = prove;
  }

  packet(from: Address, payload: Uint8Array): void {
    this.packets.push({ from, payload });
  }

  accepted(stream: Stream): StreamHandlers {
    const received = new StreamRecorder();
    this.streams.push(stream);
    this.recorders.push(received);
    if (this.#prove) stream.markAuthenticated();
    const data = (chunk: Uint8Array) => {
      received.data(chunk);
      if (this.#echo) stream.write(chunk);
    };
    return { data, closed: (reason) => received.closed(reason) };
  }
}

function pattern(length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, index) => (index * 31 + (index >> 8)) & 0xff);
}

/** Registers the tests that every transport must pass. */
export function testTransport(name: string, createWorld: () => Promise<TransportWorld> | TransportWorld): void {
  const options = { clock: systemClock, log: silentLogger };

  function test(behaviour: string, body: (world: TransportWorld) => Promise<void>) {
    Deno.test(`${name} ${behaviour}`, async () => {
      await using world = await createWorld();
      await body(world);
    });
  }

  test("carries bytes in both directions", async (world) => {
    await using far = await world.open(new Acceptor({ echo: true }), options);
    await using near = await world.open(new Acceptor(), options);
    const received = new StreamRecorder();
    const stream = await near.transport.dial(far.address, received);
    stream.write(new TextEncoder().encode("hello"));
    await eventually("the echo", () => received.bytes === 5);
    assert.equal(new TextDecoder().decode(received.joined), "hello");
    assert.equal(stream.bufferedBytes, 0);
  });

  test("keeps many small concurrent writes ordered in both directions", async (world) => {
    const acceptor = new Acceptor();
    await using far = await world.open(acceptor, options);
    await using near = await world.open(new Acceptor(), options);
    const received = new StreamRecorder();
    const stream = await near.transport.dial(far.address, received);
    await eventually("the accepted stream", () => acceptor.streams.length === 1);
    assert.match(acceptor.streams[0].remote, /^[^/]+:\d+$/);
    assert.match(stream.remote, /^[^/]+:\d+$/);
    const sent = pattern(4_000);
    for (let i = 0; i < sent.length; i++) {
      stream.write(sent.slice(i, i + 1));
      acceptor.streams[0].write(sent.slice(i, i + 1));
      if (i % 500 === 0) await Promise.resolve();
    }
    await eventually("all bytes", () => received.bytes === sent.length && acceptor.recorders[0].bytes === sent.length);
    assert.deepEqual(received.joined, sent);
    assert.deepEqual(acceptor.recorders[0].joined, sent);
  });

  test("delivers a 5 MiB chunk, and data written just before close", async (world) => {
    const acceptor = new Acceptor();
    await using far = await world.open(acceptor, options);
    await using near = await world.open(new Acceptor(), options);
    const received = new StreamRecorder();
    const stream = await near.transport.dial(far.address, received);
    const sent = pattern(5 * MEBIBYTE);
    stream.write(sent);
    assert.equal(stream.bufferedBytes, sent.length);
    stream.close();
    stream.write(new Uint8Array(9));
    await eventually("the end", () => acceptor.recorders[0]?.closeReasons.length === 1);
    assert.equal(Buffer.compare(acceptor.recorders[0].joined, sent), 0, "what arrived differs from what was sent");
  });

  test("flushes on close even while the peer keeps sending", async (world) => {
    const acceptor = new Acceptor();
    await using far = await world.open(acceptor, options);
    await using near = await world.open(new Acceptor(), options);
    const stream = await near.transport.dial(far.address, new StreamRecorder());
    await eventually("the accepted stream", () => acceptor.streams.length === 1);
    acceptor.streams[0].write(new Uint8Array(3 * MEBIBYTE));
    stream.write(new Uint8Array(MEBIBYTE));
    stream.close();
    await eventually("the end", () => acceptor.recorders[0].closeReasons.length === 1);
    assert.equal(acceptor.recorders[0].bytes, MEBIBYTE);
  });

  test("reports a close exactly once to each end", async (world) => {
    const acceptor = new Acceptor();
    await using far = await world.open(acceptor, options);
    await using near = await world.open(new Acceptor(), options);
    const [first, second] = [new StreamRecorder(), new StreamRecorder()];
    const dialled = await near.transport.dial(far.address, first);
    await near.transport.dial(far.address, second);
    await eventually("two streams", () => acceptor.streams.length === 2);
    dialled.close();
    assert.deepEqual(first.closeReasons, [], "closed() must not be called from inside close()");
    dialled.close();
    await eventually(
      "both ends to close",
      () => first.closeReasons.length === 1 && acceptor.recorders[0].closeReasons.length === 1,
    );
    acceptor.streams[0].close();
    acceptor.streams[1].close();
    await eventually("the dialing end to close", () => second.closeReasons.length === 1);
    await far[Symbol.asyncDispose]();
    await near[Symbol.asyncDispose]();
    const all = [first, second, ...acceptor.recorders];
    assert.deepEqual(all.map((received) => received.closeReasons.length), [1, 1, 1, 1]);
    assert.ok(all.every((received) => !received.dataAfterEnd));
  });

  test("fails to dial a closed port with an error that names the address", async (world) => {
    await using near = await world.open(new Acceptor(), options);
    const dead = world.deadAddress();
    await assert.rejects(near.transport.dial(dead, new StreamRecorder()), (error) => {
      assert.ok(error instanceof DialError);
      assert.ok(error.message.includes(dead), error.message);
      assert.equal(error.reason, "unreachable");
      return true;
    });
  });

  test("rejects an invalid address", async (world) => {
    await using near = await world.open(new Acceptor(), options);
    for (const address of ["", "host", "host:99999", "ftp://host/", ":3100", "wss://", "a b:1", "[::1:80"]) {
      await assert.rejects(near.transport.dial(address, new StreamRecorder()), DialError, address);
      near.transport.sendPacket(address, new Uint8Array(1));
    }
  });

  test("closes inbound and outbound streams on disposal, and rejects further dials", async (world) => {
    const acceptor = new Acceptor();
    await using far = await world.open(acceptor, options);
    const near = await world.open(new Acceptor(), options);
    const received = new StreamRecorder();
    const stream = await near.transport.dial(far.address, received);
    await eventually("the accepted stream", () => acceptor.streams.length === 1);
    await near[Symbol.asyncDispose]();
    await near[Symbol.asyncDispose]();
    assert.equal(received.closeReasons.length, 1);
    stream.write(new Uint8Array(1));
    near.transport.sendPacket(far.address, new Uint8Array(1));
    await eventually("the peer's end to close", () => acceptor.recorders[0].closeReasons.length === 1);
    await assert.rejects(near.transport.dial(far.address, new StreamRecorder()), DialError);
  });

  test("closes an accepted stream only if it misses the authentication timeout", async (world) => {
    const fastClock: Clock = { ...systemClock, after: (delayMs, run) => systemClock.after(delayMs / 20, run) };
    const strict = new Acceptor({ prove: false });
    await using far = await world.open(strict, { clock: fastClock, log: silentLogger });
    await using near = await world.open(new Acceptor(), options);
    const [proved, unproved] = [new StreamRecorder(), new StreamRecorder()];
    await near.transport.dial(far.address, proved);
    await eventually("the first stream", () => strict.streams.length === 1);
    strict.streams[0].markAuthenticated();
    await near.transport.dial(far.address, unproved);
    await eventually(
      "the unproved stream to end",
      () => unproved.closeReasons.length === 1 && strict.recorders[1].closeReasons.length === 1,
    );
    assert.match(strict.recorders[1].closeReasons[0], new RegExp(`authenticate.*${AUTH_TIMEOUT_MS / 1_000} s`));
    assert.deepEqual(proved.closeReasons, []);
  });

  test("catches exceptions from handlers", async (world) => {
    const errors: unknown[] = [];
    const log: Logger = { ...silentLogger, error: (_, fields) => errors.push(fields?.callback) };
    let accepted = 0;
    const broken: TransportHandlers = {
      packet() {
        throw new Error("broken packet handler");
      },
      accepted() {
        if (++accepted === 1) throw new Error("broken accept handler");
        return {
          data() {
            throw new Error("broken data handler");
          },
          closed() {
            throw new Error("broken closed handler");
          },
        };
      },
    };
    await using far = await world.open(broken, { clock: systemClock, log });
    await using near = await world.open(new Acceptor(), options);
    if (near.transport.packetBytesMax > 0) {
      near.transport.sendPacket(far.address, new Uint8Array(1));
      await eventually("the packet handler's failure", () => errors.includes("packet"));
    }
    const [first, second] = [new StreamRecorder(), new StreamRecorder()];
    await near.transport.dial(far.address, first);
    await eventually("the unaccepted stream to end", () => first.closeReasons.length === 1);
    (await near.transport.dial(far.address, second)).write(new Uint8Array(1));
    await eventually("the failed stream to end", () => second.closeReasons.length === 1);
    await eventually("both failures in the log", () => errors.includes("data") && errors.includes("closed"));
    assert.ok(errors.includes("accepted"));
  });

  test("carries packets up to its limit and drops larger ones cleanly", async (world) => {
    const acceptor = new Acceptor();
    await using far = await world.open(acceptor, options);
    await using near = await world.open(new Acceptor(), options);
    const limit = near.transport.packetBytesMax;
    near.transport.sendPacket(far.address, new Uint8Array(limit + 1));
    near.transport.sendPacket(far.address, new Uint8Array(70_000));
    if (limit === 0) return;
    near.transport.sendPacket(far.address, pattern(limit));
    await eventually("the packet", () => acceptor.packets.length > 0);
    assert.deepEqual(acceptor.packets.map(({ payload }) => payload), [pattern(limit)]);
    far.transport.sendPacket(acceptor.packets[0].from, new Uint8Array(3));
    near.transport.sendPacket(world.deadAddress(), new Uint8Array(3));
    near.transport.sendPacket(far.address, pattern(2));
    await eventually("a packet after one to a dead port", () => acceptor.packets.length === 2);
  });

  test("flushes queued packets on disposal", async (world) => {
    const acceptor = new Acceptor();
    await using far = await world.open(acceptor, options);
    const near = await world.open(new Acceptor(), options);
    for (let i = 0; i < 20; i++) near.transport.sendPacket(far.address, Uint8Array.of(i));
    await near[Symbol.asyncDispose]();
    if (near.transport.packetBytesMax === 0) return;
    await eventually("all of them", () => acceptor.packets.length === 20);
  });
}
