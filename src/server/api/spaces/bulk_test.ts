import assert from "node:assert/strict";
import { fleetFixture } from "../../../../tests/support/in_process/fleet_fixture.ts";
import { OPERATOR } from "../../../model/accounts/mod.ts";
import { LastUseRecorder } from "../../../model/spaces/mod.ts";

const HOUR_MS = 3_600_000;

Deno.test("spaces are filtered by template, server, zone, state, update and last use, in all zones", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { up: "running", down: "stopped", fresh: "new" });
  await fleet.addSpaces(
    "ben",
    { plain: "running" },
    await fleet.addTemplate("plain", { job: "image: a", volumes: "" }),
  );
  const far = {
    name: "far",
    zone: "gb",
    node_id: "gone",
    user_id: fleet.space("up").user_id,
    template_id: fleet.templateId,
  };
  await fleet.node.write([{ op: "create", kind: "space", id: "far", fields: far }]);
  await fleet.rotateSecret("up");
  await fleet.rotateSecret("down");
  fleet.clock.advance(3 * HOUR_MS);
  await fleet.act("ben", "plain", "restart");
  const list = (query: string, user = "root") => fleet.send(user, "GET", `/api/spaces?${query}`);
  const names = async (query: string, user?: string) => {
    const { body } = await list(query, user);
    return body.error ?? body.spaces.map(({ name }: { name: string }) => name).join(" ");
  };
  const { hostname } = fleet.node.status().members[0].metadata!;
  const expected = {
    "": "down fresh plain up",
    "template=box": "down far fresh up",
    "template=box&all_zones=false": "down fresh up",
    [`server=${hostname}&state=running`]: "plain up",
    "server=gone": "far",
    "zone=gb": "far",
    "outdated=true": "down up",
    "outdated=false&user_id=ann": "far fresh",
    "unused_for=2h": "down far fresh up",
    "unused_for=1d": "",
    "used_within=2h": "plain",
  };
  for (const [query, spaces] of Object.entries(expected)) assert.equal(await names(query), spaces, query);
  assert.equal(await names("state=running", "ben"), "plain");
  for (const query of ["template=bix", "server=x", "zone=x", "state=off", "outdated=yes", "unused_for=3"]) {
    const { status, body } = await list(query);
    assert.deepEqual([status, Object.keys(body.fields)], [400, [query.split("=")[0]]]);
  }

  await fleet.spaces.service.updateInPlace(OPERATOR, fleet.space("up").space_id);
  await fleet.settle();
  assert.equal(await names("used_within=2h"), "plain", "a rollout is no use");
  const { principal } = await fleet.signIn("root");
  using connection = await fleet.spaces.connector.connect(principal, fleet.space("up"), "exec");
  (await connection.exec({ command: ["true"] })).close();
  await fleet.eventually(
    "the command counts as use",
    () => fleet.space("up").last_used_ms > fleet.clock.wallMs() - HOUR_MS,
  );
});

Deno.test("traffic is written at most once an hour", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { web: "new" });
  const recorder = new LastUseRecorder(fleet), versions = new Set<string>();
  for (let minute = 0; minute < 150; minute += 10) {
    recorder.touch(fleet.space("web").space_id);
    await fleet.send("ann", "GET", "/api/spaces");
    versions.add(fleet.space("web").version);
    fleet.clock.advance(600_000);
  }
  assert.equal(versions.size, 3);
});

Deno.test("a bulk request reports on each space, and rejects a selection that could be a mistake", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { up: "running", down: "stopped" });
  await fleet.addSpaces("ben", { hidden: "running", shared: "running" });
  await fleet.send("ben", "POST", "/api/spaces/shared/share", { shares: ["ann"] });
  await fleet.rotateSecret("shared");
  const bulk = (body: object, query = "") => fleet.send("ann", "POST", `/api/spaces/bulk${query}`, body);
  const invalidInputs = [
    {},
    { filter: {} },
    { filter: { template: "" } },
    { filter: { all_users: true, templat: "x" } },
    { filter: { user: "ben" } },
    { space_ids: ["up"], dryrun: true },
    { space_ids: ["up"], filter: { state: "failed" } },
  ];
  for (const invalidInput of invalidInputs) {
    assert.equal((await bulk({ action: "stop", ...invalidInput })).status, 400, JSON.stringify(invalidInput));
  }
  assert.equal((await bulk({ action: "stop", space_ids: ["up"] }, "?dry_run=true")).status, 400);

  const hidden = fleet.space("hidden").space_id;
  const outcomes = async (body: object) =>
    (await bulk(body)).body.results.map(({ name, result }: Record<string, string>) => `${name} ${result}`);
  assert.deepEqual(await outcomes({ action: "update", space_ids: ["shared"] }), ["shared failed"]);
  const request = { action: "stop", space_ids: ["up", fleet.space("up").space_id, "down", hidden] };
  assert.deepEqual(await outcomes({ ...request, dry_run: true }), ["up planned", "down skipped", `${hidden} failed`]);
  assert.deepEqual(await outcomes(request), ["up requested", "down skipped", `${hidden} failed`]);
  await fleet.settle();
  assert.equal(fleet.running().length, 2);
});
