import assert from "node:assert/strict";
import { ScreenModes } from "./screen_modes.ts";

Deno.test("a reset leaves the alternate screen only if a program is still on it", () => {
  const cases = [
    [["plain"], false],
    [["\x1b[?1049h"], true],
    [["text\x1b[?10", "49h", "more"], true],
    [["\x1b[?1;47;25h"], true],
    [["\x1b[?1049h", "\x1b[?1049l", "$ "], false],
  ] as const;
  for (const [chunks, leaves] of cases) {
    const modes = new ScreenModes();
    for (const chunk of chunks) modes.observe(new TextEncoder().encode(chunk));
    assert.equal(modes.reset().includes("\x1b[?1049l"), leaves, JSON.stringify(chunks));
  }
});
