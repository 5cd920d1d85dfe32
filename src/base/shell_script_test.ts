import assert from "node:assert/strict";
import { shellScript } from "./shell_script.ts";

Deno.test("shellScript() drops comment lines, and fills in constants verbatim", () => {
  const text = '#!/bin/sh\n# Usage\n\nif true; then\n  # Why\n  echo "${__A__}" "${1#x}" $#\nfi\n';
  assert.equal(shellScript(text, { A: "$&" }), 'if true; then\n  echo "$&" "${1#x}" $#\nfi');
  assert.throws(() => shellScript(text), /needs the constant A/);
});
