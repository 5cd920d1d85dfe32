import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { type Clock, pause } from "../../../src/base/mod.ts";
import { DriverError } from "../../../src/runtime/drivers/mod.ts";
import { SchedulerDriver } from "../../../src/runtime/drivers/scheduler/scheduler_driver.ts";
import { findSpace, type LifecycleAction, type Space } from "../../../src/model/spaces/mod.ts";
import { SimulatedScheduler, type Transport } from "../../fakes/simulated_scheduler.ts";
import { SpaceCluster, spaceRecord, templateRecord } from "./cluster.ts";
import type { Host } from "./host.ts";
import { TEMPLATES } from "./templates.ts";

/** How long gossip takes to declare an unreachable server dead. */
const DETECTION_MS = 10_000;
const LATENCY_MS_MAX = 100;
/** Enough for any one request. */
const SETTLE_MS = 20_000;

/** Servers of one zone that share a scheduler, on a virtual clock. */
export class SchedulerZone extends SpaceCluster {
  readonly scheduler = new SimulatedScheduler(this.clock);
  /** Servers that do not reach the scheduler. */
  readonly disconnected = new Set<Host>();
  /** The operations that have reached the scheduler. */
  readonly requests: string[] = [];
  /** One response in twenty is lost. */
  isLossy = false;

  /** Starts the servers, with the template `shared`: one volume per space, and `cache` for all. */
  static async start({ servers = 2, seed = 1 } = {}): Promise<SchedulerZone> {
    const schedulers = (host: Host, clock: Clock) => [
      new SchedulerDriver(zone.scheduler.connect(zone.#transport(host, clock)), clock),
    ];
    const hosts = Array(servers).fill({ engines: [], schedulers });
    const zone: SchedulerZone = new SchedulerZone({ seed, hosts, detectionMs: DETECTION_MS });
    await zone.begin([templateRecord("shared", TEMPLATES.shared)]);
    await zone.clock.run(SETTLE_MS);
    return zone;
  }

  /** Creates a stopped space on a host. Its name is its ID. */
  async create(host: Host, id: string): Promise<void> {
    await host.disk.write([spaceRecord(id, { name: id, template_id: "shared", node_id: host.nodeId })]);
  }

  /** Requests an action through a server, and lets time pass. */
  async act(entry: Host, id: string, action: LifecycleAction): Promise<void> {
    await this.settle(entry.spaces!.service.act(OPERATOR, id, action));
  }

  /** Lets enough time pass for a task and its consequences. */
  async settle<T>(task: Promise<T>): Promise<T> {
    await this.clock.run(SETTLE_MS);
    return await task;
  }

  /** Returns a space as one server sees it. */
  view(host: Host, id: string): Space | undefined {
    return findSpace(host.disk, id);
  }

  /** Returns the server that holds a space's claim. */
  ownerOf(id: string): Host | undefined {
    const { server } = JSON.parse(this.scheduler.claims.get(`space-${id}`)?.value ?? "{}");
    return this.hosts.find(({ nodeId }) => nodeId === server);
  }

  override heal(): void {
    this.disconnected.clear();
    this.isLossy = false;
    super.heal();
  }

  /** The timers of `processClock` stop with the server's process, but a request in flight still arrives. */
  #transport(host: Host, processClock: Clock): Transport {
    return async (operation, perform) => {
      await pause(this.clock, this.random.below(LATENCY_MS_MAX));
      try {
        if (this.disconnected.has(host)) throw new DriverError("unavailable", "Cannot reach the scheduler");
        this.requests.push(operation);
        const response = perform();
        if (this.isLossy && this.random.below(20) === 0) throw new DriverError("unavailable", "Connection reset");
        return response;
      } finally {
        await pause(processClock, 1);
      }
    };
  }
}
