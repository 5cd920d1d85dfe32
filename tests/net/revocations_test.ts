import assert from "node:assert/strict";
import { join } from "node:path";
import { applyWrite, packRecord } from "../../src/cluster/records/mod.ts";
import { until } from "../../tools/local_cluster/deadline.ts";
import { sshKey } from "../fakes/ssh_key.ts";
import { type ApiClient, releaseBinary, storeRecords } from "../support/mod.ts";
import { launcher, NamespaceCluster, namespacesUnavailableReason } from "../support/netns/mod.ts";

const WITHIN_MS = 30_000;
const MANAGE_TEMPLATES = 1, USE_SPACES = 7, USE_WEB_TERMINAL = 12;
const [KEPT, REMOVED, ADDED] = [1, 2, 3].map(sshKey);
const PASSWORD = "the old password";

const skipReason = await namespacesUnavailableReason();

Deno.test({
  name: `revocations hold after a partition, against a current and a 0.4 member${
    skipReason === undefined ? "" : ` (skipped: ${skipReason})`
  }`,
  ignore: skipReason !== undefined,
  sanitizeOps: false,
  sanitizeResources: false,
  async fn() {
    await using cluster = await NamespaceCluster.start({
      servers: 3,
      transport: "udp",
      binary: await releaseBinary("0.4"),
    });
    try {
      const [ann, bob] = [await createRecords(cluster.admins[0], "ann"), await createRecords(cluster.admins[0], "bob")];
      await Promise.all(
        cluster.servers.slice(0, 2).map(async (server) => {
          await server.stop();
          await storeRecords(server.dataDir, [ann.spaceRecord, bob.spaceRecord]);
          server.binary = await launcher(join(server.settings.directory, "upgraded"), server.labHost.namespace);
          await server.start();
          await server.ready();
        }),
      );
      await cluster.allAlive();
      await checkRevocations(cluster, [ann, bob]);
    } catch (error) {
      cluster.report();
      throw error;
    }
  },
});

/** Creates one record of each kind, and returns their paths. */
async function createRecords(admin: ApiClient, name: string) {
  const permissions = [MANAGE_TEMPLATES, USE_SPACES], email = `${name}@example.com`;
  const { role_id } = await admin.create("/api/roles", { name, permissions });
  const user = { username: name, email, password: PASSWORD, roles: [role_id], ssh_public_key: `${KEPT}\n${REMOVED}` };
  const { user_id } = await admin.create("/api/users", user);
  const { template_id } = await admin.create("/api/templates", {
    name,
    platform: "manual",
    max_port_visibility: "public",
  });
  const { token_id } = await admin.create("/api/tokens", { name, scopes: ["users", "groups"] });
  // These servers have no engine, so the API would not create a space.
  const id = crypto.randomUUID(), owner = (await admin.get("/api/users/whoami")).user_id;
  const ports = await admin.create("/api/templates", {
    name: `${name}-ports`,
    platform: "manual",
    max_port_visibility: "public",
  });
  const fields = { name, user_id: owner, template_id: ports.template_id, port_visibility: { 80: "public" } };
  const space = applyWrite(undefined, { op: "create", kind: "space", id, fields }, { nodeId: id, wallMs: Date.now() });
  assert(space.kind === "applied");
  return {
    spaceRecord: { kind: "space", id, packed: packRecord(space.state) },
    ports: `/api/spaces/${id}/ports`,
    email,
    bearer: token_id,
    role: `/api/roles/${role_id}`,
    user: `/api/users/${user_id}`,
    template: `/api/templates/${template_id}`,
    token: `/api/tokens/${token_id}`,
  };
}

type Records = Awaited<ReturnType<typeof createRecords>>;

async function checkRevocations({ admins, servers, lab }: NamespaceCluster, [ann, bob]: Records[]): Promise<void> {
  const [revoker, current, old] = admins;
  const everywhere = (what: string, check: (admin: ApiClient) => Promise<unknown>) =>
    Promise.all(
      admins.map((admin) => until(`${what} on ${admin.url}`, WITHIN_MS, () => check(admin).then(() => true))),
    );
  await everywhere(
    "The records exist",
    (admin) => Promise.all([admin.withToken(bob.bearer).get(bob.user), admin.get(ann.ports), admin.get(bob.ports)]),
  );

  const { address } = servers[0].labHost;
  await lab.drop([{ from: address }, { to: address }]);
  for (const [other, { role, user, template, token, ports }] of [[current, ann], [old, bob]] as const) {
    await revoker.update(role, { permissions: [USE_SPACES] });
    await revoker.update(user, { ssh_public_key: KEPT });
    await revoker.update(template, { max_port_visibility: "private" });
    await revoker.update(token, { scopes: ["groups"] });
    await revoker.update(`${ports}/80`, { visibility: "private" });
    // The other side edits later, and sends each record back whole.
    await other.update(role, {
      ...await other.get(role),
      permissions: [MANAGE_TEMPLATES, USE_SPACES, USE_WEB_TERMINAL],
    });
    await other.update(user, { ...await other.get(user), ssh_public_key: `${KEPT}\n${REMOVED}\n${ADDED}` });
    await other.update(template, { ...await other.get(template), max_port_visibility: "authenticated" });
    await other.update(token, { scopes: ["users", "groups", "metrics"] });
    await other.update(`${ports}/81`, { visibility: "public" });
  }
  await revoker.update(ann.user, { password: "the reset password" });
  const thief = await current.signIn(ann.email, PASSWORD);
  await thief.update(ann.user, { password: "the thief's password", current_password: PASSWORD });
  await lab.heal();

  await everywhere("The revocations hold", async (admin) => {
    for (const { role, user, template, bearer, ports } of [ann, bob]) {
      assert.deepEqual((await admin.get(role)).permissions, [USE_SPACES, USE_WEB_TERMINAL]);
      assert.equal((await admin.get(user)).ssh_public_key, `${KEPT}\n${ADDED}`);
      assert.equal((await admin.get(template)).max_port_visibility, "private");
      assert.deepEqual((await admin.get(ports)).ports.map(({ port }: { port: number }) => port), [81]);
      assert.equal((await admin.withToken(bearer).request("GET", user)).status, 403);
      await admin.withToken(bearer).get("/metrics");
    }
  });
  await everywhere("The thief is signed out", async (admin) => {
    assert.equal((await admin.withToken(thief.token!).request("GET", ann.user)).status, 401);
  });
  for (const { api } of servers) {
    await api.signIn(ann.email, "the reset password");
    await assert.rejects(api.signIn(ann.email, "the thief's password"), /401/);
  }

  const flag = [{ field: "permissions", grant: String(MANAGE_TEMPLATES) }];
  assert.equal((await revoker.get(ann.role)).withheld_grants, undefined);
  assert.deepEqual((await revoker.get(bob.role)).withheld_grants, flag);

  // A deliberate grant through 0.4 looks like a resent permission. One through a current server takes effect.
  await old.update(ann.role, { permissions: [MANAGE_TEMPLATES] });
  await everywhere(
    "The grant is withheld",
    async (admin) => assert.deepEqual((await admin.get(ann.role)).permissions, []),
  );
  assert.deepEqual((await current.get(ann.role)).withheld_grants, flag);
  const logged = servers.flatMap(({ process }) => process.lines);
  assert(logged.some((line) => /older server.*stays revoked/.test(line) && line.includes(ann.role.split("/").at(-1)!)));
  await current.update(ann.role, { permissions: [MANAGE_TEMPLATES] });
  await everywhere("The grant applies", async (admin) => {
    const { permissions, withheld_grants } = await admin.get(ann.role);
    assert.deepEqual({ permissions, withheld_grants }, { permissions: [MANAGE_TEMPLATES], withheld_grants: undefined });
  });
}
