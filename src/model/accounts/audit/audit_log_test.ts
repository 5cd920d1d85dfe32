import assert from "node:assert/strict";
import { silentLog } from "../../../../tests/fakes/silent_log.ts";
import { VirtualClock } from "../../../../tests/fakes/virtual_clock.ts";
import { systemEntropy, yieldToEventLoop } from "../../../base/mod.ts";
import { AUDIT_ROWS_MAX, type AuditEvent, AuditLog, WAITING_CHARACTERS_MAX } from "./audit_log.ts";
import { type AuditRow, type AuditStore, memoryAuditStore } from "./audit_store.ts";

const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;
const ALL = { start: 0, itemsMax: 100 };

function fixture(store: AuditStore = memoryAuditStore()) {
  const clock = new VirtualClock();
  const log = silentLog();
  const sure = { clock: true };
  const audit = new AuditLog({
    store,
    clock,
    entropy: systemEntropy,
    log,
    zone: "au",
    retentionDays: 90,
    isClockConfirmed: () => sure.clock,
  });
  const note = (details: string, more: Partial<AuditEvent> = {}) =>
    audit.record({ actor: "ann", actorType: "User", event: "Group Create", details, ...more });
  const found = async (...args: Parameters<typeof audit.find>) => {
    await yieldToEventLoop(); // Lets a pruning that has started finish.
    return (await audit.find(...args)).items.map(({ details }) => details);
  };
  return { clock, sure, log, audit, store, note, found };
}

Deno.test("an aborted search reads no further entries", async () => {
  const { audit, note, found } = fixture();
  note("n");
  assert.deepEqual(await found({}, ALL), ["n"]);
  assert.equal((await audit.find({}, ALL, AbortSignal.abort())).count, 0);
});

Deno.test("a search can be limited to the newest entries", async () => {
  const { note, found } = fixture();
  for (const details of ["web 1", "web 2", "other", "web 3"]) note(details);
  assert.deepEqual(await found({ text: "web", withinNewest: 3 }, ALL), ["web 3", "web 2"]);
});

Deno.test("entries are paginated newest first, with a total count", async () => {
  const { clock, audit, note } = fixture();
  for (let at = 0; at < 25; at++) {
    note(`n${at}`);
    clock.advance(1);
  }
  const { count, items } = await audit.find({}, { start: 5, itemsMax: 3 });
  assert.equal(count, 25);
  assert.deepEqual(items.map(({ details }) => details), ["n19", "n18", "n17"]);
  assert.deepEqual(Object.keys(items[0]), [
    "audit_log_id",
    "zone",
    "actor",
    "actor_type",
    "event",
    "when",
    "details",
    "properties",
  ]);
});

Deno.test("entries can be filtered by text, actor, type, event and time", async () => {
  const { clock, note, found } = fixture();
  note("first", { properties: { ip: "192.0.2.7" } });
  clock.advance(HOUR_MS);
  const laterMs = clock.wallMs();
  note("second", { actor: "operator", actorType: "System", event: "User Update" });
  assert.deepEqual(await found({ text: "192.0" }, ALL), ["first"]);
  assert.deepEqual(await found({ text: "SECOND" }, ALL), ["second"]);
  assert.deepEqual(await found({ actor: "ann" }, ALL), ["first"]);
  assert.deepEqual(await found({ actorType: "System" }, ALL), ["second"]);
  assert.deepEqual(await found({ event: "Group Create" }, ALL), ["first"]);
  assert.deepEqual(await found({ actor: "Ann\u200b ", event: "group" }, ALL), ["first"], "as people type it");
  assert.deepEqual(await found({ fromMs: laterMs }, ALL), ["second"]);
  assert.deepEqual(await found({ toMs: laterMs - 1 }, ALL), ["first"]);
});

Deno.test("no entries expire while the clock is unconfirmed", async () => {
  const { clock, sure, note, found } = fixture();
  note("kept");
  await found({}, ALL);
  sure.clock = false;
  clock.advance(365 * DAY_MS);
  assert.deepEqual(await found({}, ALL), ["kept"]);
  sure.clock = true;
  clock.advance(2 * HOUR_MS);
  assert.deepEqual(await found({}, ALL), []);
});

Deno.test("only entries older than the retention period are removed", async () => {
  const { clock, note, found, store } = fixture();
  note("old");
  clock.advance(2 * DAY_MS);
  note("young");
  clock.advance(89 * DAY_MS);
  assert.deepEqual(await found({}, ALL), ["young"]);
  assert.equal((await Array.fromAsync(store.list())).length, 1);
});

Deno.test("the size limit keeps the newest entries", async () => {
  const store = memoryAuditStore();
  const rows: AuditRow[] = Array.from({ length: AUDIT_ROWS_MAX + 10 }, (_, at) => ({
    id: `${(Date.UTC(2026, 0, 5) + at).toString(16).padStart(12, "0")}-x`,
    text: "{}",
  }));
  await store.add(rows);
  const { clock, audit } = fixture(store);
  clock.advance(HOUR_MS);
  await audit.close();
  const kept = await Array.fromAsync(store.list());
  assert.equal(kept.length, AUDIT_ROWS_MAX);
  assert.equal(kept[0].id, rows[10].id);
});

/** Wraps a store to count the rows read, and to hold up readers after their first row. */
function observedStore(rows = memoryAuditStore()) {
  const reads = { count: 0, gate: Promise.resolve() };
  const store: AuditStore = {
    ...rows,
    async *list(options) {
      const { gate } = reads;
      for await (const row of rows.list(options)) {
        reads.count++;
        yield row;
        await gate;
      }
    },
  };
  return { store, reads };
}

Deno.test("pruning scans the log once, and afterwards reads only expired entries", async () => {
  const { store, reads } = observedStore();
  const { clock, note, audit } = fixture(store);
  for (let count = 0; count < 1_000; count++) note("early");
  for (let hour = 0; hour < 6; hour++) clock.advance(HOUR_MS);
  await audit.close(); // Waits for pending operations.
  assert.ok(reads.count >= 1_000 && reads.count <= 1_010, `${reads.count} rows were read`);
});

Deno.test("a page of recent entries reads the same rows at any log size, and has the exact count", async () => {
  for (const size of [200, 5_000]) {
    const { store, reads } = observedStore();
    const earlier = fixture(store);
    for (let at = 0; at < size; at++) {
      earlier.note(`n${at}`, { actor: at % 2 ? "ann" : "bob" });
      earlier.clock.advance(1);
    }
    const fromMs = earlier.clock.wallMs() - 10;
    await earlier.audit.close();
    const { audit } = fixture(store);
    await audit.find({}, ALL);
    const cost = async (query: Parameters<typeof audit.find>[0], start = 0) => {
      reads.count = 0;
      const { count, items } = await audit.find(query, { start, itemsMax: 20 });
      return [count, items.length, reads.count];
    };
    assert.deepEqual(await cost({}), [size, 20, 20]);
    assert.deepEqual(await cost({}, 20), [size, 20, 40]);
    assert.deepEqual(await cost({}, size), [size, 0, 0]);
    assert.deepEqual(await cost({ actor: "ann", event: "group" }), [size / 2, 20, 39]);
    assert.deepEqual(await cost({ event: "Login Failed" }), [0, 0, 0]);
    assert.deepEqual(await cost({ fromMs, text: "n" }), [10, 10, 11]);
  }
});

Deno.test("a burst is stored whole while a count, a pruning and a search are reading", async () => {
  const rows = memoryAuditStore(), { store, reads } = observedStore(rows);
  const earlier = fixture(store);
  for (const details of ["old 1", "old 2"]) earlier.note(details);
  await earlier.audit.close();
  const slowRead = Promise.withResolvers<void>();
  reads.gate = slowRead.promise;
  const { clock, audit, note } = fixture(store);
  clock.advance(HOUR_MS);
  const search = audit.find({ text: "old" }, ALL);
  await yieldToEventLoop();
  for (let at = 0; at < 20_000; at++) note("burst");
  clock.advance(250);
  await yieldToEventLoop();
  assert.equal((await Array.fromAsync(rows.list())).length, 20_002);
  slowRead.resolve();
  assert.equal((await search).count, 2);
  assert.equal((await audit.find({}, ALL)).count, 20_002);
  assert.equal(audit.droppedCount, 0);
});

Deno.test("an unwritable disk fails no caller, and the log later reports what the queue could not hold", async () => {
  const store = memoryAuditStore();
  let full = true;
  const { audit, note, found, log } = fixture({
    ...store,
    add: (rows) => full ? Promise.reject(new Error("no space left")) : store.add(rows),
  });
  note("kept");
  assert.deepEqual(await found({}, ALL), []);
  assert.match(log.lines.at(-1)!.message, /Cannot write to the audit log/);
  const properties = Object.fromEntries(Array.from({ length: 20 }, (_, at) => [`p${at}`, "x".repeat(500)]));
  const recorded = WAITING_CHARACTERS_MAX / 10_000;
  for (let at = 0; at < recorded; at++) note("more", { properties });
  assert.ok(log.lines.some(({ message }) => /Dropped audit log entries/.test(message)));
  assert.ok(audit.droppedCount > 0);
  full = false;
  const { count, items } = await audit.find({}, ALL);
  assert.equal(items[0].details, `${audit.droppedCount} entries were dropped because the disk was not writable`);
  assert.equal(count, 1 + recorded - audit.droppedCount + 1);
  assert.deepEqual(await found({ text: "kept" }, ALL), ["kept"]);
});

Deno.test("unreadable rows are skipped, and long strings are truncated", async () => {
  const store = memoryAuditStore();
  await store.add([{ id: "0", text: "{" }, { id: "1", text: "null" }, { id: "2", text: '{"audit_log_id":7}' }]);
  const { audit, note } = fixture(store);
  note("x".repeat(10_000), { properties: { user_agent: "y".repeat(10_000) } });
  const { count, items } = await audit.find({}, ALL);
  assert.equal(count, 1);
  assert.ok(JSON.stringify(items[0]).length < 2_000);
});

Deno.test("a flood of one event evicts neither other users' entries nor the same user's other events", async () => {
  const store = memoryAuditStore();
  const startMs = Date.UTC(2026, 0, 5);
  const row = (at: number, actor: string, event: string): AuditRow => {
    const id = `${(startMs + at).toString(16).padStart(12, "0")}-x`;
    return { id, text: JSON.stringify({ audit_log_id: id, when: new Date(startMs + at).toISOString(), actor, event }) };
  };
  const flood = Array.from({ length: AUDIT_ROWS_MAX + 500 }, (_, at) => row(at + 20, "mallory", "Token Update"));
  await store.add([row(1, "ann", "User Delete"), row(2, "mallory", "Login Success"), ...flood]);
  const { clock, audit } = fixture(store);
  clock.advance(HOUR_MS);
  await audit.close();
  const kept = await Array.fromAsync(store.list());
  assert.equal(kept.length, AUDIT_ROWS_MAX);
  assert.deepEqual(kept.slice(0, 2).map(({ text }) => JSON.parse(text).event), ["User Delete", "Login Success"]);
  assert.equal(kept.at(-1)!.id, flood.at(-1)!.id);
});
