/** Three simulated hosts, two of which also store snapshots, and one space whose every edit is tracked. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { type Random, seededRandom } from "../../../src/base/mod.ts";
import { isLocalKind } from "../../../src/cluster/records/mod.ts";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import {
  isInProgress,
  isRestoring,
  isSnapshotRequested,
  moveStatusOf,
  type Space,
  spaceOf,
  statusOf,
} from "../../../src/model/spaces/mod.ts";
import type { UnusedVolume } from "../../../src/runtime/volumes/mod.ts";
import { MemoryRepositories } from "../../fakes/memory_snapshots.ts";
import { silentLog } from "../../fakes/silent_log.ts";
import { SimulatedNetwork } from "../moves/network.ts";
import { Host } from "../spaces/host.ts";
import { memberOf, pendingRecords } from "../spaces/world.ts";
import { VirtualClock } from "../virtual_clock.ts";

const TICK_MS = 1_000, HOUR_MS = 3_600_000, DAY_MS = 24 * HOUR_MS;
const SETTLE_TIMEOUT_MS = HOUR_MS;
const SNAPSHOTS = {
  intervalMs: HOUR_MS,
  keep: { hourly: 2, daily: 0, weekly: 0 },
  maxBytes: Infinity,
  maxRepositoryBytes: Infinity,
};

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

/** Ana's space `shop` has a volume of its own and one of hers. Passing time checks that no edit has disappeared. */
export class FilesWorld implements Disposable {
  readonly clock = new SkippingClock();
  readonly random: Random;
  readonly hosts: readonly Host[];
  readonly stores = [undefined, new MemoryRepositories("b"), new MemoryRepositories("c")] as const;
  /** Servers that announce themselves as knot 0.3. */
  readonly outdated = new Set<Host>();
  /** A volume was destroyed, which a space can notice many moves later. */
  hasLostVolumes = false;
  readonly #network = new SimulatedNetwork(this.clock);
  /** The edits that some volume must still have. */
  readonly #edits = new Set<string>();
  #editCount = 0;
  /** The servers that have all of each server's records. Comparing them again would dominate the run time. */
  readonly #inSync = new Map<Host, Set<Host>>();

  private constructor(seed: number) {
    const { clock } = this, random = this.random = seededRandom(seed);
    clock.settleAlways();
    this.hosts = this.stores.map((store, index) => {
      const nodeId = `00000000-0000-7000-8000-00000000000${index + 1}`;
      return new Host({
        nodeId,
        engines: [index === 1 ? "podman" : "docker"],
        clock,
        random,
        log: silentLog(),
        links: this.#network.linksOf(nodeId),
        snapshots: { config: SNAPSHOTS, store },
        onViolation() {},
        announce() {},
      });
    });
    for (const host of this.hosts) host.disk.onChange(({ kind }) => isLocalKind(kind) || this.#inSync.delete(host));
  }

  /** Starts the servers, with the space running on the first. */
  static async start(seed = 1): Promise<FilesWorld> {
    const world = new FilesWorld(seed), [{ disk, nodeId: node_id }] = world.hosts;
    const job = JSON.stringify({ platform: "container", volumes: ["SPACE-work", "USER-home"] });
    const wanted = { run: true, request: "first", restart: false, renew: false };
    const space = { name: "shop", user_id: "ana", template_id: "box", node_id, wanted };
    await disk.write([
      { op: "create", kind: "user", id: "ana", fields: { username: "ana", email: "ana@example.com" } },
      { op: "create", kind: "template", id: "box", fields: { name: "box", platform: "container", job, active: true } },
      { op: "create", kind: "space", id: "00000000-0000-7000-8000-00000000feed", fields: space },
    ]);
    await world.settle();
    world.edit();
    return world;
  }

  /** Returns the space as a server sees it, under whichever ID it has. */
  space({ disk }: Host = this.connected[0] ?? this.hosts[0]): Space | undefined {
    const record = disk.list("space").at(-1);
    return record && spaceOf(disk, record);
  }

  /** The space's host. */
  get host(): Host {
    return this.hosts.find(({ nodeId }) => nodeId === this.space()?.node_id)!;
  }

  /** The servers that run and can reach each other. */
  get connected(): Host[] {
    return this.hosts.filter(({ nodeId }) => !this.#network.isolated.has(nodeId));
  }

  /** Adds an edit to each volume, wherever the space is running. */
  edit(): void {
    for (const { contents, name } of this.#mounted()) {
      const edit = `e${++this.#editCount}`;
      contents.set(name, archiveOf([...editsIn(contents.get(name)), edit].join(" ")));
      this.#edits.add(edit);
    }
  }

  /** Returns the edits in the running space's own volume. */
  read(): string[] {
    const own = this.#mounted().filter(({ target }) => target.endsWith("work"));
    assert.equal(own.length, 1, "The space must run exactly once");
    return editsIn(own[0].contents.get(own[0].name));
  }

  isolate(host: Host): void {
    this.#network.isolate(host.nodeId);
    this.#announce();
  }

  kill(host: Host): void {
    host.kill();
    this.isolate(host);
  }

  /** Changes volumes outside knot. Only the edits that this removes may be missing afterwards. */
  destroy(change: () => void): void {
    this.#checkEdits();
    change();
    this.hasLostVolumes = true;
    // The deletion of an aborted copy may be under way, because its original existed a moment ago.
    const aborted = this.hosts.flatMap(({ disk }) => disk.list("volume_copy"))
      .filter(({ fields }) => fields.is_aborted)
      .flatMap(({ fields }) => Object.values(fields.volumes as Record<string, string>));
    for (const edit of this.#missingEdits(aborted)) this.#edits.delete(edit);
  }

  /** Copies the servers' data directories, and returns a function that kills them and puts the copies back. */
  copyDataDirectories(hosts: readonly Host[]): () => Promise<void> {
    const saved = hosts.map(({ disk }) => [...disk.states.values()]);
    return async () => {
      for (const host of hosts) this.kill(host);
      await this.clock.run(TICK_MS); // Writes in flight must not reach the copies.
      hosts.forEach(({ disk }, index) => disk.rollBack(saved[index]));
      this.#inSync.clear();
    };
  }

  async pass(durationMs: number, tickMs = TICK_MS): Promise<void> {
    for (let leftMs = durationMs; leftMs > 0; leftMs -= tickMs) {
      await this.clock.run(Math.min(leftMs, tickMs));
      const { connected } = this;
      for (const from of connected) {
        const inSync = this.#inSync.get(from) ?? new Set([from]);
        for (const to of connected.filter((to) => !inSync.has(to) && !to.isDiskFull)) {
          to.disk.accept(pendingRecords(from, to));
          this.#inSync.set(from, inSync.add(to));
        }
      }
      this.#checkEdits();
    }
  }

  /** Lets days pass, of which only the last hour is simulated. */
  async passDays(days: number): Promise<void> {
    this.clock.skippedMs += days * DAY_MS;
    await this.pass(HOUR_MS + 60_000, HOUR_MS / 8);
  }

  async until(check: () => boolean): Promise<void> {
    for (let waitedMs = 0; !check(); waitedMs += TICK_MS) {
      if (waitedMs > SETTLE_TIMEOUT_MS) assert.fail(`Timed out until ${check}: ${JSON.stringify(this.space())}`);
      await this.pass(TICK_MS);
    }
  }

  async during<T>(task: Promise<T>): Promise<T> {
    let isDone = false;
    void Promise.allSettled([task]).then(() => isDone = true);
    await this.until(() => isDone);
    return await task;
  }

  /** Waits for a request, ends all faults, and waits until the servers agree and have nothing left to do. */
  async settle(request?: Promise<unknown>): Promise<void> {
    if (request) await this.during(request);
    this.#network.isolated.clear();
    this.#announce();
    for (const store of this.stores) if (store) store.isFull = false;
    for (const host of this.hosts) {
      host.hasFaults = host.isDiskFull = false;
      host.start();
    }
    await this.pass(10_000);
    await this.until(() => this.#isSettled());
    await this.pass(15_000, 5_000);
    await this.until(() => this.#isSettled());
  }

  /** Requests a move through its target. */
  move(to: Host): Promise<unknown> {
    return to.spaces!.moves.request(OPERATOR, this.space(to)!, { node_id: to.nodeId });
  }

  /** Lists a server's unused volumes. */
  unused({ spaces }: Host): Promise<UnusedVolume[]> {
    return this.during(spaces!.unusedVolumes.list(OPERATOR));
  }

  [Symbol.dispose](): void {
    for (const host of this.hosts) this.kill(host);
  }

  #isSettled(): boolean {
    const space = this.space();
    if (!this.hosts.every((host) => this.space(host)?.version === space?.version)) return false;
    return space === undefined || !(isInProgress(moveStatusOf(space)) || isRestoring(space) ||
      isSnapshotRequested(space) || ["starting", "stopping"].includes(statusOf(space)));
  }

  #announce(): void {
    const { connected } = this;
    for (const observer of this.hosts) {
      const members = this.hosts.map((host, index) => {
        const self = host === observer, isAlive = self || (connected.includes(host) && connected.includes(observer));
        const member = memberOf(host.nodeId, { self, runtimes: [host.engines[0].name] });
        const services = { snapshotStorage: this.stores[index]?.storageId };
        const metadata = { ...member.metadata!, protocolMax: this.outdated.has(host) ? 3 : 4, services };
        return { ...member, metadata, state: isAlive ? "alive" as const : "dead" as const };
      });
      observer.disk.clockIsSure = connected.includes(observer);
      observer.disk.setStatus({ members });
    }
  }

  #mounted(): { contents: Map<string, Uint8Array>; name: string; target: string }[] {
    return this.hosts.flatMap((host) => {
      const [engine] = host.engines, spaceId = this.space(host)?.space_id;
      return engine.runningSpecs().filter(({ labels }) => spaceId !== undefined && labels["knot.space"] === spaceId)
        .flatMap(({ mounts }) => mounts.filter(({ target }) => /work$|home$/.test(target)))
        .map(({ source: name, target }) => ({ contents: engine.volumeContents, name, target }));
    });
  }

  #missingEdits(ignoredVolumes: readonly string[] = []): string[] {
    const volumes = this.hosts.flatMap(({ engines }) => [...engines[0].volumeContents]);
    const found = new Set(volumes.flatMap(([name, archive]) => ignoredVolumes.includes(name) ? [] : editsIn(archive)));
    return [...this.#edits.difference(found)];
  }

  #checkEdits(): void {
    assert.deepEqual(this.#missingEdits(), [], "Edits are in no volume");
  }
}

/** Creates a tar archive with one file. */
function archiveOf(contents: string): Buffer {
  const archive = Buffer.alloc((3 + Math.ceil(contents.length / 512)) * 512);
  archive.write("volume/file", 0);
  archive.write(contents.length.toString(8), 124);
  archive.write("ustar", 257);
  archive.write(contents, 512);
  return archive;
}

function editsIn(archive: Uint8Array | undefined): string[] {
  const end = archive?.indexOf(0, 512) ?? -1;
  return end <= 512 ? [] : new TextDecoder().decode(archive!.subarray(512, end)).split(" ");
}
