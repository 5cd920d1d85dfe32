import assert from "node:assert/strict";
import { type AccountsFixture, accountsFixture } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { memberWithSettings } from "../../../../tests/support/in_process/member_settings.ts";
import { memberStatus } from "../../../../tests/support/in_process/ui_fixture.ts";
import { systemEntropy } from "../../../base/mod.ts";
import { RECORD_KINDS } from "../../../cluster/records/mod.ts";
import { OPERATOR } from "../access/principal.ts";
import { Keyring } from "./sealer.ts";
import { exposureOf } from "./stolen_server.ts";

const [OLD, NEW, OTHER] = ["o", "n", "x"].map((letter) => letter.repeat(32));
const keyring = (encrypt: string, ...encryptPrevious: string[]) =>
  new Keyring({ encrypt, encryptPrevious }, systemEntropy);
const holder = (name: string, keys: [string, ...string[]], { isResealed = false, state = "alive" } = {}) =>
  memberWithSettings(name, { keys: keyring(...keys).digests("cluster"), isResealed }, { state: state as "alive" });

/** Starts a server with these keys on a database whose seven secrets were stored with `storedWith`. */
async function serverWith(encrypt: string, encryptPrevious: string[], { storedWith = OLD } = {}) {
  const totp = { enabled: true, window: 1, issuer: "Knot" };
  await using before = await accountsFixture({ config: { encrypt: storedWith, totp } });
  const { variables, gitKeys, gitCredentials } = before.resources;
  await before.user("ann");
  const { principal } = await before.signIn("ann");
  await gitKeys.publicKey(principal.userId);
  await gitCredentials.set(principal, { host: "git.example", token: "token", all_spaces: true });
  for (const [name, local] of [["one", false], ["two", false], ["here", true]] as const) {
    await variables.create(OPERATOR, { name, value: name, protected: true, local });
  }
  const server = await accountsFixture({ config: { encrypt, encryptPrevious } });
  server.node.accept(before.node.states.values());
  return server;
}

/** Returns which key of `keys` opens each ciphertext, in any field of any record. */
function protections({ node }: AccountsFixture, keys: Keyring) {
  const ciphertexts = JSON.stringify(RECORD_KINDS.flatMap((kind) => node.list(kind))).match(/sealed:1:[^"]+/g) ?? [];
  return ciphertexts.map((text) => keys.protectionOf(text));
}

for (const [storedWith, previous, title] of [[OLD, [OLD], "an old key"], ["", [], "no key"]] as const) {
  Deno.test(`a reseal encrypts every secret that was stored with ${title}, and changes nothing else`, async () => {
    await using server = await serverWith(NEW, [...previous], { storedWith });
    const { resources, accounts: { resealer }, clock, node } = server, [{ id }] = node.list("user");
    const visible = () => [
      resources.variableValues(),
      resources.gitCredentials.forSpace(id, []),
      resources.gitKeys.privateKey(id),
      node.list("template_variable").map(({ updatedAtMs }) => updatedAtMs),
    ];
    const before = visible();
    await clock.advance(60_000);
    assert.deepEqual(await resealer.step(), { resealed: 6, remaining: 0, unreadable: 0, waitingFor: [] });
    assert.deepEqual(protections(server, keyring(NEW)), new Array(7).fill(0));
    assert.deepEqual(visible(), before);
    assert.equal((await resealer.step()).resealed, 0);
  });
}

Deno.test("a server seals with the old key, and a reseal waits, until every member has the new key", async () => {
  await using server = await serverWith(NEW, [OLD]);
  const { node, accounts: { resealer, sealer } } = server;
  const ready = holder("a", [OLD, NEW]);
  for (
    const [blocker, reason] of [
      [holder("b", [OLD]), /knot-b does not have the new key/],
      [holder("b", [OLD], { state: "dead" }), /knot-b is down/],
      [memberStatus("b"), /knot-b .* requires knot 0.5/],
    ] as const
  ) {
    node.setStatus({ members: [ready, blocker] });
    assert.equal(sealer.keyring.protectionOf(sealer.seal("x")), 1);
    const { resealed, waitingFor } = await resealer.step();
    assert.deepEqual([resealed, waitingFor.length], [0, 1]);
    assert.match(waitingFor[0], reason);
  }
  node.setStatus({ members: [ready] });
  assert.equal(sealer.keyring.protectionOf(sealer.seal("x")), 0);
  assert.match((await resealer.step()).waitingFor[0], /knot-a has the new key only in server.encrypt_previous/);
  node.setStatus({ members: [holder("a", [NEW, OLD])] });
  assert.deepEqual((await resealer.step()).waitingFor, ["knot-a is still re-encrypting"]);
  node.setStatus({ members: [holder("a", [NEW, OLD], { isResealed: true })] });
  assert.deepEqual((await resealer.step()).waitingFor, []);
});

Deno.test("before the swap, a server keeps sealing with encrypt beside a member that lacks either key", async () => {
  await using server = await serverWith(OLD, [NEW]);
  server.node.setStatus({ members: [memberStatus("b")] });
  assert.equal(keyring(OLD).open(server.accounts.sealer.seal("x")), "x");
});

Deno.test("concurrent reseals converge, and an edit that neither of them saw wins", async () => {
  await using one = await serverWith(NEW, [OLD]);
  await using two = await accountsFixture({ config: { encrypt: NEW, encryptPrevious: [OLD] } });
  await using editor = await accountsFixture({ config: { encrypt: OLD } });
  const all = [one, two, editor];
  for (const { node } of all) node.accept([...one.node.states.values()]);
  await editor.clock.advance(1_000);
  await editor.resources.variables.update(OPERATOR, editor.resources.variables.idOf("one")!, { value: "edited" });
  for (const { clock, accounts: { resealer } } of [one, two]) {
    await clock.advance(60_000);
    await resealer.step();
  }
  for (const to of all) for (const from of all) to.node.accept([...from.node.states.values()]);
  assert.deepEqual(one.node.states, two.node.states);
  assert.equal(one.accounts.resealer.isDone, false, "the edit is under the old key");
  assert.equal((await one.accounts.resealer.step()).resealed, 1);
  assert.deepEqual(one.resources.variableValues(), { one: "edited", two: "two", here: "here" });
});

Deno.test("another server reseals its local variables and history only after the replicated secrets", async () => {
  await using one = await serverWith(NEW, [OLD]);
  await using two = await accountsFixture({ config: { encrypt: NEW, encryptPrevious: [OLD] } });
  two.node.accept(one.node.states.values());
  let history = keyring(OLD).seal("earlier");
  const { resealer } = two.accounts;
  two.node.history.mapSealed = (replace) => Promise.resolve(void (history = replace(history) ?? history));
  await resealer.resealLocalSecrets();
  assert.deepEqual([resealer.isDone, protections(two, keyring(OLD))], [false, new Array(7).fill(0)]);
  await one.accounts.resealer.step();
  two.node.accept(one.node.states.values().filter(({ kind }) => kind !== "local_variable"));
  await resealer.resealLocalSecrets();
  assert.deepEqual([resealer.isDone, protections(two, keyring(NEW))], [true, new Array(7).fill(0)]);
  assert.equal(keyring(NEW).open(history), "earlier");
});

Deno.test("a reseal reports a failing disk, and can be repeated", async () => {
  await using server = await serverWith(NEW, [OLD]);
  server.node.failures.push({ kind: "storage_failed", reason: "The disk is full" });
  await assert.rejects(server.accounts.resealer.step(), /cannot be saved: The disk is full/);
  assert.equal((await server.accounts.resealer.step()).remaining, 0);
});

Deno.test("after the loss of a key is accepted, secrets can be replaced, and the others still fail", async () => {
  await using server = await serverWith(NEW, []);
  const { node, accounts: { resealer }, resources: { variables }, clock } = server;
  const replace = () => variables.update(OPERATOR, variables.idOf("one")!, { value: "again" });
  assert.equal((await replace()).kind, "unavailable");
  await assert.rejects(resealer.step(), /cannot decrypt most stored secrets/);
  node.setStatus({ members: [holder("a", [OTHER])] });
  await assert.rejects(resealer.acceptLoss(), /may be in the configuration of knot-a/);
  node.setStatus({ members: [] });
  await clock.advance(1_000);
  await resealer.acceptLoss();
  assert.equal((await replace()).kind, "updated");
  const { one, two } = server.resources.variableValues();
  assert.deepEqual([one, two instanceof Error], ["again", true]);
  assert.equal(protections(server, keyring(OLD)).filter((key) => key === 0).length, 6, "nothing was deleted");
});

Deno.test("a reseal is rejected if the server has not been restarted since the keys were swapped", async () => {
  await using server = await serverWith(OLD, [NEW]);
  await assert.rejects(server.accounts.resealer.step(NEW), /runs with another server.encrypt/);
  assert.equal((await server.accounts.resealer.step(OLD)).remaining, 0);
});

Deno.test("a reseal removes plaintext that a merge left in a protected variable, and keeps the value in use", async () => {
  await using server = await serverWith(OLD, []);
  const { node, accounts: { resealer, sealer }, resources } = server;
  await resources.variables.create(OPERATOR, { name: "empty", protected: true });
  for (const name of ["one", "empty"]) {
    const id = resources.variables.idOf(name)!;
    await node.write([{ op: "update", kind: "template_variable", id, fields: { value: "leftover" } }]);
  }
  const before = resources.variableValues();
  assert.equal(sealer.census.all("plaintext"), 2);
  assert.deepEqual(await resealer.step(), { resealed: 2, remaining: 0, unreadable: 0, waitingFor: [] });
  assert.doesNotMatch(JSON.stringify(node.list("template_variable")), /leftover/);
  assert.deepEqual(resources.variableValues(), before);
});

Deno.test("the exposure of a stolen server includes Git keys and Git credentials", async () => {
  await using server = await serverWith(OLD, []);
  assert.equal(exposureOf(server.node).gitSecrets, 2);
});

Deno.test("accepting a loss while nothing is lost does not hide a wrong key later", async () => {
  await using server = await serverWith(OLD, []);
  await server.clock.advance(60_000);
  await server.accounts.resealer.acceptLoss();
  await using wrong = await accountsFixture({ config: { encrypt: OTHER } });
  wrong.node.accept(server.node.states.values());
  assert.equal(wrong.accounts.sealer.hasWrongKey, true);
});

Deno.test("an accepted loss survives a rotation, and does not hide a wrong key", async () => {
  await using server = await serverWith(NEW, []);
  await server.clock.advance(60_000);
  await server.accounts.resealer.acceptLoss();
  const restarted = async (from: AccountsFixture, encrypt: string, ...encryptPrevious: string[]) => {
    const next = await accountsFixture({ config: { encrypt, encryptPrevious } });
    next.node.accept(from.node.states.values());
    return next;
  };
  await using wrong = await restarted(server, OTHER);
  assert.equal(wrong.accounts.sealer.hasWrongKey, true);

  await using rotating = await restarted(server, OTHER, NEW);
  await rotating.clock.advance(120_000);
  await rotating.accounts.resealer.step();
  await using rotated = await restarted(rotating, OTHER);
  assert.equal(rotated.accounts.sealer.census.all("unreadable"), 0);
  await using stale = await restarted(rotating, NEW);
  assert.equal(stale.accounts.sealer.hasWrongKey, true);
});
