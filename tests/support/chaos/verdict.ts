import { type Counter, COUNTERS, type Entry, type WriteHistory } from "./write_history.ts";

/** One group as a server lists it. */
export type ObservedGroup = Readonly<Record<Counter, number>> & {
  readonly group_id: string;
  readonly name: string;
  readonly in_conflict: boolean;
};

/** One server's final state. */
export interface ObservedServer {
  readonly server: string;
  readonly groups: readonly ObservedGroup[];
}

/**
 * Lists all violations: lost acknowledged writes, applied rejected writes, resurrected groups, and diverged servers.
 */
export function findings(writes: WriteHistory, seen: readonly ObservedServer[]): string[] {
  const found = differences(seen);
  for (const { server, groups } of seen) {
    const byName = Map.groupBy(groups, ({ name }) => name);
    for (const entry of writes.entries) {
      const problem = problemOf(entry, byName.get(entry.name) ?? []);
      if (problem !== undefined) {
        found.push([`${server}: group "${entry.name}" ${problem}`, ...entry.history].join("\n      "));
      }
    }
    const known = new Set(writes.entries.map(({ name }) => name));
    for (const name of byName.keys()) {
      if (!known.has(name)) found.push(`${server}: group "${name}" was created by no client`);
    }
  }
  return found;
}

/** Describes the groups that differ between servers. */
export function differences(seen: readonly ObservedServer[]): string[] {
  const [first, ...others] = seen.map(({ server, groups }) => ({ server, texts: textsOf(groups) }));
  return others.flatMap(({ server, texts }) => {
    const differing = [...new Set([...first.texts.keys(), ...texts.keys()])]
      .filter((id) => first.texts.get(id) !== texts.get(id));
    const [id] = differing;
    if (id === undefined) return [];
    const example = `${first.texts.get(id) ?? "nothing"} and ${texts.get(id) ?? "nothing"}`;
    return [`${first.server} and ${server} show ${differing.length} groups differently, such as ${example}`];
  });
}

function textsOf(groups: readonly ObservedGroup[]): Map<string, string> {
  return new Map(groups.map((group) => [group.group_id, JSON.stringify(group)]));
}

function problemOf(entry: Entry, [group, ...others]: readonly ObservedGroup[]): string | undefined {
  if (others.length > 0) return `exists ${others.length + 1} times`;
  if (group === undefined) {
    const mustExist = entry.created === "acknowledged" && entry.deleted === undefined;
    return mustExist ? "is missing: its creation was acknowledged" : undefined;
  }
  if (entry.created === "rejected") return "exists: its creation was rejected";
  if (entry.deleted === "acknowledged") return "reappeared: its deletion was acknowledged";
  if (entry.id !== undefined && group.group_id !== entry.id) return `has the id ${group.group_id}, not ${entry.id}`;
  for (const counter of COUNTERS) {
    const value = group[counter], acknowledged = entry.acknowledged[counter];
    const { unknownUpdate } = entry;
    if (value === acknowledged || (unknownUpdate?.counter === counter && unknownUpdate.value === value)) continue;
    return `has ${counter} ${value}: ${acknowledged} was acknowledged last`;
  }
  return undefined;
}
