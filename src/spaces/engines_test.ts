import assert from "node:assert/strict";
import { silentLog } from "../../tests/fakes/silent_log.ts";
import { SimulatedEngine } from "../../tests/fakes/simulated_engine.ts";
import { QuietServer } from "../../tests/simulation/spaces/quiet_server.ts";
import { VirtualClock } from "../../tests/fakes/virtual_clock.ts";
import { DriverError } from "../drivers/mod.ts";
import { Engines } from "./engines.ts";

Deno.test("the log says once why an engine cannot be used, and nothing of one that is not installed", async () => {
  const clock = new VirtualClock();
  const log = silentLog();
  const asked = Array.from({ length: 4 }, () => Promise.withResolvers<void>());
  const engineThat = (name: "docker" | "podman", reason: string) => {
    const engine = new SimulatedEngine({ clock, name });
    let count = name === "docker" ? 0 : 2;
    engine.fault = () => {
      asked[count++]?.resolve();
      return new DriverError("unavailable", `It does not answer: ${reason}`);
    };
    return engine;
  };
  const engines = new Engines({
    engines: [
      engineThat("docker", "Permission denied (os error 13)"),
      engineThat("podman", "No such file or directory (os error 2)"),
    ],
    clock,
    log,
    onChange() {},
    onLine() {},
    onEvent() {},
  });
  engines.start();
  const later = Promise.all(asked.map(({ promise }) => promise));
  let isAsked = false;
  void later.then(() => isAsked = true);
  while (!isAsked) {
    clock.advance(1_000);
    await new Promise((resolve) => setTimeout(resolve));
  }
  engines.close();
  assert.deepEqual(log.lines.map(({ level, fields }) => [level, fields]), [
    ["warn", { engine: "docker", reason: "It does not answer: Permission denied (os error 13)" }],
  ]);
});

Deno.test("a space stays with its engine, also when the server's settings name it no more", async () => {
  const clock = new VirtualClock();
  const answers = Promise.withResolvers<void>();
  const podman = new SimulatedEngine({ clock, name: "podman" });
  const onChange = () => answers.resolve();
  const engines = new Engines({
    engines: [podman],
    clock,
    log: silentLog(),
    onChange,
    onLine() {},
    onEvent() {},
  });
  engines.start();
  await answers.promise;
  assert.equal(engines.forPlatform("container", ""), podman);
  assert.equal(engines.forPlatform("podman", "docker"), podman); // Its template wants another one now.
  assert.throws(() => engines.forPlatform("container", "docker"), /Docker does not answer/);
  await assert.rejects(engines.containers({}, "docker"), /Docker does not answer/);
  engines.close();
});

Deno.test("an engine that is ill does not hold up what another one has", async () => {
  const clock = new VirtualClock();
  const [docker, podman] = (["docker", "podman"] as const).map((name) => new SimulatedEngine({ clock, name }));
  podman.fault = ({ method }) => method === "containers" ? new DriverError("transient", "it is ill") : undefined;
  const answer = Promise.withResolvers<void>();
  const engines = new Engines({
    engines: [docker, podman],
    clock,
    log: silentLog(),
    onChange: ({ length }) => length === 2 && answer.resolve(),
    onLine() {},
    onEvent() {},
  });
  engines.start();
  await answer.promise;
  assert.deepEqual([await engines.containers({}), await engines.containers({}, "docker")], [[], []]);
  await assert.rejects(engines.containers({}, "podman"), /it is ill/);
  engines.close();
});

Deno.test("Podman is one engine, also where Docker's address leads to it", async () => {
  const server = new QuietServer();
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
  assert.deepEqual(server.spaces.engines.answering.map(({ name }) => name), ["podman"]);
  assert.equal((await server.during(docker.containers({}))).length, 1);
});
