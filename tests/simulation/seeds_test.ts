import assert from "node:assert/strict";
import { PINNED_SEEDS } from "./pinned_seeds.ts";
import { runSeed } from "./run_seed.ts";

/** Enough to meet each kind of fault. The nightly tier runs more. */
const SEEDS = 10;

for (let seed = 1; seed <= SEEDS; seed++) {
  Deno.test(`simulated cluster: seed ${seed} keeps its invariants under faults and converges`, async () => {
    assert((await runSeed({ seed, minutes: 1 })).acknowledged > 0);
  });
}

for (const { seed, nodes, latecomers, found } of PINNED_SEEDS) {
  Deno.test(`simulated cluster: seed ${seed} does not regress: ${found}`, async () => {
    await runSeed({ seed, nodes, latecomers });
  });
}
