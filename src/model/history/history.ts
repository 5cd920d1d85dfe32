import { z } from "zod";
import {
  type Accounts,
  auditEventOf,
  deleted,
  permissionName,
  type Principal,
  type Rejection,
  type Replicated,
} from "../accounts/mod.ts";
import { check, forEachYielding } from "../../base/mod.ts";
import type { WriteOptions } from "../../cluster/node/mod.ts";
import { LOST_EDIT_KIND, viewRecord } from "../../cluster/records/mod.ts";
import type { Collection, Kind, Resources } from "../resources/mod.ts";
import { type Contents, contentsOf, inputOf, restoredContents, SECRET_FIELD } from "./contents.ts";
import { type RecordKey, resolveDeleted } from "./deleted.ts";
import { differences, FieldDifference } from "./differences.ts";
import { findVersions, MissingHistory, type SourceDeps } from "./sources.ts";
import { HistoryEvent, lostFields, Origin, Timeline, type Version } from "./timeline.ts";
import { formerIds } from "./undeleted_ids.ts";

/** Shortest accepted prefix of a version. */
const VERSION_PREFIX_MIN = 4;

/** The history of one record. */
export const RecordHistory = z.object({
  id: z.string(),
  name: z.string(),
  is_deleted: z.boolean(),
  count: z.number().describe("The number of versions kept, which may be more than `events` has"),
  events: z.array(HistoryEvent).describe("Newest first"),
  lost_edits: z.array(Origin.extend({
    lost_edit_id: z.string(),
    fields: z.array(z.string()),
    version: z.string().nullable().describe("Null if no server that responded has the version"),
  })).describe("The edits that lost a merge and await review"),
  missing_servers: z.array(MissingHistory),
});
export type RecordHistory = z.infer<typeof RecordHistory>;

/** One version of a record. */
export const VersionContents = HistoryEvent.omit({ changes: true }).extend({
  fields: z.record(z.string(), z.unknown()).describe("The version's fields, without protected values"),
  missing_servers: z.array(MissingHistory),
});
export type VersionContents = z.infer<typeof VersionContents>;

/** A request to revert a record. Unknown keys are errors, because ignoring a misspelled `dry_run` would apply it. */
export const RevertRequest = z.strictObject({
  version: z.string().min(VERSION_PREFIX_MIN).describe("A version from the history, or a unique prefix of one"),
  fields: z.array(z.string()).min(1).optional().describe("Restores only these fields"),
  dry_run: z.boolean().optional().describe("Returns the changes without applying them"),
  current_version: z.string().optional().describe(
    "Applies the changes only to this version, taken from a dry run. Required if a change affects access",
  ),
});

/** A request to mark lost edits as reviewed. */
export const ReviewRequest = z.strictObject({
  lost_edit_ids: z.array(z.string()).optional().describe("By default, all lost edits of the record"),
});

/** What a revert changes. */
export const RevertPlan = z.object({
  id: z.string(),
  name: z.string(),
  target: HistoryEvent.omit({ changes: true }),
  current_version: z.string().describe("The version before the revert"),
  changes: z.array(FieldDifference),
  notes: z.array(z.string()).describe("Explains the differences that the revert leaves in place"),
  missing_servers: z.array(MissingHistory),
});
export type RevertPlan = z.infer<typeof RevertPlan>;

/** The dependencies of {@link History}. */
export interface HistoryDeps extends SourceDeps {
  readonly accounts: Pick<Accounts, "audit" | "members" | "sealer">;
  readonly resources: Pick<Resources, "lostEdits" | "templates" | "users">;
}

/** A record's versions, as far as the servers that responded have them. */
export interface Loaded extends RecordKey {
  readonly name: string;
  readonly timeline: Timeline;
  readonly missing_servers: MissingHistory[];
}

/** The result of a request. It has the number of copies if the request wrote something. */
export type Outcome<T> = ({ readonly kind: "done"; readonly value: T } & Partial<Replicated>) | Rejection;

/**
 * The history of one kind of record. Every method needs the kind's Manage permission, and takes the name or ID of an
 * existing record or, failing that, of a deleted one.
 */
export class History {
  readonly #deps: HistoryDeps;
  readonly #collection: Collection;

  constructor(deps: HistoryDeps, collection: Collection) {
    this.#deps = deps;
    this.#collection = collection;
  }

  /** Lists the newest `limit` versions of a record, each with its changes. */
  async list(principal: Principal, idOrName: string, { limit }: { limit: number }): Promise<Outcome<RecordHistory>> {
    const loaded = await this.#load(principal, idOrName);
    if (loaded.kind !== "done") return loaded;
    const { kind, id, name, timeline, missing_servers } = loaded.value;
    const record = this.#deps.node.get(kind, id);
    const lost_edits = (record ? this.#deps.resources.lostEdits.of(record) : []).map((lost) => ({
      lost_edit_id: lost.id,
      ...timeline.originOf(Object.values(lost.fields).sort().at(-1)!),
      fields: lostFields(lost),
      version: timeline.versions.find((version) => version.lost?.id === lost.id)?.version ?? null,
    }));
    const awaitsReview = ({ version }: Version) => lost_edits.some((lost) => lost.version === version);
    const events: HistoryEvent[] = [], folded = new Set<Version>();
    let shown = 0;
    await forEachYielding(timeline.versions, (version) => {
      if (folded.has(version) || (shown++ >= limit && !awaitsReview(version))) return;
      const deletion = timeline.deletionAfter(version);
      events.push(...deletion ? [deletion] : [], this.#event(principal, timeline, version, folded));
    });
    const count = timeline.versions.length - folded.size;
    return { kind: "done", value: { id, name, is_deleted: !record, count, events, lost_edits, missing_servers } };
  }

  /** Returns the fields of one version. */
  async show(principal: Principal, idOrName: string, prefix: string): Promise<Outcome<VersionContents>> {
    const loaded = await this.#load(principal, idOrName);
    if (loaded.kind !== "done") return loaded;
    const { timeline, missing_servers } = loaded.value, version = selectVersion(loaded.value, prefix);
    if (!("state" in version)) return version;
    const { values, secret } = this.#contents(version);
    const isShown = (name: string) =>
      (principal.seesSecrets || !this.#collection.kind.fields[name].isPrivate) && !(secret && name === SECRET_FIELD);
    const fields = Object.fromEntries(Object.entries(values).filter(([name]) => isShown(name)));
    return {
      kind: "done",
      value: { ...timeline.eventOf(version, timeline.parentOf(version)), fields, missing_servers },
    };
  }

  /**
   * Applies a {@link RevertRequest} as an ordinary edit, with its validation, permission checks and audit entry.
   * Restoring an edit that lost a merge also marks it as reviewed.
   */
  async revert(
    principal: Principal,
    idOrName: string,
    { input, write }: { input: unknown; write?: WriteOptions },
  ): Promise<Outcome<RevertPlan>> {
    const collection = this.#collection, { kind } = collection;
    const checked = check(RevertRequest, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { version: prefix, fields, dry_run, current_version } = checked.value;
    const unknown = fields?.find((name) => !Object.hasOwn(kind.fields, name));
    if (unknown !== undefined) {
      return { kind: "invalid", fields: { fields: `has "${unknown}", which no ${kind.one} has` } };
    }
    const loaded = await this.#load(principal, idOrName);
    if (loaded.kind !== "done") return loaded;
    const { id, name, timeline, missing_servers } = loaded.value, record = collection.record(id);
    if (timeline.current === undefined || record === undefined) {
      return {
        kind: "wrong_state",
        code: "record_deleted",
        reason: `The ${kind.one} "${name}" is deleted. Undelete it first`,
      };
    }
    const version = selectVersion(loaded.value, prefix);
    if (!("state" in version)) return version;
    const current = this.#contents(timeline.current), wanted = this.#contents(version);
    const restored = restoredContents({ ...this.#deps, collection }, wanted, { current, fields });
    const plan: RevertPlan = {
      id,
      name,
      target: timeline.eventOf(version, timeline.parentOf(version)),
      current_version: timeline.current.version,
      changes: this.#compare(principal, current, restored),
      notes: revertNotes({ current, wanted }),
      missing_servers,
    };
    if (dry_run) return { kind: "done", value: plan };
    const rejection = rejectUnconfirmed(plan, current_version);
    const edit = rejection ?? inputOf(restored, plan.changes.map(({ field }) => field));
    if (edit.kind !== "input") return edit;
    const options = { write, read: current.values, by: `revert to ${version.version}`, keepsDeletedReferences: true };
    const outcome = await collection.update(principal, id, edit.input, options);
    if (outcome.kind !== "updated") return outcome;
    const isRestored = lostFields(version.lost).every((field) => fields?.includes(field) ?? true);
    // If the review fails, the flag stays and can be reviewed again.
    if (version.lost && isRestored) await this.review(principal, id, { input: { lost_edit_ids: [version.lost.id] } });
    return { ...outcome, kind: "done", value: plan };
  }

  /** Applies a {@link ReviewRequest}, which clears the flags of lost edits on all servers. Idempotent. */
  async review(
    principal: Principal,
    idOrName: string,
    { input, write }: { input: unknown; write?: WriteOptions },
  ): Promise<Outcome<{ reviewed: number }>> {
    const { node, accounts, resources } = this.#deps, { kind } = this.#collection;
    const record = this.#collection.record(idOrName);
    const rejection = rejectNonManager(principal, kind);
    if (rejection || record === undefined) return rejection ?? { kind: "not_found" };
    const checked = check(ReviewRequest, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const ids = checked.value.lost_edit_ids;
    let reviewed = 0;
    for (const lost of resources.lostEdits.of(record).filter(({ id }) => ids?.includes(id) ?? true)) {
      const outcome = deleted(await node.write([{ op: "delete", kind: LOST_EDIT_KIND, id: lost.id }], write));
      if (outcome.kind === "not_found") continue; // Someone else has just reviewed it.
      if (outcome.kind !== "deleted") return outcome;
      reviewed++;
      accounts.audit.record(auditEventOf(principal, {
        event: `${kind.one[0].toUpperCase()}${kind.one.slice(1)} Review`,
        details: `Reviewed a lost edit of ${kind.one} ${record.fields.name}`,
        properties: { id: record.id, fields: lostFields(lost).join(", ") },
      }));
    }
    return { kind: "done", value: { reviewed } };
  }

  async #load(principal: Principal, idOrName: string): Promise<Outcome<Loaded>> {
    const { kind } = this.#collection;
    const rejection = rejectNonManager(principal, kind);
    if (rejection) return rejection;
    if (this.#collection.isBuiltIn(idOrName)) {
      return { kind: "wrong_state", code: "built_in", reason: `This ${kind.one} is built in, so it has no history` };
    }
    const key = this.#collection.record(idOrName) ?? await resolveDeleted(this.#deps, principal, { kind, idOrName });
    return key === undefined ? { kind: "not_found" } : await loadTimeline(this.#deps, principal, key);
  }

  /**
   * Describes the step that led to a version. A step that changed no field, such as a merge in which one side lost all of
   * its changes, is described as the step before it. That earlier version is added to `folded`, and is not listed again.
   */
  #event(principal: Principal, timeline: Timeline, version: Version, folded: Set<Version>): HistoryEvent {
    const parent = timeline.parentOf(version), event = timeline.eventOf(version, parent);
    const changes = parent ? this.#compare(principal, this.#contents(parent), this.#contents(version)) : [];
    if (changes.length > 0 || parent?.state.id !== version.state.id || parent.lost || version.lost) {
      return { ...event, changes };
    }
    folded.add(parent);
    return {
      ...this.#event(principal, timeline, parent, folded),
      version: event.version,
      is_current: event.is_current,
    };
  }

  #contents(version: Version): Contents {
    return contentsOf({ collection: this.#collection, sealer: this.#deps.accounts.sealer }, version);
  }

  #compare(principal: Principal, before: Contents, after: Contents): FieldDifference[] {
    return differences({ node: this.#deps.node, kind: this.#collection.kind, principal }, before, after);
  }
}

/** Collects the versions of a record and of the records that it was undeleted from. */
export async function loadTimeline(
  deps: SourceDeps,
  principal: Principal,
  { kind, id }: RecordKey,
): Promise<Outcome<Loaded>> {
  const { node } = deps, record = node.get(kind, id);
  const ids = [id, ...record ? formerIds(record) : []];
  const { versions: past, missing } = await findVersions(deps, principal, { kind, ids });
  const state = node.state(kind, id); // Read after the query, which takes time.
  const timeline = new Timeline(node, { ids, past, current: state?.deletedAt === undefined ? state : undefined });
  if (timeline.versions.length === 0) {
    const reason = `The record was deleted, and no server has a version of it${missingText(missing)}`;
    return { kind: "wrong_state", code: "not_found", reason };
  }
  const name = String(viewRecord(timeline.versions[0].state, "").fields.name);
  return { kind: "done", value: { kind, id, name, timeline, missing_servers: [...missing] } };
}

/** Rejects a principal without the kind's Manage permission. */
export function rejectNonManager(principal: Principal, { permission = 0 }: Kind): Rejection | undefined {
  if (principal.can(permission)) return undefined;
  return { kind: "forbidden", reason: `This action requires the ${permissionName(permission)} permission` };
}

function selectVersion({ timeline, missing_servers }: Loaded, prefix: string): Version | Rejection {
  const matches = timeline.versions.filter(({ version }) => version.startsWith(prefix));
  if (matches.length === 1) return matches[0];
  const problem = matches.length > 1
    ? "matches several versions"
    : `is not in the history${missingText(missing_servers)}`;
  return { kind: "invalid", fields: { version: `"${prefix}" ${problem}` } };
}

function missingText(missing: readonly MissingHistory[]): string {
  return missing.length === 0 ? "" : ` (not searched: ${missing.map(({ server }) => server).join(", ")})`;
}

/** Rejects a revert that would change access, unless its caller has seen the changes for the current version. */
function rejectUnconfirmed({ changes, current_version }: RevertPlan, seen: string | undefined): Rejection | undefined {
  if (seen === current_version || changes.length === 0) return undefined;
  if (seen !== undefined) return { kind: "contested", names: changes.map(({ field }) => field) };
  const access = changes.filter(({ affects_access }) => affects_access);
  if (access.length === 0) return undefined;
  const list = access.map(({ label, summary }) => `${label}: ${summary}`).join("; ");
  const reason = `This revert changes access (${list}). To confirm it, send "current_version": "${current_version}"`;
  return { kind: "wrong_state", code: "confirmation_required", reason };
}

function revertNotes({ current, wanted }: Readonly<Record<"current" | "wanted", Contents>>): string[] {
  return [
    current.values.protected === true && wanted.values.protected === false && "The variable stays protected.",
    wanted.secret?.kind === "purged" &&
    "The variable keeps its current value. That version's value was purged when a variable of this name was protected.",
  ].filter((note) => note !== false);
}
