import { type Accounts, createAccounts } from "../../../src/accounts/mod.ts";
import { type Clock, type Logger, type Random } from "../../../src/base/mod.ts";
import { type Driver, DriverError, type EngineName } from "../../../src/drivers/mod.ts";
import { createSpaces, type Spaces, type SpacesDeps } from "../../../src/hosting/mod.ts";
import type { Node, Write, WriteOutcome } from "../../../src/node/mod.ts";
import { createResources, type Resources } from "../../../src/resources/mod.ts";
import { MemoryNode } from "../../fakes/memory_node.ts";
import { type Fault, type SimulatedCall, SimulatedEngine } from "../../fakes/simulated_engine.ts";
import type { VirtualClock } from "../virtual_clock.ts";
import { renderTemplate } from "./templates.ts";

/** How long a commit, and a call to an engine, take at most when nothing is wrong. */
const COMMIT_MS_MAX = 20, CALL_MS_MAX = 2_000, PULL_MS_MAX = 60_000;
/** One call in so many goes wrong while there is weather. */
const FAULT_EVERY = 12;
/** A reconciliation step passes through the ledger several times between two timers. */
const PROMISE_CHAIN_MAX = 120;

/** Nobody signs in. The folder does not exist; `deno task simulate` may write there alone. */
const ACCOUNTS = {
  dataDir: "/nowhere",
  url: "http://knot.test",
  encrypt: "",
  timezone: "UTC",
  ipRateLimiting: false,
  totp: { enabled: false, window: 1, issuer: "" },
};

/** Where a host reports what must never happen. */
export type Complain = (finding: string) => void;

/** What hosts share. */
export interface HostParts {
  readonly nodeId: string;
  readonly engines: readonly EngineName[];
  /** Opens the scheduler drivers of a new process, given that process's clock. */
  readonly schedulers?: (clock: Clock) => readonly Driver[];
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly log: Logger;
  readonly links?: SpacesDeps["links"];
  readonly onViolation: Complain;
  readonly announce: (runtimes: readonly string[]) => void;
}

/** A machine with a disk and container engines, and the server process on it, which may die at any moment. */
export class Host {
  readonly nodeId: string;
  /** What is on its disk. */
  readonly disk: MemoryNode;
  readonly engines: readonly SimulatedEngine[];
  /** Engine calls so far. */
  calls = 0;
  hasFaults = false;
  /** Wall clock minus true time. */
  clockOffsetMs = 0;
  isDiskFull = false;
  /** The next stop of a container fails, once. */
  hasHiccup = false;
  readonly unreachableEngines = new Set<EngineName>();
  /** Containers that nobody here may touch: `ENGINE ID`. */
  readonly foreign = new Set<string>();
  readonly #parts: HostParts;
  #process:
    | { readonly spaces: Spaces; readonly accounts: Accounts; readonly resources: Resources; readonly life: Life }
    | undefined;

  constructor(parts: HostParts) {
    this.#parts = parts;
    this.nodeId = parts.nodeId;
    const { clock, random } = parts;
    clock.promiseChainMax = PROMISE_CHAIN_MAX;
    this.disk = new MemoryNode(this.#wallClock(), { nodeId: parts.nodeId });
    this.engines = parts.engines.map((name) => {
      const delayMs = ({ method }: SimulatedCall) => 1 + random.below(method === "pull" ? PULL_MS_MAX : CALL_MS_MAX);
      const engine = new SimulatedEngine({ clock, name, delayMs });
      engine.fault = (call) => this.#faultOf(name, call);
      return engine;
    });
  }

  /** Undefined while its process is dead. */
  get spaces(): Spaces | undefined {
    return this.#process?.spaces;
  }

  get wallMs(): number {
    return this.#wallClock().wallMs();
  }

  start(): void {
    if (this.#process !== undefined) return;
    const { clock, random, log, announce } = this.#parts;
    const life: Life = { isOver: false };
    const node = this.#nodeFor(life);
    const entropy = (length: number) => Uint8Array.from({ length }, () => random.below(256));
    const accounts = createAccounts({ node, clock, entropy, log, config: ACCOUNTS });
    const resources = createResources({ node, clock, entropy, accounts, zone: "", timezone: "UTC", log });
    const spaces = createSpaces({
      node,
      nodeId: this.nodeId,
      links: this.#parts.links,
      resources: { ...resources, renderJob: renderTemplate },
      accounts: { ...accounts, audit: { find: () => Promise.resolve({ count: 0, items: [] }), record: () => {} } },
      engines: this.engines.map((engine) => mortal(engine, life)),
      schedulers: this.#parts.schedulers?.(mortal(this.#wallClock(), life)),
      clock: mortal(this.#wallClock(), life),
      entropy,
      log,
      server: { url: "http://knot.test", zone: "", timezone: "UTC" },

      announce,
    });
    this.#process = { spaces, accounts, resources, life };
    spaces.start();
  }

  /** Like SIGKILL: what was asked of disk and engines may still be done. */
  kill(): void {
    void this.#process?.spaces.close(); // Lines that are open break off.
    this.#process?.resources.close();
    void this.#process?.accounts.close();
    if (this.#process) this.#process.life.isOver = true;
    this.#process = undefined;
  }

  #wallClock(): Clock {
    const { clock } = this.#parts;
    return {
      wallMs: () => clock.wallMs() + this.clockOffsetMs,
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, callback) => clock.after(delayMs, callback),
    };
  }

  /** The disk as a process sees it: commits take time, and it may be full. */
  #nodeFor(life: Life): Node {
    const { clock, random } = this.#parts;
    const write = async (writes: readonly Write[]): Promise<WriteOutcome> => {
      await clock.pause(random.below(COMMIT_MS_MAX));
      if (life.isOver && random.below(2) === 0) return { kind: "unavailable", reason: "The server is dead" };
      if (this.isDiskFull) return { kind: "storage_failed", reason: "no space left on device" };
      return await this.disk.write(writes);
    };
    const node = mortal(this.disk, life);
    return new Proxy(node, {
      get: (target, name) => name === "write" ? mortal({ write }, life).write : Reflect.get(target, name),
    });
  }

  #faultOf(name: EngineName, { method, subject }: SimulatedCall): Fault | undefined {
    const { random, onViolation } = this.#parts;
    this.calls++;
    if (["start", "stop", "remove"].includes(method) && this.foreign.has(`${name} ${subject}`)) {
      onViolation(`${method} of a container that is not ours`);
    }
    if (method === "removeVolume") onViolation(`volume ${subject} was removed`);
    if (this.unreachableEngines.has(name)) return new DriverError("unavailable", `${name} does not answer`);
    if (this.hasHiccup && method === "stop") {
      this.hasHiccup = false;
      return new DriverError("transient", "try again");
    }
    if (!this.hasFaults || random.below(FAULT_EVERY) > 0) return undefined;
    const faults: Fault[] = [
      "hang",
      "lose_response",
      "lose_response",
      new DriverError("transient", "no space left on device"),
      new DriverError("unavailable", "connection reset"),
      new DriverError("rejected", "something is wrong with it"),
    ];
    return faults[random.below(faults.length)];
  }
}

/** Of one process. */
interface Life {
  isOver: boolean;
}

/** What a process reaches of the world: after its death it hears no answer any more. */
function mortal<T extends object>(target: T, life: Life): T {
  return new Proxy(target, {
    get(target, name) {
      const value = Reflect.get(target, name, target);
      if (typeof value !== "function") return value;
      return (...args: unknown[]) => {
        if (name === "after") return value.apply(target, [args[0], () => life.isOver || (args[1] as () => void)()]);
        const answer = value.apply(target, args);
        if (!(answer instanceof Promise)) return answer;
        return new Promise((resolve, reject) => {
          answer.then((value) => life.isOver || resolve(value), (error) => life.isOver || reject(error));
        });
      };
    },
  });
}
