import { isWithinLifetime } from "../../src/model/accounts/sign_in/session_store.ts";
import { allEqual } from "./checks.ts";
import type { SimulatedServer } from "./simulated_server.ts";
import { claimOf, type RecordState, type Timestamp, uniqueNames } from "../../src/cluster/records/mod.ts";
import type { DiskWatch } from "./disk_watch.ts";
import type { Verdict } from "./verdict.ts";

/** Describes why the servers have not converged, or returns undefined if they have. All must be running. */
export function disagreement(servers: readonly SimulatedServer[]): string | undefined {
  // Report only the first problem, because this is polled often.
  for (const server of servers) {
    const problem = problemOf(server, servers);
    if (problem !== undefined) return `${server.name} ${problem}`;
  }
  // Checked last, because it is the most expensive.
  return allEqual(servers) ? undefined : "contents differ, although all servers report being in sync";
}

function problemOf({ node }: SimulatedServer, servers: readonly SimulatedServer[]): string | undefined {
  const status = node?.status();
  if (status?.readiness.kind !== "ready") return "is not ready";
  const { members, recordCount, store } = status;
  if (store.kind === "refusing") return "rejects writes although its disk has free space";
  const stateOf = new Map(members.map(({ id, state }) => [id, state]));
  const aliveCount = members.filter(({ state }) => state === "alive").length;
  if (aliveCount !== servers.length || servers.some(({ nodeId }) => stateOf.get(nodeId) !== "alive")) {
    return `sees ${members.map(({ metadata, state }) => `${metadata?.zone ?? "?"} ${state}`).join(", ")}`;
  }
  const behind = members.filter(({ inSync }) => inSync !== true);
  if (behind.length === 0) return undefined;
  const names = behind.map(({ metadata, records }) => `${metadata?.zone ?? "?"}, ${records ?? "?"} records`).join("; ");
  return `(${recordCount} records) is not known to be in sync with ${names}`;
}

/** Checks that converged servers have identical records on disk, and that the earliest claim owns each name. */
export function checkAgreement(servers: readonly SimulatedServer[], disks: DiskWatch, verdict: Verdict): void {
  const [first, ...others] = servers;
  const wallMs = first.node!.agreedWallMs();
  const expected = liveOf(disks, first, wallMs);
  for (const other of others) {
    const found = liveOf(disks, other, wallMs);
    for (const record of new Set([...expected.keys(), ...found.keys()])) {
      if (textOf(expected.get(record)) === textOf(found.get(record))) continue;
      verdict.fail(`${record} differs on the disks of ${first.name} and ${other.name}`);
    }
  }
  const owners = ownersOf(expected.values());
  for (const server of servers) checkNames(server, expected.values(), owners, verdict);
}

function checkNames(
  { name: server, node }: SimulatedServer,
  records: Iterable<RecordState>,
  owners: ReadonlyMap<string, { id: string }>,
  verdict: Verdict,
): void {
  for (const record of records) {
    let loses = false;
    for (const unique of uniqueNames(record)) {
      const { field, name, within } = unique;
      const owner = owners.get(claimOf(record.kind, unique))!.id;
      if (owner !== record.id) loses = true;
      const found = node!.findByName(record.kind, field, name, within)?.id;
      if (found !== owner) verdict.fail(`${server} gives ${field} ${name} to ${found}; it belongs to ${owner}`);
    }
    if (node!.inConflict(record.kind, record.id) !== loses) {
      verdict.fail(`${server} ${loses ? "hides" : "claims"} a clash of ${record.kind} ${record.id}`);
    }
  }
}

/** Computes each name's owner: the earliest timestamp, then the lowest ID. */
function ownersOf(records: Iterable<RecordState>): Map<string, { id: string; timestamp: Timestamp }> {
  const owners = new Map<string, { id: string; timestamp: Timestamp }>();
  for (const record of records) {
    for (const unique of uniqueNames(record)) {
      const { timestamp } = unique;
      const key = claimOf(record.kind, unique);
      const owner = owners.get(key);
      if (
        owner === undefined || timestamp < owner.timestamp || (timestamp === owner.timestamp && record.id < owner.id)
      ) {
        owners.set(key, { id: record.id, timestamp });
      }
    }
  }
  return owners;
}

/** Excludes expired sessions, which servers purge at different times. */
function liveOf(disks: DiskWatch, server: SimulatedServer, wallMs: number): Map<string, RecordState> {
  const records = [...disks.recordsOf(server)].filter(([, { kind, id, deletedAt }]) =>
    deletedAt === undefined && (kind !== "session" || isWithinLifetime(id, wallMs))
  );
  return new Map(records);
}

function textOf(record: RecordState | undefined): string {
  if (record === undefined) return "absent";
  const fields = [...record.fields].map(([name, { timestamp, value }]) => `${name} ${timestamp} ${value}`).sort();
  const sets = [...record.sets].flatMap(([name, elements]) =>
    [...elements].map(([element, { timestamp, present }]) => `${name} ${element} ${timestamp} ${present}`)
  ).sort();
  return [...fields, ...sets].join("\n");
}
