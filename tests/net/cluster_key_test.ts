import assert from "node:assert/strict";
import { type ApiClient, type Cluster, clusterTest, knot, Server, until } from "../support/mod.ts";

const TIMEOUT_MS = 20_000;

/** Writes sequentially until stopped, and returns the acknowledged names. */
function writer(admin: ApiClient, prefix: string): () => Promise<string[]> {
  const names: string[] = [];
  let isOver = false;
  const done = (async () => {
    for (let count = 0; !isOver; count++) {
      const name = `${prefix}-${count}`;
      await admin.create("/api/groups", { name });
      names.push(name);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  })();
  return async () => {
    isOver = true;
    await done;
    return names;
  };
}

/** Polls the member states, and returns every observation of a server that was not alive. */
function aliveWatch(admins: readonly ApiClient[], count: number): () => Promise<string[]> {
  const failures: string[] = [];
  let isOver = false;
  const done = (async () => {
    while (!isOver) {
      for (const admin of admins) {
        const members: Array<{ state: string }> = await admin.get("/api/cluster-info");
        const alive = members.filter(({ state }) => state === "Alive").length;
        if (alive !== count) failures.push(`${admin.url} saw ${alive} of ${count}`);
      }
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  })();
  return async () => {
    isOver = true;
    await done;
    return failures;
  };
}

/** Creates a new server with the given cluster key. */
function newcomer(cluster: Cluster, { key, zone }: { key: string; zone: string }): Server {
  const { settings } = cluster.servers.at(-1)!;
  return new Server({
    ...settings,
    directory: `${cluster.directory}/${zone}`,
    zone,
    cluster: { ...settings.cluster!, key },
  });
}

clusterTest(
  "the cluster key can be rotated under load while one server is down",
  { servers: 5, transport: "udp" },
  async (cluster) => {
    const admins = await cluster.signIn();
    await cluster.allAlive(admins);
    const [first, , , , away] = cluster.servers;
    const writers = admins.map((admin, at) => writer(admin, `writer-${at}`));
    await new Promise((resolve) => setTimeout(resolve, 500));
    const written = await writers.pop()!();
    await away.stop();

    const live = admins.slice(0, 4);
    await cluster.until("the fifth is known to be away", async () => {
      const members: Array<{ state: string }> = await admins[0].get("/api/cluster-info");
      return members.filter(({ state }) => state === "Alive").length === 4;
    });
    const stopWatch = aliveWatch(live, 4);
    const { code, stdout, stderr } = await knot(["cluster", "rotate-key", "--config", first.configFile]);
    assert.equal(code, 0, stderr);
    assert.equal(stdout.match(/has the new key/g)?.length, 4, stdout);
    assert.match(stdout, /will receive the new key when it reconnects/);
    assert.deepEqual(await stopWatch(), [], "no server was ever isolated");
    written.push(...(await Promise.all(writers.map((stop) => stop()))).flat());

    // Its configuration has the old key, and its clock has advanced far.
    await away.spawn([], { entry: "tests/support/year_ahead.ts" });
    await away.untilResponding();
    await away.ready();
    const lines = () => away.process.lines.join("\n");
    await until("it logs the remedy", TIMEOUT_MS, () => /knot cluster key/.test(lines()));
    const back = await cluster.until(
      "it has the admin",
      () => away.api.signIn(cluster.admin.email, cluster.admin.password),
    );
    for (const admin of [...live, back]) {
      await cluster.until(`${admin.url} has every acknowledged write`, async () => {
        const { groups }: { groups: Array<{ name: string }> } = await admin.get("/api/groups");
        const names = new Set(groups.map(({ name }) => name));
        return written.every((name) => names.has(name));
      });
    }
    await away.stop();

    const present = (await knot(["cluster", "key", "--config", first.configFile])).stdout.trim();
    assert.notEqual(present, cluster.key);
    for (const { process } of cluster.servers) assert.ok(process.lines.every((line) => !line.includes(present)));
    const [late, invited] = [
      newcomer(cluster, { key: cluster.key, zone: "late" }),
      newcomer(cluster, { key: present, zone: "invited" }),
    ];
    try {
      await late.start();
      await until("the old key is rejected", TIMEOUT_MS, () => /cluster key/.test(late.process.lines.join("\n")));
      assert.notEqual((await late.api.request("GET", "/readyz")).status, 200);
      await late.stop();
      await invited.start();
      await invited.ready();
    } finally {
      await Promise.all([late.kill(), invited.kill()]);
    }
  },
);
