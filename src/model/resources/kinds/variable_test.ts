import assert from "node:assert/strict";
import { accountsFixture } from "../../../../tests/support/in_process/accounts_fixture.ts";
import { OPERATOR, type Principal } from "../../accounts/mod.ts";

const guest: Principal = { ...OPERATOR, userId: "g", can: () => false };

async function fixture(zone = "au") {
  const all = await accountsFixture({ zone, config: { encrypt: "k".repeat(32) } });
  const { variables } = all.resources;
  const create = async (input: unknown) => {
    const outcome = await variables.create(OPERATOR, input);
    if (outcome.kind !== "created") throw new Error(JSON.stringify(outcome));
    return outcome.id;
  };
  const stored = (id: string) => all.node.get("template_variable", id)!.fields;
  return { ...all, sealer: all.accounts.sealer, variables, create, stored };
}

Deno.test("a variable is found by ID and name, and read only with the permission", async () => {
  await using all = await fixture();
  const { variables, create } = all;
  const id = await create({ name: "region", value: "eu", zones: ["au"] });
  for (const key of [id, "region"]) assert.equal(variables.get(OPERATOR, key)!.value, "eu");
  assert.equal(variables.get(guest, id), undefined);
  assert.deepEqual(await variables.list(guest), []);
  for (
    const outcome of await Promise.all([
      variables.create(guest, {}),
      variables.update(guest, id, {}),
      variables.delete(guest, id),
    ])
  ) assert.equal(outcome.kind, "forbidden");
});

Deno.test("a variable name can have zone-specific, default and server-local values", async () => {
  await using all = await fixture("au");
  const { node, variables, create } = all;
  await create({ name: "registry", value: "for all" });
  const value = () => variables.get(OPERATOR, "registry")!.value;
  assert.equal(value(), "for all");
  await create({ name: "registry", value: "for gb", zones: ["gb", "us"] });
  assert.equal(value(), "for all");
  const own = await create({ name: "registry", value: "for au", zones: ["au"] });
  assert.equal(value(), "for au");
  const local = await create({ name: "registry", value: "for me", local: true });
  assert.equal(value(), "for me");
  assert.deepEqual((await variables.list(OPERATOR)).map(({ local }) => local).sort(), [false, false, false, true]);
  assert.equal(node.get("template_variable", local), undefined, "its kind is not replicated");

  for (const zones of [[], ["!nz"], ["us", "nz"], ["au"]]) {
    const rejected = await variables.create(OPERATOR, { name: "registry", zones });
    assert.deepEqual(rejected, { kind: "name_taken", fields: { name: "is taken" } }, zones.join());
  }
  assert.equal((await variables.create(OPERATOR, { name: "registry", local: true })).kind, "name_taken");
  assert.equal((await variables.update(OPERATOR, own, { zones: ["au", "gb"] })).kind, "name_taken");
  await variables.delete(OPERATOR, local);
  assert.equal(value(), "for au");
});

Deno.test("a name lookup falls back to another zone's variable", async () => {
  await using all = await fixture("au");
  const { variables, create } = all;
  await create({ name: "registry", value: "elsewhere", zones: ["!au"] });
  assert.equal(variables.get(OPERATOR, "registry")!.value, "elsewhere");
  await create({ name: "registry", value: "here", zones: ["au"] });
  assert.equal(variables.get(OPERATOR, "registry")!.value, "here");
});

Deno.test("a local variable stays local, and a shared one shared", async () => {
  await using all = await fixture();
  const { variables, create } = all;
  for (const local of [true, false]) {
    const id = await create({ name: "path", value: "/srv", local });
    const rejected = await variables.update(OPERATOR, id, { local: !local });
    assert.ok(rejected.kind === "invalid" && "local" in rejected.fields);
    assert.equal((await variables.update(OPERATOR, id, { local, value: "/data" })).kind, "updated");
    assert.deepEqual([variables.get(OPERATOR, id)!.value, variables.get(OPERATOR, id)!.local], ["/data", local]);
  }
});

Deno.test("variable names follow upstream's rules", async () => {
  await using all = await fixture();
  const { variables } = all;
  for (const name of ["a", "1a", "a-b", "", "x".repeat(65), undefined, 7]) {
    const outcome = await variables.create(OPERATOR, { name, value: "" });
    assert.ok(outcome.kind === "invalid" && "name" in outcome.fields, String(name));
  }
  for (const name of ["ab", "A_1", "x".repeat(64)]) {
    assert.equal((await variables.create(OPERATOR, { name })).kind, "created");
  }
});

Deno.test("a protected value is encrypted, never returned, and kept if submitted empty", async () => {
  await using all = await fixture();
  const { variables, create, stored, sealer } = all;
  const id = await create({ name: "pass", value: "hunter22", protected: true });
  assert.equal(variables.get(OPERATOR, id)!.value, "");
  assert.ok(!JSON.stringify(stored(id)).includes("hunter22"));
  const before = stored(id).protected_value;
  await variables.update(OPERATOR, id, { ...variables.get(OPERATOR, id)!, restricted: true });
  await variables.update(OPERATOR, id, { value: "hunter22" });
  assert.equal(stored(id).protected_value, before);
  await variables.update(OPERATOR, id, { value: "other" });
  assert.equal(sealer.open(String(stored(id).protected_value)), "other");
});

Deno.test("removing protection does not reveal the protected value", async () => {
  await using all = await fixture();
  const { variables, create, stored } = all;
  const id = await create({ name: "pass", value: "hunter22", protected: true });
  await variables.update(OPERATOR, id, { protected: false });
  assert.equal(variables.get(OPERATOR, id)!.value, "");
  assert.equal(stored(id).protected_value, "");
  await variables.update(OPERATOR, id, { value: "open" });
  assert.equal(variables.get(OPERATOR, id)!.value, "open");
});

Deno.test("protecting a variable hides its existing value", async () => {
  await using all = await fixture();
  const { variables, create, stored, sealer } = all;
  const id = await create({ name: "pass", value: "hunter22" });
  await variables.update(OPERATOR, id, { protected: true });
  assert.equal(variables.get(OPERATOR, id)!.value, "");
  assert.equal(stored(id).value, "");
  assert.equal(sealer.open(String(stored(id).protected_value)), "hunter22");
});

Deno.test("merging concurrent edits cannot expose a protected value", async () => {
  await using here = await fixture();
  const id = await here.create({ name: "pass", value: "first", protected: true });
  const state = here.node.states.get(`template_variable\0${id}`)!;
  await here.variables.update(OPERATOR, id, { protected: false, value: "open" });
  await using there = await fixture();
  there.node.accept([state]);
  await there.variables.update(OPERATOR, id, { value: "secret" });
  there.node.accept(here.node.states.values());
  const merged = there.variables.get(OPERATOR, id)!;
  assert.notEqual(merged.value, "secret");
  assert.ok(!merged.protected && merged.value === "open");
  await there.variables.update(OPERATOR, id, { value: "replaced" });
  assert.deepEqual(Object.values(there.resources.variableValues()), ["replaced"]);
});

Deno.test("a value that was edited while another server protected it is not shown", async () => {
  await using here = await fixture();
  const id = await here.create({ name: "pass", value: "first" });
  await using there = await fixture();
  there.node.accept(here.node.states.values());
  await here.variables.update(OPERATOR, id, { protected: true });
  there.clock.advance(1000);
  await there.variables.update(OPERATOR, id, { value: "second" });
  here.node.accept(there.node.states.values());
  assert.deepEqual([here.variables.get(OPERATOR, id)!.protected, here.variables.get(OPERATOR, id)!.value], [true, ""]);
});

Deno.test("a variable that version 0.1 marked local stays local until the mark is cleared", async () => {
  await using all = await fixture();
  const { node, variables } = all;
  const id = "01a28541-22a6-76fa-ac77-bfaf2559bc90";
  await node.write([{ op: "create", kind: "template_variable", id, fields: { name: "old", value: "a", local: true } }]);
  for (const [edit, local] of [[{ value: "b" }, true], [{ local: true }, true], [{ local: false }, false]] as const) {
    assert.equal((await variables.update(OPERATOR, id, edit)).kind, "updated");
    assert.equal(variables.get(OPERATOR, id)!.local, local);
  }
  assert.equal((await variables.update(OPERATOR, id, { local: true })).kind, "invalid");
});
