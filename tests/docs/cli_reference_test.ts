import assert from "node:assert/strict";
import { renderReference } from "../../tools/cli_reference.ts";
import { readText } from "./markdown.ts";

Deno.test("the CLI reference matches the help", async () => {
  const isCurrent = readText("docs/cli-reference.md") === await renderReference();
  assert(isCurrent, 'docs/cli-reference.md is stale: run "deno task docs:cli"');
});
