import assert from "node:assert/strict";
import fc from "fast-check";
import { RETENTION_MS } from "../../model/spaces/mod.ts";
import { type HolderFacts, type MoveFacts, planVolume, PROTECTIONS, type VolumeFacts } from "./plan.ts";

const DELETED: HolderFacts = { spaceId: "a", location: "deleted", deletedMs: RETENTION_MS, isDropped: false };
const MOVED: HolderFacts = { ...DELETED, location: "elsewhere", deletedMs: 0 };
const RETAINED: MoveFacts = { ...MOVED, stage: "retained", usedMs: RETENTION_MS };

function plan(facts: Partial<VolumeFacts>): string {
  const verdict = planVolume({ isUnaccounted: false, holders: [], isMounted: false, mayBeOutdated: false, ...facts });
  return Object.values(verdict).join(" ");
}

Deno.test("a volume expires a week after the last of its spaces was deleted", () => {
  assert.equal(plan({ holders: [DELETED] }), "delete space_deleted");
  assert.equal(plan({ holders: [DELETED, { ...DELETED, deletedMs: RETENTION_MS - 5 }] }), "expire space_deleted 5");
  assert.equal(plan({ holders: [DELETED, MOVED] }), "keep not_mounted");
  assert.equal(plan({ holders: [DELETED], isMounted: true }), "expire space_deleted 0");
  assert.equal(plan({ holders: [DELETED], mayBeOutdated: true }), "expire space_deleted 0");
});

Deno.test("a move's source expires only while a host confirms that it uses a copy", () => {
  assert.equal(plan({ holders: [MOVED], move: RETAINED }), "delete moved");
  assert.equal(plan({ holders: [MOVED], move: { ...RETAINED, usedMs: undefined } }), "keep awaiting_host");
  assert.equal(plan({ holders: [MOVED, { ...MOVED, spaceId: "b" }], move: RETAINED }), "keep not_mounted");
});

Deno.test("a target's copy is deleted early only if its move is known to be aborted", () => {
  const planAt = (stage: MoveFacts["stage"]) => plan({ move: { ...MOVED, stage, hasOriginal: true } });
  assert.deepEqual((["arriving", "aborted", "unconfirmed"] as const).map(planAt), [
    "in_use",
    "delete move_aborted",
    "keep move_unconfirmed",
  ]);
});

Deno.test("a partial copy without a known original only expires with a space that no recovery has replaced", () => {
  const partial: MoveFacts = { ...DELETED, stage: "aborted" };
  assert.equal(plan({ move: { ...partial, ...MOVED } }), "keep move_incomplete");
  assert.equal(plan({ move: { ...partial, deletedMs: RETENTION_MS - 5 } }), "expire move_incomplete 5");
  assert.equal(plan({ move: { ...partial, isRecovered: true } }), "keep move_incomplete");
  assert.equal(plan({ move: { ...partial, stage: "unconfirmed", isRecovered: true } }), "keep move_unconfirmed");
});

Deno.test("a discarded volume is deleted immediately, unless a space has it or an operation is using it", () => {
  assert.equal(plan({ isDiscarded: true, isUnaccounted: true }), "dispose discarded");
  for (const obstacle of [{ isBusy: true }, { isMounted: true }, { holders: [MOVED] }]) {
    assert.match(plan({ isDiscarded: true, ...obstacle }), /^(in_use|keep)/);
  }
  assert.equal(plan({}), "keep not_mounted");
});

Deno.test("a deleted prebuild's own volume is deleted immediately, unless something else needs it", () => {
  const prebuild = { ...DELETED, deletedMs: 0, isPrebuildVolume: true };
  assert.equal(plan({ holders: [prebuild] }), "dispose prebuild_deleted");
  const obstacles: Partial<VolumeFacts>[] = [
    { isBusy: true },
    { isMounted: true },
    { isUnaccounted: true },
    { holders: [prebuild, DELETED] },
    { holders: [{ ...prebuild, protection: "restored" }] },
    ...(["here", "elsewhere", "unknown"] as const).map((location) => ({ holders: [{ ...prebuild, location }] })),
  ];
  for (const obstacle of obstacles) assert.match(plan({ holders: [prebuild], ...obstacle }), /^(in_use|keep|expire)/);
});

Deno.test("no other fact makes a used, protected or unknown volume deletable", () => {
  const time = fc.constantFrom(0, RETENTION_MS - 1, RETENTION_MS);
  const space = {
    spaceId: fc.constantFrom("a", "b"),
    location: fc.constantFrom("here", "elsewhere", "deleted", "unknown"),
    deletedMs: time,
  };
  const stage = fc.constantFrom("arriving", "aborted", "unconfirmed", "retained");
  const move = fc.option(fc.record({ ...space, stage, usedMs: time }), { nil: undefined });
  const obstacle = fc.constantFrom<HolderFacts>(
    { ...DELETED, location: "here" },
    { ...DELETED, location: "unknown" },
    ...PROTECTIONS.flatMap((protection) => [{ ...DELETED, protection }, { ...MOVED, protection }]),
  );
  const others = fc.array(fc.record({ ...space, isDropped: fc.boolean() }), { maxLength: 2 });
  fc.assert(fc.property(obstacle, others, move, (obstacle, others, move) => {
    assert.match(plan({ holders: [...others, obstacle], move }), /^(in_use|keep)/);
    assert.equal(plan({ holders: others, move, isUnaccounted: true }), "in_use");
  }));
});
