import { z } from "zod";
import { emptyAsOmitted, nullAsOmitted } from "../../base/mod.ts";
import type { Value } from "../../cluster/records/mod.ts";
import type { Field, Kind } from "./definition.ts";

/** The schema of a kind's request body. */
export type InputSchema = z.ZodObject<Record<string, z.ZodType<Value | undefined>>>;

/** Builds the schema for a create or update request. */
export function inputSchema(kind: Kind, task: "create" | "edit"): InputSchema {
  const schemaOf = ({ rule, isRequired, ignoresEmpty, default: defaultValue }: Field) => {
    if (task === "create" && isRequired) return rule;
    if (ignoresEmpty) return emptyAsOmitted(rule);
    return Array.isArray(defaultValue) ? rule.optional() : nullAsOmitted(rule); // For lists, `null` means empty.
  };
  return z.object(Object.fromEntries([...fieldsFor(kind, task)].map(([name, field]) => [name, schemaOf(field)])));
}

/** Returns the fields accepted on creation or update, by name. */
export function fieldsFor({ fields, inputs }: Kind, task: "create" | "edit"): ReadonlyMap<string, Field> {
  const all = Object.entries({ ...fields, ...inputs });
  return new Map(all.filter(([, { only = task }]) => only === task));
}
