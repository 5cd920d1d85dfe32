import assert from "node:assert/strict";
import { containerSpec } from "../../tests/fakes/container_spec.ts";
import { QuietServer } from "../../tests/simulation/spaces/quiet_server.ts";
import type { Value } from "../node/mod.ts";

/** Creates a space of a former member, whose volume was named before its owner was renamed. */
async function orphan(labels: Record<string, string>, fields: Record<string, Value> = {}): Promise<QuietServer> {
  const server = new QuietServer();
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
