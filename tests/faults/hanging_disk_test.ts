import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { DATABASE_FILE } from "../../src/cluster/storage/mod.ts";
import { type ApiClient, clusterTest, until } from "../support/mod.ts";

const DEADLINE_MS = 60_000;
const ANN = { username: "ann", email: "ann@example.com", password: "a-long-password", active: true };

/** Makes every commit of a server hang by holding SQLite's write lock, until the result is closed. */
function blockCommits(dataDir: string): DatabaseSync {
  const database = new DatabaseSync(`${dataDir}/${DATABASE_FILE}`);
  database.exec("PRAGMA busy_timeout = 10000; BEGIN IMMEDIATE");
  return database;
}

function untilStatus(client: ApiClient, path: string, status: number): Promise<unknown> {
  return until(
    `${path} returns ${status}`,
    DEADLINE_MS,
    async () => (await client.request("GET", path)).status === status,
  );
}

clusterTest(
  "a server whose disk hangs fails closed and recovers",
  { servers: 2, transport: "udp" },
  async (cluster) => {
    const [healthy, hanging] = await cluster.signIn();
    await hanging.create("/api/users", ANN);
    const ann = await hanging.signIn(ANN.email, ANN.password);
    await untilStatus(healthy.withToken(ann.token!), "/api/users/whoami", 200);

    const lock = blockCommits(cluster.servers[1].dataDir);
    try {
      await untilStatus(hanging, "/readyz", 503);
      const write = await hanging.request("POST", "/api/groups", { name: "ops" });
      assert.equal(write.status, 503);
      assert.match(write.body.error, /disk is not responding/);
      await until(
        "Cluster Info shows the problem",
        DEADLINE_MS,
        async () => JSON.stringify(await healthy.get("/api/cluster-info")).includes("disk"),
      );

      await healthy.update("/api/users/ann", { active: false });
      await untilStatus(ann, "/api/users/whoami", 503);
      const page = await cluster.servers[1].api.request("GET", "/", undefined, {
        cookie: `__KNOT_WEBUI_SESSION=${ann.token}`,
      });
      assert.equal(page.status, 503);
      await hanging.get("/api/users/whoami");
    } finally {
      lock.close();
    }

    await untilStatus(hanging, "/readyz", 200);
    await untilStatus(ann, "/api/users/whoami", 401);
    await hanging.create("/api/groups", { name: "ops" });
  },
);
