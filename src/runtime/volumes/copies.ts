/** Tracks the copies that moves create, and binds them as `copy_plan.ts` decides. */

import { isDeepStrictEqual } from "node:util";
import { type Clock, type Entropy, type Logger, Mutex, WorkQueue } from "../../base/mod.ts";
import type { DriverRegistry, Instance } from "../drivers/mod.ts";
import { mixedVersionError, type Node, type Write } from "../../cluster/node/mod.ts";
import type { VolumeLedger } from "./ledger.ts";
import { RECORD_ID_ENTROPY_BYTES, recordId } from "../../cluster/records/mod.ts";
import { findSpace, hostStateOf, isInProgress, type Space } from "../../model/spaces/mod.ts";
import { CopyFields, type CopyStep, planCopy, type VolumeCopy } from "./copy_plan.ts";
import { SpaceLocator } from "./space_locator.ts";
import type { MoveFacts } from "./plan.ts";
import { commit } from "./records.ts";
import { recoverVolumes } from "./recovery.ts";

const KIND = "volume_copy";
const RETRY_MS = 10_000;
const CONCURRENCY = 4;
const CLOSE_TIMEOUT_MS = 1_000;

/** The dependencies of {@link VolumeCopies}. */
export interface VolumeCopiesDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly ledger: VolumeLedger;
  readonly drivers: DriverRegistry;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  /** Called when an attempt is known to have failed, so that its partial copy can be deleted if the original exists. */
  readonly onAborted: () => void;
}

type NewCopy = Omit<VolumeCopy, "id" | keyof CopyTimes>;
type CopyTimes = Pick<VolumeCopy, "used_ms" | "deleted_ms">;

/** This server's copies. Each is recorded before its volumes exist, so a crash cannot orphan them. */
export class VolumeCopies {
  readonly #deps: VolumeCopiesDeps;
  readonly #queue: WorkQueue;
  readonly #binding = new Mutex();
  /** The IDs of the copies that are being written. */
  readonly #receiving = new Set<string>();
  /** The IDs of the copies whose attempt has failed in this process. */
  readonly #aborted = new Set<string>();
  #unsubscribe = (): void => {};

  constructor(deps: VolumeCopiesDeps) {
    this.#deps = deps;
    const onError = (error: unknown, id: string): void => {
      deps.log.debug("Cannot record the outcome of a move", { copy: id, error: String(error) });
      this.#queue.addAfter(id, RETRY_MS);
    };
    this.#queue = new WorkQueue({
      clock: deps.clock,
      concurrency: CONCURRENCY,
      work: (id) => this.#advance(id),
      onError,
    });
  }

  start(): void {
    for (const { id } of this.list()) this.#queue.add(id);
    this.#unsubscribe = this.#deps.node.onChange(({ kind, id }) => {
      if (kind === KIND) this.#queue.add(id);
      if (kind === "space") {
        this.list().filter(({ space_id }) => space_id === id).forEach((copy) => this.#queue.add(copy.id));
      }
    });
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    await this.#queue.close(CLOSE_TIMEOUT_MS);
  }

  /** Returns the write that records a copy. */
  creation(copy: NewCopy): Write {
    const { clock, entropy } = this.#deps;
    return {
      op: "create",
      kind: KIND,
      id: recordId(clock.wallMs(), entropy(RECORD_ID_ENTROPY_BYTES)),
      fields: { ...copy },
    };
  }

  /** Records a copy and lets `fill` write its volumes. The copy is aborted if it throws. */
  async receive(copy: Omit<NewCopy, "stage">, fill: () => Promise<void>): Promise<void> {
    const creation = this.creation({ ...copy, stage: "receiving" });
    this.#receiving.add(creation.id);
    try {
      await commit(this.#deps.node, [creation]);
      await fill();
      await this.#update(creation.id, { stage: "stored" });
    } catch (error) {
      if (this.#deps.node.get(KIND, creation.id)) this.#aborted.add(creation.id);
      throw error;
    } finally {
      this.#receiving.delete(creation.id);
      this.#queue.add(creation.id);
    }
  }

  /** Binds a space that has just moved here to its volumes. Must precede anything else that the host does with it. */
  async bindArrived(space: Space, instances: readonly Instance[] = []): Promise<void> {
    if (space.move_state) await this.#bind(space.space_id);
    const isAborted = (name: string): boolean =>
      this.list().some((copy) => Object.values(copy.volumes).includes(name) && this.stageOf(copy) === "aborted");
    await recoverVolumes(this.#deps, space, { instances, isAborted });
  }

  list(): VolumeCopy[] {
    return this.#deps.node.list(KIND).flatMap(({ id, fields }) => {
      const { data } = CopyFields.safeParse(fields);
      return data ? [{ id, ...data }] : [];
    });
  }

  /** Returns how far a copy's move is known to have progressed. */
  stageOf(copy: VolumeCopy): MoveFacts["stage"] {
    if (copy.stage === "retained") return "retained";
    if (this.#receiving.has(copy.id)) return "arriving";
    if (this.#isAborted(copy)) return "aborted";
    const { node } = this.#deps, space = findSpace(node, copy.space_id), move = space?.move_state;
    // A move whose source is lost would stay in progress forever, so it counts as pending only while the source is
    // reachable.
    const isPending = copy.stage === "bound" || this.#plan(copy) === "bind" ||
      (move?.id === copy.move_id && isInProgress(move) && hostStateOf(node, space!) === "reachable");
    return isPending ? "arriving" : "unconfirmed";
  }

  /** Checks whether a space has moved here, and has not run since. */
  awaitsFirstRun(spaceId: string): boolean {
    return this.list().some((copy) => copy.space_id === spaceId && this.stageOf(copy) === "arriving");
  }

  /** Saves a copy's retention times, unless they are unchanged or the copy is gone. */
  async saveTimes({ id, used_ms, deleted_ms }: VolumeCopy, times: CopyTimes): Promise<void> {
    if (!isDeepStrictEqual(times, { used_ms, deleted_ms }) && this.#deps.node.get(KIND, id)) {
      await this.#update(id, times);
    }
  }

  /** Drops a copy's record, together with other writes. Keeps its volumes. */
  async forget({ id }: VolumeCopy, ...others: Write[]): Promise<void> {
    if (this.#deps.node.get(KIND, id)) await commit(this.#deps.node, [...others, { op: "delete", kind: KIND, id }]);
    this.#aborted.delete(id);
  }

  async #advance(id: string): Promise<void> {
    const copy = this.list().find((copy) => copy.id === id);
    if (!copy || this.#receiving.has(id)) return;
    if (this.#isAborted(copy)) {
      this.#deps.onAborted();
      if (!copy.is_aborted) await this.#update(id, { is_aborted: true });
      return;
    }
    switch (this.#plan(copy)) {
      case "bind":
        return await this.#bind(copy.space_id);
      case "prove":
        return await this.forget(copy, ...this.#proofOf(copy));
      case "forget":
        return await this.forget(copy);
    }
  }

  /**
   * Returns the write that tells the source that the space has run on its copy. It is omitted while any member runs
   * knot 0.3, because such a source deletes its originals a week after this write, even if this server is lost
   * meanwhile.
   */
  #proofOf({ space_id: id, sequence }: VolumeCopy): Write[] {
    if (mixedVersionError(this.#deps.node.status(), "verified_moves", "Expiring a copy")) return [];
    return [{ op: "update", kind: "space", id, fields: { move_proven: sequence } }];
  }

  async #bind(spaceId: string): Promise<void> {
    const { node, ledger } = this.#deps;
    await this.#binding.run(async () => {
      const copy = this.list().find((copy) => copy.space_id === spaceId && this.#plan(copy) === "bind");
      if (!copy) return;
      const space = findSpace(node, spaceId) ?? { ...copy.space!, space_id: spaceId, volume_data: {} };
      await ledger.rebind(space, copy.driver, copy.volumes, { lineage: copy.lineage, unmounted: copy.unmounted });
      await this.#update(copy.id, { stage: "bound" });
    });
  }

  #plan(copy: VolumeCopy): CopyStep {
    const { node, nodeId } = this.#deps;
    const space = findSpace(node, copy.space_id);
    const isRunning = space?.state?.phase === "running" && space.state.server === nodeId;
    const isDeleted = !space && node.isKnown("space", copy.space_id);
    return planCopy(copy, {
      space: isDeleted ? "deleted" : space && { ...space, isHosted: space.node_id === nodeId, isRunning },
      isInUse: this.#isInUse(copy),
      isSuperseded: this.#isSuperseded(copy),
      isAborted: this.#isAborted(copy),
    });
  }

  #isAborted({ id, space_id, transfer_id, is_aborted }: VolumeCopy): boolean {
    if (is_aborted || this.#aborted.has(id)) return true;
    const reported = findSpace(this.#deps.node, space_id)?.aborted_transfers;
    return transfer_id !== undefined && reported?.includes(transfer_id) === true;
  }

  #isInUse({ driver, volumes }: VolumeCopy): boolean {
    const { node, nodeId, ledger } = this.#deps;
    const names = Object.values(volumes);
    return ledger.list().some(({ space_id, engine, bindings, has_departed }) => {
      if (engine !== driver || !Object.values(bindings).some((name) => names.includes(name))) return false;
      const space = findSpace(node, space_id);
      // After a move back to this server, the ledger briefly still names the old volumes.
      const isRebinding = has_departed &&
        this.list().some(({ move_id, stage }) => move_id === space?.move_state?.id && stage === "stored");
      return space?.node_id === nodeId && !isRebinding;
    });
  }

  #isSuperseded({ space_id, sequence }: VolumeCopy): boolean {
    const { node, ledger } = this.#deps;
    const entry = ledger.get(space_id);
    if (entry && !entry.has_departed && Object.keys(entry.volumes).length > 0) return true;
    // An undelete hands the entry over to a new space, and leaves a tombstone.
    if (!node.get("kept_volume", space_id) && node.isKnown("kept_volume", space_id)) return true;
    if (!node.get("space", space_id) && new SpaceLocator(this.#deps).current(space_id)) return true;
    return this.list().some((other) =>
      other.space_id === space_id && other.sequence > sequence && other.stage !== "receiving"
    );
  }

  #update(id: string, fields: Pick<VolumeCopy, "stage"> | { is_aborted: true } | CopyTimes): Promise<void> {
    return commit(this.#deps.node, [{ op: "update", kind: KIND, id, fields }]);
  }
}
