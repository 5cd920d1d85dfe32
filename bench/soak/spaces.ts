/** Spaces on real container engines, whose server, engine and containers are killed at any moment. */
import { parseArgs } from "node:util";
import { runSpaceFaults } from "../../tests/spaces/space_faults.ts";
import { stopRequest } from "../stop_request.ts";

const ROUNDS_MAX = 100_000;

/** Runs the soak test. Returns the exit code, or undefined for invalid arguments. */
export async function soakSpaces(args: readonly string[]): Promise<number | undefined> {
  const options = readOptions(args);
  if (options === undefined) return undefined;
  using stop = stopRequest();
  const started = performance.now();
  const report = (line: string) => console.log(`  ${Math.round((performance.now() - started) / 1_000)} s: ${line}`);
  try {
    await runSpaceFaults({ ...options, report, signal: stop.signal });
    if (stop.signal.aborted) throw new Error("interrupted before completion");
    console.log(`passed: ${options.rounds} rounds on ${options.engine}, each of which converged`);
    return 0;
  } catch (error) {
    console.error(`failed: ${error instanceof Error ? error.message : error}`);
    return 1;
  }
}

function readOptions(args: readonly string[]) {
  const text = { type: "string" } as const;
  try {
    const { values } = parseArgs({ args: [...args], options: { rounds: text, seed: text, engine: text } });
    const { rounds = "200", seed = "1", engine = "docker" } = values;
    const [count, first] = [Number(rounds), Number(seed)];
    if (!Number.isInteger(count) || count < 1 || count > ROUNDS_MAX || !Number.isInteger(first)) return undefined;
    return engine === "docker" || engine === "podman" ? { rounds: count, seed: first, engine } as const : undefined;
  } catch {
    return undefined; // Unknown option.
  }
}
