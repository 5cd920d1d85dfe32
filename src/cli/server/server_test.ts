import assert from "node:assert/strict";
import type { Io } from "../io/io.ts";
import { fakeServer, runIn } from "../run_fixture.ts";

/** Fakes process signals and records their effects. */
function signals() {
  const listeners = new Set<() => void>();
  const exits: number[] = [];
  const io: Partial<Io> = {
    onStopSignal: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    exitNow: (code) => void exits.push(code),
  };
  const send = () => listeners.forEach((listener) => listener());
  return { io, exits, send, listening: () => listeners.size };
}

Deno.test("knot server passes its flags to the server and returns its exit code", async () => {
  const server = fakeServer();
  const flags = ["--listen", ":4000", "--zone=au", "--cluster-peer", "a:1", "--cluster-peer", "b:2"];
  const ran = runIn(
    { startServer: server.startServer },
    "server",
    ...flags,
    "--no-cluster-compression",
    "--enable-totp",
  );
  await server.started;
  server.finish(1);
  assert.equal((await ran).code, 1);
  const { listen, zone, cluster, totp } = server.state.config!.server;
  assert.deepEqual([listen, zone, cluster.peers, cluster.compression], [":4000", "au", ["a:1", "b:2"], false]);
  assert.equal(totp.enabled, true);
});

Deno.test("--config and --log-level work before and after the command, and the later one wins", async () => {
  const files = { "/work/a.toml": "[server]\nzone = 'a'\n", "/work/b.toml": "[server]\nzone = 'b'\n" };
  const zone = async (...args: string[]) => {
    const server = fakeServer();
    server.finish(0);
    await runIn({ startServer: server.startServer, files }, ...args);
    return [server.state.config?.server.zone, server.state.config?.log.level];
  };
  assert.deepEqual(await zone("--config", "a.toml", "--log-level", "debug", "server"), ["a", "debug"]);
  assert.deepEqual(await zone("server", "-c", "b.toml", "--log-level=warn"), ["b", "warn"]);
  assert.deepEqual(await zone("--config", "a.toml", "server", "--config", "b.toml"), ["b", "info"]);
  assert.match((await runIn({ files }, "--config", "a.toml", "validate")).stdout, /^a\.toml is valid/);
  assert.match((await runIn({ files }, "validate", "--config", "b.toml")).stdout, /^b\.toml is valid/);
});

Deno.test("knot server warns about unused upstream flags and starts", async () => {
  const server = fakeServer();
  server.finish(0);
  const flags = ["--badgerdb-enabled", "--badgerdb-path", "./data", "--mcp-enabled=false", "--zone", "au"];
  const { code, stderr } = await runIn({ startServer: server.startServer }, "server", ...flags);
  assert.deepEqual([code, server.state.config?.server.zone], [0, "au"]);
  assert.deepEqual(stderr.match(/(?<=warning: ).*/g), [
    '--badgerdb-enabled is unsupported and ignored: records are stored in "server.data_dir"',
    '--badgerdb-path is unsupported and ignored: records are stored in "server.data_dir"',
    "--mcp-enabled is unsupported and ignored",
  ]);
});

Deno.test("knot server accepts --flag=false, and omitted flags fall back to the environment", async () => {
  const server = fakeServer();
  server.finish(0);
  const io = { env: { KNOT_CLUSTER_COMPRESSION: "no", KNOT_CLUSTER_TCP_ONLY: "yes" } };
  await runIn({ startServer: server.startServer, io }, "server", "--cluster-tcp-only=false");
  const { compression, tcpOnly } = server.state.config!.server.cluster;
  assert.deepEqual({ compression, tcpOnly }, { compression: false, tcpOnly: false });
});

Deno.test("knot server lists all configuration errors and exits with code 2", async () => {
  const server = fakeServer();
  const ran = await runIn({ startServer: server.startServer }, "server", "--listen", "x", "--log-level", "loud");
  assert.equal(ran.code, 2);
  assert.equal(server.state.config, undefined);
  assert.match(ran.stderr, /^knot: --listen: server\.listen must .*\nknot: --log-level: log\.level must .*\n$/);
});

Deno.test("knot server prints warnings on standard error and starts", async () => {
  const server = fakeServer();
  server.finish(0);
  const ran = await runIn({ startServer: server.startServer }, "server", "--tls-skip-verify");
  assert.equal(ran.code, 0);
  assert.match(ran.stderr, /^knot: warning: --tls-skip-verify: tls\.skip_verify: peer certificates are not verified/);
});

Deno.test("knot server logs warnings as JSON if the log format is JSON", async () => {
  const server = fakeServer();
  server.finish(0);
  const ran = await runIn({ startServer: server.startServer }, "server", "--tls-skip-verify", "--log-format", "json");
  const { level, message, warning } = JSON.parse(ran.stderr);
  assert.deepEqual([level, message], ["warn", "Configuration warning"]);
  assert.match(warning, /^--tls-skip-verify: /);
});

Deno.test("knot server logs a startup failure as JSON if the log format is JSON", async () => {
  const startServer = () => Promise.reject(new Error('Cannot listen on ":3000": the port is already in use'));
  const ran = await runIn({ startServer }, "server", "--log-format", "json");
  const { level, message, reason } = JSON.parse(ran.stderr);
  assert.deepEqual([ran.code, level, message], [1, "error", "Server failed to start"]);
  assert.equal(reason, 'Cannot listen on ":3000": the port is already in use');
});

Deno.test("knot server stops gracefully on the first signal", async () => {
  const server = fakeServer(), { io, exits, send, listening } = signals();
  const ran = runIn({ startServer: server.startServer, io }, "server");
  await server.started;
  send();
  assert.equal((await ran).code, 0);
  assert.equal(server.state.stops, 1);
  assert.deepEqual(exits, []);
  assert.equal(listening(), 0);
});

Deno.test("knot server exits immediately on the second signal", async () => {
  const server = fakeServer(), { io, exits, send } = signals();
  const stuck = async (...args: Parameters<typeof server.startServer>) => ({
    ...await server.startServer(...args),
    stop: () => new Promise<void>(() => {}),
  });
  const ran = runIn({ startServer: stuck, io }, "server");
  await server.started;
  send();
  send();
  assert.deepEqual(exits, [1]);
  server.finish(0);
  await ran;
});

Deno.test("knot server exits cleanly on a signal during startup", async () => {
  const { io, send } = signals();
  const startServer = (_config: unknown, { signal }: { signal: AbortSignal }) => {
    queueMicrotask(send);
    return new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  };
  assert.deepEqual(await runIn({ startServer, io }, "server"), { code: 0, stdout: "", stderr: "" });
});

Deno.test("knot server stops a server that finished starting after the signal", async () => {
  const server = fakeServer(), { io, send } = signals();
  const startServer = (...args: Parameters<typeof server.startServer>) => {
    send();
    return server.startServer(...args);
  };
  assert.equal((await runIn({ startServer, io }, "server")).code, 0);
  assert.equal(server.state.stops, 1);
});

Deno.test("knot server survives an uncaught error, while other commands exit with one line", async () => {
  const { io, exits } = signals();
  let stray = (_error: unknown) => {};
  const listening = { ...io, onUncaughtError: (listener: typeof stray) => (stray = listener, () => {}) };
  const server = fakeServer();
  const ran = runIn({ startServer: server.startServer, io: listening }, "server");
  await server.started;
  await new Promise((resolve) => setTimeout(resolve)); // Lets the startup complete.
  stray(new Error("boom"));
  assert.deepEqual(exits, []);
  server.finish(0);
  assert.equal((await ran).stderr, "");

  const fetch = () => (stray(new Error("boom\nstack")), Promise.reject(new Error("late")));
  const ping = await runIn({ io: { ...listening, fetch } }, "ping");
  assert.deepEqual(exits, [1]);
  assert.match(ping.stderr, /^knot: boom\n/);
});

Deno.test("knot server passes on --adopt and --reseed, and rejects them without peers", async () => {
  const cluster = ["--cluster-advertise-addr", "127.0.0.1:3100", "--cluster-key", "k".repeat(32)];
  for (const fresh of ["adopt", "reseed"]) {
    const server = fakeServer();
    server.finish(0);
    const given: unknown[] = [];
    const startServer: typeof server.startServer = (config, options) => {
      given.push(options.fresh);
      return server.startServer(config, options);
    };
    const args = ["server", `--${fresh}`, ...cluster, "--cluster-peer", "127.0.0.1:3101"];
    assert.equal((await runIn({ startServer }, ...args)).code, 0);
    assert.deepEqual(given, [fresh]);
    const alone = await runIn({ startServer }, "server", `--${fresh}`);
    assert.equal(alone.code, 2);
    assert.match(
      alone.stderr,
      new RegExp(`^knot: Cannot start with --${fresh}: cluster mode is off .*no data was moved`),
    );
    const withoutPeers = await runIn({ startServer }, "server", `--${fresh}`, ...cluster);
    assert.equal(withoutPeers.code, 2);
    assert.match(withoutPeers.stderr, /no peer is configured \(server\.cluster\.peers\)/);
    assert.deepEqual(given, [fresh]);
  }
  assert.equal((await runIn({}, "server", "--adopt", "--reseed")).code, 2);
});

Deno.test("SIGHUP reloads the log settings and reports changes that need a restart", async () => {
  const listeners = new Set<() => void>();
  const onReloadSignal: Io["onReloadSignal"] = (
    listener,
  ) => (listeners.add(listener), () => listeners.delete(listener));
  const files: Record<string, string> = { "/work/a.toml": "[server]\nzone = 'a'\n" };
  const server = fakeServer();
  const world = { startServer: server.startServer, files, io: { onReloadSignal } };
  const ran = runIn(world, "server", "--config", "a.toml", "--log-format", "json");
  await server.started;
  assert.equal(listeners.size, 1);
  const lines: string[] = [];
  const reload = async (toml: string) => {
    files["/work/a.toml"] = toml;
    const write = Deno.stderr.writeSync;
    lines.length = 0;
    Deno.stderr.writeSync = (bytes) => (lines.push(new TextDecoder().decode(bytes)), bytes.length);
    try {
      listeners.forEach((listener) => listener());
      await new Promise((resolve) => setTimeout(resolve)); // Lets the reload complete.
    } finally {
      Deno.stderr.writeSync = write;
    }
    return lines.map((line) => JSON.parse(line));
  };
  const [restart, _renewed, done] = await reload(
    "[server]\nzone = 'b'\n[server.cluster]\ncompression = false\n[log]\nlevel = 'debug'\n",
  );
  assert.deepEqual(restart.keys, ["server.zone", "server.cluster.compression"]);
  assert.equal(done.logLevel, "debug");
  assert.equal(server.state.renewals, 1);
  const [rejected] = await reload("[server]\nzones = 'b'\n");
  assert.match(rejected.problems[0], /server\.zones/);
  server.finish(0);
  assert.equal((await ran).code, 0);
  assert.equal(listeners.size, 0);
});

Deno.test("knot validate warns of a cluster without url or encrypt, and of misplaced previous keys", async () => {
  const key = "Qw7rT2yU9iO4pA6sD1fG8hJ3kL5zX0cV",
    cluster = `[server.cluster]\nadvertise_addr = "a:3100"\nkey = "${key}"`;
  const warningsOf = async (toml: string) =>
    (await runIn({ files: { "/work/a.toml": toml } }, "validate", "a.toml")).stderr;
  assert.match(await warningsOf(cluster), /server.url is not set in cluster mode.*\n.*server.encrypt is not set/);
  assert.equal(await warningsOf(`[server]\nurl = "https://a"\nencrypt = "${key}"\n${cluster}`), "");
  assert.equal(await warningsOf(""), "");
  assert.match(await warningsOf(`[server]\nencrypt_previous = ["${key}"]`), /new secrets are stored in plaintext/);
  const invalid = await warningsOf('[server]\nencrypt_previous = ["too-short"]');
  assert.match(invalid, /encrypt_previous\[1\] must have 32 characters/);
  assert.doesNotMatch(invalid, /too-short/);
});
