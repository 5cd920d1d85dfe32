import type { Clock, Entropy, Logger } from "../../../base/mod.ts";
import { readFields, type RecordView } from "../../../cluster/records/mod.ts";
import { newTotpSecret, totpStep } from "../credentials/one_time_code.ts";
import { recoveryCodes, useOfCode } from "../credentials/recovery_codes.ts";
import type { Sealer } from "../secrets/sealer.ts";

/** Dependencies of {@link SecondFactor}. */
export interface SecondFactorDeps {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  readonly sealer: Sealer;
  readonly totp: { readonly enabled: boolean; readonly window: number };
}

/** A successful verification. */
export interface Verified {
  /** User fields to write together with the new session. */
  readonly fields: Readonly<Record<string, string | number>>;
  /** The TOTP secret that was generated for this sign-in. */
  readonly enrolledSecret?: string;
  /** Recovery codes that remain after the one that was used. */
  readonly codesLeft?: number;
  /** Completes "signed in with …" in the audit log. */
  readonly method?: string;
}

type CodeCheck = { readonly kind: "rejected" } | Verified & { readonly kind: "accepted" };

/** Verifies TOTP and recovery codes, and accepts each only once. */
export class SecondFactor {
  readonly #deps: SecondFactorDeps;
  /** Last used TOTP step by user ID. Set before the write, so concurrent requests cannot reuse a code. */
  readonly #usedSteps = new Map<string, number>();
  /** Used recovery codes, also set before the write. */
  readonly #usedCodes = new Set<string>();

  constructor(deps: SecondFactorDeps) {
    this.#deps = deps;
  }

  /** Checks a one-time or recovery code. Enrolls a user who has no secret, and accepts any code if TOTP is disabled. */
  check(user: RecordView, code: string): CodeCheck {
    const { totp, sealer, entropy, clock } = this.#deps;
    if (!totp.enabled) return { kind: "accepted", fields: {} };
    const stored = readFields(user, { totp_secret: "", totp_step: 0 });
    if (stored.totp_secret === "") {
      const secret = newTotpSecret(entropy);
      return { kind: "accepted", fields: { totp_secret: sealer.seal(secret) }, enrolledSecret: secret };
    }
    const secret = sealer.open(stored.totp_secret);
    if (secret === undefined) {
      this.#deps.log.warn("Cannot decrypt a TOTP secret: it was encrypted with a different server.encrypt key", {
        userId: user.id,
      });
      return { kind: "rejected" };
    }
    const step = totpStep({ secret, code, window: totp.window, wallMs: clock.wallMs() });
    if (step === undefined) return this.#checkRecoveryCode(recoveryCodes(secret, user), code);
    const used = Math.max(stored.totp_step, this.#usedSteps.get(user.id) ?? 0);
    if (step <= used) return { kind: "rejected" };
    this.#usedSteps.set(user.id, step);
    return { kind: "accepted", fields: { totp_step: step } };
  }

  #checkRecoveryCode(codes: ReadonlyMap<string, string>, code: string): CodeCheck {
    const found = useOfCode(codes, code);
    if (found === undefined || this.#usedCodes.has(found.use)) return { kind: "rejected" };
    this.#usedCodes.add(found.use);
    return {
      kind: "accepted",
      fields: { [found.field]: found.use },
      codesLeft: codes.size - 1,
      method: "a recovery code",
    };
  }
}
