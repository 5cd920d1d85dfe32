import assert from "node:assert/strict";
import { apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";

Deno.test("cluster info counts each server's allocated and running spaces", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const members = [memberStatus("au", { self: true }), memberStatus("gb")];
  fixture.node.setStatus({ members });
  const server = members[1].id;
  const user_id = await fixture.user("ann");
  for (const phase of ["running", "stopped"]) {
    const state = { server, request: "1", phase, reason: "", engine: "docker", container_id: phase };
    const fields = { name: phase, user_id, node_id: server, state };
    await fixture.node.write([{ op: "create", kind: "space", id: phase, fields }]);
  }
  const { body: [au, gb] } = await fixture.send("GET", "/api/cluster-info", { as });
  assert.deepEqual([au.metadata.allocated_spaces, au.metadata.running_spaces], ["0", "0"]);
  assert.deepEqual([gb.metadata.allocated_spaces, gb.metadata.running_spaces], ["2", "1"]);
});

Deno.test("the API and the metrics list the same problems, until they end", async () => {
  await using fixture = await apiFixture();
  const as = await fixture.admin();
  const get = (path: string) => fixture.send("GET", path, { as });
  const findings = [{ code: "clock_skew", detail: "its clock is 5 s ahead of ours" }] as const;
  const members = [memberStatus("au", { self: true }), memberStatus("gb", { findings })];
  fixture.node.setStatus({ members });
  assert.deepEqual((await get("/api/cluster-info/problems")).body.problems, [{
    code: "clock_skew",
    severity: "warning",
    node_id: members[1].id,
    server: "knot-gb",
    message: "knot-gb has a wrong clock: its clock is 5 s ahead of ours",
    remedy: "Enable time synchronization (NTP). The data needs no repair.",
  }]);
  assert.equal((await get("/api/cluster-info")).body[1].metadata.problem, findings[0].detail);
  assert.match((await get("/metrics")).text, /^knot_cluster_problems\{code="clock_skew",severity="warning"\} 1$/m);
  fixture.node.setStatus({ members: [members[0], memberStatus("gb")] });
  assert.deepEqual((await get("/api/cluster-info/problems")).body, { problems: [] });
  assert.doesNotMatch((await get("/metrics")).text, /^knot_cluster_problems\S* [^0]/m);
});
