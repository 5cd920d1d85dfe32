import assert from "node:assert/strict";
import { callMcpTool, fleetFixture, fleetJob } from "../../../tests/support/in_process/fleet_fixture.ts";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { wakeSpace } from "../../server/ssh/wake.ts";
import { OPERATOR } from "../accounts/mod.ts";
import { statusOf } from "./space.ts";

const HOUR_MS = 3_600_000;
/** The fixture's clock starts at noon. */
const AFTERNOONS = Array(7).fill({ enabled: true, from: "11:00am", to: "5:00pm" });

Deno.test("a stopped space is outdated exactly while its rendered job differs", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { web: "stopped", fresh: "new" });
  const offered = async (name = "web") =>
    (await fleet.send("root", "GET", `/api/spaces/ann--${name}`)).body.update_available;
  await fleet.editTemplate({ with_ssh: true, description: "new", custom_fields: [{ name: "size", description: "x" }] });
  assert.equal(await offered(), false, "before the host has seen the change");
  await fleet.editTemplate({ job: `# A comment\n${fleetJob().job}` });
  const request = { action: "update", filter: { outdated: true } };
  const { body } = await fleet.during(fleet.send("ann", "POST", "/api/spaces/bulk", request));
  assert.deepEqual([body.results, await offered()], [[], false]);
  await fleet.rotateSecret("web");
  assert.deepEqual([await offered(), await offered("fresh")], [true, false]);
  await fleet.send("ann", "POST", "/api/spaces/web/transfer", { user_id: "ben" });
  assert.equal(fleet.spaces.service.isOutdated(fleet.space("web")), false, "a transfer removes the container");
});

Deno.test("a template that requires an update rejects every start of an outdated space until it is confirmed", async () => {
  await using fleet = await fleetFixture({ require_update: true });
  await fleet.addSpaces("ann", { web: "stopped", up: "running" });
  assert.equal((await fleet.act("ann", "up", "restart")).status, 200);
  await fleet.send("ann", "POST", "/api/spaces/web/share", { shares: ["ben"] });
  await fleet.rotateSecret("web");
  await fleet.rotateSecret("up");
  const REQUIRED = /requires an update .* discards files outside volumes/;

  for (const [name, action] of [["web", "start"], ["up", "restart"]]) {
    const { status, body } = await fleet.act("ann", name, action);
    assert.equal(status, 423);
    assert.match(body.error, REQUIRED);
  }
  assert.equal((await fleet.send("ann", "GET", "/api/spaces/web")).body.update_required, true);
  const login = { principal: (await fleet.signIn("ann")).principal, space: fleet.space("web") };
  await assert.rejects(wakeSpace({ ...fleet, ...fleet.spaces }, login, new AbortController().signal), REQUIRED);
  assert.match((await fleet.knot("ann", "spaces start web")).stderr, REQUIRED);
  assert.equal((await fleet.knot("ann", "spaces start web", { answer: "n" })).code, 1);
  assert.equal((await fleet.knot("ben", "spaces start ann--web", { answer: "y" })).code, 1, "a guest cannot update");
  const path = `/spaces/${fleet.space("web").space_id}`, ann = await fleet.visitor("ann");
  assert.equal((await ann.post(`${path}/start`)).headers.get("Location"), `${path}/update`);
  assert.match(await (await ann.get(`${path}/update`)).text(), /requires this update[^]*outside volumes are lost/);
  assert.deepEqual(fleet.running(), ["box:1 SECRET=old"]);

  assert.equal((await fleet.knot("ann", "spaces start web", { answer: "y" })).code, 0);
  assert.deepEqual(fleet.running().sort(), ["box:1 SECRET=new", "box:1 SECRET=old"]);
});

Deno.test("a schedule does not start a space that requires an update, and starts it once it is updated", async () => {
  await using fleet = await fleetFixture({
    require_update: true,
    schedule_enabled: true,
    schedule: AFTERNOONS,
    auto_start: true,
  });
  await fleet.addSpaces("ann", { web: "stopped" });
  await fleet.addSpaces(
    "ann",
    { witness: "stopped" },
    await fleet.addTemplate("lax", { schedule_enabled: true, schedule: AFTERNOONS, auto_start: true }),
  );
  await fleet.rotateSecret("web");
  fleet.clock.advance(24 * HOUR_MS);
  await fleet.eventually("the schedule opens", () => statusOf(fleet.space("witness")) === "running");
  assert.equal(statusOf(fleet.space("web")), "stopped");
  await fleet.spaces.service.updateInPlace(OPERATOR, fleet.space("web").space_id);
  await fleet.eventually("the schedule starts it", () => statusOf(fleet.space("web")) === "running");
  assert.deepEqual(fleet.running().sort(), ["box:1 SECRET=new", "box:1 SECRET=old"]);
});

Deno.test("an older server prevents requiring updates, and updating its own stopped spaces", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { web: "stopped" });
  await fleet.rotateSecret("web");
  const member = memberStatus("gb");
  const old = { ...member, metadata: { ...member.metadata!, protocolMax: 3, capabilities: undefined } };
  fleet.node.setStatus({ members: [...fleet.node.status().members, old] });
  const { status, body } = await fleet.send("root", "PUT", "/api/templates/box", { require_update: true });
  assert.equal(status, 423);
  assert.ok(body.error.includes(old.label), body.error);
  const id = fleet.space("web").space_id;
  await fleet.node.write([{ op: "update", kind: "space", id, fields: { node_id: old.id } }]);
  const outcome = await fleet.spaces.service.updateInPlace(OPERATOR, id);
  assert.ok(outcome.kind === "wrong_state" && outcome.reason.includes(old.label), JSON.stringify(outcome));
});

Deno.test("a coding agent cannot start a space that requires an update, and receives the reason", async () => {
  await using fleet = await fleetFixture({ require_update: true });
  await fleet.addSpaces("ann", { web: "stopped" });
  await fleet.rotateSecret("web");
  assert.match(
    await callMcpTool(fleet, "ann", { name: "start_space", arguments: { space: "web" } }),
    /requires an update.*"isError":true/,
  );
  assert.equal(statusOf(fleet.space("web")), "stopped");
});
