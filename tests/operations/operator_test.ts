import assert from "node:assert/strict";
import { join } from "node:path";
import { clusterTest, freePorts, knot, renewCertificate, serialAt, Server, until, withServer } from "../support/mod.ts";

const NEW_USER = { username: "bob", email: "bob@example.com" };

const signInStatus = async (server: Server, password: string) =>
  (await server.api.request("POST", "/api/auth", { email: NEW_USER.email, password })).status;

Deno.test("knot admin creates users and sets passwords, online and offline", () =>
  withServer(async (server) => {
    const admin = (args: string[], password: string) =>
      knot(["admin", ...args, "--config", server.configFile], { env: { KNOT_PASSWORD: password } });

    const created = await admin(["create-user", NEW_USER.username, NEW_USER.email], "the-first-password");
    assert.equal(created.code, 0, created.stderr);
    assert.equal(await signInStatus(server, "the-first-password"), 200);

    await server.stop();
    const changed = await admin(["set-password", NEW_USER.username], "the-second-password");
    assert.equal(changed.code, 0, changed.stderr);
    await server.start();
    await server.ready();
    assert.equal(await signInStatus(server, "the-first-password"), 401);
    assert.equal(await signInStatus(server, "the-second-password"), 200);
  }));

Deno.test({
  name: "knot admin set-password sends nothing if it discovers another user's configuration",
  ignore: Deno.uid() !== 0, // Only root can chown.
  async fn() {
    const directory = await Deno.makeTempDir({ prefix: "knot-foreign-" });
    const otherUser = 12_345;
    const received: string[] = [];
    const socket = join(directory, "knot.sock");
    const server = Deno.serve({ path: socket, onListen() {} }, async (request) => {
      received.push(await request.text());
      return Response.json(
        new URL(request.url).pathname === "/ping" ? { pid: 1 } : { kind: "updated", username: "ann" },
      );
    });
    try {
      await Deno.writeTextFile(join(directory, "knot.toml"), `[server]\ndata_dir = ${JSON.stringify(directory)}\n`);
      for (const file of [directory, socket, join(directory, "knot.toml")]) {
        await Deno.chown(file, otherUser, otherUser);
      }
      const setPassword = (...args: string[]) =>
        knot(["admin", "set-password", "ann", ...args], { cwd: directory, env: { KNOT_PASSWORD: "correct horse" } });

      const rejected = await setPassword();
      assert.equal(rejected.code, 2, rejected.stderr);
      assert.match(rejected.stderr, /^knot: Cannot read config "knot\.toml": .*uid 12345.*--config "knot\.toml"\n$/);
      assert.deepEqual(received, []);

      const named = await setPassword("--config", "knot.toml");
      assert.equal(named.code, 0, named.stderr);
      assert.match(received.join(), /correct horse/);
    } finally {
      await server.shutdown();
      await Deno.remove(directory, { recursive: true });
    }
  },
});

Deno.test("a second server on the same data directory is rejected, and the first keeps serving", () =>
  withServer(async (server) => {
    const listen = `127.0.0.1:${freePorts(1)[0]}`;
    const second = await knot(["server", "--config", server.configFile, "--listen", listen]);
    assert.equal(second.code, 1);
    assert.ok(second.stderr.includes(server.dataDir), second.stderr);
    assert.doesNotMatch(second.stderr, /^\s+at /m);
    await server.ready();
  }));

clusterTest("knot ping and knot cluster members report the cluster's status", { servers: 2, transport: "udp" }, async (
  cluster,
) => {
  const [server] = cluster.servers;
  const admins = await cluster.signIn();
  await cluster.allAlive(admins);
  const ping = await knot(["ping", "--server", server.url]);
  assert.equal(ping.code, 0, ping.stderr);
  const members = await knot(["cluster", "members", "--json", "--config", server.configFile]);
  assert.equal(members.code, 0, members.stderr);
  assert.equal(JSON.parse(members.stdout).length, cluster.servers.length, members.stdout);
  await server.stop();
  assert.deepEqual(server.process.lines.filter((line) => !/^(\d{4}-\d\d-\d\d |knot: |$)/.test(line)), []); // Programs read it.
  assert.equal((await knot(["ping", "--server", server.url])).code, 1);
});

clusterTest("SIGHUP reloads the certificate without dropping connections", { servers: 2, transport: "wss" }, async (
  cluster,
) => {
  const [server] = cluster.servers;
  const { port, certificates } = server.settings;
  const [admin, ...others] = await cluster.signIn();
  await cluster.allAlive([admin, ...others]);
  const before = await serialAt(port);
  const underWay = admin.request("GET", `/api/roles/${crypto.randomUUID()}?wait=2s`);

  await renewCertificate(cluster.directory);
  server.process.signal("SIGHUP");
  const renewed = await until("The new certificate is served", 30_000, async () => {
    const serial = await serialAt(port);
    return serial !== before && serial;
  });
  assert.equal((await underWay).status, 404);
  const written = await admin.request("POST", "/api/groups?wait=5s&copies=all", { name: "renewed" });
  assert.deepEqual([written.status, written.headers.get("Knot-Copies")], [201, "2/2"]);

  await Deno.writeTextFile(certificates!.certFile, "torn");
  server.process.signal("SIGHUP");
  await until(
    "The server reports the invalid file",
    5_000,
    () => server.process.lines.some((line) => /ERR.*Cannot reload.*server\.tls\.cert_file/.test(line)),
  );
  assert.equal(await serialAt(port), renewed);
  await server.ready();
});
