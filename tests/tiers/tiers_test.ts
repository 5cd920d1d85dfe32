import assert from "node:assert/strict";
import product from "../../deno.json" with { type: "json" };
import { tempDirectory } from "../fakes/temp_directory.ts";
import { canStart, planJobs, readOutcome } from "./jobs.ts";
import { assignTiers, findTestPaths, ROOT, SUITES } from "./suites.ts";

const files = assignTiers(findTestPaths());

Deno.test("every test file is in exactly one tier, and a file in no tier is an error", () => {
  assert.deepEqual(files.map(({ path }) => path).sort(), findTestPaths());
  assert.throws(() => assignTiers(["tests/new/new_test.ts"]), /No test tier runs tests\/new\/new_test.ts/);
});

Deno.test("the table names only files that exist, and each suite beyond the default tier has a task", () => {
  for (const { name, tier, nightly = [] } of SUITES) {
    const own = files.filter(({ suite }) => suite.name === name);
    assert.equal(own.filter((file) => file.tier !== tier).length, nightly.length, name);
    assert.ok(own.length > 0 && (tier === "default" || `test:${name}` in product.tasks), name);
  }
});

Deno.test("no browser runs beside a test that adds interfaces, and no engine beside failure detection", () => {
  const jobs = planJobs(files, []);
  const together = (...names: string[]) => {
    const [job, ...running] = names.map((name) => jobs.find((job) => job.name === name)!);
    return canStart(job, running, { cores: 2 });
  };
  assert.deepEqual([
    together("browser/web_ui", "engines/docker", "spaces/spaces"),
    together("browser/web_ui", "engines/docker", "spaces/spaces", "engines/podman"),
    together("browser/web_ui", "engines/links"),
    together("engines/docker", "faults/healing"),
  ], [true, false, false, false]);
});

Deno.test("a skipped test, a skipped step and a crash are failures", () => {
  const read = (output: string, exitCode = 0) => readOutcome(output, { exitCode, allowsSkips: false });
  assert.deepEqual(read("ok | 2 passed (3 steps) | 0 failed (1s)"), { passed: 2, failed: 0, skipped: 0 });
  assert.match(read("a ... ignored (0ms)\nok | 1 passed | 0 failed | 1 ignored (1s)").error!, /skipped.*\na /);
  assert.equal(read("ok | 1 passed | 0 failed | 0 ignored (1 step) (1s)").failed, 1);
  assert.deepEqual(read("Segmentation fault", 139), { passed: 0, failed: 1, skipped: 0, error: "Segmentation fault" });
});

Deno.test("a suite fails if Chromium is hidden", async () => {
  using logs = tempDirectory();
  const { code, stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "test:system", "browser"],
    cwd: ROOT,
    env: { KNOT_CHROMIUM: "/hidden", KNOT_TEST_LOGS: logs.path },
  }).output();
  assert.match(new TextDecoder().decode(stdout), /needs chromium.*\n0 passed, [1-9]\d* failed, 0 skipped\n$/s);
  assert.equal(code, 1);
});
