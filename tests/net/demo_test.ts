import assert from "node:assert/strict";
import { join } from "node:path";
import settings from "../../deno.json" with { type: "json" };
import { isRunning } from "../../tools/local_cluster/knot_process.ts";
import { Cluster, FatalCheckError, freePorts, ProgressWatch, until } from "../support/mod.ts";

const ROOT = join(import.meta.dirname!, "..", "..");

/** A backstop in case the demo's own stall detection fails. */
const ENDED_MS_MAX = 600_000;

interface DemoEnvironment {
  readonly env?: Record<string, string>;
  /** Commands that run before it, in the same shell. */
  readonly first?: string;
}

function demo(args: readonly string[], { env, first = ":" }: DemoEnvironment = {}): Deno.ChildProcess {
  const [, ...words] = settings.tasks.demo.command.split(" ");
  const shell = ["-c", `${first}; exec "$@"`, "sh", Deno.execPath(), ...words, ...args];
  return new Deno.Command("sh", {
    args: shell,
    cwd: ROOT,
    env: { DOCKER_HOST: "unix:///nonexistent", ...env },
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}

/** Runs the demo, asserts that it fails, and returns its stderr. */
async function failure(args: readonly string[], environment: DemoEnvironment = {}): Promise<string> {
  const { code, stdout, stderr } = await demo(args, environment).output();
  const [output, errors] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assert.equal(code, 1, output + errors);
  return errors;
}

/** Writes a fake knot executable that generates a key, and runs the script `server` instead of serving. */
async function fakeKnot(directory: string, server: string): Promise<string> {
  const file = join(directory, "knot");
  const lines = ["#!/bin/sh", `test "$1" = genkey && echo ${"k".repeat(44)} && exit`, server, ""];
  await Deno.writeTextFile(file, lines.join("\n"), { mode: 0o700 });
  return file;
}

async function withDirectory(body: (directory: string) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "knot-demo-test-" });
  try {
    await body(directory);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("the demo shows its servers and the sign-in, and leaves nothing behind when it is stopped", async () => {
  const process = demo(["--servers", "2"]);
  const errors = new Response(process.stderr).text();
  let output = "";
  const read = (async () => {
    for await (const text of process.stdout.pipeThrough(new TextDecoderStream())) output += text;
  })();
  try {
    let ended = false;
    void process.status.then(() => ended = true);
    await until("The demo is ready", ENDED_MS_MAX, () => {
      if (ended) throw new FatalCheckError("The demo has ended");
      return output.includes("Ctrl-C");
    });
    for (
      const step of ["(au|gb) responds \\(2 of 2\\)", "au has the first admin", "has the sample data \\(2 of 2\\)"]
    ) {
      assert.match(output, new RegExp(`^ +\\d+\\.\\d s  .*${step}$`, "m"));
    }
    const servers = [...output.matchAll(/^ +(\w+) +(http:\S+) +\S+ +(\d+)$/gm)]
      .map(([, zone, url, pid]) => ({ zone, url, pid: Number(pid) }));
    assert.deepEqual(servers.map(({ zone }) => zone), ["au", "gb"], output);
    const [, email] = /sign in +(\S+)/.exec(output)!;
    const [, password] = /password +(\S+)/.exec(output)!;
    const response = await fetch(new URL("/api/auth", servers[1].url), {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ email, password }),
    });
    await response.body?.cancel();
    assert.equal(response.status, 200);

    // The suggested commands must work as printed.
    assert.match(output, /^No space was started, because neither Docker nor Podman is reachable/m);
    const [command] = /^ +cd .*\n +\S.* cluster members --config \S+$/m.exec(output)!;
    const shown = await new Deno.Command("sh", { args: ["-c", command], cwd: "/" }).output();
    const table = new TextDecoder().decode(shown.stdout);
    assert.deepEqual([shown.code, [...table.matchAll(/^(au|gb) +knot\d +\w{6} +alive/gm)].length], [0, 2], table);

    process.kill("SIGTERM");
    assert.equal((await process.status).code, 0);
    assert.deepEqual(servers.filter(({ pid }) => isRunning(pid)), []);
  } catch (error) {
    process.kill("SIGTERM");
    console.log(output, await errors);
    throw error;
  } finally {
    await Promise.all([process.status, read, errors]);
  }
});

Deno.test("the demo prints its usage for invalid options", async () => {
  const { code, stderr } = await demo(["--servers", "many"]).output();
  assert.equal(code, 2);
  assert.match(new TextDecoder().decode(stderr), /--servers N/);
});

Deno.test("the demo reports an unmet requirement with its remedy", async () => {
  await withDirectory(async (directory) => {
    const file = join(directory, "knot");
    assert.match(
      await failure(["--binary", file]),
      /Cannot run --binary ".*": there is no such file.*deno task compile/,
    );
    assert.match(await failure(["--binary", directory]), /Cannot run --binary ".*": it is not a file/);
    await Deno.writeTextFile(file, "", { mode: 0o600 });
    assert.match(await failure(["--binary", file]), /Cannot run --binary ".*": it is not executable.*chmod \+x/);
    const env = { TMPDIR: join(directory, "missing") };
    assert.match(await failure([], { env }), /Cannot write the servers' data to .*missing: .*TMPDIR=/);
    assert.match(await failure([], { first: "ulimit -n 40" }), /may open 40 files here, and needs \d+.*ulimit -n 1024/);
    assert.match(await failure([], { first: "ulimit -n 24" }), /open.* files.*ulimit -n 1024/);
  });
});

Deno.test("the demo reports a server's exit code and log tail immediately", async () => {
  await withDirectory(async (directory) => {
    const binary = await fakeKnot(directory, "echo the roof leaks >&2; exit 3");
    const errors = await failure(["--binary", binary], { env: { TMPDIR: directory } });
    assert.match(errors, /^demo: Server \w\w at http:\S+ ended with code 3:\nthe roof leaks$/m);
    assert.deepEqual([...Deno.readDirSync(directory)].map(({ name }) => name), ["knot"], "its data is removed");
  });
});

Deno.test("an interrupted start exits immediately and leaves nothing behind", async () => {
  await withDirectory(async (directory) => {
    const binary = await fakeKnot(directory, `echo $$ >> ${directory}/pids; exec sleep 1000`);
    const process = demo(["--binary", binary], { env: { TMPDIR: directory } });
    const output = process.output();
    const pids = await until("Three servers are started", ENDED_MS_MAX, async () => {
      const started = (await Deno.readTextFile(join(directory, "pids"))).trim().split("\n").map(Number);
      return started.length === 3 && started;
    });
    process.kill("SIGINT");
    const { code, stderr } = await output;
    assert.deepEqual([code, new TextDecoder().decode(stderr)], [1, ""]);
    assert.deepEqual(pids.filter(isRunning), []);
    assert.deepEqual([...Deno.readDirSync(directory)].map(({ name }) => name).sort(), ["knot", "pids"]);
  });
});

Deno.test("a stalled cluster start names the server and the awaited step", async () => {
  await withDirectory(async (directory) => {
    const binary = await fakeKnot(directory, "exec sleep 1000");
    const progress = new ProgressWatch({ stalledAfterMs: 300 });
    const onFailure = () => {};
    await assert.rejects(Cluster.start({ servers: 1, transport: "udp", binary, progress, onFailure }), {
      message: /^Gave up waiting until server au at http:\S+ responds \(last: .*\): no progress for 0.3 s$/,
    });
  });
});

Deno.test("a cluster retries with other ports after a port conflict", async () => {
  const taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const steps: string[] = [];
  const firstChoice = [taken.addr.port, ...freePorts(1)];
  const choosePorts = (count: number) => firstChoice.splice(0, count).concat(freePorts(count)).slice(0, count);
  await using cluster = await Cluster.start({
    servers: 1,
    transport: "udp",
    choosePorts,
    onStep: (step) => steps.push(step),
  });
  taken.close();
  assert.ok(steps.includes("another program took one of the ports: trying others"), steps.join("\n"));
  assert.notEqual(cluster.servers[0].settings.port, taken.addr.port);
});
