import { FormatError } from "../../codec/mod.ts";
import type { NodeId } from "../membership/mod.ts";
import {
  emptiedAllowlistWarning,
  isLocalKind,
  losingVersion,
  LOST_EDIT_KIND,
  lostEditFlag,
  mergeRecords,
  packRecord,
  type PastVersion,
  type RecordState,
  repairRevocations,
  replacedVersion,
  revocationWarnings,
  timestampsOf,
  uniqueNames,
  unpackRecord,
} from "../records/mod.ts";
import type { Job } from "./commits.ts";
import type { Draft } from "./draft.ts";
import type { ReplicationEnv } from "./effect.ts";
import type { RecordKey, Records } from "./record_table.ts";

/** A record received from another server. */
interface Copy {
  readonly state: RecordState;
  readonly packed: Uint8Array;
}

/** The result of storing received records. */
export interface Delivered {
  /** The records that changed locally. */
  readonly changed: readonly RecordKey[];
  /** The subset that was merged with local edits, which the sender therefore lacks. */
  readonly merged: readonly RecordKey[];
  /** The subset from which this server removed revoked access. Older members cannot do that themselves. */
  readonly repaired: readonly RecordKey[];
}

/** A job that merges and stores records from another server. */
export class Delivery implements Job {
  readonly #copies: readonly Copy[];
  #changed: RecordKey[] = [];
  #merged: RecordKey[] = [];
  #lost: RecordState[] = [];
  /** The versions with an edit that lost its merge. */
  #losers: PastVersion[] = [];
  /** The merged records that contained revoked access, before their repair. */
  #repaired: RecordState[] = [];
  #hasEnded = false;

  /**
   * @param records packed records; malformed, local and purged ones are dropped
   * @param options `isPurged` identifies expired sessions; `ended` receives undefined if the commit failed
   */
  constructor(
    private readonly env: ReplicationEnv,
    private readonly from: NodeId,
    records: readonly Uint8Array[],
    private readonly options: {
      readonly nodeId: NodeId;
      readonly isPurged: (state: RecordState) => boolean;
      readonly ended: (delivered: Delivered | undefined) => void;
    },
  ) {
    this.#copies = records.flatMap((packed) => this.#read(packed) ?? []);
  }

  apply(draft: Draft): void {
    this.#changed = [];
    this.#merged = [];
    this.#lost = [];
    this.#losers = [];
    this.#repaired = [];
    for (const { state, packed } of this.#copies) {
      const { kind, id } = state;
      const current = draft.state(kind, id);
      const merged = current === undefined ? state : mergeRecords(current, state);
      if (current !== undefined) this.#keepHistory(draft, { current, received: state, merged });
      if (merged === current) continue;
      if (current !== undefined && this.#losesOwnEdit(current, state)) this.#lost.push(current);
      const repaired = repairRevocations(merged);
      if (repaired !== merged) this.#repaired.push(merged);
      // If the received version includes all local edits, reuse its packed bytes.
      const isTheirs = repaired === merged && (current === undefined || mergeRecords(state, current) === state);
      draft.put(repaired, isTheirs ? packed : packRecord(repaired));
      const warning = emptiedAllowlistWarning(merged);
      if (warning !== undefined) this.env.log("warn", ...warning);
      this.#changed.push([kind, id]);
      if (!isTheirs) this.#merged.push([kind, id]);
    }
  }

  stored(): void {
    for (const { kind, id, ...state } of this.#lost) {
      const name = uniqueNames({ kind, id, ...state })[0]?.name;
      this.env.log("warn", "Discarded a local edit, because another server had already deleted the record", {
        recordKind: kind,
        id,
        name,
      });
    }
    for (const { kind, id, name, version, lost } of this.#losers) {
      this.env.log("warn", "An edit lost to a concurrent edit, and is kept in the record's history", {
        recordKind: kind,
        id,
        name,
        version,
        fields: Object.keys(lost?.fields ?? {}).join(", "),
        wayOut: "open the record's history, and restore the edit or mark it as reviewed",
      });
    }
    for (const warning of this.#repaired.flatMap(revocationWarnings)) this.env.log("warn", ...warning);
    const repaired = this.#repaired.map(({ kind, id }): RecordKey => [kind, id]);
    this.#end({ changed: this.#changed, merged: this.#merged, repaired });
  }

  failed(reason: string): void {
    this.env.log("warn", "Cannot store replicated records", { from: this.from, reason });
    this.#end(undefined);
  }

  stalled(): void {
    this.#end(undefined);
  }

  /** Lists the delivered records that would change `stored`. */
  newerThan(stored: Records): RecordKey[] {
    return this.#copies.flatMap(({ state }) => {
      const current = stored.state(state.kind, state.id);
      return current !== undefined && mergeRecords(current, state) === current ? [] : [[state.kind, state.id] as const];
    });
  }

  /** Keeps the version that a merge replaces, and the received one if this server is the first to see it lose. */
  #keepHistory(
    draft: Draft,
    { current, received, merged }: Readonly<Record<"current" | "received" | "merged", RecordState>>,
  ): void {
    const isFlagged = (id: string) => draft.packed(LOST_EDIT_KIND, id) !== undefined;
    const replaced = merged === current ? undefined : replacedVersion(current, merged, this.env.now);
    const loser = losingVersion(received, merged, this.env.now);
    for (const version of [replaced, loser?.lost && !isFlagged(loser.lost.id) ? loser : undefined]) {
      if (version === undefined) continue;
      const { kind, id, lost } = version;
      if (!draft.keep(version)) {
        this.env.log("warn", "Cannot keep a replaced version, because its commit is too large", {
          recordKind: kind,
          id,
        });
      }
      if (lost === undefined) continue;
      this.#losers.push(version);
      if (isFlagged(lost.id)) continue;
      draft.put(lostEditFlag(lost, id));
      for (const keys of [this.#changed, this.#merged]) keys.push([LOST_EDIT_KIND, lost.id]);
    }
  }

  #end(delivered: Delivered | undefined): void {
    if (!this.#hasEnded) this.options.ended(delivered);
    this.#hasEnded = true;
  }

  #read(packed: Uint8Array): Copy | undefined {
    try {
      const state = unpackRecord(packed);
      if (!isLocalKind(state.kind) && !this.options.isPurged(state)) return { state, packed };
    } catch (error) {
      if (!(error instanceof FormatError)) throw error;
      this.env.log("warn", "Dropped a malformed record", { from: this.from, reason: error.message });
    }
    return undefined;
  }

  /** Checks whether a deletion overrides a later edit made on this server. Only the edit's author logs that. */
  #losesOwnEdit(current: RecordState, { deletedAt }: RecordState): boolean {
    if (deletedAt === undefined || current.deletedAt !== undefined) return false;
    const own = this.options.nodeId.replaceAll("-", "");
    return [...timestampsOf(current)].some((timestamp) => timestamp > deletedAt && timestamp.endsWith(own));
  }
}
