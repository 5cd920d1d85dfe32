import assert from "node:assert/strict";
import fc from "fast-check";
import { seededRandom } from "../../base/mod.ts";
import {
  Core,
  defaultMembershipConfig,
  type Event,
  type MemberUpdate,
  type Message,
  type NodeMetadata,
  type Status,
  type StoredRow,
  type WriteOutcome,
} from "../core/mod.ts";
import { encodeValue, packRecord, type RecordState, type Write } from "../records/mod.ts";
import { anyRecord } from "../../../tests/fakes/record_arbitrary.ts";
import { memoryStore } from "../../../tests/fakes/memory_store.ts";
import { messageBytes, readMessage } from "../wire/mod.ts";
import { anyMessage } from "../../../tests/fakes/message_arbitrary.ts";
import { commitRows, loadStoredState, type StoredState } from "./rows.ts";

const [SELF, HOSTILE, HONEST] = ["a", "b", "c"].map((last) => `01920000-0000-7000-8000-00000000000${last}`);
const CLUSTER = "01920000-0000-7000-8000-0000000000cc";
const LAST = "f".repeat(48);
const MAXIMUM = Number.MAX_SAFE_INTEGER;

const metadata = (address: string): NodeMetadata => ({
  address,
  zone: "z",
  hostname: "h",
  version: "0",
  apiEndpoint: "",
  bootId: "00112233445566ff",
  startedAtMs: 0,
  protocolMin: 2,
  protocolMax: 2,
  clusterId: CLUSTER,
  saidAt: 0,
  publicKey: "",
  clusterKeyId: "",
});

const status = (more: Partial<Status> = {}): Status => ({
  incarnation: 0,
  membersDigest: "00112233445566ff",
  digests: [],
  recordCount: 0,
  wallMs: Date.UTC(2026, 0),
  sessionsFrom: 0,
  ...more,
});

/** A core with a healthy disk. Any event or message that it cannot handle or encode fails the test. */
class Server {
  readonly core: Core;
  readonly commits: Array<readonly StoredRow[]> = [];
  readonly sent: Message[] = [];
  readonly #now = { wallMs: Date.UTC(2026, 0), monotonicMs: 1_000 };
  #outcome: WriteOutcome | undefined;

  constructor(stored: Pick<StoredState, "clusterId" | "isJoining" | "members" | "table">) {
    this.core = new Core({
      nodeId: SELF,
      metadata: { ...metadata("self:1"), bootId: "00000000000000aa" },
      peers: [],
      random: seededRandom(1),
      config: defaultMembershipConfig,
      packetBytesMax: 1_200,
      hasDatagrams: true,
      stored,
    });
    this.step({ kind: "started" });
  }

  static async start(commits: ReadonlyArray<readonly StoredRow[]> = []): Promise<Server> {
    const store = memoryStore();
    await store.commit(commitRows([{ table: "cluster", clusterId: CLUSTER, isJoining: false }]));
    for (const rows of commits) await store.commit(commitRows(rows));
    const stored = await loadStoredState(store);
    assert.deepEqual(stored.damaged, []);
    const server = new Server(stored);
    server.commits.unshift(...commits);
    return server;
  }

  /** Restarts from the stored state. */
  restart(): Promise<Server> {
    return Server.start(this.commits);
  }

  step(event: Event): void {
    for (const effect of this.core.step(event, { ...this.#now })) {
      if (effect.kind === "log") assert.notEqual(effect.level, "error", `${effect.message}: ${effect.fields.error}`);
      if (effect.kind === "send") this.sent.push(readMessage(messageBytes(effect.message)));
      if (effect.kind === "written") this.#outcome = effect.outcome;
      if (effect.kind !== "commit") continue;
      this.commits.push(effect.rows);
      this.step({ kind: "committed" });
    }
  }

  /** Receives a message from the hostile member, through the wire encoding. */
  receive(message: Message): void {
    const received = readMessage(messageBytes(message));
    const replyTo = { id: HOSTILE, address: "evil:1" };
    this.step({ kind: "message", from: HOSTILE, message: received, replyTo, channel: "stream" });
  }

  receiveRecords(...states: RecordState[]): void {
    this.receive({ kind: "push", sequence: 1, clusterId: CLUSTER, records: states.map((state) => packRecord(state)) });
  }

  wait(ms: number): void {
    for (const untilMs = this.#now.monotonicMs + ms; this.#now.monotonicMs < untilMs;) {
      const nextMs = Math.min(untilMs, this.core.nextTimerMs ?? Infinity);
      this.#now.wallMs += Math.max(0, nextMs - this.#now.monotonicMs);
      this.#now.monotonicMs = Math.max(nextMs, this.#now.monotonicMs);
      this.step({ kind: "timer" });
    }
  }

  write(...writes: Write[]): string {
    this.#outcome = undefined;
    this.step({ kind: "write", token: 1, writes, options: {} });
    return this.#outcome!.kind;
  }
}

const join = (...more: MemberUpdate[]): Message => ({
  kind: "members",
  members: [{ id: HOSTILE, incarnation: 0, state: "alive", metadata: metadata("evil:1") }, ...more],
  status: status(),
  answer: false,
});

const create = (id: string): Write => ({ op: "create", kind: "group", id, fields: { name: id } });
const rename = (id: string, name: string): Write => ({ op: "update", kind: "group", id, fields: { name } });
const remove = (id: string): Write => ({ op: "delete", kind: "group", id });

const corrupted = (kind: string, id: string, value: unknown = "x"): RecordState => ({
  kind,
  id,
  fields: new Map([["name", { timestamp: LAST, value: encodeValue(value as string) }]]),
  sets: new Map([["zones", new Map([["", { timestamp: LAST, present: true }]])]]),
});

Deno.test("a record corrupted by a hostile member can still be deleted", async () => {
  let server = await Server.start();
  server.receive(join());
  assert.equal(server.write(create("g1"), create("g2"), create("g3")), "committed");
  const fields = new Map(Array.from({ length: 2_000 }, (_, at) => [`f${at}`, corrupted("", "").fields.get("name")!]));
  server.receiveRecords(
    corrupted("group", "g1"),
    { ...corrupted("group", "g2"), fields },
    { kind: "group", id: "g3", deletedAt: LAST, fields: new Map(), sets: new Map() },
    { kind: "group", id: "never-was", deletedAt: LAST, fields: new Map(), sets: new Map() },
    corrupted("group", "huge", "x".repeat(10_000_000)),
    corrupted("group", "odd", { __proto__: null, name: [null] }),
    corrupted("user", "u1", 7),
    corrupted("kept_volume", "v1"),
    corrupted("from_a_later_version", "x"),
  );
  for (let start = 0; start < 2; start++) {
    assert.equal(server.write(rename("g1", `mine ${start}`)), "unavailable", "the maximum timestamp has no successor");
    assert.equal(server.write(create(`new${start}`)), "committed");
    assert.equal(server.write(rename(`new${start}`, "other")), "committed");
    assert.equal(server.write(remove(`new${start}`)), "committed");
    assert.equal(server.core.table.count("kept_volume"), 0);
    server = await server.restart();
  }
  for (const id of ["g1", "g2", "huge", "odd"]) assert.equal(server.write(remove(id)), "committed", id);
  assert.deepEqual(server.core.table.views("group"), []);
});

Deno.test("writes succeed despite hostile membership updates", async () => {
  const kinds = Array.from({ length: 64 }, (_, at) => ({ recordKind: `kind${at}`, digest: "ffffffffffffffff" }));
  const worst = status({
    incarnation: MAXIMUM,
    digests: [
      ...kinds.slice(0, 60),
      ...["kept_volume", "session", "", "__proto__"].map((recordKind) => ({
        recordKind,
        digest: "not a digest",
      })),
    ],
    recordCount: MAXIMUM,
    wallMs: MAXIMUM,
    sessionsFrom: MAXIMUM,
  });
  const updates = [SELF, HOSTILE, HONEST].flatMap((id) =>
    (["alive", "suspect", "dead", "leaving"] as const).flatMap((state) =>
      [0, 2 ** 20, 2 ** 40, MAXIMUM].map((incarnation): MemberUpdate => {
        const announced = { ...metadata("x".repeat(1_000)), startedAtMs: MAXIMUM, saidAt: incarnation };
        return { id, incarnation, state, by: HONEST, metadata: announced };
      })
    )
  );
  let server = await Server.start();
  server.receive(join());
  for (let start = 0; start < 2; start++) {
    for (let round = 0; round < 5; round++) {
      server.receive({ kind: "ping", sequence: MAXIMUM, target: SELF, status: worst, updates });
      server.receive({ kind: "members", members: updates, status: worst, answer: true });
      server.wait(10_000);
      assert.ok(Number.isFinite(server.core.agreedWallMs(0) ?? 0));
      assert.ok(server.core.memberStatuses.length > 0);
    }
    assert.equal(server.write(create(`g${start}`)), "committed");
    server = await server.restart();
  }
  assert.equal(server.core.table.count("group"), 2);
});

Deno.test("a hostile member cannot freeze the metadata of others", async () => {
  const server = await Server.start();
  const announced = (incarnation: number, address: string, saidAt: number): MemberUpdate => ({
    id: HONEST,
    incarnation,
    state: "alive",
    metadata: { ...metadata(address), saidAt },
  });
  server.receive(join(announced(0, "friend:1", 0)));
  server.receive({ kind: "gossip", updates: [announced(0, "evil:1", MAXIMUM)] });
  server.receive({ kind: "gossip", updates: [announced(1, "friend:2", 1)] });
  assert.equal(server.core.membership.members.get(HONEST)?.metadata?.address, "friend:2");
});

Deno.test("a hostile member cannot fetch local records", async () => {
  const server = await Server.start();
  server.receive(join());
  server.write({ op: "create", kind: "kept_volume", id: "v1", fields: { name: "data" } }, create("g1"));
  const request = (recordKind: string) => {
    server.sent.length = 0;
    const lists = [{ range: ["", "~"], hashes: [] }];
    server.receive({ kind: "compare", recordKind, salt: 1, isAnswer: false, cuts: [], lists, wanted: [] });
    return server.sent.flatMap((message) => message.kind === "records" ? message.records : []).length;
  };
  assert.deepEqual([request("group"), request("kept_volume")], [1, 0]);
});

Deno.test("no message sequence causes an exception or blocks writes", async () => {
  const anyRecords = fc.array(fc.oneof(
    fc.uint8Array({ maxLength: 60 }),
    anyRecord.map(packRecord),
    fc.constantFrom("group", "user", "session", "space", "kept_volume", "later").map((kind) =>
      packRecord(corrupted(kind, "g1"))
    ),
  ));
  const anyStep = fc.oneof(
    anyMessage,
    anyRecords.map((records): Message => ({ kind: "push", sequence: 1, clusterId: CLUSTER, records })),
    anyRecords.map((records): Message => ({ kind: "records", records })),
    fc.nat(5_000),
  );
  await fc.assert(
    fc.asyncProperty(fc.array(anyStep, { maxLength: 30 }), async (steps) => {
      const server = await Server.start();
      server.receive(join());
      for (const step of steps) {
        if (typeof step === "number") server.wait(step);
        else server.receive(step);
      }
      assert.equal(server.write(create("mine")), "committed");
      for (const kind of server.core.table.sharedKinds) server.core.table.views(kind);
      assert.equal((await server.restart()).write(rename("mine", "still")), "committed");
    }),
    { numRuns: 100 },
  );
});
