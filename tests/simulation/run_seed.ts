import { type Random, shuffled } from "../../src/base/mod.ts";
import { isWithinLifetime } from "../../src/model/accounts/sign_in/session_store.ts";
import { checkAgreement, disagreement } from "./agreement.ts";
import { allEqual } from "./checks.ts";
import { DiskWatch } from "./disk_watch.ts";
import { Faults } from "./faults.ts";
import { Latecomers } from "./latecomers.ts";
import { Ledger } from "./ledger.ts";
import { LimitsWatch } from "./limits_watch.ts";
import { watchLine } from "./log_watch.ts";
import { MembershipWatch, PERFECT_MS_MIN } from "./membership_watch.ts";
import { checkCrashDetection, checkGracefulStop } from "./departures.ts";
import { drawScenario, type Scenario } from "./scenario.ts";
import { Simulation } from "./simulation.ts";
import type { TraceLevel } from "./simulation_log.ts";
import { Verdict } from "./verdict.ts";
import { HEALTHY_LINK } from "./network_conditions.ts";
import { Workload } from "./workload.ts";

/** Options of {@link runSeed}. */
export interface RunOptions {
  readonly seed: number;
  /** Servers; drawn from the seed unless given. */
  readonly nodes?: number;
  /** Servers that join while there are faults; drawn from the seed unless given. */
  readonly latecomers?: number;
  /** False disables the workload, to test membership alone. */
  readonly writes?: boolean;
  /** Length of the fault phase in virtual minutes. Defaults to 2. */
  readonly minutes?: number;
  /** Minimum level of the trace. */
  readonly level?: TraceLevel;
  /** Gets each line of the trace as it is written. */
  readonly print?: (line: string) => void;
}

/** Statistics of a successful run. */
export interface RunReport {
  readonly scenario: Scenario;
  /** Servers times virtual seconds. */
  readonly nodeSeconds: number;
  readonly acknowledged: number;
  readonly rejected: number;
  readonly faults: number;
  readonly deaths: number;
  readonly suspicions: number;
  /** Virtual time from the end of the last fault until convergence. */
  readonly healedAfterMs: number;
  /** Average send rate per server after convergence. */
  readonly idleBytesPerSecond: number;
}

/** A run that failed a checker or an assertion. */
export class SimulationFailure extends Error {
  override readonly name = "SimulationFailure";

  constructor(readonly options: RunOptions, readonly failures: readonly string[], readonly trace: string) {
    super(
      `Seed ${options.seed} failed:\n${failures.map((failure) => `  ${failure}`).join("\n")}\n` +
        `To reproduce: ${replayCommand(options)}`,
    );
  }
}

/** Returns the command that replays a seed with tracing. */
export function replayCommand({ seed, nodes, latecomers, minutes, writes = true }: RunOptions): string {
  const flags = [["nodes", nodes], ["latecomers", latecomers], ["minutes", minutes]]
    .filter(([, value]) => value !== undefined).map(([name, value]) => `--${name} ${value}`);
  if (!writes) flags.push("--no-writes");
  return ["deno task simulate --seeds 1", `--seed ${seed}`, ...flags, "--trace info"].join(" ");
}

/**
 * Time limit for convergence after all faults end. A stalled connection takes a minute to time out, followed by a dial
 * and a round of probes.
 */
const AGREEMENT_MS_MAX = 90_000;
/** Time limit for detecting a crash, with up to ten servers and healthy links. */
const DEATH_MS_MAX = 12_000;
/** The limit after segment loss has inflated round-trip estimates. It adds the longest probe deadline. */
const SLOW_DEATH_MS_MAX = DEATH_MS_MAX + 12_000;
/** Polling interval for convergence. */
const AGREEMENT_POLL_MS = 250;
/** Time for which convergence must hold. Idle traffic is measured over its second half. */
const QUIET_MS = 20_000;
/** Maximum send rate per server in a converged cluster. */
const IDLE_BYTES_PER_SECOND_MAX = 1_500;
/** Interval between checks of resource limits. */
const LIMITS_POLL_MS = 5_000;

/**
 * Runs one deterministic simulation, modeled on TigerBeetle's VOPR. It first injects faults while clients write to all
 * servers, and checks safety. It then ends all faults and checks liveness: the servers must converge in bounded time.
 *
 * @throws {SimulationFailure} with all violations
 */
export async function runSeed(options: RunOptions): Promise<RunReport> {
  const run = new Run(options);
  let report: RunReport | undefined;
  try {
    report = await run.all();
  } catch (error) {
    run.verdict.fail(error instanceof Error ? error.stack ?? error.message : String(error));
  }
  if (report === undefined || !run.verdict.isClean) {
    throw new SimulationFailure(options, run.verdict.failures, run.simulation.log.tail());
  }
  return report;
}

class Run {
  readonly simulation: Simulation;
  readonly verdict: Verdict;
  readonly #scenario: Scenario;
  readonly #random: Random;
  readonly #lateRandom: Random;
  readonly #disks: DiskWatch;
  readonly #members: MembershipWatch;
  readonly #ledger: Ledger;
  readonly #workload: Workload;
  readonly #faults: Faults;
  readonly #limits: LimitsWatch;
  readonly #writes: boolean;

  constructor({ seed, nodes, latecomers, minutes, writes = true, level, print }: RunOptions) {
    this.#writes = writes;
    const { scenario, random, lateRandom } = drawScenario(seed, { nodes, latecomers, minutes });
    this.#scenario = scenario;
    this.#random = random;
    this.#lateRandom = lateRandom;
    const { baseline, websocket, mixed } = scenario;
    this.simulation = new Simulation({
      seed,
      baseline,
      websocket,
      mixed,
      level,
      print,
      committed: (server, mutations) => this.#disks.committed(server, mutations),
    });
    const { clock, log } = this.simulation;
    this.verdict = new Verdict(() => clock.monotonicMs());
    this.#disks = new DiskWatch(this.verdict, () => clock.wallMs());
    this.#members = new MembershipWatch(
      this.simulation,
      this.verdict,
      Math.min(baseline.delayMs, HEALTHY_LINK.delayMs),
    );
    this.#ledger = new Ledger(this.#disks, this.verdict);
    this.#workload = new Workload(this.simulation, random, this.#ledger);
    this.#faults = new Faults(this.simulation, {
      random,
      allowed: scenario.faults,
      watch: this.#members,
      disks: this.#disks,
      ledger: this.#ledger,
    });
    this.#limits = new LimitsWatch(this.simulation, this.verdict);
    log.onLine((line) => watchLine(line, this.verdict));
    log.line("run", "info", "Scenario", { seed, ...scenario, baseline: JSON.stringify(baseline) });
  }

  async all(): Promise<RunReport | undefined> {
    await this.#begin();
    await this.#runFaults();
    if (!this.verdict.isClean) return undefined;
    const healedAfterMs = await this.#heal();
    if (!this.verdict.isClean) return undefined;
    const { servers, clock } = this.simulation;
    this.#checkSessions(); // Also while clocks are wrong.
    for (const server of servers) server.skewMs = 0;
    const idleBytesPerSecond = await this.#checkIdle();
    this.#checkSessions();
    checkAgreement(servers, this.#disks, this.verdict);
    this.#ledger.check(servers);
    if (this.verdict.isClean) await this.#checkDepartures();
    return {
      scenario: this.#scenario,
      nodeSeconds: servers.length * clock.monotonicMs() / 1_000,
      acknowledged: this.#ledger.acknowledgedCount,
      rejected: this.#ledger.rejectedCount,
      faults: [...this.#faults.injected.values()].reduce((sum, count) => sum + count, 0),
      deaths: this.#members.deaths,
      suspicions: this.#members.suspicions,
      healedAfterMs,
      idleBytesPerSecond,
    };
  }

  /** The first server is set up; the others know it, and some of them each other. */
  async #begin(): Promise<void> {
    const { simulation } = this;
    const first = simulation.add({ peers: [] });
    for (let i = 1; i < this.#scenario.nodes; i++) {
      const others = simulation.servers.slice(1).filter(() => this.#random.below(3) === 0);
      simulation.add({ peers: [first, ...others].map(({ address }) => address) });
    }
    for (const server of simulation.servers) await simulation.start(server);
    const admin = { op: "create", kind: "user", id: simulation.id(), fields: { username: "admin" } } as const;
    await simulation.until("the first offers setup", () => first.node!.status().readiness.kind === "setup_needed");
    const outcome = await simulation.finish(first.node!.setUp([admin]));
    this.#ledger.completed(first, [admin], outcome);
    if (!this.#scenario.settled) return;
    await this.#agree("all were started");
  }

  /** Injects faults and writes until the time is up or a check fails. */
  async #runFaults(): Promise<void> {
    const { clock } = this.simulation;
    const { faultGapMs, writeGapMs, durationMs, latecomers: count } = this.#scenario;
    const latecomers = new Latecomers(this.simulation, { random: this.#lateRandom, count, durationMs });
    const endMs = clock.monotonicMs() + durationMs;
    const next = {
      fault: this.#gap(faultGapMs),
      write: this.#writes ? this.#gap(writeGapMs) : Infinity,
      limits: LIMITS_POLL_MS,
    };
    for (const key of ["fault", "write", "limits"] as const) next[key] += clock.monotonicMs();
    while (clock.monotonicMs() < endMs && this.verdict.isClean) {
      const untilMs = Math.min(endMs, next.fault, next.write, next.limits, latecomers.nextMs, this.#faults.nextEndMs);
      await clock.run(Math.max(0, untilMs - clock.monotonicMs()));
      await latecomers.joinDue();
      await this.#faults.endDue();
      await this.simulation.restartExpelled();
      const nowMs = clock.monotonicMs();
      if (nowMs >= next.fault) {
        this.#faults.inject();
        next.fault = nowMs + this.#gap(faultGapMs);
      }
      if (nowMs >= next.write) {
        this.#workload.write();
        next.write = nowMs + this.#gap(writeGapMs);
      }
      if (nowMs >= next.limits) {
        this.#limits.check();
        next.limits = nowMs + LIMITS_POLL_MS;
      }
      this.#members.check();
    }
  }

  async #heal(): Promise<number> {
    const { log } = this.simulation;
    await this.#faults.healAll();
    log.line("run", "info", "All faults have ended");
    return await this.#agree("all faults ended");
  }

  /** Waits for convergence and returns the elapsed milliseconds. Exceeding the limit fails the run. */
  async #agree(since: string): Promise<number> {
    const { clock, servers } = this.simulation;
    const startedMs = clock.monotonicMs();
    for (;;) {
      const problem = disagreement(servers);
      const tookMs = clock.monotonicMs() - startedMs;
      if (problem === undefined || !this.verdict.isClean) return tookMs;
      if (tookMs >= AGREEMENT_MS_MAX) {
        this.verdict.fail(`No agreement ${AGREEMENT_MS_MAX} ms after ${since}: ${problem}`);
        return tookMs;
      }
      await clock.run(AGREEMENT_POLL_MS);
      await this.simulation.restartExpelled();
      this.#members.check();
    }
  }

  /** Checks that an idle cluster stays converged and nearly silent. Returns the bytes sent per server and second. */
  async #checkIdle(): Promise<number> {
    const { clock, servers } = this.simulation;
    await clock.run(QUIET_MS / 2);
    const before = this.#sentBytes();
    await clock.run(QUIET_MS / 2);
    const idle = (this.#sentBytes() - before) / servers.length / (QUIET_MS / 2_000);
    if (idle > IDLE_BYTES_PER_SECOND_MAX) this.verdict.fail(`An idle server sends ${Math.round(idle)} bytes a second`);
    if (!allEqual(servers)) this.verdict.fail("The servers diverged after they had converged");
    // A delayed packet may carry an old digest or suspicion, which the next one corrects.
    await this.#agree("it had been reached once");
    this.#limits.check();
    this.#members.check();
    return idle;
  }

  /** Checks that no server accepts a revoked session. */
  #checkSessions(): void {
    for (const id of this.#ledger.endedSessions) {
      for (const { name, node } of this.simulation.servers) {
        if (node!.get("session", id) === undefined || !isWithinLifetime(id, node!.agreedWallMs())) continue;
        this.verdict.fail(`${name} accepts the revoked session ${id}`);
      }
    }
  }

  /** Checks that members distinguish a graceful stop from a crash on a perfect network. */
  async #checkDepartures(): Promise<void> {
    const { servers, clock } = this.simulation;
    // The first server stays, because it is every other server's configured peer.
    const [leaver, victim = leaver] = shuffled(servers.slice(1), this.#random);
    await checkGracefulStop(this.simulation, leaver, this.verdict);
    await this.simulation.start(leaver);
    await clock.run(PERFECT_MS_MIN);
    const { websocket, mixed, baseline } = this.#scenario;
    const limitMs = (websocket || mixed) && baseline.loss > 0 ? SLOW_DEATH_MS_MAX : DEATH_MS_MAX;
    await checkCrashDetection(this.simulation, victim, { limitMs, verdict: this.verdict });
  }

  #sentBytes(): number {
    let bytes = 0;
    for (const { address } of this.simulation.servers) {
      const { packet, stream } = this.simulation.network.traffic(address);
      bytes += packet.sentBytes + stream.sentBytes;
    }
    return bytes;
  }

  /** Draws the interval between independent events, with a mean of `meanMs`. */
  #gap(meanMs: number): number {
    return -Math.log(1 - this.#random.float()) * meanMs;
  }
}
