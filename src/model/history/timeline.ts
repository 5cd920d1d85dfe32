import { z } from "zod";
import { formatRfc3339 } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  editorsOf,
  editsOf,
  findLostEdit,
  type HistoryEntry,
  isRepairTimestamp,
  mergeRecords,
  parseTimestamp,
  type PastVersion,
  type RecordState,
  type Timestamp,
  unpackRecord,
  versionId,
} from "../../cluster/records/mod.ts";
import { SECRET_FIELD } from "./contents.ts";
import { FieldDifference } from "./differences.ts";

/** When, where and by whom a change was made. */
export const Origin = z.object({
  at: z.string().describe("RFC 3339"),
  author: z.string().nullable().describe("A username, or null if unknown, as for a change made through knot 0.4"),
  server: z.string().describe("The host name of the server that accepted the change, or its ID if it has left"),
});
export type Origin = z.infer<typeof Origin>;

/** One step in a record's history. */
export const HistoryEvent = Origin.extend({
  event: z.enum(["created", "edited", "merged", "deleted", "undeleted"]),
  version: z.string().nullable().describe("The resulting version, or null for a deletion"),
  previous_version: z.string().nullable().describe("The version that `changes` starts from, if it is still kept"),
  is_current: z.boolean(),
  lost_fields: z.array(z.string()).describe("The fields whose values lost a merge with a concurrent edit"),
  changes: z.array(FieldDifference),
});
export type HistoryEvent = z.infer<typeof HistoryEvent>;

/** A version of a record, with what its history entry says about it. The current version has no entry. */
export interface Version extends Partial<Pick<HistoryEntry, "deletion" | "replacedAt" | "lost" | "value">> {
  readonly version: string;
  readonly state: RecordState;
  /** The timestamps of the edits in this version, newest first. */
  readonly edits: readonly Timestamp[];
}

/**
 * The versions of one record from all servers, newest first, followed by those from before it was undeleted.
 *
 * The versions do not form a line. After a partition, two of them can start from the same earlier one, and a third can be
 * their merge. Each is therefore compared with its {@link parentOf}, not with its neighbor in the list.
 */
export class Timeline {
  readonly versions: readonly Version[];
  readonly current: Version | undefined;
  readonly #node: Node;
  readonly #editors: ReadonlyMap<Timestamp, string>;

  /** @param ids the record's ID, then its former IDs */
  constructor(
    node: Node,
    { ids, current, past }: { ids: readonly string[]; current?: RecordState; past: readonly PastVersion[] },
  ) {
    this.#node = node;
    this.current = current && { version: versionId(current), state: current, edits: editsOf(current) };
    const earlier = past.filter(({ id, version }) => id !== current?.id || version !== this.current?.version)
      .map(({ packed, ...entry }) => {
        const state = unpackRecord(packed);
        return { ...entry, state, edits: editsOf(state) };
      })
      .sort((a, b) => ids.indexOf(a.id) - ids.indexOf(b.id) || (a.edits.join() < b.edits.join() ? 1 : -1));
    this.versions = this.current ? [this.current, ...earlier] : earlier;
    this.#editors = new Map(this.versions.flatMap(({ state }) => editorsOf(state)));
  }

  /** Finds the newest version that `version` was derived from, if one is still kept. */
  parentOf(version: Version): Version | undefined {
    const { state } = version;
    return this.versions.slice(this.versions.indexOf(version) + 1).find((other) =>
      other.state.id !== state.id
        ? isFirst(version)
        : versionId(mergeRecords(state, other.state)) === version.version && !findLostEdit(other.state, state)
    );
  }

  /** Describes the step that led to a version, without its changes. */
  eventOf(version: Version, parent: Version | undefined): Omit<HistoryEvent, "changes"> {
    const [newest] = version.edits;
    const isMerge = parent?.edits[0] === newest;
    const start = version.state.fields.has("former_ids") ? "undeleted" : "created";
    return {
      event: isFirst(version) ? start : isMerge ? "merged" : "edited",
      version: version.version,
      previous_version: parent?.version ?? null,
      // A merge adds the older edits of the other side.
      ...this.originOf(version.edits.find((edit) => !parent?.edits.includes(edit)) ?? newest),
      is_current: version === this.current,
      lost_fields: lostFields(version.lost),
    };
  }

  /** Describes the deletion that ended a record, if `version` is the newest one kept of it. */
  deletionAfter(version: Version): HistoryEvent | undefined {
    const own = this.versions.filter(({ state }) => state.id === version.state.id);
    const deleted = own.find(({ deletion }) => deletion?.editor) ?? own.find(({ deletion }) => deletion);
    if (own[0] !== version || version === this.current || deleted?.replacedAt === undefined) return undefined;
    return {
      event: "deleted",
      version: null,
      previous_version: version.version,
      ...originOf(this.#node, deleted.replacedAt, deleted.deletion?.editor),
      is_current: false,
      lost_fields: [],
      changes: [],
    };
  }

  originOf(timestamp: Timestamp): Origin {
    return originOf(this.#node, timestamp, this.#editors.get(timestamp));
  }
}

/** Reads the time and the server from a timestamp. */
export function originOf(node: Node, timestamp: Timestamp, editor: string | undefined): Origin {
  const { ms, node: writer } = parseTimestamp(timestamp);
  const member = node.status().members.find(({ id }) => id.replaceAll("-", "") === writer);
  // A repair of an edit through knot 0.4 replaces the only timestamp that named the edit's server.
  const id = isRepairTimestamp(timestamp)
    ? "an unknown server"
    : writer.replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  return { at: formatRfc3339(ms), author: editor ?? null, server: member?.metadata?.hostname || id };
}

/** Names the fields of a lost edit as the kind's definition does. A protected value has a register of its own. */
export function lostFields(lost: HistoryEntry["lost"]): string[] {
  return [...new Set(Object.keys(lost?.fields ?? {}).map((name) => name === "protected_value" ? SECRET_FIELD : name))];
}

/** Checks whether a version is a record's first. An undelete writes the fields with the timestamp zero. */
function isFirst({ edits }: Version): boolean {
  return edits.filter((edit) => parseTimestamp(edit).ms > 0).length === 1 && edits.length <= 2;
}
