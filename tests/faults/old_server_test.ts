import assert from "node:assert/strict";
import { applyWrite, packRecord } from "../../src/cluster/records/mod.ts";
import { type ApiClient, Cluster, knot, loadRecords, storeRecords } from "../support/mod.ts";

const DELETED = 20_000;

async function prepared(servers: number, body: (cluster: Cluster) => Promise<void>): Promise<void> {
  await using cluster = await Cluster.prepare({ servers, transport: "udp" });
  try {
    await body(cluster);
  } catch (error) {
    cluster.report();
    throw error;
  }
}

const namesOf = async (admin: ApiClient): Promise<string[]> =>
  (await admin.get("/api/groups")).groups.map(({ name }: { name: string }) => name).sort();

Deno.test("a clock that was temporarily a year ahead causes no lasting damage", () =>
  prepared(3, async (cluster) => {
    const [right, ahead, late] = cluster.servers;
    await Promise.all([right.start(), ahead.spawn([], { entry: "tests/support/year_ahead.ts" })]);
    await ahead.untilResponding();
    await cluster.setUp();
    await Promise.all([right.ready(), ahead.ready()]);
    const { email, password } = cluster.admin;
    const here = await right.api.signIn(email, password);
    // With two disagreeing clocks, this server accepts only its own sessions.
    const there = await cluster.until("the admin is known", () => ahead.api.signIn(email, password));

    const { group_id: id } = await there.create("/api/groups", { name: "from-next-year" });
    const person = { username: "ann", email: "ann@example.com", password: "correct-horse-battery" };
    await there.create("/api/users", { ...person, active: true });
    await cluster.until("both have it", async () => (await namesOf(here)).length === 1);
    ahead.process.signal("SIGUSR2");
    await here.update(`/api/groups/${id}`, { name: "changed-here" });
    const again = await ahead.api.signIn(email, password);
    await cluster.until("the other one has it", async () => (await namesOf(again)).includes("changed-here"));
    await again.update(`/api/groups/${id}`, { name: "changed-there" });
    await again.create("/api/groups", { name: "new" });

    await late.start();
    await late.ready();
    for (const { api } of cluster.servers) {
      await api.signIn(person.email, person.password);
      const admin = await api.signIn(email, password);
      await cluster.until("all show the same", async () => (await namesOf(admin)).join() === "changed-there,new");
    }
  }));

Deno.test(`a removed server rejoins from its oldest disk after ${DELETED} deletions`, () =>
  prepared(3, async (cluster) => {
    const [first, second, away] = cluster.servers;
    await Promise.all(cluster.servers.map((server) => server.start()));
    await cluster.setUp();
    await Promise.all(cluster.servers.map((server) => server.ready()));
    const { records } = await loadRecords(cluster.servers, { count: DELETED });
    const admins = await cluster.signIn();
    const nodes: Array<{ id: string; metadata: { self: string } }> = await admins[2].get("/api/cluster-info");
    const { id: awayId } = nodes.find(({ metadata }) => metadata.self === "true")!;

    // Its last writes do not reach the others.
    await Promise.all([first.stop(), second.stop()]);
    await admins[2].create("/api/groups", { name: "only-here" });
    await away.stop();
    const author = { nodeId: "de1e7ed0".repeat(4), wallMs: Date.now() };
    const tombstones = records.map(({ id, state }) => {
      const deleted = applyWrite(state, { op: "delete", kind: "template_variable", id }, author);
      assert(deleted.kind === "applied");
      return { id, packed: packRecord(deleted.state) };
    });
    await storeRecords(first.dataDir, tombstones);
    await Promise.all([first.start(), second.start()]);
    await cluster.until("the second has none", async () => (await variables(admins[1])) === 0);
    await cluster.until("it can be forgotten", async () => {
      const { code, stderr } = await knot(["cluster", "forget", awayId, "--config", first.configFile]);
      assert.equal(code, 0, stderr);
      return true;
    });

    await away.start();
    await away.process.finished; // It learns of its removal and logs the remedy.
    assert.match(
      away.process.lines.join("\n"),
      /was removed from the cluster: after a restart it joins as a new server/,
    );
    await away.start();
    await away.ready();
    await cluster.until("all show the same", async () => {
      const shown = await Promise.all(admins.map(async (admin) => [await variables(admin), await namesOf(admin)]));
      return shown.every((one) => JSON.stringify(one) === JSON.stringify([0, ["only-here"]]));
    });
  }));

async function variables(admin: ApiClient): Promise<number> {
  return (await admin.get("/api/templatevars")).variables.length;
}
