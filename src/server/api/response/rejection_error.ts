import { errorCodeOf, type Rejection } from "../../../model/accounts/mod.ts";
import type { FieldErrors } from "../../../base/mod.ts";
import { ApiError } from "./api_error.ts";

/** Retry delay for transient failures, such as a full queue. */
const RETRY_AFTER_SECONDS = 1;

/** Maps a service rejection to an HTTP error. */
export function rejectionError(rejection: Rejection, subject: string): ApiError {
  const code = errorCodeOf(rejection);
  switch (rejection.kind) {
    case "invalid":
    case "name_taken":
      return new ApiError(400, code, formatFieldErrors(subject, rejection.fields), { fields: rejection.fields });
    case "not_found":
      return new ApiError(404, code, `No ${subject} found with this ID or name`);
    case "contested": // The client's `If-Match` precondition failed (RFC 9110 §13.1.1).
      return new ApiError(412, code, `The ${subject} has been modified since you read it: fetch it again and retry`, {
        fields: Object.fromEntries(rejection.names.map((name) => [name, "was modified by another user"])),
      });
    case "key_reused":
      return new ApiError(
        422,
        code,
        "This Idempotency-Key was already used for a different request: use a new key for each record",
      );
    case "changed":
      return new ApiError(503, code, `Too many concurrent updates to this ${subject}: fetch it again and retry`, {
        retryAfterSeconds: RETRY_AFTER_SECONDS,
      });
    case "forbidden":
      return new ApiError(403, code, rejection.reason);
    case "wrong_state":
      return new ApiError(423, code, rejection.reason);
    case "over_limit":
      return new ApiError(507, code, rejection.reason);
    case "rate_limited":
      return new ApiError(429, code, rejection.reason, rejection);
    case "unavailable":
      // A wrong key lasts until an operator corrects it, so the client is not invited to retry.
      if (code === "wrong_encryption_key") return new ApiError(503, code, rejection.reason);
      return new ApiError(503, code, rejection.reason, { retryAfterSeconds: RETRY_AFTER_SECONDS });
    case "storage_failed":
      return new ApiError(
        507,
        code,
        "Cannot write to the server's disk; nothing was saved. Use another server, and see this server's log for " +
          "the cause",
      );
  }
}

function formatFieldErrors(subject: string, fields: FieldErrors): string {
  return `Invalid ${subject}: ${Object.entries(fields).map(([name, reason]) => `${name} ${reason}`).join("; ")}`;
}
