import assert from "node:assert/strict";
import { SchedulerZone } from "../../../tests/simulation/spaces/scheduler_zone.ts";
import { OPERATOR } from "../accounts/mod.ts";

Deno.test("a stopped scheduler space whose job mounts a user's volume cannot be transferred", async () => {
  using zone = await SchedulerZone.start({ servers: 1 });
  const [host] = zone.hosts;
  await host.disk.write([
    { op: "update", kind: "template", id: "shared", fields: { job: JSON.stringify({ volumes: ["USER-home"] }) } },
  ]);
  await zone.create(host, "web");
  await zone.act(host, "web", "start");
  await zone.act(host, "web", "stop");
  const transfer = host.spaces!.service.transfer({ ...OPERATOR, userId: "ana" }, "web", { user_id: "bob" });
  assert.match(JSON.stringify(await zone.settle(transfer)), /belongs to the current owner/);
});
