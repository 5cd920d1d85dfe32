import {
  applyWrite,
  claimOf,
  claimsOf,
  type RecordState,
  recordVersion,
  replacedVersion,
  uniqueNames,
  type Version,
  type Write,
} from "../records/mod.ts";
import { DISK_STALLED, type Job } from "./commits.ts";
import { Draft } from "./draft.ts";
import type { ReplicationEnv, StoredRow, WriteOutcome } from "./effect.ts";
import type { RecordKey, Records } from "./record_table.ts";

/** The result of a local write. */
export type LocalResult =
  | { readonly kind: "stored"; readonly keys: readonly RecordKey[]; readonly version: Version | undefined }
  | { readonly kind: "refused"; readonly outcome: Exclude<WriteOutcome, { kind: "committed" }> };

/** A job that commits the writes of one local request atomically. */
export class LocalWrite implements Job {
  #rejection: Exclude<WriteOutcome, { kind: "committed" }> | undefined;
  #keys: RecordKey[] = [];
  #version: Version | undefined;

  constructor(
    private readonly env: ReplicationEnv,
    private readonly nodeId: string,
    private readonly writes: readonly Write[],
    /** Additional rows for the same commit. */
    private readonly extraRows: readonly StoredRow[],
    private readonly ended: (result: LocalResult) => void,
  ) {}

  apply(draft: Draft): void {
    this.#keys = [];
    const own = new Draft(draft);
    this.#rejection = undefined;
    for (const write of this.writes) {
      this.#rejection = this.#applyOne(write, own, draft);
      if (this.#rejection !== undefined) return;
    }
    own.rows.push(...this.extraRows);
    draft.absorb(own);
    const [first] = this.writes;
    const packed = first && draft.packed(first.kind, first.id);
    this.#version = packed && recordVersion(packed);
  }

  stored(): void {
    if (this.#rejection !== undefined) this.ended({ kind: "refused", outcome: this.#rejection });
    else this.ended({ kind: "stored", keys: this.#keys, version: this.#version });
  }

  failed(reason: string): void {
    this.ended({ kind: "refused", outcome: { kind: "storage_failed", reason } });
  }

  stalled({ isInFlight }: { isInFlight: boolean }): void {
    const reason = isInFlight
      ? `${DISK_STALLED}, so the outcome is unknown: the change may still be saved. Check before repeating it`
      : `${DISK_STALLED}, so the change was not saved. Use another server`;
    this.ended({ kind: "refused", outcome: { kind: "unavailable", reason, ...(isInFlight && { mayBeSaved: true }) } });
  }

  /** Applies a write to `own`. Returns the rejection, or undefined on success. */
  #applyOne(write: Write, own: Draft, before: Records): Exclude<WriteOutcome, { kind: "committed" }> | undefined {
    const { kind, id } = write;
    const current = own.state(kind, id);
    const { wallMs } = this.env.now;
    const result = applyWrite(current, write, { nodeId: this.nodeId, wallMs });
    if (result.kind === "refused") return { kind: "unavailable", reason: result.reason };
    if (result.kind !== "applied") return { kind: result.kind, id };
    if ("version" in write && write.version !== undefined) {
      const packed = before.packed(kind, id);
      if (packed !== undefined && recordVersion(packed) !== write.version) return { kind: "changed", id };
    }
    if (!result.changed) return undefined;
    const taken = takenName(result.state, current, own);
    if (taken !== undefined) return { kind: "name_taken", recordKind: kind, field: taken.field, value: taken.name };
    own.put(result.state);
    const replaced = replacedVersion(current, result.state, { wallMs, editor: write.editor });
    if (replaced !== undefined) own.keep(replaced);
    this.#keys.push([kind, id]);
    return undefined;
  }
}

/**
 * Finds a newly claimed name that another record owns. Existing claims are exempt, because the record may have lost
 * them in a partition.
 */
function takenName(state: RecordState, before: RecordState | undefined, records: Records) {
  const oldClaims = claimsOf(before);
  return uniqueNames(state).find((name) => {
    const claim = claimOf(state.kind, name);
    const owner = oldClaims.includes(claim) ? undefined : records.ownerOf(claim);
    return owner !== undefined && owner !== state.id;
  });
}
