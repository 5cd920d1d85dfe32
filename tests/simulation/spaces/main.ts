import { parseArgs } from "node:util";
import { runSpacesSeed } from "./run_seed.ts";
import { runSchedulerSeed } from "./scheduler_seed.ts";

/** Seeds between two progress messages. */
const PROGRESS_SEEDS = 100;

/** Runs seeds until one fails. Returns the exit code, or undefined for invalid arguments. */
export async function simulateSpaces(
  args: string[],
  scenarios: readonly ((seed: number) => Promise<unknown>)[] = [runSpacesSeed, runSchedulerSeed],
): Promise<number | undefined> {
  const options = { seeds: { type: "string", default: "1000" }, seed: { type: "string", default: "1" } } as const;
  let values;
  try {
    ({ values } = parseArgs({ args, options }));
  } catch {
    return undefined;
  }
  const [seeds, first] = [Number(values.seeds), Number(values.seed)];
  if (!Number.isInteger(seeds) || !Number.isInteger(first) || seeds < 1) return undefined;
  const startedMs = performance.now();
  for (let seed = first; seed < first + seeds; seed++) {
    try {
      for (const run of scenarios) await run(seed);
    } catch (error) {
      console.error(error instanceof Error ? error.message : error);
      return 1;
    }
    const count = seed - first + 1;
    if (count % PROGRESS_SEEDS === 0) console.log(`${count} seeds`);
  }
  console.log(
    `seeds ${first} to ${first + seeds - 1} passed in ${Math.round((performance.now() - startedMs) / 1_000)} s`,
  );
  return 0;
}
