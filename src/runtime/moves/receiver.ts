/** The target's side of a move. */

import { type Clock, pause } from "../../base/mod.ts";
import { type ByteStream, messagesOf, sendJson, StreamError } from "../../channels/mod.ts";
import type { LinkChannel } from "../../cluster/links/mod.ts";
import { type Driver, DRIVER_TITLES, type DriverRegistry, type VolumeAccess, type Workload } from "../drivers/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { isClaimed, type Workloads } from "../reconciler/mod.ts";
import {
  bindingOf,
  existingUserVolumes,
  extendLineage,
  movedVolumeName,
  parseBinding,
  type UserVolumeDeps,
  type VolumeCopies,
} from "../volumes/mod.ts";
import { findSpace, RestorableFields, type Space, whyClosed } from "../../model/spaces/mod.ts";
import { ArchiveDigest, describeDifference } from "./archive_digest.ts";
import { listBucket, listVolume } from "./listing.ts";
import {
  type MoveLinks,
  type MoveOffer,
  moveOffer,
  type MoveProgress,
  RECEIVE_SERVICE,
  type TargetMessage,
  type VolumeSummary,
} from "./protocol.ts";
import { type Capacity, IncomingCapacity } from "./capacity.ts";

/** An offer can overtake the replication of the space's record. */
const RECORD_TIMEOUT_MS = 30_000;
const RECORD_POLL_MS = 50;
const PROGRESS_INTERVAL_MS = 250;

/** The dependencies of {@link serveIncomingMoves}. */
export interface ReceiverDeps extends Pick<UserVolumeDeps, "ledger" | "claims"> {
  readonly node: Node;
  readonly drivers: DriverRegistry;
  readonly workloads: Workloads;
  readonly copies: VolumeCopies;
  readonly clock: Clock;
}

/** Lets other servers move their spaces to this one. */
export function serveIncomingMoves(links: MoveLinks, deps: ReceiverDeps): void {
  const capacity = new IncomingCapacity();
  links.serve(
    RECEIVE_SERVICE,
    moveOffer,
    (incoming, sourceId) =>
      new IncomingMove({ ...deps, capacity }, incoming).run(sourceId).catch((error) => {
        throw new StreamError("failed", `The target server cannot take the space: ${StreamError.from(error).message}`);
      }),
  );
}

/** Where a space's volumes go on this server. */
interface Arrival {
  readonly driver: Driver;
  readonly workload: Workload;
  /** Runtime names by binding. */
  readonly volumes: Record<string, string>;
  /** The bindings of the owner's volumes that a drain sends along, and that the space does not mount. */
  readonly unmounted: string[];
}

class IncomingMove {
  readonly #deps: ReceiverDeps & { readonly capacity: IncomingCapacity };
  readonly #offer: MoveOffer;
  readonly #stream: ByteStream;
  readonly #messages: ReturnType<typeof messagesOf<VolumeSummary>>;
  readonly #abort = new AbortController();
  #reportedMs = -Infinity;

  constructor(deps: ReceiverDeps & { readonly capacity: IncomingCapacity }, incoming: LinkChannel<MoveOffer>) {
    this.#deps = deps;
    this.#offer = incoming.request;
    this.#stream = incoming.accept();
    this.#messages = messagesOf(this.#stream);
    void incoming.closed.then((reason) => this.#abort.abort(reason));
  }

  async run(sourceId: string): Promise<void> {
    const { spaceId, moveId, sequence, bindings, transferId: attemptId, lineage } = this.#offer;
    const { signal } = this.#abort;
    const space = await this.#awaitRecord(sourceId);
    this.#rejectIfClosed();
    await this.#rejectSharedScheduler();
    const { driver, workload, volumes, unmounted } = await this.#plan(space);
    await this.#rejectRepeatedMove(driver, volumes);
    await this.#removeOldInstances();
    await driver.prepare?.(workload, {
      signal,
      onProgress: ({ doneBytes, totalBytes }) =>
        this.#report({ step: "pulling", done_bytes: doneBytes, total_bytes: totalBytes }),
    });
    const capacity = await this.#deps.capacity.measure(driver, { workload, signal });
    await this.#deps.copies.receive(
      {
        space_id: spaceId,
        move_id: moveId,
        sequence,
        driver: driver.name,
        volumes,
        unmounted,
        space: RestorableFields.parse(space),
        ...attemptId && {
          transfer_id: attemptId,
          lineage: Object.fromEntries(
            bindings.map((binding) => [binding, extendLineage(attemptId, lineage?.[binding])]),
          ),
        },
      },
      async () => {
        await this.#send({ kind: "ready", capacityBytes: capacity.bytes });
        for (const binding of bindings) {
          const volume = { name: volumes[binding], workload, signal };
          const summary = await this.#extract(driver, volume, capacity);
          await (summary.buckets
            ? this.#verifyByPath(driver, volume, summary)
            : this.#verifyTotals(driver, volume, summary));
          await this.#send({ kind: "verified", isByPath: summary.buckets !== undefined });
        }
      },
    );
    await this.#send({ kind: "stored", driver: driver.name });
  }

  /** Waits until this server's own records confirm the offer. */
  async #awaitRecord(sourceId: string): Promise<Space> {
    const { node, clock } = this.#deps;
    for (let waitedMs = 0; waitedMs < RECORD_TIMEOUT_MS; waitedMs += RECORD_POLL_MS) {
      const space = findSpace(node, this.#offer.spaceId);
      if (space?.move_state?.id === this.#offer.moveId && space.node_id === sourceId) return space;
      await pause(clock, RECORD_POLL_MS, this.#abort.signal);
      this.#abort.signal.throwIfAborted();
    }
    throw new Error("its records are not up to date. Check its disk and its status in Cluster Info");
  }

  /** Renders the job as it will run here, with fresh names for the arriving volumes. */
  async #plan(space: Space): Promise<Arrival> {
    const { workloads, drivers } = this.#deps;
    const { bindings } = this.#offer;
    const rendered = await workloads.render(space);
    const driver = drivers.forPlatform(rendered.template.platform);
    const unmounted: string[] = [];
    for (const binding of bindings) {
      const { owner, userId, key } = parseBinding(binding);
      if (owner === "image" && driver.capabilities.shared) {
        throw new Error(
          `${
            DRIVER_TITLES[driver.name]
          } would not mount ${key}, a volume that only the image declares. Choose a Docker or Podman server`,
        );
      }
      if (owner === "image" || rendered.job.volumes.some((volume) => bindingOf(volume, space.user_id) === binding)) {
        continue;
      }
      if (userId !== space.user_id || driver.capabilities.shared) {
        throw new Error(`the template no longer mounts volume "${key}". Update the space first`);
      }
      unmounted.push(binding);
    }
    const [existing] = await existingUserVolumes(this.#deps, driver, bindings);
    if (existing) throw new Error(`the owner has got volume "${parseBinding(existing).key}" there in the meantime`);
    const volumes = Object.fromEntries(
      bindings.map((binding) => [binding, movedVolumeName(binding, this.#offer)]),
    );
    const names = new Map(
      rendered.job.volumes.map((volume) => [volume.name, volumes[bindingOf(volume, space.user_id)] ?? volume.name]),
    );
    return { driver, volumes, unmounted, workload: workloads.toWorkload(space, rendered, names) };
  }

  /** The server that accepted the request may not have known of a cordon or a full disk. */
  #rejectIfClosed(): void {
    const { node } = this.#deps, self = node.status().members.find(({ self }) => self);
    const reason = self && whyClosed(node, self);
    if (reason) throw new Error(reason);
  }

  /** After the handover, this server would take over the space's claim, and with it the outdated volumes. */
  async #rejectSharedScheduler(): Promise<void> {
    for (const driver of this.#deps.drivers.available) {
      if (!await isClaimed(driver, this.#offer.spaceId)) continue;
      const scheduler = DRIVER_TITLES[driver.name];
      throw new Error(
        `it uses the same ${scheduler} cluster, so nothing has to be copied. Change the space's server instead, ` +
          `or leave ${scheduler} by moving to a server that does not use it`,
      );
    }
  }

  /** A source whose database was rolled back repeats a move. Its first copy may have been used since. */
  async #rejectRepeatedMove(driver: Driver, volumes: Record<string, string>): Promise<void> {
    const existing = (await driver.volumes.list()).find(({ name }) => Object.values(volumes).includes(name));
    if (existing === undefined) return;
    throw new Error(
      `it already has volume "${existing.name}" from this move, which may have newer files. ` +
        "Select that server as the space's host to use them, or request another move",
    );
  }

  /** Removes instances left from an earlier stay, which would be started again with their outdated volumes. */
  async #removeOldInstances(): Promise<void> {
    for (const driver of this.#deps.drivers.available) {
      for (const instance of await driver.instances(this.#offer.spaceId)) {
        await driver.remove(instance);
      }
    }
  }

  /** Writes the next archive to a volume, and returns the source's summary of it. */
  async #extract(driver: Driver, volume: VolumeAccess, capacity: Capacity): Promise<VolumeSummary> {
    const messages = this.#messages;
    let summary: VolumeSummary | undefined;
    const chunks = (async function* () {
      while (!summary) {
        const { value: message, done } = await messages.next();
        if (done) throw new Error("the archive ended early");
        if (message.kind === "json") summary = message.value;
        else {
          capacity.take(message.bytes.length);
          yield message.bytes;
        }
      }
    })();
    // Without `return`, the driver cannot cancel the iterator when it stops reading before the archive's padding.
    await driver.volumes.write(
      volume,
      ReadableStream.from({ [Symbol.asyncIterator]: () => ({ next: () => chunks.next() }) }),
    );
    for await (const _padding of chunks);
    if (!summary) throw new Error("the archive ended early");
    return summary;
  }

  async #verifyByPath(driver: Driver, volume: VolumeAccess, original: VolumeSummary): Promise<void> {
    const total_bytes = original.contentBytes;
    const { buckets } = await listVolume(
      driver,
      volume,
      (share) => this.#report({ step: "verifying", done_bytes: Math.floor(share * total_bytes), total_bytes }),
    );
    const bucket = buckets.findIndex((checksum, index) => checksum !== original.buckets?.[index]);
    if (bucket === -1) return;
    await this.#send({ kind: "differs", bucket, records: await listBucket(driver, volume, bucket) });
    throw await this.#stream.closed; // The source names the path, and resets the channel.
  }

  /** Verifies as far as a source that runs knot 0.3 allows. */
  async #verifyTotals(driver: Driver, volume: VolumeAccess, original: VolumeSummary): Promise<void> {
    const digest = new ArchiveDigest();
    for await (const chunk of await driver.volumes.read(volume)) {
      volume.signal.throwIfAborted();
      digest.update(chunk);
      this.#report({ step: "verifying", done_bytes: digest.contentBytesRead, total_bytes: original.contentBytes });
    }
    const difference = describeDifference(original, digest.finish());
    if (difference) throw new Error(`the copy of a volume failed verification, because ${difference}`);
  }

  #report(progress: MoveProgress): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - this.#reportedMs < PROGRESS_INTERVAL_MS) return;
    this.#reportedMs = nowMs;
    this.#send({ kind: "progress", progress }).catch(() => {}); // A reset aborts the attempt.
  }

  #send(message: TargetMessage): Promise<void> {
    return sendJson(this.#stream, message);
  }
}
