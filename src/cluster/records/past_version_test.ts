import assert from "node:assert/strict";
import { KINDS } from "../../model/resources/mod.ts";
import { WRITTEN_LIMITS } from "./limits.ts";
import {
  applyWrite,
  findLostEdit,
  mergeRecords,
  type RecordState,
  replacedVersion,
  unpackRecord,
  type Value,
  versionId,
  viewRecord,
  type Write,
} from "./mod.ts";

const NOW = { wallMs: 1_000 };

/** Applies a write on the server `node` at `ms`. Without an editor, the write is like one of knot 0.4. */
function write(state: RecordState | undefined, node: string, ms: number, change: Partial<Write>): RecordState {
  const whole = { op: "update", kind: state?.kind, id: "r1", editor: node, ...change } as Write;
  const result = applyWrite(state, whole, { nodeId: node.repeat(32), wallMs: ms });
  assert.ok(result.kind === "applied");
  return result.state;
}

const created = (kind: string, fields: Record<string, Value>) =>
  write(undefined, "a", 1, { op: "create", kind, fields });
const base = created("template", { name: "debian", job: "first", description: "" });
const job = (state: RecordState, node: string, ms: number, more: Partial<Write> = {}) =>
  write(state, node, ms, { fields: { job: `${node} at ${ms}` }, ...more } as Partial<Write>);
const lostFields = (version: RecordState, other: RecordState) =>
  Object.keys(findLostEdit(version, mergeRecords(version, other))?.fields ?? {});

Deno.test("of two concurrent edits of a field, only the earlier one is lost", () => {
  const bob = write(base, "b", 2, { fields: { job: "bob", description: "kept" } }), ann = job(base, "a", 3);
  assert.deepEqual([lostFields(bob, ann), lostFields(ann, bob), lostFields(base, ann)], [["job"], [], []]);
});

Deno.test("a version that the winner built on is never lost, however many edits followed", () => {
  const chain = [base];
  for (let ms = 2; ms < 20; ms++) chain.push(job(chain.at(-1)!, ms % 2 ? "a" : "b", ms));
  assert.deepEqual(chain.flatMap((version) => lostFields(version, chain.at(-1)!)), []);
});

Deno.test("a lost edit is noticed after up to eight edits on the winning side", () => {
  let winner = base;
  const found = Array.from({ length: 9 }, (_, i) => lostFields(job(base, "b", 2), winner = job(winner, "a", 3 + i)));
  assert.deepEqual(found, [...Array(8).fill(["job"]), []]);
});

Deno.test("nothing is lost to a winner from 0.4 or to an equal value, but a loser from 0.4 is noticed", () => {
  const edited = job(base, "a", 2), old = { editor: undefined };
  assert.deepEqual(lostFields(job(edited, "b", 3), job(edited, "c", 4, old)), []);
  assert.deepEqual(lostFields(job(edited, "c", 3, old), job(edited, "b", 4)), ["job"]);
  const same = { fields: { job: "same" } };
  assert.deepEqual(lostFields(write(base, "b", 2, same), write(base, "a", 3, same)), []);
});

Deno.test("concurrent first writes of a field are noticed", () => {
  const icon = (node: string, ms: number) => write(base, node, ms, { fields: { icon_url: node } });
  assert.deepEqual(lostFields(icon("b", 2), icon("a", 3)), ["icon_url"]);
});

Deno.test("a role loses a grant in a merge, but not a removal", () => {
  const role = created("role", { name: "ops", permissions: [1, 2] });
  const set = (node: string, ms: number, permissions: number[]) => write(role, node, ms, { fields: { permissions } });
  assert.deepEqual(lostFields(set("b", 2, [1, 2, 3]), set("a", 3, [1, 2, 4])), ["permissions"]);
  assert.deepEqual(lostFields(set("b", 2, [1]), set("a", 3, [1, 2, 4])), []);
});

Deno.test("a repair makes no version, keeps the version ID, and neither hides nor causes a lost edit", () => {
  const repair = (state: RecordState) =>
    write(state, "c", 9, { op: "repair", fields: { job: "repaired" }, version: "" });
  const ann = job(base, "a", 3);
  for (const version of [base, ann]) {
    assert.equal(replacedVersion(version, repair(version), NOW), undefined);
    assert.equal(versionId(repair(version)), versionId(version));
    assert.deepEqual(lostFields(repair(version), job(ann, "b", 4)), []);
  }
  assert.deepEqual(lostFields(job(base, "b", 2), repair(ann)), ["job"]);
});

Deno.test("the plaintext of a variable that is being protected is not kept", () => {
  const plain = created("template_variable", { name: "token", value: "hunter2", protected: false });
  const sealed = write(plain, "a", 2, { fields: { value: "", protected: true, protected_value: "sealed:1:x" } });
  const { value, version, packed } = replacedVersion(plain, sealed, NOW)!;
  assert.deepEqual([value, version, viewRecord(unpackRecord(packed), "").fields.value], [
    "purged",
    versionId(plain),
    "",
  ]);
});

Deno.test("a template with a trail for every field stays within the field limit of 0.4", () => {
  const bookkeeping = 8;
  assert.ok(2 * Object.keys(KINDS.templates.fields).length + bookkeeping <= WRITTEN_LIMITS.fields);
});
