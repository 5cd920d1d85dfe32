import assert from "node:assert/strict";
import { runChaos } from "../support/chaos/mod.ts";

const ROUNDS = 4;
/** Minimum acknowledged writes for a meaningful run. */
const ACKNOWLEDGED_MIN = 100;

Deno.test("crashes, stops, partitions and rollbacks lose no acknowledged write", async () => {
  // Each run uses different faults. A failure reports the seed.
  const seed = Math.floor(Math.random() * 1_000_000);
  const { writes: history, findings, agreedAfterMs } = await runChaos({ rounds: ROUNDS, seed });
  assert.deepEqual(findings, [], `deno task soak chaos --rounds ${ROUNDS} --seed ${seed}`);
  const acknowledged = history.count("acknowledged");
  assert.ok(acknowledged >= ACKNOWLEDGED_MIN, `only ${acknowledged} writes were acknowledged`);
  console.log(
    `${acknowledged} acknowledged writes reached all servers ${agreedAfterMs} ms after the last fault ended`,
  );
});
