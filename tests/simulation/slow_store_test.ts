import assert from "node:assert/strict";
import { slowStore } from "./slow_store.ts";
import { VirtualClock } from "./virtual_clock.ts";

const row = (name: string) => ({ key: [name], value: new Uint8Array([1]) });

Deno.test("slowStore() loses only the unflushed tail of commits in a crash", async () => {
  for (const synced of [0, 1, 2]) {
    const clock = new VirtualClock();
    const store = slowStore(clock);
    void store.commit([row("a")]);
    void store.commit([row("b")]);
    assert.equal(store.unsyncedCount, 2);
    store.crash({ synced });
    await clock.run(100);
    assert.deepEqual(store.rows().map(({ key }) => key[0]), ["a", "b"].slice(0, synced));
  }
});

Deno.test("slowStore() resolves a commit only once it is durable", async () => {
  const clock = new VirtualClock();
  const store = slowStore(clock);
  store.conditions.commitMs = () => 20;
  let respondedMs: number | undefined;
  void store.commit([row("a")]).then(() => respondedMs = clock.monotonicMs());
  await clock.run(19);
  assert.equal(respondedMs, undefined);
  await clock.run(10);
  assert.equal(respondedMs, 20);
});

Deno.test("slowStore() rejects commits while the disk is full, then recovers", async () => {
  const clock = new VirtualClock();
  const store = slowStore(clock);
  store.conditions.full = true;
  const rejected = assert.rejects(store.commit([row("a")]), /disk is full/);
  await clock.run(5);
  await rejected;
  store.conditions.full = false;
  void store.commit([row("b")]);
  await clock.run(5);
  assert.deepEqual(store.rows().map(({ key }) => key[0]), ["b"]);
});
