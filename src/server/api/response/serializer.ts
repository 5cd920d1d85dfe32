import { z } from "zod";
import type { Principal } from "../../../model/accounts/mod.ts";
import { hasAllowlists, hasGrantLists } from "../../../cluster/records/mod.ts";
import { type Field, hasHistory, idName, type Kind, type ResourceMetadata } from "../../../model/resources/mod.ts";

/** Returns additional response fields for a record. */
export type ExtraFields<T> = (item: T, principal: Principal, context: { readonly isListed: boolean }) => object;

/** Creates a kind's response serializer, which renames the ID and drops the version and omitted fields. */
export function createSerializer<T extends ResourceMetadata>(kind: Kind) {
  const [one, listed] = [fieldsShown<T>(kind, { isListed: false }), fieldsShown<T>(kind, { isListed: true })];
  return (item: T, { isListed }: { readonly isListed: boolean }) => (isListed ? listed : one)(item);
}

function fieldsShown<T extends ResourceMetadata>(kind: Kind, context: { readonly isListed: boolean }) {
  const left = leftOut(kind, context);
  const known = new WeakMap<T, object>();
  return (item: T): object => {
    let shown = known.get(item);
    if (shown === undefined) {
      const fields = Object.entries(item).filter(([name]) => !left.has(name));
      known.set(item, shown = { [idName(kind)]: item.id, ...Object.fromEntries(fields) });
    }
    return shown;
  };
}

/** Returns the response schema. It declares only types, because stored values may predate the validation rules. */
export function responseSchema<T>(
  kind: Kind,
  { isListed, more = {} }: { isListed: boolean; more?: z.ZodRawShape },
): z.ZodType<T> {
  const fields = Object.entries(kind.fields).map(([name, field]) => [name, typeOf(field)] as const);
  const common = { created_at: z.string(), updated_at: z.string(), in_conflict: z.boolean() };
  const restricted = hasAllowlists(kind.records[0]) && { applies_to_nobody: z.boolean().optional() };
  const withheld_grants = z.array(z.object({ field: z.string(), grant: z.string() })).optional();
  const revocable = hasGrantLists(kind.records[0]) && { withheld_grants };
  const flagged = hasHistory(kind) && { has_lost_edits: z.boolean().optional() };
  const all = { ...Object.fromEntries(fields), ...kind.computed, ...common, ...restricted, ...flagged, ...revocable };
  const left = leftOut(kind, { isListed });
  const logged = Object.fromEntries(Object.entries(all).filter(([name]) => !left.has(name)));
  return z.object({ [idName(kind)]: z.string(), ...logged, ...more }) as z.ZodType as z.ZodType<T>;
}

function leftOut({ omitted = [], unlisted = [] }: Kind, { isListed }: { isListed: boolean }): ReadonlySet<string> {
  return new Set(["id", "version", ...omitted, ...isListed ? unlisted : []]);
}

function typeOf({ shown, control, of }: Field): z.ZodType {
  if (shown !== undefined) return shown;
  switch (control) {
    case "number":
      return z.number();
    case "yes_no":
      return z.boolean();
    case "words":
    case "zones":
    case "hidden":
    case "records":
      return z.array(of === "permission" ? z.number() : z.string());
    default:
      return z.string();
  }
}
