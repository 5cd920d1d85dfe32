import assert from "node:assert/strict";
import { TOTP } from "otpauth";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { UPSTREAM_SERVER_KEY, upstreamBackup } from "../fixtures/upstream_backup/mod.ts";
import { ADMIN, freePorts, knot, Server, until, withServer } from "../support/mod.ts";

async function admin(server: Server, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await knot(["admin", ...args, "--data-dir", server.dataDir]);
  assert.equal(code, 0, stderr);
  return stdout;
}

Deno.test("a backup under write load restores the identity and every write acknowledged before it", async () => {
  using directory = tempDirectory();
  await withServer(async (server) => {
    const api = await server.api.signIn(ADMIN.email, ADMIN.password);
    const nodeId = async () => /node="([^"]+)"/.exec(await api.get("/metrics"))![1];
    const originalId = await nodeId();
    await api.create("/api/templatevars", { name: "rack", value: "r12", local: true });
    const acknowledged: string[] = [];
    let isWriting = true;
    const load = (async () => {
      while (isWriting && acknowledged.length < 900) {
        acknowledged.push((await api.create("/api/groups", { name: `g${acknowledged.length}` })).group_id);
      }
    })();
    await until("writes are under way", 60_000, () => acknowledged.length > 20);
    const before = [...acknowledged];
    const file = `${directory.path}/manual.backup`;
    assert.match(
      await admin(server, "backup", file).finally(() => isWriting = false),
      /Volume contents are not included/,
    );
    await load;
    await until(
      "a scheduled backup succeeded",
      60_000,
      async () => /^knot_backup_last_success\S+ [1-9]/m.test(await api.get("/metrics")),
    );

    await server.kill();
    await Deno.remove(server.dataDir, { recursive: true });
    await admin(server, "restore", file, "--replace");
    await server.start();
    await server.ready();
    for (const id of before) await api.get(`/api/groups/${id}`);
    assert.equal((await api.get("/api/templatevars/rack")).local, true);
    assert.equal(await nodeId(), originalId);
  }, { args: ["--backup-dir", directory.path] });
});

Deno.test("users of an upstream backup sign in with their passwords, TOTP secrets and tokens", async () => {
  using directory = tempDirectory();
  const backup = upstreamBackup();
  const [, [adminToken], , [scopedToken]] = backup.Users.map(({ Tokens }: { Tokens: object[] }) => Tokens);
  adminToken.expires_after = scopedToken.expires_after = new Date(Date.now() + 86_400_000);
  const file = `${directory.path}/backup.json`;
  await Deno.writeTextFile(file, JSON.stringify(backup));
  const key = ["--encrypt", UPSTREAM_SERVER_KEY];
  const server = new Server({
    zone: "au",
    directory: directory.path,
    port: freePorts(1)[0],
    args: [...key, "--enable-totp"],
  });
  await using _stop = { [Symbol.asyncDispose]: () => server.kill() };
  assert.match(await admin(server, "restore", file, ...key), /Skipped:.*welcome/s);
  await server.start();
  await server.ready();

  const signIn = async (name: string, more = {}) =>
    (await server.api.request("POST", "/api/auth", {
      email: `${name}@example.com`,
      password: `${name} invented password`,
      ...more,
    })).status;
  assert.equal(await signIn("ann"), 401);
  assert.equal(await signIn("ann", { totp_code: new TOTP({ secret: "2RAUHLDQ3X4CON4S" }).generate() }), 200);
  assert.equal(await signIn("cleo"), 401);
  assert.equal((await server.api.withToken(adminToken.token_id).get("/api/users")).count, 4);
  assert.equal((await server.api.withToken(scopedToken.token_id).request("GET", "/api/spaces")).status, 403);
});
