import type { FieldErrors } from "../base/mod.ts";
import type { AuditService } from "./audit_log.ts";
import type { OwnedIds } from "./owned_ids.ts";
import type { Sealer } from "./sealer.ts";
import type { createSessionService } from "./session_service.ts";
import type { Setup } from "./setup_service.ts";
import type { SignIn } from "./sign_in_service.ts";
import type { SshKeys } from "./ssh_keys.ts";
import type { TokenStore } from "./token_store.ts";
import type { UserAccess } from "./user_access.ts";
import type { SignInLinks } from "./sign_in_links.ts";

/** A place somebody is signed in at. */
export interface Session {
  readonly session_id: string;
  readonly ip: string;
  readonly user_agent: string;
  /** RFC 3339. */
  readonly expires_at: string;
  /** The one this request came with. */
  readonly current: boolean;
}

/** Where a request comes from. */
export interface Caller {
  /** Address of the client, without port. */
  readonly ip: string;
  readonly userAgent: string;
  /** What an earlier sign-in gave this browser, as it says itself. */
  readonly browser?: string;
}

/** How a sign-in ended. */
export type SignInOutcome =
  | {
    readonly kind: "signed_in";
    readonly userId: string;
    /** Value of the session cookie, or of `Authorization: Bearer`. */
    readonly sessionToken: string;
    /** Seconds until the session ends unless used. */
    readonly maxAgeSeconds: number;
    /** For the browser to keep and to send with its next sign-ins, as {@link Caller.browser}; undefined where nothing can be written. */
    readonly browser: string | undefined;
    /** Set once, when this sign-in enrolled the user for one-time codes: to be shown and stored by an authenticator. */
    readonly totpSecret: string | undefined;
    /** `otpauth://` address of the same secret, for a QR code. */
    readonly totpUri: string | undefined;
    /** Those of the same secret; none where it is not new. */
    readonly recoveryCodes: readonly string[];
    /** Set where a recovery code was used: how many there are still. */
    readonly codesLeft: number | undefined;
  }
  /** Wrong email, password or code, no such user, deactivated or in conflict: deliberately one answer. */
  | { readonly kind: "rejected" }
  /** Password sign-in is disabled on this server. */
  | { readonly kind: "sso_required" }
  | { readonly kind: "rate_limited"; readonly retryAfterSeconds: number }
  | { readonly kind: "unavailable"; readonly reason: string };

/** What somebody signs in with. */
export interface SignInInput {
  readonly email: string;
  readonly password: string;
  readonly totpCode?: string;
  /** Random, of the form that sends this: when it is sent twice, both get the outcome of the first. */
  readonly request?: string;
}

/** How first-run setup ended. */
export type SetupOutcome =
  | { readonly kind: "set_up"; readonly userId: string }
  | { readonly kind: "already_set_up" }
  | { readonly kind: "wrong_token" }
  /** Still looking for a populated peer. */
  | { readonly kind: "joining" }
  | { readonly kind: "rate_limited"; readonly retryAfterSeconds: number }
  | { readonly kind: "invalid"; readonly fields: FieldErrors }
  | { readonly kind: "unavailable"; readonly reason: string }
  | { readonly kind: "storage_failed"; readonly reason: string };

/** Everything about who may come in. */
export interface Accounts {
  readonly sessions: ReturnType<typeof createSessionService>;
  readonly signIn: SignIn;
  readonly signInLinks: SignInLinks;
  /** Issuer of the OpenID Connect provider; undefined without single sign-on. */
  readonly oidcIssuer: string | undefined;
  readonly setup: Setup;
  readonly audit: AuditService;
  /** What lets users in, for those who manage them. */
  readonly access: UserAccess;
  readonly tokens: TokenStore;
  readonly sshKeys: SshKeys;
  /** Users by the ids of their roles and groups. */
  readonly members: OwnedIds;
  /** Seals what is stored in secret. */
  readonly sealer: Sealer;
  /** Stops timers, removes an unused setup token, and writes what the audit log still holds. */
  close(): Promise<void>;
}
