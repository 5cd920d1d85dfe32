/** One attempt to empty this server. */

import { type Logger, printable } from "../../base/mod.ts";
import type { AuditService } from "../../model/accounts/mod.ts";
import { isCordoned, type Space, spaceOf } from "../../model/spaces/mod.ts";
import { listUserVolumes } from "../volumes/mod.ts";
import { Evacuation, type EvacuationDeps } from "./evacuation.ts";
import type { DrainInput, DrainItem, DrainReport } from "./protocol.ts";

/** As many as a host moves at a time. More would only stop spaces earlier. */
const CONCURRENCY = 2;
/** Together these keep a report within one frame of a link. */
const ITEMS_MAX = 1_000, MESSAGE_LENGTH_MAX = 500;
const REPORT_ORDER: readonly DrainItem["status"][] = ["left", "moving", "waiting", "moved"];

/** Dependencies of a {@link Drain}. */
export interface DrainDeps extends EvacuationDeps {
  readonly audit: Pick<AuditService, "record">;
  readonly log: Logger;
}

/** Moves every space of this server, and then lists what is left. It deletes nothing. */
export class Drain {
  readonly #deps: DrainDeps;
  readonly #limits: DrainInput;
  readonly #abandoned = new AbortController();
  /** By space ID or volume name. */
  readonly #items = new Map<string, DrainItem>();
  #phase: DrainReport["phase"] = "running";
  #failure = "";
  #isCancelled = false;

  constructor(deps: DrainDeps, limits: DrainInput) {
    this.#deps = deps;
    this.#limits = limits;
  }

  get isRunning(): boolean {
    return this.#phase === "running";
  }

  /** Cancels the moves in progress, and starts no others. */
  cancel(): void {
    this.#isCancelled = true;
  }

  /** Ends the drain immediately, because the server is stopping. */
  abandon(): void {
    this.#abandoned.abort(new Error("The server was shut down"));
  }

  /** Runs the drain to its end. Never rejects. */
  async run(): Promise<void> {
    const { log, audit, nodeId } = this.#deps;
    try {
      // A server that had not received the cordon may have placed another space here in the meantime.
      for (let spaces = this.#addNewSpaces(); spaces.length > 0; spaces = this.#addNewSpaces()) {
        await this.#move(spaces);
      }
      await this.#addLeftVolumes();
      this.#phase = this.#shouldStop() ? "cancelled" : "done";
    } catch (error) {
      this.#phase = "failed";
      this.#failure = (error as Error).message;
    }
    if (this.#abandoned.signal.aborted) return;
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
    const all = [...this.#items.values()];
    const [moved, left] = ["moved", "left"].map((wanted) => all.filter(({ status }) => status === wanted).length);
    const items = all.sort((a, b) => REPORT_ORDER.indexOf(a.status) - REPORT_ORDER.indexOf(b.status))
      .slice(0, ITEMS_MAX).map((item) => ({ ...item, message: printable(item.message).slice(0, MESSAGE_LENGTH_MAX) }));
    const counts = `${moved} of ${all.length} moved${left > 0 ? `, ${left} left` : ""}`;
    const message = {
      running: `${this.#shouldStop() ? "Cancelling the drain" : "Draining"}: ${counts}`,
      done: all.length === 0 ? "The server has nothing to move" : `The drain has ended: ${counts}`,
      cancelled: `The drain was cancelled: ${counts}`,
      failed: `The drain failed: ${counts}. ${printable(this.#failure)}`,
    }[this.#phase];
    const notes = this.isRunning ? [] : this.#notes();
    return { phase: this.#phase, message, moved, left, total: all.length, items, notes };
  }

  #shouldStop(): boolean {
    return this.#isCancelled ||= !isCordoned(this.#deps.node, this.#deps.nodeId);
  }

  /** Adds the hosted spaces that the drain has not seen yet, and returns them. */
  #addNewSpaces(): Space[] {
    const { node, nodeId } = this.#deps;
    const spaces = node.list("space").filter(({ id, fields }) => fields.node_id === nodeId && !this.#items.has(id))
      .map((record) => spaceOf(node, record));
    for (const { space_id, name, user_id } of spaces) {
      this.#items.set(space_id, { ...this.#item("space", name, user_id), status: "waiting", message: "" });
    }
    return spaces;
  }

  /** Moves the spaces of a user who has volumes here one after another, and all others independently. */
  async #move(spaces: readonly Space[]): Promise<void> {
    const owners = new Set((await listUserVolumes(this.#deps)).map(({ userId }) => userId));
    const groups = Map.groupBy(spaces, ({ space_id, user_id }) => owners.has(user_id) ? user_id : space_id).values();
    const work = async (): Promise<void> => {
      for (const group of groups) {
        await new Evacuation(this.#deps, {
          limits: this.#limits,
          signal: this.#abandoned.signal,
          isCancelled: () => this.#shouldStop(),
          reportSpace: (id, outcome) => this.#items.set(id, { ...this.#items.get(id)!, ...outcome }),
          reportVolume: (name, outcome) =>
            this.#items.set(name, { ...this.#item("volume", name, group[0].user_id), ...outcome }),
        }).run(group);
      }
    };
    // A failure must not end the drain while the other worker still moves spaces.
    const results = await Promise.allSettled(Array.from({ length: CONCURRENCY }, work));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async #addLeftVolumes(): Promise<void> {
    for (const { name, userId, users } of await listUserVolumes(this.#deps)) {
      if (this.#items.get(name)?.status === "left") continue;
      const message = users.length > 0
        ? `Space "${users[0].name}" still uses it here`
        : "No space of its user could take it along. Download or delete it with knot spaces volumes";
      this.#items.set(name, { ...this.#item("volume", name, userId), status: "left", message });
    }
  }

  #notes(): string[] {
    const deleted = this.#deps.ledger.deleted().length;
    return [
      ...deleted > 0 ? [`Deleted spaces that only this server can restore: ${deleted}`] : [],
      "Directories mounted from the host, volumes for everybody, unused volumes and stored snapshots stay on the server",
    ];
  }

  #item(kind: DrainItem["kind"], name: string, userId: string): Pick<DrainItem, "kind" | "name" | "username"> {
    return { kind, name, username: this.#deps.resources.users.nameOf(userId) ?? "" };
  }
}
