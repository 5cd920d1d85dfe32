import type { Random } from "../../src/base/mod.ts";
import { shuffled } from "../../src/base/mod.ts";
import type { DiskWatch } from "./disk_watch.ts";
import type { Ledger } from "./ledger.ts";
import type { MembershipWatch } from "./membership_watch.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import type { Simulation } from "./simulation.ts";
import type { LinkCondition } from "./network_conditions.ts";

/** The fault types. Each run enables a subset, so that faults that mask each other are also tested alone. */
export const FAULT_KINDS = [
  "split",
  "isolate",
  "one_way",
  "cut_link",
  "lossy_link",
  "slow_link",
  "congestion",
  "kill_process",
  "kill_machine",
  "kill_half",
  "stop",
  "move",
  "pause",
  "clock",
  "slow_disk",
  "full_disk",
  "far_clock",
  "forget",
  "rollback",
  "weeks_pass",
] as const;

/** One of {@link FAULT_KINDS}. */
export type FaultKind = typeof FAULT_KINDS[number];

/** Range of fault durations, from a quick restart to longer than any suspicion. */
const DURATION_MS_MIN = 200;
const DURATION_MS_MAX = 40_000;
/** Fraction of killed servers that restart immediately. */
const IMMEDIATE_RESTART_SHARE = 0.3;
/** Maximum skew of an unsynchronized clock. */
const SKEW_MS_MAX = 32_000;
const DAY_MS = 86_400_000;
/** Skews of misconfigured or reset clocks. Each varies by up to a day. */
const FAR_SKEWS_MS = [30 * DAY_MS, -30 * DAY_MS, 200 * 365 * DAY_MS, -40 * 365 * DAY_MS];
/** Maximum time jump, which exceeds the 31-day retention of sessions. */
const TIME_JUMP_MS_MAX = 40 * DAY_MS;
/** Minimum downtime before a server is removed, so that the others have declared it dead. */
const DOWNTIME_MS_MIN = 15_000;
/** Maximum commit latency of a slow disk. */
const SLOW_COMMIT_MS_MAX = 1_500;

/** Time limit and polling interval of a graceful stop. */
const STOP_MS_MAX = 5_000;
const STOP_POLL_MS = 100;

/** An active fault and the function that ends it. */
interface Fault {
  readonly endsAtMs: number;
  readonly end: () => Promise<void> | void;
}

/** Injects temporary faults, determined entirely by `random`. */
export class Faults {
  readonly #simulation: Simulation;
  readonly #random: Random;
  readonly #allowed: readonly FaultKind[];
  readonly #watch: MembershipWatch;
  readonly #disks: DiskWatch;
  readonly #ledger: Ledger;
  /** Servers that are down, paused or stopping, and therefore exempt from further faults. */
  readonly #busy = new Set<SimulatedServer>();
  #faults: Fault[] = [];
  /** Number of injected faults by kind. */
  readonly injected = new Map<FaultKind, number>();

  constructor(
    simulation: Simulation,
    { random, allowed, watch, disks, ledger }: {
      random: Random;
      allowed: readonly FaultKind[];
      watch: MembershipWatch;
      disks: DiskWatch;
      ledger: Ledger;
    },
  ) {
    this.#disks = disks;
    this.#ledger = ledger;
    this.#simulation = simulation;
    this.#random = random;
    this.#allowed = allowed;
    this.#watch = watch;
  }

  /** Virtual time at which the next fault ends, or Infinity if there is none. */
  get nextEndMs(): number {
    return Math.min(Infinity, ...this.#faults.map(({ endsAtMs }) => endsAtMs));
  }

  /** Ends the faults that are due. */
  async endDue(): Promise<void> {
    const nowMs = this.#simulation.clock.monotonicMs();
    const due = this.#faults.filter(({ endsAtMs }) => endsAtMs <= nowMs);
    this.#faults = this.#faults.filter(({ endsAtMs }) => endsAtMs > nowMs);
    for (const { end } of due) await end();
  }

  /** Injects one random fault. */
  inject(): void {
    if (this.#allowed.length === 0) return;
    const kind = this.#pick(this.#allowed);
    this.injected.set(kind, (this.injected.get(kind) ?? 0) + 1);
    this.#simulation.log.line("fault", "info", kind);
    this.#inject(kind);
  }

  /** Repairs the network and disks, and resumes or starts all servers. Clocks keep their skew. */
  async healAll(): Promise<void> {
    const { conditions, servers, clock } = this.#simulation;
    conditions.heal();
    for (const server of servers) {
      server.store.conditions.full = false;
      server.store.conditions.commitMs = () => 1;
    }
    // A server that is stopping comes back when it is done.
    for (let waitedMs = 0; this.#faults.length > 0 || this.#busy.size > 0; waitedMs += STOP_POLL_MS) {
      if (waitedMs > STOP_MS_MAX) throw new Error(`A server does not stop within ${STOP_MS_MAX} ms`);
      const faults = this.#faults;
      this.#faults = [];
      for (const { end } of faults) await end();
      await clock.run(STOP_POLL_MS);
    }
    conditions.heal();
  }

  #inject(kind: FaultKind): void {
    switch (kind) {
      case "split":
        return this.#split();
      case "isolate":
        return this.#isolate({ oneWay: false });
      case "one_way":
        return this.#isolate({ oneWay: true });
      case "cut_link":
        return this.#cutLink();
      case "lossy_link":
        return this.#degradeLinks({ loss: 0.1 + 0.6 * this.#random.float() });
      case "slow_link":
        return this.#degradeLinks({
          delayMs: 100 + this.#random.below(400),
          jitterMs: this.#random.below(300),
          bytesPerSecond: 2_000 + this.#random.below(50_000),
        });
      case "congestion":
        return this.#congest();
      case "kill_process":
      case "kill_machine":
        return this.#kill(this.#free(), kind === "kill_machine" ? "machine" : "process");
      case "kill_half":
        for (const server of this.#someFree(Math.floor(this.#simulation.servers.length / 2))) {
          this.#kill(server, this.#random.below(2) === 0 ? "machine" : "process");
        }
        return;
      case "stop":
        return this.#stop(this.#free(), { move: false });
      case "move":
        return this.#stop(this.#free(), { move: true });
      case "pause":
        return this.#pause(this.#free());
      case "clock":
        return this.#setClock();
      case "slow_disk":
      case "full_disk":
        return this.#degradeDisk(kind);
      case "far_clock":
        return this.#setFarClock();
      case "forget":
        return this.#forget(this.#free());
      case "rollback":
        return this.#rollBack(this.#free());
      case "weeks_pass":
        return this.#simulation.clock.leap(this.#random.float() * TIME_JUMP_MS_MAX);
    }
  }

  #split(): void {
    const order = shuffled(this.#simulation.servers, this.#random);
    const first = order.slice(0, 1 + this.#random.below(order.length - 1));
    this.#cut(order.flatMap((a) => order.filter((b) => first.includes(a) !== first.includes(b)).map((b) => [a, b])));
  }

  #isolate({ oneWay }: { oneWay: boolean }): void {
    const victim = this.#pick(this.#simulation.servers);
    const others = this.#simulation.servers.filter((server) => server !== victim);
    const [out, into] = oneWay ? this.#pick([[true, false], [false, true]]) : [true, true];
    this.#cut([
      ...(out ? others.map((other) => [victim, other]) : []),
      ...(into ? others.map((other) => [other, victim]) : []),
    ]);
  }

  #cutLink(): void {
    const [a, b] = shuffled(this.#simulation.servers, this.#random);
    this.#cut(this.#random.below(2) === 0 ? [[a, b]] : [[a, b], [b, a]]);
  }

  #cut(links: ReadonlyArray<readonly SimulatedServer[]>): void {
    const { conditions } = this.#simulation;
    for (const [from, to] of links) conditions.cut(from.index, to.index);
    this.#scheduleEnd(() => {
      for (const [from, to] of links) conditions.restore(from.index, to.index);
    });
  }

  #degradeLinks(change: Partial<LinkCondition>): void {
    const { conditions, servers } = this.#simulation;
    const condition = { ...conditions.baseline, ...change };
    const victim = this.#pick(servers);
    const links: Array<[number, number]> = [];
    for (const { index } of servers) {
      if (index === victim.index || this.#random.below(2) === 0) continue;
      links.push([victim.index, index], [index, victim.index]);
    }
    this.#scheduleEnd(conditions.degrade(links, condition));
  }

  #congest(): void {
    const [a, b] = shuffled(this.#simulation.servers, this.#random);
    this.#simulation.conditions.congest(a.index, b.index, this.#durationMs());
  }

  #kill(server: SimulatedServer | undefined, what: "machine" | "process"): void {
    if (server === undefined) return;
    // Any prefix of the commits in flight may have reached the disk.
    const synced = this.#random.below(server.store.unsyncedCount + 1);
    this.#simulation.crash(server, what, { synced });
    this.#restartLater(server);
  }

  #stop(server: SimulatedServer | undefined, { move }: { move: boolean }): void {
    // The first server never moves, because it is the others' configured peer.
    if (server === undefined || (move && server.index === 0)) return;
    this.#busy.add(server);
    void this.#simulation.stopping(server).then(() => {
      if (move) this.#simulation.move(server);
      this.#restartLater(server);
    });
  }

  #restartLater(server: SimulatedServer): void {
    this.#busy.add(server);
    const restart = async () => {
      await this.#simulation.start(server);
      this.#busy.delete(server);
    };
    this.#scheduleEnd(restart, this.#random.float() < IMMEDIATE_RESTART_SHARE ? this.#random.below(1_000) : undefined);
  }

  #pause(server: SimulatedServer | undefined): void {
    if (server === undefined) return;
    this.#busy.add(server);
    server.gate.pause();
    const timersFirst = this.#random.below(2) === 0;
    this.#scheduleEnd(() => {
      server.gate.wake({ timersFirst });
      this.#watch.woke(server);
      this.#busy.delete(server);
    });
  }

  #setClock(): void {
    const server = this.#pick(this.#simulation.servers);
    server.skewMs = (2 * this.#random.float() - 1) * SKEW_MS_MAX;
    if (this.#random.below(2) === 0) this.#scheduleEnd(() => void (server.skewMs = 0));
  }

  #setFarClock(): void {
    const server = this.#pick(this.#simulation.servers);
    server.skewMs = this.#pick(FAR_SKEWS_MS) + (2 * this.#random.float() - 1) * DAY_MS;
    if (this.#random.below(2) === 0) this.#scheduleEnd(() => void (server.skewMs = 0));
  }

  /** Takes a server down, removes it from the cluster, and restarts it with its data. */
  #forget(server: SimulatedServer | undefined): void {
    if (server === undefined) return;
    const { nodeId } = server;
    this.#simulation.crash(server, "machine", { synced: server.store.unsyncedCount });
    this.#busy.add(server);
    this.#scheduleEnd(() => {
      this.#simulation.running.some(({ node, gate }) => !gate.isPaused && node!.forget(nodeId) === "forgotten");
      this.#restartLater(server);
    }, DOWNTIME_MS_MIN + this.#random.below(DURATION_MS_MAX));
  }

  /** Restarts a server from an older copy of its disk. */
  #rollBack(server: SimulatedServer | undefined): void {
    if (server === undefined) return;
    const rows = server.store.rows();
    const { nodeId } = server;
    this.#scheduleEnd(() => {
      if (server.nodeId !== nodeId || server.node === undefined || this.#busy.has(server)) return;
      this.#simulation.crash(server, "machine", { synced: server.store.unsyncedCount });
      this.#ledger.losesDisk(server, this.#simulation.servers.filter((other) => other !== server));
      this.#simulation.replaceDisk(server, rows);
      this.#disks.replaced(server, rows);
      this.#restartLater(server);
    });
  }

  #degradeDisk(kind: "slow_disk" | "full_disk"): void {
    const server = this.#pick(this.#simulation.servers);
    const { conditions } = server.store;
    if (kind === "full_disk") conditions.full = true;
    else conditions.commitMs = () => this.#random.float() * SLOW_COMMIT_MS_MAX;
    this.#scheduleEnd(() => {
      conditions.full = false;
      conditions.commitMs = () => 1;
    });
  }

  #scheduleEnd(end: Fault["end"], durationMs = this.#durationMs()): void {
    this.#faults.push({ endsAtMs: this.#simulation.clock.monotonicMs() + durationMs, end });
  }

  /** Draws a duration, favoring short faults, which are more likely to interrupt a protocol midway. */
  #durationMs(): number {
    return DURATION_MS_MIN * (DURATION_MS_MAX / DURATION_MS_MIN) ** this.#random.float();
  }

  #free(): SimulatedServer | undefined {
    return this.#someFree(1)[0];
  }

  #someFree(count: number): SimulatedServer[] {
    const free = this.#simulation.running.filter((server) => !this.#busy.has(server));
    return shuffled(free, this.#random).slice(0, count);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)];
  }
}
