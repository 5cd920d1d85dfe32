import { lineKey } from "../../base/mod.ts";
import { allowlistEntries, isClosed, isGrant, NOBODY } from "./allowlist.ts";
import type { RecordKind, RecordState, RecordView, Timestamp } from "./record.ts";
import { decodeValue } from "./value.ts";

/** Uniqueness rules of a field. Names that look identical are treated as equal. */
export interface NameRule {
  /** Names are case-insensitive. */
  readonly anyCase?: true;
  /** Names are email addresses, whose Unicode and Punycode domains are equal. */
  readonly isAddress?: true;
  /** The field that scopes uniqueness, such as a space's owner. By default a name is unique within its kind. */
  readonly within?: string;
  /**
   * The set whose elements each scope uniqueness, such as a variable's zones. Exclusions (`!name`) claim nothing.
   * Records without other elements share one scope.
   */
  readonly withinEach?: string;
}

/** The schema of a record kind. Any field that is not listed here is a plain register. */
export interface KindDefinition {
  /** Sets with a register for each element. */
  readonly sets: readonly string[];
  /** Those of `sets` that mean "unrestricted" when empty; see `allowlist.ts`. */
  readonly allowlists?: readonly string[];
  /** Fields with a uniqueness constraint. */
  readonly uniqueNames: Readonly<Record<string, NameRule>>;
  /** Servers keep the versions that edits and deletions replace; see `past_version.ts`. */
  readonly hasHistory?: true;
  /** Permanent number of a replicated kind; never reuse one. Kinds without a number are local to their server. */
  readonly number?: number;
}

const EMAIL_AND_USERNAME = { email: { anyCase: true, isAddress: true }, username: { anyCase: true } } as const;

const KINDS: ReadonlyMap<RecordKind, KindDefinition> = new Map<RecordKind, KindDefinition>([
  // Usernames ignore case too, so that `Ann` cannot impersonate `ann`.
  ["user", { number: 0, sets: ["roles", "groups"], uniqueNames: { ...EMAIL_AND_USERNAME, oidc_key: {} } }],
  ["role", { number: 1, hasHistory: true, sets: [], uniqueNames: { name: {} } }],
  ["group", { number: 2, hasHistory: true, sets: [], uniqueNames: { name: {} } }],
  ["template", {
    number: 3,
    hasHistory: true,
    sets: ["groups", "zones"],
    allowlists: ["groups", "zones"],
    uniqueNames: { name: {} },
  }],
  // A name may have one value per zone, plus a default.
  ["template_variable", {
    number: 4,
    hasHistory: true,
    sets: ["zones"],
    allowlists: ["zones"],
    uniqueNames: { name: { withinEach: "zones" } },
  }],
  // A separate kind rather than a flag, because replication does not inspect fields.
  ["local_variable", { hasHistory: true, sets: ["zones"], allowlists: ["zones"], uniqueNames: { name: {} } }],
  ["session", { number: 5, sets: [], uniqueNames: { token_hash: {} } }],
  ["api_token", { number: 6, sets: [], uniqueNames: { token_hash: {} } }],
  ["cluster", { number: 7, sets: ["members"], uniqueNames: {} }],
  ["space", { number: 8, sets: ["shares"], uniqueNames: { name: { anyCase: true, within: "user_id" } } }],
  ["snapshot_repository", { number: 9, sets: [], uniqueNames: {} }],
  ["lost_edit", { number: 10, sets: [], uniqueNames: {} }],
  ["personal_secret", { number: 11, sets: ["scope"], uniqueNames: {} }],
  ["setup_log", { sets: [], uniqueNames: {} }],
  ["kept_volume", { sets: [], uniqueNames: {} }],
  ["volume_copy", { sets: [], uniqueNames: {} }],
  ["drain", { sets: [], uniqueNames: {} }],
]);

/** All record kinds that this version defines. */
export const RECORD_KINDS: readonly RecordKind[] = [...KINDS.keys()];

/** The replicated kinds, ordered by number. */
export const SHARED_KINDS: readonly RecordKind[] = RECORD_KINDS.filter((kind) => !isLocalKind(kind))
  .toSorted((a, b) => (KINDS.get(a)?.number ?? 0) - (KINDS.get(b)?.number ?? 0));

/** Maximum length of an indexed name in UTF-16 code units. The longest valid name is an email address, with 320. */
const NAME_LENGTH_MAX = 1024;

/** Returns the definition of a kind, or undefined for a kind from a newer version. */
export function kindDefinition(kind: RecordKind): KindDefinition | undefined {
  return KINDS.get(kind);
}

/** Checks whether a set of this kind means "unrestricted" when empty. */
export function isAllowlist(kind: RecordKind, set: string): boolean {
  return KINDS.get(kind)?.allowlists?.includes(set) ?? false;
}

/** Checks whether records of this kind can be restricted to groups or zones. */
export function hasAllowlists(kind: RecordKind): boolean {
  return KINDS.get(kind)?.allowlists !== undefined;
}

/** Checks whether concurrent edits left one of the record's allowlists without any grant. */
export function appliesToNobody({ kind, sets }: Pick<RecordView, "kind" | "sets">): boolean {
  return KINDS.get(kind)?.allowlists?.some((name) => isClosed(sets[name] ?? [])) ?? false;
}

/** Checks whether records of a kind are excluded from replication. */
export function isLocalKind(kind: RecordKind): boolean {
  const definition = KINDS.get(kind);
  return definition !== undefined && definition.number === undefined;
}

/** Normalizes a name so that equivalent spellings compare equal. */
export function normaliseName(kind: RecordKind, field: string, value: string): string {
  const { anyCase, isAddress } = KINDS.get(kind)?.uniqueNames[field] ?? {};
  const key = lineKey(value);
  const name = anyCase ? key.toLowerCase().normalize("NFC") : key;
  return isAddress ? withAsciiHost(name) : name;
}

/** Converts an email's domain to ASCII (UTS #46), as browsers do when they submit it. */
function withAsciiHost(address: string): string {
  const at = address.lastIndexOf("@") + 1;
  const host = address.slice(at);
  if (at === 0 || /^[\0-\x7f]*$|[/\\?#:@]/.test(host)) return address;
  return address.slice(0, at) + (URL.parse(`http://${host}`)?.hostname ?? host);
}

/** A name that a record claims. */
export interface UniqueName {
  readonly field: string;
  /** Normalised. */
  readonly name: string;
  /** The scope of uniqueness (see {@link NameRule}), or "" for the whole kind. */
  readonly within: string;
  /** When the name was claimed. The earliest claim wins. */
  readonly timestamp: Timestamp;
}

/** Lists the names that a record claims. Tombstones, unknown kinds, and empty or overlong strings claim none. */
export function uniqueNames(state: RecordState): UniqueName[] {
  const names: UniqueName[] = [];
  for (const [field, rule] of Object.entries(KINDS.get(state.kind)?.uniqueNames ?? {})) {
    const text = readName(state, field);
    if (text === undefined) continue;
    const name = normaliseName(state.kind, field, text.text);
    for (const { within, timestamp } of scopesOf(state, rule)) {
      names.push({ field, name, within, timestamp: timestamp > text.timestamp ? timestamp : text.timestamp });
    }
  }
  return names;
}

type NameScope = Pick<UniqueName, "within" | "timestamp">;

const WHOLE_KIND: readonly NameScope[] = [{ within: "", timestamp: "" }];

/** Lists the scopes in which a record claims its name, with the time at which it entered each. */
function scopesOf(state: RecordState, { within, withinEach }: NameRule): readonly NameScope[] {
  if (within !== undefined) {
    const scope = readName(state, within);
    return scope === undefined ? WHOLE_KIND : [{ within: scope.text, timestamp: scope.timestamp }];
  }
  const set = withinEach === undefined ? undefined : state.sets.get(withinEach);
  if (set === undefined) return WHOLE_KIND;
  const elements = [...set].filter(([element]) => isGrant(element));
  const present = elements.filter(([, { present }]) => present);
  if (present.length > 0) return present.map(([element, { timestamp }]) => ({ within: element, timestamp }));
  const scope = allowlistEntries(set).includes(NOBODY) ? NOBODY : "";
  // The claim dates from the last removal.
  return [{ within: scope, timestamp: elements.map(([, { timestamp }]) => timestamp).sort().at(-1) ?? "" }];
}

function readName(state: RecordState, field: string): { text: string; timestamp: Timestamp } | undefined {
  const register = state.fields.get(field);
  const text = register && decodeValue(register.value);
  if (typeof text !== "string" || text === "" || text.length > NAME_LENGTH_MAX) return undefined;
  return { text, timestamp: register!.timestamp };
}

/** Returns a log entry that names the record if removals by different servers emptied one of its allowlists. */
export function emptiedAllowlistWarning(
  state: RecordState,
): [message: string, fields: Record<string, unknown>] | undefined {
  const { kind, id, sets } = state;
  const field = KINDS.get(kind)?.allowlists?.find((name) =>
    sets.has(name) && isClosed(allowlistEntries(sets.get(name)!))
  );
  if (field === undefined) return undefined;
  return ["A record applies to nobody, because different servers removed all entries of its restriction", {
    recordKind: kind,
    id,
    name: readName(state, "name")?.text,
    field,
    wayOut: `edit the record and choose new ${field}, or remove ${NOBODY} to lift the restriction`,
  }];
}
