import type { FieldErrors } from "../base/mod.ts";
import type { WriteOutcome } from "../node/mod.ts";

/** How a request ended that changed nothing. */
export type Refusal =
  /** The input breaks a rule; every broken field is named. */
  | { readonly kind: "invalid"; readonly fields: FieldErrors }
  /** Another record has this unique name. */
  | { readonly kind: "name_taken"; readonly fields: FieldErrors }
  | { readonly kind: "not_found" }
  /** The record is at another version than the one that the caller named. */
  | { readonly kind: "changed" }
  /** Somebody else has changed these fields since the caller read them, and to something else. */
  | { readonly kind: "contested"; readonly names: readonly string[] }
  /** The key of this creation has made something else. */
  | { readonly kind: "key_reused" }
  /** The caller may not do this; `reason` is a sentence for them. */
  | { readonly kind: "forbidden"; readonly reason: string }
  /** What the record is doing now does not allow it; `reason` is a sentence for them. */
  | { readonly kind: "wrong_state"; readonly reason: string }
  /** Its owner has as much as they may have; `reason` is a sentence for them. */
  | { readonly kind: "over_limit"; readonly reason: string }
  /** Too much of one thing by one user; `reason` is a sentence for them. */
  | { readonly kind: "rate_limited"; readonly reason: string; readonly retryAfterSeconds: number }
  /** Worth trying again soon: too busy, the clock is off, stopping. */
  | { readonly kind: "unavailable"; readonly reason: string; readonly mayBeSaved?: true }
  /** The disk did not take it. */
  | { readonly kind: "storage_failed"; readonly reason: string };

/** What every accepted write tells: `copies` servers hold it, this one included, of `members` that were live. */
export interface Replicated {
  readonly copies: number;
  readonly members: number;
}

/** How making a record ended. */
export type CreateOutcome =
  | ({
    readonly kind: "created";
    readonly id: string;
    /** Told this once, such as the value of a token. */
    readonly secret?: string;
    /** The same request came again: the secret that it was told before is void. */
    readonly isSecretRenewed?: true;
  } & Replicated)
  | Refusal;

/** How changing a record ended; `updated` also when nothing differed. `version`: of the record as this change left it, without later ones. */
export type UpdateOutcome = ({ readonly kind: "updated"; readonly version?: string } & Replicated) | Refusal;

/** How deleting a record ended. */
export type DeleteOutcome = ({ readonly kind: "deleted" } & Replicated) | Refusal;

/** The outcome of a creation, from the write's. */
export function created(id: string, outcome: WriteOutcome): CreateOutcome {
  if (outcome.kind !== "committed") return refusalOf(outcome);
  return { kind: "created", id, copies: outcome.copies, members: outcome.members };
}

/** The outcome of a change, from the write's. */
export function updated(outcome: WriteOutcome): UpdateOutcome {
  if (outcome.kind !== "committed") return refusalOf(outcome);
  return { ...outcome, kind: "updated" };
}

/** The outcome of a deletion, from the write's. */
export function deleted(outcome: WriteOutcome): DeleteOutcome {
  if (outcome.kind !== "committed") return refusalOf(outcome);
  return { kind: "deleted", copies: outcome.copies, members: outcome.members };
}

function refusalOf(outcome: Exclude<WriteOutcome, { kind: "committed" }>): Refusal {
  switch (outcome.kind) {
    case "name_taken":
      return { kind: "name_taken", fields: { [outcome.field]: "is taken" } };
    case "not_found":
      return { kind: "not_found" };
    case "changed":
      return { kind: "changed" };
    case "id_used": // A fresh random id that was used before: trying again draws another.
      return { kind: "unavailable", reason: "The generated record ID is already in use; try again" };
    case "storage_failed":
    case "unavailable":
      return outcome;
  }
}
