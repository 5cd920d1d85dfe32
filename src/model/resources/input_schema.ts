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

/**
 * Builds the schema for the contents of an undeleted record. Text such as a job has no size limit here: an import can
 * store a larger one than a request may contain, and a deleted record cannot be edited to fit.
 */
export function undeletionSchema(kind: Kind): InputSchema {
  const texts = [...fieldsFor(kind, "create")].filter(([, { control }]) => control === "code");
  return inputSchema(kind, "create").extend(Object.fromEntries(texts.map(([name]) => [name, z.string().optional()])));
}

/** Returns the fields accepted on creation or update, by name. */
export function fieldsFor({ fields, inputs }: Kind, task: "create" | "edit"): ReadonlyMap<string, Field> {
  const all = Object.entries({ ...fields, ...inputs });
  return new Map(all.filter(([, { only = task }]) => only === task));
}
