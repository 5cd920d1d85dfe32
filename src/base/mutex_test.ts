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

Deno.test("a caller that gives up waiting for the lock does not hold up the next one", async () => {
  const mutex = new Mutex(), never = new AbortController().signal, impatient = new AbortController();
  const first = await mutex.lock(never), second = mutex.lock(impatient.signal), third = mutex.lock(never);
  impatient.abort(new Error("cancelled"));
  await assert.rejects(second, /cancelled/);
  assert.equal(await Promise.race([third, setImmediate("waiting")]), "waiting");
  first[Symbol.dispose]();
  (await third)[Symbol.dispose]();
});
