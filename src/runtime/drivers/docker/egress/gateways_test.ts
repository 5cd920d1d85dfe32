import assert from "node:assert/strict";
import { SimulatedEngine } from "../../../../../tests/fakes/simulated_engine.ts";
import { systemClock } from "../../../../base/mod.ts";
import { effectiveEgress } from "../../../../model/templates/mod.ts";
import { DriverError, type Workload } from "../../driver.ts";
import { idleJob } from "../../worker.ts";
import { DockerDriver } from "../driver.ts";
import { MemberRanges } from "./member_ranges.ts";

const OPTIONS = {
  signal: new AbortController().signal,
  onProgress() {},
  reserveImageVolume: () => Promise.resolve(""),
};
const PORTS = [{ hostPort: 8080, containerPort: 80, protocol: "tcp" }] as const;

function workloadWith(list: string[] | "open" | "none"): Workload {
  const job = idleJob({ name: "box", pull: "missing" }, { mounts: [], memoryBytes: 0 });
  return {
    ...{ spaceId: "s", spaceName: "box", userId: "u", requestId: "r", specHash: "h", templateId: "t", volumes: [] },
    job: { ...job, container: { ...job.container, network: "", ports: PORTS } },
    egress: effectiveEgress(list, "open"),
  };
}

async function createSpace(list: string[] | "open" = ["pypi.org"]) {
  const engine = new SimulatedEngine({ clock: systemClock }), routes: string[] = [], workload = workloadWith(list);
  const network = { ranges: ["10.213.0.0/16"], hostRoutes: () => Promise.resolve(routes), gatewayImage: "prebuilt" };
  const driver = new DockerDriver({ engine, serverId: "here", isMember: () => true, network });
  await driver.create(workload, OPTIONS);
  const [instance] = await driver.instances();
  const status = async (space = workload) => (await driver.gateways.observe(instance, space)).kind;
  const gateway = async () => (await engine.containers({ "knot.gateway": instance.id }))[0];
  return { engine, driver, routes, workload, instance, status, gateway };
}

Deno.test("a restricted container has no network, and its gateway publishes its ports", async () => {
  const { engine, driver, workload, instance, status } = await createSpace();
  await driver.start(instance, workload);
  assert.deepEqual(engine.runningSpecs().map(({ image, network }) => [image, network]), [
    ["box", "none"],
    ["prebuilt", "knot-user-u"],
  ]);
  const [{ ports, isRestricted }, ...others] = await driver.instances();
  assert.deepEqual([ports, isRestricted, others, await status()], [PORTS, true, [], "current"]);
  await driver.remove(instance);
  assert.deepEqual([await engine.containers({}), await engine.networks()], [[], []]);
});

Deno.test("a container that was created open does not start under a restriction", async () => {
  const { driver, instance } = await createSpace("open");
  await assert.rejects(driver.start(instance, workloadWith("none")), /created without its egress restriction/);
});

Deno.test("a gateway that outlives its container's run is offline, and is removed or replaced", async () => {
  const { engine, driver, workload, instance, status } = await createSpace();
  await driver.start(instance, workload);
  engine.exit(instance.id, 1);
  assert.equal((await driver.instances())[0].state, "stopping");
  await engine.start(instance.id);
  assert.equal(await status(), "offline");
  await driver.gateways.connect(instance, workload, OPTIONS);
  assert.equal(await status(), "current");
  engine.removeExternally(instance.id);
  const [orphan] = await driver.instances();
  assert.equal(orphan.state, "removing");
  await driver.remove(orphan);
  assert.deepEqual(await engine.containers({}), []);
});

Deno.test("a gateway is outdated by another list or a new public range of the host, and by nothing else", async () => {
  const { driver, routes, workload, instance, status, gateway } = await createSpace();
  routes.push("198.51.100.7/24");
  await driver.start(instance, workload);
  const { id } = await gateway();
  routes.splice(0, 1, "10.213.0.64/26", "fe80::1/64");
  await driver.gateways.connect(instance, workload, OPTIONS);
  assert.equal((await gateway()).id, id);
  assert.deepEqual([await status(workloadWith(["internet"])), await status(workloadWith("none"))], [
    "outdated",
    "outdated",
  ]);
  routes.push("203.0.113.9/32");
  assert.equal(await status(), "outdated");
});

Deno.test("the old list does not stay in force if its replacement fails, at whichever step", async () => {
  for (const failing of ["hasImage", "create", "start", "wait", "rename"]) {
    const { engine, driver, workload, instance, status } = await createSpace();
    await driver.start(instance, workload);
    engine.fault = ({ method }) => method === failing ? new DriverError("transient", "broken") : undefined;
    await assert.rejects(driver.gateways.connect(instance, workloadWith(["npmjs.org"]), OPTIONS), /broken/);
    assert.deepEqual([await status(), (await engine.containers({})).length], ["offline", 1], failing);
  }
});

Deno.test("a start whose cable fails leaves nothing running", async () => {
  const { engine, driver, workload, instance } = await createSpace();
  engine.fault = ({ method }) => method === "wait" ? new DriverError("transient", "broken") : undefined;
  await assert.rejects(driver.start(instance, workload), /Cannot connect the space to its egress gateway: broken/);
  assert.deepEqual(engine.runningSpecs(), []);
});

Deno.test("an online worker has no more network than its space", async () => {
  const { engine, driver } = await createSpace();
  for (const [list, networks] of [["none", ["none"]], [["pypi.org"], ["none", "knot-user-u"]]] as const) {
    const workload = workloadWith(list === "none" ? list : [...list]);
    await using _ = await driver.volumes.startWorker({
      ...OPTIONS,
      purpose: "a",
      access: "read",
      online: true,
      volumes: {},
      workload,
    });
    assert.deepEqual(
      engine.runningSpecs().map(({ network, ports }) => [network, ports]),
      networks.map((name) => [name, []]),
    );
    assert.equal((await driver.instances()).length, 1);
  }
  assert.equal((await engine.containers({})).length, 1);
});

Deno.test("the addresses of members become ranges, whatever their transport", async () => {
  const addresses = ["203.0.113.7:3001", "wss://203.0.113.8/", ""];
  assert.deepEqual(await new MemberRanges(systemClock).resolve(addresses), ["203.0.113.7/32", "203.0.113.8/32"]);
});
