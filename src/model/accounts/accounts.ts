import type { Clock, Entropy, Logger } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { AttemptLimiter } from "./sign_in/attempt_limiter.ts";
import { Authenticator } from "./sign_in/authenticator.ts";
import { AuditLog, type AuditService } from "./audit/audit_log.ts";
import { type AuditStore, memoryAuditStore } from "./audit/audit_store.ts";
import { OwnerIndex } from "./owner_index.ts";
import { FailedAttempts } from "./credentials/failed_attempts.ts";
import { CurrentPasswordCheck } from "./credentials/current_password.ts";
import { PasswordHasher, type Passwords } from "./credentials/password.ts";
import { ClusterSealer } from "./secrets/cluster_sealer.ts";
import { Resealer } from "./secrets/resealer.ts";
import { type EncryptionSettings, Keyring } from "./secrets/sealer.ts";
import { createSignInSessionService } from "./sign_in/session_service.ts";
import { SignInSessionStore } from "./sign_in/session_store.ts";
import { Setup } from "./sign_in/setup_service.ts";
import { setupTokenFile } from "./sign_in/setup_token_file.ts";
import { ADDRESS_LIMITS, SignIn } from "./sign_in/sign_in_service.ts";
import { SshKeys } from "./credentials/ssh_keys.ts";
import { TokenStore } from "./credentials/token_store.ts";
import { UserAccess } from "./access/user_access.ts";
import { SignInAge } from "./sign_in/sign_in_age.ts";
import { PasswordLinks } from "./sign_in/password_links.ts";
import { SignInLinks } from "./sign_in/sign_in_links.ts";

/** Authentication and account services. */
export interface Accounts {
  readonly sessions: ReturnType<typeof createSignInSessionService>;
  readonly signIn: SignIn;
  readonly authenticator: Authenticator;
  readonly signInAge: SignInAge;
  readonly signInLinks: SignInLinks;
  readonly passwordLinks: PasswordLinks;
  /** Issuer of the OpenID Connect provider; undefined without single sign-on. */
  readonly oidcIssuer: string | undefined;
  readonly setup: Setup;
  readonly audit: AuditService;
  /** Returns the number of audit entries that were lost since the start, because the disk did not accept them. */
  droppedAuditEntries(): number;
  readonly failedAttempts: FailedAttempts;
  /** Credential management. */
  readonly access: UserAccess;
  readonly tokens: TokenStore;
  readonly sshKeys: SshKeys;
  /** Index of users by role ID and group ID. */
  readonly members: OwnerIndex;
  /** Encrypts stored secrets. */
  readonly sealer: ClusterSealer;
  readonly resealer: Resealer;
  /** Stops timers, removes an unused setup token and flushes the audit log. */
  close(): Promise<void>;
}

/** Configuration of the accounts module. */
export interface AccountsConfig extends EncryptionSettings {
  /** Directory for the `setup-token` file. */
  readonly dataDir: string;
  /** Public URL, used in the setup link. */
  readonly url: string;
  /** The server belongs to a cluster, but is stopped and only opened for an admin command. */
  readonly isOffline?: boolean;
  /** Default IANA time zone for new users. */
  readonly timezone: string;
  /** Whether sign-in attempts are rate-limited per client address. */
  readonly ipRateLimiting: boolean;
  readonly totp: { readonly enabled: boolean; readonly window: number; readonly issuer: string };
  /** Single sign-on is off if this is absent or its issuer is empty. */
  readonly oidc?: { readonly issuer: string; readonly ssoOnly: boolean; readonly maxSignInAgeMs?: number };
}

/** Dependencies of {@link createAccounts}. */
export interface AccountsDeps {
  readonly node: Node;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
  readonly config: AccountsConfig;
  /** Audit log storage and retention. Defaults to an in-memory log. */
  readonly audit?: { readonly store: AuditStore; readonly zone: string; readonly retentionDays: number };
  /** Password hasher. Defaults to scrypt; tests inject a faster one. */
  readonly passwords?: Passwords;
}

const MEMORY_AUDIT = () => ({ store: memoryAuditStore(), zone: "", retentionDays: 90 });

/** Returns a clock that follows the cluster majority, so credentials expire at the same time on every server. */
function clusterClock(node: Node, own: Clock): Clock {
  return {
    wallMs: () => node.agreedWallMs(),
    monotonicMs: () => own.monotonicMs(),
    after: (delayMs, run) => own.after(delayMs, run),
  };
}

/** Creates the account services and starts watching node status to manage the setup token. */
export function createAccounts(deps: AccountsDeps): Accounts {
  const { node, entropy, log, config, audit: kept, passwords } = deps;
  const clock = clusterClock(node, deps.clock);
  const { timezone, url } = config;
  const hasher = passwords ?? new PasswordHasher(entropy);
  const sealer = new ClusterSealer({ node, keyring: new Keyring(config, entropy), isOffline: config.isOffline });
  const store = new SignInSessionStore({ node, clock, entropy });
  const tokens = new TokenStore({ node, clock, entropy });
  const signInAge = new SignInAge({ node, log, url, maxAgeMs: config.oidc?.maxSignInAgeMs ?? 0 });
  const sshKeys = new SshKeys(node, signInAge);
  const members = new OwnerIndex(node, "user", ({ sets: { roles = [], groups = [] } }) => [...roles, ...groups]);
  const addresses = new AttemptLimiter(ADDRESS_LIMITS, () => clock.monotonicMs());
  const file = setupTokenFile(config.dataDir);
  const audit = new AuditLog({
    clock,
    entropy,
    log,
    isClockConfirmed: () => node.isClockConfirmed(),
    ...(kept ?? MEMORY_AUDIT()),
  });
  const failedAttempts = new FailedAttempts();
  const setup = new Setup({
    node,
    failedAttempts,
    clock,
    entropy,
    log,
    hasher,
    file,
    addresses,
    url,
    timezone,
    audit,
    sealer,
  });
  const ownPassword = new CurrentPasswordCheck({ hasher, clock, failedAttempts });
  const access = new UserAccess({ node, entropy, hasher, sealer, sessions: store, tokens, ownPassword, audit });
  const authenticator = new Authenticator({ node, sessions: store, tokens, signInAge });
  const signIn = new SignIn({
    node,
    clock,
    entropy,
    log,
    audit,
    hasher,
    sealer,
    sessions: store,
    authenticator,
    failedAttempts,
    addresses: config.ipRateLimiting ? addresses : undefined,
    totp: config.totp,
    ssoOnly: config.oidc?.ssoOnly,
    signInAge,
  });
  return {
    sessions: createSignInSessionService({ node, store, access, audit }),
    signIn,
    authenticator,
    signInAge,
    signInLinks: new SignInLinks({ clock, entropy, url }),
    passwordLinks: new PasswordLinks({
      node,
      clock,
      entropy,
      audit,
      access,
      sessions: store,
      url,
      ssoOnly: signIn.ssoOnly,
    }),
    oidcIssuer: config.oidc?.issuer || undefined,
    setup,
    audit,
    droppedAuditEntries: () => audit.droppedCount,
    failedAttempts,
    access,
    tokens,
    sshKeys,
    members,
    sealer,
    resealer: new Resealer(node, sealer),
    async close() {
      sealer.census.close();
      signInAge.close();
      store.close();
      tokens.close();
      members.close();
      sshKeys.close();
      await setup.close();
      await audit.close();
    },
  };
}
