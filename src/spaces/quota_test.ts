import assert from "node:assert/strict";
import { SingleHost } from "../../tests/simulation/spaces/single_host.ts";
import { OPERATOR } from "../accounts/mod.ts";

const MOMENT_MS = 100;

Deno.test("starting a space that is stopping does not count its compute units twice", async () => {
  const server = new SingleHost();
  await server.begin({ compute_units: 1 });
  const id = await server.create("web", "home");
  await server.during(
    server.host.disk.write([{ op: "update", kind: "user", id: "ana", fields: { compute_units: 1 } }]),
  );
  await server.run(id);
  for (const action of ["stop", "start"] as const) {
    const outcome = server.spaces.service.act(OPERATOR, id, action);
    await server.clock.run(MOMENT_MS);
    assert.equal((await outcome).kind, "updated", action);
  }
});

Deno.test("the schedule of a remote space is left to its host", async () => {
  const server = new SingleHost();
  const never = Array.from({ length: 7 }, () => ({ enabled: false, from: "9:00am", to: "5:00pm" }));
  await server.begin({ schedule_enabled: true, schedule: never });
  const id = await server.create("web", "home");
  const start = async () => (await server.during(server.spaces.service.act(OPERATOR, id, "start"))).kind;
  assert.equal(await start(), "unavailable");
  await server.during(server.host.disk.write([{ op: "update", kind: "space", id, fields: { node_id: "sydney" } }]));
  assert.equal(await start(), "updated");
});

Deno.test("concurrent requests cannot exceed a quota", async () => {
  const server = new SingleHost();
  await server.begin({ compute_units: 1 });
  const fields = { compute_units: 1, max_spaces: 2 };
  await server.during(server.host.disk.write([{ op: "update", kind: "user", id: "ana", fields }]));
  const { service } = server.spaces;
  const together = async (tasks: ReadonlyArray<Promise<{ readonly kind: string }>>) =>
    (await server.during(Promise.all(tasks))).map(({ kind }) => kind);
  const create = (name: string) => service.create(OPERATOR, { name, template_id: "home", user_id: "ana" });
  assert.deepEqual(await together(["a1", "a2", "a3"].map(create)), ["created", "created", "invalid"]);
  const ids = server.host.disk.list("space").map(({ id }) => id);
  assert.deepEqual(await together(ids.map((id) => service.act(OPERATOR, id, "start"))), ["updated", "over_limit"]);
});
