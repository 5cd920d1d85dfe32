import assert from "node:assert/strict";
import { accountsFixture } from "../../../tests/support/in_process/accounts_fixture.ts";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import type { MemberStatus } from "../../cluster/node/mod.ts";
import { localAdmin, type Outcome } from "./mod.ts";

/** Runs a callback with the admin interface of a server among `members`, of which `responding` report their views. */
async function withAdmin<T>(
  members: readonly MemberStatus[],
  task: (admin: ReturnType<typeof localAdmin>, done: string[]) => Promise<T>,
  responding: readonly MemberStatus[] = [],
): Promise<T> {
  await using fixture = await accountsFixture();
  const { node, accounts, resources, check } = fixture;
  node.setStatus({ clustered: true, members, nodeId: members[0].id });
  node.peerViews = () => Promise.resolve(new Map([members[0], ...responding].map(({ id }) => [id, []])));
  const done: string[] = [];
  const cluster = {
    ...KEY,
    forget: (id: string) => {
      done.push(`forget ${id}`);
      return "forgotten" as const;
    },
    leave: () => void done.push("leave"),
  };
  return await task(localAdmin({ node, accounts, resources, check, cluster }), done);
}

const KEY = { key: () => "", changeKey: () => Promise.resolve({ kind: "not_found", id: "" } as const) };

const self = memberStatus("au", { self: true });
const [alive, dead] = [memberStatus("gb"), memberStatus("us", { state: "dead" })];

Deno.test("forgetMember() accepts an ID suffix of at least six digits", async () => {
  const outcomes = await withAdmin([self, alive, dead], async (admin, done) => {
    const outcomes = [await admin.forgetMember("0000us"), await admin.forgetMember("00us")];
    assert.deepEqual(done, [`forget ${dead.id}`]);
    return outcomes;
  });
  assert.deepEqual(outcomes[0], { kind: "forgotten", nodeId: dead.id, address: "us.internal:3100", spared: 0 });
  assert.deepEqual(outcomes[1], { kind: "not_found" });
});

Deno.test("forgetMember() resolves an ambiguous name only if exactly one match is down", async () => {
  const sameZone = (name: string, state: "alive" | "dead" | "leaving") => memberStatus(name, { state, zone: "gb" });
  const forget = (...members: MemberStatus[]) =>
    withAdmin<Outcome<"forgetMember">>([self, ...members], (admin) => admin.forgetMember("gb"));
  const [up, down] = [sameZone("a", "alive"), sameZone("b", "leaving")];
  const outcome = await forget(up, down);
  assert.deepEqual(outcome, { kind: "forgotten", nodeId: down.id, address: "b.internal:3100", spared: 1 });
  assert.equal((await forget(down, sameZone("c", "dead"))).kind, "ambiguous");
  assert.equal((await forget(up, sameZone("c", "alive"))).kind, "ambiguous");
});

Deno.test("leaveCluster() reports how many peers were reachable", async () => {
  const leave = (responding: MemberStatus[]) =>
    withAdmin([self, alive, dead], async (admin, done) => {
      const outcome = await admin.leaveCluster();
      assert.deepEqual(done, ["leave"]);
      return outcome;
    }, responding);
  assert.deepEqual(await leave([alive]), { kind: "leaving", nodeId: self.id, reached: 1, others: 2 });
  assert.deepEqual(await leave([]), { kind: "leaving", nodeId: self.id, reached: 0, others: 2 });
});

Deno.test("forgetMember() and leaveCluster() are audited, unless no member matches", async () => {
  await using fixture = await accountsFixture();
  const { node, accounts, resources, check } = fixture;
  node.setStatus({ clustered: true, members: [self, dead], nodeId: self.id });
  node.peerViews = () => Promise.resolve(new Map());
  const cluster = { ...KEY, forget: () => "forgotten" as const, leave: () => {} };
  const admin = localAdmin({ node, accounts, resources, check, cluster });
  await admin.forgetMember("nobody");
  await admin.forgetMember(dead.id);
  await admin.leaveCluster();
  const { items } = await accounts.audit.find({ text: "Cluster" }, { start: 0, itemsMax: 10 });
  assert.deepEqual(items.map(({ event }) => event).sort(), ["Cluster Forget", "Cluster Leave"]);
});
