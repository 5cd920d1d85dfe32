import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { Mutex } from "./mutex.ts";

Deno.test("a task waits for the previous one, and runs even if that one fails", async () => {
  const mutex = new Mutex();
  const blocker = Promise.withResolvers<void>();
  let hasRun = false;
  const first = mutex.run(() => blocker.promise);
  const second = mutex.run(() => Promise.resolve(hasRun = true));
  await setImmediate();
  assert.equal(hasRun, false);
  blocker.reject(new Error("failed"));
  await assert.rejects(first, /failed/);
  assert.equal(await second, true);
});
