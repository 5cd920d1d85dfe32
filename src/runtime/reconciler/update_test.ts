import assert from "node:assert/strict";
import type { SimulatedTemplate } from "../../../tests/simulation/spaces/templates.ts";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { DriverError } from "../drivers/mod.ts";
import { reasonOf } from "../../model/spaces/mod.ts";

const MINUTE_MS = 60_000;

/** Creates a running space and returns its container. */
async function running() {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home");
  await server.run(id);
  const [engine] = server.host.engines;
  const containers = () => server.during(engine.containers({}));
  const update = async (plan: Partial<SimulatedTemplate>) => {
    const job = JSON.stringify({ platform: "docker", volumes: ["SPACE-home"], ...plan });
    await server.during(server.host.disk.write([{ op: "update", kind: "template", id: "home", fields: { job } }]));
    await server.during(server.spaces.service.act(OPERATOR, id, "update"));
    await server.clock.run(10 * MINUTE_MS);
  };
  return { server, engine, id, containers, update, before: (await containers())[0] };
}

/** Ways for an update to fail: in the template, or in an engine call. */
const FAILURES: ReadonlyArray<
  readonly [description: string, plan: Partial<SimulatedTemplate>, rejected: string, reason: RegExp]
> = [
  ["whose image is missing", { image: "box:2" }, "pull", /: cannot pull$/],
  ["whose job is invalid", { isBroken: true }, "", /is invalid/],
  ["that the engine rejects", {}, "create", /: cannot create$/],
  ["that does not start", {}, "start", /: cannot start$/],
  ["that exits immediately", { command: "exit 3" }, "", /exited with code 3, 3 times/],
];

for (const [description, plan, rejected, reason] of FAILURES) {
  Deno.test(`an update to a container ${description} is rolled back`, async () => {
    const { server, engine, id, containers, update, before } = await running();
    engine.fault = ({ method, subject }) =>
      method === rejected && subject !== before.id ? new DriverError("rejected", `cannot ${method}`) : undefined;
    await update(plan);
    const space = server.space(id)!;
    assert.equal(space.state?.phase, "running", space.state?.reason);
    assert.match(reasonOf(space), reason);
    assert.deepEqual(await containers(), [before]);
  });
}

Deno.test("an update removes the old container once the new one is stable", async () => {
  const { server, id, containers, update, before } = await running();
  await update({ volumes: [] });
  const [after, ...others] = await containers();
  assert.deepEqual([others, after.name, after.state], [[], before.name, "running"]);
  assert.notEqual(after.id, before.id);
  assert.equal(reasonOf(server.space(id)!), "");
});

Deno.test("a template change during the image pull offers an update", async () => {
  const server = new SingleHost();
  await server.begin();
  const [engine] = server.host.engines;
  engine.fault = ({ method }) => {
    const job = JSON.stringify({ platform: "docker", volumes: [] });
    if (method === "pull") {
      void server.host.disk.write([{ op: "update", kind: "template", id: "home", fields: { job } }]);
    }
    return undefined;
  };
  const id = await server.create("web", "home");
  await server.run(id);
  assert.equal(server.spaces.service.isOutdated(server.space(id)!), true);
});
