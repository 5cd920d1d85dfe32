import assert from "node:assert/strict";
import { containerSpec } from "../../../tests/fakes/container_spec.ts";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { SchedulerZone } from "../../../tests/simulation/spaces/scheduler_zone.ts";
import type { Value } from "../../cluster/node/mod.ts";
import { movedVolumeName } from "../volumes/mod.ts";

/** Creates a space of a former member, whose volume was named before its owner was renamed. */
async function orphan(labels: Record<string, string>, fields: Record<string, Value> = {}): Promise<SingleHost> {
  const server = new SingleHost();
  await server.begin({ job: JSON.stringify({ platform: "docker", volumes: ["USER-home"] }) });
  await server.during(server.host.engines[0].createVolume({ name: "anne-home", labels }));
  const space = { name: "web", template_id: "home", user_id: "ana", node_id: "former", ...fields };
  await server.during(server.host.disk.write([{ op: "create", kind: "space", id: "web", fields: space }]));
  await server.clock.run(120_000);
  return server;
}

Deno.test("a former member's space is adopted by its volumes", async () => {
  const server = await orphan({ "knot.space": "web", "knot.server": "former" });
  await server.run("web");
  assert.deepEqual(await server.volumes(), ["anne-home"]);
});

Deno.test("a space is not adopted without evidence that it ran here", async () => {
  assert.equal((await orphan({})).space("web")?.node_id, "former");
});

Deno.test("a migrated space mounts upstream's volume, but not while upstream's container runs", async () => {
  const server = await orphan({}, { volume_data: { "anne-home": { id: "anne-home", type: "volume" } } });
  const [engine] = server.host.engines;
  const spec = containerSpec("upstream", { mounts: [{ source: "anne-home", target: "/home", modes: [] }] });
  await server.during(engine.pull(spec.image, {}).then(() => engine.create(spec)).then((id) => engine.start(id)));
  await server.start("web");
  assert.match(server.space("web")!.state!.reason, /stop container "upstream" first/);
  engine.exit("upstream", 0);
  await server.run("web");
  assert.deepEqual(await server.volumes(), ["anne-home"]);
});

Deno.test("another host's migrated space is not adopted through a volume of the same name", async () => {
  const volume_data = { "anne-home": { id: "anne-home", type: "volume" } };
  const server = await orphan({}, { volume_data });
  const fields = { name: "far", template_id: "home", user_id: "ana", node_id: "other", volume_data };
  await server.during(server.host.disk.write([{ op: "create", kind: "space", id: "far", fields }]));
  await server.clock.run(120_000);
  assert.deepEqual([server.space("web")?.node_id, server.space("far")?.node_id], [server.host.nodeId, "other"]);
});

for (const restore of ["--new-cluster", "--replace"]) {
  Deno.test(`after a restore with ${restore}, a moved space mounts the copy of its latest move`, async () => {
    const server = new SingleHost();
    await server.begin();
    const { engines: [engine], disk, nodeId } = server.host;
    const id = crypto.randomUUID(), node_id = restore === "--replace" ? nodeId : "former";
    const copy = (sequence: number) =>
      movedVolumeName("space::{space.id}-home", { spaceId: id, moveId: "m", sequence });
    for (const name of [`${id}-home`, copy(2), copy(10)]) {
      await server.during(engine.createVolume({ name, labels: { "knot.space": id, "knot.server": node_id } }));
    }
    const move_state = { id: "m", from: "source", to: node_id, sequence: 10, phase: "done", reason: "" };
    const fields = { name: "web", template_id: "home", user_id: "ana", node_id, move_state };
    await server.during(disk.write([{ op: "create", kind: "space", id, fields }]));
    await server.clock.run(120_000);
    await server.run(id);
    const [{ volumes }] = await server.during(server.spaces.drivers.instances(id));
    assert.deepEqual(volumes?.map(({ name }) => name), [copy(10)]);
  });
}

Deno.test("a migrated space without a host gets one in its zone, unless an engine may hold its files", async () => {
  using zone = await SchedulerZone.start();
  const [host] = zone.hosts;
  const template = {
    name: "job",
    platform: "kubernetes",
    job: JSON.stringify({ volumes: ["USER-home"] }),
    active: true,
  };
  await host.disk.write([{ op: "create", kind: "template", id: "job", fields: template }]);
  const state = { server: "", request: "", phase: "stopped", has_started: true };
  const spaces = {
    scheduled: { template_id: "job", state, volume_data: { "anne-home": { id: "anne-home", type: "nomad" } } },
    unstarted: { template_id: "shared" },
    elsewhere: { template_id: "job", state, zone: "other" },
    container: { template_id: "shared", state },
  };
  for (const [id, space] of Object.entries(spaces)) {
    const fields = { name: id, user_id: "ana", node_id: "", ...space };
    await host.disk.write([{ op: "create", kind: "space", id, fields }]);
    await zone.act(host, id, "start");
  }
  await zone.clock.run(120_000);
  assert.deepEqual([...zone.scheduler.instances.keys()].sort(), ["scheduled", "unstarted"]);
  assert.deepEqual([...zone.scheduler.volumes.keys()].sort(), ["anne-home", "cache", "unstarted-data"]);
});
