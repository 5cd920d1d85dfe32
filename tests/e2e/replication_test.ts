import assert from "node:assert/strict";
import { type ApiClient, type Cluster, clusterTest, eachTransport, timed, until } from "../support/mod.ts";
import { recordTiming } from "../support/timings.ts";

/** Long enough for any write that will ever replicate. */
const TIMEOUT_MS = 30_000;

const USER = { password: "a-long-password", roles: [], groups: [], active: true };

/** Waits for `path` to replicate to each of `others`. */
async function seenAfterMs(others: readonly ApiClient[], path: string): Promise<number[]> {
  return await Promise.all(others.map(async (other) => {
    const seen = () => until(`${path} is at ${other.url}`, TIMEOUT_MS, () => other.get(path));
    return (await timed(seen)).elapsedMs;
  }));
}

async function awaitReplication(what: string, others: readonly ApiClient[], path: string): Promise<void> {
  const times = await seenAfterMs(others, path);
  console.log(`${what} reached the other servers ${times.join(" and ")} ms after its acknowledgement`);
  for (const elapsedMs of times) recordTiming("replicate a write", elapsedMs);
}

const without = <T>(items: readonly T[], index: number) => items.filter((_, at) => at !== index);

async function restartOneByOne(cluster: Cluster): Promise<void> {
  for (const server of cluster.servers) {
    await server.stop();
    await server.start();
    await server.ready();
  }
}

for (const transport of eachTransport) {
  clusterTest("writes on any server replicate to all servers", { servers: 3, transport }, async (cluster, test) => {
    const admins = await cluster.signIn();
    await cluster.allAlive(admins);

    await test.step("a new user replicates to the other servers", async () => {
      for (const [index, admin] of admins.entries()) {
        const username = `user-${index}`;
        const { user_id } = await admin.create("/api/users", { ...USER, username, email: `${username}@example.com` });
        await awaitReplication(
          `A user created on server ${index + 1}`,
          without(admins, index),
          `/api/users/${user_id}`,
        );
      }
    });

    await test.step("a new template replicates to the other servers", async () => {
      for (const [index, admin] of admins.entries()) {
        const { template_id } = await admin.create("/api/templates", {
          name: `template-${index}`,
          platform: "docker",
          job: `image: "debian:12" # ${index}\n`,
        });
        const path = `/api/templates/${template_id}`;
        await awaitReplication(`A template created on server ${index + 1}`, without(admins, index), path);
      }
    });

    await test.step("concurrent edits of different fields on two servers both survive", async () => {
      const path = "/api/users/user-0";
      await Promise.all([
        admins[0].update(path, { max_spaces: 7 }),
        admins[1].update(path, { github_username: "octocat" }),
        admins[2].update(path, { preferred_shell: "fish" }),
      ]);
      await Promise.all(admins.map((admin) =>
        until(`All three edits are at ${admin.url}`, TIMEOUT_MS, async () => {
          const { max_spaces, github_username, preferred_shell } = await admin.get(path);
          return max_spaces === 7 && github_username === "octocat" && preferred_shell === "fish";
        })
      ));
    });

    await test.step("a user's deletion replicates and survives restarts", async () => {
      const { user_id } = await admins[0].get("/api/users/user-1");
      const path = `/api/users/${user_id}`;
      await admins[2].remove(path);
      const isGone = async (admin: ApiClient) => (await admin.request("GET", path)).status === 404;
      await Promise.all(admins.map((admin) => until(`${path} is gone`, TIMEOUT_MS, () => isGone(admin))));
      await restartOneByOne(cluster);
      await cluster.allAlive(admins);
      for (const admin of admins) {
        assert.ok(await isGone(admin), `${path} reappeared at ${admin.url}`);
        const { users } = await admin.get("/api/users");
        assert.deepEqual(users.map((user: { username: string }) => user.username).sort(), [
          "admin",
          "user-0",
          "user-2",
        ]);
      }
    });
  });
}
