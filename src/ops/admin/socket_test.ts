import { OPERATOR } from "../../model/accounts/mod.ts";
import { deepStrictEqual, match, ok, rejects, strictEqual } from "node:assert/strict";
import { dirname, join } from "node:path";
import { Hono } from "hono";
import { accountsFixture, PASSWORD } from "../../../tests/support/in_process/accounts_fixture.ts";
import { AdminError, adminRoutes, connectAdmin, serveAdminSocket, SOCKET_FILE } from "./mod.ts";
import { findSocketPaths } from "./socket_path.ts";

const anna = { username: "anna", email: "anna@example.com", password: PASSWORD, roles: [] };

Deno.test("admin calls behave the same over the socket as in process", async () => {
  await using fixture = await accountsFixture();
  const path = join(fixture.dataDir, SOCKET_FILE);
  await using _socket = await serveAdminSocket({ path, app: adminRoutes(fixture) });
  await using admin = await connected(fixture.dataDir);
  strictEqual(admin.pid, Deno.pid);
  const created = await admin.admin.createUser(anna);
  const userId = fixture.resources.users.get(OPERATOR, "anna")!.id;
  deepStrictEqual(created, { kind: "created", userId, admin: true, setUp: false });
  strictEqual((await admin.admin.createUser(anna)).kind, "name_taken");
  strictEqual((await admin.admin.createUser({ ...anna, username: "b b", roles: ["x"] })).kind, "invalid");
  const change = { user: "anna", password: "battery staple" };
  deepStrictEqual(await admin.admin.setPassword(change), { kind: "updated", username: "anna" });
  deepStrictEqual(await admin.admin.setPassword({ ...change, user: "nobody" }), { kind: "not_found" });
  deepStrictEqual(await admin.admin.setPassword({ ...change, password: "" }), {
    kind: "invalid",
    fields: { password: "must not be empty" },
  });
  fixture.node.failures.push({ kind: "storage_failed", reason: "the disk is full" });
  deepStrictEqual(await admin.admin.setPassword({ ...change, password: "staple battery" }), {
    kind: "failed",
    reason: "the disk is full",
  });
  fixture.node.setReadiness({ kind: "joining", tried: [] });
  deepStrictEqual(await admin.admin.createUser(anna), { kind: "joining" });
  deepStrictEqual((await admin.admin.members()).readiness, { kind: "joining", tried: [] });
});

Deno.test("connectAdmin() detects no server if the directory or socket is missing or stale", () =>
  inDirectory(async (dataDir) => {
    strictEqual(await connectAdmin(join(dataDir, "missing")), undefined);
    strictEqual(await connectAdmin(dataDir), undefined);
    await Deno.writeTextFile(join(dataDir, "knot.db"), "");
    strictEqual(await connectAdmin(join(dataDir, "knot.db")), undefined);
    await leaveStaleSocket(join(dataDir, SOCKET_FILE));
    strictEqual(await connectAdmin(dataDir), undefined);
  }));

Deno.test("serveAdminSocket() creates an owner-only socket and removes it on close", () =>
  inDirectory(async (dataDir) => {
    const path = join(dataDir, SOCKET_FILE);
    const maskBefore = Deno.umask();
    const socket = await serveAdminSocket({ path, app: new Hono() });
    strictEqual(Deno.statSync(path).mode! & 0o777, 0o600);
    strictEqual(Deno.umask(), maskBefore);
    await socket[Symbol.asyncDispose]();
    deepStrictEqual([...Deno.readDirSync(dataDir)], []);
  }));

Deno.test("serveAdminSocket() replaces a stale socket, but not a running server's", () =>
  inDirectory(async (dataDir) => {
    const path = join(dataDir, SOCKET_FILE);
    await leaveStaleSocket(path);
    await using _socket = await serveAdminSocket({ path, app: pingOnly() });
    await rejects(serveAdminSocket({ path, app: pingOnly() }), namesPath(path, /another knot server/));
    await using admin = await connected(dataDir);
    strictEqual(admin.pid, 1);
  }));

Deno.test("serveAdminSocket() does not remove a regular file at the socket path", () =>
  inDirectory(async (dataDir) => {
    const path = join(dataDir, SOCKET_FILE);
    await Deno.writeTextFile(path, "mine");
    await rejects(serveAdminSocket({ path, app: new Hono() }), namesPath(path, /not a socket/));
    strictEqual(await Deno.readTextFile(path), "mine");
  }));

Deno.test("an overlong socket path uses a fallback location that is found and cleaned up", () =>
  inDirectory(async (directory) => {
    const dataDir = join(directory, "long".repeat(30));
    await Deno.mkdir(dataDir);
    const path = join(dataDir, SOCKET_FILE);
    const first = await serveAdminSocket({ path, app: pingOnly() });
    ok(first.path.length <= 107);
    strictEqual(Deno.statSync(dirname(first.path)).mode! & 0o777, 0o700);
    await using admin = await connected(dataDir);
    strictEqual(admin.pid, 1);
    await rejects(serveAdminSocket({ path, app: pingOnly() }), namesPath(first.path, /another knot server/));
    await first[Symbol.asyncDispose]();
    deepStrictEqual([...Deno.readDirSync(dataDir)], []);
    await rejects(Deno.stat(dirname(first.path)), Deno.errors.NotFound);
    strictEqual(await connectAdmin(dataDir), undefined);
  }));

Deno.test("the socket path limit applies to the resolved absolute path", async () => {
  deepStrictEqual(await findSocketPaths(`${"y".repeat(90)}/${SOCKET_FILE}`), []);
});

Deno.test({
  name: "connectAdmin() rejects another user's socket, at the default or fallback location",
  ignore: Deno.uid() !== 0, // Only root can chown.
  fn: () =>
    inDirectory(async (directory) => {
      const [server, otherUser] = [1001, 1002];
      for (const name of ["data", "long".repeat(30)]) {
        const dataDir = join(directory, name);
        await Deno.mkdir(dataDir);
        const received: string[] = [];
        const app = new Hono().get("/ping", (c) => (received.push(c.req.path), c.json({ pid: 1 })));
        await using socket = await serveAdminSocket({ path: join(dataDir, SOCKET_FILE), app });
        await Deno.chown(dataDir, server, server);
        await Deno.chown(socket.path, otherUser, otherUser);
        await rejects(
          connectAdmin(dataDir),
          namesPath(socket.path, /owned by uid 1002, .* by uid 1001\. Nothing was sent/),
        );
        deepStrictEqual(received, []);
        await Deno.chown(socket.path, server, server);
        await using admin = await connected(dataDir);
        strictEqual(admin.pid, 1);
        await Deno.chown(socket.path, otherUser, otherUser);
        await rejects(
          admin.admin.setPassword({ user: "anna", password: "x" }),
          namesPath(socket.path, /Nothing was sent/),
        );
      }
    }),
});

Deno.test("a server failure, version mismatch or malformed response gives a readable error", () =>
  inDirectory(async (dataDir) => {
    const path = join(dataDir, SOCKET_FILE);
    const app = pingOnly();
    app.post("/members", (c) => c.json({ nodeId: 7 }));
    app.post("/createUser", (c) => c.text("<html>"));
    app.post("/inspect", (c) => c.json({ error: 'This server does not support "POST /inspect"' }, 404));
    app.post("/setPassword", (c) => c.json({ error: "Internal server error; see the server log for details" }, 500));
    await using _socket = await serveAdminSocket({ path, app });
    await using admin = await connected(dataDir);
    await rejects(admin.admin.members(), namesPath(path, /version mismatch/));
    await rejects(admin.admin.inspect(), namesPath(path, /older than this command: upgrade and restart it/));
    await rejects(admin.admin.createUser(anna), namesPath(path, /closed before the response was complete/));
    await rejects(admin.admin.setPassword({ user: "anna", password: "x" }), namesPath(path, /see the server log/));
    await rejects(admin.stop(), AdminError);
  }));

Deno.test("adminRoutes() responds to a stop request before stopping", async () => {
  await using fixture = await accountsFixture();
  let stopping = false;
  const app = adminRoutes({ ...fixture, stop: () => stopping = true });
  await using _socket = await serveAdminSocket({ path: join(fixture.dataDir, SOCKET_FILE), app });
  await using admin = await connected(fixture.dataDir);
  await admin.stop();
  ok(stopping);
});

Deno.test("adminRoutes() reports invalid fields without echoing their values", async () => {
  await using fixture = await accountsFixture();
  const app = adminRoutes(fixture);
  const bodies = [
    "{",
    "",
    "null",
    JSON.stringify({ ...anna, password: ["secret"] }),
    JSON.stringify({ ...anna, secret: 1 }),
  ];
  for (const body of bodies) {
    const response = await app.request("/createUser", { method: "POST", body });
    strictEqual(response.status, 400, body);
    const { error } = await response.json();
    match(error, /^The request is malformed: /);
    ok(!error.includes('["secret"]'));
  }
  const long = JSON.stringify({ ...anna, password: "x".repeat(100_000) });
  strictEqual((await app.request("/createUser", { method: "POST", body: long })).status, 413);
  strictEqual((await app.request("/unheard", { method: "GET" })).status, 404);
});

Deno.test("adminRoutes() survives a failing admin operation", async () => {
  await using fixture = await accountsFixture();
  fixture.node.status = () => {
    throw new Error("planted");
  };
  const response = await adminRoutes(fixture).request("/members", { method: "POST" });
  strictEqual(response.status, 500);
  ok(!(await response.text()).includes("planted"));
});

async function connected(dataDir: string) {
  const admin = await connectAdmin(dataDir);
  ok(admin, "no server was found");
  return admin;
}

function pingOnly(): Hono {
  return new Hono().get("/ping", (c) => c.json({ pid: 1 }));
}

/** Creates a stale socket file, as `kill -9` leaves behind. */
async function leaveStaleSocket(path: string): Promise<void> {
  const script = `Deno.listen({ transport: "unix", path: ${JSON.stringify(path)} }); Deno.kill(Deno.pid, "SIGKILL");`;
  const child = new Deno.Command(Deno.execPath(), { args: ["eval", "--quiet", script], stderr: "inherit" });
  strictEqual((await child.output()).signal, "SIGKILL");
  ok(Deno.statSync(path).isSocket);
}

function namesPath(path: string, pattern: RegExp): (error: Error) => boolean {
  return (error) => {
    ok(error instanceof AdminError, `not an AdminError: ${error}`);
    ok(error.message.includes(path), error.message);
    match(error.message, pattern);
    return true;
  };
}

async function inDirectory(use: (directory: string) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir();
  try {
    await use(directory);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
