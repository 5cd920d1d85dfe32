import { globSync } from "node:fs";
import { LATENCY_TARGETS } from "./latency_targets.ts";

/**
 * Runs the tests that call `recordTiming()`, one at a time, and compares the worst samples with their targets.
 *
 * @param paths limits the run to test files with one of these path prefixes
 * @returns the exit code: 1 if a test failed or a target was missed, 2 if no test matches
 */
export async function benchLatency(paths: readonly string[]): Promise<number> {
  const tests = globSync("{src,tests}/**/*_test.ts")
    .filter((file) => paths.length === 0 || paths.some((path) => file.startsWith(path)))
    .filter((file) => Deno.readTextFileSync(file).includes("recordTiming("));
  if (tests.length === 0) {
    console.error(`No test under ${paths.join(", ")} records a timing`);
    return 2;
  }
  const file = await Deno.makeTempFile({ prefix: "knot-timings-" });
  try {
    const args = ["test", "--allow-all", "--no-check", "--reporter=dot", ...tests];
    const { success } = await new Deno.Command(Deno.execPath(), { args, env: { KNOT_TIMINGS_FILE: file } })
      .spawn().status;
    const samples: { name: string; value: number }[] = (await Deno.readTextFile(file)).split("\n").filter(Boolean)
      .map((line) => JSON.parse(line));
    const rows = Object.entries(LATENCY_TARGETS).flatMap(([name, target]) => {
      const values = samples.filter((sample) => sample.name === name).map(({ value }) => value);
      if (values.length === 0) return paths.length > 0 ? [] : [{ name, worst: NaN, target, met: false }];
      const worst = Math.max(...values);
      return [{ name, worst: Number(worst.toFixed(1)), target, met: worst <= target }];
    });
    console.table(rows);
    return success && rows.every(({ met }) => met) ? 0 : 1;
  } finally {
    await Deno.remove(file);
  }
}
