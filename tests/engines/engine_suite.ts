/** The contract of the engine client, run against the simulated engine, Docker and Podman. */
import assert from "node:assert/strict";
import { stripVTControlCharacters } from "node:util";
import { systemClock, withTimeout } from "../../src/base/mod.ts";
import {
  type ContainerSpec,
  DriverError,
  type Engine,
  type OutputChunk,
  type Process,
} from "../../src/runtime/drivers/mod.ts";
import { until } from "../../tools/local_cluster/deadline.ts";
import { containerSpec } from "../fakes/container_spec.ts";

const TIMEOUT_MS = 30_000;

/** An engine that all tests of a file share. */
export interface EngineFixture extends AsyncDisposable {
  readonly engine: Engine;
  /** A local image with a shell. */
  readonly image: string;
  /** An image whose registry is unreachable. */
  readonly unreachableImage: string;
}

/** The fixture of a single test. */
interface TestContext extends EngineFixture {
  /** Labels for the objects that the test creates, which are removed afterwards. */
  readonly labels: Readonly<Record<string, string>>;
  /** A name that no other test has. */
  readonly name: string;
  /** Builds the spec of a container, which sleeps by default. */
  spec(changes?: Partial<ContainerSpec>): ContainerSpec;
  /** Starts a container and returns its ID. */
  started(changes?: Partial<ContainerSpec>): Promise<string>;
}

/** Declares a test that uses the shared engine. */
export type EngineTest = (behavior: string, use: (context: TestContext) => Promise<void>) => void;

/** Declares the contract tests for an engine. Returns a function that declares further tests. */
export function testEngine(title: string, open: () => Promise<EngineFixture>): EngineTest {
  let fixture: EngineFixture;
  Deno.test.beforeAll(async () => {
    fixture = await open();
  });
  Deno.test.afterAll(async () => {
    await fixture[Symbol.asyncDispose]();
  });
  const test = engineTest(title, () => fixture);

  test("reports its version and resources", async ({ engine }) => {
    const { version, cpus, memoryBytes } = await engine.info();
    assert.ok(version !== "" && cpus >= 1 && memoryBytes > 1e6, JSON.stringify({ version, cpus, memoryBytes }));
  });

  test("starts, stops and removes a container idempotently", async ({ engine, spec, name, labels }) => {
    const id = await engine.create(spec());
    const state = async () => (await engine.container(id))?.state;
    assert.partialDeepStrictEqual(await engine.container(id), { id, name, labels, state: "created", exitCode: 0 });
    for (const _ of [1, 2]) await engine.start(id);
    assert.equal(await state(), "running");
    for (const _ of [1, 2]) await engine.stop(id, { graceSeconds: 0 });
    assert.equal(await state(), "stopped");
    for (const _ of [1, 2]) await engine.remove(id);
    assert.equal(await state(), undefined);
    await engine.stop(id, { graceSeconds: 0 });
  });

  test("removes a running container", async ({ engine, started }) => {
    const id = await started();
    await engine.remove(id);
    assert.equal(await engine.container(id), undefined);
  });

  test("finds a container by its ID or name, but not by a prefix", async ({ engine, spec, name }) => {
    const id = await engine.create(spec());
    assert.equal((await engine.container(name))?.id, id);
    assert.equal(await engine.container(id.slice(0, 12)), undefined);
    assert.equal(await engine.container(name.slice(0, -1)), undefined);
  });

  test("renames a container and frees its old name", async ({ engine, spec, started, name }) => {
    const running = await started();
    await engine.rename(running, `${name}.replaced-0a`);
    const next = await engine.create(spec());
    assert.deepEqual([(await engine.container(running))?.name, (await engine.container(name))?.id], [
      `${name}.replaced-0a`,
      next,
    ]);
    await assertDriverError(engine.rename(running, name), "transient", /in use|UNIQUE/i);
  });

  test("lists the containers with all of the labels, with their exit codes", async ({ engine, spec, labels, name }) => {
    const own = { ...labels, part: "a=b, c" };
    const ended = await engine.create(spec({ labels: own, command: ["sh", "-c", "exit 7"] }));
    await engine.create(spec({ name: `${name}-other` }));
    assert.equal((await engine.containers(labels)).length, 2);
    assert.deepEqual(await engine.containers({ ...own, more: "x" }), []);
    await engine.start(ended);
    const listed = await until("the container exits", TIMEOUT_MS, async () => {
      const [container] = await engine.containers(own);
      return container.state === "stopped" && container;
    });
    assert.deepEqual(listed, { id: ended, name, labels: own, state: "stopped", exitCode: 7, volumes: [], ports: [] });
    assert.partialDeepStrictEqual(await engine.container(ended), listed);
  });

  test("rejects a container whose image is missing, or whose name is taken", async ({ engine, spec }) => {
    await assertDriverError(engine.create(spec({ image: "knot-test:none" })), "rejected", /image/i);
    await engine.create(spec());
    await assertDriverError(engine.create(spec()), "transient", /in use/i);
  });

  test("rejects start and exec for a missing container", async ({ engine }) => {
    await assertDriverError(engine.start("0".repeat(64)), "rejected", /no such container/i);
    await assertDriverError(engine.run("0".repeat(64), { command: ["sh"] }), "rejected", /no such container/i);
  });

  test("finds local images, and fails to pull from an unreachable registry", async ({ engine, image, unreachableImage }) => {
    assert.equal(await engine.hasImage(image), true);
    assert.equal(await engine.hasImage(unreachableImage), false);
    await assert.rejects(engine.pull(unreachableImage, {}), DriverError);
    await assert.rejects(engine.pull(unreachableImage, { signal: AbortSignal.abort() }), DriverError);
  });

  test("keeps a volume until it is removed", async ({ engine, name, labels, started }) => {
    for (const _ of [1, 2]) await engine.createVolume({ name, labels });
    assert.deepEqual(await engine.volumes(labels), [{ name, labels }]);
    const id = await started({ mounts: [{ source: name, target: "/data", modes: ["rw"] }] });
    await assertDriverError(engine.removeVolume(name), "transient", /in use|being used/i);
    await engine.remove(id);
    assert.deepEqual(await engine.volumes(labels), [{ name, labels }]);
    assert.ok(((await engine.volumeSizes()).get(name) ?? -1) >= 0);
    for (const _ of [1, 2]) await engine.removeVolume(name);
    assert.deepEqual(await engine.volumes(labels), []);
  });

  test("runs a command: input, output, errors and exit code", async ({ engine, started }) => {
    const id = await started();
    const cat = await engine.run(id, { command: ["cat"] });
    assert.equal(await cat.exitCode(), undefined);
    await cat.write(bytes("one "));
    await cat.write(bytes("two"));
    await cat.closeInput();
    assert.deepEqual(await outputOf(cat), { stdout: "one two", stderr: "" });
    assert.equal(await cat.exitCode(), 0);
    await cat.closeInput();
    await assertDriverError(cat.write(bytes("late")), "rejected", /no longer accepts input/);
    cat.close();

    const apart = await engine.run(id, { command: ["sh", "-c", "echo out; echo err >&2; exit 3"] });
    assert.deepEqual(await outputOf(apart), { stdout: "out\n", stderr: "err\n" });
    assert.equal(await apart.exitCode(), 3);
  });

  test("runs a shell in a terminal", async ({ engine, started }) => {
    const shell = await engine.run(await started(), { command: ["sh"], terminal: { columns: 80, rows: 24 } });
    const output = shell.output[Symbol.asyncIterator]();
    await shell.write(bytes("hel"));
    await shell.write(bytes("lo"));
    let seen = "";
    // The initial resize makes the shell redraw its line, which can put an escape sequence inside the word.
    while (!stripVTControlCharacters(seen).includes("hello")) {
      const next = await withTimeout(systemClock, TIMEOUT_MS, output.next());
      assert.ok(next?.value, `The terminal echoed only ${JSON.stringify(seen)}`);
      seen += text(next.value);
    }
    await shell.resize({ columns: 100, rows: 30 });
    assert.equal(await shell.exitCode(), undefined);
    await shell.write(bytes("\rexit 5\r"));
    while (!(await output.next()).done);
    assert.equal(await shell.exitCode(), 5);
  });

  test("closes a shell whose reader has cancelled", async ({ engine, started }) => {
    const shell = await engine.run(await started(), { command: ["sh"], terminal: { columns: 80, rows: 24 } });
    shell.close();
    shell.close();
    await outputOf(shell);
    await assert.rejects(shell.write(bytes("late")), DriverError);
  });

  test("ends a command with its container", async ({ engine, started }) => {
    const id = await started();
    const cat = await engine.run(id, { command: ["cat"] });
    await cat.write(bytes("here"));
    const output = cat.output[Symbol.asyncIterator]();
    assert.equal(text((await output.next()).value), "here");
    await engine.remove(id);
    assert.equal((await output.next()).done, true);
    await cat.exitCode();
  });

  test("rejects exec in a stopped container", async ({ engine, spec }) => {
    await assertDriverError(
      engine.run(await engine.create(spec()), { command: ["sh"] }),
      "transient",
      /not running|running containers/i,
    );
  });

  test("returns a container's log by line", async ({ engine, started }) => {
    const id = await started({ command: ["sh", "-c", "echo one; echo two >&2; echo three four; sleep 1000"] });
    const lines = await until("the log is complete", TIMEOUT_MS, async () => {
      const lines = await Array.fromAsync(engine.logs(id));
      return lines.length === 3 && lines;
    });
    const byText = lines.toSorted((a, b) => a.text < b.text ? -1 : 1); // stdout and stderr are written concurrently.
    assert.deepEqual(byText.map(({ stream, text }) => [stream, text]), [
      ["stdout", "one"],
      ["stdout", "three four"],
      ["stderr", "two"],
    ]);
    for (const { time } of lines) assert.ok(Math.abs(Date.parse(time) - Date.now()) < 60_000, time);
    assert.equal((await Array.fromAsync(engine.logs(id, { tail: 1 }))).length, 1);
  });

  test("follows a log until it is aborted or the container exits", async ({ engine, started }) => {
    const id = await started({ command: ["sh", "-c", "echo one; sleep 1000"] });
    const abort = new AbortController();
    const seen: string[] = [];
    for await (const { text } of engine.logs(id, { follow: true, signal: abort.signal })) {
      seen.push(text);
      abort.abort();
    }
    assert.deepEqual(seen, ["one"]);
    const whole = Array.fromAsync(engine.logs(id, { follow: true }));
    await engine.stop(id, { graceSeconds: 0 });
    assert.equal((await whole).length, 1);
  });

  test("reports a container's resource usage", async ({ engine, started }) => {
    const usage = await engine.usage(await started({ memoryBytes: 64 * 1024 ** 2 }));
    // An engine that ignores the limit says so, and knot does not report it as applied.
    const isIgnored = (await engine.info()).ignoredLimits?.includes("memory");
    assert.equal(usage.memoryLimitBytes, isIgnored ? 0 : 64 * 1024 ** 2);
    assert.ok(usage.cpuPercent >= 0 && usage.memoryBytes > 0, JSON.stringify(usage));
  });

  test("copies files into and out of a container", async ({ engine, spec }) => {
    const id = await engine.create(spec());
    await engine.writeFiles(id, "/tmp", await tarOf("greeting.txt", "hello from outside"));
    const archive = await new Response(await engine.readFiles(id, "/tmp/greeting.txt")).text();
    assert.match(archive, /greeting\.txt/);
    assert.match(archive, /hello from outside/);
    await assertDriverError(engine.readFiles(id, "/nowhere"), "rejected", /no such file|could not find/i);
  });

  test("emits start, exit and removal events", async ({ engine, spec, labels }) => {
    const abort = new AbortController();
    const events = engine.events(labels, abort.signal)[Symbol.asyncIterator]();
    let hasEvent = false;
    const first = events.next().finally(() => hasEvent = true);
    const id = await engine.create(spec());
    // The stream may open after the first start.
    await until("the engine emits a start event", TIMEOUT_MS, async () => {
      await engine.start(id);
      await engine.stop(id, { graceSeconds: 0 });
      return hasEvent;
    });
    const { value } = await first;
    assert.equal(value.containerId, id);
    for (const [label, text] of Object.entries(labels)) assert.equal(value.labels[label], text);
    await engine.remove(id);
    abort.abort();
    while (!(await events.next()).done);
  });

  test("emits an exit only once the list reflects it", async ({ engine, spec, labels }) => {
    let hasEvent = false;
    const hasEnded = (async () => {
      for await (const _ of engine.events(labels, AbortSignal.timeout(TIMEOUT_MS))) {
        hasEvent = true;
        if ((await engine.containers(labels))[0].state === "stopped") return true;
      }
      return false;
    })();
    // Tearing down a network widens the race.
    const id = await engine.create(spec({ network: "", command: ["sh", "-c", "exit 3"] }));
    await until("the engine emits a start event", TIMEOUT_MS, async () => {
      await engine.start(id);
      return hasEvent;
    });
    assert.ok(await hasEnded, "no event arrived after the list showed the exit");
  });
  return test;
}

function engineTest(title: string, fixture: () => EngineFixture): EngineTest {
  return (behavior, use) =>
    Deno.test(`${title} ${behavior}`, async () => {
      const { engine, image } = fixture();
      const name = `knot-test-${crypto.randomUUID().slice(0, 8)}`;
      const labels = { "knot.test": name };
      const spec = (changes: Partial<ContainerSpec> = {}) => ({ ...SLEEPER, image, name, labels, ...changes });
      const started = async (changes?: Partial<ContainerSpec>) => {
        const id = await engine.create(spec(changes));
        await engine.start(id);
        return id;
      };
      try {
        await use({ ...fixture(), name, labels, spec, started });
      } finally {
        for (const { id } of await engine.containers(labels)) await engine.remove(id);
        for (const volume of await engine.volumes(labels)) await engine.removeVolume(volume.name);
      }
    });
}

const SLEEPER = containerSpec("box", { command: ["sleep", "1000"], network: "none" });

/** Collects a command's output by stream. */
export async function outputOf(process: Process): Promise<Record<OutputChunk["stream"], string>> {
  const seen = { stdout: "", stderr: "" };
  for await (const chunk of process.output) seen[chunk.stream] += text(chunk);
  return seen;
}

export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

function text(output: OutputChunk | undefined): string {
  return new TextDecoder().decode(output?.bytes);
}

export async function assertDriverError(
  task: Promise<unknown>,
  kind: DriverError["kind"],
  message: RegExp,
): Promise<void> {
  await assert.rejects(task, (error) => {
    assert.ok(error instanceof DriverError, String(error));
    assert.match(error.message, message);
    assert.equal(error.kind, kind, error.message);
    return true;
  });
}

export async function tarOf(name: string, content: string): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
  const directory = await Deno.makeTempDir();
  await Deno.writeTextFile(`${directory}/${name}`, content);
  const { stdout } = await new Deno.Command("tar", { args: ["-C", directory, "-c", name] }).output();
  await Deno.remove(directory, { recursive: true });
  return new Blob([stdout]).stream();
}
