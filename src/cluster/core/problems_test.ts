import assert from "node:assert/strict";
import { TestEnv } from "../../../tests/fakes/test_env.ts";
import { type Membership, MemberTable, type NodeMetadata } from "../membership/mod.ts";
import type { Effect } from "./effect.ts";
import { Problems } from "./problems.ts";

/** Creates the problem tracker of server "a" among `names`, with the given peer clock offsets. */
function setUpProblems(names: string, offsetsMs: Record<string, number> = {}) {
  const members = new MemberTable();
  for (const id of names) {
    const metadata = { address: `${id}:1` } as NodeMetadata;
    members.apply({ id, incarnation: 0, state: "alive", metadata }, 0);
  }
  const env = new TestEnv<Effect>((kind, id) => kind === "member" && watch.retry(id));
  const contact = (id: string) => ({ clockOffsetMs: offsetsMs[id] });
  const watch: Problems = new Problems("a", env, { members, contact } as unknown as Membership);
  /** Addresses that were tried over a stream. */
  const tried = () => env.effects.flatMap((effect) => effect.kind === "send" ? effect.to.address : []);
  const levels = () => env.lines.map((line) => line.split(":")[0]);
  return { watch, levels, tried, member: (id: string) => members.get(id)!, offsetsMs, run: env.advance.bind(env) };
}

const details = (watch: Problems, id: string) => watch.of(id).map(({ detail }) => detail);

Deno.test("Problems reports an unreachable live member once", () => {
  const { watch, levels, tried, run } = setUpProblems("abc");
  watch.failed({ address: "b:1" }, "it refused");
  assert.deepEqual(details(watch, "b"), [], "the member may just have crashed");
  run(5_000);
  assert.deepEqual(tried(), ["b:1"]);
  watch.failed({ id: "b", address: "elsewhere:1" }, 'Cannot connect to "elsewhere:1": it timed out');
  watch.failed({ id: "b", address: "elsewhere:1" }, "it timed out");
  assert.deepEqual(details(watch, "b"), ["connection failed: it timed out"]);
  assert.ok(watch.isUnreachable("b"));
  run(36_000);
  assert.deepEqual(tried(), ["b:1", "b:1"], "the connection is retried to detect recovery");
  watch.connected("b", "b:1");
  watch.connected("b", "b:1");
  run(100_000);
  assert.deepEqual(tried(), ["b:1", "b:1"]);
  assert.deepEqual(details(watch, "b"), []);
  assert.deepEqual(levels(), ["warn", "info"]);
});

Deno.test("Problems ignores connection failures to dying members, unknown peers and itself", () => {
  const { watch, levels, member, run } = setUpProblems("abc");
  for (const address of ["b:1", "x:1", "a:1"]) watch.failed({ address }, "it refused");
  run(5_000);
  member("b").state = "suspect";
  for (const address of ["b:1", "x:1", "a:1"]) watch.failed({ address }, "it refused");
  member("b").state = "dead";
  watch.forget("b");
  watch.failed({ address: "b:1" }, "it refused");
  run(60_000);
  assert.deepEqual(levels(), []);
  assert.ok(!watch.isUnreachable("b"));
});

Deno.test("Problems keeps a dead member's last connection error", () => {
  const { watch, member } = setUpProblems("abc");
  watch.failed({ address: "b:1" }, 'Cannot connect to "b:1": it refused');
  member("b").state = "dead";
  watch.forget("b");
  assert.equal(watch.lastFailure("b"), "it refused");
  assert.equal(watch.lastFailure("c"), undefined);
  watch.failed({ address: "b:1" }, "no route to it");
  assert.equal(watch.lastFailure("b"), "no route to it");
  watch.statusReceived("b", {});
  assert.equal(watch.lastFailure("b"), undefined, "the earlier failure is cleared");
  watch.failed({ id: "b", address: "b:1" }, "it refused");
  member("b").state = "left";
  watch.forget("b");
  assert.equal(watch.lastFailure("b"), undefined);
});

Deno.test("Problems reports a member whose disk is unwritable", () => {
  const { watch, levels } = setUpProblems("ab");
  watch.statusReceived("b", { diskRefuses: true });
  watch.statusReceived("b", { diskRefuses: true });
  assert.deepEqual(details(watch, "b"), ["its disk is full, failing or not responding"]);
  watch.statusReceived("b", {});
  assert.deepEqual(details(watch, "b"), []);
  assert.deepEqual(levels(), ["warn", "info"]);
});

Deno.test("Problems reports the local clock if it disagrees with the majority", () => {
  const { watch, levels, offsetsMs } = setUpProblems("abc", { b: -5_000, c: -5_400 });
  watch.statusReceived("b", {});
  assert.equal(details(watch, "a")[0], "its clock is 5 s ahead of the other servers'");
  assert.deepEqual(details(watch, "b"), []);
  for (const id of "bc") offsetsMs[id] = -1_500;
  watch.statusReceived("b", {});
  assert.notEqual(details(watch, "a")[0], undefined, "the skew clears only below the lower threshold");
  for (const id of "bc") offsetsMs[id] = -500;
  watch.statusReceived("b", {});
  assert.equal(details(watch, "a")[0], undefined);
  assert.deepEqual(levels(), ["warn", "info"]);
});

Deno.test("Problems reports a member's clock if the local one agrees with the majority", () => {
  const { watch, levels } = setUpProblems("abc", { b: 130_000, c: 20 });
  watch.statusReceived("b", {});
  watch.statusReceived("c", {});
  assert.deepEqual(details(watch, "b"), ["its clock is 2 min ahead of ours"]);
  assert.deepEqual(details(watch, "c"), []);
  assert.equal(details(watch, "a")[0], undefined);
  assert.deepEqual(levels(), []);
});

Deno.test("Problems detects an unreachable advertised address", () => {
  const { watch, tried, run } = setUpProblems("ab");
  watch.checkAddress("b");
  watch.checkAddress("b");
  assert.deepEqual(tried(), ["b:1"]);
  watch.failed({ address: "b:1" }, "it refused");
  watch.connected("b", "10.0.0.9:53122");
  run(5_000);
  watch.failed({ address: "b:1" }, "it refused");
  assert.deepEqual(details(watch, "b"), ["connection failed: it refused"]);
  assert.ok(!watch.isUnreachable("b"), "the member is also reachable over its inbound stream");
  watch.connected("b", "b:1");
  assert.deepEqual(details(watch, "b"), []);
});
