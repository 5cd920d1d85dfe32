import assert from "node:assert/strict";
import { FatalCheckError } from "./deadline.ts";
import { ProgressWatch, Stalled } from "./progress_watch.ts";

/** Keeps the tests fast. They do not depend on the machine's speed. */
const STALLED_AFTER_MS = 60;
const awaited = { what: "server au is ready", stalledAfterMs: STALLED_AFTER_MS };
const times = new Map<number, number>();

function process(pid = 1) {
  return { pid, lines: [] as string[], lineCount: 0, ended: undefined };
}

Deno.test("a wait fails without progress and names the awaited condition", async () => {
  const waits: string[] = [];
  const watch = new ProgressWatch({ onWait: (what) => waits.push(what) });
  const check = () => {
    throw new Error("still joining");
  };
  const what = "server au is ready (last: still joining)";
  await assert.rejects(watch.until(awaited, check), {
    message: `Gave up waiting until ${what}: no progress for 0.06 s`,
  });
  assert.ok(waits.includes(what), waits.join());
});

Deno.test("a wait outlasts the stall timeout while responses keep changing", async () => {
  let records = 0;
  const started = performance.now();
  const copied = await new ProgressWatch().until(awaited, () => {
    if (performance.now() - started > 5 * STALLED_AFTER_MS) return records;
    throw new Error(`${++records} records`);
  });
  assert.ok(copied > 0);
});

Deno.test("a wait continues only while a process uses CPU", async () => {
  const started = performance.now();
  let usedMs = 0;
  let works = true;
  const watch = new ProgressWatch({
    cpuTimes: () => {
      works = performance.now() - started < 5 * STALLED_AFTER_MS;
      return Promise.resolve(new Map([[1, works ? ++usedMs : usedMs]]));
    },
  });
  watch.follow(process());
  await assert.rejects(watch.until(awaited, () => undefined), Stalled);
  assert.ok(!works);
});

Deno.test("new log lines count as progress, but repeated ones do not", async () => {
  const watch = new ProgressWatch({ cpuTimes: () => Promise.resolve(times) });
  const server = process();
  watch.follow(server);
  await assert.rejects(
    watch.until(awaited, () => {
      server.lines.push(`12:00:0${server.lineCount % 10} Cannot reach gb`);
      server.lineCount++;
    }),
    Stalled,
  );
  assert.ok(server.lineCount > 1);
});

Deno.test("a request is aborted if no process makes progress", async () => {
  const { promise: aborted, resolve } = Promise.withResolvers<unknown>();
  const waiting = new ProgressWatch().during({ ...awaited, what: "GET /x returns" }, (signal) => {
    signal.addEventListener("abort", () => resolve(signal.reason));
    return new Promise<never>(() => {});
  });
  await assert.rejects(waiting, new Stalled("GET /x returns", STALLED_AFTER_MS));
  assert.ok(await aborted instanceof Stalled);
});

Deno.test("a wait fails immediately on a fatal condition", async () => {
  const check = () => {
    throw new FatalCheckError("Server au ended");
  };
  await assert.rejects(new ProgressWatch().until({ ...awaited, stalledAfterMs: 3_600_000 }, check), FatalCheckError);
});
