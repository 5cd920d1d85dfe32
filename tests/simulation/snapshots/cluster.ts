/** Simulated servers for scripted snapshot scenarios: two hosts, of which the second also stores, and a snapshot server. */

import type { Value } from "../../../src/cluster/node/mod.ts";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { isRestoring, isSnapshotRequested, type Space, spaceOf, statusOf } from "../../../src/model/spaces/mod.ts";
import type { SnapshotBackend, SnapshotInfo } from "../../../src/runtime/snapshots/mod.ts";
import type { Spaces } from "../../../src/runtime/subsystem/mod.ts";
import { MemoryRepositories } from "../../fakes/memory_snapshots.ts";
import { HOUR_MS, SETUP_SCRIPTS, SpaceCluster, spaceRecord, templateRecord, WANTED } from "../spaces/cluster.ts";

const CONFIG: SnapshotBackend["config"] = {
  intervalMs: HOUR_MS,
  keep: { hourly: 2, daily: 0, weekly: 0 },
  maxBytes: Infinity,
  maxRepositoryBytes: 1_000,
};

/** A cluster in which Ana's space `shop` runs on the first server. Users reach the second. */
export class SnapshotCluster extends SpaceCluster {
  readonly stores = [undefined, this.hosts[1].plan.snapshots!.store!, this.hosts[2].plan.snapshots!.store!] as const;

  static async start(): Promise<SnapshotCluster> {
    const cluster = new SnapshotCluster({
      hosts: [
        { zone: "au", snapshots: { config: CONFIG } },
        { zone: "gb", snapshots: { config: CONFIG, store: new MemoryRepositories("far") } },
        { zone: "au", snapshots: { config: CONFIG, store: new MemoryRepositories("near") }, engines: [] },
      ],
      detectionMs: 0,
    });
    const node_id = cluster.hosts[0].nodeId;
    const space = { name: "shop", zone: "au", node_id, wanted: WANTED, port_visibility: { 80: "public" } };
    await cluster.begin([
      templateRecord("box", { platform: "container", volumes: ["SPACE-home"] }, SETUP_SCRIPTS),
      { ...spaceRecord("00000000-0000-7000-8000-00000000feed", space), sets: { shares: ["ana/user/bob"] } },
    ]);
    await cluster.settle();
    return cluster;
  }

  /** The subsystem of the server that users reach. */
  get entry(): Spaces {
    return this.hosts[1].spaces!;
  }

  space(name = "shop"): Space {
    const { disk } = this.hosts[1];
    return spaceOf(disk, disk.findByName("space", "name", name)!);
  }

  /** Starts or kills a server, which all others notice immediately. */
  setAlive(index: number, isAlive: boolean): void {
    if (isAlive) this.revive(this.hosts[index]);
    else this.kill(this.hosts[index]);
  }

  /** Changes a record directly. */
  async edit(kind: string, id: string, fields: Record<string, Value>, sets?: Record<string, string[]>): Promise<void> {
    await this.during(this.hosts[1].disk.write([{ op: "update", kind, id, fields, sets }]));
  }

  /** Reads the volume of a running space. */
  read(name = "shop"): string {
    const { contents, volume } = this.#mountOf(name);
    return new TextDecoder().decode(contents.get(volume));
  }

  write(text: string): void {
    const { contents, volume } = this.#mountOf("shop");
    contents.set(volume, new TextEncoder().encode(text));
  }

  /** Writes to the space and requests a snapshot. Returns its ID, or "" if it failed. */
  async save(text: string): Promise<string> {
    this.write(text);
    await this.settle(this.entry.snapshots.requests.snapshot(OPERATOR, this.space()));
    return this.space().snapshot_state!.handled!.snapshot_id;
  }

  async snapshots(name = "shop"): Promise<readonly SnapshotInfo[]> {
    return (await this.during(this.entry.snapshots.browser.list(OPERATOR, this.space(name)))).snapshots;
  }

  /** Lets time pass, of which only the last hour is simulated. */
  async passHours(hours: number): Promise<void> {
    this.clock.skippedMs += (hours - 1) * HOUR_MS;
    await this.pass(HOUR_MS, HOUR_MS);
  }

  /** Waits for a request, and then until the live hosts have carried out all requests. */
  async settle(request: Promise<unknown> = Promise.resolve()): Promise<void> {
    await this.during(request);
    await this.pass(1_000);
    const isBusy = (space: Space) =>
      isRestoring(space) || isSnapshotRequested(space) || ["starting", "stopping"].includes(statusOf(space));
    await this.until(() =>
      this.isIdle &&
      this.entry.service.list(OPERATOR).every((space) => this.network.isolated.has(space.node_id) || !isBusy(space))
    );
  }

  #mountOf(name: string): { contents: Map<string, Uint8Array>; volume: string } {
    const { node_id, space_id } = this.space(name),
      [engine] = this.hosts.find(({ nodeId }) => nodeId === node_id)!.engines;
    const { mounts } = engine.runningSpecs().find(({ labels }) => labels["knot.space"] === space_id)!;
    return { contents: engine.volumeContents, volume: mounts[0].source };
  }
}
