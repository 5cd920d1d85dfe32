import { isDeepStrictEqual } from "node:util";
import { Mutex } from "../../base/mod.ts";
import type { Driver, DriverInstance, DriverName, Instance } from "../drivers/mod.ts";
import type { Node, Write } from "../../cluster/node/mod.ts";
import { OwnerIndex } from "../../model/accounts/mod.ts";
import type { RecordView } from "../../cluster/records/mod.ts";
import {
  type DeletedSpaces,
  pendingSeedOf,
  RETENTION_MS,
  shortHash,
  type Space,
  volumeLossOf,
} from "../../model/spaces/mod.ts";
import type { JobVolume, Mount } from "../../model/templates/mod.ts";
import { bindingOf, holds, identifyVolumes, latestMovedCopy, resolveVolume } from "./bindings.ts";
import {
  addVolume,
  bindVolumes,
  EntryFields,
  extendLineage,
  isTracked,
  type LedgerEntry,
  type LedgerSpace,
  NEW_ENTRY,
  type Provenance,
  removeVolume,
  setSpace,
} from "./ledger_entry.ts";
import { commit } from "./records.ts";

/**
 * Access to the ledger entries of other servers that share a scheduler with this one. Each publishes its entries in the
 * scheduler, as part of its claim on a space.
 */
export interface PeerClaims {
  /** Updates {@link VolumeLedger.peerEntries}. */
  refresh(driver: Driver): Promise<unknown>;
}

/** The volumes of the instance that a space is about to get. */
interface Assignment {
  readonly volumes: readonly JobVolume[];
  readonly mounts: readonly Mount[];
  /** Rendered names that the runtime already uses for unrelated volumes. */
  readonly foreign: readonly string[];
  /** The template's unrendered volume definition. */
  readonly source: string;
  readonly jobHash?: string;
}

/**
 * Records which volumes belong to each space of this server. Entries are written before any volume is created, so a
 * crash or a deletion never loses track of one. Methods that write throw if the write is not committed.
 */
export class VolumeLedger implements DeletedSpaces {
  readonly #node: Node;
  /** Serializes changes, so that two spaces cannot claim the same name. */
  readonly #mutex = new Mutex();
  readonly #parsed = new WeakMap<RecordView, LedgerEntry>();
  /** Entries of other hosts in shared runtimes, as of the last listing of their claims. */
  readonly #peerEntries = new Map<DriverName, readonly LedgerEntry[]>();
  /** Entries by owner, so that a user's list of spaces does not read them all. Lives as long as the node. */
  #owned: OwnerIndex | undefined;

  constructor(node: Node) {
    this.#node = node;
  }

  get(spaceId: string): LedgerEntry | undefined {
    const record = this.#node.get("kept_volume", spaceId);
    return record && !record.fields.is_released ? this.#parse(record) : undefined;
  }

  list(): LedgerEntry[] {
    return this.#node.list("kept_volume").filter(({ fields }) => !fields.is_released).map((record) =>
      this.#parse(record)
    );
  }

  /** Lists the entries of the other spaces in the same runtime, which may share a volume or want the same name. */
  neighborsOf({ space_id, engine }: LedgerEntry): LedgerEntry[] {
    const local = this.list().filter((other) => other.engine === engine && other.space_id !== space_id);
    return [...local, ...this.peerEntries(engine)];
  }

  /** Lists the entries that other hosts have in a shared runtime. */
  peerEntries(engine: DriverName): readonly LedgerEntry[] {
    return this.#peerEntries.get(engine) ?? [];
  }

  /** Sets the entries of other hosts, by space ID. */
  setPeerEntries(engine: DriverName, entries: ReadonlyMap<string, unknown>): void {
    this.#peerEntries.set(
      engine,
      [...entries].map(([space_id, fields]) => ({ space_id, ...EntryFields.parse(fields) })),
    );
  }

  /**
   * Records a takeover on a scheduler. The new host passes the `fields` of the previous host's entry. The previous host
   * passes undefined, to release its entry.
   */
  async replace(spaceId: string, fields: object | undefined): Promise<void> {
    await this.#mutex.run(async () => {
      if (fields !== undefined) return await this.#save({ ...EntryFields.parse(fields), space_id: spaceId });
      // Not deleted, because a tombstone is permanent and the space may return.
      const { kind } = await this.#node.write([{
        op: "update",
        kind: "kept_volume",
        id: spaceId,
        fields: { is_released: true },
      }]);
      if (kind !== "committed") throw new Error(`Cannot release the volumes of space ${spaceId}: ${kind}`);
    });
  }

  isDeleted({ space_id }: LedgerEntry): boolean {
    return this.#node.get("space", space_id) === undefined;
  }

  deleted(userId?: string): LedgerEntry[] {
    this.#owned ??= new OwnerIndex(this.#node, "kept_volume", ({ fields }) => [Object(fields.space).user_id]);
    const entries = userId === undefined ? this.list() : this.#owned.of(userId).flatMap((id) => this.get(id) ?? []);
    return entries.filter((entry) =>
      this.isDeleted(entry) && !entry.has_departed && !entry.is_prebuild && entry.deleted_ms < RETENTION_MS
    );
  }

  handOver(oldId: string, newId: string): ReturnType<DeletedSpaces["handOver"]> {
    const old = EntryFields.parse(this.get(oldId));
    const renamed = Object.entries(old.volumes).map(([name, id]) => [name.replaceAll(oldId, newId), id]);
    const fields = { ...old, volumes: Object.fromEntries(renamed), origins: {}, deleted_ms: 0 };
    return {
      writes: [
        { op: "delete", kind: "kept_volume", id: oldId },
        { op: "create", kind: "kept_volume", id: newId, fields },
      ],
      volume_data: Object.fromEntries(
        renamed.filter(([name, id]) => name !== id).map(([name, id]) => [name, { id, type: old.engine }]),
      ),
    };
  }

  /**
   * Ensures that a space has an entry for a driver, with the volumes of its `volume_data` and those in `found`. Volumes
   * that it had in another runtime become unused.
   */
  async adopt(space: LedgerSpace, engine: DriverName, found: readonly string[]): Promise<void> {
    await this.#mutex.run(async () => {
      const known = this.get(space.space_id);
      const isNew = known?.engine !== engine;
      const fields = EntryFields.parse(
        isNew ? { ...NEW_ENTRY, space, engine, origins: known?.origins, pending_seed: pendingSeedOf(space) } : known,
      );
      const inherited = isNew ? Object.entries(space.volume_data).map(([rendered, { id }]) => [rendered, id]) : [];
      fields.adopted.push(...inherited.map(([, name]) => name));
      for (const [rendered, name] of [...inherited, ...found.map((name) => [name, name])]) {
        if (addVolume(fields, rendered, name)) fields.is_identified = false;
      }
      await this.#save({ ...fields, space_id: space.space_id });
    });
  }

  /** Binds a space to the volumes of a move or restore. Those that they replace become unused. */
  async rebind(
    space: LedgerSpace,
    engine: DriverName,
    names: Readonly<Record<string, string>>,
    provenance: Provenance = {},
  ): Promise<void> {
    await this.adopt(space, engine, []);
    await this.update(space.space_id, (entry) => {
      setSpace(entry, space);
      bindVolumes(entry, names, provenance);
    });
  }

  /** Records that a new space is a prebuild. Its own volumes are then deleted as soon as the space is. */
  async markPrebuild(space: LedgerSpace, engine: DriverName): Promise<void> {
    await this.adopt(space, engine, []);
    await this.update(space.space_id, (entry) => entry.is_prebuild = true);
  }

  /** Returns the lineage of each volume that a space uses, by binding. Lost volumes have none. */
  lineageOf({ bindings, dropped, lineage }: LedgerEntry, { volume_loss }: Space): Record<string, string[]> {
    // The space's record is checked for lost volumes too, because a ledger that was restored from a backup may not know
    // of the loss.
    const isIntact = (name: string) => !dropped.includes(name) && !volume_loss?.volumes.includes(name);
    return Object.fromEntries(
      Object.entries(bindings).filter(([, name]) => isIntact(name) && Object.hasOwn(lineage, name))
        .map(([binding, name]) => [binding, lineage[name]]),
    );
  }

  /**
   * Adds a move attempt to the lineage of the volumes that it is about to read. If the attempt fails, this proves to
   * its target that the originals still exist, so that it can delete its partial copy.
   */
  async recordAttempt(spaceId: string, names: readonly string[], attemptId: string): Promise<void> {
    await this.update(spaceId, (entry) => {
      for (const name of names.filter((name) => holds(entry, name))) {
        entry.lineage[name] = extendLineage(attemptId, entry.lineage[name]);
      }
    });
  }

  /** Returns the write that records a space's move to another server. */
  departure(spaceId: string): Write {
    return { op: "update", kind: "kept_volume", id: spaceId, fields: { has_departed: true } };
  }

  /**
   * Marks a space as departed if its record shows a completed move away from this server. The handover normally does
   * that, but restoring the database from a backup can undo it.
   */
  async trackDeparture({ space_id, node_id, move_state: move, move_proven = 0 }: Space): Promise<void> {
    const isComplete = move?.to === node_id && (move.phase === "done" || move_proven >= move.sequence);
    if (!isComplete || move.from !== this.#node.status().nodeId || this.get(space_id)?.has_departed !== false) return;
    await this.update(space_id, (entry) => entry.has_departed = true);
  }

  /**
   * Brings an entry up to date with the space's record and with the volumes that its instances mount. Runs before each
   * step of the reconciler, because the step may remove those instances.
   */
  async track(space: Space, instances: readonly DriverInstance[]): Promise<void> {
    if (isTracked(this.get(space.space_id), space, instances)) return;
    for (const instance of instances) {
      const { name: engine } = instance.driver;
      if ((this.get(space.space_id)?.engine ?? engine) !== engine) continue;
      await this.adopt(
        space,
        engine,
        (instance.volumes ?? []).filter(({ fromImage }) => !fromImage).map(({ name }) => name),
      );
      await this.recordImageVolumes(instance);
    }
    await this.update(space.space_id, (entry) => {
      for (const { requestId } of instances) {
        entry.origins[requestId] ??= { user_id: entry.space.user_id, job_hash: "" };
      }
      setSpace(entry, space);
      entry.deleted_ms = 0;
      entry.loss = volumeLossOf(space) ?? null;
    });
  }

  /** Assigns bindings to the volumes that an entry knows by name only; see {@link identifyVolumes}. */
  async identify(
    spaceId: string,
    volumes: readonly JobVolume[],
    { isSameSpec }: { isSameSpec: boolean },
  ): Promise<void> {
    await this.update(spaceId, (own) => {
      own.bindings = identifyVolumes(volumes, { own, others: this.neighborsOf(own), isSameSpec });
      own.is_identified = true;
    });
  }

  /**
   * Records the instance that a space is about to get, and returns the runtime names of its volumes by rendered name.
   * Requires {@link adopt}.
   */
  async assign(
    space: Space,
    { volumes, mounts, foreign, source, jobHash = "" }: Assignment,
  ): Promise<Map<string, string>> {
    const names = new Map<string, string>();
    const literals = source.split(/[\s:"',]+/);
    await this.update(space.space_id, (own) => {
      const others = this.neighborsOf(own);
      for (const volume of volumes) {
        const name = resolveVolume(volume, {
          own,
          others,
          isLiteral: literals.includes(volume.name),
          isForeign: foreign.includes(volume.name),
          target: mounts.find((mount) => mount.source === volume.name)?.target,
        });
        own.bindings[bindingOf(volume, space.user_id)] = name;
        own.dropped = own.dropped.filter((other) => other !== name);
        delete own.protections[name];
        addVolume(own, volume.name, name);
        names.set(volume.name, name);
      }
      own.origins[space.wanted.request] = { user_id: space.user_id, job_hash: jobHash };
    });
    if (this.get(space.space_id) === undefined) throw new Error(`Space "${space.name}" was deleted while starting`);
    return names;
  }

  /** Returns the name of the volume for a directory that a space's image declares, and records it if it is new. */
  async reserveImageVolume(spaceId: string, target: string): Promise<string> {
    let name = `${spaceId}${target.replace(/[^\w.]+/g, "-").slice(0, 40)}-${shortHash(target).slice(0, 6)}`;
    await this.update(spaceId, (entry) => {
      const binding = bindingOf({ owner: "image", key: target });
      name = entry.bindings[binding] ??= latestMovedCopy(entry, binding) ?? name;
      entry.dropped = entry.dropped.filter((other) => other !== name);
      addVolume(entry, name, name);
    });
    return name;
  }

  /** Records the anonymous volumes that the engine gave a container of knot 0.2, so that its successor mounts them. */
  async recordImageVolumes({ spaceId, volumes = [], driver }: DriverInstance): Promise<void> {
    await this.update(spaceId, (entry) => {
      if (entry.engine !== driver.name) return;
      for (const { name, target } of volumes.filter(({ fromImage }) => fromImage)) {
        entry.bindings[bindingOf({ owner: "image", key: target })] ??= name;
        if (addVolume(entry, name, name)) entry.adopted.push(name);
      }
    });
  }

  /** Records the job hash of an instance whose hash is unknown, so that later changes of its job can be detected. */
  async recordBaseline({ spaceId, requestId }: Instance, jobHash: string): Promise<void> {
    if (this.get(spaceId)?.origins[requestId]?.job_hash) return;
    await this.update(spaceId, ({ origins: { [requestId]: origin } }) => {
      if (origin !== undefined) origin.job_hash ||= jobHash;
    });
  }

  /** Records that this instance is the space's only one. Volumes that it does not mount become unused. */
  async retainOnly({ spaceId, requestId, volumes }: Instance): Promise<void> {
    await this.update(spaceId, (entry) => {
      entry.origins = Object.fromEntries(Object.entries(entry.origins).filter(([id]) => id === requestId));
      if (volumes === undefined) return;
      for (const { name, target, fromImage } of volumes) {
        const binding = bindingOf({ owner: "image", key: target });
        if (!fromImage && entry.bindings[binding] === name) delete entry.bindings[binding]; // The job declares it now.
      }
      entry.dropped = Object.values(entry.volumes).filter((name) => !volumes.some((volume) => volume.name === name));
    });
  }

  /** Forgets a volume that was deleted. */
  async forgetVolume(spaceId: string, name: string): Promise<void> {
    await this.update(spaceId, (entry) => removeVolume(entry, name));
  }

  /** Removes the entry of a deleted space. */
  async forget(id: string): Promise<void> {
    await this.#mutex.run(() => commit(this.#node, [{ op: "delete", kind: "kept_volume", id }]));
  }

  /** Applies `change` to a copy of an entry and saves any difference. Does nothing if the space has no entry. */
  async update(spaceId: string, change: (entry: LedgerEntry) => void): Promise<void> {
    await this.#mutex.run(async () => {
      const entry = structuredClone(this.get(spaceId));
      if (entry === undefined) return;
      change(entry);
      await this.#save(entry);
    });
  }

  async #save(entry: LedgerEntry): Promise<void> {
    const { space_id: id, ...fields } = entry;
    const known = this.get(id);
    if (isDeepStrictEqual(known, entry)) return;
    const op = this.#node.get("kept_volume", id) ? "update" : "create";
    const outcome = await this.#node.write([{
      op,
      kind: "kept_volume",
      id,
      fields: { ...fields, is_released: false },
    }]);
    if (outcome.kind !== "committed") {
      throw new Error(`Cannot record the volumes of space "${entry.space.name}": ${outcome.kind}`);
    }
  }

  #parse(record: RecordView): LedgerEntry {
    const entry = this.#parsed.get(record) ?? { space_id: record.id, ...EntryFields.parse(record.fields) };
    this.#parsed.set(record, entry);
    return entry;
  }
}
