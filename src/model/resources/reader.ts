import { type Values } from "./change.ts";
import { formatRfc3339 } from "../../base/mod.ts";
import type { Principal } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  appliesToNobody,
  hasAllowlists,
  kindDefinition,
  type RecordView,
  type Value,
  withheldGrants,
} from "../../cluster/records/mod.ts";
import type { Field, Kind, ResourceMetadata, Rules } from "./definition.ts";
import type { LostEdits } from "./lost_edits.ts";

/** A decoded record with its computed fields and metadata. */
export type Item = Values & ResourceMetadata;

/** Decodes the records of one kind and applies visibility rules. */
export class Reader {
  readonly #kind: Kind;
  readonly #rules: Rules;
  readonly #node: Node;
  readonly #lostEdits: LostEdits;
  readonly #fields: ReadonlyArray<[string, Field]>;
  readonly #private: Values;
  readonly #isRestricted: boolean;
  /** Keyed by record view, which is replaced when the record changes. */
  readonly #items = new WeakMap<RecordView, Item>();
  /** Names of the fields stored as sets. */
  readonly sets: ReadonlySet<string>;

  constructor({ kind, rules, node, lostEdits }: { kind: Kind; rules: Rules; node: Node; lostEdits: LostEdits }) {
    this.#kind = kind;
    this.#rules = rules;
    this.#node = node;
    this.#lostEdits = lostEdits;
    this.#fields = Object.entries(kind.fields);
    this.sets = new Set(kindDefinition(kind.records[0])?.sets);
    this.#isRestricted = hasAllowlists(kind.records[0]);
    this.#private = Object.fromEntries(
      this.#fields.filter(([, field]) => field.isPrivate).map(([name, field]) => [name, field.default]),
    );
  }

  /** Decodes a record without redaction. */
  whole(record: RecordView): Item {
    const inConflict = this.#node.inConflict(record.kind, record.id);
    const hasLostEdits = this.#lostEdits.of(record).length > 0 || undefined;
    const known = this.#items.get(record);
    if (known?.in_conflict === inConflict && known.has_lost_edits === hasLostEdits) return known;
    const item = {
      ...this.#read(record),
      in_conflict: inConflict,
      ...(hasLostEdits && { has_lost_edits: hasLostEdits }),
    };
    this.#items.set(record, item);
    return item;
  }

  #read(record: RecordView): Values & Omit<ResourceMetadata, "in_conflict"> {
    const fields: Record<string, Value> = {};
    for (const [name, field] of this.#fields) {
      if (this.sets.has(name)) fields[name] = [...record.sets[name] ?? []];
      else if (field.read) fields[name] = field.read(record.fields[name]);
      else fields[name] = isLike(record.fields[name], field.default) ? record.fields[name] : field.default;
    }
    const withheld = withheldGrants(record);
    return {
      ...fields,
      ...this.#rules.computed?.(record, fields),
      ...(appliesToNobody(record) && { applies_to_nobody: true }),
      ...(withheld.length > 0 && { withheld_grants: withheld }),
      id: record.id,
      created_at: formatRfc3339(record.createdAtMs),
      updated_at: formatRfc3339(record.updatedAtMs),
      version: record.version,
    };
  }

  /** Returns the record redacted for the principal, or undefined if it is not visible. */
  shown(principal: Principal, record: RecordView): Item | undefined {
    const item = this.whole(record);
    const manages = this.seesAll(principal);
    if (!manages && !this.#isFor(principal, item, record)) return undefined;
    return manages && principal.seesSecrets ? item : { ...item, ...this.#private };
  }

  /** Checks whether every record is visible to the principal. */
  seesAll(principal: Principal): boolean {
    return this.#kind.permission !== undefined && principal.can(this.#kind.permission);
  }

  /** Finds a record by ID across the underlying record kinds. */
  byId(id: string): RecordView | undefined {
    return this.#kind.records.map((kind) => this.#node.get(kind, id)).find((record) => record !== undefined);
  }

  #isFor(principal: Principal, item: Item, record: RecordView): boolean {
    if (this.#isRestricted && this.#node.isStale(record.kind, record.id)) return false;
    return this.#rules.isFor?.(principal, item, record) ?? this.#kind.listedFor === "everybody";
  }
}

/** Checks a stored value's type, which may differ if another version wrote it. */
function isLike(value: Value | undefined, model: Value): value is Value {
  return value !== undefined && value !== null && typeof value === typeof model &&
    Array.isArray(value) === Array.isArray(model);
}
