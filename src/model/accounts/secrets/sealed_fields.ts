import type { RecordKind, RecordView, Value } from "../../../cluster/records/mod.ts";

/** A field of a record that stores the output of `Sealer.seal()`. */
export interface SealedField {
  /** The row of `knot admin check`. */
  readonly label: string;
  readonly kind: RecordKind;
  /** The register's name. A trailing `*` matches every register with that prefix. */
  readonly register: string;
  /** The property that holds the secret, if the register's value is an object. */
  readonly property?: string;
}

/**
 * Every field that stores an encrypted secret. `knot admin reseal`, `knot admin check`, restores and the detection of a
 * wrong key all work from this list, so the values of a missing field would be lost when an old key is removed.
 * Earlier versions of variables are no records, and are reached through `HistoryTable.mapSealed()`.
 */
export const SEALED_FIELDS: readonly SealedField[] = [
  { label: "protected variables", kind: "template_variable", register: "protected_value" },
  { label: "local variables", kind: "local_variable", register: "protected_value" },
  { label: "TOTP secrets", kind: "user", register: "totp_secret" },
  { label: "service passwords", kind: "user", register: "service_password" },
  { label: "Git keys", kind: "user", register: "ssh_private_key" },
  { label: "Git credentials", kind: "user", register: "git_credential_*", property: "token" },
  { label: "personal secrets", kind: "personal_secret", register: "value" },
  { label: "snapshot passwords", kind: "snapshot_repository", register: "password" },
  { label: "cluster key", kind: "cluster", register: "key" },
];

/** The record kinds that have a sealed field. */
export const SEALED_KINDS: readonly RecordKind[] = [...new Set(SEALED_FIELDS.map(({ kind }) => kind))];

/** One stored secret of a record. */
export interface SealedValue {
  readonly field: SealedField;
  readonly register: string;
  /** The ciphertext, or plaintext if the secret was stored without `server.encrypt`. */
  readonly stored: string;
  /** The register never holds ciphertext, so `stored` is plaintext even if it looks like ciphertext. */
  readonly isPlaintext?: true;
  /** Returns the registers to write in order to store another ciphertext. */
  replacedBy(stored: string): Readonly<Record<string, Value>>;
}

/** Lists the secrets that a record stores. An empty field holds none. */
export function sealedValuesOf({ kind, fields }: RecordView): SealedValue[] {
  return SEALED_FIELDS.filter((field) => field.kind === kind).flatMap((field) => {
    const { register: pattern, property } = field;
    const registers = pattern.endsWith("*")
      ? Object.keys(fields).filter((name) => name.startsWith(pattern.slice(0, -1)))
      : [pattern];
    return registers.flatMap((register): SealedValue[] => {
      const value = fields[register];
      const stored: unknown = property === undefined ? value : Object(value)[property];
      const replacedBy = (text: string) => ({
        [register]: property === undefined ? text : { ...Object(value), [property]: text },
      });
      return typeof stored === "string" && stored !== "" ? [{ field, register, stored, replacedBy }] : [];
    }).concat(leftoverPlaintext(field, fields));
  });
}

/**
 * Finds plaintext in the `value` of a protected variable, which is left when one server protects the variable while
 * another edits its value. Templates use it only if there is no protected value. A reseal therefore encrypts it in that
 * case, and otherwise only clears it.
 */
function leftoverPlaintext(field: SealedField, fields: RecordView["fields"]): SealedValue[] {
  const { value: stored } = fields;
  if (field.register !== "protected_value" || fields.protected !== true) return [];
  if (typeof stored !== "string" || stored === "") return [];
  const replacedBy = (text: string) => ({ value: "", ...(!fields.protected_value && { protected_value: text }) });
  return [{ field, register: "value", stored, isPlaintext: true, replacedBy }];
}
