import { z } from "zod";
import { Permission, type Rejection, rejectOnSecretError, type Sealer } from "../../accounts/mod.ts";
import { line, textOfBytes } from "../../../base/mod.ts";
import { readFields, type RecordView } from "../../../cluster/records/mod.ts";
import { zoneAllowed } from "../../templates/mod.ts";
import { isUnchangedSinceCreation, type Stored } from "../change.ts";
import { defineKind, type ItemOf, LONG_BODY_BYTES_MAX } from "../definition.ts";
import { flagField, textField, zonesField } from "../fields.ts";

/** Upstream and earlier releases allow 10 MiB. Stored values remain valid until changed. */
const valueText = textOfBytes(1024 * 1024, "1 MiB");

/** Limit for protecting an existing large value. Ciphertext is a third longer, and the store allows 11 MiB. */
const SEALED_CHARACTERS_MAX = 11 * 1024 * 1024 - 1024;

const SHARED = "template_variable", LOCAL = "local_variable";

/** A shared variable is already replicated, and a local one must never be. */
const LOCAL_STAYS: Rejection = {
  kind: "invalid",
  fields: { local: "cannot be changed: delete the variable and recreate it" },
};
const TOO_LONG: Rejection = { kind: "invalid", fields: { value: "can have at most 8 MiB when it is protected" } };

/** Schema for variable and custom field names, as used in `${{ .var.name }}`. */
export const variableName = line.regex(
  /^[a-zA-Z][a-zA-Z0-9_]{1,63}$/,
  "must be 2 to 64 letters, digits or '_', and begin with a letter",
);

/** Template variables. A name resolves to the server-local value, else the zone's value, else the global one. */
export const variable = defineKind({
  records: [SHARED, LOCAL],
  one: "variable",
  many: "variables",
  api: { name: "templatevar", one: "template variable" },
  about: "Variables supply templates with secrets and zone-specific values.",
  icon: "braces",
  hasTile: true,
  permission: Permission.ManageVariables,
  bodyBytesMax: LONG_BODY_BYTES_MAX,
  fields: {
    name: textField("Name", {
      rule: variableName,
      isRequired: true,
      hint: "2 to 64 letters, digits and underscores, beginning with a letter.",
    }),
    value: textField("Value", { control: "code", rule: valueText, isPrivate: true, isPrompted: true }),
    zones: zonesField,
    protected: flagField("Protected", { hint: "Templates can use the value, but it is never displayed again." }),
    restricted: flagField("Restricted", { isCompatibilityOnly: true }),
  },
  inputs: {
    local: flagField("Local", {
      hint: "Not replicated. Overrides variables with the same name on this server. Cannot be changed later.",
    }),
  },
  computed: { local: z.boolean(), is_managed: z.boolean() },
  searched: ["zones"],
  columns: ["zones", "local", "protected", "restricted", "updated_at", "id"],
  unlisted: ["value"],
  example: { name: "registry_password", create: "--set protected=yes", edit: "--secret value < password.txt" },
  rules({ node, zone, accounts: { sealer } }) {
    const named = (name: string, scope?: string) => node.findByName(SHARED, "name", name, scope);
    const counts = (record: RecordView | undefined) => record !== undefined && zoneAllowed(record.sets.zones, zone);
    return {
      find: (name) =>
        node.findByName(LOCAL, "name", name) ?? [named(name, zone), named(name, "")].find(counts) ?? named(name),
      // Also hide a plaintext value written concurrently with protection.
      computed: (record, fields) => ({
        local: record.kind === LOCAL || hasLegacyLocalMark(record),
        is_managed: false,
        ...(fields.protected && { value: "" }),
      }),
      validate: ({ record, given: { local } }) =>
        record !== undefined && local !== undefined && local !== (record.kind === LOCAL) && !hasLegacyLocalMark(record)
          ? LOCAL_STAYS
          : undefined,
      store: ({ record, given: { local, value, ...values } }) =>
        rejectOnSecretError((): Stored | Rejection => {
          const placed = storedValue(record, { value, isProtected: values.protected }, sealer);
          if ((placed.protected_value?.length ?? 0) > SEALED_CHARACTERS_MAX) return TOO_LONG;
          if (record && hasLegacyLocalMark(record)) return { values: { ...values, ...placed, local } };
          return { values: { ...values, ...placed }, recordKind: local ? LOCAL : SHARED };
        }),
      matchesRequest(record, input) {
        if (!isUnchangedSinceCreation(record, "value")) return true; // Do not act as an oracle for a value that has since changed.
        const { value = "" } = Object(input);
        const stored = readFields(record, { value: "", protected_value: "" });
        return value === (stored.protected_value === "" ? stored.value : sealer.open(stored.protected_value));
      },
    };
  },
});

/** A template variable as returned to readers. Protected values are "". */
export type Variable = ItemOf<typeof variable>;

/** Checks for the `local` field of version 0.1, which marked a variable as local but still replicated it. */
function hasLegacyLocalMark(record: RecordView): boolean {
  return record.kind === SHARED && record.fields.local === true;
}

/**
 * Returns the fields that store the value. Protected values use a separate field, so merging with an edit that removes
 * protection cannot expose them.
 */
function storedValue(
  record: RecordView | undefined,
  given: { readonly value: string | undefined; readonly isProtected: boolean | undefined },
  sealer: Sealer,
): { value?: string; protected_value?: string } {
  const before = readFields(record ?? { fields: {} }, { value: "", protected: false, protected_value: "" });
  if (!(given.isProtected ?? before.protected)) {
    // A merge can leave a protected value in an unprotected variable, where it would override every new value.
    const replaces = before.protected || (before.protected_value !== "" && given.value !== undefined);
    return { value: given.value, protected_value: replaces ? "" : undefined };
  }
  // Newly protected: encrypt the existing plaintext value.
  const text = given.value || (before.protected ? "" : before.value);
  if (text === "" || text === sealer.open(before.protected_value)) return { value: "" };
  return { value: "", protected_value: sealer.seal(text) };
}
