import { z } from "zod";
import type { Clock, Logger } from "../base/mod.ts";
import type { Container, Engine, EngineName } from "../drivers/mod.ts";
import type { Node, Value, Write } from "../node/mod.ts";
import type { Engines } from "./engines.ts";
import { LABELS } from "./next_step.ts";
import { type Space, SpaceFields } from "./space.ts";

/** How long the volumes of a deleted space stay, in running time of this server: one that was off deletes nothing when it comes back. */
export const KEPT_MS = 7 * 24 * 3_600_000;
/** Running time is written down so often. */
const COUNT_MS = 3_600_000;

/** What is needed to make the space again. */
const OwnFields = SpaceFields.omit({ zone: true, node_id: true, volume_data: true, wanted: true });
const Fields = z.object({
  space: OwnFields,
  engine: z.enum(["docker", "podman"]).catch("docker"),
  volumes: z.record(z.string(), z.string()).catch({}),
  /** Those of its volumes that its container does not have any more: the template names others now. */
  dropped: z.array(z.string()).catch([]),
  deleted_ms: z.number().catch(0),
});

/** What this server knows of a space that it made, also after the space is gone. Stays on this server. */
export interface KeptVolumes extends z.output<typeof Fields> {
  /** The kept record has the same id. */
  readonly space_id: string;
}

/** What the keeper of volumes needs. */
export interface VolumeKeeperParts {
  readonly node: Node;
  readonly engines: Engines;
  readonly clock: Clock;
  readonly log: Logger;
  /** Whether this server may touch what carries such labels. */
  readonly isOurs: (labels: Readonly<Record<string, string>>) => boolean;
}

/**
 * Remembers where each space of this server lies and which volumes it has, and removes those of deleted spaces after a week. What a deleted
 * record said is gone with it, so this is written before anything is made.
 */
export class VolumeKeeper {
  readonly #parts: VolumeKeeperParts;
  #countedMs: number;

  constructor(parts: VolumeKeeperParts) {
    this.#parts = parts;
    this.#countedMs = parts.clock.monotonicMs();
  }

  get(spaceId: string): KeptVolumes | undefined {
    const record = this.#parts.node.get("kept_volume", spaceId);
    return record && { space_id: spaceId, ...Fields.parse(record.fields) };
  }

  /** Where a space's volumes are; "" for one that was never made here. */
  engineOf(spaceId: string): EngineName | "" {
    return this.get(spaceId)?.engine ?? "";
  }

  /** All that this server has made. */
  list(): KeptVolumes[] {
    return this.#parts.node.list("kept_volume").map(({ id, fields }) => ({ space_id: id, ...Fields.parse(fields) }));
  }

  isDeleted({ space_id }: KeptVolumes): boolean {
    return this.#parts.node.get("space", space_id) === undefined;
  }

  /** Deleted spaces whose volumes are still here. */
  deleted(): KeptVolumes[] {
    return this.list().filter((kept) => this.isDeleted(kept) && kept.deleted_ms < KEPT_MS);
  }

  /**
   * Writes down what a space is about to have.
   *
   * @param volumes by the name that its template gives, the one that the engine has
   * @throws {Error} when it cannot be written: then nothing must be made
   */
  async remember(space: Space, engine: EngineName, volumes: Readonly<Record<string, string>>): Promise<void> {
    const known = this.get(space.space_id);
    const before = known?.engine === engine ? known : { volumes: {}, dropped: [] }; // What another engine has is listed as unused.
    await this.#write(space, {
      space: OwnFields.parse(space),
      engine,
      volumes: { ...before.volumes, ...volumes },
      dropped: before.dropped.filter((name) => !Object.values(volumes).includes(name)),
    });
  }

  /** A space has this container and no other: volumes that are not in it are listed as unused, until the template names them again. */
  async dropOthers(space: Space, { labels }: Container): Promise<void> {
    const known = this.get(space.space_id);
    if (known === undefined || labels[LABELS.volumes] === undefined) return; // An older version made it.
    const names = z.array(z.string()).parse(JSON.parse(labels[LABELS.volumes]));
    const dropped = Object.values(known.volumes).filter((name) => !names.includes(name));
    if (dropped.join() !== known.dropped.join()) await this.#write(space, { dropped });
  }

  /** Follows what people change of a space, for those who undo its deletion. */
  async follow(space: Space): Promise<void> {
    const own = OwnFields.parse(space);
    const known = this.get(space.space_id);
    if (known !== undefined && JSON.stringify(known.space) !== JSON.stringify(own)) {
      await this.#write(space, { space: own });
    }
  }

  /** The writes by which a new space takes over the volumes of a deleted one, and the names under which it has them. */
  handOver({ space_id: oldId, space, engine, volumes, dropped }: KeptVolumes, newId: string): {
    readonly writes: Write[];
    readonly volume_data: Space["volume_data"];
  } {
    const renamed = Object.entries(volumes).map(([name, id]) => [name.replaceAll(oldId, newId), id]);
    const fields = { space, engine, volumes: Object.fromEntries(renamed), dropped, deleted_ms: 0 };
    return {
      writes: [
        { op: "delete", kind: "kept_volume", id: oldId },
        { op: "create", kind: "kept_volume", id: newId, fields },
      ],
      volume_data: Object.fromEntries(
        renamed.filter(([name, id]) => name !== id).map(([name, id]) => [name, { id, type: engine }]),
      ),
    };
  }

  /** Counts the time, and removes what nobody has asked for in a week. Called once a minute. */
  async sweep(): Promise<void> {
    const { clock, node, log } = this.#parts;
    const passedMs = clock.monotonicMs() - this.#countedMs;
    if (passedMs < COUNT_MS) return;
    this.#countedMs = clock.monotonicMs();
    const known = new Set(node.ids("space")); // What is not there at all was deleted by nobody: its row may be damaged.
    for (const kept of this.list().filter((kept) => this.isDeleted(kept) && known.has(kept.space_id))) {
      const deleted_ms = kept.deleted_ms + passedMs;
      // Written first: from then on the deletion cannot be undone.
      const counted = await node.write([
        { op: "update", kind: "kept_volume", id: kept.space_id, fields: { deleted_ms } },
      ]);
      if (counted.kind !== "committed" || deleted_ms < KEPT_MS) continue;
      // In an hour it is tried again: somebody's own container may use one.
      await this.#remove(kept).catch((error) => log.warn("Cannot remove volumes", { error: String(error) }));
    }
  }

  /** A person has removed one of a space's volumes. */
  async forget(spaceId: string, volume: string): Promise<void> {
    const { node } = this.#parts;
    const rest = Object.entries(this.get(spaceId)?.volumes ?? {}).filter(([, name]) => name !== volume);
    const fields = { volumes: Object.fromEntries(rest) };
    await node.write([{ op: "update", kind: "kept_volume", id: spaceId, fields }]);
  }

  /** But for volumes that other spaces have, too, and those that somebody else made. */
  async #remove(kept: KeptVolumes): Promise<void> {
    const { node, engines, isOurs, log } = this.#parts;
    const engine = engines.answering.find(({ name }) => name === kept.engine);
    if (engine === undefined) return;
    const names = namesIn(engine, [kept]);
    for (const { name, labels } of await engine.volumes({})) {
      if (!names.has(name) || !isOurs(labels)) continue;
      const others = this.list().filter(({ space_id }) => space_id !== kept.space_id);
      if (!namesIn(engine, others).has(name)) await engine.removeVolume(name);
    }
    await node.write([{ op: "delete", kind: "kept_volume", id: kept.space_id }]);
    log.info("Removed the volumes of a deleted space", { space: kept.space.name, volumes: [...names].join(", ") });
  }

  async #write({ space_id: id }: Space, fields: Record<string, Value>): Promise<void> {
    const { node } = this.#parts;
    const op = node.get("kept_volume", id) === undefined ? "create" : "update";
    const outcome = await node.write([{ op, kind: "kept_volume", id, fields }]);
    if (outcome.kind !== "committed") throw new Error(`Cannot write down what a space has: ${outcome.kind}`);
  }
}

/** Names of the volumes that these have in one engine. */
export function namesIn({ name }: Engine, kept: readonly KeptVolumes[]): Set<string> {
  return new Set(kept.filter(({ engine }) => engine === name).flatMap(({ volumes }) => Object.values(volumes)));
}
