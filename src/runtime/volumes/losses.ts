/** Notices volumes that were removed outside knot. */

import type { Entropy, Logger } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  auditEventOf,
  type AuditService,
  type Principal,
  updated,
  type UpdateOutcome,
} from "../../model/accounts/mod.ts";
import { authorize, findSpace, newRequestId, type Space, volumeLossOf } from "../../model/spaces/mod.ts";
import { isCacheVolume } from "../../model/templates/mod.ts";
import type { Driver } from "../drivers/mod.ts";
import type { VolumeLedger } from "./ledger.ts";
import { EXPECTED, type LedgerEntry } from "./ledger_entry.ts";
import { updateSpace } from "./records.ts";

/** Dependencies of {@link VolumeLosses}. */
export interface VolumeLossesDeps {
  readonly node: Node;
  readonly nodeId: string;
  readonly ledger: VolumeLedger;
  readonly audit: Pick<AuditService, "record">;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/** The identities of the volumes that have storage, by name. A recreated volume has the same name. */
type Identities = ReadonlyMap<string, string>;

/** Compares the ledger with the runtime, and reports each loss on the spaces that it affects. */
export class VolumeLosses {
  readonly #deps: VolumeLossesDeps;

  constructor(deps: VolumeLossesDeps) {
    this.#deps = deps;
  }

  /**
   * Checks the volumes of all spaces in a runtime, because spaces can share a volume. Call it before anything that
   * would silently create a missing volume, such as a start, and again afterwards to record the new volume's identity.
   * Throws if the volumes cannot be listed, or if a finding cannot be recorded.
   */
  async check(driver: Driver): Promise<void> {
    const { ledger } = this.#deps;
    // Read before the listing, which would lack a volume that is created meanwhile.
    const entries = ledger.list().filter((entry) => entry.engine === driver.name && inUse(entry).length > 0);
    if (entries.length === 0) return;
    const volumes = (await driver.volumes.list()).filter(({ isUnbound }) => !isUnbound);
    const identities = new Map(volumes.map(({ name, uid, spaceId }) => [name, uid ?? spaceId ?? ""]));
    for (const entry of entries) await this.#checkEntry(entry, identities);
  }

  /**
   * Dismisses a space's report of lost volumes. Its snapshots, which are all kept while the report stands, can then be
   * pruned again. Idempotent.
   *
   * @param lossId the ID of the report that the user has seen. A later report is not dismissed.
   */
  async dismiss(principal: Principal, space: Space, lossId?: string): Promise<UpdateOutcome> {
    const { node, audit } = this.#deps, { space_id: id, name, volume_loss: loss } = space;
    const access = authorize(node, principal, space, "manage");
    if (access.kind !== "allowed") return access;
    if (loss === undefined) {
      return { kind: "wrong_state", code: "no_volume_loss", reason: `Space "${name}" has lost no volume` };
    }
    if ((lossId || loss.id) !== loss.id) {
      return {
        kind: "wrong_state",
        code: "edit_conflict",
        reason: `Space "${name}" has lost a volume since. Review that report first`,
      };
    }
    const fields = { volume_loss_dismissed: loss.id };
    const outcome = updated(await node.write([{ op: "update", kind: "space", id, fields }]));
    if (outcome.kind === "updated" && volumeLossOf(space)) {
      const details = `Dismissed the lost volumes of space ${name}`;
      audit.record(auditEventOf(principal, { event: "Volume Loss Dismiss", details, properties: { id } }));
    }
    return outcome;
  }

  async #checkEntry(before: LedgerEntry, identities: Identities): Promise<void> {
    const { node, nodeId, ledger } = this.#deps;
    const space = findSpace(node, before.space_id), entry = ledger.get(before.space_id);
    if (!entry || entry.has_departed || space?.node_id !== nodeId) return;
    const stillInUse = inUse(entry);
    const changed = inUse(before).filter((name) =>
      stillInUse.includes(name) && before.seen?.[name] === entry.seen?.[name] &&
      (entry.seen === null || entry.seen[name] !== identities.get(name))
    );
    if (changed.length === 0) return;
    // An earlier release did not record which volumes it had seen, but a space that has run had them all.
    const lost = changed.filter((name) => {
      const seen = entry.seen ? entry.seen[name] : space.state?.has_started ? EXPECTED : undefined;
      return seen === EXPECTED ? !identities.has(name) : seen !== undefined;
    });
    if (lost.length > 0) await this.#report(space, lost);
    await ledger.update(space.space_id, (entry) => {
      const seen = entry.seen ??= {};
      for (const name of changed) {
        if (identities.has(name)) seen[name] = identities.get(name)!;
        else delete seen[name];
        if (lost.includes(name) || !identities.has(name)) delete entry.lineage[name];
      }
    });
  }

  async #report({ space_id: id, name }: Space, lost: readonly string[]): Promise<void> {
    const { node, entropy, audit, log } = this.#deps;
    await updateSpace(node, id, (space) => {
      const { volumes = [], detected_at_ms = node.agreedWallMs() } = volumeLossOf(space) ?? {};
      return {
        volume_loss: { id: newRequestId(entropy), volumes: [...new Set([...volumes, ...lost])], detected_at_ms },
      };
    });
    log.error("Volumes were removed outside knot", { space: id, volumes: lost.join(", ") });
    const details = `Volumes of space ${name} were removed outside knot: ${lost.join(", ")}`;
    audit.record({ actor: "", actorType: "System", event: "Volume Lost", details, properties: { id } });
  }
}

function inUse({ volumes, dropped }: LedgerEntry): string[] {
  return Object.values(volumes).filter((name) => !dropped.includes(name) && !isCacheVolume(name));
}
