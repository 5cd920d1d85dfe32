import assert from "node:assert/strict";
import type { RecordChange } from "../../../cluster/node/mod.ts";
import { VirtualClock } from "../../../../tests/fakes/virtual_clock.ts";
import { AwaitedRecords, WAITING_MAX } from "./awaited_records.ts";

const SECOND = { waitMs: 1_000, signal: new AbortController().signal };

/** Creates a waiter with a record that the test can deliver. */
function awaitedFixture() {
  const clock = new VirtualClock();
  const listeners = new Set<(change: RecordChange) => void>();
  const awaited = new AwaitedRecords({
    clock,
    node: {
      onChange(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    },
  });
  const records = new Map<string, string>();
  const notify = () => [...listeners].forEach((listener) => listener({ kind: "group", id: "any", change: "changed" }));
  return { clock, awaited, listeners, records, notify };
}

Deno.test("AwaitedRecords resolves as soon as the record arrives", async () => {
  const { clock, awaited, listeners, records, notify } = awaitedFixture();
  const waiting = awaited.wait(() => records.get("a"), SECOND);
  notify();
  records.set("a", "here");
  notify();
  assert.equal(await waiting, "here");
  assert.deepEqual([listeners.size, clock.timers], [0, 0]);
});

Deno.test("AwaitedRecords returns an existing record immediately, and respects its timeout", async () => {
  const { clock, awaited, listeners, records } = awaitedFixture();
  records.set("a", "here");
  assert.equal(await awaited.wait(() => records.get("a"), SECOND), "here");
  const waiting = awaited.wait(() => records.get("b"), SECOND);
  clock.advance(1_000);
  assert.equal(await waiting, undefined);
  assert.deepEqual([listeners.size, clock.timers], [0, 0]);
});

Deno.test("AwaitedRecords releases all waiters on close, and propagates errors", async () => {
  const { clock, awaited, records, notify } = awaitedFixture();
  const failing = awaited.wait(() => {
    if (records.has("a")) throw new Error("broken");
  }, SECOND);
  records.set("a", "here");
  notify();
  await assert.rejects(failing, /broken/);
  const waiting = awaited.wait(() => records.get("b"), SECOND);
  awaited.close();
  await assert.rejects(waiting, /stopping/);
  await assert.rejects(awaited.wait(() => records.get("b"), SECOND), /stopping/);
  assert.equal(clock.timers, 0);
});

Deno.test("AwaitedRecords limits the number of waiters", async () => {
  const { clock, awaited } = awaitedFixture();
  const held = Array.from({ length: WAITING_MAX }, () => awaited.wait(() => undefined, SECOND));
  await assert.rejects(awaited.wait(() => undefined, SECOND), /Too many/);
  assert.equal(clock.timers, WAITING_MAX);
  clock.advance(1_000);
  await Promise.all(held);
});

Deno.test("AwaitedRecords frees the slot of a disconnected waiter", async () => {
  const { clock, awaited, listeners } = awaitedFixture();
  const reader = new AbortController();
  const waiting = awaited.wait(() => undefined, { waitMs: 1_000, signal: reader.signal });
  reader.abort();
  assert.equal(await waiting, undefined);
  assert.deepEqual([listeners.size, clock.timers], [0, 0]);
});
