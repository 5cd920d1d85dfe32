import assert from "node:assert/strict";
import { fleetFixture, fleetJob } from "../../../../tests/support/in_process/fleet_fixture.ts";
import { formFields } from "../../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR } from "../../../model/accounts/mod.ts";
import { statusOf } from "../../../model/spaces/mod.ts";
import { DriverError } from "../../../runtime/drivers/mod.ts";

const locationOf = (response: Response) => response.headers.get("Location")!;

Deno.test("an admin filters the list, and updates and stops the selected spaces after confirming", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { up: "running", down: "stopped", spared: "running" });
  await fleet.addSpaces(
    "ben",
    { plain: "running" },
    await fleet.addTemplate("plain", { job: "image: a", volumes: "" }),
  );
  for (const name of ["up", "down", "spared"]) await fleet.rotateSecret(name);
  const root = await fleet.visitor("root"), text = async (path: string) => await (await root.get(path)).text();
  const listed = async (query: string) =>
    [...(await text(`/spaces?who=everybody&${query}`)).matchAll(/data-said="(\w+):/g)].map(([, name]) => name);
  assert.deepEqual(await listed("outdated=true&state=stopped"), ["down"]);
  assert.deepEqual(await listed(`template=plain&server=${fleet.space("up").node_id}`), ["plain"]);
  assert.deepEqual(await listed("unused_for=1d"), []);
  assert.match(await text("/spaces?who=everybody&template=bix"), /is not a known template/);

  const [, link] = /href="([^"]+)">Update 3 outdated/.exec(await text("/spaces?who=everybody&template=box"))!;
  const path = link.replaceAll("&amp;", "&"), confirmation = await text(path);
  assert.match(confirmation, /Update 3 spaces\?[^]*outside volumes are lost/);
  const space = formFields(confirmation).space.filter((id) => id !== fleet.space("spared").space_id);
  assert.match(confirmation, /The template is unchanged[^<]*variables: secret/);
  const results = locationOf(await root.post(path, { space }));
  assert.match(await text(results), /Rollout of 2 spaces/);
  await fleet.settle();
  assert.match(await text(results), /Finished.*2 updated/s);
  assert.deepEqual([await listed("outdated=true"), await listed("state=stopped")], [["spared"], ["down"]]);

  assert.equal((await root.post("/spaces/-/stop")).status, 303);
  await root.submit("/spaces/-/stop?who=everybody&template=box", {});
  await fleet.settle();
  assert.deepEqual(await listed("state=running"), ["plain"]);
  const ann = await fleet.visitor("ann");
  const rejected = await ann.post("/spaces/-/stop", { space: fleet.space("plain").space_id });
  assert.match(await (await ann.get(locationOf(rejected))).text(), /1 failed.*No space found/s);
  assert.equal(locationOf(await ann.get(results)), "/spaces", "results are private");
  await ann.post("/spaces/spared/update", { keep_stopped: "true" });
  await fleet.settle();
  assert.deepEqual([await listed("outdated=true"), statusOf(fleet.space("spared"))], [[], "stopped"]);
});

Deno.test("a rollout shows each version's diff without values, and then follows each space to its result", async () => {
  await using fleet = await fleetFixture();
  await fleet.resources.variables.update(OPERATOR, "v", { value: "hunter2", protected: true });
  await fleet.addSpaces("ann", { first: "running" });
  await fleet.editTemplate(fleetJob("box:2"));
  await fleet.addSpaces("ann", { second: "running" });
  await fleet.editTemplate(fleetJob("box:3"));
  await fleet.addSpaces("ann", { current: "running" });
  const root = await fleet.visitor("root"), ann = await fleet.visitor("ann");
  const text = async (path: string, visitor = root) => await (await fleet.during(visitor.get(path))).text();
  const space = ["first", "second", "current"].map((name) => fleet.space(name).space_id);
  const path = `/spaces/-/update?${space.map((id) => `space=${id}`).join("&")}`, confirmation = await text(path);
  assert.match(confirmation, /For first<.*-image: box:1.*\+image: box:3.*For second<.*-image: box:2.*\+image: box:3/s);
  assert.match(confirmation, /current<.*Skipped.*Up to date/s);
  assert.doesNotMatch(confirmation, /hunter2/);
  assert.doesNotMatch(await text(path, ann), /box:\d/, "only those who manage templates see their history");

  const pull = fleet.engine.pull.bind(fleet.engine), released = Promise.withResolvers<void>();
  fleet.engine.pull = (...args) => released.promise.then(() => pull(...args));
  const results = locationOf(await root.post(path, { space }));
  assert.match(await text(`${results}?part=live`), /1 of 3 finished.*2 updating, 1 skipped/s);
  released.resolve();
  await fleet.settle();
  assert.match(await text(results), /Finished.*2 updated, 1 skipped/s);

  await fleet.editTemplate(fleetJob("box:4"));
  fleet.engine.pull = () => Promise.reject(new DriverError("rejected", "no such image"));
  const failing = locationOf(await fleet.during(root.post(path, { space: space[0] })));
  assert.match(await text(results), /2 updated/, "a later edit does not change the results");
  await fleet.settle();
  assert.match(await text(failing), /1 failed.*no such image/s);
});
