import assert from "node:assert/strict";
import { runIn } from "../../run_fixture.ts";

Deno.test("Ctrl-C at the token prompt cancels the join", async () => {
  const io = { stdinIsTerminal: true, readSecret: () => Promise.resolve(undefined) };
  const { code, stderr } = await runIn({ io }, "cluster", "join");
  assert.deepEqual([code, stderr], [1, "knot: Cancelled: nothing was changed\n"]);
});
