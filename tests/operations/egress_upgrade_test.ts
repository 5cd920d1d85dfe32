import assert from "node:assert/strict";
import { Cluster, knot, releaseBinary } from "../support/mod.ts";

Deno.test("knot 0.4 prevents a restriction, then is not admitted, and cannot open a database that has one", async () => {
  const older = await releaseBinary("0.4");
  await using cluster = await Cluster.start({ servers: 2, transport: "udp" });
  const [here, other] = cluster.servers, [api] = await cluster.signIn();
  const members = async () =>
    (await api.get("/api/cluster-info")).map(({ metadata }: never) => Object(metadata).version);
  const problems = async () => JSON.stringify(await api.get("/api/cluster-info/problems"));
  const template = { name: "box", platform: "docker", job: "image: debian:13" };
  const { template_id } = await api.create("/api/templates", template), path = `/api/templates/${template_id}`;

  // Without a restriction, a server can go back to 0.4.
  await other.stop();
  other.binary = older;
  await other.start();
  await cluster.until("0.4 is a member", async () => /^0\.4/m.test((await members()).join("\n")));
  await assert.rejects(api.update(path, { egress: "internet" }), /requires knot 0\.5.*knot2/);

  await other.stop();
  other.binary = undefined;
  await other.start();
  await cluster.until(
    "the restriction is saved",
    () => api.update(path, { egress: "internet" }).then(() => true, () => false),
  );
  const [, there] = await cluster.signIn();
  await cluster.until("it has replicated", async () => (await there.get(path)).egress[0] === "internet");

  // The client of 0.4 does not know the field, and keeps it.
  const env = { KNOT_SERVER: here.url, KNOT_TOKEN: api.token! };
  assert.equal((await knot(["templates", "edit", "box", "--set", "description=old"], { binary: older, env })).code, 0);
  assert.deepEqual((await api.get(path)).egress, ["internet"]);

  await other.stop();
  const downgrade = await knot(["server", "--config", other.configFile], { binary: older });
  assert.match(downgrade.stdout + downgrade.stderr, /written by a newer knot/);

  await Deno.remove(other.dataDir, { recursive: true });
  other.binary = older;
  await other.spawn();
  await cluster.until("the server is rejected", async () => /outdated_server.*runs knot 0\.4/.test(await problems()));
  assert.doesNotMatch((await members()).join("\n"), /^0\.4\.0$/m);
  await other.stop();
  assert.doesNotMatch((await knot(["admin", "check", "--config", other.configFile])).stdout, /template|user/);

  other.binary = undefined;
  await other.start();
  const [, upgraded] = await cluster.signIn();
  await cluster.until(
    "the upgraded server has joined",
    async () => (await upgraded.get(path)).egress[0] === "internet",
  );
});
