import type { Clock } from "../../../base/mod.ts";
import type { RecordView } from "../../../cluster/records/mod.ts";
import { AttemptLimiter } from "../sign_in/attempt_limiter.ts";
import type { Rejection } from "../outcome.ts";
import type { FailedAttempts } from "./failed_attempts.ts";
import { BUSY, type Passwords } from "./password.ts";
import { passwordHashOf } from "./imported_password.ts";

/** Rate limit for incorrect passwords, per user. */
const LIMITS = { burst: 10, refillMs: 30_000 };

/**
 * Verifies the current password before sensitive actions, for which an unattended browser or a leaked token must not
 * suffice.
 *
 * Its rate limit is separate, so failed sign-ins cannot block a password change.
 */
export class CurrentPasswordCheck {
  readonly #hasher: Passwords;
  readonly #attempts: AttemptLimiter;
  readonly #failed: FailedAttempts;

  constructor({ hasher, clock, failedAttempts }: { hasher: Passwords; clock: Clock; failedAttempts: FailedAttempts }) {
    this.#failed = failedAttempts;
    this.#hasher = hasher;
    this.#attempts = new AttemptLimiter(LIMITS, () => clock.monotonicMs());
  }

  /** Returns a rejection unless `password` is the user's current password. */
  async verify(user: RecordView, password: string): Promise<Rejection | undefined> {
    if (passwordHashOf(user) === "") {
      return passwordRejection("is not set for this account: ask an administrator to make this change");
    }
    if (password === "") return passwordRejection("is required for this change");
    const retryAfterSeconds = this.#attempts.take(user.id);
    if (retryAfterSeconds > 0) {
      this.#failed.add("rate_limited");
      return {
        kind: "rate_limited",
        reason: "Too many attempts with an incorrect current password",
        retryAfterSeconds,
      };
    }
    const right = await this.#hasher.verify(password, passwordHashOf(user));
    if (right === false) this.#failed.add("current_password");
    else this.#attempts.refund(user.id);
    if (right === "busy") return BUSY;
    return right ? undefined : passwordRejection("is incorrect");
  }
}

function passwordRejection(reason: string): Rejection {
  return { kind: "invalid", fields: { current_password: reason } };
}
