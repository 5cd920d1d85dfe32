/**
 * Real servers that are killed, stopped, cut off and rolled back while clients write: no acknowledged write may be lost, and
 * nothing deleted may come back. Prints what happened and a verdict.
 */
import { parseArgs } from "node:util";
import { type ChaosReport, runChaos } from "../../tests/support/chaos/mod.ts";
import { namespacesUnavailableReason } from "../../tests/support/netns/mod.ts";
import { stopRequest } from "../stop_request.ts";

const ROUNDS_MAX = 100_000;
/** Maximum violations printed. Further ones are only counted. */
const FINDINGS_SHOWN_MAX = 50;

/** Returns 0 if the run passed, 1 if not, or undefined for invalid arguments. */
export async function soakChaos(args: readonly string[]): Promise<number | undefined> {
  const options = readOptions(args);
  if (options === undefined) return undefined;
  const skipReason = await namespacesUnavailableReason();
  if (skipReason !== undefined) {
    console.error(`Cannot soak in chaos: it ${skipReason}`);
    return 1;
  }
  using stop = stopRequest();
  console.log(`5 servers, 4 clients, ${options.rounds} rounds, seed ${options.seed}`);
  const started = performance.now();
  const tell = (line: string) => console.log(`  ${Math.round((performance.now() - started) / 1_000)} s: ${line}`);
  try {
    return verdict(await runChaos({ ...options, onProgress: tell, signal: stop.signal }));
  } catch (error) {
    if (stop.signal.aborted) {
      console.error("Stopped on request, without a verdict");
      return 1;
    }
    console.error(`failed: ${error instanceof Error ? error.message : error}`);
    return 1;
  }
}

function readOptions(args: readonly string[]): { rounds: number; seed: number } | undefined {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: { rounds: { type: "string", default: "100" }, seed: { type: "string", default: "1" } },
    });
    const [rounds, seed] = [values.rounds, values.seed].map(Number);
    if (!Number.isInteger(rounds) || rounds < 3 || rounds > ROUNDS_MAX) return undefined;
    return Number.isInteger(seed) && seed >= 0 ? { rounds, seed } : undefined;
  } catch {
    return undefined; // An option that does not exist.
  }
}

function verdict({ writes: book, faults, agreedAfterMs, groups, findings }: ChaosReport): number {
  console.log(`           acknowledged  rejected      unknown`);
  for (const [what, { acknowledged, rejected, unknown }] of Object.entries(book.tally)) {
    const [first, second, third] = [acknowledged, rejected, unknown].map(String);
    console.log(`  ${what.padEnd(8)} ${first.padStart(12)} ${second.padStart(9)} ${third.padStart(12)}`);
  }
  console.log(`  faults: ${[...faults].map(([kind, count]) => `${kind} ${count}`).join(", ")}`);
  console.log(`  all five servers showed the same ${groups} groups, ${agreedAfterMs} ms after the last fault ended`);
  for (const finding of findings.slice(0, FINDINGS_SHOWN_MAX)) console.log(`  ✗ ${finding}`);
  const passed = findings.length === 0;
  const acknowledged = book.count("acknowledged");
  console.log(
    passed
      ? `passed: ${acknowledged} acknowledged writes, every one on every server; nothing deleted came back`
      : `failed: ${findings.length} findings, ${acknowledged} acknowledged writes`,
  );
  return passed ? 0 : 1;
}
