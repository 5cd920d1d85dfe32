/** One attempt to empty this server. */

import { type Logger, Mutex, pause, printable } from "../../base/mod.ts";
import { isGone } from "../../cluster/node/mod.ts";
import { type AuditService, OPERATOR } from "../../model/accounts/mod.ts";
import { findSpace, isCordoned, listPrebuilds, newRequestId, type Space, spaceOf } from "../../model/spaces/mod.ts";
import { listUserVolumes, parseBinding } from "../volumes/mod.ts";
import { Evacuation, type EvacuationDeps } from "./evacuation.ts";
import { type DrainProgress, EvacuationState, saveProgress } from "./progress.ts";
import type { DrainInput, DrainItem, DrainReport } from "./protocol.ts";

/** As many as a host moves at a time. More would only stop spaces earlier. */
const CONCURRENCY = 2;
/** Together these keep a report within one frame of a link. */
const ITEMS_MAX = 1_000, MESSAGE_LENGTH_MAX = 500;
/** Keeps the saved progress small, because it is written several times for each space. */
const SAVED_ITEMS_MAX = 100;
const REPORT_ORDER: readonly DrainItem["status"][] = ["left", "moving", "waiting", "moved"];
/** After a restart, a drain checks this often and this many times whether its drivers and a peer are available. */
const RESUME_DELAY_MS = 5_000, RESUME_CHECKS_MAX = 24;

/** Dependencies of a {@link Drain}. */
export interface DrainDeps extends EvacuationDeps {
  readonly audit: Pick<AuditService, "record">;
  readonly log: Logger;
}

/** Moves every space of this server, and then lists what is left. It deletes nothing but prebuilds. */
export class Drain {
  readonly #deps: DrainDeps;
  readonly #state: DrainProgress;
  readonly #suspended = new AbortController();
  readonly #saving = new Mutex();
  /** The progress of the current moves, by space ID. */
  readonly #moveProgress = new Map<string, DrainReport["progress"]>();
  #isResuming = false;

  constructor(deps: DrainDeps, state: DrainProgress) {
    this.#deps = deps;
    this.#state = state;
  }

  /** Creates a new drain, without running it. */
  static create(deps: DrainDeps, limits: DrainInput): Drain {
    const empty = { failure: "", isCancelled: false, items: {}, omitted: { moved: 0, left: 0 }, evacuations: {} };
    return new Drain(deps, { id: newRequestId(deps.entropy), limits, phase: "running", ...empty });
  }

  get isRunning(): boolean {
    return this.#state.phase === "running";
  }

  /** Cancels the moves in progress, and starts no others. Completed moves stay. */
  async cancel(): Promise<void> {
    if (!this.isRunning) return;
    this.#state.isCancelled = true;
    await this.#saveOrLog();
  }

  /** Stops immediately, because the server is stopping. The saved progress lets the next start continue. */
  suspend(): void {
    this.#suspended.abort(new Error("The server was shut down"));
  }

  /** Runs the drain to its end. Never rejects. */
  async run({ isResumed }: { readonly isResumed: boolean }): Promise<void> {
    const { log, audit, nodeId } = this.#deps, state = this.#state;
    try {
      if (isResumed) await this.#prepareToResume();
      await this.#deletePrebuilds();
      let spaces = this.#addNewSpaces();
      await this.#save();
      // A server that had not received the cordon may have placed another space here in the meantime.
      do await this.#move(spaces); while ((spaces = this.#addNewSpaces()).length > 0);
      await this.#addLeftVolumes();
      state.phase = this.#shouldStop() ? "cancelled" : "done";
    } catch (error) {
      if (this.#suspended.signal.aborted) return;
      // Starts the spaces that the drain stopped before a restart. The first error is the one to report.
      await Promise.allSettled(Object.keys(state.evacuations).map((key) => this.#evacuate(key, [])));
      state.phase = "failed";
      state.failure = printable((error as Error).message);
    }
    await this.#saveOrLog();
    const { message: details } = this.report();
    log.info("Drain ended", { outcome: details });
    audit.record({
      actor: "",
      actorType: "System",
      event: "Cluster Drain Ended",
      details,
      properties: { node_id: nodeId },
    });
  }

  report(): DrainReport {
    const { id, phase, failure: reason, omitted } = this.#state, all = this.#sortedItems().map(([, item]) => item);
    const moved = omitted.moved + countOf(all, "moved"), left = omitted.left + countOf(all, "left");
    const total = all.length + omitted.moved + omitted.left, is_cancelling = this.isRunning && this.#shouldStop();
    const counts = `${moved} of ${total} moved${left > 0 ? `, ${left} left` : ""}`;
    const activity = this.#isResuming ? "Resuming the drain after a restart of the server" : "Draining";
    const message = {
      running: `${is_cancelling ? "Cancelling the drain" : activity}: ${counts}`,
      done: total === 0 ? "The server has nothing to move" : `The drain has ended: ${counts}`,
      cancelled: `The drain was cancelled: ${counts}`,
      failed: `The drain failed: ${counts}. ${reason}`,
    }[phase];
    return {
      id,
      kind: "drain",
      phase,
      step: !this.isRunning ? "" : this.#isResuming ? "resuming" : "moving",
      reason,
      can_cancel: this.isRunning && !is_cancelling,
      is_cancelling,
      progress: this.#moveProgress.values().next().value ?? null,
      message,
      moved,
      left,
      total,
      items: all.slice(0, ITEMS_MAX),
      notes: this.isRunning ? [] : this.#notes(),
    };
  }

  #shouldStop(): boolean {
    return this.#state.isCancelled ||= !isCordoned(this.#deps.node, this.#deps.nodeId);
  }

  /** Waits for what a move needs, and gives every space that is still here another try. */
  async #prepareToResume(): Promise<void> {
    const { node, nodeId, drivers, clock } = this.#deps, { items, omitted } = this.#state, { signal } = this.#suspended;
    const isReady = () =>
      drivers.available.length > 0 && node.status().members.some((one) => !one.self && !isGone(one));
    this.#isResuming = true;
    let checks = 0;
    do await pause(clock, RESUME_DELAY_MS, signal); while (
      !signal.aborted && !isReady() && ++checks < RESUME_CHECKS_MAX
    );
    signal.throwIfAborted();
    this.#isResuming = false;
    omitted.left = 0;
    for (const [id, item] of Object.entries(items)) {
      if (item.kind !== "space" || item.status === "moved") continue;
      if ((findSpace(node, id)?.node_id ?? nodeId) === nodeId) delete items[id];
      else items[id] = { ...item, status: "moved", message: "Moved before the server restarted" };
    }
  }

  /** Every host builds its own prebuilds, so they are not moved. The cordon keeps this one from building again. */
  async #deletePrebuilds(): Promise<void> {
    const { node, nodeId, service } = this.#deps;
    for (const { space_id, name } of listPrebuilds(node).filter(({ node_id }) => node_id === nodeId)) {
      const { kind } = await service.delete(OPERATOR, space_id, { force: true });
      if (kind !== "deleted" && kind !== "not_found") throw new Error(`Cannot delete the prebuild "${name}": ${kind}`);
    }
  }

  /** Adds the hosted spaces that the drain has not seen yet, and returns them. */
  #addNewSpaces(): Space[] {
    const { node, nodeId } = this.#deps, { items } = this.#state;
    const spaces = node.list("space").filter(({ id, fields }) => fields.node_id === nodeId && !Object.hasOwn(items, id))
      .map((record) => spaceOf(node, record)).filter(({ prebuild }) => !prebuild);
    for (const { space_id } of spaces) this.#reportSpace(space_id, { status: "waiting", message: "" });
    return spaces;
  }

  /** Moves the spaces of a user who has volumes here one after another, and all others independently. */
  async #move(spaces: readonly Space[]): Promise<void> {
    const { evacuations } = this.#state;
    const owners = new Set((await listUserVolumes(this.#deps)).map(({ userId }) => userId));
    const grouped = Map.groupBy(spaces, ({ space_id, user_id }) => owners.has(user_id) ? user_id : space_id);
    // Those that a restart has interrupted come first, because they may keep spaces stopped.
    const keys = new Set([...Object.keys(evacuations), ...grouped.keys()]).values();
    const work = async (): Promise<void> => {
      for (const key of keys) await this.#evacuate(key, grouped.get(key) ?? []);
    };
    // A failure must not end the drain while the other worker still moves spaces.
    const results = await Promise.allSettled(Array.from({ length: CONCURRENCY }, work));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async #evacuate(key: string, spaces: readonly Space[]): Promise<void> {
    const { limits, evacuations } = this.#state;
    await new Evacuation(this.#deps, {
      limits,
      state: evacuations[key] ??= EvacuationState.parse({}),
      signal: this.#suspended.signal,
      isCancelled: () => this.#shouldStop(),
      save: () => this.#save(),
      reportSpace: (id, outcome, progress) => this.#reportSpace(id, outcome, progress),
      reportVolume: ({ name, binding }, outcome) =>
        this.#report(name, { kind: "volume", name, ...outcome }, parseBinding(binding).userId),
    }).run(spaces);
    delete evacuations[key];
    await this.#saveOrLog();
  }

  async #addLeftVolumes(): Promise<void> {
    for (const { name, userId, users } of await listUserVolumes(this.#deps)) {
      if (this.#state.items[name]?.status === "left") continue;
      const message = users.length > 0
        ? `Space "${users[0].name}" still uses it here`
        : "No space of its user could take it along. Download or delete it with knot spaces volumes";
      this.#report(name, { kind: "volume", name, status: "left", message }, userId);
    }
  }

  #notes(): string[] {
    const deleted = this.#deps.ledger.deleted().length;
    return [
      ...deleted > 0 ? [`Deleted spaces that only this server can restore: ${deleted}`] : [],
      "Directories mounted from the host, volumes for everybody, unused volumes and stored snapshots stay on the server",
    ];
  }

  #reportSpace(id: string, outcome: Pick<DrainItem, "status" | "message">, progress?: DrainReport["progress"]): void {
    const space = findSpace(this.#deps.node, id), name = space?.name ?? this.#state.items[id]?.name ?? id;
    this.#report(id, { kind: "space", name, ...outcome }, space?.user_id ?? "");
    if (progress) this.#moveProgress.set(id, { done_bytes: progress.done_bytes, total_bytes: progress.total_bytes });
    else this.#moveProgress.delete(id);
  }

  #report(key: string, item: Omit<DrainItem, "username">, userId: string): void {
    const { items } = this.#state, username = this.#deps.resources.users.nameOf(userId) ?? items[key]?.username ?? "";
    items[key] = { ...item, username, message: printable(item.message).slice(0, MESSAGE_LENGTH_MAX) };
  }

  #sortedItems(): [string, DrainItem][] {
    return Object.entries(this.#state.items)
      .sort(([, a], [, b]) => REPORT_ORDER.indexOf(a.status) - REPORT_ORDER.indexOf(b.status));
  }

  #save(): Promise<void> {
    return this.#saving.run(() => {
      const begun = this.#sortedItems().filter(([, { status }]) => status !== "waiting");
      const rest = begun.slice(SAVED_ITEMS_MAX).map(([, item]) => item), { moved, left } = this.#state.omitted;
      return saveProgress(this.#deps.node, {
        ...this.#state,
        items: Object.fromEntries(begun.slice(0, SAVED_ITEMS_MAX)),
        omitted: { moved: moved + countOf(rest, "moved"), left: left + countOf(rest, "left") },
      });
    });
  }

  /** Saves what only the report depends on. A resumed drain finds out again which spaces are left. */
  #saveOrLog(): Promise<void> {
    return this.#save().catch((error) => this.#deps.log.warn("Cannot save a drain", { error: String(error) }));
  }
}

function countOf(items: readonly DrainItem[], status: DrainItem["status"]): number {
  return items.filter((item) => item.status === status).length;
}
