import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import ssh2 from "ssh2";
import { newKey, sshServerFixture } from "../../../tests/fakes/ssh_server.ts";
import { chunksOf, streamPair } from "../../channels/mod.ts";

const DENIED = /authentication methods failed/;

Deno.test("a key opens only the spaces of its users, and an ambiguous name is rejected", async () => {
  await using ssh = await sshServerFixture();
  const [common, bobs] = [newKey(), newKey()];
  const team = await ssh.group("team");
  await ssh.developer("ann", common.publicKey, { sharedWithGroup: team });
  await ssh.connect(common);
  await ssh.developer("eve", common.publicKey);
  await ssh.developer("bob", bobs.publicKey, { groups: [team] });
  await assert.rejects(ssh.connect(common), /ambiguous.*ann--shop, eve--shop/);
  await ssh.connect({ ...common, username: "eve--shop" });
  await ssh.connect({ ...bobs, username: "ann--shop" });
  for (const username of ["eve--shop", "eve-shop", "missing", "--"]) {
    await assert.rejects(ssh.connect({ ...bobs, username }), DENIED);
  }
  assert.deepEqual(ssh.admitted, ["ann in ann-shop", "eve in eve-shop", "bob in ann-shop"]);
});

Deno.test("a user's own space wins over a shared one, but another holder of the key cannot capture the name", async () => {
  await using ssh = await sshServerFixture();
  const key = newKey(), team = await ssh.group("team");
  await ssh.developer("ann", newKey().publicKey, { sharedWithGroup: team });
  await ssh.developer("bob", key.publicKey, { groups: [team] });
  await ssh.connect(key);
  assert.deepEqual(ssh.admitted, ["bob in bob-shop"]);
  await ssh.node.write([{ op: "update", kind: "space", id: "bob-shop", fields: { name: "store" } }]);
  await ssh.developer("eve", key.publicKey);
  await assert.rejects(ssh.connect(key), /ambiguous/);
});

Deno.test("through a tunnel, the key must belong to the user of a credential that is still valid", async () => {
  await using ssh = await sshServerFixture();
  const [anns, bobs] = [newKey(), newKey()];
  const ann = await ssh.developer("ann", anns.publicKey);
  await ssh.developer("bob", bobs.publicKey);
  await assert.rejects(ssh.connect(bobs, ann), DENIED);
  await ssh.connect({ ...anns, username: "bob--shop" }, ann);
  await ssh.accounts.access.endAll(ann.principal.userId);
  await assert.rejects(ssh.connect(anns, ann), DENIED);
  assert.deepEqual(ssh.admitted, ["ann in ann-shop"]);
});

Deno.test("passwords, keys with options and signatures by another key do not authenticate", async () => {
  await using ssh = await sshServerFixture();
  const [plain, restricted] = [newKey(), newKey()];
  await ssh.developer("ann", `${plain.publicKey}\nno-pty ${restricted.publicKey}`);
  const [key, other] = [plain, newKey()].map(({ privateKey }) => ssh2.utils.parseKey(privateKey) as ssh2.ParsedKey);
  key.sign = (data) => other.sign(data);
  await assert.rejects(
    ssh.connect({ authHandler: [{ type: "publickey", username: "shop", key } as ssh2.AuthMethod] }),
    DENIED,
  );
  await assert.rejects(ssh.connect({ ...restricted, password: "correct horse" }), DENIED);
  await ssh.connect(plain);
});

Deno.test("an authenticated user learns why the space cannot start or has no SSH", async () => {
  await using ssh = await sshServerFixture();
  const key = newKey();
  await ssh.developer("ann", key.publicKey, { phase: "stopped" });
  await assert.rejects(ssh.connect(key), /Cannot start space "shop": The quota is exceeded/);
  await ssh.node.write([{ op: "update", kind: "template", id: "box", fields: { with_ssh: false } }]);
  await assert.rejects(ssh.connect(key), /with_ssh/);
});

Deno.test("malformed input closes only its own connection", async () => {
  await using ssh = await sshServerFixture();
  const key = newKey();
  await ssh.developer("ann", key.publicKey);
  const bystander = await ssh.connect(key);
  for (const garbage of ["x".repeat(10_000), `SSH-2.0-test\r\n${"\xff".repeat(100)}`]) {
    const [ours, theirs] = streamPair();
    ssh.server.serve(theirs, { ip: "192.0.2.2" });
    await ours.write(Buffer.from(garbage, "latin1"));
    await Array.fromAsync(chunksOf(ours));
  }
  const corrupt = await ssh.connect(key);
  corrupt.sock.write(Buffer.alloc(70_000, 7));
  await once(corrupt.sock, "end");

  const stuck = await ssh.connect(key);
  startCommand(stuck, { window: 1000, packetSize: 0 });
  assert.match(String(await once(stuck, "error")), /packet size/);

  const flooding = await ssh.connect(key);
  const protocol = startCommand(flooding, { window: 0, packetSize: 32_768 });
  for (let count = 0; count < 250; count++) protocol.channelData(0, Buffer.alloc(30_000));
  assert.match(String(await once(flooding, "error")), /beyond the channel's window/);

  await new Promise((resolve, reject) =>
    bystander.exec("yes", (error, channel) => error ? reject(error) : channel.once("readable", resolve))
  );
});

Deno.test("a stalled client with a huge window does not make the server buffer output", async () => {
  await using ssh = await sshServerFixture();
  const key = newKey();
  await ssh.developer("ann", key.publicKey);
  const client = await ssh.connect(key);
  client.sock.pause();
  startCommand(client, { window: 2 ** 31, packetSize: 32_768 });
  for (let turn = 0; turn < 200; turn++) await setImmediate();
  assert.ok(ssh.printed.bytes > 0 && ssh.printed.bytes < 2_000_000, `${ssh.printed.bytes} bytes were read`);
});

Deno.test("silent clients are limited per address and time out", async () => {
  await using ssh = await sshServerFixture();
  const key = newKey();
  await ssh.developer("ann", key.publicKey);
  const streams = Array.from({ length: 101 }, () => streamPair()[0]);
  for (const stream of streams) ssh.server.serve(stream, { ip: "192.0.2.2" });
  assert.match(String(await streams[100].closed), /Too many/);
  await ssh.connect(key);
  ssh.clock.advance(120_000);
  assert.match(String(await streams[0].closed), /timed out/);
});

/** Opens the connection's first channel with limits that ssh2's client API does not offer. */
function startCommand(client: ssh2.Client, { window, packetSize }: { window: number; packetSize: number }) {
  const { _protocol: protocol } = Object(client);
  protocol.session(0, window, packetSize);
  protocol.exec(0, "yes", false);
  return protocol;
}

Deno.test("a login is audited with its key and address", async () => {
  await using ssh = await sshServerFixture();
  const key = newKey(), { principal } = await ssh.developer("ann", key.publicKey);
  await ssh.connect(key);
  const { items } = await ssh.accounts.audit.find({ event: "SSH Login" }, { start: 0, itemsMax: 9 });
  assert.deepEqual(items.map(({ actor, properties: { ip, fingerprint } }) => [actor, ip, fingerprint]), [
    ["ann", "192.0.2.1", ssh.accounts.sshKeys.list(principal.userId)[0].fingerprint],
  ]);
});

Deno.test("SFTP is rejected during the restore of a path, and logins during a whole restore", async () => {
  await using ssh = await sshServerFixture();
  const key = newKey(), { space: { space_id: id } } = await ssh.developer("ann", key.publicKey);
  const restore = (action: Record<string, string>) =>
    ssh.node.write([{ op: "update", kind: "space", id, fields: { restore: { id: "1", action } } }]);
  const client = await ssh.connect(key);
  await restore({ kind: "path", snapshot_id: "a", path: "/home", mode: "merge" });
  const channel = await new Promise<ssh2.ClientChannel>((resolve) =>
    client.subsys("sftp", (_, opened) => resolve(opened))
  );
  assert.match(String(await once(channel.stderr, "data")), /"shop" is being restored/);
  await restore({ kind: "snapshot", snapshot_id: "a" });
  await assert.rejects(ssh.connect(key), /"shop" is being restored/);
});

Deno.test("a login is accepted while its space starts, and the client learns if the start then fails", async () => {
  await using ssh = await sshServerFixture();
  const key = newKey(), { space: { space_id: id } } = await ssh.developer("ann", key.publicKey, { phase: "stopped" });
  const wanted = { run: true, request: "start", restart: false, renew: false };
  await ssh.node.write([{ op: "update", kind: "space", id, fields: { wanted } }]);
  const connecting = ssh.connect(key);
  while (ssh.admitted.length === 0) await setImmediate();
  await setImmediate();
  ssh.clock.advance(5_000);
  const client = await connecting, failure = once(client, "error");
  await new Promise((resolve) => client.exec("yes", resolve));
  const state = { server: "host", request: "start", phase: "failed", reason: "The image does not exist" };
  await ssh.node.write([{ op: "update", kind: "space", id, fields: { state } }]);
  assert.match(String(await failure), /Cannot start space "shop": The image does not exist/);
  assert.equal(ssh.printed.bytes, 0);
});
