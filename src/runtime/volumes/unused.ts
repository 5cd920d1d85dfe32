import {
  auditEventOf,
  type AuditService,
  isPrincipalStale,
  Permission,
  type Principal,
  type Rejection,
  STALE_ACCESS_MESSAGE,
} from "../../model/accounts/mod.ts";
import { type Clock, withTimeout } from "../../base/mod.ts";
import { type Driver, DriverError, type DriverName, type DriverRegistry, type Workload } from "../drivers/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { canManageFor, RestorableFields } from "../../model/spaces/mod.ts";
import { parseBinding } from "./bindings.ts";
import type { VolumeCollector } from "./collector.ts";
import { SpaceLocator } from "./space_locator.ts";
import type { VolumeLedger } from "./ledger.ts";
import type { LedgerEntry } from "./ledger_entry.ts";
import type { Verdict } from "./plan.ts";
import type { AssessedVolume } from "./assessment.ts";

/** Measuring can take minutes, and clients do not wait that long. */
const SIZES_TIMEOUT_MS = 5_000;
const FROM_BEFORE_TRANSFER = "from before a transfer of its space requires the Manage Spaces permission";

type UnusedReason = Exclude<Verdict, { kind: "in_use" | "dispose" }>["reason"];

/** Why a volume is unused, as a phrase for users. */
export const UNUSED_REASONS: Readonly<Record<UnusedReason, string>> = {
  space_deleted: "its space was deleted",
  moved: "its space has moved",
  awaiting_host: "its space has moved, and no live host uses a verified copy",
  move_aborted: "the copy of a failed move",
  move_incomplete: "an incomplete copy from a failed move, and no live host confirms that it has the original",
  move_unconfirmed: "the copy of an interrupted move, which may be incomplete or newer",
  restored: "replaced by a restore",
  recovered: "replaced by a recovery",
  user_volume: "a user's volume that its space has left",
  not_mounted: "its space does not mount it",
};

/** A volume that no space on this server uses. */
export interface UnusedVolume {
  readonly name: string;
  readonly engine: DriverName;
  readonly size_bytes: number | undefined;
  /** The space that it was created for. */
  readonly space_id: string;
  readonly space_name: string;
  readonly user_id: string;
  /** That space is deleted and can be restored. */
  readonly is_deleted: boolean;
  /** Running time of this server until the volume expires; undefined if it is kept indefinitely. */
  readonly seconds_left: number | undefined;
  readonly reason: UnusedReason;
  /** The volume has a former owner's files, so the caller can neither download nor delete it. */
  readonly is_restricted: boolean;
}

type SpaceFacts = LedgerEntry["space"] & { readonly space_id: string };

/** A volume's files as a tar archive, whose entries are under `volume/`. */
export interface VolumeDownload {
  readonly kind: "download";
  readonly body: ReadableStream<Uint8Array>;
}

interface UnusedVolumesDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly drivers: DriverRegistry;
  readonly ledger: VolumeLedger;
  readonly collector: VolumeCollector;
  /** Returns a workload that supplies the image for reading a space's volume, if any template fits the driver. */
  readonly workloadFor: (space: SpaceFacts, driver: Driver) => Promise<Workload | undefined>;
  readonly audit: AuditService;
  readonly clock: Clock;
}

/**
 * The volumes of deleted or moved spaces, and those that a template no longer names. Users see their own, and all with
 * Manage Spaces.
 */
export class UnusedVolumes {
  readonly #deps: UnusedVolumesDeps;

  constructor(deps: UnusedVolumesDeps) {
    this.#deps = deps;
  }

  /** Lists the volumes by space name. Sizes are omitted if measuring takes longer than `sizesMsMax`. */
  async list(
    principal: Principal,
    { sizesMsMax = SIZES_TIMEOUT_MS }: { readonly sizesMsMax?: number } = {},
  ): Promise<UnusedVolume[]> {
    const found = await Promise.all(this.#deps.drivers.available.map(async (driver) => {
      const volumes = await this.#unusedIn(driver, principal);
      // Podman fails to measure while a container is being removed.
      const measured = volumes.length === 0 ? undefined : driver.volumes.sizes().catch(() => undefined);
      const sizes = measured && await withTimeout(this.#deps.clock, sizesMsMax, measured);
      return volumes.map((volume) => ({ ...volume, size_bytes: sizes?.get(volume.name) }));
    }));
    return found.flat().sort((a, b) => a.space_name.localeCompare(b.space_name) || a.name.localeCompare(b.name));
  }

  /** Finds one volume, without measuring it. */
  async find(principal: Principal, name: string): Promise<UnusedVolume | undefined> {
    const found = await Promise.all(this.#deps.drivers.available.map((driver) => this.#unusedIn(driver, principal)));
    return found.flat().find((volume) => volume.name === name);
  }

  /** Permanently deletes a volume and its contents. One that has a former owner's files requires Manage Spaces. */
  async remove(principal: Principal, name: string): Promise<{ readonly kind: "removed" } | Rejection> {
    const { drivers, collector, audit } = this.#deps;
    let isFound = false, isForbidden = false;
    const isAllowed = (volume: AssessedVolume) => {
      if (!canManageFor(principal, this.#ownerOf(volume))) return false;
      isForbidden ||= !managesAuthors(principal, volume);
      return !isForbidden;
    };
    for (const driver of drivers.available) {
      try {
        if (await collector.remove(driver, name, isAllowed)) isFound = true;
      } catch (error) {
        return rejectionOf(error);
      }
    }
    if (!isFound) {
      return isForbidden
        ? { kind: "forbidden", reason: `Deleting a volume ${FROM_BEFORE_TRANSFER}` }
        : { kind: "not_found" };
    }
    audit.record(
      auditEventOf(principal, { event: "Volume Delete", details: `Deleted volume ${name}`, properties: { name } }),
    );
    return { kind: "removed" };
  }

  /** Archives a volume through a temporary workload. Requires Copy Files. The API route checks a token's scope. */
  async download(principal: Principal, name: string, signal: AbortSignal): Promise<VolumeDownload | Rejection> {
    const { drivers, collector, workloadFor, audit } = this.#deps;
    try {
      for (const driver of drivers.available) {
        const volume = (await collector.assess(driver)).find((volume) => volume.name === name);
        if (!volume || !this.#isVisible(principal, volume)) continue;
        const rejection = this.#rejectDownload(principal, volume);
        if (rejection) return rejection;
        const workload = await workloadFor(this.#spaceOf(volume), driver);
        if (workload === undefined) {
          const reason = `Reading volume "${name}" requires an image, and no template for ${driver.name} has one`;
          return { kind: "wrong_state", reason };
        }
        const body = await started(await driver.volumes.read({ name, workload, signal }));
        const entry = { event: "Volume Download", details: `Downloaded volume ${name}`, properties: { name } };
        audit.record(auditEventOf(principal, entry));
        return { kind: "download", body };
      }
    } catch (error) {
      return rejectionOf(error);
    }
    return { kind: "not_found" };
  }

  #rejectDownload(principal: Principal, volume: AssessedVolume): Rejection | undefined {
    const { node } = this.#deps;
    const forbidden = (why: string): Rejection => ({ kind: "forbidden", reason: `Downloading a volume ${why}` });
    if (isPrincipalStale(node, principal) || node.isStale("space")) {
      return { kind: "unavailable", code: "stale_access", reason: STALE_ACCESS_MESSAGE };
    }
    if (!principal.can(Permission.CopyFiles)) return forbidden("requires the Copy Files permission");
    if (!managesAuthors(principal, volume)) return forbidden(FROM_BEFORE_TRANSFER);
  }

  async #unusedIn(driver: Driver, principal: Principal): Promise<UnusedVolume[]> {
    const { ledger, collector } = this.#deps;
    const volumes = await collector.assess(driver);
    const restorable = new Set(ledger.deleted().map(({ space_id }) => space_id));
    const locator = new SpaceLocator(this.#deps);
    return volumes.filter((volume) => this.#isVisible(principal, volume, locator)).flatMap((volume): UnusedVolume[] => {
      const { name, verdict } = volume, { space_id, name: space_name } = this.#spaceOf(volume, locator);
      if (verdict.kind === "in_use" || verdict.kind === "dispose") return [];
      const leftMs = verdict.kind === "expire" ? verdict.leftMs : verdict.kind === "delete" ? 0 : undefined;
      return [{
        name,
        engine: driver.name,
        size_bytes: undefined,
        space_id,
        space_name,
        user_id: this.#ownerOf(volume, locator),
        is_deleted: restorable.has(space_id),
        seconds_left: leftMs && Math.round(leftMs / 1_000),
        reason: verdict.reason,
        is_restricted: !managesAuthors(principal, volume),
      }];
    });
  }

  #isVisible(principal: Principal, volume: AssessedVolume, locator?: SpaceLocator): boolean {
    return volume.verdict.kind !== "in_use" && canManageFor(principal, this.#ownerOf(volume, locator));
  }

  /** A user's volume stays theirs when the space is transferred. */
  #ownerOf(volume: AssessedVolume, locator?: SpaceLocator): string {
    return userOf(volume) ?? this.#spaceOf(volume, locator).user_id;
  }

  #spaceOf({ holders, copy, spaceId = "" }: AssessedVolume, locator = new SpaceLocator(this.#deps)): SpaceFacts {
    const space_id = holders.at(0)?.space_id ?? copy?.space_id ?? spaceId;
    const known = holders.at(0)?.space ?? copy?.space ?? this.#deps.ledger.get(space_id)?.space;
    return locator.current(space_id) ?? { ...known ?? RestorableFields.parse({}), space_id };
  }
}

/**
 * Checks whether the caller may act for everyone whose files a volume has. A volume that was already unused when its
 * space was transferred is listed for the new owner, but has files that the former owner never handed over.
 */
function managesAuthors(principal: Principal, volume: AssessedVolume): boolean {
  const { name, holders, copy } = volume;
  if (userOf(volume)) return true;
  const authors = holders.length === 0
    ? [copy?.space?.user_id]
    : holders.map((entry) => entry.former_owners[name] ?? (entry.has_departed ? entry.space.user_id : undefined));
  return authors.every((userId) => userId === undefined || canManageFor(principal, userId));
}

/** Returns the user that a volume belongs to, unless it belongs to a space or to everybody. */
function userOf({ name, holders }: AssessedVolume): string | undefined {
  const binding = holders.flatMap(({ bindings }) => Object.entries(bindings)).find(([, other]) => other === name);
  return (binding && parseBinding(binding[0]).userId) || undefined;
}

/**
 * Waits for the first chunk of an archive, and returns a stream of the whole archive. An early failure then reaches the
 * caller as an error instead of an empty download, and cancelling the stream removes the temporary workload.
 */
async function started(archive: ReadableStream<Uint8Array>): Promise<ReadableStream<Uint8Array>> {
  const reader = archive.getReader(), first = [await reader.read()];
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = first.pop() ?? await reader.read();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel: (reason) => reader.cancel(reason),
  });
}

function rejectionOf(error: unknown): Rejection {
  if (!(error instanceof DriverError)) throw error;
  return { kind: error.kind === "unavailable" ? "unavailable" : "wrong_state", reason: error.message };
}
