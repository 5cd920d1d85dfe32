/** Tests that need a real engine, because they inspect a container from inside. */
import assert from "node:assert/strict";
import { unpackTar } from "modern-tar";
import { shell } from "../support/netns/shell.ts";
import { DriverError, openEngine } from "../../src/runtime/drivers/mod.ts";
import { testDriver } from "../conformance/driver_suite.ts";
import { until } from "../../tools/local_cluster/deadline.ts";
import { dockerDriver } from "../fakes/docker_driver.ts";
import { assertDriverError, bytes, type EngineTest, outputOf, tarOf, testEngine } from "./engine_suite.ts";
import { type OwnerTarget, testOwners } from "./owner_suite.ts";
import { type EngineVariant, startEngine, TEST_IMAGE } from "../support/engines/real_engine.ts";

/** Exceeds the buffers between a command and the client. */
const OUTPUT_BYTES = 50_000_000;

/** Declares all tests for a private engine, which is started for them. */
export function testRealEngine(name: EngineVariant): EngineTest {
  let target: OwnerTarget;
  const test = testEngine(name, async () => {
    const server = await startEngine(name);
    const engine = openEngine(server);
    await engine.info(); // As the driver's probe does before anything else.
    target = { driver: dockerDriver(engine), image: TEST_IMAGE, engine, real: server };
    return {
      engine,
      image: TEST_IMAGE,
      unreachableImage: "127.0.0.1:1/lost:1",
      async [Symbol.asyncDispose]() {
        engine[Symbol.dispose]();
        await server[Symbol.asyncDispose]();
      },
    };
  });

  testDriver(name, () => target);
  testOwners(name, () => target);

  test("writes a volume whose archive has devices, and names the ID range for an owner outside it", async ({ engine, name, labels }) => {
    const spec = { name, image: TEST_IMAGE, signal: new AbortController().signal };
    const write = (directory: string) => {
      const tar = new Deno.Command("tar", { args: ["-C", directory, "-c", "volume"], stdout: "piped" }).spawn();
      return engine.writeVolume(spec, tar.stdout).finally(() => tar.status);
    };
    await using stack = new AsyncDisposableStack();
    const directory = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
    const long = "n".repeat(120);
    await shell([
      `cd ${directory}; mkdir volume; cd volume; mknod null c 1 3; mknod ${long} b 7 0; ln null link; echo a >a; echo z >z`,
    ]);
    await engine.createVolume({ name, labels }, { isCopy: true });
    await write(directory);
    const files = (await unpackTar(await engine.readVolume(spec))).filter(({ header }) => header.type === "file");
    assert.deepEqual(files.map(({ header }) => header.name).sort(), ["volume/a", "volume/z"]);
    await shell([`chown 3000000 ${directory}/volume/a`]);
    if ((await engine.info()).idRange === undefined) await write(directory);
    else await assertDriverError(write(directory), "rejected", /user IDs 0 to 65536.*subuid/);
  });

  test("applies hostname, environment, user and capabilities", async ({ engine, started }) => {
    const id = await started({
      hostname: "ana-web",
      environment: ["A=1"],
      capAdd: ["CAP_SYS_TIME", "CAP_AUDIT_WRITE"],
      capDrop: ["CAP_MKNOD"],
    });
    const run = async (script: string, options = {}) =>
      (await outputOf(await engine.run(id, { command: ["sh", "-c", script], ...options }))).stdout.trim();
    assert.equal(
      await run("hostname; echo $A$B; pwd", { environment: ["B=2"], workdir: "/tmp" }),
      "ana-web\n12\n/tmp",
    );
    assert.equal(await run("id -u", { user: "1000" }), "1000");
    const capabilities = BigInt(`0x${await run("grep CapBnd /proc/1/status | cut -f2")}`);
    const has = (bit: number) => (capabilities >> BigInt(bit) & 1n) === 1n;
    assert.deepEqual({ time: has(25), mknod: has(27), audit: has(29) }, { time: true, mknod: false, audit: true });
  });

  test("never replaces a directory with a file or the reverse", async ({ engine, spec }) => {
    const id = await engine.create(spec());
    const write = async (directory: string, name: string) =>
      await engine.writeFiles(id, directory, await tarOf(name, "new"));
    await write("/tmp", "file");
    const paths = ["/tmp", "/tmp/", "/tmp/file", "/nowhere"];
    assert.deepEqual(await Promise.all(paths.map((path) => engine.isDirectory(id, path))), [true, true, false, false]);
    await assert.rejects(write("/", "tmp"), DriverError); // Podman may lose the reason on the way.
    await assertDriverError(write("/tmp/file", "file"), "rejected", /not a directory/);
    assert.equal(await engine.isDirectory(id, "/tmp"), true);
  });

  test("reports a missing program with exit code 126 or 127", async ({ engine, started }) => {
    const missing = await engine.run(await started(), { command: ["no-such-program"] });
    const { stdout, stderr } = await outputOf(missing);
    assert.match(stdout + stderr, /no-such-program.* not found/);
    assert.ok([126, 127].includes(await missing.exitCode() ?? 0));
  });

  test("sets a terminal's size", async ({ engine, started }) => {
    const id = await started();
    const shell = await engine.run(id, { command: ["sh"], terminal: { columns: 91, rows: 33 } });
    await shell.write(bytes("stty size; exit\n"));
    assert.match((await outputOf(shell)).stdout, /33 91/);
  });

  test("publishes a port", async ({ engine, started, name }) => {
    const ports = [{ hostPort: 8099, containerPort: 80, protocol: "tcp" as const }];
    await started({ network: "", ports, command: ["sh", "-c", "echo hello >/tmp/index.html; httpd -f -h /tmp"] });
    // Connects from the host's network.
    const client = await started({ name: `${name}-client`, network: "host" });
    await until("the port responds", 30_000, async () => {
      const command = ["timeout", "2", "wget", "-q", "-O", "-", "http://127.0.0.1:8099/"];
      const page = await engine.run(client, { command });
      return (await outputOf(page)).stdout === "hello\n";
    });
  });

  test("reports every port of a range", async ({ engine, started, labels }) => {
    const ports = [8100, 8101].map((port) => ({ hostPort: port, containerPort: port, protocol: "tcp" as const }));
    await started({ network: "", ports });
    assert.deepEqual(new Set((await engine.containers(labels))[0].ports), new Set(ports));
  });

  test("names no container ID or host path in a file error", async ({ engine, started }) => {
    const id = await started();
    for (const path of ["/nowhere", "/bin/busybox/file"]) {
      await assertDriverError(engine.readFiles(id, path), "rejected", /^(?!.*[\da-f]{12})/);
    }
  });

  test("keeps a long line intact in the tail of a log", async ({ engine, started }) => {
    const id = await started({ command: ["sh", "-c", "seq 30; echo $(seq 9000); echo last; sleep 1000"] });
    const lines = (tail?: number) => Array.fromAsync(engine.logs(id, { tail }), ({ text }) => text);
    await until("the log is complete", 30_000, async () => (await lines()).length === 32);
    const all = await lines();
    assert.deepEqual([await lines(1_000), (await lines(10)).slice(-3), await lines(1)], [all, all.slice(-3), ["last"]]);
  });

  test("applies backpressure to unread output", async ({ engine, started }) => {
    const id = await started();
    const writer = await engine.run(id, { command: ["head", "-c", String(OUTPUT_BYTES), "/dev/zero"] });
    // Each of these takes longer than the writer would need.
    for (let i = 0; i < 5; i++) await outputOf(await engine.run(id, { command: ["true"] }));
    assert.equal(await writer.exitCode(), undefined);
    let read = 0;
    for await (const { bytes } of writer.output) read += bytes.length;
    assert.equal(read, OUTPUT_BYTES);
    assert.equal(await writer.exitCode(), 0);
  });

  test("kills a container that ignores SIGTERM", async ({ engine, started }) => {
    const id = await started({ command: ["sh", "-c", "trap '' TERM; while true; do sleep 1; done"] });
    await engine.stop(id, { graceSeconds: 1 });
    const container = await engine.container(id);
    assert.deepEqual([container?.state, container?.exitCode], ["stopped", 137]);
  });

  test("reports why a container does not start", async ({ engine, spec }) => {
    const id = await engine.create(spec({ command: ["no-such-program"] }));
    const expected = { kind: "rejected", message: /cannot start the container: exec: "no-such-program": [^:]+$/ };
    await assert.rejects(engine.start(id), expected);
  });
  test("adds the default init process only if the program exists", async ({ engine, spec, name }) => {
    const id = await engine.create(spec({ command: ["sleep", "600"] }), { prefersInit: true });
    await engine.start(id);
    assert.match((await outputOf(await engine.run(id, { command: ["cat", "/proc/1/comm"] }))).stdout, /init/);
    const typo = await engine.create(spec({ name: `${name}-typo`, command: ["slepe"] }), { prefersInit: true });
    await assert.rejects(engine.start(typo), { kind: "rejected", message: /slepe/ });
  });
  return test;
}
