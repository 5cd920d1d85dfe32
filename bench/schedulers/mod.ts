/** The scheduler parts of `deno task bench spaces`. */
import { join } from "node:path";
import { benchIdleSpaces } from "./idle.ts";

const LAUNCHER = join(import.meta.dirname!, "../../tests/schedulers/launch/run.sh");

/** Each prints its figures and returns whether they meet the targets. The real schedulers need root. */
export const SCHEDULER_BENCHMARKS: Readonly<Record<string, () => Promise<boolean>>> = {
  "idle-scheduler": benchIdleSpaces,
  nomad: () => benchRealScheduler("nomad"),
  kubernetes: () => benchRealScheduler("kubernetes"),
};

async function benchRealScheduler(name: string): Promise<boolean> {
  const args = [name, Deno.execPath(), "run", "--allow-all", join(import.meta.dirname!, "real.ts")];
  return (await new Deno.Command(LAUNCHER, { args }).spawn().status).success;
}
