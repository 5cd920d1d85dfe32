/** The source's side of one move. */

import { isDeepStrictEqual } from "node:util";
import type { Clock, Entropy } from "../../base/mod.ts";
import { type ByteStream, receiveValues, sendBytes, sendJson } from "../../channels/mod.ts";
import type { Driver, DriverName, VolumeAccess } from "../drivers/mod.ts";
import type { Node, Value, Write } from "../../cluster/node/mod.ts";
import type { Workloads } from "../reconciler/mod.ts";
import {
  assertNoOtherWriter,
  bindingOf,
  driverHolding,
  type InventoryDeps,
  takeInventory,
  updateSpace,
  type VolumeCopies,
  type VolumeLosses,
} from "../volumes/mod.ts";
import { findSpace, type MoveState, newRequestId, type Space, waitUntil } from "../../model/spaces/mod.ts";
import { ArchiveDigest } from "./archive_digest.ts";
import { describeMismatch, listBucket, type ListingDigest, listVolume } from "./listing.ts";
import {
  type MoveLinks,
  type MoveOffer,
  type MoveProgress,
  RECEIVE_SERVICE,
  type TargetMessage,
  type VolumeSummary,
} from "./protocol.ts";
import { assertVolumesFit } from "./capacity.ts";
import { freeze, handOver, obstacleTo } from "./transitions.ts";

/** Covers a start that was already in progress, and a long grace period. */
const SETTLE_TIMEOUT_MS = 15 * 60_000;

/** The dependencies of an {@link OutgoingMove}. */
export interface SenderDeps extends InventoryDeps {
  readonly node: Node;
  readonly links: MoveLinks;
  readonly workloads: Workloads;
  readonly copies: VolumeCopies;
  readonly losses: VolumeLosses;
  readonly clock: Clock;
  readonly entropy: Entropy;
}

/** Runtime names by binding. */
type Volumes = Record<string, string>;

/** One attempt to move a space away. It only reads the volumes, so a failure at any point leaves them intact. */
export class OutgoingMove {
  progress: MoveProgress | undefined;
  readonly attemptId: string;
  /** The target has compared each volume so far with its listing. */
  #isVerifiedByPath = true;
  readonly #deps: SenderDeps;
  readonly #spaceId: string;
  readonly #move: MoveState;
  readonly #abort = new AbortController();

  constructor(deps: SenderDeps, spaceId: string, move: MoveState) {
    this.attemptId = newRequestId(deps.entropy);
    this.#deps = deps;
    this.#spaceId = spaceId;
    this.#move = move;
  }

  /** Copies the volumes and hands the space over. Throws with the reason otherwise. */
  async run(): Promise<void> {
    const { signal } = this.#abort;
    try {
      await this.#awaitPhase(["running", "stopped", "failed"]); // A start may still add volumes.
      const driver = driverHolding(this.#deps, this.#space());
      if (driver) await this.#deps.losses.check(driver); // A missing volume does not move.
      const volumes = await this.#volumes();
      const entry = this.#deps.ledger.get(this.#spaceId);
      const { id: moveId, sequence, to } = this.#move;
      const offer: MoveOffer = {
        spaceId: this.#spaceId,
        moveId,
        sequence,
        bindings: Object.keys(volumes),
        transferId: this.attemptId,
        lineage: entry && this.#deps.ledger.lineageOf(entry, this.#space()),
      };
      await this.#deps.ledger.recordAttempt(this.#spaceId, Object.values(volumes), this.attemptId);
      const { stream } = await this.#deps.links.open(to, RECEIVE_SERVICE, offer, { signal });
      // The target keeps receiving until the stream ends, also if the move was cancelled while the stream was opened.
      if (signal.aborted) stream.reset(signal.reason);
      signal.addEventListener("abort", () => stream.reset(signal.reason));
      void stream.closed.then((reason) => this.#abort.abort(reason));
      await this.#copyAndHandOver(stream, volumes);
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      this.abort("The move has ended");
    }
  }

  abort(reason: string): void {
    this.#abort.abort(new Error(reason));
  }

  /** Aborts the move if the space's record no longer allows it. */
  checkRecord(): void {
    const { node } = this.#deps, obstacle = obstacleTo(node, this.#move, findSpace(node, this.#spaceId));
    if (obstacle) this.abort(obstacle);
  }

  async #copyAndHandOver(stream: ByteStream, volumes: Volumes): Promise<void> {
    const responses = receiveValues<TargetMessage>(stream);
    const { capacityBytes } = await this.#expect(responses, "ready");
    const source = { driver: driverHolding(this.#deps, this.#space()), clock: this.#deps.clock };
    await assertVolumesFit(source, Object.values(volumes), capacityBytes);
    await this.#update(freeze);
    await this.#awaitPhase(["stopped", "failed"]);
    await this.#update((_, move) => ({ move_state: { ...move, phase: "copying" } }));
    const driver = driverHolding(this.#deps, this.#space());
    await this.#assertUnchanged(driver, volumes);
    if (driver) await this.#sendVolumes({ stream, responses }, driver, volumes);
    const stored = await this.#expect(responses, "stored");
    await this.#assertUnchanged(driver, volumes);
    await this.#handOver(driver, volumes, stored.driver);
  }

  async #sendVolumes(
    { stream, responses }: { stream: ByteStream; responses: AsyncIterator<TargetMessage> },
    driver: Driver,
    volumes: Volumes,
  ): Promise<void> {
    const { workloads } = this.#deps;
    const rendered = await workloads.render(this.#space());
    const names = new Map(
      rendered.job.volumes.map((
        volume,
      ) => [volume.name, volumes[bindingOf(volume, this.#space().user_id)] ?? volume.name]),
    );
    const workload = workloads.toWorkload(this.#space(), rendered, names);
    let sentBytes = 0, totalBytes = 0;
    // Measuring can take minutes and only serves the progress display, so the copying does not wait for it.
    driver.volumes.sizes().then(
      (sizes) => Object.values(volumes).forEach((name) => totalBytes += sizes.get(name) ?? 0),
      () => {},
    );
    for (const name of Object.values(volumes)) {
      const volume = { name, workload, signal: this.#abort.signal }, digest = new ArchiveDigest();
      const listing = listVolume(driver, volume);
      // On a scheduler, two workloads may not be able to mount one volume.
      if (driver.capabilities.shared) await listing;
      else listing.catch((error) => this.#abort.abort(error));
      for await (const chunk of await driver.volumes.read(volume)) {
        digest.update(chunk);
        await sendBytes(stream, chunk);
        this.progress = { step: "copying", done_bytes: sentBytes + digest.contentBytesRead, total_bytes: totalBytes };
      }
      sentBytes += digest.contentBytesRead;
      const summary = { ...digest.finish(), buckets: (await listing).buckets };
      await sendJson(stream, summary satisfies VolumeSummary);
      await this.#awaitVerification(responses, { driver, volume, summary, listing: await listing });
    }
  }

  async #awaitVerification(
    responses: AsyncIterator<TargetMessage>,
    sent: { driver: Driver; volume: VolumeAccess; summary: VolumeSummary; listing: ListingDigest },
  ): Promise<void> {
    const { driver, volume, summary, listing } = sent;
    const failure = (cause: string) =>
      new Error(`The copy of volume "${volume.name}" failed verification, because ${cause}`);
    const response = await this.#expect(responses, "verified", "differs");
    if (response.kind === "differs") {
      throw failure(describeMismatch(await listBucket(driver, volume, response.bucket), response.records));
    }
    if (response.isByPath) return;
    this.#isVerifiedByPath = false;
    if (summary.entries !== listing.entries) {
      throw failure(`its archive has ${summary.entries} entries instead of ${listing.entries}`);
    }
  }

  async #handOver(driver: Driver | undefined, volumes: Volumes, targetDriver: DriverName): Promise<void> {
    const { node, copies } = this.#deps;
    const { id, sequence, to } = this.#move;
    const zone = node.status().members.find((member) => member.id === to)?.metadata?.zone;
    if (zone === undefined) throw new Error("The target server has left the cluster");
    // The reconciler leaves a scheduler's instances to the new host, which cannot reach these. They hold no files.
    if (driver?.capabilities.shared) {
      for (const instance of await driver.instances(this.#spaceId)) await driver.remove(instance);
    }
    const retained = {
      space_id: this.#spaceId,
      move_id: id,
      sequence,
      volumes,
      stage: "retained",
      ...this.#isVerifiedByPath && { verified_as: this.attemptId },
    } as const;
    await this.#update(
      (space, move) => handOver(space, move, { zone, driver: targetDriver }),
      driver && [copies.creation({ ...retained, driver: driver.name }), this.#deps.ledger.departure(this.#spaceId)],
    );
  }

  async #volumes(): Promise<Volumes> {
    await this.#deps.workloads.identifyVolumes();
    const { moving } = await takeInventory(this.#deps, this.#space());
    return { ...Object.fromEntries(moving.map(({ binding, name }) => [binding, name])), ...this.#move.user_volumes };
  }

  /** Guards against a start that bypassed knot, and against an update that arrived from across a partition. */
  async #assertUnchanged(driver: Driver | undefined, volumes: Volumes): Promise<void> {
    const instances = await driver?.instances(this.#spaceId) ?? [];
    const isStopped = instances.every(({ state }) => state === "stopped" || state === "created");
    if (!isStopped || !this.#isInPhase(["stopped", "failed"]) || !isDeepStrictEqual(await this.#volumes(), volumes)) {
      throw new Error("The space was started or updated during the move. Try again");
    }
    const names = Object.values(this.#move.user_volumes ?? {});
    if (driver) await assertNoOtherWriter(this.#deps.ledger, driver, { spaceId: this.#spaceId, names });
  }

  async #awaitPhase(phases: readonly string[]): Promise<void> {
    const { node, clock } = this.#deps, limits = { clock, signal: this.#abort.signal, timeoutMs: SETTLE_TIMEOUT_MS };
    if (await waitUntil(node, [this.#spaceId], () => this.#isInPhase(phases), limits)) return;
    throw new Error(`The space is still ${this.#space().state?.phase} after ${SETTLE_TIMEOUT_MS / 60_000} minutes`);
  }

  /** Checks that the reconciler has handled the last request and reached one of the phases. */
  #isInPhase(phases: readonly string[]): boolean {
    const { state, wanted } = this.#space();
    return wanted.request === (state?.request ?? "") && phases.includes(state?.phase ?? "stopped");
  }

  async #expect<Kind extends TargetMessage["kind"]>(
    responses: AsyncIterator<TargetMessage>,
    ...kinds: Kind[]
  ): Promise<Extract<TargetMessage, { kind: Kind }>> {
    let message = (await responses.next()).value;
    for (; message?.kind === "progress"; message = (await responses.next()).value) this.progress = message.progress;
    if (!kinds.includes(message?.kind)) {
      throw new Error(`The target server sent "${message?.kind}" instead of "${kinds[0]}"`);
    }
    this.progress = undefined;
    return message;
  }

  /** Returns the current record, or throws if the move must not continue. */
  #space(): Space {
    this.checkRecord();
    this.#abort.signal.throwIfAborted();
    return findSpace(this.#deps.node, this.#spaceId)!;
  }

  #update(change: (space: Space, move: MoveState) => Record<string, Value>, others?: readonly Write[]): Promise<void> {
    return updateSpace(this.#deps.node, this.#spaceId, ({ move_state }) => change(this.#space(), move_state!), others);
  }
}
