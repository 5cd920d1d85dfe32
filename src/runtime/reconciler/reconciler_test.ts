import assert from "node:assert/strict";
import { containerSpec } from "../../../tests/fakes/container_spec.ts";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { runSpacesSeed } from "../../../tests/simulation/spaces/run_seed.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { DriverError } from "../drivers/mod.ts";

/** Enough to hit every kind of fault. The nightly tier and `deno task simulate spaces` run more. */
const SEEDS = 8;
const SECOND_MS = 1_000, MINUTE_MS = 60 * SECOND_MS;

Deno.test(`spaces converge despite faults: seeds 1 to ${SEEDS}`, async () => {
  for (let seed = 1; seed <= SEEDS; seed++) await runSpacesSeed(seed);
});

Deno.test("a space follows its host's zone", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.create("web", "home");
  await server.during(server.host.disk.write([{ op: "update", kind: "space", id, fields: { zone: "before" } }]));
  assert.equal(server.space(id)?.zone, "", "the server has no other one");
});

Deno.test("a space runs again after an hour-long engine outage", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home");
  await server.run(id);
  const [engine] = server.host.engines;
  server.host.unreachableEngines.add("docker");
  engine.restart();
  await server.clock.run(60 * MINUTE_MS);
  assert.equal(server.space(id)?.state?.phase, "running", "the state is unchanged while it cannot be observed");
  server.host.unreachableEngines.clear();
  await server.clock.run(MINUTE_MS);
  assert.deepEqual((await server.during(engine.containers({}))).map(({ state }) => state), ["running"]);
});

Deno.test("a start without an engine fails after five minutes, with the reason", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home");
  server.host.unreachableEngines.add("docker");
  server.host.engines[0].restart();
  await server.during(server.spaces.service.act(OPERATOR, id, "start"));
  await server.clock.run(10 * MINUTE_MS);
  const { phase, reason } = server.space(id)!.state!;
  assert.deepEqual([phase, reason], ["failed", "Docker is unreachable from the host server"]);
});

Deno.test("a failing start reports its error and backs off", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home");
  const [engine] = server.host.engines;
  let attempts = 0;
  engine.fault = ({ method }) =>
    method === "start" ? new DriverError("transient", `port 80 is already allocated (${++attempts})`) : undefined;
  void server.spaces.service.act(OPERATOR, id, "start");
  await server.clock.run(MINUTE_MS);
  const { phase, reason } = server.space(id)!.state!;
  assert.equal(phase, "starting");
  assert.match(reason, /^port 80 is already allocated/);
  assert(attempts < 10, `${attempts} attempts`);
});

Deno.test("image pulls do not block other spaces", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home");
  const [engine] = server.host.engines;
  engine.wipe(); // Its images, too.
  engine.fault = ({ method }) => method === "pull" ? "hang" : undefined;
  for (let count = 0; count < 40; count++) {
    const fields = { name: `s${count}`, template_id: "home", user_id: "ana", node_id: server.host.nodeId };
    await server.host.disk.write([{ op: "create", kind: "space", id: `s${count}`, fields }]);
    void server.spaces.service.act(OPERATOR, `s${count}`, "start");
  }
  await server.clock.run(20 * SECOND_MS);
  void server.spaces.service.act(OPERATOR, id, "start");
  await server.clock.run(20 * SECOND_MS);
  assert.equal(server.space(id)?.state?.phase, "starting", "the request was accepted");
});

Deno.test("a failing stop reports its error and is retried", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home");
  await server.run(id);
  const [engine] = server.host.engines;
  const works = engine.fault;
  engine.fault = ({ method }) => method === "stop" ? new DriverError("transient", "permission denied") : undefined;
  await server.during(server.spaces.service.act(OPERATOR, id, "stop"));
  await server.clock.run(10 * MINUTE_MS);
  const { phase, reason } = server.space(id)!.state!;
  assert.deepEqual([phase, reason], ["stopping", "permission denied"]);
  engine.fault = works;
  await server.clock.run(2 * MINUTE_MS);
  assert.equal(server.space(id)?.state?.phase, "stopped");
});

Deno.test("a new start request resets the crash loop counter", async () => {
  const server = new SingleHost();
  await server.begin();
  const fields = { name: "web", template_id: "crashing", user_id: "ana", node_id: server.host.nodeId };
  await server.host.disk.write([{ op: "create", kind: "space", id: "web", fields }]);
  for (const _ of [1, 2]) {
    await server.during(server.spaces.service.act(OPERATOR, "web", "start"));
    await server.clock.run(5 * MINUTE_MS);
    const { phase, reason } = server.space("web")!.state!;
    assert.equal(phase, "failed");
    assert.equal(reason, "The container exited with code 3, 3 times shortly after starting.");
  }
});

Deno.test("spaces stop when their owner is deactivated or deleted, and do not start", async () => {
  const owner = { kind: "user", id: "ana" } as const;
  const ends = [
    [{ op: "update", ...owner, fields: { active: false } }, "The owner's account is deactivated."],
    [{ op: "delete", ...owner }, "The owner's account was deleted."],
  ] as const;
  for (const [change, reason] of ends) {
    const server = new SingleHost();
    await server.begin();
    const id = await server.ranOnce("web", "home");
    await server.run(id);
    await server.during(server.host.disk.write([change]));
    await server.clock.run(2 * MINUTE_MS);
    const { phase, reason: shown } = server.space(id)!.state!;
    assert.deepEqual([phase, shown], ["stopped", reason]);
    const rejected = await server.during(server.spaces.service.act(OPERATOR, id, "start"));
    assert.deepEqual(rejected, { kind: "wrong_state", code: "start_blocked", reason });
  }
});

Deno.test("a space starts although an unmanaged container has its name", async () => {
  const server = new SingleHost();
  await server.begin();
  const [engine] = server.host.engines;
  await server.during(engine.pull("box:1", {}));
  await server.during(engine.create(containerSpec("ana-web")));
  await server.run(await server.create("web", "home"));
});

Deno.test("a space can be updated, stopped and started while the engine cannot remove its old container", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.create("web", "home");
  await server.run(id);
  const [engine] = server.host.engines;
  const works = engine.fault;
  let attempts = 0; // The first attempt leaves a dead container.
  engine.fault = (call) => {
    if (call.method !== "remove") return works(call);
    return attempts++ === 0 ? "lose_response" : new DriverError("transient", "device or resource busy");
  };
  for (let updates = 0; updates < 2; updates++) {
    await server.during(server.spaces.service.act(OPERATOR, id, "update"));
    await server.clock.run(2 * MINUTE_MS);
    const { wanted, state } = server.space(id)!;
    assert.deepEqual([state?.phase, state?.request, state?.update_failed], ["running", wanted.request, ""]);
  }
  await server.clock.run(10 * MINUTE_MS);
  await server.during(server.spaces.service.act(OPERATOR, id, "stop"));
  await server.clock.run(5 * MINUTE_MS);
  assert.equal(server.space(id)?.state?.phase, "stopped", server.space(id)?.state?.reason);
  await server.run(id);
});

Deno.test("a space is recreated if its container is stuck in removal", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.ranOnce("web", "home");
  const [engine] = server.host.engines;
  const [{ id: container }] = await server.during(engine.containers({}));
  const works = engine.fault;
  engine.fault = ({ method }) => method === "remove" ? "lose_response" : undefined;
  await server.during(engine.remove(container).catch(() => {}));
  engine.fault = (call) =>
    call.method === "remove" ? new DriverError("transient", "device or resource busy") : works(call);
  await server.run(id);
  engine.fault = works;
  await server.clock.run(5 * MINUTE_MS);
  assert.equal((await server.during(engine.containers({}))).length, 1);
});

for (const kind of ["template", "user"]) {
  Deno.test(`a start waits for a ${kind} that has not been replicated yet`, async () => {
    const server = new SingleHost();
    await server.begin();
    const { disk, nodeId } = server.host;
    const space = { name: "web", template_id: "home", user_id: "ana", node_id: nodeId, [`${kind}_id`]: "late" };
    await disk.write([{ op: "create", kind: "space", id: "web", fields: space }]);
    await server.during(server.spaces.service.act(OPERATOR, "web", "start"));
    assert.match(server.space("web")!.state!.reason, /has not been replicated/);
    const fields = { name: "late", username: "late", platform: "docker", job: JSON.stringify({ volumes: [] }) };
    await disk.write([{ op: "create", kind, id: "late", fields }]);
    await server.clock.run(3 * MINUTE_MS);
    assert.equal(server.space("web")?.state?.phase, "running");
  });
}

Deno.test("the name of a space cannot select a volume that knot did not create for it", async () => {
  const server = new SingleHost();
  await server.begin({ job: JSON.stringify({ volumes: ["NAME-data"] }) });
  const [engine] = server.host.engines;
  await server.during(engine.createVolume({ name: "postgres-data", labels: {} }));
  await server.run(await server.create("postgres", "home"));
  assert.match(engine.runningSpecs()[0].mounts[0].source, /^postgres-data-[\da-f]{8}$/);
});

Deno.test("a failed start reports its first error, although its retries fail with another one", async () => {
  const server = new SingleHost();
  await server.begin();
  const id = await server.create("web", "home"), errors = [new DriverError("transient", "no space left on device")];
  server.host.engines[0].fault = ({ method }) =>
    method === "create" ? errors.pop() ?? new DriverError("rejected", "the name is in use") : undefined;
  await server.start(id);
  assert.equal(server.space(id)?.state?.reason, "no space left on device (a retry failed too: the name is in use)");
});
