import { type AuditService, eventOf, type Principal, type Refusal } from "../accounts/mod.ts";
import { type Clock, within } from "../base/mod.ts";
import { DriverError, type Engine, type EngineName, type Volume } from "../drivers/mod.ts";
import type { Node } from "../node/mod.ts";
import type { Engines } from "./engines.ts";
import { KEPT_MS, type KeptVolumes, namesIn, type VolumeKeeper } from "./kept_volumes.ts";
import { LABELS } from "./next_step.ts";
import { mayUse } from "./space_service.ts";

/** A volume that no space of this server uses. */
export interface UnusedVolume {
  readonly name: string;
  readonly engine: EngineName;
  /** Undefined where the engine does not know. */
  readonly size_bytes: number | undefined;
  /** The space that it was made for. */
  readonly space_id: string;
  readonly space_name: string;
  readonly user_id: string;
  /** That space is deleted, and can be brought back. */
  readonly is_deleted: boolean;
  /** Running time of this server until it goes by itself; undefined where it stays until somebody deletes it. */
  readonly seconds_left: number | undefined;
}

/** What they are found with. */
interface UnusedVolumesParts {
  readonly node: Node;
  readonly engines: Engines;
  readonly volumes: VolumeKeeper;
  readonly audit: AuditService;
  readonly clock: Clock;
  /** Whether this server may touch what carries such labels. */
  readonly isOurs: (labels: Readonly<Record<string, string>>) => boolean;
}

/** Clients do not wait much longer for an answer, in ms. */
const SIZES_MS_MAX = 5_000;

/**
 * Volumes of this server's making that no space here uses: of deleted spaces, of those that moved away, and what templates name no longer.
 * People see those of their own spaces, and with Manage Spaces all.
 */
export class UnusedVolumes {
  readonly #parts: UnusedVolumesParts;

  constructor(parts: UnusedVolumesParts) {
    this.#parts = parts;
  }

  /**
   * In the order of their spaces' names.
   *
   * @param sizesMsMax measuring large volumes may take an engine minutes: sizes that come later are left out
   */
  async list(
    principal: Principal,
    { sizesMsMax = SIZES_MS_MAX }: { readonly sizesMsMax?: number } = {},
  ): Promise<UnusedVolume[]> {
    const found = await Promise.all(this.#parts.engines.answering.map(async (engine) => {
      const volumes = await this.#unusedIn(engine, principal);
      // Podman does not count while a container is being removed: sizes are unknown then, and the list is there.
      const measured = volumes.length === 0 ? undefined : engine.volumeSizes().catch(() => undefined);
      const sizes = measured && await within(this.#parts.clock, sizesMsMax, measured);
      return volumes.map((volume) => ({ ...volume, size_bytes: sizes?.get(volume.name) }));
    }));
    return found.flat().sort((a, b) => a.space_name.localeCompare(b.space_name) || a.name.localeCompare(b.name));
  }

  /** One of them, without its size. */
  async find(principal: Principal, name: string): Promise<UnusedVolume | undefined> {
    const found = await Promise.all(this.#parts.engines.answering.map((engine) => this.#unusedIn(engine, principal)));
    return found.flat().find((volume) => volume.name === name);
  }

  /** For good, with all that it holds. */
  async remove(principal: Principal, name: string): Promise<{ readonly kind: "removed" } | Refusal> {
    const { engines, volumes, audit } = this.#parts;
    let isFound = false;
    for (const engine of engines.answering) {
      try {
        if (!(await this.#unusedIn(engine, principal)).some((volume) => volume.name === name)) continue;
        await engine.removeVolume(name);
      } catch (error) {
        if (!(error instanceof DriverError)) throw error;
        // Somebody's own container may have it.
        return { kind: error.kind === "unavailable" ? "unavailable" : "wrong_state", reason: error.message };
      }
      for (const { space_id } of this.#keepersIn(engine).get(name) ?? []) await volumes.forget(space_id, name);
      isFound = true;
    }
    if (!isFound) return { kind: "not_found" };
    const event = { event: "Volume Delete", details: `Delete of volume ${name}`, properties: { name } };
    audit.record(eventOf(principal, event));
    return { kind: "removed" };
  }

  async #unusedIn(engine: Engine, principal: Principal): Promise<UnusedVolume[]> {
    const { node, isOurs, volumes } = this.#parts;
    const { nodeId } = node.status();
    const found = await engine.volumes({}); // First: what spaces have is to be no older.
    const isHere = (spaceId: string) => node.get("space", spaceId)?.fields.node_id === nodeId;
    const used = new Set(
      volumes.list().filter(({ space_id }) => isHere(space_id)).flatMap((kept) =>
        [...namesIn(engine, [kept])].filter((name) => !kept.dropped.includes(name))
      ),
    );
    const known = new Set(node.ids("space")); // Deleted ones, too: what nobody here has heard of may be in use.
    /** What a space has is written down before it is made: what is not written down yet may be in use. */
    const isWritten = (spaceId: string) =>
      known.has(spaceId) && (!isHere(spaceId) || volumes.get(spaceId) !== undefined);
    const keepers = this.#keepersIn(engine);
    return found.filter(({ name, labels }) => isOurs(labels) && isWritten(labels[LABELS.space]) && !used.has(name))
      .map((volume) => this.#describe(engine, volume, keepers.get(volume.name)))
      .filter(({ user_id }) => mayUse(principal, user_id));
  }

  #describe(engine: Engine, { name, labels }: Volume, keepers: readonly KeptVolumes[] = []): UnusedVolume {
    const { node, volumes } = this.#parts;
    const [kept] = keepers;
    const space_id = kept?.space_id ?? labels[LABELS.space];
    const space = node.get("space", space_id)?.fields ?? kept?.space ?? {};
    const goes = keepers.length > 0 && keepers.every((kept) => volumes.isDeleted(kept));
    const leftMs = Math.max(0, ...keepers.map(({ deleted_ms }) => KEPT_MS - deleted_ms));
    return {
      name,
      engine: engine.name,
      size_bytes: undefined,
      space_id,
      space_name: String(space.name ?? ""),
      user_id: String(space.user_id ?? ""),
      is_deleted: kept !== undefined && volumes.isDeleted(kept),
      seconds_left: goes ? Math.round(leftMs / 1_000) : undefined,
    };
  }

  /** The spaces that have or had them, by the volume's name. */
  #keepersIn(engine: Engine): ReadonlyMap<string, readonly KeptVolumes[]> {
    const keepers = new Map<string, KeptVolumes[]>();
    for (const kept of this.#parts.volumes.list()) {
      for (const name of namesIn(engine, [kept])) {
        const others = keepers.get(name);
        if (others === undefined) keepers.set(name, [kept]);
        else others.push(kept);
      }
    }
    return keepers;
  }
}
