import assert from "node:assert/strict";
import type { SizedEntry } from "../../cluster/node/mod.ts";
import { expiredEntries } from "./retention.ts";

const MIB = 1024 * 1024;

function entry(id: string, storedAtMs: number, more: Partial<SizedEntry> = {}): SizedEntry {
  return { kind: "template", id, version: "", name: id, editedAt: "", replacedAt: "", storedAtMs, bytes: MIB, ...more };
}

const expiredTimes = (entries: SizedEntry[]) =>
  expiredEntries(entries, { nowMs: 100, awaitsReview: ({ lost }) => lost !== undefined }).map((one) => one.storedAtMs);

Deno.test("a record keeps its newest 16 MiB of versions", () => {
  assert.deepEqual(expiredTimes([entry("other", 0), ...Array.from({ length: 18 }, (_, i) => entry("big", i + 1))]), [
    2,
    1,
  ]);
});

Deno.test("a server keeps 64 MiB, and drops lost edits and deleted records last", () => {
  const precious = [entry("lost", 0, { lost: { id: "", fields: {} } }), entry("deleted", 1, { deletion: {} })];
  assert.deepEqual(expiredTimes([...precious, ...Array.from({ length: 64 }, (_, i) => entry(`r${i}`, i + 2))]), [3, 2]);
});
