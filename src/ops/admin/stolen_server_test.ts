import assert from "node:assert/strict";
import { accountsFixture } from "../../../tests/support/in_process/accounts_fixture.ts";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { localAdmin } from "./mod.ts";

const KEY = "k".repeat(32);
// Hexadecimal, since the ids are in timestamps.
const self = memberStatus("aa", { self: true });
const [alive, dead] = [memberStatus("bb"), memberStatus("dd", { state: "dead" })];

Deno.test("removeStolen() accepts a live member and lists the secrets on its disk", async () => {
  await using fixture = await accountsFixture();
  const { node, accounts, resources, check } = fixture;
  node.setStatus({ clustered: true, members: [self, alive, dead], nodeId: self.id });
  const changes: unknown[] = [];
  const admin = localAdmin({
    node,
    accounts,
    resources,
    check,
    cluster: {
      key: () => KEY,
      changeKey(key, options) {
        changes.push([key, options]);
        return Promise.resolve({ kind: "committed", copies: 1, members: 3 });
      },
      forget(id, options) {
        changes.push([id, options]);
        return "forgotten";
      },
      leave() {},
    },
  });
  await node.write([{ op: "create", kind: "template_variable", id: "v", fields: { name: "db", value: "secret" } }]);
  await node.write([{ op: "create", kind: "api_token", id: "t", fields: { token_hash: "x" } }]);

  const remove = (member: string, endSessions = false) => admin.removeStolen({ member, key: KEY, endSessions });
  assert.equal((await remove("nobody")).kind, "not_found");
  assert.equal((await remove("aa")).kind, "failed");
  assert.deepEqual(changes, []);
  const removed = await remove("bb");
  assert.ok(removed.kind === "removed" && removed.nodeId === alive.id && removed.endedSessions === undefined);
  assert.deepEqual(removed.exposure.variables, ["db"]);
  assert.deepEqual(changes, [[alive.id, { isStolen: true }], [KEY, { isCompromised: true }]]);
  assert.equal(node.count("api_token"), 1);
  const ended = await remove("dd", true);
  assert.ok(ended.kind === "removed" && ended.endedSessions! >= 1);
  assert.deepEqual([node.count("api_token"), node.count("session")], [0, 0]);
});
