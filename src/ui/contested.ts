import { type Input, rebased } from "./form_body.ts";
import type { Complaint } from "./refusal.ts";

/** Longer texts are not repeated in the message: the record itself shows them. */
const SHOWN_CHARACTERS_MAX = 80;

/**
 * How a form is shown again that would write over what its author has not seen: what `names` hold now, and the hidden base with which saving
 * again replaces exactly that.
 */
export function contested(
  { names, encoded, now }: { names: readonly string[]; encoded: string; now: Input },
): { readonly complaint: Complaint; readonly base: string } {
  return {
    complaint: {
      status: 409,
      message: "Nothing was saved: another user changed the same fields while you were editing. Save again to " +
        "overwrite their changes.",
      errors: Object.fromEntries(names.map((name) => [name, `was changed${nowText(now[name])}`])),
    },
    base: rebased(encoded, now, names),
  };
}

function nowText(value: unknown): string {
  if (typeof value === "boolean") return ` to ${value ? "yes" : "no"}`;
  if (typeof value === "number") return ` to ${value}`;
  if (typeof value !== "string" || value.length > SHOWN_CHARACTERS_MAX) return "";
  return value === "" ? " to an empty value" : ` to “${value}”`;
}
