import type { Clock, Entropy } from "../../../base/mod.ts";
import { type Node, settingsOf } from "../../../cluster/node/mod.ts";
import { readFields, type RecordView } from "../../../cluster/records/mod.ts";
import { newTotpSecret, totpStep } from "../credentials/one_time_code.ts";
import { recoveryCodes, useOfCode } from "../credentials/recovery_codes.ts";
import type { Sealer } from "../secrets/sealer.ts";
import { reveal } from "../secrets/secret_error.ts";
import { otherMembers } from "../settings/members.ts";

/** Dependencies of {@link SecondFactor}. */
export interface SecondFactorDeps {
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly node: Node;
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

  /** Whether enrolled users need a code, which they do while any member enables TOTP, even one that is down. */
  get isRequired(): boolean {
    const { totp, node } = this.#deps;
    return totp.enabled || otherMembers(node.status()).some((member) => settingsOf(member)?.totp);
  }

  /**
   * Checks a one-time or recovery code. A user without a secret is enrolled only if this server itself enables TOTP, so
   * that one misconfigured member cannot enroll the accounts of scripts.
   *
   * @throws {SecretError} if the user's secret cannot be decrypted or stored
   */
  check(user: RecordView, code: string): CodeCheck {
    const { totp, sealer, entropy, clock } = this.#deps;
    const stored = readFields(user, { totp_secret: "", totp_step: 0 });
    if (!(stored.totp_secret === "" ? totp.enabled : this.isRequired)) return { kind: "accepted", fields: {} };
    if (stored.totp_secret === "") {
      const secret = newTotpSecret(entropy);
      return { kind: "accepted", fields: { totp_secret: sealer.seal(secret) }, enrolledSecret: secret };
    }
    const secret = reveal(sealer, stored.totp_secret, "your two-factor secret");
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
