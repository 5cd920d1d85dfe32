import assert from "node:assert/strict";
import { openEngine } from "../../src/runtime/drivers/mod.ts";
import { startEngine } from "../support/engines/real_engine.ts";
import {
  checkFirstStart,
  checkRunningServices,
  readFromService,
  serviceTemplate,
  untilService,
} from "../support/engines/service_suite.ts";
import { DEADLINE_MS, HostedSpace, IDLE } from "../support/engines/space_host.ts";
import { loadImage } from "../support/engines/test_images.ts";
import { Cluster, knot, until } from "../support/mod.ts";
import { requestMove, untilMoveEnds, untilRunning } from "./move/space.ts";

const LIMITS =
  "cd /sys/fs/cgroup; cat pids/pids.max memory/memory.limit_in_bytes 2>/dev/null || cat pids.max memory.max";

Deno.test("a space with services on Docker and Podman", async (t) => {
  await using docker = await startEngine("docker"), podman = await startEngine("podman");
  const engines = [docker, podman];
  const [image] = await Promise.all(engines.map((engine) => loadImage(engine, "service", { Volumes: { "/app": {} } })));
  const serverArgs = (
    index: number,
  ) => [`--${engines[index].name}-host`, engines[index].host, "--default-memory", "64M"];
  await using cluster = await Cluster.start({ servers: 2, transport: "udp", serverArgs });
  const [api] = await cluster.signIn();
  const create = async (name: string, template: object) => {
    const { template_id } = await api.create("/api/templates", { name, platform: "container", ...template });
    await until("the engine is found", DEADLINE_MS, () => api.create("/api/spaces", { name, template_id, zone: "au" }));
    return new HostedSpace(api, name);
  };
  const space = await create("shop", serviceTemplate(image));
  const inService = async (command: string) =>
    (await api.request("POST", `${space.path}/run-command`, { service: "db", command })).body.output.trim();
  const checkEngine = async (t: Deno.TestContext) => {
    await t.step("both containers have the default limits", async () => {
      for (const output of [await space.run(LIMITS), await inService(LIMITS)]) assert.equal(output, `8192\n${2 ** 26}`);
    });
    await checkRunningServices(t, space);
  };

  await t.step("the setup waits for the service's health check", () => checkFirstStart(space));
  await t.step("an export warns that it omits the service", async () => {
    const { code, stderr } = await knot(["spaces", "export", "shop", "-"], {
      env: { KNOT_SERVER: api.url, KNOT_TOKEN: api.token! },
    });
    assert.equal(code, 0, stderr);
    assert.match(stderr, /lacks the volumes of these services: db/);
  });
  await t.step("on Docker", checkEngine);

  await t.step("the service's volumes, including its image's, survive a move and an update", async () => {
    await Promise.all([inService("echo service >/app/owner"), space.run("echo space >/app/owner")]);
    await requestMove(api, "gb");
    const { phase, message } = await untilMoveEnds(api);
    assert.equal(phase, "done", message);
    await untilRunning(api);
    await space.act("update");
    assert.equal(await readFromService(space, "ready"), "database");
    assert.deepEqual([await inService("cat /app/owner"), await space.run("cat /app/owner")], ["service", "space"]);
  });
  await t.step("on Podman", checkEngine);

  const broken = await create("broken", {
    job: `services:\n  space: { image: ${image}, ${IDLE} }\n  typo: { image: ${image}, command: [absent] }
  hungry: { image: ${image}, command: [sh, -c, "tail /dev/zero; sleep 0.5; exit 4"], memory: 8M, memswap_limit: 8M }`,
  });
  await t.step("failing services are explained, and the kill of a child is not given as the cause", async () => {
    await broken.act("start");
    await untilService(broken, "typo", /^failed: .*"absent".* not found/);
    await untilService(broken, "hungry", /^failed: exited with code 4: another process was killed earlier/);
    assert.equal(await broken.run("echo up"), "up");
  });

  await t.step("deleting the spaces removes all their containers", async () => {
    for (const each of [space, broken]) {
      assert.equal((await each.act("stop")).services[0].state, "stopped");
      await api.remove(each.path);
    }
    for (const real of engines) {
      using engine = openEngine(real);
      await until("no container is left", DEADLINE_MS, async () => (await engine.containers({})).length === 0);
    }
  });
});
