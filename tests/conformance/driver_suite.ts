/** The contract of the `Driver` interface, run against every implementation. */
import assert from "node:assert/strict";
import { packTar, unpackTar } from "modern-tar";
import {
  type ContainerSpec,
  type CreateOptions,
  type Driver,
  DriverError,
  type Instance,
  type Workload,
} from "../../src/runtime/drivers/mod.ts";
import { collectStdout } from "../support/collect_stdout.ts";
import { until } from "../../tools/local_cluster/deadline.ts";
import { containerSpec } from "../fakes/container_spec.ts";

const DEADLINE_MS = 120_000;
const IDLE = "trap 'exit 0' TERM; while :; do sleep 1 & wait; done";
const STOP = { gracePeriodMs: 2_000 };

/** A driver under test. */
export interface DriverTarget {
  readonly driver: Driver;
  /** A busybox image that needs no pull. */
  readonly image: string;
}

/** One space with a volume at `/data`. Disposing of it removes its instances and volumes. */
export class TestSpace implements AsyncDisposable {
  readonly id = crypto.randomUUID();
  readonly volume = `${this.id}-data`;
  readonly driver: Driver;
  readonly #image: string;
  #requests = 0;

  constructor({ driver, image }: DriverTarget) {
    this.driver = driver;
    this.#image = image;
  }

  /** Builds the workload of a new request. */
  workload(changes: Partial<ContainerSpec> = {}): Workload {
    const mounts = [{ source: this.volume, target: "/data", modes: [] }];
    const defaults = { image: this.#image, command: ["sh", "-c", IDLE], mounts };
    const { labels: _, ...container } = containerSpec(`test-${this.id}`, { ...defaults, ...changes });
    return {
      spaceId: this.id,
      spaceName: "web",
      userId: "ann",
      requestId: `request${++this.#requests}`,
      specHash: "0123456789abcdef",
      templateId: "box",
      volumes: [this.volume],
      job: { kind: "container", container, pull: "missing" },
    };
  }

  /** Creates and starts an instance, and waits for it to reach a state. */
  async launch(
    workload = this.workload(),
    { state = "running", replaces }: { state?: Instance["state"] } & Pick<CreateOptions, "replaces"> = {},
  ): Promise<Instance> {
    const reserveImageVolume = (target: string) => Promise.resolve(this.id + target.replaceAll("/", "-"));
    await this.driver.create(workload, {
      replaces,
      reserveImageVolume,
      signal: new AbortController().signal,
      onProgress() {},
    });
    const find = async () => (await this.instances()).find(({ requestId }) => requestId === workload.requestId);
    const created = await find();
    assert.ok(created, "the instance is listed as soon as create() returns");
    if (created.state === "created") await this.driver.start(created, workload);
    return await until(`the instance is ${state}`, DEADLINE_MS, async () => {
      const instance = await find();
      assert.equal(instance?.state, state, instance?.reason);
      return instance!;
    });
  }

  instances(): Promise<Instance[]> {
    return this.driver.instances(this.id);
  }

  /** Runs a shell script and returns its trimmed stdout. */
  async run(instance: Instance, script: string): Promise<string> {
    return (await collectStdout(await this.driver.exec(instance, { command: ["sh", "-c", script] }), DEADLINE_MS))
      .trim();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const instance of await this.instances()) await this.driver.remove(instance);
    for (const { name, spaceId } of await this.driver.volumes.list()) {
      if (spaceId === this.id) {
        await until("the volume is removed", DEADLINE_MS, () => this.driver.volumes.remove(name).then(() => true));
      }
    }
  }
}

type Cases = Readonly<Record<string, (space: TestSpace, driver: Driver) => Promise<void>>>;

const CASES: Cases = {
  async "reports an instance's workload, and stops and removes it idempotently"(space, driver) {
    const workload = space.workload();
    const instance = await space.launch(workload);
    const { spaceId, requestId, specHash, templateId } = workload;
    assert.partialDeepStrictEqual(instance, {
      spaceId,
      requestId,
      specHash,
      templateId,
      volumes: [{ name: space.volume, target: "/data" }],
    });
    assert.ok((await driver.instances()).some(({ id }) => id === instance.id));
    assert.deepEqual(await driver.instances(crypto.randomUUID()), []);
    await assert.rejects(driver.volumes.remove(space.volume), DriverError);
    for (const _ of [1, 2]) await driver.stop(instance, STOP);
    assert.ok((await space.instances()).every(({ state }) => state === "stopped"));
    if (driver.capabilities.keepsRootFilesystem) {
      for (const _ of [1, 2]) await driver.start(instance, workload);
      assert.partialDeepStrictEqual(await space.instances(), [{ id: instance.id, state: "running" }]);
    }
    for (const _ of [1, 2]) await driver.remove(instance);
    assert.deepEqual(await space.instances(), []);
    assert.partialDeepStrictEqual(await driver.volumes.list(), [{ name: space.volume, spaceId }]);
    await assert.rejects(driver.exec(instance, { command: ["true"] }), DriverError);
  },

  async "reports the exit code, the log and the change when an instance exits"(space, driver) {
    const stop = new AbortController();
    const changed = new Set<string>();
    // Nomad can lose the log of a container that exits before its log collector has attached.
    const linger = driver.name === "nomad" ? "sleep 5; " : "";
    const following = Array.fromAsync(driver.changes(stop.signal), (id) => changed.add(id)).catch(() => {});
    try {
      const instance = await space.launch(
        space.workload({ command: ["sh", "-c", `echo one; echo two; ${linger}exit 7`] }),
        {
          state: "stopped",
        },
      );
      assert.equal(instance.exitCode, 7);
      await until("the change is reported", DEADLINE_MS, () => changed.has(space.id));
      assert.deepEqual(await Array.fromAsync(driver.logs(instance, { tail: 1 }), ({ text }) => text), ["two"]);
    } finally {
      stop.abort();
      await following;
    }
  },

  async "executes commands with stdin, separate stderr and an exit code"(space, driver) {
    const instance = await space.launch();
    const process = await driver.exec(instance, { command: ["sh", "-c", "echo out; echo err >&2; exit 3"] });
    const output = { stdout: "", stderr: "" };
    for await (const { stream, bytes } of process.output) output[stream] += new TextDecoder().decode(bytes);
    assert.deepEqual([output, await process.exitCode()], [{ stdout: "out\n", stderr: "err\n" }, 3]);
    const cat = await driver.exec(instance, { command: ["cat"] });
    const echoed = collectStdout(cat);
    await cat.write(new TextEncoder().encode("a\0ü\n"));
    await cat.closeInput();
    assert.equal(await echoed, "a\0ü\n");
  },

  async "copies files in and out"(space, { files }) {
    const instance = await space.launch();
    await files.write(
      instance,
      "/data",
      ReadableStream.from([await packTar([{ header: { name: "note", size: 2 }, body: "hi" }])]),
    );
    const [{ header, data }] = await unpackTar(await files.read(instance, "/data/note"));
    assert.deepEqual([header.name, new TextDecoder().decode(data)], ["note", "hi"]);
    for (const path of ["/data", "/data/note", "/missing"]) {
      assert.equal(await files.isDirectory(instance, path), path === "/data");
    }
    await assert.rejects(files.read(instance, "/missing"), { kind: "rejected" });
  },

  async "runs only the new instance after an update"(space, driver) {
    const old = await space.launch();
    const { id } = await space.launch(space.workload(), { replaces: old });
    const instances = await space.instances();
    assert.deepEqual(instances.filter(({ state }) => state === "running").map(({ id }) => id), [id]);
    if (driver.capabilities.keepsRootFilesystem) assert.equal(instances.length, 2, "the old one allows a rollback");
  },
};

/** Cases that need real processes and file systems. */
const REAL_CASES: Cases = {
  async "passes environment, working directory and terminal size unchanged"(space, driver) {
    const instance = await space.launch(space.workload({ environment: ["JOB=a b"] }));
    const shell = await driver.exec(instance, {
      command: ["sh", "-c", 'until [ "$(stty size 2>&1)" = "33 91" ]; do sleep 0.1; done; echo "$JOB|$EXEC|$(pwd)"'],
      environment: ["EXEC=$(x) 'y'"],
      workdir: "/data",
      terminal: { columns: 91, rows: 33 },
    });
    assert.equal((await collectStdout(shell)).trim(), "a b|$(x) 'y'|/data");
  },

  async "keeps a volume without an instance, and copies it with owners and modes"(space, driver) {
    const workload = space.workload();
    const first = await space.launch(workload);
    await space.run(first, "echo kept >/data/file; chown 12:34 /data/file; chmod 640 /data/file");
    await driver.stop(first, STOP);
    await driver.remove(first);
    const access = { workload, signal: new AbortController().signal };
    const archive = await Array.fromAsync(await driver.volumes.read({ ...access, name: space.volume }));
    const copy = `${space.id}-copy`;
    await driver.volumes.write({ ...access, name: copy }, ReadableStream.from(archive));
    const second = await space.launch({
      ...space.workload({ mounts: [{ source: copy, target: "/data", modes: [] }] }),
      volumes: [copy],
    });
    assert.equal(await space.run(second, "cat /data/file; stat -c '%u:%g %a' /data/file"), "kept\n12:34 640");
  },
};

/** Declares the conformance tests. `target` is called once per test, after the file's `beforeAll` hooks. */
export function testDriver(title: string, target: () => DriverTarget, { isSimulated = false } = {}): void {
  for (const [behavior, run] of Object.entries({ ...CASES, ...(!isSimulated && REAL_CASES) })) {
    Deno.test(`${title} driver ${behavior}`, async () => {
      await using space = new TestSpace(target());
      await space.driver.probe();
      await run(space, space.driver);
    });
  }
}
