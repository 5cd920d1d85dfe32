import type { Clock, Entropy, Logger } from "../../../base/mod.ts";
import type { Node } from "../../../cluster/node/mod.ts";
import { normaliseName, readFields, type RecordView } from "../../../cluster/records/mod.ts";
import { addressKey, AttemptLimiter } from "./attempt_limiter.ts";
import type { AuditService } from "../audit/audit_log.ts";
import { ClusterSecret } from "../secrets/cluster_secret.ts";
import type { Caller, SignInInput, SignInOutcome } from "../contract.ts";
import type { FailedAttempts } from "../credentials/failed_attempts.ts";
import { totpUri } from "../credentials/one_time_code.ts";
import { KnownBrowsers } from "./known_browsers.ts";
import { BUSY, type Passwords } from "../credentials/password.ts";
import { recoveryCodes } from "../credentials/recovery_codes.ts";
import { isActive } from "../access/permission_set.ts";
import { STALE_ACCESS_MESSAGE } from "../access/stale_access.ts";
import type { Sealer } from "../secrets/sealer.ts";
import { rejectOnSecretError } from "../secrets/secret_error.ts";
import type { Authenticator } from "./authenticator.ts";
import { SecondFactor, type Verified } from "./second_factor.ts";
import type { SignInAge } from "./sign_in_age.ts";
import { SignInDeduplicator } from "./sign_in_deduplicator.ts";
import { SESSION_MS, type SignInSessionStore } from "./session_store.ts";
import { isBcryptHash, passwordHashOf } from "../credentials/imported_password.ts";

/** How long sign-in waits for replication, so a load balancer can route the next request to any server. */
const SIGN_IN_WAIT_MS = 250;

/** Rate limit for failures per account: at most 2,880 guesses a day. */
const ACCOUNT_LIMITS = { burst: 10, refillMs: 30_000 };
/** Rate limit for failures per address. Higher, because an office may share one address. */
export const ADDRESS_LIMITS = { burst: 30, refillMs: 10_000 };
/** Rate limit for new sessions per user, because each is a replicated record. */
const NEW_SESSION_LIMITS = { burst: 500, refillMs: 180_000 };

/** Dependencies of {@link SignIn}. */
export interface SignInDeps {
  readonly node: Node;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  readonly audit: AuditService;
  readonly failedAttempts: FailedAttempts;
  readonly hasher: Passwords;
  readonly sealer: Sealer;
  readonly sessions: SignInSessionStore;
  readonly authenticator: Authenticator;
  /** Undefined if per-address rate limiting is disabled. */
  readonly addresses: AttemptLimiter | undefined;
  readonly totp: { readonly enabled: boolean; readonly window: number; readonly issuer: string };
  readonly ssoOnly?: boolean;
  readonly signInAge: SignInAge;
}

/** Signs users in: limits attempts, verifies their credentials and opens sessions. */
export class SignIn {
  /** Password sign-in is disabled on this server. */
  readonly ssoOnly: boolean;
  readonly #deps: SignInDeps;
  readonly #accountLimiter: AttemptLimiter;
  readonly #sessionLimiter: AttemptLimiter;
  readonly #browsers: KnownBrowsers;
  readonly #deduplicator: SignInDeduplicator;
  readonly #secondFactor: SecondFactor;

  constructor(deps: SignInDeps) {
    this.#deps = deps;
    this.ssoOnly = deps.ssoOnly ?? false;
    this.#accountLimiter = new AttemptLimiter(ACCOUNT_LIMITS, () => deps.clock.monotonicMs());
    this.#sessionLimiter = new AttemptLimiter(NEW_SESSION_LIMITS, () => deps.clock.monotonicMs());
    this.#deduplicator = new SignInDeduplicator(deps.clock);
    this.#secondFactor = new SecondFactor(deps);
    this.#browsers = new KnownBrowsers({ secret: new ClusterSecret(deps), entropy: deps.entropy });
  }

  /** Whether enrolled users need a one-time code on this server. */
  get usesTotp(): boolean {
    return this.#secondFactor.isRequired;
  }

  async signIn(input: SignInInput, caller: Caller): Promise<SignInOutcome> {
    if (this.ssoOnly) return { kind: "sso_required" };
    if (!input.request) return await this.#verify(input, caller);
    const outcome = await this.#deduplicator.once(input, () => this.#verify(input, caller));
    if (outcome.kind !== "signed_in") return outcome;
    const { sessionToken } = outcome;
    // The form may be resubmitted from browser history after sign-out.
    return this.#deps.authenticator.authenticate({ sessionToken, ...caller })
      ? outcome
      : await this.#verify(input, caller);
  }

  /**
   * Opens a session for a user whom the caller has authenticated by `method`, which the audit log records. It counts as
   * a single sign-on, so that the operator's recovery link also works while the provider is down.
   */
  async signInVerified(userId: string, caller: Caller, method: string): Promise<SignInOutcome> {
    const user = this.#deps.node.get("user", userId);
    if (!user || !isActive(user)) return { kind: "rejected" };
    const retryAfterSeconds = this.#sessionLimiter.take(user.id);
    if (retryAfterSeconds > 0) return { kind: "rate_limited", retryAfterSeconds };
    this.#deps.log.info("Signed in", { userId, ip: caller.ip, method });
    const fields = { sso_login_at: this.#deps.clock.wallMs() };
    return await this.#openSession(user, caller, { fields, method });
  }

  async #verify({ email, password, totpCode = "" }: SignInInput, caller: Caller): Promise<SignInOutcome> {
    const { node, hasher, log, failedAttempts } = this.#deps;
    if (node.status().readiness.kind !== "ready") {
      return {
        kind: "unavailable",
        code: node.status().readiness.kind === "joining" ? "server_joining" : "setup_required",
        reason: "This server is not ready: it is joining its cluster or waiting for initial setup",
      };
    }
    const account = normaliseName("user", "email", email).slice(0, 320);
    const candidate = node.findByName("user", "email", account); // In a name conflict, this finds only the winner.
    const knownClient = candidate && this.#knownClient(candidate.id, caller);
    const attempt = this.#takeAttempt({ account, knownClient, address: addressKey(caller.ip) });
    if (attempt.retryAfterSeconds > 0) {
      failedAttempts.add("rate_limited");
      return { kind: "rate_limited", retryAfterSeconds: attempt.retryAfterSeconds };
    }

    const stored = candidate && passwordHashOf(candidate);
    const isCorrect = await hasher.verify(password, stored, { isUnknownClient: knownClient === undefined });
    if (isCorrect === "busy") {
      attempt.refund();
      return BUSY;
    }
    const user = candidate && node.get("user", candidate.id); // Re-read: the user may have changed during hashing.
    const userId = user?.id;
    if (!candidate || !isCorrect) failedAttempts.add("password");
    if (!candidate) return this.#reject(caller, { reason: "no user has this email" });
    if (!isCorrect || !user || user.fields.password_hash !== candidate.fields.password_hash) {
      return this.#reject(caller, { userId, reason: "wrong password" });
    }
    if (!isActive(user)) return this.#reject(caller, { userId, reason: "the user is not active" });
    const expired = this.#deps.signInAge.rejection(user.id);
    if (expired !== undefined) {
      this.#reject(caller, { userId, reason: "the user's single sign-on has expired" });
      return { kind: "sso_required", reason: expired };
    }
    const retryAfterSeconds = this.#sessionLimiter.take(user.id);
    if (retryAfterSeconds > 0) {
      attempt.refund();
      return { kind: "rate_limited", retryAfterSeconds };
    }
    const code = await rejectOnSecretError(() => this.#secondFactor.check(user, totpCode));
    if (code.kind !== "accepted") this.#sessionLimiter.refund(user.id);
    if (code.kind === "unavailable") {
      this.#reject(caller, { userId, reason: "this server's server.encrypt does not fit the TOTP secret" });
      return code;
    }
    if (code.kind === "rejected") {
      failedAttempts.add("one_time_code");
      return this.#reject(caller, { userId, reason: "wrong one-time code" });
    }
    attempt.refund();
    log.info("Signed in", { userId: user.id, ip: caller.ip });
    const rehashed = isBcryptHash(passwordHashOf(user)) ? await hasher.hash(password) : undefined;
    if (rehashed === undefined || rehashed === "busy") return await this.#openSession(user, caller, code);
    return await this.#openSession(user, caller, {
      ...code,
      fields: { ...code.fields, imported_password_hash: rehashed },
    });
  }

  /** Logs the cause and returns a generic rejection. Omits the submitted email, which may be a mistyped password. */
  #reject({ ip, userAgent }: Caller, failure: { readonly userId?: string; readonly reason: string }): SignInOutcome {
    const { node, audit } = this.#deps;
    const user = failure.userId === undefined ? undefined : node.get("user", failure.userId);
    audit.record({
      actor: user ? readFields(user, { username: "" }).username : "",
      actorType: "User",
      event: "Login Failed",
      details: failure.reason,
      properties: { ip, user_agent: userAgent },
    });
    this.#deps.log.info("Sign-in was rejected", { ip, ...failure });
    return { kind: "rejected" };
  }

  /** Identifies a known client by its device cookie or the address of an existing session. */
  #knownClient(userId: string, { browser, ip }: Caller): string | undefined {
    const id = this.#browsers.idIn(userId, browser ?? "");
    if (id !== undefined) return `browser ${id}`;
    const address = addressKey(ip);
    const hasSession = this.#deps.sessions.of(userId).some((session) => addressKey(session.ip) === address);
    return hasSession ? `address ${address}` : undefined;
  }

  /** Takes rate limit tokens before verification. A known client has its own bucket, which attackers cannot exhaust. */
  #takeAttempt(
    { account, knownClient, address }: { account: string; knownClient: string | undefined; address: string },
  ) {
    const limited: Array<[AttemptLimiter | undefined, string]> = knownClient === undefined
      ? [[this.#deps.addresses, address], [this.#accountLimiter, account]]
      : [[this.#accountLimiter, `${account} ${knownClient}`]];
    let retryAfterSeconds = 0;
    for (const [limiter, key] of limited) retryAfterSeconds ||= limiter?.take(key) ?? 0;
    return { retryAfterSeconds, refund: () => limited.forEach(([limiter, key]) => limiter?.refund(key)) };
  }

  async #openSession(user: RecordView, caller: Caller, verified: Verified): Promise<SignInOutcome> {
    const { node, clock, sessions, totp, audit } = this.#deps;
    if (node.isStale("user", user.id)) {
      return { kind: "unavailable", code: "stale_access", reason: STALE_ACCESS_MESSAGE };
    }
    const prepared = sessions.prepare(user, caller);
    const outcome = await node.write([...prepared.writes, {
      op: "update",
      kind: "user",
      id: user.id,
      fields: { last_login_at: clock.wallMs(), ...verified.fields },
    }], { copies: "all", waitMs: SIGN_IN_WAIT_MS });
    if (outcome.kind === "not_found") return { kind: "rejected" }; // The user was deleted concurrently.
    if (outcome.kind !== "committed") {
      // A secret that could not be stored would lock the user out at the next sign-in.
      if (verified.enrolledSecret !== undefined) {
        return { kind: "unavailable", reason: "Cannot store the TOTP secret; try again" };
      }
      sessions.keepLocal(prepared);
    } else await sessions.trim(user.id);
    const { username: actor } = readFields(user, { username: "" });
    const properties = { ip: caller.ip, user_agent: caller.userAgent };
    const details = `${actor} signed in${verified.method === undefined ? "" : ` with ${verified.method}`}`;
    audit.record({ actor, actorType: "User", event: "Login Success", details, properties });
    const label = String(user.fields.email ?? "");
    return {
      kind: "signed_in",
      userId: user.id,
      sessionToken: prepared.token,
      maxAgeSeconds: SESSION_MS / 1000,
      browser: await this.#browsers.remember(user.id, caller.browser ?? ""),
      codesLeft: verified.codesLeft,
      totpSecret: verified.enrolledSecret,
      totpUri: verified.enrolledSecret && totpUri({ secret: verified.enrolledSecret, issuer: totp.issuer, label }),
      recoveryCodes: verified.enrolledSecret === undefined
        ? []
        : [...recoveryCodes(verified.enrolledSecret, user).values()],
    };
  }
}
