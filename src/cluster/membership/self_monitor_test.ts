import assert from "node:assert/strict";
import { TestEnv } from "../../../tests/fakes/test_env.ts";
import type { MembershipEffect } from "./env.ts";
import type { Member, MemberUpdate, NodeMetadata } from "./member.ts";
import { SelfMonitor } from "./self_monitor.ts";

const metadata = (bootId: string, startedAtMs = 0): NodeMetadata => ({
  address: "a:1",
  zone: "z",
  hostname: "h",
  version: "0",
  apiEndpoint: "",
  bootId,
  startedAtMs,
  protocolMin: 1,
  protocolMax: 1,
  publicKey: "",
  clusterKeyId: "",
  clusterId: "",
  saidAt: 0,
});

/** Creates a server with boot ID `ownBootId`, at incarnation 5. */
function fixture(ownBootId = "55", startedAtMs = 0) {
  const env = new TestEnv<MembershipEffect>();
  const monitor = new SelfMonitor(env);
  const own: Member = {
    id: "me",
    incarnation: 5,
    state: "alive",
    metadata: metadata(ownBootId, startedAtMs),
    stateSinceMs: 0,
  };
  const evaluate = (update: Omit<MemberUpdate, "id">, leaving = false) =>
    monitor.evaluate({ id: "me", ...update }, own, { leaving });
  return { expelled: env.effects, own, evaluate, monitor };
}

Deno.test("SelfMonitor refutes a suspicion or death unless the server is leaving", () => {
  const { evaluate } = fixture();
  assert.equal(evaluate({ incarnation: 5, state: "suspect" }), "refute");
  assert.equal(evaluate({ incarnation: 7, state: "dead" }), "refute");
  assert.equal(evaluate({ incarnation: 4, state: "dead" }), "ignore");
  assert.equal(evaluate({ incarnation: 5, state: "suspect" }, true), "ignore");
});

Deno.test("SelfMonitor expels a removed server once", () => {
  const { evaluate, own, expelled } = fixture();
  assert.equal(evaluate({ incarnation: 5, state: "left" }), "apply");
  own.state = "left";
  assert.equal(evaluate({ incarnation: 5, state: "left" }), "ignore");
  assert.equal(expelled.length, 1);
});

Deno.test("SelfMonitor refutes an earlier boot, but yields to a running duplicate", () => {
  const other = (incarnation: number, bootId: string) => ({
    incarnation,
    state: "alive" as const,
    metadata: metadata(bootId),
  });
  const { evaluate, expelled } = fixture("55");
  assert.equal(evaluate(other(6, "11")), "refute");
  assert.equal(evaluate(other(7, "11")), "refute");
  assert.deepEqual(expelled, []);
  evaluate(other(8, "11"));
  assert.equal(expelled.length, 1);
  const winner = fixture("55");
  for (const incarnation of [6, 7, 8, 9]) winner.evaluate(other(incarnation, "99"));
  assert.deepEqual(winner.expelled, []);
});

Deno.test("SelfMonitor yields to the duplicate that started first", () => {
  const yields = (ownBootId: [string, number], theirs: [string, number]) => {
    const { monitor, own, expelled } = fixture(...ownBootId);
    monitor.handleDuplicate(metadata(...theirs), own);
    return expelled.length === 1;
  };
  assert(yields(["11", 2_000], ["99", 1_000]));
  assert(!yields(["99", 1_000], ["11", 2_000]));
  assert(yields(["99", 1_000], ["11", 1_000]));
  assert(!yields(["11", 1_000], ["99", 1_000]));
});
