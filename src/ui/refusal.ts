import type { DeleteOutcome, Refusal } from "../accounts/mod.ts";
import type { Errors } from "./parts/fields.tsx";
import { capitalised } from "./values.ts";

/** A refused write as a page says it. */
export interface Complaint {
  readonly status: 200 | 403 | 404 | 409 | 422 | 429 | 503 | 507;
  /** A sentence for the top of the page; absent where the fields say it all. */
  readonly message?: string;
  readonly errors: Errors;
  /** The visitor asked for a check alone. */
  readonly checked?: boolean;
  readonly warnings?: readonly string[];
}

/** Translates what a service refused. `thing` is the record in words: "user". */
export function complaintOf(refusal: Refusal, thing: string): Complaint {
  switch (refusal.kind) {
    case "invalid":
      return { status: 422, errors: refusal.fields };
    case "name_taken":
      return { status: 409, errors: refusal.fields };
    case "not_found":
      return { status: 404, errors: {}, message: `This ${thing} no longer exists.` };
    case "contested":
      return {
        status: 409,
        errors: Object.fromEntries(refusal.names.map((name) => [name, "was modified by another user"])),
      };
    case "key_reused":
    case "changed":
      return {
        status: 409,
        errors: {},
        message: `Nothing was saved: too many concurrent updates to this ${thing}. Try again in a moment.`,
      };
    case "forbidden":
      return { status: 403, errors: {}, message: refusal.reason };
    case "wrong_state":
    case "over_limit":
      return { status: 409, errors: {}, message: asSentence(refusal.reason) };
    case "rate_limited":
      return {
        status: 429,
        errors: {},
        message: `Nothing was saved. ${asSentence(refusal.reason)} Try again in ${
          durationText(refusal.retryAfterSeconds)
        }.`,
      };
    case "unavailable":
      return {
        status: 503,
        errors: {},
        message: refusal.mayBeSaved
          ? asSentence(refusal.reason)
          : `Nothing was saved. ${asSentence(refusal.reason)} Try again in a moment.`,
      };
    case "storage_failed":
      return {
        status: 507,
        errors: {},
        message: `Nothing was saved: the disk write failed. ${asSentence(refusal.reason)}`,
      };
  }
}

/** Whether what was to be deleted is not there any more: most likely by the first of two clicks. */
export function isGone(
  outcome: DeleteOutcome,
): outcome is Extract<DeleteOutcome, { kind: "deleted" | "not_found" }> {
  return outcome.kind === "deleted" || outcome.kind === "not_found";
}

/** "40 seconds", "15 minutes": as people say it. */
export function durationText(seconds: number): string {
  if (seconds < 100) return seconds === 1 ? "a second" : `${seconds} seconds`;
  return `${Math.ceil(seconds / 60)} minutes`;
}

/** A cause as a sentence of its own: capital in front, full stop behind. */
export function asSentence(reason: string): string {
  const text = capitalised(reason);
  return /[.!?]$/.test(text) ? text : `${text}.`;
}

/** The same for a write without a form of its own, in one sentence. */
export function complaintText(refusal: Refusal, thing: string): string {
  const { message, errors } = complaintOf(refusal, thing);
  const fields = Object.entries(errors).map(([name, why]) => `${name} ${why}`).join(", ");
  return message ?? `Nothing was saved: ${fields}.`;
}
