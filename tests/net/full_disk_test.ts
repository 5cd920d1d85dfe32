import assert from "node:assert/strict";
import { join } from "node:path";
import { ADMIN, type ApiClient, Cluster, Server, until } from "../support/mod.ts";
import { launcherThrough } from "../support/netns/mod.ts";

const TIMEOUT_MS = 30_000;
/** Large enough for a database and its WAL, and quick to fill. */
const DISK_BYTES = 12 * 1024 * 1024;
/** Written at another server while the disk is full. */
const GROUPS_MEANWHILE = 40;
/** Maximum log lines about the full disk per minute. */
const LINES_MAX = 20;

Deno.test("a server with a full disk rejects writes, serves reads, and recovers automatically", () =>
  withSmallDisk(async ({ cluster, small, disk }) => {
    const [first] = cluster.servers;
    const { token } = await small.api.signIn(ADMIN.email, ADMIN.password);
    const [elsewhere, admin] = [first.api.withToken(token!), small.api.withToken(token!)];
    await cluster.allAlive([elsewhere, admin]);
    await admin.create("/api/groups", { name: "before" });
    await disk.fill();
    await assertRejectsWrites(admin);

    await until(
      "/readyz reports the full disk",
      TIMEOUT_MS,
      async () => (await small.api.request("GET", "/readyz")).status === 503,
    );
    const { body } = await small.api.request("GET", "/readyz");
    assert.match(body.error, /disk is not writable/);
    assert.match((await admin.request("GET", "/metrics")).body, /^knot_store_writable 0$/m);
    const self = (await admin.get("/api/cluster-info")).find(({ metadata }: Member) => metadata.self === "true");
    assert.match(self.metadata.problem, /^its disk is full, failing or not responding/);

    assert.deepEqual(await groupNames(admin), ["before"]);
    const again = await small.api.signIn(ADMIN.email, ADMIN.password);
    assert.equal((await again.get("/api/users/whoami")).username, ADMIN.username);
    await formKeepsWhatWasTyped(small, again);

    for (let index = 0; index < GROUPS_MEANWHILE; index++) {
      await elsewhere.create("/api/groups", { name: `meanwhile-${index}`, max_spaces: index });
    }
    const states = (await elsewhere.get("/api/cluster-info")).map(({ state }: Member) => state);
    assert.deepEqual(states, ["Alive", "Alive"], "its membership is unaffected");

    await disk.free();
    await until(
      "it is ready again",
      TIMEOUT_MS,
      async () => (await small.api.request("GET", "/readyz")).status === 200,
    );
    await until("the server has caught up", TIMEOUT_MS, async () => {
      const names = await groupNames(admin);
      return names.filter((name) => name.startsWith("meanwhile")).length === GROUPS_MEANWHILE;
    });
    await admin.create("/api/groups", { name: "after" });
    const problems = small.process.lines.filter((line) => /disk is full|not writable/.test(line));
    assert.ok(problems.length > 0 && problems.length <= LINES_MAX, problems.join("\n"));
    assert.ok(!small.process.lines.some((line) => /^\s+at /.test(line)), "no stack traces");
  }));

interface Member {
  readonly state: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** A small private disk, which is mounted only for the server's process. */
interface Disk {
  fill(): Promise<void>;
  free(): Promise<void>;
}

/** Small writes may still fit in the existing WAL. */
async function assertRejectsWrites(admin: ApiClient): Promise<void> {
  let index = 0;
  const rejection = await until("the server rejects writes", TIMEOUT_MS, async () => {
    const variable = { name: `filler_${index++}`, value: "x".repeat(50_000), zones: [] };
    const response = await admin.request("POST", "/api/templatevars", variable);
    return response.status === 201 ? undefined : response;
  });
  assert.equal(rejection.status, 507, JSON.stringify(rejection.body));
  assert.match(rejection.body.error, /Cannot write to the server's disk; nothing was saved/);
}

async function formKeepsWhatWasTyped(server: Server, { token }: ApiClient): Promise<void> {
  const response = await fetch(`${server.url}/variables/create`, {
    method: "POST",
    headers: { cookie: `__KNOT_WEBUI_SESSION=${token}`, "sec-fetch-site": "same-origin" },
    body: new URLSearchParams({ name: "typed_name", value: `typed text ${"y".repeat(60_000)}`, zones: "" }),
  });
  const page = await response.text();
  assert.equal(response.status, 507, page.slice(0, 500));
  assert.ok(page.includes('value="typed_name"') && page.includes("typed text"), "the form keeps what was typed");
  assert.match(page, /Nothing was saved/);
}

async function groupNames(admin: ApiClient): Promise<string[]> {
  return (await admin.get("/api/groups")).groups.map(({ name }: { name: string }) => name);
}

async function withSmallDisk(
  body: (at: { cluster: Cluster; small: Server; disk: Disk }) => Promise<void>,
): Promise<void> {
  await using cluster = await Cluster.prepare({ servers: 2, transport: "udp" });
  const { settings, dataDir } = cluster.servers[1];
  const mount =
    `mkdir -p '${dataDir}' && mount -t tmpfs -o size=${DISK_BYTES},mode=700 none '${dataDir}' && exec "$0" "$@"`;
  const binary = await launcherThrough(join(cluster.directory, "small"), ["unshare", "-m", "sh", "-c", mount]);
  const small = new Server({ ...settings, binary });
  // The mount is invisible outside its namespace, so its files are accessed through the server's process.
  const inside = (command: string) => run(["nsenter", "-t", String(small.process.pid), "-m", "sh", "-c", command]);
  const filler = join(dataDir, "filler");
  const disk: Disk = {
    // The command is expected to fail once the disk is full.
    fill: async () => void await inside(`cat /dev/zero > '${filler}'`),
    free: async () => void await inside(`rm '${filler}'`),
  };
  try {
    await Promise.all([cluster.servers[0].start(), small.start()]);
    await cluster.setUp();
    await small.ready();
    await body({ cluster, small, disk });
  } catch (error) {
    console.log(small.process.lines.slice(-40).join("\n"));
    throw error;
  } finally {
    await small.kill();
  }
}

async function run([command, ...args]: readonly string[]): Promise<Deno.CommandOutput> {
  return await new Deno.Command(command, { args, stdout: "piped", stderr: "piped" }).output();
}
