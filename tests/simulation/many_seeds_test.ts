import { runFilesSeed } from "./files/run_seed.ts";
import { runMovesSeed } from "./moves/run_seed.ts";
import { runSeed } from "./run_seed.ts";
import { runSpacesSeed } from "./spaces/run_seed.ts";
import { runSchedulerSeed } from "./spaces/scheduler_seed.ts";

const SEEDS = 100;

const runClusterSeed = (seed: number) => runSeed({ seed, minutes: 1 });

for (const run of [runClusterSeed, runSpacesSeed, runSchedulerSeed, runMovesSeed, runFilesSeed]) {
  Deno.test(`${run.name}() keeps its invariants for seeds 1 to ${SEEDS}`, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) await run(seed);
  });
}
