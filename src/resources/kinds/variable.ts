import { z } from "zod";
import { Permission, type Refusal } from "../../accounts/mod.ts";
import { line, textOfBytes } from "../../base/mod.ts";
import { readFields, type RecordView } from "../../records/mod.ts";
import { zoneAllowed } from "../../templates/mod.ts";
import { isAsMade } from "../change.ts";
import { defineKind, type ItemOf, LONG_BODY_BYTES_MAX, type Stored } from "../definition.ts";
import { flagField, textField, zonesField } from "../fields.ts";

/** The original allows 10 MiB, and so did this server: what is stored stays until somebody changes it. */
const valueText = textOfBytes(1024 * 1024, "1 MiB");

/** An old value that is protected now: sealed text is a third longer, and a stored one can have 11 MiB. */
const SEALED_CHARACTERS_MAX = 11 * 1024 * 1024 - 1024;

const SHARED = "template_variable", LOCAL = "local_variable";

/** Other servers have a shared variable already, and must never have a local one. */
const LOCAL_STAYS: Refusal = {
  kind: "invalid",
  fields: { local: "cannot be changed: delete the variable and recreate it" },
};
const TOO_LONG: Refusal = { kind: "invalid", fields: { value: "can have at most 8 MiB when it is protected" } };

/** What people may call a variable, or a template's field: it stands in `${{ .var.name }}`. */
export const variableName = line.regex(
  /^[a-zA-Z][a-zA-Z0-9_]{1,63}$/,
  "must be 2 to 64 letters, digits or '_', and begin with a letter",
);

/**
 * Template variables. One name may have a value for each zone, one for all others, and one for each server. A name stands for the value that
 * counts on this server: its local one, else that of its zone, else the one for all.
 */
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
    value: textField("Value", { control: "code", rule: valueText, isPrivate: true, isAsked: true }),
    zones: zonesField,
    protected: flagField("Protected", { hint: "Templates can use the value, but it is never displayed again." }),
    restricted: flagField("Restricted", {
      hint: "Stored for compatibility with upstream knot. Has no effect.",
    }),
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
    const named = (name: string, place?: string) => node.findByName(SHARED, "name", name, place);
    const counts = (record: RecordView | undefined) => record !== undefined && zoneAllowed(record.sets.zones, zone);
    return {
      find: (name) =>
        node.findByName(LOCAL, "name", name) ?? [named(name, zone), named(name, "")].find(counts) ?? named(name),
      // Protected by one server while another one changed the value: it is not shown either.
      computed: (record, fields) => ({
        local: record.kind === LOCAL || hasLegacyLocalMark(record),
        is_managed: false,
        ...(fields.protected && { value: "" }),
      }),
      refuse: ({ record, given: { local } }) =>
        record !== undefined && local !== undefined && local !== (record.kind === LOCAL) && !hasLegacyLocalMark(record)
          ? LOCAL_STAYS
          : undefined,
      store({ record, given: { local, value, ...values } }): Stored | Refusal {
        const placed = placedValue(record, { value, isProtected: values.protected }, sealer);
        if ((placed.protected_value?.length ?? 0) > SEALED_CHARACTERS_MAX) return TOO_LONG;
        if (record && hasLegacyLocalMark(record)) return { values: { ...values, ...placed, local } };
        return { values: { ...values, ...placed }, recordKind: local ? LOCAL : SHARED };
      },
      isMadeOf(record, input) {
        if (!isAsMade(record, "value")) return true; // Nothing is told of a value that was changed since.
        const { value = "" } = Object(input);
        const stored = readFields(record, { value: "", protected_value: "" });
        return value === (stored.protected_value === "" ? stored.value : sealer.open(stored.protected_value));
      },
    };
  },
});

/** A template variable as it is shown: of a protected one, the value is "". */
export type Variable = ItemOf<typeof variable>;

/** Checks for the `local` field of version 0.1, which marked a variable as local but still replicated it. */
function hasLegacyLocalMark(record: RecordView): boolean {
  return record.kind === SHARED && record.fields.local === true;
}

/**
 * Where the value is kept. A protected one has a field of its own: whichever edits of two servers are merged, one that takes the protection
 * off cannot lay open a value that the other protected.
 */
function placedValue(
  record: RecordView | undefined,
  given: { readonly value: string | undefined; readonly isProtected: boolean | undefined },
  sealer: { seal(text: string): string; open(stored: string): string | undefined },
): { value?: string; protected_value?: string } {
  const before = readFields(record ?? { fields: {} }, { value: "", protected: false, protected_value: "" });
  if (!(given.isProtected ?? before.protected)) {
    return { value: given.value, protected_value: before.protected ? "" : undefined };
  }
  const text = given.value || (before.protected ? "" : before.value); // Protected just now: the open value goes under cover.
  if (text === "" || text === sealer.open(before.protected_value)) return { value: "" };
  return { value: "", protected_value: sealer.seal(text) };
}
