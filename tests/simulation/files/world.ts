/** Three simulated hosts, two of which also store snapshots, and one space whose every edit is tracked. */

import assert from "node:assert/strict";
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
import type { CatalogEntry } from "../../../src/runtime/snapshots/protocol.ts";
import { REPOSITORY_KIND } from "../../../src/runtime/snapshots/repository.ts";
import type { UnusedVolume } from "../../../src/runtime/volumes/mod.ts";
import { MemoryRepositories } from "../../fakes/memory_snapshots.ts";
import {
  archiveOf,
  HOUR_MS,
  SETUP_SCRIPTS,
  SpaceCluster,
  spaceRecord,
  templateRecord,
  textIn,
  WANTED,
} from "../spaces/cluster.ts";
import type { Host } from "../spaces/host.ts";

/** Ana's second space, which stays on the first server and writes to the home volume that she has there. */
const SIBLING_ID = "00000000-0000-7000-8000-00000000b109";
/** The name of a fork of `shop`, which also shares that volume. */
export const FORK_NAME = "copy";
const SNAPSHOTS = {
  intervalMs: HOUR_MS,
  keep: { hourly: 2, daily: 0, weekly: 0 },
  maxBytes: Infinity,
  maxRepositoryBytes: Infinity,
};

/** What one repository holds of a snapshot. */
interface SnapshotPart {
  readonly id: string;
  readonly edits: readonly string[];
  /** Checks whether the repository has its data now. */
  hasData(): boolean;
}

/** Ana's space `shop` has a volume of its own and one of hers. Passing time checks that no edit has disappeared. */
export class FilesWorld extends SpaceCluster {
  readonly stores = this.hosts.map(({ plan }) => plan.snapshots!.store);
  /** A volume was destroyed, which a space can notice many moves later. */
  hasLostVolumes = false;
  /** A restore may overwrite a home volume, whose edits must then be in a snapshot. Nobody edits a home meanwhile. */
  isRestoringHome = false;
  /** The parts of the snapshots that a deletion has reported as purged. */
  readonly purged: SnapshotPart[] = [];
  /** The edits that some volume must still have. */
  readonly #edits = new Set<string>();
  #editCount = 0;

  /** Starts the servers, with the space running on the first. So does Ana's space `blog`, if she has it. */
  static async start(seed = 1, { hasSibling = false } = {}): Promise<FilesWorld> {
    const config = { ...SNAPSHOTS };
    const hosts = [undefined, new MemoryRepositories("b"), new MemoryRepositories("c")].map((store, index) => ({
      engines: [index === 1 ? "podman" : "docker"] as const,
      snapshots: { config, store },
    }));
    const world = new FilesWorld({ seed, hosts, detectionMs: 0 });
    const space = { node_id: world.hosts[0].nodeId, wanted: WANTED, repo: "https://git.test/shop.git" };
    await world.begin([
      templateRecord("box", { platform: "container", volumes: ["SPACE-work", "USER-home"] }, SETUP_SCRIPTS),
      spaceRecord("00000000-0000-7000-8000-00000000feed", { ...space, name: "shop" }),
      ...hasSibling ? [spaceRecord(SIBLING_ID, { ...space, name: "blog" })] : [],
    ]);
    await world.settle();
    world.edit();
    return world;
  }

  /** Returns the space as a server sees it, under whichever ID it has. */
  space({ disk }: Host = this.connected[0] ?? this.hosts[0]): Space | undefined {
    const record = disk.list("space").findLast(({ id, fields }) => id !== SIBLING_ID && fields.name !== FORK_NAME);
    return record && spaceOf(disk, record);
  }

  /** Returns all spaces that a server knows: the space, its sibling and its fork. */
  spaces({ disk }: Host = this.connected[0] ?? this.hosts[0]): Space[] {
    return disk.list("space").map((record) => spaceOf(disk, record));
  }

  /** Sets the size limit of every repository. */
  limitRepositories(maxRepositoryBytes: number): void {
    Object.assign(this.hosts[0].plan.snapshots!.config, { maxRepositoryBytes });
  }

  /** Lists the parts of snapshots in the catalogs, except where a rollback has erased the record with the password. */
  catalogEntries(): SnapshotPart[] {
    const repositories = this.stores.flatMap((store) => [...store?.repositories ?? []])
      .filter(([id]) => this.hosts.some(({ disk }) => disk.get(REPOSITORY_KIND, id))).map(([, repository]) =>
        repository
      );
    return repositories.flatMap(({ catalog, snapshots }) =>
      (JSON.parse(catalog ?? "{}").entries as CatalogEntry[] ?? []).map(({ id, restic_id }) => ({
        id,
        hasData: () => snapshots.has(restic_id),
        edits: Object.values(snapshots.get(restic_id) ?? {}).flatMap((text) => editsIn(Uint8Array.fromBase64(text))),
      }))
    );
  }

  /** Stops tracking the edits that a restore has overwritten, because retention may now prune their snapshot. */
  endHomeRestore(): void {
    this.checkInvariants();
    for (const edit of this.#missingEdits()) this.#edits.delete(edit);
    this.isRestoringHome = false;
  }

  /** The space's host. */
  get host(): Host {
    return this.hosts.find(({ nodeId }) => nodeId === this.space()?.node_id)!;
  }

  /** Adds an edit to each volume, wherever the space or its sibling is running. */
  edit(): void {
    for (const { contents, name, target } of [...this.#mounted(), ...this.#mounted(SIBLING_ID)]) {
      if (this.isRestoringHome && target.endsWith("home")) continue;
      const edit = `e${++this.#editCount}`;
      contents.set(name, archiveOf([...editsIn(contents.get(name)), edit].join(" ")));
      this.#edits.add(edit);
    }
  }

  /** Returns the edits in a running space's own volume. */
  read(spaceId?: string): string[] {
    const own = this.#mounted(spaceId).filter(({ target }) => target.endsWith("work"));
    assert.equal(own.length, 1, "The space must run exactly once");
    return editsIn(own[0].contents.get(own[0].name));
  }

  /** Returns the edits in the home volume that the sibling has mounted. There are none unless it runs. */
  readSibling(): string[] {
    const home = this.#mounted(SIBLING_ID).filter(({ target }) => target.endsWith("home"));
    return home.flatMap(({ contents, name }) => editsIn(contents.get(name)));
  }

  /** Changes volumes outside knot. Only the edits that this removes may be missing afterwards. */
  destroy(change: () => void): void {
    this.checkInvariants();
    change();
    this.hasLostVolumes = true;
    // The deletion of an aborted copy may be under way, because its original existed a moment ago.
    const aborted = this.hosts.flatMap(({ disk }) => disk.list("volume_copy"))
      .filter(({ fields }) => fields.is_aborted)
      .flatMap(({ fields }) => Object.values(fields.volumes as Record<string, string>));
    for (const edit of this.#missingEdits(aborted)) this.#edits.delete(edit);
  }

  /** Waits for a request, ends all faults, and waits until the servers agree and have nothing left to do. */
  async settle(request?: Promise<unknown>): Promise<void> {
    if (request) await this.during(request);
    for (const store of this.stores) if (store) store.isFull = false;
    this.limitRepositories(Infinity);
    this.heal();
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

  protected override checkInvariants(): void {
    super.checkInvariants();
    const missing = this.#missingEdits();
    const saved = this.isRestoringHome && missing.length > 0 ? this.catalogEntries().flatMap(({ edits }) => edits) : [];
    assert.deepEqual(missing.filter((edit) => !saved.includes(edit)), [], "Edits exist nowhere");
  }

  #isSettled(): boolean {
    const space = this.space();
    if (!this.isIdle || !this.hosts.every((host) => this.space(host)?.version === space?.version)) return false;
    return !this.spaces().some((one) =>
      isInProgress(moveStatusOf(one)) || isRestoring(one) || isSnapshotRequested(one) ||
      ["starting", "stopping"].includes(statusOf(one))
    );
  }

  #mounted(id?: string): { contents: Map<string, Uint8Array>; name: string; target: string }[] {
    return this.hosts.flatMap((host) => {
      const [engine] = host.engines, spaceId = id ?? this.space(host)?.space_id;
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
}

function editsIn(archive: Uint8Array | undefined): string[] {
  return textIn(archive).split(" ").filter(Boolean);
}
