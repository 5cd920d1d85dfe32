import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { ROOT, runProgram } from "../../tools/build/subprocess.ts";

Deno.test("the alert rules pass promtool and use only metrics that exist", async () => {
  const rules = `${ROOT}/deploy/prometheus-alerts.yml`;
  assert.match(await runProgram("promtool", ["check", "rules", rules]), /SUCCESS/);
  const source = globSync(`${ROOT}/src/**/*metrics.ts`).map((path) => Deno.readTextFileSync(path)).join();
  for (const metric of Deno.readTextFileSync(rules).match(/knot_\w+/g)!) {
    assert.ok(source.includes(`"${metric}"`), metric);
  }
});
