import assert from "node:assert/strict";
import { silentLogger } from "../../src/base/mod.ts";
import { openKvStore } from "../../src/cluster/storage/mod.ts";
import { type ApiClient, type Cluster, clusterTest, eachTransport, knot, type Server } from "../support/mod.ts";

/** Duration of the thief's attempts, which covers several redial rounds. */
const TRIES_MS = 8_000;

const namesAt = async (admin: ApiClient): Promise<string[]> =>
  (await admin.get("/api/groups")).groups.map(({ name }: { name: string }) => name);

const aliveAt = async (admin: ApiClient): Promise<number> =>
  (await admin.get("/api/cluster-info")).filter(({ state }: { state: string }) => state === "Alive").length;

/** Checks whether the stolen server receives a group created elsewhere, then kills it. */
async function assertLockedOut(thief: Server, { cluster, group }: { cluster: Cluster; group: string }): Promise<void> {
  const admin = await thief.api.signIn(cluster.admin.email, cluster.admin.password);
  await new Promise((resolve) => setTimeout(resolve, TRIES_MS));
  assert.ok(!(await namesAt(admin)).includes(group), group);
  await thief.kill();
}

/** Gives the stolen server a new identity. */
async function changeIdentity({ dataDir }: Server): Promise<void> {
  await using store = await openKvStore({ dataDir, log: silentLogger });
  await store.commit([{ key: ["meta", "node-id"] }, { key: ["meta", "secret-key"] }]);
}

for (const transport of eachTransport) {
  clusterTest(
    "a stolen server receives no further data under any identity",
    { servers: 3, transport },
    async (cluster) => {
      const [here, away, stolen] = cluster.servers;
      const admins = await cluster.signIn();
      await cluster.allAlive(admins);
      await away.stop();
      const args = ["cluster", "forget", stolen.settings.zone, "--stolen", "--config", here.configFile];
      const { code, stdout, stderr } = await knot(args);
      assert.equal(code, 0, stderr);
      assert.match(stdout, /1 password hashes/);
      const listed = [...stdout.matchAll(/^ {2}(\S+) {2}\S+ {2}/gm)].map(([, zone]) => zone);
      assert.deepEqual(listed, [away.settings.zone], stdout);
      assert.match(stdout, /still trust the stolen server[^]*Allow only your other servers/);
      await admins[0].create("/api/groups", { name: "after" });
      await assertLockedOut(stolen, { cluster, group: "after" });

      // The server that was down missed the rotation, so it admits the thief with the old key.
      await here.stop();
      await changeIdentity(stolen);
      await Promise.all([away.start(), stolen.start()]);
      await cluster.until("the thief is in", async () => await aliveAt(admins[1]) === 2);
      await here.start();
      await cluster.until("it receives the new key", async () => (await namesAt(admins[1])).includes("after"));
      await cluster.until("both see each other", async () => await aliveAt(admins[0]) >= 2);
      await admins[1].create("/api/groups", { name: "later" });
      await cluster.until("the first has it", async () => (await namesAt(admins[0])).includes("later"));
      await assertLockedOut(stolen, { cluster, group: "later" });
    },
  );
}
