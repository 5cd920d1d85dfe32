import type { ErrorCode, FieldErrors } from "../../base/mod.ts";

/** A sign-in session as listed to users. */
export interface SignInSession {
  readonly session_id: string;
  readonly ip: string;
  readonly user_agent: string;
  /** RFC 3339. */
  readonly expires_at: string;
  /** Whether the current request uses this session. */
  readonly current: boolean;
}

/** The client behind a request. */
export interface Caller {
  /** Address of the client, without port. */
  readonly ip: string;
  readonly userAgent: string;
  /** Unverified device cookie from an earlier sign-in. */
  readonly browser?: string;
}

/** The result of a sign-in attempt. */
export type SignInOutcome =
  | {
    readonly kind: "signed_in";
    readonly userId: string;
    /** Value of the session cookie, or of `Authorization: Bearer`. */
    readonly sessionToken: string;
    /** Idle lifetime of the session. */
    readonly maxAgeSeconds: number;
    /** Device cookie to send back as {@link Caller.browser}. Undefined while the store is read-only. */
    readonly browser: string | undefined;
    /** The new TOTP secret, present only if this sign-in enrolled the user. */
    readonly totpSecret: string | undefined;
    /** The new secret as an `otpauth://` URI for a QR code. */
    readonly totpUri: string | undefined;
    /** Recovery codes for the new secret; otherwise empty. */
    readonly recoveryCodes: readonly string[];
    /** Number of remaining recovery codes, if one was used. */
    readonly codesLeft: number | undefined;
  }
  /** Invalid credentials, or an unknown, inactive or conflicting user. Deliberately indistinguishable. */
  | { readonly kind: "rejected" }
  /** Password sign-in is disabled on this server or, with a `reason`, until the user's next single sign-on. */
  | { readonly kind: "sso_required"; readonly reason?: string }
  | { readonly kind: "rate_limited"; readonly retryAfterSeconds: number }
  | { readonly kind: "unavailable"; readonly reason: string; readonly code?: ErrorCode };

/** Sign-in credentials. */
export interface SignInInput {
  readonly email: string;
  readonly password: string;
  readonly totpCode?: string;
  /** Random form ID. A duplicate submission receives the first one's result. */
  readonly request?: string;
}

/** The result of initial setup. */
export type SetupOutcome =
  | { readonly kind: "set_up"; readonly userId: string }
  | { readonly kind: "already_set_up" }
  | { readonly kind: "wrong_token" }
  /** Still searching for a populated peer. */
  | { readonly kind: "joining" }
  | { readonly kind: "rate_limited"; readonly retryAfterSeconds: number }
  | { readonly kind: "invalid"; readonly fields: FieldErrors }
  | { readonly kind: "unavailable"; readonly reason: string }
  | { readonly kind: "storage_failed"; readonly reason: string };
