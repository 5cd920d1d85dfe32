import assert from "node:assert/strict";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { keyFlags, NEW_KEY, OLD_KEY, restartWith, runOn, secretTotals } from "../support/encryption_keys.ts";
import { type ApiClient, Cluster, knot, releaseBinary } from "../support/mod.ts";
import { untilReplicated } from "../support/steady_writes.ts";

const [RIGHT, WRONG] = [OLD_KEY, NEW_KEY];
const ANN = { username: "ann", email: "ann@example.com", password: "correct-horse-staple" };

Deno.test("a 0.4 cluster with different server.encrypt values upgrades, and names the wrong server", async (t) => {
  await using cluster = await Cluster.prepare({ servers: 4, transport: "udp", binary: await releaseBinary("0.4") });
  const [first, second, wrong, newcomer] = cluster.servers, members = [first, second, wrong];
  const flagsOf = (server: unknown) => keyFlags(server === wrong ? WRONG : RIGHT);
  await Promise.all(members.map((server) => server.spawn(flagsOf(server))));
  await first.untilResponding();
  await cluster.setUp();
  for (const server of members) await server.ready();
  const { token } = await first.api.signIn(cluster.admin.email, cluster.admin.password);
  const admins = members.map(({ api }) => api.withToken(token!));
  await admins[0].create("/api/users", ANN);
  await admins[0].create("/api/templatevars", { name: "db_password", value: "right", protected: true });
  await untilReplicated(cluster, admins, new Set(["db_password"]));
  await admins[2].create("/api/templatevars", { name: "stray", value: "wrong", protected: true });
  assert.equal((await runOn(first, "cluster rotate-key")).code, 0);

  const written = new Set(["stray"]);
  /** Checks that every server except `down` accepts a write. */
  const assertServing = async (down?: unknown) => {
    for (const admin of admins.filter((_, index) => members[index] !== down)) {
      const name = `v_${written.size}`;
      await admin.create("/api/templatevars", { name, value: "plain" });
      written.add(name);
    }
  };
  const upgrade = async (server: typeof first) => {
    await server.stop();
    await assertServing(server);
    server.binary = undefined;
    await restartWith(server, ...flagsOf(server));
    await assertServing();
    await untilReplicated(cluster, admins, written);
  };
  const untilProblems = (admin: ApiClient, expected: string[]) =>
    cluster.until(`${admin.url} reports [${expected}]`, async () => {
      const { problems } = await admin.get("/api/cluster-info/problems");
      const found = problems.map(({ server, code }: Record<string, string>) => `${server} ${code}`);
      assert.deepEqual(found.sort(), expected);
      return true;
    });

  await t.step("the wrong server upgrades first and names itself, while the others are unknown", async () => {
    await upgrade(wrong);
    await untilProblems(admins[2], ["knot3 wrong_encrypt_key"]);
    const { stdout } = await runOn(wrong, "cluster members");
    assert.match(stdout, /knot1 .* unknown/);
    assert.match(stdout, /knot3 .* different +its server.encrypt cannot decrypt 4 stored secrets/);
    assert.match((await runOn(wrong, "admin reseal")).stderr, /cannot decrypt most stored secrets/);
  });

  await t.step("every upgraded server names it, and logs that", async () => {
    await upgrade(first);
    await untilProblems(admins[0], ["knot1 unreadable_secrets", "knot3 wrong_encrypt_key"]);
    await upgrade(second);
    for (const admin of admins) {
      await untilProblems(admin, ["knot1 unreadable_secrets", "knot2 unreadable_secrets", "knot3 wrong_encrypt_key"]);
    }
    await cluster.until(
      "It is logged",
      () => second.process.lines.some((line) => /wrong_encrypt_key.*knot3/.test(line)),
    );
  });

  await t.step("the wrong server fails only what needs a secret, and names the setting", async () => {
    const me = await admins[2].get("/api/users/whoami");
    assert.equal(me.service_password, undefined);
    assert.match(me.secrets_error, /server.encrypt/);
    for (
      const { status, body } of [
        await admins[2].request("GET", "/api/users/whoami/service-password"),
        await admins[2].request("PUT", "/api/templatevars/db_password", { value: "overwritten" }),
      ]
    ) {
      assert.deepEqual([status, body.code], [503, "wrong_encryption_key"]);
    }
    assert.match((await runOn(wrong, "cluster key")).stderr, /Cannot decrypt the current cluster key.*server.encrypt/);
  });

  await t.step("the wrong server does not admit a server with the retired cluster key in its file", async () => {
    const address = `127.0.0.1:${wrong.settings.cluster!.clusterPort}`;
    newcomer.binary = undefined;
    await newcomer.spawn([`--cluster-peer=${address}`, ...keyFlags(WRONG)]);
    await cluster.until(
      "It is rejected",
      () => wrong.process.lines.some((line) => /its cluster key has id/.test(line)),
    );
    assert.equal((await admins[2].get("/api/cluster-info")).length, 3);
    await newcomer.stop();
  });

  await t.step("the documented remedy recovers the secret that it encrypted", async () => {
    await restartWith(wrong, ...keyFlags(RIGHT, WRONG));
    const { code, stdout, stderr } = await runOn(wrong, "admin reseal");
    assert.equal(code, 0, stderr);
    assert.match(stdout, /Re-encrypted 1 replicated secret/);
    assert.deepEqual(await secretTotals(first), [5, 0, 0]);
  });

  await t.step("a server that enables two-factor counts for enrolled users even while it is down", async () => {
    await restartWith(wrong, ...keyFlags(RIGHT), "--enable-totp");
    await untilProblems(admins[0], ["knot3 settings_differ"]);
    assert.ok((await wrong.api.request("POST", "/api/auth", ANN)).body.totp_secret);
    const signInStatus = async () => (await first.api.request("POST", "/api/auth", ANN)).status;
    await cluster.until("A password alone is rejected", async () => await signInStatus() === 401);
    await wrong.stop();
    await restartWith(first, ...keyFlags(RIGHT));
    assert.equal(await signInStatus(), 401);
    const { status, body } = await first.api.request("POST", "/api/auth", cluster.admin);
    assert.deepEqual([status, body.totp_secret], [200, ""]);
    await untilProblems(admins[0], ["knot3 settings_differ"]);
  });

  await t.step("a new server joins only once it shares a key", async () => {
    const clusterKey = `--cluster-key=${(await runOn(first, "cluster key")).stdout.trim()}`;
    await newcomer.spawn([clusterKey, ...keyFlags(WRONG)]);
    await cluster.until("It explains why it does not join", async () => {
      const { status, body } = await newcomer.api.request("GET", "/readyz");
      return status === 503 && /has a different server.encrypt/.test(JSON.stringify(body));
    });
    await restartWith(newcomer, clusterKey, ...keyFlags(RIGHT));
  });
});

Deno.test("a stopped standalone server encrypts its plaintext secrets, and then changes its key", async () => {
  using directory = tempDirectory();
  const admin = (...args: string[]) =>
    knot(["admin", ...args, "--data-dir", directory.path], { env: { KNOT_PASSWORD: ANN.password } });
  assert.equal((await admin("create-user", "ann", ANN.email, "--new")).code, 0);
  assert.match((await admin("reseal")).stderr, /server.encrypt is not set/);
  for (const keys of [keyFlags(OLD_KEY), keyFlags(NEW_KEY, OLD_KEY)]) {
    assert.match((await admin("reseal", ...keys)).stdout, /Re-encrypted 1 replicated secret,/);
  }
  const [current, retired] = [await admin("check", ...keyFlags(NEW_KEY)), await admin("check", ...keyFlags(OLD_KEY))];
  assert.match(current.stdout, /^service passwords +1 +0 +0$/m);
  assert.deepEqual([current.code, retired.code], [0, 1]);
});
