import assert from "node:assert/strict";
import { systemClock } from "./clock.ts";

Deno.test("systemClock does not fire early for a delay above the timer limit", async () => {
  let hasRun = false;
  const cancel = systemClock.after(2 ** 31 * 1_000, () => hasRun = true); // Milliseconds given where seconds were expected.
  await new Promise<void>((resolve) => systemClock.after(20, resolve));
  cancel();
  assert.equal(hasRun, false);
});
