import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { type Random, seededRandom } from "../../../src/base/mod.ts";
import type { MemberStatus, Value, Write } from "../../../src/cluster/node/mod.ts";
import { isLocalKind, mergeRecords, type RecordState, recordVersion } from "../../../src/cluster/records/mod.ts";
import { PROTOCOL_MAX } from "../../../src/cluster/wire/mod.ts";
import { setupOf, spaceOf, statusOf } from "../../../src/model/spaces/mod.ts";
import type { DriverName } from "../../../src/runtime/drivers/mod.ts";
import { silentLog } from "../../fakes/silent_log.ts";
import { VirtualClock } from "../virtual_clock.ts";
import { Host, type HostPlan } from "./host.ts";
import { SimulatedNetwork } from "./network.ts";
import { SimulatedScripts } from "./scripts.ts";
import type { SimulatedTemplate } from "./templates.ts";

export const HOUR_MS = 3_600_000;
/** Records replicate, and {@link SpaceCluster.until} checks its condition, at this interval. */
const TICK_MS = 500;
export const USERS = ["ana", "bob"] as const;
/** The desired state of a space that starts as soon as its host does. */
export const WANTED = { run: true, request: "first", restart: false, renew: false };

/** Options of a {@link SpaceCluster}. */
export interface ClusterPlan {
  readonly seed?: number;
  /** The servers, whose hostnames are `knot1`, `knot2` and so on. */
  readonly hosts: readonly HostPlan[];
  /** How long gossip takes to declare an unreachable server dead. By default it never does. */
  readonly detectionMs?: number;
  /** The IDs of further live members, which are not simulated. */
  readonly bystanders?: readonly string[];
}

/** What the other servers know of a member, where it differs from the truth. */
export type MemberChanges = Partial<MemberStatus["metadata"]> & { readonly state?: MemberStatus["state"] };

/** A clock that can skip days without running their timers. */
class SkippingClock extends VirtualClock {
  skippedMs = 0;

  override monotonicMs(): number {
    return super.monotonicMs() + this.skippedMs;
  }

  override wallMs(): number {
    return super.wallMs() + this.skippedMs;
  }
}

/**
 * Simulated servers on one virtual clock, each with the real spaces subsystem. Every simulation of spaces extends this
 * class with its own records and invariants. Engines, links and disks are fakes. Gossip is replaced by copying records
 * and member lists between the servers that are connected, twice per virtual second.
 *
 * @example
 * ```ts
 * using cluster = new SpaceCluster({ hosts: [{}, { engines: ["podman"] }] });
 * await cluster.begin([templateRecord("box", { platform: "container", volumes: ["USER-home"] })]);
 * const input = { name: "shop", user_id: "ana", template_id: "box" };
 * await cluster.during(cluster.hosts[1].spaces!.service.create(OPERATOR, input));
 * cluster.kill(cluster.hosts[0]);
 * ```
 */
export class SpaceCluster implements Disposable {
  readonly clock = new SkippingClock();
  readonly network = new SimulatedNetwork(this.clock);
  readonly log = silentLog();
  readonly random: Random;
  readonly scripts: SimulatedScripts;
  readonly hosts: readonly Host[];
  readonly #plan: ClusterPlan;
  readonly #changes = new Map<Host, MemberChanges>();
  readonly #drivers = new Map<Host, readonly DriverName[]>();
  /** When one server last reached another, by both IDs. */
  readonly #lastContactMs = new Map<string, number>();
  /** The servers that each server currently considers dead, as a string that is cheap to compare. */
  readonly #announced = new Map<Host, string>();
  /** The servers that have all of each server's records. Comparing them again would dominate the run time. */
  readonly #inSync = new Map<Host, Set<Host>>();
  #isGossipScheduled = false;

  constructor(plan: ClusterPlan) {
    const { clock, log, network } = this, random = this.random = seededRandom(plan.seed ?? 1);
    const scripts = this.scripts = new SimulatedScripts(clock, random);
    this.#plan = plan;
    clock.settleAlways();
    this.hosts = plan.hosts.map((hostPlan, index) => {
      const nodeId = `00000000-0000-7000-8000-00000000000${index + 1}`;
      const announce = (drivers: readonly DriverName[]) => {
        this.#drivers.set(host, drivers);
        this.#announce();
      };
      const host = new Host(hostPlan, {
        nodeId,
        clock,
        random,
        log,
        scripts,
        links: network.linksOf(nodeId),
        announce,
      });
      host.disk.onChange(({ kind }) => {
        if (isLocalKind(kind)) return;
        this.#inSync.delete(host);
        this.#scheduleGossip();
      });
      return host;
    });
    this.#announce();
  }

  /** The servers that run and can reach each other. */
  get connected(): Host[] {
    return this.hosts.filter(({ nodeId, spaces }) => spaces !== undefined && !this.network.isolated.has(nodeId));
  }

  /** Whether every connected server has found its engines and has no setup left to run. */
  get isIdle(): boolean {
    return this.connected.every((host) => (this.#drivers.get(host)?.length ?? 0) >= host.engines.length) &&
      this.unfinishedSetups().length === 0;
  }

  /** Stores the {@link USERS} and `records` on the first server, and starts all servers. */
  async begin(records: readonly Write[]): Promise<void> {
    const users = USERS.map((id) =>
      ({ op: "create", kind: "user", id, fields: { username: id, email: `${id}@example.com` } }) as const
    );
    assert.equal((await this.hosts[0].disk.write([...users, ...records])).kind, "committed");
    this.heal();
  }

  /** Overrides what all servers know of a member, for example `{ protocolMax: 4 }` for one that runs knot 0.4. */
  describe(host: Host, changes: MemberChanges): void {
    this.#changes.set(host, changes);
    this.#announce();
  }

  /** Cuts a server off from all others. */
  isolate(host: Host): void {
    this.network.isolate(host.nodeId);
    this.#scheduleGossip();
    this.#detectFailures();
  }

  kill(host: Host): void {
    host.kill();
    this.isolate(host);
  }

  /** Reconnects a server, and starts it if it is dead. */
  revive(host: Host): void {
    this.network.isolated.delete(host.nodeId);
    host.start();
    this.#detectFailures();
  }

  /** Ends all faults. */
  heal(): void {
    for (const host of this.hosts) {
      host.hasFaults = host.isDiskFull = false;
      host.unreachableEngines.clear();
      this.revive(host);
    }
  }

  /** Copies the servers' databases, and returns a function that kills them and puts the copies back. */
  copyDataDirectories(hosts: readonly Host[]): () => Promise<void> {
    const saved = hosts.map(({ disk }) => [...disk.states.values()]);
    return async () => {
      for (const host of hosts) this.kill(host);
      await this.clock.run(TICK_MS); // Writes in flight must not reach the copies.
      hosts.forEach(({ disk }, index) => disk.rollBack(saved[index]));
      this.scripts.forgetCreations();
      this.#inSync.clear();
    };
  }

  /** Lets time pass, and calls {@link checkInvariants} after each `stepMs`. */
  async pass(durationMs: number, stepMs = TICK_MS): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs) {
      await this.clock.run(Math.min(leftMs, stepMs));
      this.checkInvariants();
    }
  }

  /** Skips days, and then simulates a little more than an hour, so that hourly tasks run. */
  async passDays(days: number): Promise<void> {
    this.clock.skippedMs += days * 24 * HOUR_MS;
    await this.pass(HOUR_MS + 60_000, HOUR_MS / 8);
  }

  /** Lets time pass until a condition holds, for at most an hour. */
  async until(check: () => boolean): Promise<void> {
    for (let waitedMs = 0; !check(); waitedMs += TICK_MS) {
      if (waitedMs > HOUR_MS) {
        const spaces = this.hosts[0].disk.list("space").map(({ fields }) => JSON.stringify(fields));
        assert.fail(`Timed out until ${check}\n${spaces.join("\n")}`);
      }
      await this.pass(TICK_MS);
    }
  }

  /** Lets time pass until a task has settled. */
  async during<T>(task: Promise<T>): Promise<T> {
    let isDone = false;
    void Promise.allSettled([task]).then(() => isDone = true);
    await this.until(() => isDone);
    return await task;
  }

  /** Lists the IDs of the spaces whose host is connected, and whose setup is due or is reported as running. */
  unfinishedSetups(): string[] {
    return this.connected.flatMap(({ disk, nodeId }) =>
      disk.list("space").filter(({ fields }) => fields.node_id === nodeId).map((record) => spaceOf(disk, record))
        .filter((space) =>
          space.setup.status === "running" ||
          (statusOf(space) === "running" && setupOf(disk, space).status === "pending")
        ).map(({ space_id }) => space_id)
    );
  }

  [Symbol.dispose](): void {
    for (const host of this.hosts) this.kill(host);
  }

  /** Throws if something has happened that never may. */
  protected checkInvariants(): void {
    if (this.scripts.violations.length > 0) assert.fail(this.scripts.violations.join("\n"));
  }

  #scheduleGossip(): void {
    if (this.#isGossipScheduled || this.hosts.length === 1) return;
    this.#isGossipScheduled = true;
    this.clock.after(TICK_MS - this.clock.monotonicMs() % TICK_MS, () => this.#gossip());
  }

  #gossip(): void {
    this.#isGossipScheduled = false;
    this.#detectFailures();
    const { connected } = this;
    for (const from of connected) {
      const inSync = this.#inSync.get(from) ?? new Set([from]);
      for (const to of connected.filter((to) => !inSync.has(to) && !to.isDiskFull)) {
        to.disk.accept(pendingRecords(from, to));
        this.#inSync.set(from, inSync.add(to));
      }
    }
    // Gossip pauses while it has nothing to do, which makes idle hours cheap. A detection delay needs every tick.
    const hasConverged = this.hosts.every((host) => this.#inSync.get(host)?.size === connected.length);
    if (!hasConverged || connected.length < this.hosts.length || this.#plan.detectionMs) this.#scheduleGossip();
  }

  #detectFailures(): void {
    const { detectionMs } = this.#plan, nowMs = this.clock.monotonicMs();
    if (detectionMs === undefined) return;
    const { connected } = this;
    for (const observer of this.hosts) {
      const dead = this.hosts.filter((peer) => {
        if (peer === observer) return false;
        const pair = `${this.hosts.indexOf(observer)}${this.hosts.indexOf(peer)}`;
        const isReachable = connected.includes(observer) && connected.includes(peer);
        if (isReachable) this.#lastContactMs.set(pair, nowMs);
        return !isReachable && nowMs - (this.#lastContactMs.get(pair) ?? nowMs) >= detectionMs;
      }).map(({ nodeId }) => nodeId).join();
      if (dead === this.#announced.get(observer)) continue;
      this.#announced.set(observer, dead);
      this.#announce([observer]);
    }
  }

  #announce(observers = this.hosts): void {
    for (const observer of observers) {
      const members = this.hosts.map((host, index): MemberStatus => {
        const member = memberOf(host.nodeId, { self: host === observer }), drivers = this.#drivers.get(host) ?? [];
        const isDead = this.#announced.get(observer)?.includes(host.nodeId);
        const { state = isDead ? "dead" : "alive", ...changes } = this.#changes.get(host) ?? {};
        const metadata = {
          ...member.metadata!,
          hostname: `knot${index + 1}`,
          zone: host.plan.zone ?? "",
          runtimes: drivers.filter((name) => name === "docker" || name === "podman"),
          ...changes,
          services: { drivers, snapshotStorage: host.plan.snapshots?.store?.storageId, ...changes.services },
        };
        return { ...member, state, metadata };
      });
      const bystanders = this.#plan.bystanders?.map((id) => memberOf(id, { self: false })) ?? [];
      observer.disk.clockIsSure = members.length === 1 || members.some(({ self, state }) => !self && state === "alive");
      observer.disk.setStatus({ members: [...members, ...bystanders] });
    }
  }
}

type Creation = Extract<Write, { op: "create" }>;

/** The fields of a template whose spaces have a setup. */
export const SETUP_SCRIPTS = { on_create_script: "sleep 8", on_start_script: "sleep 3" };

/** Returns the write that creates a template, whose name is its ID. */
export function templateRecord(
  id: string,
  plan: SimulatedTemplate,
  more: Readonly<Record<string, Value>> = {},
): Creation {
  const fields = { name: id, platform: plan.platform, job: JSON.stringify(plan), active: true, ...more };
  return { op: "create", kind: "template", id, fields };
}

/** Returns the write that creates a space of Ana's with the template `box`. */
export function spaceRecord(id: string, fields: Readonly<Record<string, Value>>): Creation {
  return { op: "create", kind: "space", id, fields: { user_id: "ana", template_id: "box", ...fields } };
}

/** Creates the contents of a volume: a tar archive with one file. */
export function archiveOf(text: string): Buffer {
  const archive = Buffer.alloc((3 + Math.ceil(text.length / 512)) * 512);
  archive.write("volume/file", 0);
  archive.write(text.length.toString(8), 124);
  archive.write("ustar", 257);
  archive.write(text, 512);
  return archive;
}

/** Returns the text of an {@link archiveOf}, or "" for an empty volume. */
export function textIn(archive: Uint8Array | undefined): string {
  const end = archive?.indexOf(0, 512) ?? -1;
  return end <= 512 ? "" : new TextDecoder().decode(archive!.subarray(512, end));
}

/** Caches the pairs of states whose merge changes nothing, because comparing is slow. */
const compared = new WeakMap<RecordState, RecordState>();

/** Lists the replicated records of `from` that would change those of `to`. */
function pendingRecords(from: Host, to: Host): RecordState[] {
  return [...from.disk.states].filter(([key, state]) => {
    const known = to.disk.states.get(key);
    if (known === undefined) return !isLocalKind(state.kind);
    if (known === state || compared.get(state) === known || isLocalKind(state.kind)) return false;
    const isNew = recordVersion(mergeRecords(known, state)) !== recordVersion(known);
    if (!isNew) compared.set(state, known);
    return isNew;
  }).map(([, state]) => state);
}

/** Describes a live member of the current release. */
export function memberOf(id: string, { self }: { self: boolean }): MemberStatus {
  return {
    id,
    self,
    state: "alive",
    incarnation: 1,
    metadata: {
      address: "",
      zone: "",
      hostname: id,
      version: "",
      apiEndpoint: "",
      bootId: "",
      startedAtMs: 0,
      publicKey: "",
      clusterKeyId: "",
      protocolMin: 1,
      protocolMax: PROTOCOL_MAX,
      clusterId: "",
      saidAt: 1,
    },
    lastContactMs: undefined,
    roundTripMs: undefined,
    records: undefined,
    inSync: true,
    shortId: id,
    label: id,
    problem: undefined,
    packetsBlocked: false,
    streamsBlocked: false,
    relayed: false,
    clockOffsetMs: undefined,
  };
}
