/** Executes the move requests for the spaces that this server hosts. */

import { z } from "zod";
import type { AuditService } from "../../model/accounts/mod.ts";
import { type Logger, printable, WorkQueue } from "../../base/mod.ts";
import { StreamError } from "../../channels/mod.ts";
import { driverHolding, type MoveInventory, takeInventory, updateSpace } from "../volumes/mod.ts";
import { findSpace, isInProgress, isRestoring, type MoveRequest, type Space } from "../../model/spaces/mod.ts";
import { INVENTORY_SERVICE, type MoveProgress, PROGRESS_SERVICE } from "./protocol.ts";
import { OutgoingMove, type SenderDeps } from "./sender.ts";
import { abandon, begin } from "./transitions.ts";

/** Further requests stay pending, with their spaces still running, instead of sharing the bandwidth. */
const CONCURRENCY = 2;
const RETRY_MS = 5_000;
const CLOSE_TIMEOUT_MS = 1_000;

/** The dependencies of a {@link MoveController}. */
export interface MoveControllerDeps extends SenderDeps {
  readonly nodeId: string;
  readonly audit: Pick<AuditService, "record">;
  readonly log: Logger;
}

/** A control loop that runs one move per space at a time, and fails the moves that a crash interrupted. */
export class MoveController {
  readonly #deps: MoveControllerDeps;
  readonly #queue: WorkQueue;
  readonly #active = new Map<string, OutgoingMove>();
  /** The failed attempt of each space whose failure is not recorded yet. */
  readonly #failed = new Map<string, string>();
  #unsubscribe = (): void => {};

  constructor(deps: MoveControllerDeps) {
    this.#deps = deps;
    const { clock, log, links } = deps;
    const onError = (error: unknown, spaceId: string): void => {
      log.warn("Cannot record the state of a move", { space: spaceId, error: String(error) });
      this.#queue.addAfter(spaceId, RETRY_MS);
    };
    this.#queue = new WorkQueue({
      clock,
      onError,
      concurrency: CONCURRENCY,
      work: (spaceId) => this.#advance(spaceId),
    });
    links.serveCall(INVENTORY_SERVICE, z.string(), (spaceId) => this.inventory(spaceId));
    links.serveCall(PROGRESS_SERVICE, z.string(), (spaceId) => this.progress(spaceId));
  }

  start(): void {
    const { node } = this.#deps;
    // Delayed, so that the drivers and peers of a starting server are available.
    for (const { id, fields } of node.list("space")) if (fields.move) this.#queue.addAfter(id, RETRY_MS);
    this.#unsubscribe = node.onChange(({ kind, id }) => {
      if (kind !== "space") return;
      this.#active.get(id)?.checkRecord();
      if (this.#hosted(id)?.move) this.#queue.add(id);
    });
  }

  async close(): Promise<void> {
    this.#unsubscribe();
    for (const move of this.#active.values()) move.abort("The source server was shut down during the move");
    await this.#queue.close(CLOSE_TIMEOUT_MS);
  }

  /** Returns the progress of a space's move, while a step reports any. */
  progress(spaceId: string): MoveProgress | undefined {
    return this.#active.get(spaceId)?.progress;
  }

  /** Lists what a move would take along. Returns undefined unless this server hosts the space. */
  async inventory(spaceId: string): Promise<MoveInventory | undefined> {
    const space = this.#hosted(spaceId);
    return space && await takeInventory(this.#deps, space);
  }

  async #advance(spaceId: string): Promise<void> {
    const space = this.#hosted(spaceId);
    if (isInProgress(space?.move_state)) {
      await this.#removeLeftovers(space!);
      await this.#abandon(spaceId, "The move was interrupted by a failure or restart of the source server");
    } else if (space?.move && space.move.id !== space.move_state?.id) {
      // A move may be requested as soon as a restore is cancelled. It begins once this server has ended that restore.
      if (isRestoring(space) && space.restore_cancelled === space.restore?.id) return;
      await this.#execute(space, space.move);
    }
  }

  /** Removes the containers that were reading the volumes when this server crashed. Never rejects. */
  async #removeLeftovers(space: Space): Promise<void> {
    const { ledger, log } = this.#deps, { space_id, move_state } = space;
    const volumes = Object.values({ ...ledger.get(space_id)?.bindings, ...move_state?.user_volumes });
    try {
      await driverHolding(this.#deps, space)?.volumes.removeLeftovers?.(space_id, { purposes: ["list"], volumes });
    } catch (error) {
      log.warn("Cannot clean up after a move", { space: space_id, error: String(error) });
    }
  }

  async #execute(space: Space, request: MoveRequest): Promise<void> {
    const { node, copies } = this.#deps;
    const spaceId = space.space_id;
    await copies.bindArrived(space);
    await updateSpace(node, spaceId, (current) => this.#hosted(spaceId) && begin(current, request));
    const state = this.#hosted(spaceId)?.move_state;
    if (state?.id !== request.id) return;
    const move = new OutgoingMove(this.#deps, spaceId, state);
    this.#active.set(spaceId, move);
    try {
      await move.run();
      this.#report(
        space,
        "Space Move Completed",
        `Moved space ${space.name} to zone ${findSpace(node, spaceId)?.zone}`,
      );
    } catch (error) {
      this.#failed.set(spaceId, move.attemptId);
      await this.#abandon(spaceId, printable(StreamError.from(error).message));
    } finally {
      this.#active.delete(spaceId);
    }
  }

  async #abandon(spaceId: string, reason: string): Promise<void> {
    const space = this.#hosted(spaceId);
    if (!space) return void this.#failed.delete(spaceId);
    // A handover whose write reported an error may still have been committed, so the host is checked again.
    await updateSpace(
      this.#deps.node,
      spaceId,
      (current) => this.#hosted(spaceId) && abandon(current, current.move_state!, reason, this.#failed.get(spaceId)),
    );
    this.#failed.delete(spaceId);
    if (this.#hosted(spaceId)?.move_state?.phase === "failed") {
      this.#report(space, "Space Move Failed", `Cannot move space ${space.name}: ${reason}`);
    }
  }

  #report({ space_id: id }: Space, event: string, details: string): void {
    this.#deps.log.info("Space move ended", { space: id, outcome: details });
    this.#deps.audit.record({ actor: "", actorType: "System", event, details, properties: { id } });
  }

  #hosted(spaceId: string): Space | undefined {
    const space = findSpace(this.#deps.node, spaceId);
    return space?.node_id === this.#deps.nodeId ? space : undefined;
  }
}
