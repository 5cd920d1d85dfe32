import { decodeValue, type RecordState, type Timestamp, type Write } from "../../src/cluster/records/mod.ts";
import type { WriteOutcome } from "../../src/cluster/node/mod.ts";
import type { DiskWatch } from "./disk_watch.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import type { Verdict } from "./verdict.ts";

/** Marks values that are written only once. Names are not unique. */
export const UNIQUE_MARKER = "#";

/** Acceptable reasons for rejecting a write. Clock skew is not one of them. */
const VALID_REJECTIONS = /stopping|starting|not set up|joining|pending/;

/** An acknowledged write of one register. The register `deleted` stands for the whole record. */
interface AcknowledgedWrite {
  readonly record: string;
  readonly register: string;
  readonly value: string;
  readonly timestamp: Timestamp;
  readonly by: string;
}

/** The outcome of an attempt to write a value. */
type WriteStatus = "unknown" | "acknowledged" | "rejected";

/**
 * Records every write. An acknowledged value must end up on all servers unless it is superseded, and rejected or
 * never-written values must not appear. Values are unique, so each can be traced to its write.
 */
export class Ledger {
  #promises: AcknowledgedWrite[] = [];
  readonly #statuses = new Map<string, WriteStatus>();
  acknowledgedCount = 0;
  rejectedCount = 0;

  constructor(private readonly disks: DiskWatch, private readonly verdict: Verdict) {}

  /** Sessions whose deletion was acknowledged. */
  get endedSessions(): string[] {
    return this.#promises.filter(({ record, register }) => register === "deleted" && record.startsWith("session/"))
      .map(({ record }) => record.slice("session/".length));
  }

  /** Records writes before they are submitted. */
  submitted(writes: readonly Write[]): void {
    for (const write of writes) for (const value of valuesOf(write)) this.#statuses.set(value, "unknown");
  }

  /** Records a write's outcome. Must be called before `server` handles another event. */
  completed(server: SimulatedServer, writes: readonly Write[], outcome: WriteOutcome): void {
    const committed = outcome.kind === "committed";
    if (outcome.kind === "unavailable" && outcome.mayBeSaved) return; // The outcome is unknown.
    for (const write of writes) {
      for (const value of valuesOf(write)) this.#statuses.set(value, committed ? "acknowledged" : "rejected");
    }
    if (committed) {
      this.acknowledgedCount++;
      for (const write of writes) this.#promise(server, write);
      return;
    }
    this.rejectedCount++;
    if (outcome.kind === "unavailable" && !VALID_REJECTIONS.test(outcome.reason)) {
      this.verdict.fail(`${server.name} rejected a write: ${outcome.reason}`);
    }
  }

  /** Prepares for a disk rollback by excusing the acknowledged writes that no other disk has. */
  losesDisk(server: SimulatedServer, others: readonly SimulatedServer[]): void {
    this.#promises = this.#promises.filter((promised) =>
      others.some((other) => this.#isKept(promised, this.disks.recordsOf(other).get(promised.record))) ||
      !this.#isKept(promised, this.disks.recordsOf(server).get(promised.record))
    );
  }

  /** Checks the servers' disks against the recorded writes, after convergence. */
  check(servers: readonly SimulatedServer[]): void {
    for (const server of servers) {
      const records = this.disks.recordsOf(server);
      for (const promised of this.#promises) {
        const state = records.get(promised.record);
        if (this.#isKept(promised, state) || this.disks.isOver(promised.record)) continue;
        const { record, register, value, timestamp, by } = promised;
        const found = state && registerOf(state, register);
        this.verdict.fail(
          `${server.name} lost ${register} = ${value} of ${record}, acknowledged by ${by} with timestamp ${timestamp}: ` +
            `it holds ${found?.value} with timestamp ${found?.timestamp}`,
        );
      }
      for (const [record, state] of records) this.#checkOrigin(server, record, state);
    }
  }

  #promise(server: SimulatedServer, write: Write): void {
    const record = `${write.kind}/${write.id}`;
    const state = this.disks.recordsOf(server).get(record);
    if (state === undefined && this.disks.isOver(record)) return; // Purged in the same commit.
    if (state === undefined) {
      return this.verdict.fail(`${server.name} acknowledged ${record}, which is not on its disk`);
    }
    const isShown = server.node?.get(write.kind, write.id) !== undefined;
    if (server.node !== undefined && isShown === (state.deletedAt !== undefined)) {
      this.verdict.fail(`${server.name} ${isShown ? "still shows" : "does not show"} ${record}, which it acknowledged`);
    }
    const promise = (register: string, value: string, timestamp: Timestamp) =>
      this.#promises.push({ record, register, value, timestamp, by: server.name });
    if (write.op === "delete") {
      if (state.deletedAt === undefined) {
        this.verdict.fail(`${server.name} acknowledged deleting ${record}, but it still exists`);
      }
      promise("deleted", "true", "");
      return;
    }
    if (state.deletedAt !== undefined) return; // Deleted concurrently.
    for (const [field, value] of Object.entries(write.fields ?? {})) {
      const register = state.fields.get(field);
      if (register === undefined) {
        this.verdict.fail(`${server.name} acknowledged ${field} of ${record}, which is not on its disk`);
        continue;
      }
      // A different value must be from a later write, and is expected from now on.
      promise(field, String(decodeValue(register.value)), register.timestamp);
      const found = textOf(write.kind, field, decodeValue(register.value));
      if (found !== textOf(write.kind, field, value) && isUnique(found) && !this.#statuses.has(found)) {
        this.verdict.fail(`${server.name} stored ${found} in ${record}, which no client wrote`);
      }
    }
    for (const set of Object.keys(write.sets ?? {})) {
      for (const [element, { timestamp, present }] of state.sets.get(set) ?? []) {
        promise(`${set}[${element}]`, String(present), timestamp);
      }
    }
  }

  /** Checks whether `state` has the acknowledged value or a later one. */
  #isKept({ register, value, timestamp }: AcknowledgedWrite, state: RecordState | undefined): boolean {
    if (state?.deletedAt !== undefined) return true;
    const found = state && registerOf(state, register);
    if (found === undefined || found.timestamp !== timestamp) return found !== undefined && found.timestamp > timestamp;
    return found.value === value || this.disks.mayBeTwice(timestamp);
  }

  #checkOrigin(server: SimulatedServer, record: string, state: RecordState): void {
    for (const [field, { value }] of state.fields) {
      const text = textOf(state.kind, field, decodeValue(value));
      if (!isUnique(text)) continue;
      const status = this.#statuses.get(text);
      if (status === undefined) this.verdict.fail(`${server.name} holds ${text} in ${record}, which no client wrote`);
      if (status === "rejected") this.verdict.fail(`${server.name} holds ${text} in ${record}, which was rejected`);
    }
  }
}

function registerOf(state: RecordState, register: string): { timestamp: Timestamp; value: string } | undefined {
  const field = state.fields.get(register);
  if (field !== undefined) return { timestamp: field.timestamp, value: String(decodeValue(field.value)) };
  const match = /^(\w+)\[(.*)\]$/.exec(register);
  const element = match === null ? undefined : state.sets.get(match[1])?.get(match[2]);
  return element === undefined ? undefined : { timestamp: element.timestamp, value: String(element.present) };
}

/** Yields the values that are unique to a write, which excludes names. */
function* valuesOf(write: Write): Generator<string> {
  if (write.op === "delete") return;
  for (const [field, value] of Object.entries(write.fields ?? {})) {
    const text = textOf(write.kind, field, value);
    if (isUnique(text)) yield text;
  }
}

/** The workload marks each value that it writes only once. */
function isUnique(text: string): boolean {
  return text.includes(UNIQUE_MARKER);
}

function textOf(kind: string, field: string, value: unknown): string {
  return `${kind}.${field}=${value}`;
}
