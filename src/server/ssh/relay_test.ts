import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { NO_AGENTS } from "../../../tests/fakes/idle_spaces.ts";
import { newKey } from "../../../tests/fakes/ssh_server.ts";
import { connectFixture } from "../../../tests/support/in_process/connect_fixture.ts";
import { type ByteStream, closeStream, messagesOf, sendBytes, sendJson, streamPair } from "../../channels/mod.ts";
import { Permission, type Principal } from "../../model/accounts/mod.ts";
import { findSpace } from "../../model/spaces/mod.ts";
import { EXITED_CLIENT_TIMEOUT_MS } from "../../runtime/agent/protocol.ts";
import { type RelayMessage, SessionRegistry } from "../../runtime/agent/mod.ts";

/** Gives Ann and Ben SSH access to her space, with the same key. */
async function relayFixture(deps: Parameters<typeof connectFixture>[0] = {}) {
  const fixture = await connectFixture(deps);
  const { node, spaces, spaceId, accounts, ann, ben } = fixture;
  const roles = [await fixture.role("ssh", [Permission.UseSpaces, Permission.UseSSH])];
  const fields = { ssh_public_key: newKey().publicKey }, space = findSpace(node, spaceId)!;
  await node.write([
    { op: "update", kind: "template", id: space.template_id, fields: { with_ssh: true } },
    ...[ann, ben].map(({ userId: id }) => ({ op: "update", kind: "user", id, fields, sets: { roles } } as const)),
  ]);
  const id = crypto.randomUUID(), [{ fingerprint }] = accounts.sshKeys.list(ann.userId);
  let carriers = 0;
  /** Returns `attached`, `unsupported` or the error's code. */
  async function attach(
    principal: Principal,
    { isNew = false, key = fingerprint, port, leave = (socket) => socket.reset() }: {
      isNew?: boolean;
      key?: string;
      port?: number;
      leave?: (socket: ByteStream) => unknown;
    } = {},
  ) {
    const [near, far] = streamPair();
    void spaces.ssh.relay(far, { principal, space, port, ip: "192.0.2.1" });
    await sendJson(near, { id, isNew, key });
    await sendBytes(near, Uint8Array.of(1, 0, 0, 0, 0, 0, 0, 0, ++carriers, 2, 0, 0, 0, 0, 0, 0, 0, 0));
    for await (const message of messagesOf<RelayMessage>(near)) {
      if (message.kind === "json" && message.value.type === "hello") continue;
      await leave(near);
      return message.kind === "bytes" ? "attached" : "code" in message.value ? message.value.code : message.value.type;
    }
  }
  return { ...fixture, attach };
}

Deno.test("only its user resumes a session, and not through a port forward", async () => {
  await using fixture = await relayFixture();
  const { attach, ann, ben } = fixture;
  assert.equal(await attach(ann, { isNew: true }), "attached");
  assert.equal(await attach(ben), "not_found");
  assert.equal(await attach(ann, { port: 80 }), "not_found");
  assert.equal(await attach(ann), "attached");
  using forward = await fixture.connect(ann, "forward");
  await assert.rejects(forward.session({ id: "any" }), { code: "forbidden" });
});

Deno.test("a resume fails once the key, the share or the credential has ended", async () => {
  await using fixture = await relayFixture();
  const { attach, ann, ben, node } = fixture;
  for (const user of [ann, ben]) assert.equal(await attach(user, { isNew: true }), "attached");
  for (const key of ["", "SHA256:removed"]) assert.equal(await attach(ann, { key }), "forbidden");
  await node.write([{ op: "update", kind: "space", id: fixture.spaceId, fields: {}, sets: { shares: [] } }]);
  assert.equal(await attach(ben), "not_found");
  await fixture.accounts.access.endAll(ann.userId);
  assert.equal(await attach(ann), "forbidden");
});

Deno.test("a scoped token gets no SSH session", async () => {
  await using fixture = await relayFixture();
  const credential = { kind: "token", id: "1", scopes: ["spaces"] } as const;
  assert.equal(await fixture.attach({ ...fixture.ann, credential }, { isNew: true }), "unsupported");
});

Deno.test("server.ssh.resumable = false applies on the entry server and on the host, but not to port forwards", async () => {
  await using fixture = await relayFixture({ requiresServerSsh: true });
  const { attach, ann, accounts } = fixture;
  assert.equal(await attach(ann, { isNew: true }), "unsupported");
  assert.equal(await attach(ann, { isNew: true, port: 80 }), "attached");
  using connection = await fixture.connect(accounts.authenticator.resume(ann.credential), "ssh");
  await assert.rejects(connection.session({ id: "any", isClientSsh: true }), /server\.ssh\.resumable/);
});

Deno.test("a login and a resume are audited with their key and address", async () => {
  await using fixture = await relayFixture();
  const { attach, ann, accounts } = fixture, [key] = accounts.sshKeys.list(ann.userId);
  await attach(ann, { isNew: true });
  await attach(ann);
  const { items } = await accounts.audit.find({ event: "SSH" }, { start: 0, itemsMax: 9 });
  assert.deepEqual(items.map(({ event, properties: { ip, fingerprint } }) => [event, ip, fingerprint]), [
    ["SSH Resume", "192.0.2.1", key.fingerprint],
    ["SSH Login", "192.0.2.1", key.fingerprint],
  ]);
});

Deno.test("a killed client's session ends within minutes, while a sleeping or reconnecting client's resumes", async (t) => {
  const cases = [
    { name: "killed", silentMs: 0, expected: "not_found" },
    { name: "killed port forward", silentMs: 0, port: 80, expected: "not_found" },
    { name: "asleep until a timeout closes the socket", silentMs: 30_000, expected: "attached" },
    { name: "back after a proxy closed the socket", silentMs: 0, isBack: true, expected: "attached" },
  ];
  for (const { name, silentMs, port, isBack, expected } of cases) {
    await t.step(name, async () => {
      const agent = (): Promise<never> => Promise.resolve(registry as never);
      await using fixture = await relayFixture({ agents: { ...NO_AGENTS, find: agent, ensure: agent } });
      const { attach, ann, clock } = fixture;
      const registry = new SessionRegistry({ clock } as never, { onChange() {}, onActivity() {} });
      const pass = async (ms: number) => {
        for (let passedMs = 0; passedMs <= ms; passedMs += 5_000) {
          await setImmediate();
          if (passedMs < ms) clock.advance(5_000);
        }
      };
      const leave = (socket: ByteStream) => pass(silentMs).then(() => closeStream(socket));
      assert.equal(await attach(ann, { isNew: true, port, leave }), "attached");
      await pass(60_000);
      if (isBack) assert.equal(await attach(ann), "attached");
      await pass(EXITED_CLIENT_TIMEOUT_MS);
      assert.equal(await attach(ann, { port }), expected);
    });
  }
});
