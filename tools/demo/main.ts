/**
 * Starts a real cluster on loopback, with sample data and, if a container engine is available, a running space. Removes
 * everything it created when it stops. See `deno task demo --help`.
 */
import { CONTENT_PATHS, fill } from "./content.ts";
import { findEngine } from "./engine.ts";
import { describeFailure } from "./failure.ts";
import { Launchers } from "./launchers.ts";
import { checkPrerequisites } from "./preflight.ts";
import { type DemoOptions, readOptions, USAGE } from "./options.ts";
import { startDemoSpace } from "./space.ts";
import { Steps } from "./steps.ts";
import { printSummary, writeWrapper } from "./summary.ts";
import { ADMIN, type ApiClient, Cluster, ProgressWatch } from "../local_cluster/mod.ts";

/** The demo gives up after this long without progress. */
const STALLED_AFTER_MS = 60_000;

const LAUNCHER_POLL_MS = 1_000;

if (import.meta.main) Deno.exit(await main(Deno.args));

async function main(args: string[]): Promise<number> {
  if (args.includes("--help")) {
    console.log(USAGE);
    return 0;
  }
  const options = readOptions(args);
  if (typeof options === "string") {
    console.error(`demo: ${options}\n\n${USAGE}`);
    return 2;
  }
  const stop = await stopRequested();
  const problem = await checkPrerequisites(options);
  if (problem !== undefined) {
    console.error(`demo: ${problem}`);
    return 1;
  }
  return await demo(options, stop);
}

async function demo(options: DemoOptions, stop: AbortSignal): Promise<number> {
  const steps = new Steps();
  let failure: string | undefined;
  const onFailure = (cluster: Cluster, error: unknown) => failure = describeFailure(cluster, error);
  try {
    await using engine = await findEngine();
    await using cluster = await Cluster.start({
      ...options,
      engine,
      admin: { ...ADMIN, password: randomPassword() },
      signal: stop,
      progress: new ProgressWatch({ stalledAfterMs: STALLED_AFTER_MS, onWait: steps.wait }),
      onStep: steps.report,
      onFailure,
    });
    const admin = await cluster.withAllRunning(() => fillEverywhere(cluster, steps), stop).catch((error) => {
      onFailure(cluster, error);
      throw error;
    });
    if (engine !== undefined) steps.report(`starting a space on ${engine.name}`);
    const space = await cluster.withAllRunning(() => startDemoSpace(cluster, admin, { ...options, engine }), stop);
    await writeWrapper(cluster, admin, options);
    steps.report("ready");
    printSummary(cluster, options, space);
    await show(cluster, options, stop);
    return 0;
  } catch (error) {
    // An interrupted start is not an error worth reporting.
    if (!stop.aborted) console.error(`\ndemo: ${failure ?? (error as Error).message}`);
    return 1;
  }
}

/** Keeps the cluster running until the demo is stopped. */
async function show(cluster: Cluster, { check }: DemoOptions, stop: AbortSignal): Promise<void> {
  if (check) return console.log("\nEvery server has the sample data. Stopping …");
  console.log("\nCtrl-C stops the servers and removes everything the demo created.");
  reportDeaths(cluster, stop);
  await new Promise((resolve) => stop.aborted ? resolve(undefined) : stop.addEventListener("abort", resolve));
  console.log("\nStopping …");
}

/** Creates the sample data, waits for it to replicate, and returns the admin's client for the first server. */
async function fillEverywhere(cluster: Cluster, steps: Steps): Promise<ApiClient> {
  steps.report("creating sample users and templates");
  const admins = await cluster.signIn();
  await fill(admins, cluster.admin.password);
  await cluster.each((_, index) => holdsContent(cluster, admins[index]), {
    done: "has the sample data",
    onStep: steps.report,
  });
  return admins[0];
}

async function holdsContent(cluster: Cluster, admin: ApiClient): Promise<void> {
  await cluster.until(`${admin.url} has the sample data`, async () => {
    for (const path of CONTENT_PATHS) await admin.get(path);
    return true;
  });
}

/** Reports each server that exits. The others keep running. */
function reportDeaths(cluster: Cluster, stop: AbortSignal): void {
  for (const server of cluster.servers) {
    server.process.finished.then(({ code, signal }) => {
      if (stop.aborted) return; // Ctrl-C in a terminal reaches the servers as well.
      console.log(
        `\nServer ${server.settings.zone} (${server.url}) exited ${signal ? `on ${signal}` : `with code ${code}`}.`,
      );
      console.log(server.process.lines.slice(-5).map((line) => `  ${line}`).join("\n"));
    });
  }
}

/** Returns a signal that aborts on a termination signal, or when the command that launched the demo exits. */
async function stopRequested(): Promise<AbortSignal> {
  const stop = new AbortController();
  const signals = Deno.build.os === "windows" ? ["SIGINT"] as const : ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  for (const signal of signals) Deno.addSignalListener(signal, () => stop.abort());
  const launchers = await Launchers.find();
  const timer = setInterval(async () => await launchers.anyGone() && stop.abort(), LAUNCHER_POLL_MS);
  Deno.unrefTimer(timer);
  return stop.signal;
}

function randomPassword(): string {
  const letters = "abcdefghjkmnpqrstuvwxyz23456789";
  return Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => letters[byte % letters.length]).join("");
}
