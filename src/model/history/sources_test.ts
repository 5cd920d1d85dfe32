import assert from "node:assert/strict";
import { LinkCluster } from "../../../tests/support/in_process/link_cluster.ts";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { systemClock as clock } from "../../base/mod.ts";
import { ADMIN_ROLE_ID } from "../../cluster/records/mod.ts";
import { OPERATOR } from "../accounts/mod.ts";
import { findVersions, serveHistory } from "./sources.ts";

Deno.test("members share their versions with a user whose permission they confirm, except of local variables", async () => {
  await using cluster = new LinkCluster();
  const [a, b] = [await cluster.add({ protocolMax: 5 }), await cluster.add({ protocolMax: 5 })];
  const old = await cluster.add({ protocolMax: 4 });
  serveHistory(a.links, a.node);
  await a.node.setUp([
    { op: "create", kind: "user", id: "root", fields: { active: true }, sets: { roles: [ADMIN_ROLE_ID] } },
    { op: "create", kind: "user", id: "nobody", fields: { active: true } },
  ]);
  // The other servers receive only the tombstones.
  for (const kind of ["template_variable", "local_variable"]) {
    const create = { op: "create", kind, id: kind, fields: { name: "motd", value: "hello" } } as const;
    await a.node.write([create, { op: "delete", kind, id: kind, editor: "root" }]);
  }
  await until("The tombstone arrives", 30_000, () => b.node.isKnown("template_variable", "template_variable"));
  const query = { kind: "template_variable", ids: ["template_variable"] };
  const find = (userId: string) => findVersions({ ...b, clock }, { ...OPERATOR, userId }, query);

  const { versions, missing } = await find("root");
  assert.deepEqual(versions.map(({ name, deletion }) => [name, deletion]), [["motd", { editor: "root" }]]);
  assert.deepEqual(missing, [{
    node_id: old.id,
    server: "zone3",
    reason: "It runs knot 0.4.0, which keeps no history",
  }]);
  const denied = await find("nobody");
  assert.deepEqual(denied.versions, []);
  assert.match(denied.missing[0].reason, /Manage Variables permission/);
  const local = { kind: "local_variable", ids: ["local_variable"], userId: "root", known: [] };
  await assert.rejects(b.links.open(a.id, "history.find", local), /shares no history/);
});
