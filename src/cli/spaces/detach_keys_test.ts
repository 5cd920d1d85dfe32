import assert from "node:assert/strict";
import { DetachKeys } from "./detach_keys.ts";

Deno.test("only ~. typed at the start of a line detaches", () => {
  const cases = [
    [[..."ls\r~."], "ls\r", true],
    [["exit\r", "\x1b[9;5R", "~."], "exit\r\x1b[9;5R", true],
    [[..."cd ~.\r"], "cd ~.\r", false],
    [[..."~/bin/x\r~\r"], "~/bin/x\r~\r", false],
    [[..."~~."], "~.", false],
    [["~", "/pasted\r~~~\r~.\r"], "~/pasted\r~~~\r~.\r", false],
  ] as const;
  for (const [chunks, input, isDetach] of cases) {
    const keys = new DetachKeys(), results = chunks.map((chunk) => keys.filter(chunk));
    assert.deepEqual([results.map(({ input }) => input).join(""), results.at(-1)!.isDetach], [input, isDetach]);
  }
});
