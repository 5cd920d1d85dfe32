import { type Accounts, createAccounts } from "../../../src/model/accounts/mod.ts";
import { type Clock, type Random } from "../../../src/base/mod.ts";
import { type Driver, DriverError, type EngineName } from "../../../src/runtime/drivers/mod.ts";
import type { HostedSpaces, SpacesDeps } from "../../../src/app/hosting.ts";
import type { Node, Write, WriteOutcome } from "../../../src/cluster/node/mod.ts";
import { createResources, type Resources } from "../../../src/model/resources/mod.ts";
import { idleSpaces } from "../../fakes/idle_spaces.ts";
import { MemoryNode } from "../../fakes/memory_node.ts";
import { type Fault, type SimulatedCall, SimulatedEngine } from "../../fakes/simulated_engine.ts";
import type { VirtualClock } from "../virtual_clock.ts";
import type { SimulatedScripts } from "./scripts.ts";
import { renderTemplate } from "./templates.ts";
import type { SnapshotBackend } from "../../../src/runtime/snapshots/mod.ts";
import { type MemoryRepositories, memoryWorkers } from "../../fakes/memory_snapshots.ts";

/** Maximum latencies without faults. */
const COMMIT_MS_MAX = 20, CALL_MS_MAX = 2_000, PULL_MS_MAX = 60_000;
/** While faults are enabled, one call in this many fails. */
const FAULT_EVERY = 12;
/** While faults are enabled, one script in this many is killed, as for lack of memory. */
const KILL_EVERY = 6;
/** A reconciliation step passes through the ledger several times between two timers. */
const PROMISE_CHAIN_MAX = 120;

/** The directory does not exist, and is the only one that `deno task simulate` may write to. */
const ACCOUNTS = {
  dataDir: "/nowhere",
  url: "http://knot.test",
  encrypt: "",
  timezone: "UTC",
  ipRateLimiting: false,
  totp: { enabled: false, window: 1, issuer: "" },
};

/** What distinguishes one simulated server from another. */
export interface HostPlan {
  /** Only Docker by default. */
  readonly engines?: readonly EngineName[];
  /** Opens the scheduler drivers of a new process, given that process's clock. */
  readonly schedulers?: (host: Host, clock: Clock) => readonly Driver[];
  readonly zone?: string;
  /** Enables snapshots of the first engine's volumes. A server with a `store` also keeps snapshots. */
  readonly snapshots?: { readonly config: SnapshotBackend["config"]; readonly store?: MemoryRepositories };
}

/** Dependencies of {@link Host}. */
export interface HostDeps extends Pick<SpacesDeps, "nodeId" | "log" | "links" | "announce"> {
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly scripts: SimulatedScripts;
}

/** A machine with a disk and container engines, and the server process on it, which may die at any moment. */
export class Host {
  readonly nodeId: string;
  /** The records that survive a crash. */
  readonly disk: MemoryNode;
  readonly engines: readonly SimulatedEngine[];
  /** Engine calls so far. */
  calls = 0;
  hasFaults = false;
  /** Wall clock minus true time. */
  clockOffsetMs = 0;
  isDiskFull = false;
  /** The next stop of a container fails, once. */
  failsNextStop = false;
  readonly unreachableEngines = new Set<EngineName>();
  /** Containers that this server must not touch, as `ENGINE ID`. */
  readonly foreign = new Set<string>();
  /** The calls that touched a foreign container or removed a volume. */
  readonly destructiveCalls: string[] = [];
  readonly #deps: HostDeps;
  #process:
    | {
      readonly spaces: HostedSpaces;
      readonly accounts: Accounts;
      readonly resources: Resources;
      readonly lifetime: Lifetime;
    }
    | undefined;

  constructor(readonly plan: HostPlan, deps: HostDeps) {
    this.#deps = deps;
    this.nodeId = deps.nodeId;
    const { clock, random } = deps;
    clock.promiseChainMax = PROMISE_CHAIN_MAX;
    this.disk = new MemoryNode(this.#wallClock(), { nodeId: deps.nodeId });
    this.engines = (plan.engines ?? ["docker" as const]).map((name) => {
      const delayMs = ({ method }: SimulatedCall) => 1 + random.below(method === "pull" ? PULL_MS_MAX : CALL_MS_MAX);
      const engine = new SimulatedEngine({ clock, name, delayMs });
      engine.fault = (call) => this.#faultOf(name, call);
      engine.interpret = (command) =>
        deps.scripts.run(command, { isKilled: this.hasFaults && random.below(KILL_EVERY) === 0 });
      return engine;
    });
  }

  /** Undefined while its process is dead. */
  get spaces(): HostedSpaces | undefined {
    return this.#process?.spaces;
  }

  get wallMs(): number {
    return this.#wallClock().wallMs();
  }

  start(): void {
    if (this.#process !== undefined) return;
    const { clock, random, log, announce } = this.#deps, { zone = "", snapshots, schedulers } = this.plan;
    const lifetime: Lifetime = { isOver: false };
    const node = this.#nodeFor(lifetime);
    const entropy = (length: number) => Uint8Array.from({ length }, () => random.below(256));
    const accounts = createAccounts({ node, clock, entropy, log, config: ACCOUNTS });
    const resources = createResources({ node, clock, entropy, accounts, zone: "", timezone: "UTC", log });
    const spaces = idleSpaces({
      node,
      nodeId: this.nodeId,
      links: this.#deps.links,
      snapshotBackend: snapshots && {
        config: snapshots.config,
        store: snapshots.store && boundTo(snapshots.store, lifetime),
        workers: memoryWorkers(this.engines.at(0)?.volumeContents ?? new Map()),
        announceStorage() {},
      },
      resources: { ...resources, renderJob: renderTemplate },
      accounts: { ...accounts, audit: { find: () => Promise.resolve({ count: 0, items: [] }), record: () => {} } },
      engines: this.engines.map((engine) => boundTo(engine, lifetime)),
      schedulers: schedulers?.(this, boundTo(this.#wallClock(), lifetime)),
      clock: boundTo(this.#wallClock(), lifetime),
      entropy,
      log,
      server: { url: "http://knot.test", zone, timezone: "UTC" },
      announce,
    });
    this.#process = { spaces, accounts, resources, lifetime };
    spaces.start();
  }

  /** Simulates SIGKILL. Pending disk writes and engine calls may still take effect. */
  kill(): void {
    void this.#process?.spaces.close(); // Drops the open connections.
    this.#process?.resources.close();
    void this.#process?.accounts.close();
    if (this.#process) this.#process.lifetime.isOver = true;
    this.#process = undefined;
  }

  #wallClock(): Clock {
    const { clock } = this.#deps;
    return {
      wallMs: () => clock.wallMs() + this.clockOffsetMs,
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, callback) => clock.after(delayMs, callback),
    };
  }

  /** Wraps the disk with commit latency and write failures. */
  #nodeFor(lifetime: Lifetime): Node {
    const { clock, random } = this.#deps;
    const write = async (writes: readonly Write[]): Promise<WriteOutcome> => {
      await clock.pause(random.below(COMMIT_MS_MAX));
      if (lifetime.isOver && random.below(2) === 0) return { kind: "unavailable", reason: "The server is dead" };
      if (this.isDiskFull) return { kind: "storage_failed", reason: "no space left on device" };
      return await this.disk.write(writes);
    };
    const node = boundTo(this.disk, lifetime);
    return new Proxy(node, {
      get: (target, name) => name === "write" ? boundTo({ write }, lifetime).write : Reflect.get(target, name),
    });
  }

  #faultOf(name: EngineName, { method, subject }: SimulatedCall): Fault | undefined {
    const { random } = this.#deps;
    this.calls++;
    if (["start", "stop", "remove"].includes(method) && this.foreign.has(`${name} ${subject}`)) {
      this.destructiveCalls.push(`${method} of a container that is not ours`);
    }
    if (method === "removeVolume") this.destructiveCalls.push(`volume ${subject} was removed`);
    if (this.unreachableEngines.has(name)) return new DriverError("unavailable", `${name} is unreachable`);
    if (this.failsNextStop && method === "stop") {
      this.failsNextStop = false;
      return new DriverError("transient", "try again");
    }
    if (!this.hasFaults || random.below(FAULT_EVERY) > 0) return undefined;
    const faults: Fault[] = [
      "hang",
      "lose_response",
      "lose_response",
      new DriverError("transient", "no space left on device"),
      new DriverError("unavailable", "connection reset"),
      new DriverError("rejected", "invalid argument"),
    ];
    return faults[random.below(faults.length)];
  }
}

/** The lifetime of one server process. */
interface Lifetime {
  isOver: boolean;
}

/** Wraps a dependency so that its promises and timers never fire after the process has died. */
function boundTo<T extends object>(target: T, lifetime: Lifetime): T {
  return new Proxy(target, {
    get(target, name) {
      const value = Reflect.get(target, name, target);
      if (typeof value !== "function") return value;
      return (...args: unknown[]) => {
        if (name === "after") return value.apply(target, [args[0], () => lifetime.isOver || (args[1] as () => void)()]);
        const result = value.apply(target, args);
        if (!(result instanceof Promise)) return result;
        return new Promise((resolve, reject) => {
          result.then((value) => lifetime.isOver || resolve(value), (error) => lifetime.isOver || reject(error));
        });
      };
    },
  });
}
