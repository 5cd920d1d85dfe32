/** Snapshots and their deletion, prunes, restores, moves, deletions and undeletes on real servers, with a fault during each. */
import { seededRandom } from "../../../src/base/mod.ts";
import { createMovableSpace } from "../../../tests/engines/move/space.ts";
import { takeSnapshot } from "../../../tests/support/engines/snapshots.ts";
import { timed } from "../../../tests/support/mod.ts";
import { stopRequest } from "../../stop_request.ts";
import { readRounds } from "../moves.ts";
import { createSibling, edit, startFilesFixture } from "./fixture.ts";
import { FAULTS, OPERATIONS, runRound } from "./rounds.ts";

const FILES = 100;

/** Returns the exit code, or undefined for invalid arguments. Throws at the first round that fails. */
export async function soakFiles(args: readonly string[]): Promise<number | undefined> {
  const options = readRounds(args);
  if (!options) return undefined;
  using stop = stopRequest();
  await using fixture = await startFilesFixture();
  const [api] = fixture.cluster.admins, random = seededRandom(options.seed);
  await createMovableSpace(api, { files: FILES });
  await createSibling(api);
  await edit(fixture);
  // The faults are spread over the duration of an undisturbed snapshot. The first one is slower and does not count.
  await takeSnapshot(api, "shop");
  const { elapsedMs } = await timed(() => takeSnapshot(api, "shop"));
  // The two counts share no factor, so 56 rounds combine each operation with each fault. The seed shifts the pairs.
  const operations = keysOf(OPERATIONS), faults = keysOf(FAULTS);
  for (let round = 1; round <= options.rounds; round++) {
    if (stop.signal.aborted) return 1;
    const operation = operations[(round - 1) % operations.length];
    const fault = faults.at((round + options.seed - 2) % faults.length)!;
    // An operation can only be cancelled before its commit point.
    const delayMs = random.below(Math.ceil(fault === "cancellation" ? elapsedMs / 5 : elapsedMs));
    console.log(`Round ${round}: ${operation}, with a ${fault} after ${delayMs} ms`);
    try {
      console.log(`  ${await runRound(fixture, { operation, fault, random, delayMs })}`);
    } catch (error) {
      fixture.cluster.report();
      throw error;
    }
  }
  console.log(`Passed: after each of ${options.rounds} rounds, all ${fixture.edits.length} edits so far could be read`);
  return 0;
}

function keysOf<T extends object>(table: T): (keyof T)[] {
  return Object.keys(table) as (keyof T)[];
}
