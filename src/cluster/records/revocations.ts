/**
 * Keeps a merge from undoing a revocation: if one server revokes a grant and no other grants it again, it stays revoked.
 *
 * Some registers hold a list of grants (see `access_fields.ts`), and knot 0.4 reads and rewrites such a list as a whole.
 * Every write therefore also records the grants that it removes, as elements of the record's set `revoked`. Adding a
 * grant clears its element, and resending one does not. Readers subtract the set from the list. A server also repairs a
 * list that contains revoked grants, for the members that do not know the set.
 *
 * For example, a role has the permissions [1, 2]. One server writes [2] and the element "permissions 1". Another later
 * writes [1, 2, 3]. That list wins the merge, but the element is still present, so the role has [2, 3].
 */
import { ACCESS_FIELDS, grantListOf, namesField } from "./access_fields.ts";
import { correctedEgress } from "./egress_register.ts";
import type { GrantList } from "./grant_lists.ts";
import { correctedByReset, NO_PASSWORD } from "./password_epoch.ts";
import type { RecordState, RecordView, SetElement, Timestamp, Value } from "./record.ts";
import { isRepairTimestamp, repairTimestamp, timestampMs } from "./timestamp.ts";
import { encodeValue, readRegister } from "./value.ts";

/**
 * The set of revocations. Its elements are `FIELD GRANT`, or `FIELD OWNER GRANT` if grants belong to an owner. There,
 * the grant `*` stands for all that have no element. The element `FIELD` is never present: its timestamp shows whether
 * the list was written by a release that records revocations.
 */
const REVOKED_SET = "revoked";
/** The register with the latest revocations that did not fit in the set. Of two concurrent changes to it, one is lost. */
const OVERFLOW_FIELD = "revoked_overflow";
/** The register with the {@link WithheldGrant}s. */
const WITHHELD_FIELD = "withheld";
const EVERY_GRANT = "*";

/** A set never shrinks. This leaves room for merges below the 5,000 elements at which a record cannot grow any more. */
const REVOKED_MAX = 2_000;
/** Revocations in the overflow register, which is about 30 kB of SSH fingerprints. */
const OVERFLOW_MAX = 500;
/** Grants that one flag names. The log has the others. */
const WITHHELD_MAX = 50;
/** With a field's name and an owner's ID, a grant of this length fits in a set element. */
const GRANT_PATTERN = /^[ -~]{1,120}$/;

/** The registers and the set that this file adds to records. */
export const REVOCATION_FIELDS: readonly string[] = [REVOKED_SET, OVERFLOW_FIELD, WITHHELD_FIELD];

/**
 * A revoked grant that an edit through knot 0.4 contained. Such an edit does not show whether the grant was meant or
 * merely resent, so it has no effect, and the record is flagged until a user saves it.
 */
export type WithheldGrant = { field: string; grant: string };

/** A register whose stored value is not the one that applies. */
interface Correction {
  readonly field: string;
  readonly value: Value;
  /** The revoked grants in the stored value. */
  readonly revoked: readonly string[];
}

/** Returns the values that apply, for the registers whose stored value contains something revoked. */
export function correctedFields(state: RecordState): Record<string, Value> {
  return Object.fromEntries(correctionsOf(state).map(({ field, value }) => [field, value]));
}

/** Rewrites the registers that contain something revoked. Returns `state` itself if there are none. */
export function repairRevocations(state: RecordState): RecordState {
  const corrections = correctionsOf(state);
  if (corrections.length === 0) return state;
  const fields = new Map(state.fields);
  for (const { field, value, revoked } of corrections) {
    const edited = state.fields.get(field)?.timestamp, timestamp = edited && repairTimestamp(edited);
    if (!timestamp) continue; // Readers still subtract the revocations.
    fields.set(field, { timestamp, value: encodeValue(value) });
    if (revoked.length === 0 || wasRecorded(state, field)) continue;
    const others = parseWithheld(readRegister({ fields }, WITHHELD_FIELD))
      .filter((known) => known.field !== field || !revoked.includes(known.grant));
    const flagged = repairTimestamp(fields.get(WITHHELD_FIELD)?.timestamp ?? edited) ?? timestamp;
    fields.set(WITHHELD_FIELD, {
      timestamp: flagged > timestamp ? flagged : timestamp,
      value: encodeValue([...others, ...revoked.map((grant) => ({ field, grant }))].slice(-WITHHELD_MAX)),
    });
  }
  return { ...state, fields };
}

/** Returns a log entry for each edit in a merged record that {@link repairRevocations} overrides. */
export function revocationWarnings(state: RecordState): Array<[message: string, fields: Record<string, unknown>]> {
  return correctionsOf(state).flatMap(({ field, value, revoked }): Array<[string, Record<string, unknown>]> => {
    const name = readRegister(state, "username") ?? readRegister(state, "name");
    const record = { recordKind: state.kind, id: state.id, name };
    if (field === "password_hash" || field === "oidc_key") {
      // A reset through knot 0.4 keeps no copy of its hash, so the change has overwritten it.
      const remedy = value === NO_PASSWORD && { wayOut: "the user has no valid password: reset it again" };
      return [["Discarded a change that used a password which an admin had reset", { ...record, field, ...remedy }]];
    }
    if (revoked.length === 0) return [];
    const message = wasRecorded(state, field)
      ? "A concurrent edit contained access that had been revoked: it stays revoked"
      : "An edit through an older server contained access that had been revoked: it stays revoked";
    return [[message, { ...record, field, revoked, wayOut: "to grant it again, use a server with knot 0.5 or later" }]];
  });
}

/** Lists the grants for which a record is flagged. */
export function withheldGrants(record: RecordView | undefined): WithheldGrant[] {
  if (record === undefined) return [];
  const { kind, fields } = record;
  return parseWithheld(fields[WITHHELD_FIELD])
    .filter(({ field, grant }) => grantListOf(kind, field)?.grants(fields[field]).includes(grant) === false);
}

/** Checks whether one of a record's `spent` registers has ever had `value`. */
export function isSpent({ fields, sets }: Pick<RecordView, "fields" | "sets">, field: string, value: string): boolean {
  return fields[field] === value || (sets[REVOKED_SET]?.includes(`${field} ${value}`) ?? false);
}

/**
 * Adds the grants and revocations of an update to its result. `before` must have been repaired.
 *
 * @param isReview set if a user saved the record after reading it, which dismisses its flag
 * @returns `after` itself if there is nothing to record
 */
export function recordRevocations(
  { before, after }: { readonly before: RecordState; readonly after: RecordState },
  { timestamp, isReview }: { readonly timestamp: Timestamp; readonly isReview: boolean },
): RecordState {
  const { lists, spent } = ACCESS_FIELDS[after.kind] ?? {};
  if (lists === undefined && spent === undefined) return after;
  const revocations = new Revocations(before);
  const isWritten = (field: string) => after.fields.get(field) !== before.fields.get(field);
  const isTransfer = isWritten("user_id");
  for (const field of after.fields.keys().filter((field) => isTransfer || isWritten(field))) {
    if (namesField(spent, field)) revocations.revoke(`${field} ${readRegister(after, field)}`, timestamp);
    const list = grantListOf(after.kind, field);
    if (list === undefined) continue;
    const prefix = prefixOf(after, field, list), { removed, added } = compareLists({ before, after }, field, list);
    if (isWritten(field)) revocations.write(field, { timestamp, present: false });
    if (isTransfer && list.isPerOwner) revocations.write(prefix + EVERY_GRANT, { timestamp, present: true });
    for (const element of list.isPersonal && !isTransfer ? [] : removed) revocations.revoke(element, timestamp);
    for (const grant of added) revocations.grant(prefix, grant, timestamp);
  }
  const state = revocations.storeIn(after, timestamp);
  const isFlagged = parseWithheld(readRegister(state, WITHHELD_FIELD)).length > 0;
  // Editing a list counts as a review too.
  if (!isFlagged || (!isReview && state === after)) return state;
  return { ...state, fields: new Map(state.fields).set(WITHHELD_FIELD, { timestamp, value: encodeValue([]) }) };
}

/** Returns the set elements of the grants that an update removed from a list, and the grants that it added. */
function compareLists(
  { before, after }: { readonly before: RecordState; readonly after: RecordState },
  field: string,
  list: GrantList,
): { readonly removed: string[]; readonly added: string[] } {
  const byElement = (state: RecordState) => {
    const prefix = prefixOf(state, field, list);
    return new Map(grantsOf(state, field, list).map((grant) => [prefix + grant, grant]));
  };
  const had = byElement(before), has = byElement(after);
  const isUnlimited = list.unlimited !== undefined && readRegister(after, field) === list.unlimited;
  return {
    removed: isUnlimited ? [] : [...had.keys()].filter((element) => !has.has(element)),
    added: [...has].flatMap(([element, grant]) => had.has(element) ? [] : [grant, ...list.includes?.(grant) ?? []]),
  };
}

/** A record's revocations, in its set and its overflow register. */
class Revocations {
  #elements: ReadonlyMap<string, SetElement>;
  #edited: Map<string, SetElement> | undefined;
  readonly #overflow: Set<Value>;
  #hasOverflowChanged = false;

  constructor(state: RecordState) {
    this.#elements = state.sets.get(REVOKED_SET) ?? new Map();
    this.#overflow = new Set([readRegister(state, OVERFLOW_FIELD) ?? []].flat());
  }

  isRevoked(prefix: string, grant: string): boolean {
    const element = this.#elements.get(prefix + grant) ?? this.#elements.get(prefix + EVERY_GRANT);
    return element?.present === true || this.#overflow.has(prefix + grant);
  }

  revoke(element: string, timestamp: Timestamp): void {
    if (this.#fits(element)) return this.write(element, { timestamp, present: true });
    this.#overflow.add(element);
    this.#hasOverflowChanged = true;
  }

  grant(prefix: string, grant: string, timestamp: Timestamp): void {
    const element = prefix + grant;
    if (this.#overflow.delete(element)) this.#hasOverflowChanged = true;
    if (this.#fits(element) || this.isRevoked(prefix, grant)) this.write(element, { timestamp, present: false });
  }

  write(element: string, register: SetElement): void {
    this.#elements = (this.#edited ??= new Map(this.#elements)).set(element, register);
  }

  /** Returns `state` with the changes, or `state` itself if there are none. */
  storeIn(state: RecordState, timestamp: Timestamp): RecordState {
    if (this.#edited !== undefined) state = { ...state, sets: new Map(state.sets).set(REVOKED_SET, this.#edited) };
    if (!this.#hasOverflowChanged) return state;
    const value = encodeValue([...this.#overflow].slice(-OVERFLOW_MAX));
    return { ...state, fields: new Map(state.fields).set(OVERFLOW_FIELD, { timestamp, value }) };
  }

  #fits(element: string): boolean {
    return this.#elements.size < REVOKED_MAX || this.#elements.has(element);
  }
}

function correctionsOf(state: RecordState): Correction[] {
  const reset = state.kind === "user" ? correctedByReset(state) : {};
  const corrections: Correction[] = Object.entries(reset).map(([field, value]) => ({ field, value, revoked: [] }));
  if (!state.sets.has(REVOKED_SET)) return corrections;
  const revocations = new Revocations(state);
  for (const field of state.fields.keys()) {
    const list = grantListOf(state.kind, field);
    if (list === undefined) continue;
    const prefix = prefixOf(state, field, list);
    const revoked = grantsOf(state, field, list).filter((grant) => revocations.isRevoked(prefix, grant));
    if (revoked.length === 0) continue;
    corrections.push({ field, value: list.without(readRegister(state, field)!, new Set(revoked)), revoked });
  }
  const ofList = corrections.find(({ field }) => field === "egress"), value = correctedEgress(state, ofList?.value);
  if (value === undefined) return corrections;
  return [...corrections.filter((one) => one !== ofList), { field: "egress", value, revoked: ofList?.revoked ?? [] }];
}

function grantsOf(state: RecordState, field: string, list: GrantList): string[] {
  return [...new Set(list.grants(readRegister(state, field) ?? null))].filter((grant) => GRANT_PATTERN.test(grant));
}

/** Returns the start of the set elements for a field's grants. */
function prefixOf(state: RecordState, field: string, { isPerOwner }: GrantList): string {
  return isPerOwner ? `${field} ${readRegister(state, "user_id")} ` : `${field} `;
}

/** Checks whether the last edit of a list also recorded its grants and revocations, as knot 0.4 does not. */
function wasRecorded({ fields, sets }: RecordState, field: string): boolean {
  const edited = fields.get(field)!.timestamp, recorded = sets.get(REVOKED_SET)?.get(field)?.timestamp ?? "";
  return edited === recorded || (isRepairTimestamp(edited) && timestampMs(edited) === timestampMs(recorded));
}

function parseWithheld(stored: Value | undefined): WithheldGrant[] {
  return [stored ?? []].flat().map(Object).map(({ field, grant }) => ({ field: String(field), grant: String(grant) }));
}
