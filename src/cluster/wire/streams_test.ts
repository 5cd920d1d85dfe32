import assert from "node:assert/strict";
import { equalBytes } from "@noble/ciphers/utils.js";
import { concatBytes } from "@noble/hashes/utils.js";
import fc from "fast-check";
import { type Random, seededRandom } from "../../base/mod.ts";
import { HEADER_BYTES } from "./header.ts";
import { deriveKeys, ServerKeys } from "./keys.ts";
import { type ReceivedChunk, StreamEncryption, type StreamLimits } from "./streams.ts";
import { recordTiming } from "../../../tests/support/timings.ts";

const KEYS = deriveKeys("NDJuIFxrRbWLp6tKhVzyqNs5H5fCK1Cl");
const OTHER_KEYS = deriveKeys("another key of thirty-two letters");

type Role = "initiator" | "responder";

const PEERS = {
  initiator: { bootId: "00112233445566aa", nodeId: "0190a000-0000-7000-8000-00000000000a" },
  responder: { bootId: "00112233445566bb", nodeId: "0190a000-0000-7000-8000-00000000000b" },
};
const OWN = { initiator: keysOf(11), responder: keysOf(12) };

function keysOf(secret: number, cluster = KEYS): ServerKeys {
  return new ServerKeys({ secretKey: new Uint8Array(32).fill(secret), cluster });
}

interface SessionOptions {
  readonly keys?: ServerKeys;
  readonly bootId?: string;
  readonly compression?: boolean;
  readonly limits?: Partial<StreamLimits>;
  readonly seed?: number;
  readonly now?: () => number;
  /** The peer's public key, if this end knows it. */
  readonly knownKey?: Uint8Array;
}

function session(role: Role, { knownKey, seed, ...options }: SessionOptions = {}): StreamEncryption {
  const random = seededRandom(seed ?? (role === "initiator" ? 1 : 2));
  const other = role === "initiator" ? "responder" : "initiator";
  return new StreamEncryption({
    role,
    keys: OWN[role],
    ...PEERS[role],
    compression: true,
    now: () => 0,
    ...options,
    theirKey: knownKey,
    publicKeyOf: (id) => id === PEERS[other].nodeId ? knownKey : undefined,
    entropy: (length) => Uint8Array.from({ length }, () => random.below(256)),
  });
}

/** Delivers `bytes` in random chunks and combines the results. */
function receiveInChunks(
  to: StreamEncryption,
  bytes: Uint8Array,
  random: Random,
  chunkBytesMax: number,
): ReceivedChunk {
  const all = { write: [] as Uint8Array[], messages: [] as Uint8Array[] };
  let last: ReceivedChunk = { ...all, established: false };
  for (let at = 0; at < bytes.length;) {
    const size = 1 + random.below(chunkBytesMax);
    last = to.receive(bytes.subarray(at, at + size));
    all.write.push(...last.write);
    all.messages.push(...last.messages);
    at += size;
  }
  return { ...last, ...all };
}

/** Creates the sessions of two members that know each other. */
function members(options: { initiator?: SessionOptions; responder?: SessionOptions } = {}) {
  return [
    session("initiator", { knownKey: OWN.responder.own.publicKey, ...options.initiator }),
    session("responder", { knownKey: OWN.initiator.own.publicKey, ...options.responder }),
  ];
}

/** Exchanges bytes until neither end writes any more. */
function exchange(initiator: StreamEncryption, responder: StreamEncryption) {
  const written = [initiator.start()!];
  let last: Record<Role, ReceivedChunk | undefined> = { initiator: undefined, responder: undefined };
  for (
    let role: Role = "responder";
    written.at(-1)!.length > 0;
    role = role === "responder" ? "initiator" : "responder"
  ) {
    const taken: ReceivedChunk = (role === "initiator" ? initiator : responder).receive(written.at(-1)!);
    last = { ...last, [role]: taken };
    written.push(concatBytes(...taken.write));
  }
  return { written, ...last };
}

/** Completes a handshake, and returns both ends and the exchanged bytes. */
function established(options: Parameters<typeof members>[0] = {}) {
  const [initiator, responder] = members(options);
  const exchanged = exchange(initiator, responder);
  assert.deepEqual([exchanged.initiator?.established, exchanged.responder?.established], [true, true]);
  const [first, second, third] = exchanged.written;
  return { initiator, responder, first, second, third };
}

const bytes = (plaintext: string) => new TextEncoder().encode(plaintext);

/** Bytes that do not compress. */
function noise(length: number, seed = 3): Uint8Array {
  const random = seededRandom(seed);
  return Uint8Array.from({ length }, () => random.below(256));
}

Deno.test("two members authenticate in three writes, before any message", () => {
  const { initiator, responder } = established();
  assert.deepEqual(
    [initiator.peer, responder.peer],
    [PEERS.responder, PEERS.initiator].map(({ bootId, nodeId }) => ({ nodeId, bootId })),
  );
});

Deno.test("members need no common cluster key", () => {
  established({ initiator: { keys: keysOf(11, OTHER_KEYS) } });
});

Deno.test("dialing by address fetches the public key, and both sides prove the cluster key", () => {
  for (const knownKey of [undefined, OWN.initiator.own.publicKey]) {
    const [initiator, responder] = [session("initiator"), session("responder", { knownKey })];
    const exchanged = exchange(initiator, responder);
    assert.equal(exchanged.written.length, 6, "key request, key response, hello, response, proof, empty write");
    assert.deepEqual([initiator.peer?.nodeId, responder.peer?.nodeId], [
      PEERS.responder.nodeId,
      PEERS.initiator.nodeId,
    ]);
    for (let at = 1; at < 4; at += 2) assert.ok(exchanged.written[at].length <= exchanged.written[at - 1].length);
  }
});

Deno.test("an unknown initiator must prove the cluster key even if it knows the responder", () => {
  established({ responder: { knownKey: undefined } });
  const [initiator, responder] = members({
    initiator: { keys: keysOf(11, OTHER_KEYS) },
    responder: { knownKey: undefined },
  });
  assert.equal(exchange(initiator, responder).responder?.failure?.reason, "other_key");
});

Deno.test("a known ID with a different key pair is rejected and reported on both sides", () => {
  const [initiator, responder] = members({ initiator: { keys: keysOf(66) } });
  const exchanged = exchange(initiator, responder);
  assert.equal(exchanged.responder?.failure?.nodeId, PEERS.initiator.nodeId);
  assert.match(exchanged.responder!.failure!.text, /uses the ID of a server that has another key pair/);
  assert.match(exchanged.initiator!.failure!.text, /knows this server's ID with another key pair/);
});

Deno.test("an initiator that expects a previous server at the address gets a specific error", () => {
  const [initiator, responder] = members({ initiator: { knownKey: keysOf(66).own.publicKey } });
  const exchanged = exchange(initiator, responder);
  assert.deepEqual([exchanged.responder?.failure?.reason, exchanged.initiator?.failure?.reason], ["not_us", "not_us"]);
});

Deno.test("messages of any size arrive intact and in order for any chunking", () => {
  const sizes = [0, 1, 255, 256, 65_514, 65_515, 65_516, 65_520, 131_038, 200_000];
  for (const chunkBytesMax of [1_000_000, 70_000, 1_000]) {
    const { initiator, responder } = established();
    const sent = sizes.map((size) => noise(size));
    const stream = concatBytes(...sent.map((message) => initiator.seal(message)));
    const received = receiveInChunks(responder, stream, seededRandom(chunkBytesMax), chunkBytesMax);
    assert.equal(received.messages.length, sent.length);
    sent.forEach((message, at) => assert.ok(equalBytes(received.messages[at], message), `${message.length} bytes`));
    assert.deepEqual(initiator.receive(responder.seal(bytes("back"))).messages, [bytes("back")]);
  }
});

Deno.test("the handshake succeeds when delivered byte by byte", () => {
  const [initiator, responder] = members();
  const response = receiveInChunks(responder, initiator.start()!, seededRandom(1), 1);
  const proof = receiveInChunks(initiator, concatBytes(...response.write), seededRandom(1), 1);
  const last = receiveInChunks(responder, concatBytes(...proof.write, initiator.seal(bytes("x"))), seededRandom(1), 1);
  assert.deepEqual([last.established, last.messages], [true, [bytes("x")]]);
});

Deno.test("ten megabytes in small chunks are reassembled", () => {
  const { initiator, responder } = established();
  const message = noise(10 * 1024 * 1024);
  const stream = initiator.seal(message);
  const startedMs = performance.now();
  const messages: Uint8Array[] = [];
  for (let at = 0; at < stream.length; at += 16 * 1024) {
    messages.push(...responder.receive(stream.subarray(at, at + 16 * 1024)).messages);
  }
  assert.ok(equalBytes(messages[0], message));
  recordTiming("reassemble a 10 MiB message", performance.now() - startedMs);
});

Deno.test("compression makes the stream smaller, and either end can disable it", () => {
  const message = bytes("all work and no play makes jack a dull boy. ".repeat(100));
  for (const [ours, theirs] of [[true, false], [false, true]]) {
    const { initiator, responder } = established({
      initiator: { compression: ours },
      responder: { compression: theirs },
    });
    const stream = initiator.seal(message);
    assert.equal(stream.length < message.length, ours);
    assert.deepEqual(responder.receive(stream).messages, [message]);
  }
});

Deno.test("each direction of a stream rekeys periodically and independently", () => {
  let nowMs = 0;
  const { initiator, responder } = established({ initiator: { now: () => nowMs }, responder: { now: () => nowMs } });
  const lengths = new Set<number>();
  for (let minute = 0; minute < 20; minute++) {
    nowMs += 60_000;
    const frames = initiator.seal(noise(100));
    lengths.add(frames.length);
    assert.deepEqual(responder.receive(frames).messages, [noise(100)]);
    if (minute % 7 === 0) assert.deepEqual(initiator.receive(responder.seal(bytes("back"))).messages, [bytes("back")]);
  }
  assert.equal(lengths.size, 2, "some messages were followed by a rekey frame");
});

Deno.test("no plaintext appears on the wire", () => {
  const { initiator } = established({ initiator: { compression: false } });
  const stream = initiator.seal(bytes("a secret that nobody reads"));
  assert.ok(!new TextDecoder("latin1").decode(stream).includes("secret"));
});

Deno.test("a cluster key mismatch is reported on both sides with both key IDs", () => {
  const [initiator, responder] = [session("initiator"), session("responder", { keys: keysOf(12, OTHER_KEYS) })];
  const response = responder.receive(initiator.start()!);
  assert.equal(response.failure?.reason, "other_key");
  assert.match(response.failure!.text, new RegExp(`id ${KEYS.idHex}, ours ${OTHER_KEYS.idHex}`));
  const received = initiator.receive(concatBytes(...response.write));
  assert.equal(received.failure?.reason, "other_key");
  assert.match(received.failure!.text, new RegExp(`id ${OTHER_KEYS.idHex}, ours ${KEYS.idHex}`));
});

Deno.test("a protocol mismatch is reported on both sides", () => {
  const [initiator, responder] = members();
  const newer = initiator.start()!;
  newer[3] = 7;
  newer[4] = 9;
  const response = responder.receive(newer);
  assert.equal(response.failure?.reason, "other_protocol");
  assert.match(response.failure!.text, /protocol 7 to 9, this server 2 to 5/);
  const older = response.write[0].slice();
  older[3] = older[4] = 9;
  assert.equal(initiator.receive(older).failure?.reason, "other_protocol");
});

Deno.test("a server detects a stream to itself", () => {
  const [initiator, responder] = [session("initiator"), session("responder", PEERS.initiator)];
  const exchanged = exchange(initiator, responder);
  assert.equal(exchanged.initiator?.failure?.reason, "own");
  assert.equal(exchanged.responder?.failure, undefined, "no warning is needed");
});

Deno.test("garbage is rejected at its first bytes, without a response", () => {
  for (const plaintext of ["GET / HTTP/1.1\r\n", "\x16\x03\x01", "k", "knx"]) {
    const taken = session("responder").receive(bytes(plaintext));
    const isStart = "kn\x02".startsWith(plaintext);
    assert.equal(taken.failure?.reason, isStart ? undefined : "garbage", plaintext);
    assert.deepEqual([taken.write, taken.established], [[], false]);
  }
});

Deno.test("an out-of-order handshake message is rejected", () => {
  const { first, second, third } = established();
  assert.equal(session("initiator").receive(first).failure?.reason, "garbage");
  assert.equal(session("responder").receive(second).failure?.reason, "garbage");
  assert.equal(session("responder").receive(third).failure?.reason, "garbage");
  const opening = session("initiator").start()!;
  const responder = session("responder");
  assert.equal(responder.receive(opening).failure, undefined);
  assert.equal(responder.receive(opening).failure?.reason, "garbage");
});

Deno.test("a failed stream ignores further input and keeps its error", () => {
  const responder = session("responder");
  assert.equal(responder.receive(bytes("garbage")).failure?.reason, "garbage");
  const taken = responder.receive(session("initiator").start()!);
  assert.deepEqual([taken.failure?.reason, taken.write, taken.established], ["garbage", [], false]);
});

Deno.test("a replayed handshake does not establish a stream", () => {
  const { first, third } = established();
  const [, responder] = members({ responder: { seed: 9 } });
  assert.equal(responder.receive(first).failure, undefined);
  const taken = responder.receive(third);
  assert.deepEqual([taken.established, taken.failure?.reason], [false, "forged"]);
});

Deno.test("any bit flip in either direction fails the handshake", () => {
  const { first, second, third } = established();
  for (let bit = 0; bit < first.length * 8; bit++) {
    const [, responder] = members();
    assert.ok(responder.receive(flipped(first, bit)).failure, `bit ${bit} of the hello`);
  }
  for (let bit = 0; bit < second.length * 8; bit++) {
    const [initiator] = members();
    initiator.start();
    assert.equal(initiator.receive(flipped(second, bit)).established, false, `bit ${bit} of the response`);
  }
  for (let bit = 0; bit < third.length * 8; bit++) {
    const [, responder] = members();
    responder.receive(first);
    assert.equal(responder.receive(flipped(third, bit)).established, false, `bit ${bit} of the proof`);
  }
});

Deno.test("a modified, duplicated or dropped frame fails the stream", () => {
  const frames = (sender: StreamEncryption) => [sender.seal(bytes("one")), sender.seal(bytes("two"))];
  const { initiator, responder } = established();
  const [one, two] = frames(initiator);
  assert.equal(responder.receive(flipped(one, 8 * 5)).failure?.reason, "forged");
  const other = established();
  const [first] = frames(other.initiator);
  assert.deepEqual(other.responder.receive(first).messages, [bytes("one")]);
  assert.equal(other.responder.receive(first).failure?.reason, "forged");
  const third = established();
  frames(third.initiator);
  assert.equal(third.responder.receive(two).failure?.reason, "forged");
});

Deno.test("messages that precede a failure in the same chunk are delivered", () => {
  const { initiator, responder } = established();
  const chunk = concatBytes(initiator.seal(bytes("good")), flipped(initiator.seal(bytes("bad")), 100));
  const taken = responder.receive(chunk);
  assert.deepEqual([taken.messages, taken.failure?.reason], [[bytes("good")], "forged"]);
});

Deno.test("an oversized message is rejected by its length prefix", () => {
  const { initiator, responder } = established({ responder: { limits: { messageBytesMax: 1000 } } });
  assert.deepEqual(responder.receive(initiator.seal(noise(1000))).messages.length, 1);
  const start = initiator.seal(noise(100_000)).subarray(0, 65_537);
  assert.equal(responder.receive(start).failure?.reason, "too_large");
  const other = established({ responder: { limits: { messageBytesMax: 1000 } } });
  const small = other.initiator.seal(new Uint8Array(60_000).map((_, at) => at % 100));
  assert.ok(small.length < 1000, "compressed, it would pass");
  assert.equal(other.responder.receive(small).failure?.reason, "too_large");
  assert.throws(() => responder.seal(noise(1001)), /Cannot seal message/);
});

Deno.test("seal() throws until the peer has authenticated", () => {
  const [initiator, responder] = members();
  assert.throws(() => initiator.seal(bytes("x")), /not established/);
  responder.receive(initiator.start()!);
  assert.throws(() => responder.seal(bytes("x")), /not established/);
});

Deno.test("receive() never throws on arbitrary input in any phase", () => {
  const { initiator: sender, second } = established();
  const message = sender.seal(bytes("x".repeat(300)));
  const flips = fc.array(fc.nat(5000), { maxLength: 3 });
  const phases = fc.constantFrom("start", "handshake", "open");
  fc.assert(fc.property(phases, fc.uint8Array({ maxLength: 300 }), flips, (phase, random, bits) => {
    const [initiator, responder] = members();
    const first = initiator.start()!;
    if (phase === "handshake") responder.receive(first.subarray(0, HEADER_BYTES));
    if (phase === "open") responder.receive(first);
    const changed = (good: Uint8Array) => bits.reduce((bytes, bit) => flipped(bytes, bit % (8 * bytes.length)), good);
    assert.equal(responder.receive(random).established, false);
    responder.receive(changed(first));
    initiator.receive(changed(second));
    initiator.receive(changed(message));
    initiator.receive(random);
  }));
});

function flipped(good: Uint8Array, bit: number): Uint8Array {
  const changed = good.slice();
  changed[bit >> 3] ^= 1 << (bit & 7);
  return changed;
}
