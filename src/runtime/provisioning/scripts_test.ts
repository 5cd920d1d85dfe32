import assert from "node:assert/strict";
import { runShell } from "../../../tests/support/run_shell.ts";
import { INSTALL_GIT_FILES } from "./scripts.ts";

Deno.test("the script for the Git files prints their directory only if it has written all of them", async () => {
  const base = await Deno.makeTempDir();
  const install = (preparation: string) =>
    runShell(
      `cd "$1"; ${preparation}; echo | HOME=$1 KNOT_RUNTIME_BASE=$1 sh -c "$2" sh id ""`,
      base,
      INSTALL_GIT_FILES,
    );
  try {
    assert.equal(await install("true"), `${base}/.knot-id`);
    await assert.rejects(install("rm .knot-id/key; mkdir .knot-id/key"), /key: Is a directory/);
  } finally {
    await Deno.remove(base, { recursive: true });
  }
});
