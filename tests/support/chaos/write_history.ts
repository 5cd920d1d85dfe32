/** Group fields that clients increment independently. Edits of different fields must not undo each other. */
export const COUNTERS = ["compute_units", "storage_units", "max_tunnels"] as const;

export type Counter = (typeof COUNTERS)[number];

/** The outcome of a request from the client's perspective. */
export type WriteOutcome =
  /** The write succeeded and must never be lost. */
  | "acknowledged"
  /** The write was rejected or never sent. */
  | "rejected"
  /** The outcome is unknown: the write may have been applied, or may be later. */
  | "unknown";

/** A client's record of one of its groups. No other client writes to it. */
export interface Entry {
  readonly name: string;
  /** Undefined while no creation was acknowledged. */
  id: string | undefined;
  created: WriteOutcome;
  deleted: WriteOutcome | undefined;
  /** Greatest value of each counter that was acknowledged; all begin with 0. */
  readonly acknowledged: Record<Counter, number>;
  /** The latest requests, for failure reports. */
  readonly history: string[];
  /** An update with an unknown outcome. There is at most one, because the client then stops using the group. */
  unknownUpdate: { readonly counter: Counter; readonly value: number } | undefined;
}

/** Lines kept per group, enough to show the writes around a failure. */
const HISTORY_LINES_MAX = 12;

/** Request counts by operation and outcome. */
export type Tally = Record<"create" | "update" | "delete", Record<WriteOutcome, number>>;

/** The outcomes of all requests as the clients saw them, for the final check. */
export class WriteHistory {
  readonly entries: Entry[] = [];
  readonly tally: Tally = { create: none(), update: none(), delete: none() };

  begin(name: string): Entry {
    const entry: Entry = {
      name,
      id: undefined,
      created: "unknown",
      deleted: undefined,
      acknowledged: { compute_units: 0, storage_units: 0, max_tunnels: 0 },
      history: [],
      unknownUpdate: undefined,
    };
    this.entries.push(entry);
    return entry;
  }

  created(entry: Entry, result: WriteOutcome, id?: string): void {
    entry.created = result;
    entry.id = id;
    this.tally.create[result]++;
  }

  updated(entry: Entry, result: WriteOutcome, counter: Counter, value: number): void {
    if (result === "acknowledged") entry.acknowledged[counter] = value;
    if (result === "unknown") entry.unknownUpdate = { counter, value };
    this.tally.update[result]++;
  }

  deleted(entry: Entry, result: WriteOutcome): void {
    if (result !== "rejected") entry.deleted = result;
    this.tally.delete[result]++;
  }

  /** Appends a line to a group's history. */
  remember(entry: Entry, line: string): void {
    entry.history.push(line);
    if (entry.history.length > HISTORY_LINES_MAX) entry.history.shift();
  }

  /** Counts the requests with an outcome. */
  count(result: WriteOutcome): number {
    return this.tally.create[result] + this.tally.update[result] + this.tally.delete[result];
  }
}

function none(): Record<WriteOutcome, number> {
  return { acknowledged: 0, rejected: 0, unknown: 0 };
}
