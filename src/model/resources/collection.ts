import {
  auditEventOf,
  created,
  type CreateOutcome,
  deleted,
  type DeleteOutcome,
  permissionName,
  type Principal,
  type Rejection,
  updated,
  type UpdateOutcome,
} from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import type { Write, WriteOptions, WriteOutcome } from "../../cluster/node/mod.ts";
import { ADMIN_ROLE_ID, kindDefinition, recordId, type RecordView } from "../../cluster/records/mod.ts";
import { auditedValues } from "./audited_values.ts";
import { added, type Change, definedIn, type Stored, textsIn, type Values } from "./change.ts";
import { hasHistory, type Kind, type KindOf, type ResourceMetadata, type Rules } from "./definition.ts";
import { changedFields, conflictingFields, type EditBase } from "./edit_base.ts";
import { type InputSchema, inputSchema, undeletionSchema } from "./input_schema.ts";
import type { ResourceDeps } from "./deps.ts";
import { RecordList } from "./record_list.ts";

/** Retry limit for optimistic updates. Each retry means that a competing update succeeded. */
const ATTEMPTS_MAX = 20;

const TASKS = { create: "Create", update: "Update", delete: "Delete" } as const;

/** Options for any write. */
export interface ChangeOptions {
  readonly write?: WriteOptions;
  /** The method to record in the audit log, such as an import. */
  readonly by?: string;
}

/** The identity of a record that brings back a deleted one. */
export interface Undeletion {
  /** Derived from the deleted record's ID, so that concurrent undeletes create one record. */
  readonly id: string;
  /** The IDs that the record had before each deletion, newest first. */
  readonly formerIds: readonly string[];
}

/** Options for creating a record. */
export interface CreateOptions extends ChangeOptions {
  /** Idempotency key. Retries create one record, even across servers. */
  readonly key?: string;
  /** Rejects a key that was used with different input. */
  readonly isKeyStrict?: boolean;
}

/** Options for updating a record. */
export interface UpdateOptions extends ChangeOptions {
  /**
   * The base for a three-way merge: the values that the caller last read. Fields that both sides changed are rejected
   * as `contested`. Without a base, the last write wins.
   */
  readonly read?: EditBase;
  /** Accepts references to deleted records, which grant nothing. Dropping one could lift a restriction. */
  readonly keepsDeletedReferences?: boolean;
}

/** CRUD operations for one resource kind, with authorization, validation, edit merging and auditing. */
export class Collection<T extends ResourceMetadata = ResourceMetadata> extends RecordList<T> {
  readonly #newInput: InputSchema;
  readonly #changedInput: InputSchema;
  readonly #defaults: Values;

  private constructor(kind: Kind, rules: Rules, deps: ResourceDeps) {
    super(kind, rules, deps);
    this.#newInput = inputSchema(kind, "create");
    this.#changedInput = inputSchema(kind, "edit");
    const fields = Object.entries(kind.fields).filter(([, field]) => field.only !== "edit");
    this.#defaults = Object.fromEntries(fields.map(([name, field]) => [name, field.default]));
  }

  /** Creates the collection for `kind`. */
  static of<Fields extends Values, Inputs extends Values, Computed extends Values>(
    kind: KindOf<Fields, Inputs, Computed>,
    deps: ResourceDeps,
  ): Collection<Readonly<Fields> & Readonly<Computed> & ResourceMetadata> {
    return new Collection(kind, kind.rules?.(deps) ?? {}, deps);
  }

  /** Validates `input` and creates a record. */
  async create(principal: Principal, input: unknown, options: CreateOptions = {}): Promise<CreateOutcome> {
    const { key = "", isKeyStrict, write } = options;
    const { matchesRequest, renewed } = this.rules;
    return await this.deps.creations.create({ principal, kinds: this.kind.records, key, input, isKeyStrict, write }, {
      create: (id) => this.#create(principal, input, options, id),
      matchesRequest: matchesRequest && ((record) => matchesRequest(record, input)),
      renewed,
    });
  }

  /** Creates a record in place of a deleted one, with the checks of {@link create}. */
  recreate(principal: Principal, input: unknown, options: ChangeOptions & Undeletion): Promise<CreateOutcome> {
    return this.#create(principal, input, options, options.id);
  }

  /** Returns the rejection that any update of the record by this principal would meet, if there is one. */
  rejectUpdate(principal: Principal, idOrName: string): Rejection | undefined {
    const record = this.#changeable(principal, "update", idOrName);
    return isRejection(record) ? record : undefined;
  }

  /** Updates a record by ID or name. Omitted fields keep their values. */
  async update(
    principal: Principal,
    idOrName: string,
    input: unknown,
    options: UpdateOptions = {},
  ): Promise<UpdateOutcome> {
    for (let tries = 1;; tries++) {
      const outcome = await this.#update(principal, idOrName, input, options);
      if (outcome.kind !== "changed" || tries === ATTEMPTS_MAX) return outcome;
    }
  }

  /** Deletes a record by ID or name. */
  async delete(
    principal: Principal,
    idOrName: string,
    { write, by }: ChangeOptions = {},
  ): Promise<DeleteOutcome> {
    const record = this.#changeable(principal, "delete", idOrName);
    if (isRejection(record)) return record;
    const { id, kind, sets } = record;
    const change: Change = { task: "delete", principal, id, record, given: {}, sets };
    const rejected = this.rules.validate?.(change);
    if (rejected) return rejected;
    const name = this.nameOf(id), before = this.reader.whole(record);
    const outcome = await this.#commit(
      change,
      async () => deleted(await this.#write(principal, { op: "delete", kind, id }, write)),
    );
    if (outcome.kind !== "deleted") return outcome;
    await this.rules.committed?.(change);
    this.#audit(change, { name, before, by });
    return outcome;
  }

  async #create(
    principal: Principal,
    input: unknown,
    { write, by, formerIds }: CreateOptions & Partial<Undeletion>,
    requestedId?: string,
  ): Promise<CreateOutcome> {
    const rejected = this.#authorize(principal, "create");
    if (rejected) return rejected;
    const isUndeletion = formerIds !== undefined;
    const checked = check(isUndeletion ? undeletionSchema(this.kind) : this.#newInput, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { clock, entropy } = this.deps;
    const id = requestedId ?? recordId(clock.wallMs(), entropy(16));
    const given = { ...this.#defaults, ...definedIn(checked.value) };
    const change: Change = { task: "create", principal, id, record: undefined, isUndeletion, given, sets: {} };
    const stored = await this.#stored(change, { keepsDeletedReferences: isUndeletion });
    if (isRejection(stored)) return stored;
    const { recordKind: kind = this.kind.records[0], secret } = stored;
    const values = { ...stored.values, former_ids: formerIds && [...formerIds] };
    // An undelete on another server must not overwrite the edits that follow this one.
    const record = {
      op: "create",
      kind,
      id,
      ...this.#fieldsAndSets({ values }),
      lowestTimestamp: formerIds && true,
    } as const;
    const outcome = created(id, await this.#write(principal, record, write));
    if (outcome.kind !== "created") return outcome;
    await this.rules.committed?.(change);
    this.#audit(change, { by });
    return secret === undefined ? outcome : { ...outcome, secret };
  }

  async #update(
    principal: Principal,
    idOrName: string,
    input: unknown,
    { read: base, write, by, keepsDeletedReferences }: UpdateOptions,
  ): Promise<UpdateOutcome> {
    const record = this.#changeable(principal, "update", idOrName);
    if (isRejection(record)) return record;
    const { sets } = this.reader;
    const now = this.reader.whole(record);
    const read = { ...now, ...base };
    const changes = isFields(input) ? changedFields(input, read, sets) : input;
    const contested = isFields(changes) ? conflictingFields({ changes, read, now, sets }) : [];
    if (contested.length > 0) return { kind: "contested", names: contested };
    const checked = check(this.#changedInput, changes);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const known = Object.fromEntries([...sets].map((name) => [name, textsIn(read[name]) ?? record.sets[name] ?? []]));
    const given = definedIn(changedFields(checked.value, read, sets));
    const sent = isFields(input) ? Object.keys(input) : [];
    const change: Change = { task: "update", principal, id: record.id, record, given, sent, sets: known };
    const stored = await this.#stored(change, { keepsDeletedReferences });
    if (isRejection(stored)) return stored;
    const edit = {
      op: "update",
      kind: record.kind,
      id: record.id,
      ...this.#fieldsAndSets(stored),
      base: { fields: {}, sets: known },
      version: base && record.version,
    } as const;
    const outcome = await this.#commit(change, async () => updated(await this.#write(principal, edit, write)));
    if (outcome.kind !== "updated") return outcome;
    await this.rules.committed?.(change);
    if (outcome.version !== record.version) this.#audit(change, { changed: Object.keys(given), before: now, by });
    return outcome;
  }

  /** Finds the record and authorizes the change. */
  #changeable(principal: Principal, task: Change["task"], idOrName: string): RecordView | Rejection {
    const builtIn = this.builtIn(idOrName);
    const record = builtIn ? undefined : this.find(idOrName);
    // Authorize first to avoid revealing whether the record exists.
    const rejected = this.#authorize(principal, task, record);
    if (rejected) return rejected;
    if (builtIn === undefined) return record ?? { kind: "not_found" };
    const { one, nameField } = this.kind;
    const subject = `The ${String(builtIn[nameField]).toLowerCase()} ${one}`;
    return { kind: "forbidden", code: "built_in", reason: `${subject} is built in and cannot be changed or deleted` };
  }

  #authorize(principal: Principal, task: Change["task"], record?: RecordView): Rejection | undefined {
    if (this.rules.access) return this.rules.access(principal, task, record);
    const { permission } = this.kind;
    if (permission === undefined || principal.can(permission)) return undefined;
    return { kind: "forbidden", reason: `This action requires the ${permissionName(permission)} permission` };
  }

  async #stored(change: Change, { keepsDeletedReferences = false }): Promise<Stored | Rejection> {
    const rejected = this.rules.validate?.(change) ??
      (keepsDeletedReferences ? undefined : this.#unknownRecords(change)) ?? await this.#takenNames(change);
    return rejected ?? await this.rules.store?.(change) ?? { values: change.given };
  }

  #unknownRecords(change: Change): Rejection | undefined {
    const { node } = this.deps;
    const fields: Record<string, string> = {};
    for (const [name, { of }] of Object.entries(this.kind.fields)) {
      if (of === undefined || of === "permission") continue;
      const isKnown = (id: string) => (of === "role" && id === ADMIN_ROLE_ID) || node.get(of, id) !== undefined;
      const unknown = added(change, name).find((id) => !isKnown(id));
      if (unknown === undefined) continue;
      const named = node.findByName(of, "name", unknown);
      fields[name] = named
        ? `must contain IDs, not names: ${of} "${unknown}" has the ID "${named.id}"`
        : `contains the unknown ${of} ID "${unknown}"`;
    }
    return Object.keys(fields).length === 0 ? undefined : { kind: "invalid", fields };
  }

  /** Rejects names already in use. The write itself catches races and zone-scoped duplicates. */
  async #takenNames({ task, id, given }: Change): Promise<Rejection | undefined> {
    const { records: [kind], nameField, hasCaseInsensitiveName } = this.kind;
    const unique = Object.entries(kindDefinition(kind)?.uniqueNames ?? {}).filter(([, { within, withinEach }]) =>
      within === undefined && withinEach === undefined
    );
    const taken = task !== "create"
      ? []
      : unique.filter(([name]) =>
        typeof given[name] === "string" && this.deps.node.findByName(kind, name, given[name]) !== undefined
      );
    if (taken.length > 0) {
      return { kind: "name_taken", fields: Object.fromEntries(taken.map(([name]) => [name, "is taken"])) };
    }
    const name = given[nameField];
    if (hasCaseInsensitiveName === undefined || typeof name !== "string") return undefined;
    const similarName = await this.similarName({ id, name });
    if (similarName === undefined) return undefined;
    return { kind: "name_taken", fields: { [nameField]: `is taken by "${similarName}"` } };
  }

  #commit<Outcome>(change: Change, write: () => Promise<Outcome>): Promise<Outcome | Rejection> {
    return this.rules.commit ? this.rules.commit(change, write) : write();
  }

  #fieldsAndSets({ values }: Stored) {
    const { sets } = this.reader;
    const all = Object.entries(definedIn(values));
    return {
      fields: Object.fromEntries(all.filter(([name]) => !sets.has(name))),
      sets: Object.fromEntries(all.filter(([name]) => sets.has(name)).map(([name, set]) => [name, textsIn(set) ?? []])),
    };
  }

  /** Commits a write, naming its editor if the kind has a history. Local records never wait for replication. */
  #write({ username }: Principal, write: Write, options: WriteOptions | undefined): Promise<WriteOutcome> {
    const named = hasHistory(this.kind) ? { ...write, editor: username } : write;
    return this.deps.node.write([named], write.kind === this.kind.records[0] ? options : undefined);
  }

  /** Records an audit event such as "Group Create", with the old and new values that are not secret. */
  #audit({ task, principal, id, record, given }: Change, { name = this.nameOf(id) ?? id, changed = [], before, by }: {
    name?: string;
    before?: Values;
    changed?: readonly string[];
    by?: string;
  }): void {
    const { one, fields, inputs } = this.kind, { node } = this.deps;
    const word = TASKS[task];
    const logged = changed.filter((field) => inputs[field]?.isProof !== true).join(", ");
    const stored = this.reader.byId(id), after = stored && this.reader.whole(stored);
    const values = auditedValues(node, this.kind, { before, after, names: Object.keys(after ? given : fields) });
    const owner = node.get("user", String(record?.fields.user_id))?.fields.username;
    this.deps.accounts.audit.record(auditEventOf(principal, {
      event: `${one.charAt(0).toUpperCase()}${one.slice(1)} ${word}`,
      details: `${word}d ${one} ${name}`,
      properties: {
        id,
        ...(logged !== "" && { changed: logged }),
        ...values,
        ...(typeof owner === "string" && { user: owner }),
        ...(by !== undefined && { by }),
      },
    }));
  }
}

function isRejection(found: RecordView | Stored | Rejection): found is Rejection {
  return "kind" in found && !("version" in found);
}

function isFields(input: unknown): input is EditBase {
  return typeof input === "object" && input !== null && !Array.isArray(input);
}
