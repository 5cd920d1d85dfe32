import assert from "node:assert/strict";
import { silentLog } from "../../../tests/fakes/silent_log.ts";
import { SimulatedEngine } from "../../../tests/fakes/simulated_engine.ts";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { dockerDrivers, DriverError } from "./mod.ts";
import { DriverRegistry } from "./registry.ts";

Deno.test("an unusable runtime is logged once, as a warning unless it is just not installed", async () => {
  const clock = new VirtualClock();
  const log = silentLog();
  const probes = Array.from({ length: 4 }, () => Promise.withResolvers<void>());
  const failingEngine = (name: "docker" | "podman", reason: string) => {
    const engine = new SimulatedEngine({ clock, name });
    let count = name === "docker" ? 0 : 2;
    engine.fault = () => {
      probes[count++]?.resolve();
      return new DriverError("unavailable", `Unreachable: ${reason}`);
    };
    return engine;
  };
  const registry = new DriverRegistry({
    drivers: dockerDrivers([
      failingEngine("docker", "Permission denied (os error 13)"),
      failingEngine("podman", "No such file or directory (os error 2)"),
    ], { serverId: "here", isMember: () => true }),
    clock,
    log,
    onAvailabilityChange() {},
    onConnect() {},
    onInstanceChange() {},
  });
  registry.start();
  const later = Promise.all(probes.map(({ promise }) => promise));
  let isProbed = false;
  void later.then(() => isProbed = true);
  while (!isProbed) {
    clock.advance(1_000);
    await new Promise((resolve) => setTimeout(resolve));
  }
  registry.close();
  assert.deepEqual(log.lines.map(({ level, fields }) => [level, fields]), [
    ["warn", { driver: "docker", reason: "Unreachable: Permission denied (os error 13)" }],
    ["info", { driver: "podman", reason: "Unreachable: No such file or directory (os error 2)" }],
  ]);
});

Deno.test("a space keeps its driver even if that is no longer configured", async () => {
  const clock = new VirtualClock();
  const available = Promise.withResolvers<void>();
  const podman = new SimulatedEngine({ clock, name: "podman" });
  const onAvailabilityChange = () => available.resolve();
  const registry = new DriverRegistry({
    drivers: dockerDrivers([podman], { serverId: "here", isMember: () => true }),
    clock,
    log: silentLog(),
    onAvailabilityChange,
    onConnect() {},
    onInstanceChange() {},
  });
  registry.start();
  await available.promise;
  assert.equal(registry.forPlatform("container").name, "podman");
  assert.equal(registry.forPlatform("podman", "docker").name, "podman"); // Its template now selects another engine.
  assert.throws(() => registry.forPlatform("container", "docker"), /Docker is unreachable/);
  await assert.rejects(registry.instances(undefined, "docker"), /Docker is unreachable/);
  registry.close();
});

Deno.test("a failing driver does not block the others", async () => {
  const clock = new VirtualClock();
  const [docker, podman] = (["docker", "podman"] as const).map((name) => new SimulatedEngine({ clock, name }));
  podman.fault = ({ method }) => method === "containers" ? new DriverError("transient", "overloaded") : undefined;
  const available = Promise.withResolvers<void>();
  const registry = new DriverRegistry({
    drivers: dockerDrivers([docker, podman], { serverId: "here", isMember: () => true }),
    clock,
    log: silentLog(),
    onAvailabilityChange: ({ length }) => length === 2 && available.resolve(),
    onConnect() {},
    onInstanceChange() {},
  });
  registry.start();
  await available.promise;
  assert.deepEqual([await registry.instances(undefined), await registry.instances(undefined, "docker")], [[], []]);
  await assert.rejects(registry.instances(undefined, "podman"), /overloaded/);
  registry.close();
});

Deno.test("Podman is used once when Docker's address also leads to it", async () => {
  const server = new SingleHost();
  const [docker] = server.host.engines;
  const podman = new Proxy(docker, {
    get(engine, name) {
      const value = Reflect.get(engine, name, engine);
      return name === "name" ? "podman" : typeof value === "function" ? value.bind(engine) : value;
    },
  });
  Object.assign(server.host, { engines: [docker, podman] });
  await server.begin({ platform: "container" });
  await server.run(await server.create("web", "home"));
  assert.deepEqual(server.spaces.drivers.available.map(({ name }) => name), ["podman"]);
  assert.equal((await server.during(docker.containers({}))).length, 1);
});
