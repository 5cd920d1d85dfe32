import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { decodeToken, encodeToken } from "../../src/cluster/links/mod.ts";
import { keyFlags, NEW_KEY, OLD_KEY, runOn } from "../support/encryption_keys.ts";
import { Cluster, freePorts, knotCommand, KnotProcess, releaseBinary, Server } from "../support/mod.ts";

/** A machine on which only `knot cluster join` writes the configuration. */
class Machine implements AsyncDisposable {
  readonly file: string;
  readonly flags: string[];
  readonly server: Server;
  readonly clusterPort: number;
  process: KnotProcess | undefined;

  constructor(cluster: Cluster, name: string) {
    const [port, clusterPort] = freePorts(2), { certificates, httpClient } = cluster.servers[0].settings;
    this.server = new Server({ zone: name, directory: join(cluster.directory, name), port, certificates, httpClient });
    this.file = this.server.configFile;
    this.clusterPort = clusterPort;
    this.flags = [
      ...[`--config=${this.file}`, `--data-dir=${this.server.dataDir}`, `--zone=${name}`, `--hostname=${name}`],
      ...[`--url=${this.server.url}`, `--listen=127.0.0.1:${port}`, "--docker-host=", "--podman-host="],
    ];
    if (certificates === undefined) return;
    const { certFile, keyFile, caFile } = certificates;
    this.flags.push(`--cert-file=${certFile}`, `--key-file=${keyFile}`, `--ca-file=${caFile}`);
  }

  /** The flags for UDP and TCP. A machine that advertises another port than it binds cannot be dialed. */
  udp(advertisedPort = this.clusterPort): string[] {
    return [
      `--cluster-advertise-addr=127.0.0.1:${advertisedPort}`,
      `--cluster-bind-addr=127.0.0.1:${this.clusterPort}`,
    ];
  }

  async spawnJoin(token: string, flags: string[] = []): Promise<Deno.ChildProcess> {
    const args = ["cluster", "join", ...this.flags, "--no-snapshots", ...flags];
    const child = knotCommand(args, { stdin: "piped" }).spawn();
    await new Blob([`${token}\n`]).stream().pipeTo(child.stdin);
    return child;
  }

  async join(token: string, flags: string[] = []): Promise<{ code: number; output: string }> {
    const { code, stdout, stderr } = await (await this.spawnJoin(token, flags)).output();
    return { code, output: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr) };
  }

  start(flags = [`--config=${this.file}`], env = {}): void {
    this.process = new KnotProcess(["server", ...flags], { env });
  }

  async [Symbol.asyncDispose]() {
    this.process?.signal("SIGKILL");
    await this.process?.finished;
  }
}

async function invite(issuer: Server, flags = ""): Promise<{ id: string; token: string }> {
  const { stdout, stderr, code } = await runOn(issuer, `cluster invite --json ${flags}`.trim());
  assert.equal(code, 0, stderr);
  return JSON.parse(stdout);
}

/** Waits until a machine serves the cluster's records, which the admin's session proves. */
function untilMember(cluster: Cluster, { server }: Machine, session: string): Promise<unknown> {
  return cluster.until(`${server.url} has joined`, () => server.api.withToken(session).get("/api/users/whoami"));
}

Deno.test("servers join a cluster with a 0.4 member through invitations", async (t) => {
  await using cluster = await Cluster.prepare({ servers: 2, transport: "udp" });
  const [issuer, older] = cluster.servers;
  older.binary = await releaseBinary("0.4");
  await Promise.all([
    issuer.spawn([...keyFlags(OLD_KEY, NEW_KEY), "--totp-issuer=Acme"]),
    older.spawn(keyFlags(OLD_KEY)),
  ]);
  await issuer.untilResponding();
  await cluster.setUp();
  await older.ready();
  const [admin, olderAdmin] = await cluster.signIn();
  await using first = new Machine(cluster, "first"), second = new Machine(cluster, "second");
  await using hidden = new Machine(cluster, "hidden"), stranger = new Machine(cluster, "stranger");
  const assertRejected = async (token: string, reason: RegExp) => {
    const { code, output } = await stranger.join(token, stranger.udp());
    assert.notEqual(code, 0);
    assert.match(output, reason);
    for (const secret of [cluster.key, OLD_KEY, NEW_KEY, token, "first", "second"]) assert.ok(!output.includes(secret));
    assert.deepEqual(existsSync(stranger.file), false);
  };
  const audited = async (event: string) => {
    const { items } = await admin.get("/api/audit-logs");
    return items.filter((item: { event: string }) => item.event === `Invitation ${event}`).length;
  };
  const expiring = await invite(issuer, "--expires 1s"), raced = await invite(issuer);

  await t.step("an altered token joins nothing, and does not spend the invitation", async () => {
    const { text: _, ...contents } = decodeToken(raced.token)!;
    await assertRejected(raced.token.slice(0, -1), /incomplete or was altered/);
    await assertRejected(encodeToken({ ...contents, secret: "guess" }).text, /does not know this invitation/);
  });

  await t.step("a member's address or URL is rejected, and does not spend the invitation", async () => {
    const { addresses: [address] } = decodeToken(raced.token)!;
    for (const flag of [`--cluster-advertise-addr=${address}`, `--url=${older.url}`]) {
      const { code, output } = await stranger.join(raced.token, [flag]);
      assert.equal(code, 1, output);
      assert.match(output, /is the address of a running member/);
    }
  });

  await t.step("of two machines that race with one token, one joins with the cluster's settings", async () => {
    const results = await Promise.all([first, second].map((machine) => machine.join(raced.token, machine.udp())));
    assert.deepEqual(results.map(({ code }) => code).sort(), [0, 1], JSON.stringify(results));
    const won = results.findIndex(({ code }) => code === 0), winner = [first, second][won];
    assert.match(results[won].output, /reaches the cluster at .*\nThe cluster reaches this server at [\d.:]+\.\n/);
    assert.match(results[1 - won].output, /another machine has used the invitation/);
    assert.deepEqual([...Deno.readDirSync([second, first][won].server.settings.directory)], []);
    const toml = await Deno.readTextFile(winner.file);
    for (const value of [cluster.key, OLD_KEY, NEW_KEY, "Acme"]) assert.ok(toml.includes(`"${value}"`), toml);
    assert.equal((await Deno.stat(winner.file)).mode! & 0o777, 0o600);
    winner.start();
    await untilMember(cluster, winner, admin.token!);
    await winner.server.api.withToken(admin.token!).create("/api/groups", { name: "joined" });
    await cluster.until("the 0.4 member has the write", () => olderAdmin.get("/api/groups/joined"));
  });

  await t.step("a used, expired or revoked token joins nothing and reveals nothing", async () => {
    const revoked = await invite(issuer);
    assert.equal((await runOn(issuer, `cluster revoke ${revoked.id}`)).code, 0);
    await assertRejected(raced.token, /another machine has used/);
    await assertRejected(revoked.token, /was revoked/);
    assert.match((await stranger.join(revoked.token, [`--url=${older.url}`])).output, /was revoked/);
    await cluster.until("the invitation has expired", async () => {
      const { stdout } = await runOn(issuer, "cluster invitations");
      return new RegExp(`${expiring.id} +expired .*\n${raced.id} +used .*\n${revoked.id} +revoked`).test(stdout);
    });
    await assertRejected(expiring.token, /has expired/);
    assert.deepEqual(await Promise.all(["Create", "Redeem", "Revoke", "Reject"].map(audited)), [3, 1, 1, 3]);
  });

  await t.step("a join that was killed can be repeated, also by a machine that cannot be dialed", async () => {
    const { token } = await invite(issuer), flags = hidden.udp(freePorts(1)[0]);
    // The command locks the directory before it writes, so it stops between the redemption and the file.
    await Deno.mkdir(hidden.server.settings.directory);
    {
      using directory = await Deno.open(hidden.server.settings.directory);
      await directory.lock(true);
      const child = await hidden.spawnJoin(token, flags);
      await cluster.until("the invitation is spent", async () => await audited("Redeem") === 2);
      child.kill("SIGKILL");
      await child.output();
    }
    assert.equal(existsSync(hidden.file), false);
    const { code, output } = await hidden.join(token, flags);
    assert.equal(code, 0, output);
    assert.match(output, /The cluster cannot dial this server .*refused.*NAT/);
    assert.equal(existsSync(`${hidden.file}.join-key`), false);
    hidden.start();
    await untilMember(cluster, hidden, admin.token!);
    await hidden.server.api.withToken(admin.token!).create("/api/groups", { name: "hidden" });
    await cluster.until("the 0.4 member has the write", () => olderAdmin.get("/api/groups/hidden"));
  });

  await t.step("a machine on which knot init has generated a key is told how to continue", async () => {
    await using initialized = new Machine(cluster, "initialized");
    const { token } = await invite(issuer), flags = initialized.udp();
    assert.equal(
      (await knotCommand(["init", ...initialized.flags, "--no-snapshots"], { stdin: "null" }).output()).code,
      0,
    );
    assert.match((await initialized.join(token, flags)).output, /If this server is new, delete server.encrypt from/);
    const toml = await Deno.readTextFile(initialized.file);
    await Deno.writeTextFile(initialized.file, toml.replace(/^encrypt = .*$/m, ""));
    const { code, output } = await initialized.join(token, flags);
    assert.equal(code, 0, output);
  });
});

Deno.test("a server with KNOT_JOIN_TOKEN joins over WebSocket, and never offers setup", async (t) => {
  await using cluster = await Cluster.start({ servers: 1, transport: "wss" });
  const [issuer] = cluster.servers, [admin] = await cluster.signIn();
  await using container = new Machine(cluster, "container"), standalone = new Machine(cluster, "standalone");
  const { token } = await invite(issuer), env = { KNOT_JOIN_TOKEN: token };

  await t.step("a failed path is explained, and spends nothing", async () => {
    const { code, output } = await standalone.join(token, ["--ca-file="]);
    assert.equal(code, 1);
    assert.match(output, /certificate is not trusted[^]*pass --ca-file/);
  });

  await t.step("the first start writes only the cluster's settings", async () => {
    container.start(container.flags, env);
    await untilMember(cluster, container, admin.token!);
    const toml = await Deno.readTextFile(container.file);
    assert.ok(toml.includes(cluster.key) && !toml.includes("zone"), toml);
  });

  await t.step("a later start ignores the token, and an empty server waits for its cluster", async () => {
    await container[Symbol.asyncDispose]();
    await issuer.kill();
    await Deno.remove(container.server.dataDir, { recursive: true });
    // Its only peer is itself, so any other empty server would offer setup immediately.
    container.start([...container.flags, `--cluster-peer=${container.server.url.replace("https", "wss")}/`], env);
    await cluster.until("it has started", () => container.process!.lines.some((line) => /Server started/.test(line)));
    const { status, body } = await container.server.api.request("GET", "/readyz");
    assert.deepEqual([status, body.code], [503, "server_joining"]);
    assert.equal(existsSync(join(container.server.dataDir, "setup-token")), false);
  });

  await t.step("a server with the data of another cluster does not join", async () => {
    const foreign = encodeToken({ ...decodeToken(token)!, clusterId: "another" }).text;
    const { code, output } = await standalone.join(foreign, [`--data-dir=${issuer.dataDir}`]);
    assert.equal(code, 1);
    assert.match(output, /records of another cluster/);
  });
});
