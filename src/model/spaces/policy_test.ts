import assert from "node:assert/strict";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { memberOf } from "../../../tests/simulation/spaces/cluster.ts";

const MINUTE_MS = 60_000, DAY_MS = 24 * 60 * MINUTE_MS;

Deno.test("a clock that is a day ahead at boot stops nothing until peers confirm it", async () => {
  const server = new SingleHost();
  await server.begin({ max_uptime: 8, max_uptime_unit: "hour" });
  const { host, clock } = server;
  const id = await server.create("web", "home");
  await server.run(id);
  const phaseAfter = async (minutes: number) => {
    await clock.run(minutes * MINUTE_MS);
    return server.space(id)?.state?.phase;
  };
  host.kill();
  host.clockOffsetMs = DAY_MS;
  host.disk.isClockConfirmed = () => false;
  host.start();
  assert.equal(await phaseAfter(3), "running", "no peer has responded yet");
  host.disk.setStatus({ members: [...host.disk.status().members, memberOf("peer", { self: false })] });
  assert.equal(await phaseAfter(20), "running", "the only peer disagrees");
  Object.assign(host.disk, { isClockConfirmed: () => true, agreedWallMs: () => clock.wallMs() });
  assert.equal(await phaseAfter(20), "running", "the majority disagrees");
  host.disk.agreedWallMs = () => host.wallMs;
  assert.equal(await phaseAfter(3), "stopped");
});

Deno.test("spaces that exceed a quota keep running, and the excess is reported", async () => {
  const server = new SingleHost();
  await server.begin({ compute_units: 1 });
  const ids = [await server.create("a", "home"), await server.create("b", "home")];
  for (const id of ids) await server.run(id);
  assert.equal(server.spaces.service.quotaWarning("ana"), undefined);
  await server.during(
    server.host.disk.write([{ op: "update", kind: "user", id: "ana", fields: { compute_units: 1 } }]),
  );
  assert.match(server.spaces.service.quotaWarning("ana") ?? "", /2 of 1 compute units/);
  assert.deepEqual(ids.map((id) => server.space(id)?.state?.phase), ["running", "running"]);
});
