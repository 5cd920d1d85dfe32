import assert from "node:assert/strict";
import { NO_AGENTS } from "../../../tests/fakes/idle_spaces.ts";
import { type ConnectFixture, connectFixture } from "../../../tests/support/in_process/connect_fixture.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { streamPair } from "../../channels/mod.ts";
import type { Write } from "../../cluster/node/mod.ts";
import type { AgentOperations } from "./connection.ts";

const agent = (): AgentOperations => ({
  dial: () => Promise.resolve(streamPair()[0]),
  sftp: () => Promise.resolve(streamPair()[0]),
  listen: () => Promise.reject(new Error("unused")),
  ports: () => Promise.resolve([]),
});

const REVOCATIONS: Readonly<Record<string, (fixture: ConnectFixture) => Write>> = {
  "ending the session": ({ ben }) => ({ op: "delete", kind: "session", id: ben.credential.id }),
  "deactivating the user": ({ ben }) => ({ op: "update", kind: "user", id: ben.userId, fields: { active: false } }),
  "removing the permission": ({ roleId }) => ({ op: "delete", kind: "role", id: roleId }),
  "ending the share": ({ spaceId }) => ({ op: "update", kind: "space", id: spaceId, fields: {}, sets: { shares: [] } }),
  "transferring the space": ({ spaceId }) => ({ op: "update", kind: "space", id: spaceId, fields: { user_id: "cat" } }),
  "deleting the space": ({ spaceId }) => ({ op: "delete", kind: "space", id: spaceId }),
};

for (const [cause, revoke] of Object.entries(REVOCATIONS)) {
  Deno.test(`${cause} closes open commands and streams within a second`, async () => {
    await using fixture = await connectFixture({ agents: { ...NO_AGENTS, of: agent } });
    const { ben, clock, connect, node } = fixture;
    const forward = await connect(ben, "forward");
    const stream = await forward.dial({ port: 80 });
    const process = await (await connect(ben, "exec")).exec({ command: ["cat"] });
    clock.advance(5_000);
    assert.equal(forward.closed.aborted, false);
    await node.write([revoke(fixture)]);
    clock.advance(1_000);
    assert.equal((await stream.closed)?.code, "forbidden");
    await assert.rejects(Array.fromAsync(process.output), { code: "forbidden" });
    await assert.rejects(forward.dial({ port: 80 }), { code: "forbidden" });
  });
}

Deno.test("a connection only performs the operations of its action", async () => {
  await using fixture = await connectFixture({ agents: { ...NO_AGENTS, of: agent } });
  using port = await fixture.connect(fixture.ann, { webPort: 80 });
  using forward = await fixture.connect(fixture.ann, "forward");
  await port.dial({ port: 80 });
  const attempts = [
    port.dial({ port: 81 }),
    port.exec({ command: ["id"] }),
    forward.dial({ path: "/editor.sock" }),
    forward.dial({ host: "neighbor", port: 80 }),
    forward.sftp(),
  ];
  await Promise.all(attempts.map((attempt) => assert.rejects(attempt, { code: "forbidden" })));
});

Deno.test("access by anyone but the owner is audited, and polling only once", async () => {
  await using fixture = await connectFixture();
  const { ann, ben, accounts, spaceId } = fixture;
  for (const [caller, action] of [[ann, "exec"], [OPERATOR, "exec"], [ben, "logs"], [ben, "logs"]] as const) {
    (await fixture.connect(caller, action)).close();
  }
  const { items } = await accounts.audit.find({ text: spaceId }, { start: 0, itemsMax: 10 });
  assert.deepEqual(items.map(({ actor, properties }) => `${actor} ${properties.action}`).sort(), [
    "ben logs",
    "operator exec",
  ]);
});

Deno.test("the host rejects a forwarded request whose credential belongs to another user", async () => {
  await using fixture = await connectFixture();
  const { ann, ben, spaceId, spaces: { connector } } = fixture;
  (await connector.accept({ spaceId, action: "exec", caller: ann })).close();
  await assert.rejects(connector.accept({ spaceId, action: "exec", caller: { ...ann, credential: ben.credential } }), {
    code: "not_found",
  });
});

Deno.test("a connection closes with a temporary error when its space changes host", async () => {
  await using fixture = await connectFixture();
  using forward = await fixture.connect(fixture.ann, "forward");
  await fixture.node.write([{ op: "update", kind: "space", id: fixture.spaceId, fields: { node_id: "elsewhere" } }]);
  fixture.clock.advance(1_000);
  assert.equal(forward.closed.reason?.code, "unavailable");
});

Deno.test("the host does not repeat the entry server's audit entry", async () => {
  await using fixture = await connectFixture();
  const { ben, accounts, spaceId, spaces } = fixture;
  (await spaces.connector.accept({ spaceId, action: "exec", caller: ben })).close();
  assert.deepEqual((await accounts.audit.find({ text: spaceId }, { start: 0, itemsMax: 10 })).items, []);
});
