import { TestEnv } from "../../fakes/test_env.ts";
import { encodeValue, formatTimestamp, type RecordState } from "../../../src/cluster/records/mod.ts";
import { Commits } from "../../../src/cluster/replication/commits.ts";
import type { ReplicationEffect, StoredRow } from "../../../src/cluster/replication/effect.ts";
import { RecordTable } from "../../../src/cluster/replication/record_table.ts";

/** The server under test. */
export const NODE_ID = "a".repeat(32);
/** Its wall clock at the start, milliseconds since the Unix epoch. */
export const WALL_MS = Date.UTC(2026, 0);

/** A group with one field, written at `ms`. */
export function group(id: string, name: string, ms = 1, node = "b".repeat(32)): RecordState {
  const timestamp = formatTimestamp({ ms, counter: 0, node });
  return { kind: "group", id, fields: new Map([["name", { timestamp, value: encodeValue(name) }]]), sets: new Map() };
}

/** Creates the tombstone of a group deleted at `ms`. */
export function tombstone(id: string, ms = 1): RecordState {
  const deletedAt = formatTimestamp({ ms, counter: 0, node: "b".repeat(32) });
  return { kind: "group", id, deletedAt, fields: new Map(), sets: new Map() };
}

/** A record table and commit queue on a disk that the test controls. */
export class Disk {
  readonly env = new TestEnv<ReplicationEffect>((kind) => kind === "commit" && this.commits.resume(), WALL_MS);
  readonly table = new RecordTable();
  readonly commits = new Commits(this.env, this.table);

  /** Starts the next commit and returns its rows, or undefined if there is nothing to commit. */
  begin(): readonly StoredRow[] | undefined {
    this.commits.flush();
    const at = this.env.effects.findIndex(({ kind }) => kind === "commit");
    if (at < 0) return undefined;
    const [effect] = this.env.effects.splice(at, 1);
    return effect.kind === "commit" ? effect.rows : undefined;
  }

  /** Commits all queued jobs and returns the number of commits. */
  settle(shouldFail: (rows: readonly StoredRow[]) => boolean = () => false): number {
    let commits = 0;
    for (let rows = this.begin(); rows !== undefined; rows = this.begin()) {
      if (shouldFail(rows)) this.commits.failed("disk full");
      else this.commits.committed();
      commits++;
    }
    return commits;
  }
}
