import assert from "node:assert/strict";
import type { Clock } from "../../../base/mod.ts";
import { RepositoryLock } from "./repository_lock.ts";

const { signal } = new AbortController();
const settle = () => new Promise((resolve) => setTimeout(resolve));

function setUp() {
  const timers = new Set<() => void>(), events: string[] = [];
  const after: Clock["after"] = (_ms, callback) => (timers.add(callback), () => timers.delete(callback));
  const record = (event: string) => () => Promise.resolve(void events.push(event));
  return { lock: new RepositoryLock({ after } as Clock), timers, events, record };
}

Deno.test("a finished upload keeps the repository until it is admitted", async () => {
  const { lock, events, record } = setUp();
  const turns = [lock.upload(signal, () => Promise.resolve(true)), lock.write(signal, record("next"))];
  await settle();
  await lock.admit(signal, () => settle().then(record("admitted")));
  await Promise.all(turns);
  assert.deepEqual([events, lock.isBusy], [["admitted", "next"], false]);
});

Deno.test("an upload frees the repository at once if it fails, and after a timeout if its host crashes", async () => {
  const { lock, timers, events, record } = setUp();
  await lock.upload(signal, () => Promise.resolve(false));
  const turns = [lock.upload(signal, () => Promise.resolve(true)), lock.write(signal, record("next"))];
  await settle();
  for (const fire of timers) fire();
  await Promise.all(turns);
  assert.deepEqual(events, ["next"]);
});

Deno.test("the queue of a repository is bounded, and a cancelled request leaves it", async () => {
  const { lock, events, record } = setUp(), holder = Promise.withResolvers<void>(), cancel = new AbortController();
  const held = lock.write(signal, () => holder.promise);
  const waiting = Array.from({ length: 64 }, () => lock.write(cancel.signal, record("cancelled")));
  await assert.rejects(lock.write(signal, record("rejected")), { code: "limit" });
  cancel.abort();
  await Promise.allSettled(waiting);
  const last = lock.write(signal, record("last"));
  holder.resolve();
  await Promise.all([held, last]);
  assert.deepEqual(events, ["last"]);
});

Deno.test("data is deleted only after the readers have left, and that wait can be cancelled", async () => {
  const { lock, events, record } = setUp(), reader = Promise.withResolvers<void>(), cancel = new AbortController();
  const reading = lock.read(signal, () => reader.promise.then(record("read")));
  assert.equal(await lock.deleteUnlessBeingRead(record("skipped")), false);
  const cancelled = lock.deleteAfterReaders(cancel.signal, record("cancelled"));
  const deleting = lock.deleteAfterReaders(signal, record("deleted"));
  cancel.abort();
  await assert.rejects(cancelled);
  reader.resolve();
  await Promise.all([reading, deleting]);
  assert.deepEqual(events, ["read", "deleted"]);
});
