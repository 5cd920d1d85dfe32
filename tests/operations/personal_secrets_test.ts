import assert from "node:assert/strict";
import { keyFlags, OLD_KEY } from "../support/encryption_keys.ts";
import { Cluster, releaseBinary } from "../support/mod.ts";

const PATH = "/api/users/whoami/secrets";

Deno.test("a 0.4 member keeps personal secrets, and a user that it deletes loses them", async () => {
  await using cluster = await Cluster.prepare({ servers: 2, transport: "udp", serverArgs: () => keyFlags(OLD_KEY) });
  const [current, older] = cluster.servers;
  older.binary = await releaseBinary("0.4");
  await Promise.all([current.start(), older.spawn()]);
  await cluster.setUp();
  await older.ready();
  const [admin, olderAdmin] = await cluster.signIn();
  const account = { username: "ann", email: "ann@example.com", password: "correct horse battery", active: true };
  const { user_id } = await admin.create("/api/users?wait=30s", account);
  for (const api of [admin, await current.api.signIn(account.email, account.password)]) {
    assert.equal((await api.request("POST", PATH, { name: "KEY", value: "v", all_spaces: true })).status, 200);
  }
  const stores = (api: typeof admin, count: number) =>
    cluster.until(`${count} secrets are stored`, async () => {
      return (await api.get("/metrics")).includes(`knot_records{kind="personal_secret"} ${count}\n`);
    });
  await stores(admin, 2);

  assert.equal((await olderAdmin.request("DELETE", `/api/users/${user_id}`)).status, 200);
  await stores(admin, 1);
  await admin.create("/api/groups?wait=30s", { name: "replicated after the secrets" });

  await current.stop();
  await older.stop();
  older.binary = undefined;
  await older.start();
  const { secrets } = await olderAdmin.get(PATH);
  assert.deepEqual(secrets.map(({ name, warnings }: Record<string, unknown>) => [name, warnings]), [["KEY", []]]);
});
