import assert from "node:assert/strict";
import { type ApiFixture, apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";

/** Reads the events of one stream incrementally. */
class Listener {
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  #text = "";

  constructor(response: Response) {
    assert.equal(response.status, 200);
    assert.match(response.headers.get("content-type")!, /^text\/event-stream/);
    this.#reader = response.body!.getReader();
  }

  /** The next event's data, or undefined when the stream has ended. */
  async next(): Promise<{ type?: string; payload?: { id: string; user_id?: string }; status?: string } | undefined> {
    while (true) {
      const end = this.#text.indexOf("\n\n");
      if (end >= 0) {
        const block = this.#text.slice(0, end);
        this.#text = this.#text.slice(end + 2);
        const data = /^data: (.*)$/m.exec(block);
        if (data) return JSON.parse(data[1]);
        continue;
      }
      const { value, done } = await this.#reader.read();
      if (done) return undefined;
      this.#text += new TextDecoder().decode(value);
    }
  }

  cancel(): Promise<void> {
    return this.#reader.cancel();
  }
}

async function listen(
  fixture: ApiFixture,
  as: string,
  headers: Record<string, string> = { authorization: `Bearer ${as}` },
): Promise<Listener> {
  const listener = new Listener(await fixture.api.app.request("/api/events", { headers }));
  assert.deepEqual(await listener.next(), { status: "ok" });
  return listener;
}

async function signedIn(fixture: ApiFixture, username: string, permissions: number[]): Promise<string> {
  const role = await fixture.role(`role-${username}`, permissions);
  await fixture.user(username, { roles: [role] });
  return (await fixture.signIn(username)).sessionToken;
}

Deno.test("subscribers receive batched, deduplicated events for the records they may see", async () => {
  await using fixture = await apiFixture();
  const listener = await listen(fixture, await signedIn(fixture, "ann", [Permission.ManageGroups]));
  const group = await fixture.group("devs");
  await fixture.resources.groups.update(OPERATOR, group, { max_spaces: 2 });
  await fixture.role("unseen", []);
  await fixture.resources.variables.create(OPERATOR, { name: "unseen" });
  await fixture.user("unseen");
  fixture.clock.advance(50);
  await fixture.resources.groups.delete(OPERATOR, group);
  fixture.clock.advance(50);
  assert.deepEqual(await listener.next(), { type: "groups:changed", payload: { id: group } });
  assert.deepEqual(await listener.next(), { type: "groups:deleted", payload: { id: group } });
  await listener.cancel();
  fixture.clock.advance(3_000); // The audit log writes, and counts its entries.
  assert.equal(fixture.clock.timers, 1, "only the audit log's own is left");
});

Deno.test("subscribers can send their session in a dedicated header", async () => {
  await using fixture = await apiFixture();
  const as = await signedIn(fixture, "ann", [Permission.ManageGroups]);
  const listener = await listen(fixture, as, { __KNOT_WEBUI_SESSION: as });
  const group = await fixture.group("devs");
  fixture.clock.advance(50);
  assert.deepEqual(await listener.next(), { type: "groups:changed", payload: { id: group } });
  await listener.cancel();
});

Deno.test("subscribers receive events for their own user without any permission", async () => {
  await using fixture = await apiFixture();
  const as = await signedIn(fixture, "ann", []);
  const listener = await listen(fixture, as);
  const me = fixture.resources.users.get(OPERATOR, "ann")!.id;
  await fixture.resources.users.update(OPERATOR, me, { max_spaces: 2 });
  fixture.clock.advance(50);
  assert.deepEqual(await listener.next(), { type: "users:changed", payload: { id: me } });
  await listener.cancel();
});

Deno.test("a template that becomes hidden is reported as deleted only to subscribers who could see it", async () => {
  await using fixture = await apiFixture();
  const { templates } = fixture.resources;
  const create = async (input: Record<string, unknown>) => {
    const outcome = await templates.create(OPERATOR, { platform: "docker", ...input });
    assert.ok(outcome.kind === "created");
    return outcome.id;
  };
  const seen = await create({ name: "seen" });
  const hidden = await create({ name: "hidden", active: false });
  const listener = await listen(fixture, await signedIn(fixture, "ann", []));
  await templates.update(OPERATOR, hidden, { description: "x" });
  await templates.delete(OPERATOR, hidden);
  await templates.update(OPERATOR, seen, { description: "x" });
  fixture.clock.advance(50);
  assert.deepEqual(await listener.next(), { type: "templates:changed", payload: { id: seen } });
  await templates.update(OPERATOR, seen, { zones: ["gb"] });
  fixture.clock.advance(50);
  assert.deepEqual(await listener.next(), { type: "templates:deleted", payload: { id: seen } });
  await listener.cancel();
});

Deno.test("cluster events reach only subscribers with permission", async () => {
  await using fixture = await apiFixture();
  const may = await listen(fixture, await signedIn(fixture, "ann", [Permission.ViewClusterInfo]));
  const mayNot = await listen(fixture, await signedIn(fixture, "bob", []));
  fixture.node.setStatus({});
  fixture.clock.advance(50);
  assert.deepEqual(await may.next(), { type: "cluster-info:changed", payload: { id: "" } });
  const bob = fixture.resources.users.get(OPERATOR, "bob")!.id;
  await fixture.resources.users.update(OPERATOR, bob, { max_spaces: 2 });
  fixture.clock.advance(50);
  assert.equal((await mayNot.next())!.type, "users:changed");
  await Promise.all([may.cancel(), mayNot.cancel()]);
});

Deno.test("an event stream ends with a reason when access is revoked", async () => {
  await using fixture = await apiFixture();
  const as = await signedIn(fixture, "ann", [Permission.ManageGroups]);
  const listener = await listen(fixture, as);
  await fixture.resources.users.update(OPERATOR, "ann", { active: false });
  await fixture.group("secret");
  fixture.clock.advance(50);
  assert.deepEqual(await listener.next(), { type: "auth:required" });
  assert.equal(await listener.next(), undefined);
});

Deno.test("an idle event stream gets keepalives and is reauthorized", async () => {
  await using fixture = await apiFixture();
  const listener = await listen(fixture, await signedIn(fixture, "ann", []));
  fixture.clock.advance(15_000);
  await fixture.resources.users.delete(OPERATOR, "ann");
  fixture.clock.advance(15_000);
  assert.equal((await listener.next())!.type, "auth:required");
});

Deno.test("a failure closes only the affected event stream", async () => {
  await using fixture = await apiFixture();
  const listener = await listen(fixture, await signedIn(fixture, "ann", [Permission.ManageGroups]));
  await fixture.group("devs");
  fixture.node.get = () => {
    throw new Error("broken");
  };
  fixture.clock.advance(50);
  assert.equal(await listener.next(), undefined);
  assert.ok(fixture.log.lines.some(({ message }) => message === "Event stream failed"));
});

Deno.test("a stalled subscriber is disconnected", async () => {
  await using fixture = await apiFixture();
  const response = await fixture.api.app.request("/api/events", {
    headers: { authorization: `Bearer ${await signedIn(fixture, "ann", [Permission.ManageGroups])}` },
  });
  const before = fixture.node.listeners;
  const group = await fixture.group("devs");
  for (let i = 1; i < 5_000 && fixture.node.listeners === before; i++) {
    await fixture.resources.groups.update(OPERATOR, group, { max_spaces: i });
    fixture.clock.advance(50);
  }
  assert.ok(fixture.node.listeners < before);
  await response.body!.cancel();
});

Deno.test("a user can open at most twenty streams, and close() ends them all", async () => {
  await using fixture = await apiFixture();
  const as = await signedIn(fixture, "ann", []);
  const listeners = [];
  for (let i = 0; i < 20; i++) listeners.push(await listen(fixture, as));
  const rejected = await fixture.send("GET", "/api/events", { as });
  assert.deepEqual([rejected.status, rejected.headers.get("retry-after")], [503, "10"]);
  await listeners[0].cancel();
  listeners[0] = await listen(fixture, as);
  fixture.api.close();
  for (const listener of listeners) assert.equal(await listener.next(), undefined);
});

Deno.test("only the owner receives a space's events, including its deletion", async () => {
  await using fixture = await apiFixture();
  const { UseSpaces, ManageSpaces } = Permission;
  const [ann, ben, root] = [
    await signedIn(fixture, "ann", [UseSpaces]),
    await signedIn(fixture, "ben", [UseSpaces, Permission.ManageGroups]),
    await signedIn(fixture, "max", [ManageSpaces]),
  ];
  const [annes, bens, maxes] = [await listen(fixture, ann), await listen(fixture, ben), await listen(fixture, root)];
  const id = "01920000-0000-7000-8000-0000000000aa";
  const user_id = (await fixture.signIn("ann")).principal.userId;
  await fixture.node.write([{ op: "create", kind: "space", id, fields: { user_id, name: "web" } }]);
  fixture.clock.advance(50);
  await fixture.node.write([{ op: "delete", kind: "space", id }]);
  const group = await fixture.group("later");
  fixture.clock.advance(50);
  for (const listener of [annes, maxes]) {
    assert.deepEqual(await listener.next(), { type: "space:changed", payload: { id, user_id } });
    assert.deepEqual(await listener.next(), { type: "space:deleted", payload: { id, user_id } });
    await listener.cancel();
  }
  assert.deepEqual(await bens.next(), { type: "groups:changed", payload: { id: group } });
  await bens.cancel();
});

Deno.test("a HEAD request does not open an event stream", async () => {
  await using fixture = await apiFixture();
  const as = await signedIn(fixture, "ann", []);
  for (let count = 0; count <= 20; count++) {
    assert.equal((await fixture.send("HEAD", "/api/events", { as })).status, 200);
  }
});
