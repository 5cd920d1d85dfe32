import assert from "node:assert/strict";
import { type ActivitySample, StallCounter } from "./stall_counter.ts";

const LIMIT_MS = 60_000;

function activity(texts: number, cpuMs: Record<number, number>, loading: number[] = []): ActivitySample {
  return {
    texts,
    cpuMs: new Map(Object.entries(cpuMs).map(([pid, ms]) => [Number(pid), ms])),
    loading: new Set(loading),
  };
}

function checks(...all: ActivitySample[]): number[] {
  const stalls = new StallCounter(LIMIT_MS);
  return all.map((now) => stalls.sample(now));
}

Deno.test("new output counts as progress, but an idle cluster's probes do not", () => {
  const idle = (texts: number, step: number) => activity(texts, { 1: 5_000 + 150 * step, 2: 800 + 150 * step });
  assert.deepEqual(checks(idle(1, 0), idle(1, 1), idle(2, 2), idle(2, 3), idle(2, 4)), [1, 2, 0, 1, 2]);
});

Deno.test("CPU use counts as progress, even at a low rate on a busy machine", () => {
  const slow = [0, 1_300, 2_500, 3_700, 5_000].map((ms) => activity(1, { 1: 5_000, 2: ms }));
  assert.deepEqual(checks(...slow), [1, 2, 0, 1, 0]);
});

Deno.test("any CPU use counts as progress before a process's first output", () => {
  assert.deepEqual(checks(activity(1, { 1: 10 }, [1]), activity(1, { 1: 20 }, [1]), activity(1, { 1: 20 }, [1])), [
    1,
    0,
    1,
  ]);
  assert.deepEqual(checks(activity(1, { 1: 10 }), activity(1, { 1: 20 })), [1, 2]);
});

Deno.test("CPU use without output counts as progress only for a limited time", () => {
  const busy = [0, 10_000, 20_000, 30_000, 40_000].map((ms) => activity(1, { 1: ms }, [1]));
  assert.deepEqual(checks(...busy, activity(2, { 1: 50_000 }), activity(2, { 1: 60_000 })), [1, 0, 0, 1, 2, 0, 0]);
});

Deno.test("a process that starts later contributes all its CPU time", () => {
  assert.deepEqual(checks(activity(1, { 1: 500 }), activity(1, { 1: 500, 2: 2_500 })), [1, 0]);
});
