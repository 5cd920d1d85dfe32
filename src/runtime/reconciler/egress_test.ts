import assert from "node:assert/strict";
import { fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { CONTAINER_TOO_OPEN, statusOf, statusReader } from "../../model/spaces/mod.ts";
import type { EgressPolicy } from "../../model/templates/mod.ts";
import { DriverError } from "../drivers/mod.ts";

/** Ann's space `web`, of a template with a policy. */
async function fixture(egress: EgressPolicy, state: "running" | "stopped" | "new" = "running", more = {}) {
  const fleet = await fleetFixture({ egress, ...more });
  await fleet.addSpaces("ann", { web: state });
  const gateways = () => fleet.engine.runningSpecs().filter(({ labels }) => "knot.gateway" in labels);
  return Object.assign(fleet, {
    /** The configuration of the running gateways. */
    rules: () => JSON.stringify(gateways().map(({ environment, command }) => [environment, command])),
    /** The networks of the running containers of the job. */
    networks: () =>
      fleet.engine.runningSpecs().filter(({ image }) => /^box:/.test(image)).map(({ network }) => network),
    status: () => statusReader(fleet.node)(fleet.space("web")),
    gatewayId: async () =>
      (await fleet.during(fleet.engine.containers({ "knot.gateway": fleet.space("web").state!.container_id })))[0].id,
  });
}

Deno.test("a changed list applies to a running space, without a restart or an update", async () => {
  await using fleet = await fixture(["a.org", "b.org"]);
  const { state, space_id } = fleet.space("web");
  assert.deepEqual(fleet.networks(), ["none"]);
  assert.match(fleet.rules(), /b\.org/);
  await fleet.editTemplate({ egress: ["a.org", "c.org"] });
  await fleet.eventually("the template's list applies", () => /c\.org/.test(fleet.rules()));
  assert.doesNotMatch(fleet.rules(), /b\.org/);
  await fleet.send("ann", "PUT", `/api/spaces/${space_id}`, { egress: "none" });
  await fleet.eventually("the gateway is gone", () => fleet.rules() === "[]");
  await fleet.send("ann", "PUT", `/api/spaces/${space_id}`, { egress: "a.org" });
  await fleet.eventually(
    "the space's list applies",
    () => /a\.org/.test(fleet.rules()) && fleet.status().code === "running",
  );
  assert.doesNotMatch(fleet.rules(), /c\.org/);
  assert.deepEqual(fleet.space("web").state, state);
  assert.equal(fleet.spaces.service.isOutdated(fleet.space("web")), false);
});

Deno.test("restricting an open space stops it, and only an update starts it again", async () => {
  await using fleet = await fixture("open");
  const { service } = fleet.spaces, hash = fleet.space("web").state!.made_from;
  await fleet.editTemplate({ egress: ["internet"] });
  await fleet.eventually("the space stops", () => statusOf(fleet.space("web")) === "stopped");
  assert.equal(fleet.status().reason, CONTAINER_TOO_OPEN);
  assert.equal((await fleet.act("ann", "web", "start")).body.code, "update_required");

  // A server that has not seen the restriction accepts the start, and the host rejects it.
  const wanted = { run: true, request: "elsewhere", restart: false, renew: false };
  await fleet.node.write([{ op: "update", kind: "space", id: fleet.space("web").space_id, fields: { wanted } }]);
  await fleet.settle();
  assert.deepEqual([fleet.networks(), fleet.status().reason], [[], CONTAINER_TOO_OPEN]);

  await fleet.act("ann", "web", "update");
  assert.deepEqual([fleet.networks(), fleet.status().code], [["none"], "running"]);
  assert.deepEqual([service.isOutdated(fleet.space("web")), fleet.space("web").state!.made_from], [false, hash]);
});

Deno.test("a failed update does not roll back to an open container", async () => {
  await using fleet = await fixture("open", "stopped");
  await fleet.editTemplate({ egress: "none" });
  fleet.engine.fault = ({ method }) => method === "create" ? new DriverError("rejected", "no room") : undefined;
  await fleet.act("ann", "web", "update");
  assert.deepEqual(fleet.networks(), []);
  assert.match(fleet.status().reason, /previous container cannot restrict outbound access: .*no room/);
});

Deno.test("a job that has gained a bypass gets no container in a space with a list of its own", async () => {
  await using fleet = await fixture("open", "new");
  await fleet.send("ann", "PUT", `/api/spaces/${fleet.space("web").space_id}`, { egress: "a.org" });
  await fleet.editTemplate({ job: "image: box:1\nprivileged: true\n" });
  await fleet.act("ann", "web", "start");
  assert.deepEqual([fleet.networks(), fleet.status().code], [[], "failed"]);
  assert.match(fleet.status().reason, /restricted outbound access, because its job has privileged/);
});

Deno.test("a space whose gateway exits is offline with the reason, until it is repaired", async () => {
  await using fleet = await fixture(["a.org"]);
  const { container_id } = fleet.space("web").state!;
  fleet.engine.fault = ({ method }) => method === "create" ? new DriverError("transient", "no room") : undefined;
  fleet.engine.exit(await fleet.gatewayId(), 137);
  await fleet.eventually("the space is offline", () => /no room/.test(fleet.status().reason));
  const { body } = await fleet.send("ann", "GET", "/api/spaces/web");
  assert.deepEqual([body.status.code, body.state, body.healthy], ["offline", "running", false]);
  fleet.engine.fault = () => undefined;
  await fleet.eventually("the space is back", () => fleet.status().code === "running");
  assert.match(fleet.rules(), /a\.org/);
  assert.equal(fleet.space("web").state!.container_id, container_id);
});

Deno.test("a space is not reported as running, and gets no setup, before it is connected", async () => {
  await using fleet = await fixture(["a.org"], "new", { on_start_script: "true" });
  let attempts = 0;
  fleet.engine.fault = ({ method }) =>
    method === "wait" && ++attempts <= 3 ? new DriverError("transient", "no cable") : undefined;
  await fleet.send("ann", "POST", "/api/spaces/web/start");
  await fleet.eventually(
    "the link has failed three times",
    () => attempts === 3 && /no cable/.test(fleet.status().reason),
  );
  assert.deepEqual([fleet.status().code, fleet.space("web").setup.status], ["starting", "none"]);
  await fleet.eventually("the space runs", () => statusOf(fleet.space("web")) === "running");
  assert.match(fleet.rules(), /a\.org/);
});

Deno.test("lifting a restriction opens the gateway and offers an update", async () => {
  await using fleet = await fixture(["a.org"]);
  await fleet.editTemplate({ egress: "open" });
  await fleet.eventually("the gateway passes everything", () => fleet.rules().includes("0.0.0.0/0"));
  assert.equal(fleet.spaces.service.isOutdated(fleet.space("web")), true);
  await fleet.act("ann", "web", "update");
  assert.equal(fleet.rules(), "[]");
  assert.notDeepEqual(fleet.networks(), ["none"]);
});

Deno.test("a database from before the restriction leaves a restricted container offline", async () => {
  await using fleet = await fixture("open", "new");
  const older = fleet.node.state("template", fleet.templateId)!;
  await fleet.editTemplate({ egress: ["a.org"] });
  await fleet.act("ann", "web", "start");
  fleet.node.rollBack([...fleet.node.states.values()].map((state) => state.id === older.id ? older : state));
  await fleet.eventually("the space is offline", () => fleet.status().code === "offline");
  assert.deepEqual([fleet.rules(), fleet.networks()], ["[]", ["none"]]);
});

Deno.test("a space whose restricted template is deleted reaches nothing, also with its next template", async () => {
  await using fleet = await fixture(["a.org"]);
  await fleet.addSpaces("ann", { gone: "stopped" });
  const { service } = fleet.spaces, goneId = fleet.space("gone").space_id;
  await service.delete(OPERATOR, goneId);
  await fleet.node.write([{ op: "delete", kind: "template", id: fleet.templateId }]); // As behind a partition.
  await fleet.eventually("the gateway is gone", () => fleet.rules() === "[]");
  assert.equal((await fleet.during(service.undelete(OPERATOR, goneId))).kind, "created");
  const template_id = await fleet.addTemplate("wide");
  for (const name of ["web", "gone"]) {
    assert.equal((await service.update(OPERATOR, fleet.space(name).space_id, { template_id })).kind, "updated");
    assert.equal(fleet.space(name).egress, "none", name);
  }
});

Deno.test("an undelete keeps a list that was set after the space's first start", async () => {
  await using fleet = await fixture("open", "stopped");
  const { service } = fleet.spaces, id = fleet.space("web").space_id;
  await service.update(OPERATOR, id, { egress: "a.org" });
  await fleet.eventually("the host has seen it", () => fleet.space("web").details?.needs_restriction === true);
  await service.delete(OPERATOR, id);
  assert.equal((await fleet.during(service.undelete(OPERATOR, id))).kind, "created");
  assert.deepEqual(fleet.space("web").egress, ["a.org"]);
});
