/** Runs a tier or a suite of tests. The tasks `test` and `test:*` call it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { setTimeout as delay } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { canStart, type Job, missingNeeds, type Outcome, planJobs, readOutcome } from "./jobs.ts";
import { assignTiers, findTestPaths, ROOT, TIERS } from "./suites.ts";

const USAGE = `Usage: deno task test|test:system|test:nightly|test:SUITE [WORD...] [--list] [FLAG...]
  WORD    runs only the files whose path contains one of the words, such as "browser" or "engines/ssh"
  --list  prints the files instead of running them
  FLAG    goes to "deno test", such as --filter TITLE`;

/** Turns a hanging job into a failure, so that the others still run. The virtual machine takes longest. */
const JOB_TIMEOUT_MS = { default: 20 * 60_000, system: 20 * 60_000, other: 120 * 60_000 };
/** How long to wait for a job's last output. A process that it left behind can keep the pipes open. */
const OUTPUT_TIMEOUT_MS = 2_000;
/** The lines of each job's error that are repeated at the end. */
const ERROR_LINES_MAX = 40;

const [selector, ...args] = Deno.args.filter((arg) => arg !== "--");
const flagIndex = [...args, "-"].findIndex((arg) => arg.startsWith("-"));
const [words, flags] = [args.slice(0, flagIndex), args.slice(flagIndex)];
const isTier = TIERS.some((tier) => tier === selector);
const files = assignTiers(findTestPaths()).filter(({ path, suite, tier }) =>
  (isTier ? tier : suite.name) === selector &&
  (words.length === 0 || words.some((word) => word === suite.name || path.includes(word.replace(/^\.\//, ""))))
);
const cores = Number(Deno.env.get("DENO_JOBS")) || navigator.hardwareConcurrency;
const logDirectory = join(Deno.env.get("KNOT_TEST_LOGS") ?? join(ROOT, "dist", "test-logs"), selector);

if (flags.includes("--help")) console.log(USAGE);
else if (files.length === 0) {
  console.error(`No test file of "${selector}" matches "${words.join(" ")}".\n${USAGE}`);
  Deno.exit(2);
} else if (flags.includes("--list")) console.log(files.map(({ path }) => path).join("\n"));
else Deno.exit(report(await runAll(planJobs(files, flags))));

/** Runs the jobs, as many at a time as possible, and prints each result and each suite's as soon as it is known. */
async function runAll(jobs: readonly Job[]): Promise<Map<Job, Outcome>> {
  rmSync(logDirectory, { recursive: true, force: true });
  if (jobs.length > 1) console.log(`Running ${jobs.length} jobs. Their output is in ${logDirectory}`);
  // Tests in a network namespace cannot download their dependencies.
  if (jobs.some(({ suite }) => suite.needs && missingNeeds(suite).length === 0)) {
    await new Deno.Command(Deno.execPath(), { args: ["install", "--quiet"], cwd: ROOT }).spawn().status;
  }
  const outcomes = new Map<Job, Outcome>(), running = new Map<Job, Promise<void>>(), pending = [...jobs];
  const run = async (job: Job) => {
    const startedMs = performance.now(), outcome = await runJob(job, { echoes: jobs.length === 1 });
    outcomes.set(job, outcome);
    running.delete(job);
    if (jobs.length === 1) return;
    console.log(`   ${describe(job.name, [outcome])} (${Math.round((performance.now() - startedMs) / 1_000)} s)`);
    const ofSuite = jobs.filter(({ suite }) => suite === job.suite).map((other) => outcomes.get(other));
    if (ofSuite.every((outcome) => outcome !== undefined)) console.log(`== ${describe(job.suite.name, ofSuite)}`);
  };
  while (outcomes.size < jobs.length) {
    const index = pending.findIndex((job) => canStart(job, [...running.keys()], { cores }));
    if (index < 0) await Promise.race(running.values());
    else running.set(pending[index], run(pending.splice(index, 1)[0]));
  }
  return outcomes;
}

async function runJob({ name, suite, command }: Job, { echoes }: { echoes: boolean }): Promise<Outcome> {
  const missing = missingNeeds(suite).join(", ");
  if (missing !== "") {
    const error = `The suite "${suite.name}" needs ${missing}. On Debian, .ci/run installs the programs`;
    return { passed: 0, failed: 1, skipped: 0, error };
  }
  const log = join(logDirectory, `${name}.log`);
  mkdirSync(dirname(log), { recursive: true });
  writeFileSync(log, "");
  const timeout = selector === "default" || selector === "system" ? JOB_TIMEOUT_MS[selector] : JOB_TIMEOUT_MS.other;
  const child = spawn(command[0], command.slice(1), { cwd: ROOT, stdio: ["ignore", "pipe", "pipe"], timeout });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
      appendFileSync(log, stripVTControlCharacters(text));
      if (echoes) process.stdout.write(text);
    });
  }
  await Promise.race([once(child, "close"), once(child, "exit").then(() => delay(OUTPUT_TIMEOUT_MS))]);
  if (child.killed) output += `\nThe job timed out after ${timeout / 60_000} minutes`;
  // Some tests that need only Deno apply to Linux or to root. For root on Linux, no test has a reason to be skipped.
  const allowsSkips = suite.needs === undefined && (Deno.build.os !== "linux" || Deno.uid() !== 0);
  return readOutcome(stripVTControlCharacters(output), { exitCode: child.exitCode, allowsSkips });
}

/** Repeats the errors, because viewers of long logs show only the end. Prints the totals and returns the exit code. */
function report(outcomes: ReadonlyMap<Job, Outcome>): number {
  const errors = [...Map.groupBy(outcomes, ([, { error }]) => error)].flatMap(([error, jobs]) => {
    const lines = error?.split("\n").slice(0, ERROR_LINES_MAX).map((line) => line.slice(0, 300));
    return lines ? [`FAILED ${jobs.map(([{ name }]) => name).join(", ")}\n${lines.join("\n")}\n`] : [];
  });
  const all = [...outcomes.values()];
  if (errors.length === 0 && all.every(({ passed }) => passed === 0)) errors.push("FAILED: no test ran\n");
  mkdirSync(logDirectory, { recursive: true });
  writeFileSync(join(logDirectory, "errors.txt"), errors.join("\n"));
  console.log(["", ...errors, totals(all)].join("\n"));
  return errors.length === 0 ? 0 : 1;
}

function describe(name: string, outcomes: readonly Outcome[]): string {
  return `${name.padEnd(32)} ${outcomes.some(({ failed }) => failed > 0) ? "FAILED" : "ok    "} ${totals(outcomes)}`;
}

function totals(outcomes: readonly Outcome[]): string {
  return (["passed", "failed", "skipped"] as const)
    .map((figure) => `${outcomes.reduce((sum, outcome) => sum + outcome[figure], 0)} ${figure}`).join(", ");
}
