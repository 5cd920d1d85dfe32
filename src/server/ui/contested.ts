import { decodeBase, type Input, rebased } from "./form_body.ts";
import type { FormErrors } from "./form_errors.ts";

/** Longer values are omitted from the message. */
const SHOWN_CHARACTERS_MAX = 80;

/**
 * Builds the form state for an edit conflict: the user's values, and a new base so that saving again overwrites the
 * current ones.
 *
 * Permissions, SSH keys and egress lists are combined with the other edit instead. The form still holds the ones that the other user
 * has removed, and saving it again would grant them without anybody intending that.
 */
export function contested<Values extends object>(
  { names, sent, encoded, now }: { names: readonly string[]; sent: Values; encoded: string; now: Input },
): { readonly values: Values; readonly formErrors: FormErrors; readonly base: string } {
  const read = decodeBase(encoded);
  const combined = Object.fromEntries(names.flatMap((name) => {
    const value = combineGrants(name, { sent: Object(sent)[name], read: read[name], now: now[name] });
    return value === undefined ? [] : [[name, value]];
  }));
  const errorOf = (name: string) =>
    name in combined ? "had another edit, which the form now includes" : `was changed${nowText(now[name])}`;
  const remedy = names.every((name) => name in combined)
    ? "Check the combined result, and save again."
    : "Save again to overwrite their changes.";
  return {
    values: { ...sent, ...combined },
    formErrors: {
      status: 409,
      message: `Nothing was saved: another user changed the same fields while you were editing. ${remedy}`,
      errors: Object.fromEntries(names.map((name) => [name, errorOf(name)])),
    },
    base: rebased(encoded, now, names),
  };
}

/** Applies the additions and removals from `read` to `sent` to the current value. Returns undefined for other fields. */
function combineGrants(name: string, { sent, read, now }: Readonly<Record<"sent" | "read" | "now", unknown>>): unknown {
  if (name === "permissions" && Array.isArray(sent) && Array.isArray(read) && Array.isArray(now)) {
    return combine<number>({ sent, read, now }).sort((a, b) => a - b);
  }
  if (name === "egress" && Array.isArray(sent) && Array.isArray(read) && (Array.isArray(now) || now === "none")) {
    return combine<string>({ sent, read, now: now === "none" ? [] : now });
  }
  if (name !== "ssh_public_key" || typeof sent !== "string" || typeof read !== "string" || typeof now !== "string") {
    return undefined;
  }
  const linesOf = (text: string) => text.split("\n").map((line) => line.trim()).filter((line) => line !== "");
  return combine({ sent: linesOf(sent), read: linesOf(read), now: linesOf(now) }).join("\n");
}

function combine<T>({ sent, read, now }: Readonly<Record<"sent" | "read" | "now", readonly T[]>>): T[] {
  const before = new Set(read), wanted = new Set(sent);
  return [...new Set(now).difference(before.difference(wanted)).union(wanted.difference(before))];
}

function nowText(value: unknown): string {
  if (typeof value === "boolean") return ` to ${value ? "yes" : "no"}`;
  if (typeof value === "number") return ` to ${value}`;
  if (typeof value !== "string" || value.length > SHOWN_CHARACTERS_MAX) return "";
  return value === "" ? " to an empty value" : ` to “${value}”`;
}
