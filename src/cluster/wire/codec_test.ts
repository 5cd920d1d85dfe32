import assert from "node:assert/strict";
import { decode } from "cbor-x/decode";
import fc from "fast-check";
import { seededRandom } from "../../base/mod.ts";
import type { MemberUpdate, Message, Status } from "../core/mod.ts";
import { encodeCbor as encode, FormatError } from "../../codec/mod.ts";
import { messageBytes, readMessage } from "./codec.ts";

const [NODE, OTHER] = ["01890a5d-ac96-774b-bcce-b302099a8057", "01890a5d-ac96-774b-bcce-b302099a8058"];
/** In the order of their permanent wire codes. */
const KINDS = ["user", "role", "group", "template", "template_variable", "session", "api_token", "cluster", "space"];

const metadata = {
  address: "knot1.internal:3100",
  zone: "áu",
  hostname: "knot1",
  version: "1.0.0",
  apiEndpoint: "https://knot1.internal",
  bootId: "00112233445566aa",
  startedAtMs: 1_780_000_000_000,
  protocolMin: 2,
  protocolMax: 2,
  publicKey: "qQf7rY2mXw0aQ1sZ8uVbK5tLhJ3nE6cP9dGxR4oMiUk",
  clusterKeyId: "240c78ef",
  clusterId: OTHER,
  saidAt: 7,
};
const updates: MemberUpdate[] = [
  { id: NODE, incarnation: 7, state: "alive", metadata },
  { id: OTHER, incarnation: 2 ** 40, state: "suspect", by: NODE },
  { id: "no uuid", incarnation: 0, state: "left", metadata: { ...metadata, isJoining: true } },
];
const status: Status = {
  incarnation: 3,
  membersDigest: "00112233445566ff",
  digests: [...KINDS, "newer_kind"].map((recordKind) => ({ recordKind, digest: "fedcba9876543210" })),
  recordCount: 10_000,
  wallMs: 1_780_000_000_000,
  sessionsFrom: 20_000,
};
const ping: Message = { kind: "ping", sequence: 70_000, target: OTHER, status, updates: [] };
const ranges = { range: ["0189", "0190"], hashes: [1, 65_535] };

/** At least one example per kind. The type makes an omission a compile error. */
const EXAMPLES: { readonly [K in Message["kind"]]: ReadonlyArray<Extract<Message, { kind: K }>> } = {
  link_request: [{ kind: "link_request" }],
  ping: [{ ...ping, updates }, { ...ping, status: { ...status, diskRefuses: true } }],
  ack: [{ kind: "ack", sequence: 0, status, updates }],
  ping_req: [{ kind: "ping_req", sequence: 1, target: OTHER, address: "[::1]:3100", updates }],
  nack: [{ kind: "nack", sequence: 1, target: OTHER }],
  relayed_ack: [{ kind: "relayed_ack", sequence: 1, target: OTHER }],
  gossip: [{ kind: "gossip", updates }, { kind: "gossip", updates: [] }],
  members: [{ kind: "members", members: updates, status, answer: true }],
  views_req: [{ kind: "views_req", request: 1 }, { kind: "views_req", request: 1, target: OTHER }],
  views: [{
    kind: "views",
    request: 1,
    views: [{ id: NODE, state: "alive", path: "packets", roundTripMs: 0.4, silentMs: 3 }, { id: OTHER, state: "dead" }],
  }],
  push: [{ kind: "push", sequence: 1, clusterId: OTHER, records: [Uint8Array.of(1, 2, 3), new Uint8Array(1_000)] }],
  push_ack: [{ kind: "push_ack", sequence: 2 ** 40 }],
  records_end: [{ kind: "records_end", recordKind: "user", isAnswer: true }],
  push_nack: [{ kind: "push_nack", sequence: 2 ** 40 }],
  compare: [{
    kind: "compare",
    recordKind: "user",
    salt: 2 ** 31,
    isAnswer: true,
    cuts: [{ bounds: ["0189", "01890a", "0190"], digests: [1, 2] }],
    lists: [ranges],
    wanted: [],
  }],
  records: [{ kind: "records", records: [Uint8Array.of(1, 2, 3)] }],
};
const ALL: readonly Message[] = Object.values(EXAMPLES).flat();

/** Returns the decoding problem, or "read". Any error but `FormatError` fails the test. */
function problemOf(bytes: Uint8Array): string {
  try {
    readMessage(bytes);
    return "read";
  } catch (error) {
    assert.ok(error instanceof FormatError, `threw ${error}`);
    return error.problem;
  }
}

Deno.test("every message round-trips", () => {
  for (const sent of ALL) assert.deepEqual(readMessage(messageBytes(sent)), sent, sent.kind);
});

Deno.test("a ping about nine kinds takes at most 180 bytes", () => {
  const digests = status.digests.slice(0, KINDS.length);
  assert.ok(messageBytes({ ...ping, status: { ...status, digests } }).length <= 180);
});

Deno.test("the numeric codes of kinds are stable", () => {
  const codeOf = (recordKind: string) => {
    const [sent] = EXAMPLES.compare;
    return (decode(messageBytes({ ...sent, recordKind })) as unknown[])[1];
  };
  assert.deepEqual(KINDS.map(codeOf), KINDS.map((_, at) => at));
});

Deno.test("appended fields are ignored, and unknown kinds are distinguished from garbage", () => {
  for (const sent of ALL) {
    const items = decode(messageBytes(sent)) as unknown[];
    // The absent trailing field was omitted.
    if (sent.kind === "views_req" && sent.target === undefined) items.push(null);
    assert.deepEqual(readMessage(encode([...items, "more"])), sent, sent.kind);
  }
  assert.equal(problemOf(encode([99, "an unknown message"])), "unknown_kind");
  for (const malformed of [["push_ack", 1], [], [9], 9, {}, null]) {
    assert.notEqual(problemOf(encode(malformed)), "read", JSON.stringify(malformed));
  }
  assert.equal(problemOf(Uint8Array.of(...messageBytes(EXAMPLES.push_ack[0]), 0)), "malformed", "bytes after the end");
});

Deno.test("oversized lists, excessive lengths and deep nesting are rejected early", () => {
  const many = Array.from({ length: 1_001 }, () => 0);
  assert.equal(problemOf(encode([31, many])), "too_large");
  for (
    const bytes of [[0x9b, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff], [0x82, 0x09, 0x5b, 0x7f, 0xff, 0xff, 0xff]]
  ) assert.equal(problemOf(Uint8Array.from(bytes)), "malformed");
  assert.equal(problemOf(new Uint8Array(1_000_000).fill(0x81)), "malformed");
});

Deno.test("readMessage() throws only FormatError for any input", () => {
  fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => void problemOf(bytes)), { numRuns: 1000 });
  const random = seededRandom(7);
  for (const bytes of ALL.map(messageBytes)) {
    for (let round = 0; round < 300; round++) {
      const changed = bytes.slice();
      for (let flips = 1 + random.below(3); flips > 0; flips--) {
        changed[random.below(changed.length)] ^= 1 << random.below(8);
      }
      problemOf(changed);
      assert.notEqual(problemOf(bytes.subarray(0, random.below(bytes.length))), "read");
    }
  }
});

Deno.test("decoded records are copies and do not retain the message buffer", () => {
  const sent: Message = { kind: "records", records: [Uint8Array.of(1, 2, 3), new Uint8Array(100_000)] };
  const read = readMessage(messageBytes(sent));
  assert.ok(read.kind === "records");
  assert.equal(read.records[0].buffer.byteLength, 3);
});
