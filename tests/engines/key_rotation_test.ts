import assert from "node:assert/strict";
import { TOTP } from "otpauth";
import { pause, silentLogger, systemClock, systemEntropy } from "../../src/base/mod.ts";
import { openKvStore } from "../../src/cluster/storage/mod.ts";
import { Keyring } from "../../src/model/accounts/mod.ts";
import { readRecordRow } from "../../src/ops/admin/mod.ts";
import { keyFlags, NEW_KEY, OLD_KEY, restartWith, runOn, secretTotals } from "../support/encryption_keys.ts";
import { TEST_IMAGE } from "../support/engines/real_engine.ts";
import { restoreSnapshot, takeSnapshot } from "../support/engines/snapshots.ts";
import { type ApiClient, knot, type Server } from "../support/mod.ts";
import { untilReplicated } from "../support/steady_writes.ts";
import { shell, SPACE_PATH, untilRunning } from "./move/space.ts";
import { startSnapshotFixture } from "./snapshots/fixture.ts";

/** Enough that a reseal takes many commits, and a kill can interrupt it. */
const VARIABLES = 400;
const ANN = { username: "ann", email: "ann@example.com", password: "correct-horse-staple" };

Deno.test("server.encrypt is replaced under writes, with one server offline at first and one killed", async (t) => {
  await using fixture = await startSnapshotFixture([{ engine: "docker" }, { stores: [] }, {}]);
  const { cluster } = fixture, [host, store, late] = cluster.servers;
  const admins = await cluster.signIn(), [api] = admins;
  const protect = (client: ApiClient, name: string, more = {}) =>
    client.create("/api/templatevars", { name, value: `secret-${name}`, protected: true, ...more });
  await protect(api, "db_password");
  for (const admin of admins) await protect(admin, "host_token", { local: true });
  for (let from = 0; from < VARIABLES; from += 20) {
    await Promise.all(Array.from({ length: 20 }, (_, index) => protect(api, `bulk_${from + index}`)));
  }
  await api.update("/api/templatevars/bulk_0", { value: "the first value is now history" });
  await api.create("/api/users", ANN);
  await api.get("/api/users/whoami/git-key");
  await api.request("POST", "/api/users/whoami/git-credentials", { host: "git.example", token: "t", all_spaces: true });
  assert.equal((await runOn(host, "cluster rotate-key")).code, 0);
  const { service_password } = await api.get("/api/users/whoami");
  await createSpace(api);
  await shell(api, "echo saved >/work/file");
  const snapshot_id = await takeSnapshot(api, "shop");
  await shell(api, "echo overwritten >/work/file");
  const backup = `${fixture.directory}/old.backup`;
  assert.equal((await runOn(store, `admin backup ${backup}`)).code, 0);
  const configure = (server: Server, ...keys: [string, ...string[]]) =>
    restartWith(server, "--enable-totp", ...keyFlags(...keys));

  const written = new Set<string>(), stop = new AbortController();
  const writers = admins.slice(0, 2).map(async (admin, index) => {
    for (let count = 0; !stop.signal.aborted; count++) {
      const name = `w${index}_${count}`;
      await protect(admin, name).then(() => written.add(name), () => {}); // Fails while that server restarts.
      await pause(systemClock, 200);
    }
  });
  await using _writers = { [Symbol.asyncDispose]: async () => void (stop.abort(), await Promise.all(writers)) };
  let totpSecret = "";

  await t.step("while a member lacks the new key, the others keep using the old one and the reseal waits", async () => {
    await late.kill();
    for (const server of [host, store]) await configure(server, OLD_KEY, NEW_KEY);
    for (const server of [host, store]) await configure(server, NEW_KEY, OLD_KEY);
    totpSecret = (await host.api.request("POST", "/api/auth", ANN)).body.totp_secret;
    const { code, stderr } = await runOn(host, "admin reseal --timeout 0");
    assert.match(stderr, /knot3 (is down and has not announced|does not have) the new key/);
    assert.equal(code, 1);
    const [underNew, underOld] = await secretTotals(store);
    assert.ok(underNew === 0 && underOld > VARIABLES, `${underNew} and ${underOld}`);
  });

  await t.step("a reseal whose server is killed is completed on another one", async () => {
    await configure(late, NEW_KEY, OLD_KEY);
    const versionOfFirst = async () => (await api.request("GET", "/api/templatevars/db_password")).headers.get("etag");
    const before = await versionOfFirst(), interrupted = runOn(host, "admin reseal");
    await cluster.until("The reseal has begun", async () => await versionOfFirst() !== before);
    await host.kill();
    assert.equal((await interrupted).code, 1);
    console.log(`After the kill, the new and the old key protect ${(await secretTotals(store)).slice(0, 2)} secrets`);
    const unconfirmed = await runOn(store, "admin reseal --timeout 0");
    assert.match(unconfirmed.stderr, /Keep the old key.*knot1 is/s);

    await configure(host, NEW_KEY, OLD_KEY);
    for (const { code, stdout, stderr } of await Promise.all([store, late].map((at) => runOn(at, "admin reseal")))) {
      assert.equal(code, 0, stderr);
      assert.match(stdout, /can remove server.encrypt_previous/);
    }
  });

  await t.step("without the old key, spaces get their secrets, TOTP works and a snapshot restores", async () => {
    for (const server of cluster.servers) await configure(server, NEW_KEY);
    stop.abort();
    await Promise.all(writers);
    await untilReplicated(cluster, admins, written);
    await cluster.allAlive(admins);
    assert.equal((await api.get(SPACE_PATH)).update_available, false);
    await restoreSnapshot(api, "shop", { snapshot_id });
    await untilRunning(api);
    assert.equal(
      await shell(api, "cat /work/file; echo $SHARED $LOCAL $SERVICE"),
      `saved\nsecret-db_password secret-host_token ${service_password}\n`,
    );
    const signIn = async (totp_code: string) =>
      (await late.api.request("POST", "/api/auth", { ...ANN, totp_code })).status;
    assert.deepEqual([await signIn(""), await signIn(new TOTP({ secret: totpSecret }).generate())], [401, 200]);
    for (const admin of admins) assert.deepEqual((await admin.get("/api/cluster-info/problems")).problems, []);
  });

  await t.step("no current record opens with the old key, which an old backup still needs", async () => {
    const [oldKey, newKey] = [OLD_KEY, NEW_KEY].map((encrypt) => new Keyring({ encrypt }, systemEntropy));
    for (const server of cluster.servers) {
      await server.stop();
      const ciphertexts = await ciphertextsIn(server);
      assert.ok(ciphertexts.length > VARIABLES + written.size);
      assert.deepEqual(ciphertexts.filter((text) => oldKey.open(text) || !newKey.open(text)), []);
    }
    const { stdout } = await runOn(late, `admin check ${keyFlags(NEW_KEY, OLD_KEY).join(" ")}`);
    assert.match(stdout, /^history +1 +0 +0 +0$.*^all secrets +\d+ +0 +0 +0$/ms);
    const passwords = (...flags: string[]) => knot(["admin", "snapshot-passwords", backup, ...flags]);
    assert.match((await passwords(...keyFlags(NEW_KEY))).stderr, /Add that key to server.encrypt_previous/);
    assert.match((await passwords(...keyFlags(NEW_KEY, OLD_KEY))).stdout, /shop .* [0-9a-f]{32}/);
  });
});

async function createSpace(api: ApiClient): Promise<void> {
  const volume = "${{ .space.id }}-work";
  const job = `image: ${TEST_IMAGE}
command: ["sh", "-c", "trap 'exit 0' TERM; sleep 86400 & wait"]
environment:
  - SHARED=\${{ .var.db_password }}
  - LOCAL=\${{ .var.host_token }}
  - SERVICE=\${{ .user.service_password }}
volumes:
  - ${volume}:/work
`;
  const template = { name: "secrets", platform: "container", job, volumes: `volumes:\n  ${volume}:\n` };
  const { template_id } = await api.create("/api/templates", template);
  await api.create("/api/spaces", { name: "shop", template_id, zone: "au" });
  await api.request("POST", `${SPACE_PATH}/start`);
  await untilRunning(api);
}

/** Finds ciphertexts in every field of a stopped server's records, whether or not `SEALED_FIELDS` lists the field. */
async function ciphertextsIn({ dataDir }: Server): Promise<string[]> {
  await using store = await openKvStore({ dataDir, readOnly: true, log: silentLogger, clock: systemClock });
  const rows = await Array.fromAsync(store.list(["record"]));
  return JSON.stringify(rows.flatMap(({ value }) => readRecordRow(value))).match(/sealed:1:[^"]+/g) ?? [];
}
