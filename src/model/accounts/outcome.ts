import type { ErrorCode, FieldErrors } from "../../base/mod.ts";
import type { WriteOutcome } from "../../cluster/node/mod.ts";

/**
 * The reason a request was rejected. `kind` selects the HTTP status, and each `reason` is a user-facing message. Set
 * `code` where a program could react to the cause more precisely than the kind's default code allows.
 *
 * @example { kind: "wrong_state", code: "space_running", reason: "The space is running. Stop it first" }
 */
export type Rejection = RejectionKind & { readonly code?: ErrorCode };

type RejectionKind =
  /** Validation failed for the listed fields. */
  | { readonly kind: "invalid"; readonly fields: FieldErrors }
  /** Another record has this unique name. */
  | { readonly kind: "name_taken"; readonly fields: FieldErrors }
  | { readonly kind: "not_found" }
  /** The record's version does not match the caller's precondition. */
  | { readonly kind: "changed" }
  /** A concurrent edit set these fields to different values. */
  | { readonly kind: "contested"; readonly names: readonly string[] }
  /** The idempotency key was used for a different request. */
  | { readonly kind: "key_reused" }
  /** The caller lacks permission. */
  | { readonly kind: "forbidden"; readonly reason: string }
  /** The record's current state does not allow the operation. */
  | { readonly kind: "wrong_state"; readonly reason: string }
  /** The owner's quota would be exceeded. */
  | { readonly kind: "over_limit"; readonly reason: string }
  /** The caller exceeded a rate limit. */
  | { readonly kind: "rate_limited"; readonly reason: string; readonly retryAfterSeconds: number }
  /** A transient failure, such as overload, clock skew or shutdown. The caller may retry. */
  | { readonly kind: "unavailable"; readonly reason: string; readonly mayBeSaved?: true }
  /** The disk write failed. */
  | { readonly kind: "storage_failed"; readonly reason: string };

const DEFAULT_CODES: Readonly<Record<Rejection["kind"], ErrorCode>> = {
  invalid: "invalid_request",
  name_taken: "name_taken",
  not_found: "not_found",
  changed: "concurrent_updates",
  contested: "edit_conflict",
  key_reused: "idempotency_key_reused",
  forbidden: "permission_denied",
  wrong_state: "wrong_state",
  over_limit: "quota_exceeded",
  rate_limited: "rate_limited",
  unavailable: "unavailable",
  storage_failed: "storage_failed",
};

/** Returns the code under which the API reports a rejection. */
export function errorCodeOf(rejection: Rejection): ErrorCode {
  if (rejection.kind === "unavailable" && rejection.mayBeSaved) return "outcome_unknown";
  return rejection.code ?? DEFAULT_CODES[rejection.kind];
}

/** Replication status of a write: `copies` of the `members` live servers have it, including this one. */
export interface Replicated {
  readonly copies: number;
  readonly members: number;
}

/** The result of creating a record. */
export type CreateOutcome =
  | ({
    readonly kind: "created";
    readonly id: string;
    /** Returned only once, such as a token's value. */
    readonly secret?: string;
    /** Set for a retried request. The secret returned earlier is no longer valid. */
    readonly isSecretRenewed?: true;
  } & Replicated)
  | Rejection;

/** The result of an update, which is `updated` even for a no-op. `version` is the one this update produced. */
export type UpdateOutcome = ({ readonly kind: "updated"; readonly version?: string } & Replicated) | Rejection;

/** The result of deleting a record. */
export type DeleteOutcome = ({ readonly kind: "deleted" } & Replicated) | Rejection;

/** Maps a write result to a create result. */
export function created(id: string, outcome: WriteOutcome): CreateOutcome {
  if (outcome.kind !== "committed") return rejectionOf(outcome);
  return { kind: "created", id, copies: outcome.copies, members: outcome.members };
}

/** Maps a write result to an update result. */
export function updated(outcome: WriteOutcome): UpdateOutcome {
  if (outcome.kind !== "committed") return rejectionOf(outcome);
  return { ...outcome, kind: "updated" };
}

/** Maps a write result to a delete result. */
export function deleted(outcome: WriteOutcome): DeleteOutcome {
  if (outcome.kind !== "committed") return rejectionOf(outcome);
  return { kind: "deleted", copies: outcome.copies, members: outcome.members };
}

function rejectionOf(outcome: Exclude<WriteOutcome, { kind: "committed" }>): Rejection {
  switch (outcome.kind) {
    case "name_taken":
      return { kind: "name_taken", fields: { [outcome.field]: "is taken" } };
    case "not_found":
      return { kind: "not_found" };
    case "changed":
      return { kind: "changed" };
    case "id_used": // A random ID collision. A retry generates a new ID.
      return { kind: "unavailable", reason: "The generated record ID is already in use; try again" };
    case "storage_failed":
    case "unavailable":
      return outcome;
  }
}
