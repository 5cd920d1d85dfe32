/** Turns test files into `deno test` processes, decides which may run together, and reads their results. */
import { existsSync, readFileSync } from "node:fs";
import { basename, delimiter, dirname, join } from "node:path";
import { CHROMIUM } from "../support/browser/chromium.ts";
import { ROOT, shardedPaths, type Suite, type TestFile } from "./suites.ts";

/** The default tier must work without FFI and imports from the network. */
const DEFAULT_PERMISSIONS = ["net", "read", "write", "env", "run", "sys"].map((name) => `--allow-${name}`);
const SCHEDULERS = ["kubernetes", "nomad"];

/** One `deno test` process. */
export interface Job {
  /** Unique, and usable as a relative path. */
  readonly name: string;
  readonly suite: Pick<Suite, "name" | "needs" | "isTimingSensitive">;
  readonly command: readonly string[];
  readonly usesBrowser?: boolean;
  /** The tests add network interfaces to this machine, which makes every Chromium on it abort its requests. */
  readonly addsInterfaces?: boolean;
}

/**
 * Plans one job for all files of the default tier, one for each scheduler, and one for each other file.
 *
 * @param flags further arguments of `deno test`
 */
export function planJobs(files: readonly TestFile[], flags: readonly string[]): Job[] {
  const denoTest = [Deno.execPath(), "test", "--no-check", "--no-prompt", ...flags];
  const groups = Map.groupBy(files, ({ path, suite, tier }) => {
    if (tier === "default") return "default";
    return suite.name === "schedulers" ? suite.name : `${suite.name}/${basename(path).replace(/_test\.\w+$/, "")}`;
  });
  const jobs = [...groups].flatMap(([name, group]): Job[] => {
    const [{ suite }] = group, paths = group.map(({ path }) => path);
    if (name === "default") {
      return [{
        name,
        suite: { name },
        command: [...denoTest, "--parallel", ...DEFAULT_PERMISSIONS, ...sharded(paths)],
      }];
    }
    if (name === "schedulers") {
      return SCHEDULERS.flatMap((scheduler) => {
        const own = paths.filter((path) => [suite.name, scheduler].includes(basename(dirname(path))));
        const command = ["tests/schedulers/launch/run.sh", scheduler, ...denoTest, "--allow-all", ...own];
        return own.length === 0 ? [] : [{ name: `${name}/${scheduler}`, suite, command }];
      });
    }
    const imports = importsOf(paths);
    return [{
      name,
      suite,
      command: [...denoTest, "--allow-all", ...paths],
      usesBrowser: imports.has("tests/support/browser/chromium.ts"),
      addsInterfaces: imports.has("tests/support/netns/lab.ts"),
    }];
  });
  // A job that adds interfaces starts early, because it could otherwise wait for browsers until the very end.
  const rank = ({ suite, addsInterfaces }: Job) => suite.isTimingSensitive ? 0 : addsInterfaces ? 1 : 2;
  return jobs.sort((a, b) => rank(a) - rank(b));
}

/** Replaces the sharded files with their shards, unless only some of them are selected. */
function sharded(paths: readonly string[]): string[] {
  const inShards = new Set(shardedPaths()), selected = new Set(paths);
  return inShards.isSubsetOf(selected) ? ["tests/unit", ...selected.difference(inShards)] : [...paths];
}

/** Returns the paths and everything in `tests/` that they import, directly or not. */
function importsOf(paths: readonly string[]): Set<string> {
  const found = new Set(paths);
  for (const path of found) {
    for (const [, specifier] of readFileSync(join(ROOT, path), "utf8").matchAll(/ from "(\.[^"]*\.tsx?)"/g)) {
      const imported = join(dirname(path), specifier);
      if (imported.startsWith("tests/")) found.add(imported);
    }
  }
  return found;
}

/** Checks whether a job may start beside the running ones. */
export function canStart(job: Job, running: readonly Job[], { cores }: { cores: number }): boolean {
  const { isTimingSensitive } = job.suite;
  // Most tests often wait for an engine or a timer, so one more job than cores keeps the machine busy.
  return running.length < (isTimingSensitive ? cores : cores + 1) &&
    running.every((other) =>
      other.suite.isTimingSensitive === isTimingSensitive &&
      !(job.usesBrowser && other.addsInterfaces) && !(job.addsInterfaces && other.usesBrowser)
    );
}

/** Lists what a suite needs and this machine lacks. */
export function missingNeeds({ needs = [] }: Pick<Suite, "needs">): string[] {
  const directories = (Deno.env.get("PATH") ?? "").split(delimiter);
  return [...new Set(needs)].filter((need) => {
    if (need === "root") return Deno.uid() !== 0;
    return need === "chromium" ? !existsSync(CHROMIUM) : !directories.some((path) => existsSync(join(path, need)));
  });
}

/** The result of a job. It has failed if it has an `error`. */
export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  readonly error?: string;
}

/** Reads the output of `deno test`, without colors. A skipped test or step is an error unless `allowsSkips`. */
export function readOutcome(
  output: string,
  { exitCode, allowsSkips }: { exitCode: number | null; allowsSkips: boolean },
): Outcome {
  // For example "ok | 12 passed (3 steps) | 0 failed | 1 ignored (2 steps) (2s)".
  const summary = output.match(/^(ok|FAILED) \| \d+ passed.*/gm)?.at(-1) ?? "";
  const count = (pattern: RegExp) => Number(pattern.exec(summary)?.[1] ?? 0);
  const counts = {
    passed: count(/(\d+) passed/),
    failed: count(/(\d+) failed/),
    skipped: count(/(\d+) ignored/) + count(/ignored \((\d+) steps?\)/),
  };
  const failure = (error: string) => ({ ...counts, failed: Math.max(1, counts.failed), error });
  if (exitCode !== 0 || summary === "") {
    const errors = /^ ERRORS $(.*)^ FAILURES $/ms.exec(output)?.[1] ?? output.split("\n").slice(-20).join("\n");
    return failure(errors.split("\n").filter((line) => line.trim() !== "" && !line.includes("(ext:")).join("\n"));
  }
  if (counts.skipped === 0 || allowsSkips) return counts;
  return failure(`These tests were skipped unexpectedly:\n${output.match(/^.* ignored \(\d+\S*s\)$/gm)?.join("\n")}`);
}
