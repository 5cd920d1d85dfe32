import assert from "node:assert/strict";
import { accountsFixture } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { idleSpaces } from "../../../../tests/fakes/idle_spaces.ts";
import { runningSpace, simulatedEngine } from "../../../../tests/fakes/running_space.ts";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import { SESSION_COOKIE } from "../../http/mod.ts";
import { checkedApi } from "../../../../tests/support/in_process/checked_api.ts";

/** A raw client of the terminal protocol. */
class Client {
  readonly socket: WebSocket;
  readonly messages: Array<Record<string, unknown>> = [];
  /** False if the server rejected the upgrade. */
  readonly opened: Promise<boolean>;
  readonly closed: Promise<void>;
  output = "";
  #wake = () => {};

  constructor(url: string, headers: Record<string, string>) {
    this.socket = new WebSocket(url, { headers });
    this.socket.binaryType = "arraybuffer";
    this.socket.onerror = () => {};
    this.closed = new Promise((resolve) => this.socket.onclose = () => resolve());
    const open = new Promise<boolean>((resolve) => this.socket.onopen = () => resolve(true));
    this.opened = Promise.race([open, this.closed.then(() => false)]);
    this.socket.onmessage = ({ data }) => {
      if (typeof data === "string") this.messages.push(JSON.parse(data));
      else this.output += new TextDecoder().decode(data);
      this.#wake();
    };
  }

  /** Waits until `found` returns a value, checking after each message. */
  async until<T>(found: () => T | undefined | false): Promise<T> {
    while (true) {
      const value = found();
      if (value !== undefined && value !== false) return value;
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
  }

  receive(type: string): Promise<Record<string, unknown>> {
    return this.until(() => this.messages.find((message) => message.type === type));
  }
}

async function fixture() {
  const accounts = await accountsFixture();
  const { node, clock, log, resources } = accounts;
  const engine = simulatedEngine(clock);
  const spaces = idleSpaces({ node, resources, accounts: accounts.accounts, clock, log, engines: [engine] });
  const role = await accounts.role("developer", [Permission.UseSpaces, Permission.UseWebTerminal]);
  const userId = await accounts.user("ann", { roles: [role] });
  const spaceId = await runningSpace({ node, resources, spaces, engine }, { userId });
  const api = checkedApi({
    node,
    accounts: accounts.accounts,
    resources,
    spaces,
    version: "1.2.3",
    zone: "au",
    url: "https://knot.example",
    clock,
    log,
  });
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    (request, info) => api.app.fetch(request, info),
  );
  const { sessionToken, principal } = await accounts.signIn("ann");
  const path = `127.0.0.1:${server.addr.port}/proxy/spaces/web-shop/terminal`;
  const clients: Client[] = [];
  return {
    ...accounts,
    spaces,
    userId,
    spaceId,
    sessionToken,
    principal,
    path,
    open(
      query = "",
      { shell = "bash", headers = { Authorization: `Bearer ${sessionToken}` } as Record<string, string> } = {},
    ) {
      const client = new Client(`ws://${path}/${shell}${query}`, headers);
      clients.push(client);
      return client;
    },
    async [Symbol.asyncDispose]() {
      api.close();
      await Promise.all(clients.map(({ closed }) => closed));
      await spaces.close();
      await server.shutdown();
      await accounts[Symbol.asyncDispose]();
    },
  };
}

Deno.test("upstream's client can type and resize, and its shell ends with the connection", async () => {
  await using b = await fixture();
  const client = b.open();
  assert.ok(await client.opened);
  client.socket.send(bytes('\x01{"cols":120,"rows":40}'));
  client.socket.send("typed ");
  client.socket.send(bytes("as bytes"));
  await client.until(() => client.output === "typed as bytes");
  assert.deepEqual(client.messages, [], "the client receives no text messages");
  client.socket.close();
  await client.closed;
  const next = b.open("?name=");
  await next.receive("opened");
  next.socket.send("new");
  await next.until(() => next.output === "new");
  next.socket.close();
});

Deno.test("a reattaching client receives the output it missed", async () => {
  await using b = await fixture();
  const first = b.open("?name=&cols=90&rows=30", { shell: "auto" });
  const { name } = await first.receive("opened");
  first.socket.send("one ");
  await first.until(() => first.output === "one ");
  first.socket.close();
  await first.closed;
  const second = b.open(`?name=${name}&from=2`);
  assert.deepEqual(await second.receive("opened"), { type: "opened", name, from: 2, typed: 0 });
  second.socket.send("two");
  await second.until(() => second.output === "e two");
  const third = b.open(`?name=${name}`);
  await third.until(() => third.output === "one two");
  await second.closed;
  assert.equal(second.messages.at(-1)?.type, "taken");
  third.socket.send("\nexit 3\n");
  assert.deepEqual(await third.receive("exited"), { type: "exited", exit_code: 3 });
  await third.closed;
});

Deno.test("a reattaching client learns how many input messages arrived", async () => {
  await using b = await fixture();
  const first = b.open("?name=&writer=a");
  const { name } = await first.receive("opened");
  for (const text of ["one ", "two "]) first.socket.send(text);
  first.socket.send(bytes('\x01{"ping":7}'));
  assert.deepEqual(await first.receive("pong"), { type: "pong", ping: 7, typed: 2 });
  const other = b.open(`?name=${name}&writer=b`);
  assert.equal((await other.receive("opened")).typed, 0);
  other.socket.send("three");
  await other.until(() => other.output === "one two three");
  first.socket.send("late"); // From an abandoned connection.
  await first.closed;
  const again = b.open(`?name=${name}&writer=a`);
  assert.equal((await again.receive("opened")).typed, 2);
  await again.until(() => again.output === "one two three");
});

Deno.test("output pauses until the client acknowledges it", async () => {
  await using b = await fixture();
  const client = b.open("?name=");
  await client.receive("opened");
  for (let i = 0; i < 10; i++) client.socket.send("x".repeat(100_000));
  await client.until(() => client.output.length >= 200_000);
  client.socket.send(bytes('\x01{"ping":7}'));
  assert.deepEqual(await client.receive("pong"), { type: "pong", ping: 7, typed: 0 });
  assert.equal(client.output.length, 200_000);
  client.socket.send(bytes('\x01{"seen":9000000}')); // Acknowledgements beyond the bytes sent are ignored.
  await client.until(() => client.output.length === 400_000);
  await client.until(() => {
    client.socket.send(bytes(`\x01{"seen":${client.output.length}}`));
    return client.output.length === 1_000_000;
  });
});

Deno.test("a cookie opens a terminal only for same-origin requests", async () => {
  await using b = await fixture();
  const Cookie = `${SESSION_COOKIE}=${b.sessionToken}`;
  const host = b.path.split("/")[0];
  const opens = (headers: Record<string, string>) => b.open("", { headers }).opened;
  assert.equal(await opens({ Cookie }), false);
  assert.equal(await opens({ Cookie, Origin: "https://ann--web--8080.knot.example" }), false);
  assert.equal(await opens({ Cookie, Origin: "null" }), false);
  assert.equal(await opens({ Cookie, Origin: `http://${host}` }), true);
  assert.equal(await opens({ Cookie, Origin: "https://knot.example" }), true);
  assert.equal(await opens({ Authorization: `Bearer ${b.sessionToken}` }), true);
});

Deno.test("a rejected client gets the reason before the upgrade", async () => {
  await using b = await fixture();
  const request = async (path: string, token = b.sessionToken) => {
    const response = await fetch(`http://${b.path.replace("web-shop/terminal", path)}`, {
      headers: { Authorization: `Bearer ${token}` },
    });
    return [response.status, (await response.json()).error];
  };
  assert.deepEqual(await request("web-shop/terminal/bash"), [200, undefined]);
  assert.equal((await request("web-shop/terminal/bash", "wrong"))[0], 401);
  assert.equal((await request("web-shop/terminal/vscode-tunnel"))[0], 404);
  assert.equal((await request("other/terminal/bash"))[0], 404);
  const role = await b.role("manager", [Permission.UseSpaces, Permission.ManageSpaces]);
  const id = await b.user("max", { roles: [role] });
  const { sessionToken } = await b.signIn("max");
  assert.deepEqual(await request(`${b.spaceId}/terminal/bash`, sessionToken), [
    403,
    "This action requires the Use Web Terminal permission",
  ]);
  await b.resources.users.update(OPERATOR, id, { roles: [role, await b.role("typist", [Permission.UseWebTerminal])] });
  assert.match((await request(`${b.spaceId}/terminal/bash`, sessionToken))[1], /is limited to the space/);
  const wanted = { run: false, request: "2", restart: false, renew: false };
  await b.node.write([{ op: "update", kind: "space", id: b.spaceId, fields: { wanted } }]);
  assert.deepEqual(await request("web-shop/terminal/bash"), [404, 'Space "web-shop" is not running. Start it first']);
});

Deno.test("a terminal closes when its user signs out, and the shell ends", async () => {
  await using b = await fixture();
  const client = b.open("?name=");
  await client.receive("opened");
  client.socket.send("x");
  await client.until(() => client.output === "x");
  await b.accounts.sessions.delete(b.principal, b.principal.credential.id);
  b.clock.advance(1_000);
  await client.closed;
  assert.equal(client.messages.at(-1)?.type, "refused");
});

function bytes(text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(text);
}
