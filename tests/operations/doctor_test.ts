import assert from "node:assert/strict";
import { systemIo } from "../../src/cli/io/system_io.ts";
import { runIn } from "../../src/cli/run_fixture.ts";
import { systemBackend } from "../../src/cli/server/system_backend.ts";
import { makeCertificates } from "../../tools/local_cluster/certificates.ts";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { ADMIN, freePorts, KnotProcess, renewCertificate, until } from "../support/mod.ts";

const TIMEOUT_MS = 90_000;
const DAY_MS = 86_400_000;
const YEAR_AHEAD = "tests/support/year_ahead.ts";

/** Serves the requests with which a server probes Docker. */
function fakeEngine(path: string) {
  const info = { ApiVersion: "1.44", ServerVersion: "27.0.0", NCPU: 1, MemTotal: 1 };
  return Deno.serve(
    { path, onListen() {} },
    ({ url }) => url.includes("/events") ? new Response("") : Response.json(/\/(version|info)/.test(url) ? info : []),
  );
}

Deno.test("knot doctor", { sanitizeOps: false, sanitizeResources: false }, async (t) => {
  using directory = tempDirectory();
  await using stack = new AsyncDisposableStack();
  const root = directory.path, { admin } = systemBackend(), real = systemIo();
  const [port, clusterPort, secondPort, secondClusterPort, unusedPort] = freePorts(5);
  const { certFile, keyFile, caFile } = await makeCertificates(root);
  const socket = `${root}/docker.sock`, restic = `${root}/restic`;
  const engine = stack.use(fakeEngine(socket));
  Deno.writeTextFileSync(restic, "#!/bin/sh\necho restic 0.18.1\n", { mode: 0o755 });

  // Names under .test exist only here: `wildcardPort` is where they lead, or undefined if they do not resolve.
  let wildcardPort: number | undefined = undefined, nowMs = Date.now;
  const io = {
    cwd: root,
    readFile: real.readFile,
    nowMs: () => nowMs(),
    addressesOf: (host: string) => Promise.resolve(host.endsWith(".test") && !wildcardPort ? [] : ["127.0.0.1"]),
    async fetch(url: string, init: Parameters<typeof real.fetch>[1]) {
      if (!new URL(url).hostname.endsWith(".test")) return await real.fetch(url, init);
      if (wildcardPort === undefined) throw new TypeError("dns error");
      using client = Deno.createHttpClient({ proxy: { transport: "tcp", hostname: "127.0.0.1", port: wildcardPort } });
      return await fetch(url, { client });
    },
  };
  const run = (name: string, line: string, readLine = "") =>
    runIn(
      { io: { ...io, readLine: () => Promise.resolve(readLine) }, admin },
      ...`${line} --config ${root}/${name}.toml`.split(" "),
    );
  const init = async (name: string, flags: string) => {
    const common = `--zone ${name} --hostname ${name} --data-dir ${name} --podman-host= ` +
      `--docker-host unix://${socket} --snapshots-restic-path ${restic} --snapshots-restic-mirror=`;
    const { code, stderr } = await run(name, `init ${common} ${flags}`);
    assert.equal(code, 0, stderr);
  };
  const start = async (name: string, entry?: string) => {
    const process = new KnotProcess(["server", "--config", `${root}/${name}.toml`], { entry });
    const stop = async (signal: "SIGKILL" | "SIGTERM" = "SIGKILL") =>
      void (process.signal(signal), await process.finished);
    stack.defer(() => stop());
    await until(`${name} starts`, TIMEOUT_MS, () => process.lines.some((line) => line.includes("Server started")));
    return stop;
  };
  /** Waits until doctor reports a failure with a remedy under the check, and exits with 1. */
  const names = (mistake: string, name: string, check: string, message: RegExp) =>
    t.step(`names ${mistake}`, async () => {
      await until(mistake, TIMEOUT_MS, async () => {
        const { code, stdout, stderr } = await run(name, "doctor --json"), { ok, checks } = JSON.parse(stdout);
        const found = checks.find((row: Record<string, string>) =>
          row.check === check && row.status === "failed" && message.test(row.message)
        );
        assert.ok(found?.remedy, stdout + stderr);
        assert.deepEqual([code, ok], [1, false]);
        return true;
      });
    });

  await init(
    "eu",
    `--url https://localhost:${port} --listen 127.0.0.1:${port} --cert-file ${certFile} --key-file ${keyFile} ` +
      `--ca-file ${caFile} --cluster-advertise-addr 127.0.0.1:${clusterPort} ` +
      `--cluster-bind-addr 127.0.0.1:${clusterPort}`,
  );
  const original = Deno.readTextFileSync(`${root}/eu.toml`);
  const plant = (name: string, text: string) => Deno.writeTextFileSync(`${root}/${name}.toml`, text, { mode: 0o600 });

  await names("a stopped server", "eu", "server", /No server is running/);
  await t.step("reports nothing as ok that needs the running server", async () => {
    const { checks } = JSON.parse((await run("eu", "doctor --json")).stdout);
    const passed = checks.filter(({ status }: { status: string }) => status === "ok");
    const needsServer = /^(server|engine|url|peers|settings|backups|snapshots)$/;
    assert.deepEqual(passed.filter(({ check }: { check: string }) => needsServer.test(check)), []);
  });
  {
    using _other = Deno.listen({ hostname: "127.0.0.1", port });
    await names("a port that another program has", "eu", "server", /Cannot listen/);
  }
  plant("typo", original.replace("zone =", "zome ="));
  await names("a misspelled key", "typo", "configuration", /zome/);
  plant("names", original.replace("https://localhost", "https://eu.test"));
  await names("a URL without a DNS record", "names", "url", /does not resolve/);
  await names("a certificate for other names", "names", "certificate", /does not cover eu.test/);
  plant("names", original.replace("[server]", '[server]\nwildcard_domain = "*.spaces.test"'));
  await names("a certificate without the wildcard", "names", "certificate", /does not cover \*.spaces.test/);
  await t.step("accepts a certificate that has the wildcard", async () => {
    plant("names", original.replace("[server]", '[server]\nwildcard_domain = "*.ports.test"'));
    assert.match((await run("names", "doctor")).stdout, /^ok +certificate +The certificate for \*\.ports\.test /m);
  });
  plant("peer", original.replace("[server.cluster]", `[server.cluster]\npeers = ["127.0.0.1:${unusedPort}"]`));
  await names("a peer whose port is closed", "peer", "peers", /The peer .* is unreachable/);

  const stopFirst = await start("eu");
  const created = await run("eu", `admin create-user ${ADMIN.username} ${ADMIN.email}`, ADMIN.password);
  assert.equal(created.code, 0, created.stderr);
  await t.step("passes on a server that knot init has configured", async () => {
    await until("every check passes", TIMEOUT_MS, async () => {
      const { code, stdout } = await run("eu", "doctor");
      assert.equal(code, 0, stdout);
      for (const check of ["configuration", "server", "engine", "url", "certificate", "backups", "snapshots"]) {
        assert.match(stdout, new RegExp(`^ok +${check} `, "m"));
      }
      return true;
    });
  });

  plant("eu", original.replace('zone = "eu"', 'zone = "europe"'));
  await names("an edit without a restart", "eu", "configuration", /differs in server.zone$/);
  plant("eu", original);
  nowMs = () => Date.now() + 2 * DAY_MS;
  await names("an overdue backup", "eu", "backups", /due every 24 h/);
  nowMs = Date.now;

  // The second server has another two-factor setting, and its URL leads to a proxy that forwards to nothing yet.
  let forward = (_request: Request) => Promise.resolve(new Response("Not found", { status: 404 }));
  const proxy = stack.use(Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => forward(request)));
  const keyOf = (name: string) => new RegExp(`^${name} = "(.*)"`, "m").exec(original)![1];
  await init(
    "us",
    `--url http://localhost:${proxy.addr.port} --listen 127.0.0.1:${secondPort} --wildcard-domain *.spaces.test ` +
      `--cluster-advertise-addr 127.0.0.1:${secondClusterPort} --cluster-bind-addr 127.0.0.1:${secondClusterPort} ` +
      `--cluster-peer 127.0.0.1:${clusterPort} --cluster-key ${keyOf("key")} --encrypt ${
        keyOf("encrypt")
      } --enable-totp`,
  );
  const stopSecond = await start("us");
  await names("a setting that differs between servers", "eu", "settings", /different settings/);
  await names("a URL that leads to another server", "us", "url", /leads to another server/);
  forward = ({ url }) => fetch(`http://127.0.0.1:${secondPort}${new URL(url).pathname}`);
  await names("a proxy that changes the Host header", "us", "url", /changes the Host header/);
  const client = stack.use(
    Deno.createHttpClient({ proxy: { transport: "tcp", hostname: "127.0.0.1", port: secondPort } }),
  );
  forward = ({ url }) => fetch(url, { client, headers: { "X-Forwarded-For": "192.0.2.1" } });
  await names("a proxy that is not trusted", "us", "url", /not trusted/);
  await names("a missing wildcard record", "us", "wildcard", /\*.spaces.test does not resolve/);
  wildcardPort = secondPort;
  await t.step("accepts a wildcard record that leads to the server", async () => {
    assert.match((await run("us", "doctor")).stdout, /^ok +wildcard +\*.spaces.test reaches this server/m);
  });

  await stopSecond("SIGTERM");
  await t.step("warns of a member that was stopped gracefully", async () => {
    await until("us is reported", TIMEOUT_MS, async () => {
      assert.match((await run("eu", "doctor")).stdout, /^warning +peers +us is stopped/m);
      return true;
    });
  });
  const stopRestarted = await start("us");
  await until("us is back", TIMEOUT_MS, async () => /us is alive/.test((await run("eu", "doctor")).stdout));
  await stopRestarted();
  await names("a dead member", "eu", "peers", /us is unreachable/);
  await start("us", YEAR_AHEAD);
  await names("a wrong clock", "eu", "clock", /wrong clock/);

  Deno.removeSync(`${root}/eu/snapshots/storage-id`);
  await names("a snapshot disk that is not mounted", "eu", "snapshots", /not mounted/);
  Deno.removeSync(`${root}/eu/backups`, { recursive: true });
  Deno.writeTextFileSync(`${root}/eu/backups`, "");
  await names("a backup directory that cannot be written", "eu", "backups", /Cannot write backups/);
  await engine.shutdown();
  await names("a stopped engine", "eu", "engine", /Docker/);
  await stopFirst();
  await renewCertificate(root, {
    notBefore: new Date(Date.now() - 2 * DAY_MS),
    notAfter: new Date(Date.now() - DAY_MS),
  });
  await names("an expired certificate", "eu", "certificate", /expired on/);
});
