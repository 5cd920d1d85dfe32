import assert from "node:assert/strict";
import { WriteHistory } from "./write_history.ts";
import { findings, type ObservedGroup, type ObservedServer } from "./verdict.ts";

const ID = "01977420-dc00-7000-8000-000000000001";

/** Creates a history with one group's creation. */
function historyOfOne() {
  const writes = new WriteHistory();
  const entry = writes.begin("one");
  writes.created(entry, "acknowledged", ID);
  return { writes, entry };
}

function group(change: Partial<ObservedGroup> = {}): ObservedGroup {
  const counters = { compute_units: 0, storage_units: 0, max_tunnels: 0 };
  return { group_id: ID, name: "one", in_conflict: false, ...counters, ...change };
}

/** Creates two servers with the same groups. */
function bothShow(...groups: ObservedGroup[]): ObservedServer[] {
  return [{ server: "au", groups }, { server: "gb", groups }];
}

function assertFound(found: readonly string[], ...patterns: RegExp[]): void {
  for (const pattern of patterns) assert.ok(found.some((text) => pattern.test(text)), `${pattern} in ${found}`);
  if (patterns.length === 0) assert.deepEqual(found, []);
}

Deno.test("findings() is empty if all acknowledged writes are present", () => {
  const { writes, entry } = historyOfOne();
  writes.updated(entry, "acknowledged", "max_tunnels", 1);
  writes.updated(entry, "rejected", "max_tunnels", 2);
  assertFound(findings(writes, bothShow(group({ max_tunnels: 1 }))));
});

Deno.test("findings() reports a missing acknowledged creation", () => {
  assertFound(findings(historyOfOne().writes, bothShow()), /au: group "one" is missing/, /gb: group "one" is missing/);
});

Deno.test("findings() reports an acknowledged update replaced by an older value", () => {
  const { writes, entry } = historyOfOne();
  writes.updated(entry, "acknowledged", "compute_units", 2);
  assertFound(findings(writes, bothShow(group({ compute_units: 1 }))), /has compute_units 1: 2 was acknowledged last/);
});

Deno.test("findings() reports a rejected update that was applied", () => {
  const { writes, entry } = historyOfOne();
  writes.updated(entry, "rejected", "compute_units", 1);
  assertFound(findings(writes, bothShow(group({ compute_units: 1 }))), /has compute_units 1: 0 was acknowledged last/);
});

Deno.test("findings() reports a resurrected group", () => {
  const { writes, entry } = historyOfOne();
  writes.deleted(entry, "acknowledged");
  assertFound(findings(writes, bothShow()));
  assertFound(findings(writes, bothShow(group())), /reappeared/);
});

Deno.test("findings() accepts either outcome of a write without a response", () => {
  const { writes, entry } = historyOfOne();
  writes.updated(entry, "unknown", "compute_units", 1);
  assertFound(findings(writes, bothShow(group())));
  assertFound(findings(writes, bothShow(group({ compute_units: 1 }))));
  writes.deleted(entry, "unknown");
  assertFound(findings(writes, bothShow()));
});

Deno.test("findings() reports diverged servers and unexpected records", () => {
  const { writes } = historyOfOne();
  const found = findings(writes, [{ server: "au", groups: [group()] }, {
    server: "gb",
    groups: [group(), group({ group_id: "other", name: "ghost" })],
  }]);
  assertFound(found, /au and gb show 1 groups differently/, /gb: group "ghost" was created by no client/);
});
