import { z } from "zod";
import { type Principal, type Rejection, updated } from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import type { WriteOptions } from "../../cluster/node/mod.ts";
import { isLocalKind, mergeRecords, type RecordView, viewRecord } from "../../cluster/records/mod.ts";
import type { Collection } from "../resources/mod.ts";
import { type Contents, contentsOf, inputOf, restoredContents } from "./contents.ts";
import { findDeletions, type RecordKey, resolveDeleted } from "./deleted.ts";
import { Dependents, holdersOf, nameDependents } from "./dependents.ts";
import { differences, FieldDifference } from "./differences.ts";
import { type HistoryDeps, loadTimeline, type Outcome, rejectNonManager } from "./history.ts";
import { MissingHistory } from "./sources.ts";
import { Origin, originOf } from "./timeline.ts";
import { formerIds, successorId } from "./undeleted_ids.ts";

/** Former IDs that a record remembers, for its history and for holders that were not relinked. */
const FORMER_IDS_MAX = 8;
/** Users and templates that are relinked concurrently, and so share a commit. */
const RELINK_BATCH_SIZE = 50;

/** The deleted records of a kind that can be undeleted, newest first. */
export const DeletedRecords = z.object({
  items: z.array(Origin.extend({ id: z.string(), name: z.string() })),
  missing_servers: z.array(MissingHistory),
});
export type DeletedRecords = z.infer<typeof DeletedRecords>;

/** A request to undelete a record. */
export const UndeleteRequest = z.strictObject({
  name: z.string().optional().describe("A new name, if another record has taken the old one"),
  dry_run: z.boolean().optional().describe("Returns the effects without applying them"),
});

/** What an undelete does. */
export const UndeletePlan = z.object({
  id: z.string().describe("The ID of the new record"),
  deleted_id: z.string(),
  name: z.string(),
  exists: z.boolean().describe("The record was undeleted before, so at most relinking remains"),
  access: z.array(FieldDifference).describe("The record's permissions and restrictions"),
  relinked: Dependents.describe("The users and templates that regain the group or role"),
  warnings: z.array(z.string()).describe("What to consider before the undelete, such as a name that is taken"),
  missing_servers: z.array(MissingHistory),
});
export type UndeletePlan = z.infer<typeof UndeletePlan>;

/** The record that an undelete results in. `contents` is absent if it exists already. */
interface Target extends RecordKey {
  readonly name: string;
  readonly formerIds: readonly string[];
  readonly contents?: Contents;
  readonly missing_servers: MissingHistory[];
}

/**
 * Brings back the deleted records of one kind.
 *
 * A tombstone is permanent, so an undelete creates a new record from the last version of the old one. Users and
 * templates still hold the ID of a deleted group or role, and are then relinked to the new ID one by one. Repeating an
 * undelete relinks those that remain, for example after a crash, or because they were behind a partition.
 */
export class Undeleter {
  readonly #deps: HistoryDeps;
  readonly #collection: Collection;

  constructor(deps: HistoryDeps, collection: Collection) {
    this.#deps = deps;
    this.#collection = collection;
  }

  /** Lists the records that can be undeleted. */
  async list(principal: Principal): Promise<Outcome<DeletedRecords>> {
    const { kind } = this.#collection, rejection = rejectNonManager(principal, kind);
    if (rejection) return rejection;
    const { deletions, missing } = await findDeletions(this.#deps, principal, { kind });
    const items = deletions.map(({ id, name, replacedAt, deletion }) => ({
      id,
      name,
      ...originOf(this.#deps.node, replacedAt, deletion?.editor),
    }));
    return { kind: "done", value: { items, missing_servers: missing } };
  }

  /** Applies an {@link UndeleteRequest}. It changes nothing unless the principal may edit all that it would relink. */
  async undelete(
    principal: Principal,
    idOrName: string,
    { input, write }: { input: unknown; write?: WriteOptions },
  ): Promise<Outcome<UndeletePlan>> {
    const { node } = this.#deps, collection = this.#collection, { kind } = collection;
    const checked = check(UndeleteRequest, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const target = rejectNonManager(principal, kind) ?? await this.#target(principal, idOrName);
    if (!("formerIds" in target)) return target;
    const { id, formerIds, contents, missing_servers } = target;
    const name = contents && checked.value.name || target.name;
    const holders = holdersOf(this.#deps, formerIds);
    const rejection = this.#rejectRelinking(principal, holders);
    if (rejection) return rejection;
    const defaults = Object.entries(kind.fields).map((
      [name, field],
    ) => [name, field.read?.(undefined) ?? field.default]);
    const access = contents &&
      differences({ node, kind, principal }, { values: Object.fromEntries(defaults) }, contents);
    const plan: UndeletePlan = {
      id,
      deleted_id: formerIds[0],
      name,
      exists: contents === undefined,
      access: access?.filter(({ affects_access }) => affects_access) ?? [],
      relinked: nameDependents(this.#deps, principal, holders),
      warnings: this.#warnings(target, name),
      missing_servers,
    };
    const edit = contents && inputOf(contents, Object.keys(kind.fields));
    if (edit !== undefined && edit.kind !== "input") return edit;
    if (checked.value.dry_run) return { kind: "done", value: plan };
    const given = edit && { ...edit.input, name, ...(isLocalKind(target.kind) && { local: true }) };
    const outcome = given && await collection.recreate(principal, given, { id, formerIds, write, by: "undelete" });
    // A concurrent request may have created the record.
    if (outcome && outcome.kind !== "created" && collection.record(id) === undefined) return outcome;
    const replicated = outcome?.kind === "created" && { copies: outcome.copies, members: outcome.members };
    return await this.#relink(principal, target, { ...holders, write }) ?? { kind: "done", value: plan, ...replicated };
  }

  async #target(principal: Principal, idOrName: string): Promise<Target | Rejection> {
    const collection = this.#collection, { kind } = collection, { node, accounts: { sealer } } = this.#deps;
    const existing = collection.record(idOrName);
    const isUnfinished = existing && Object.values(holdersOf(this.#deps, formerIds(existing))).flat().length > 0;
    const key = isUnfinished ? existing : await resolveDeleted(this.#deps, principal, { kind, idOrName }) ?? existing;
    if (key === undefined) return { kind: "not_found" };
    const record = node.get(key.kind, key.id);
    if (record !== undefined) {
      const name = String(record.fields.name);
      if (formerIds(record).length === 0) {
        return { kind: "wrong_state", reason: `The ${kind.one} "${name}" is not deleted` };
      }
      return { kind: key.kind, id: key.id, name, formerIds: formerIds(record), missing_servers: [] };
    }
    const loaded = await loadTimeline(this.#deps, principal, key);
    if (loaded.kind !== "done") return loaded;
    const { timeline: { versions }, missing_servers } = loaded.value;
    // Servers may have lost different versions to the deletion, and their merge has every edit.
    const state = versions.map(({ state }) => state).reduce(mergeRecords), view = viewRecord(state, "");
    const last = contentsOf({ collection, sealer }, { state, value: versions[0].value });
    return {
      kind: key.kind,
      id: successorId(key.id),
      name: String(view.fields.name),
      formerIds: [key.id, ...formerIds(view)].slice(0, FORMER_IDS_MAX),
      contents: restoredContents({ collection, node }, last),
      missing_servers,
    };
  }

  #warnings({ kind, contents }: Target, name: string): string[] {
    const { node } = this.#deps, { one } = this.#collection.kind;
    // An undelete grants access under a new ID, which a revocation of the old ID does not affect.
    const unreachable = isLocalKind(kind)
      ? []
      : node.status().members.filter(({ self, state }) => !self && state !== "alive");
    const servers = unreachable.map(({ id, metadata }) => metadata?.hostname || id).join(", ");
    // Variables can share a name, depending on their zones.
    const isTaken = contents && kind !== "template_variable" && node.findByName(kind, "name", name) !== undefined;
    return [
      isTaken && `Another ${one} has the name "${name}", so this one needs a new name.`,
      servers !== "" &&
      `This server cannot reach ${servers}. If access to this ${one} was revoked there meanwhile, the undelete ` +
        "grants it again. Wait for the connection, or check the result afterwards.",
    ].filter((warning) => typeof warning === "string");
  }

  #rejectRelinking(principal: Principal, holders: ReturnType<typeof holdersOf>): Rejection | undefined {
    for (const many of ["users", "templates"] as const) {
      for (const { id } of holders[many]) {
        const rejection = this.#deps.resources[many].rejectUpdate(principal, id);
        if (rejection?.kind !== "forbidden") continue;
        const reason =
          `Undeleting this ${this.#collection.kind.one} edits the ${many} that had it. ${rejection.reason}`;
        return { kind: "forbidden", reason };
      }
    }
    return undefined;
  }

  /** Replaces the former IDs in each holder through an ordinary edit. Returns the first failure, if any. */
  async #relink(
    principal: Principal,
    { kind, id, name, formerIds }: Target,
    { users, templates, write }: ReturnType<typeof holdersOf> & { write?: WriteOptions },
  ): Promise<Rejection | undefined> {
    const { node, resources } = this.#deps, field = `${kind}s`;
    const relinked = (ids: readonly string[]) => [...new Set(ids.map((one) => formerIds.includes(one) ? id : one))];
    const relink = async (holder: RecordView) => {
      // A membership from single sign-on must still end with the user's claim.
      const granted = node.get(holder.kind, holder.id)?.sets.oidc_granted ?? [];
      if (granted.some((one) => formerIds.includes(one))) {
        const sets = { oidc_granted: relinked(granted) }, base = { fields: {}, sets: { oidc_granted: granted } };
        const outcome = updated(await node.write([{ op: "update", kind: "user", id: holder.id, sets, base }]));
        if (outcome.kind !== "updated") return outcome;
      }
      const input = { [field]: relinked(node.get(holder.kind, holder.id)?.sets[field] ?? []) };
      const collection = holder.kind === "user" ? resources.users : resources.templates;
      return await collection.update(principal, holder.id, input, { write, by: "undelete" });
    };
    const holders = [...users, ...templates];
    for (let from = 0; from < holders.length; from += RELINK_BATCH_SIZE) {
      const outcomes = await Promise.all(holders.slice(from, from + RELINK_BATCH_SIZE).map(relink));
      const failure = outcomes.find(({ kind }) => kind !== "updated" && kind !== "not_found");
      if (failure === undefined) continue;
      const cause = "reason" in failure ? failure.reason : `an edit was rejected as ${failure.kind}`;
      const reason = `The ${kind} "${name}" is back, but not all of its users and templates are relinked: ${cause}. ` +
        "Undelete it again to finish";
      return { kind: "unavailable", reason, mayBeSaved: true };
    }
    return undefined;
  }
}
