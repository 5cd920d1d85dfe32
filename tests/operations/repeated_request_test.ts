import assert from "node:assert/strict";
import { clusterTest, until } from "../support/mod.ts";

const TIMEOUT_MS = 30_000;

clusterTest(
  "a request repeated on several servers creates one user",
  { servers: 2, transport: "wss" },
  async (cluster) => {
    const admins = await cluster.signIn();
    await cluster.allAlive(admins);
    const body = { username: "ann", email: "ann@example.com", password: "a-long-password" };
    const headers = { "Idempotency-Key": "one" };
    // Concurrently, before either write has replicated.
    const responses = await Promise.all(admins.map((admin) => admin.request("POST", "/api/users", body, headers)));
    responses.push(await admins[1].request("POST", "/api/users", body, headers));
    assert.deepEqual(responses.map(({ status }) => status), [201, 201, 201]);
    assert.equal(new Set(responses.map(({ body }) => body.user_id)).size, 1);
    for (const admin of admins) {
      const users = async () => (await admin.request("GET", "/api/users")).body.users;
      await until("ann exists", TIMEOUT_MS, async () => (await users()).length === 2);
      assert.ok((await users()).every((user: { in_conflict: boolean }) => !user.in_conflict));
    }
  },
);
