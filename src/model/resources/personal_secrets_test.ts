import assert from "node:assert/strict";
import { OPERATOR, SecretError } from "../accounts/mod.ts";
import { accountsFixture } from "../../../tests/support/in_process/accounts_fixture.ts";
import { NEW_KEY, OLD_KEY } from "../../../tests/support/encryption_keys.ts";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { until } from "../../../tools/local_cluster/deadline.ts";

/** Ann has the spaces `shop` and `blog` of the template `node`, and `tool` of another. Ben has `other`. */
async function secretsFixture(config: object = { encrypt: OLD_KEY }) {
  const fixture = await accountsFixture({ config }), { node, resources: { personalSecrets: secrets } } = fixture;
  const [ann, ben] = [await fixture.user("ann"), await fixture.user("ben")],
    { principal } = await fixture.signIn("ann");
  await fixture.resources.templates.create(OPERATOR, { name: "node", platform: "manual" });
  const template_id = fixture.resources.templates.idOf("node")!;
  const addSpace = (name: string, fields: object = {}) =>
    node.write([{ op: "create", kind: "space", id: name, fields: { name, user_id: ann, template_id, ...fields } }]);
  for (
    const [name, fields] of Object.entries({ shop: {}, blog: {}, tool: { template_id: "t" }, other: { user_id: ben } })
  ) {
    await addSpace(name, fields);
  }
  const set = (input: object) => secrets.set(principal, { name: "KEY", value: "s3cret", ...input });
  const receivers = () => node.list("space").map(({ id }) => id).filter((id) => secrets.forSpace(id).length > 0).sort();
  return { ...fixture, secrets, ann, principal, addSpace, set, receivers };
}

Deno.test("a secret reaches the owner's spaces in its scope, which a new value keeps", async () => {
  await using fixture = await secretsFixture();
  const { set, receivers, addSpace, secrets, node, principal } = fixture;
  await addSpace("prebuild", { prebuild: { repo: "r" } });
  await set({ all_spaces: true, file: "~/key" });
  assert.deepEqual(receivers(), ["blog", "shop", "tool"]);
  await set({ templates: ["node"] });
  assert.deepEqual(receivers(), ["blog", "shop"]);
  await set({ spaces: ["tool"] });
  await set({ value: "rotated" });
  assert.deepEqual(secrets.forSpace("tool"), [{ name: "KEY", file: "~/key", value: "rotated" }]);
  assert.doesNotMatch(JSON.stringify([node.list("personal_secret"), secrets.list(fixture.ann)]), /rotated/);
  await node.write([{ op: "delete", kind: "space", id: "tool" }]);
  await addSpace("undeleted", { former_ids: ["tool"] });
  await addSpace("namesake", { name: "tool" });
  assert.deepEqual(receivers(), ["undeleted"]);
  await secrets.remove(principal, "KEY");
  assert.deepEqual([receivers(), (await secrets.remove(principal, "KEY")).kind], [[], "not_found"]);
});

Deno.test("bad input is rejected with its field, and without repeating the value", async () => {
  await using fixture = await secretsFixture();
  const inputs = {
    name: ["PATH", "HOME", "KNOT_X", "knot_path", "LD_PRELOAD", "DOCKER_HOST", "IFS", "UID", "1A", "A-B", "A\n", ""],
    value: ["", "s3cret\0", "s3cret".repeat(3_000), "s3cret\ud800"],
    file: ["key", "~", "~/", "~ben/key", "/a/../b", "/a/", "~/../a", "~/a\nb"],
    templates: [["missing"]],
    spaces: [["other"], ["missing"]],
    all_spaces: [true],
  };
  for (const [field, values] of Object.entries(inputs)) {
    for (const value of values) {
      const outcome = await fixture.set({ spaces: ["shop"], [field]: value });
      assert.deepEqual(outcome.kind === "invalid" && Object.keys(outcome.fields), [field], `${field}: ${value}`);
      assert.doesNotMatch(JSON.stringify(outcome), /s3cret/);
    }
  }
  assert.equal((await fixture.set({})).kind, "invalid");
  await fixture.set({ name: "FIRST", file: "~/key", spaces: ["shop"] });
  assert.match(JSON.stringify(await fixture.set({ file: "~/key", templates: ["node"] })), /path of your secret FIRST/);
  assert.equal((await fixture.set({ file: "~/key", spaces: ["blog"] })).kind, "updated");
});

Deno.test("concurrent requests create a name once, and stay within the limit", async () => {
  await using fixture = await secretsFixture();
  const names = Array.from({ length: 102 }, (_, index) => `KEY_${index >> 1}`);
  const outcomes = await Promise.all(names.map((name) => fixture.set({ name, all_spaces: true })));
  assert.deepEqual(outcomes.slice(99).map(({ kind }) => kind), ["updated", "over_limit", "over_limit"]);
  assert.equal(fixture.node.list("personal_secret").length, 50);
});

Deno.test("of two records with one name the later counts, and a deletion removes both", async () => {
  await using fixture = await secretsFixture();
  const { node, secrets, ann: user_id, accounts: { sealer } } = fixture;
  await fixture.set({ all_spaces: true });
  fixture.clock.advance(1_000);
  const fields = { user_id, name: "KEY", value: sealer.seal("later") };
  await node.write([{ op: "create", kind: "personal_secret", id: "0", fields, sets: { scope: ["shop"] } }]);
  assert.deepEqual([fixture.receivers(), secrets.forSpace("shop")[0].value], [["shop"], "later"]);
  await secrets.remove(fixture.principal, "KEY");
  assert.deepEqual(node.list("personal_secret"), []);
});

Deno.test("the secrets of a deleted user are deleted, including one that arrives later", async () => {
  await using fixture = await secretsFixture();
  const { node, ann } = fixture, isEmpty = () => node.list("personal_secret").length === 0;
  await fixture.set({ all_spaces: true });
  await node.write([{ op: "delete", kind: "user", id: ann }]);
  await until("the secret is deleted", 10_000, isEmpty);
  await node.write([{ op: "create", kind: "personal_secret", id: "late", fields: { user_id: ann } }]);
  await until("the late secret is deleted", 10_000, isEmpty);
});

Deno.test("secrets need server.encrypt, never turn empty under a wrong key, and are resealed", async () => {
  await using plain = await secretsFixture({});
  assert.match(JSON.stringify(await plain.set({ all_spaces: true })), /require server.encrypt/);
  await using before = await secretsFixture();
  await before.set({ all_spaces: true });
  const restarted = async (source: Pick<typeof before, "node">, config: object) => {
    const server = await accountsFixture({ config });
    server.node.accept(source.node.states.values());
    return server;
  };
  for (const encrypt of [NEW_KEY, ""]) {
    await using wrong = await restarted(before, { encrypt });
    assert.ok(wrong.resources.personalSecrets.forSpace("shop")[0].value instanceof SecretError);
    assert.match(wrong.resources.personalSecrets.list(before.ann)[0].warnings[0], /Cannot decrypt the secret KEY/);
  }
  await using rotating = await restarted(before, { encrypt: NEW_KEY, encryptPrevious: [OLD_KEY] });
  await rotating.accounts.resealer.step();
  await using after = await restarted(rotating, { encrypt: NEW_KEY });
  assert.equal(after.resources.personalSecrets.forSpace("shop")[0].value, "s3cret");
});

Deno.test("a secret warns of a space whose server is too old to deliver it", async () => {
  await using fixture = await secretsFixture();
  const old = memberStatus("old");
  fixture.node.setStatus({ members: [old] });
  await fixture.addSpace("legacy", { node_id: old.id });
  await fixture.set({ templates: ["node"] });
  const [{ warnings }] = fixture.secrets.list(fixture.ann);
  assert.match(warnings.join("\n"), /^Space "legacy" does not receive the secret KEY, because its server knot-old .*$/);
});
