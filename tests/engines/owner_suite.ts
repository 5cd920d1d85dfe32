/** The owners of empty volumes, which each engine version treats differently. */
import assert from "node:assert/strict";
import type { ContainerSpec, Engine, Instance } from "../../src/runtime/drivers/mod.ts";
import { type DriverTarget, TestSpace } from "../conformance/driver_suite.ts";
import type { RealEngine } from "../support/engines/real_engine.ts";
import { loadImage } from "../support/engines/test_images.ts";
import { outputOf } from "./engine_suite.ts";

/** A driver with its engine. */
export interface OwnerTarget extends DriverTarget {
  readonly real: RealEngine;
  readonly engine: Engine;
}

const signal = new AbortController().signal;

/** Declares the tests. `target` is called once per test. */
export function testOwners(title: string, target: () => OwnerTarget): void {
  let developerImage: Promise<string> | undefined;
  const test = (behavior: string, run: (space: TestSpace, target: OwnerTarget) => Promise<void>) =>
    Deno.test(`${title} owners: ${behavior}`, async () => {
      developerImage ??= loadImage(target().real, "developer", { User: "dev", Env: ["PATH=/bin"] });
      await using space = new TestSpace({ ...target(), image: await developerImage });
      await run(space, target());
    });

  test("empty volumes stay with the user through workers and a restart", async (space) => {
    const paths = ["/data", "/app", "/tmp", "/home/dev/.cache/pip"];
    const instance = await launch(space, paths);
    const owners = () => space.run(instance, `stat -c '%u:%g %a' ${paths.join(" ")} /home/dev/.cache`);
    const expected = ["755", "755", "1777", "755", "755"].map((mode) => `1000:1001 ${mode}`).join("\n");
    assert.equal(await owners(), expected);
    await readWithWorkers(space, instance);
    assert.equal(await owners(), expected);
    await restart(space, instance);
    assert.equal(await owners(), expected);
  });

  test("a hardened container gets its volume, and a read-only mount is left alone", async (space) => {
    const mounts = [
      { source: `${space.id}-0`, target: "/app", modes: [] },
      { source: `${space.id}-1`, target: "/root", modes: ["ro"] },
    ];
    const instance = await launch(space, ["/app", "/root"], { mounts, readOnly: true, capDrop: ["ALL"] });
    assert.equal(await space.run(instance, "stat -c %u /app /root"), "1000\n0");
  });

  test("a root space keeps the image's owner and its own choice, also in a copy", async (space, { driver }) => {
    const instance = await launch(space, ["/data", "/home/dev"], { user: "0" });
    await space.run(instance, "chown 12:34 /data; chmod 700 /data");
    await readWithWorkers(space, instance);
    await restart(space, instance);
    assert.equal(await space.run(instance, "stat -c '%u:%g %a' /data /home/dev"), "12:34 700\n1000:1001 755");
    const access = { workload: space.workload(), signal };
    const archive = await Array.fromAsync(await driver.volumes.read({ ...access, name: `${space.id}-0` }));
    await driver.volumes.write({ ...access, name: space.volume }, ReadableStream.from(archive));
    await driver.remove(instance);
    const copy = await space.launch(space.workload({ user: "0" }));
    assert.equal(await space.run(copy, "stat -c '%u:%g %a' /data"), "12:34 700");
  });

  test("a container that knot 0.4 started keeps its volume, or gets it back", async (space, { driver, engine }) => {
    const workload = space.workload();
    await driver.create(workload, { signal, onProgress() {}, reserveImageVolume: () => assert.fail() });
    const [instance] = await space.instances();
    const chown = async (owner: string) =>
      await outputOf(await engine.run(instance.id, { command: ["chown", owner, "/data"], user: "0" }));
    await engine.start(instance.id);
    await chown("1000:1001");
    await readWithWorkers(space, instance);
    assert.equal(await space.run(instance, "stat -c %u:%g /data"), "1000:1001");
    await chown("0:0");
    await restart(space, instance);
    assert.equal(await space.run(instance, "stat -c %u:%g /data"), "1000:1001");
  });
}

function launch(space: TestSpace, paths: string[], changes: Partial<ContainerSpec> = {}): Promise<Instance> {
  const mounts = paths.map((target, index) => ({ source: `${space.id}-${index}`, target, modes: [] }));
  return space.launch({ ...space.workload({ mounts, ...changes }), volumes: mounts.map(({ source }) => source) });
}

/** Mounts the volumes as a snapshot does, and the first one as a move does. */
async function readWithWorkers(space: TestSpace, instance: Instance): Promise<void> {
  const { volumes: store } = space.driver, access = { workload: space.workload(), signal };
  const volumes = Object.fromEntries(instance.volumes!.map(({ name }) => [`/volumes/${name}`, name]));
  await using _worker = await store.startWorker({ ...access, purpose: "snapshot", access: "read", volumes });
  await Array.fromAsync(await store.read({ ...access, name: instance.volumes![0].name }));
}

async function restart(space: TestSpace, instance: Instance): Promise<void> {
  await space.driver.stop(instance, { gracePeriodMs: 0 });
  await space.driver.start(instance, space.workload());
}
