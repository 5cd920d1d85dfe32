import type { Node } from "../../../cluster/node/mod.ts";
import { accessEpochOf, isActive, principalOf } from "../access/permission_set.ts";
import type { Principal } from "../access/principal.ts";
import { isPrincipalStale } from "../access/stale_access.ts";
import type { Caller } from "../contract.ts";
import { secretHash } from "../credentials/secret.ts";
import type { TokenStore } from "../credentials/token_store.ts";
import { isSessionValid, type SignInSessionStore } from "./session_store.ts";
import type { SignInAge } from "./sign_in_age.ts";

/** Dependencies of {@link Authenticator}. */
export interface AuthenticatorDeps {
  readonly node: Node;
  readonly sessions: SignInSessionStore;
  readonly tokens: TokenStore;
  readonly signInAge: SignInAge;
}

/** The secret that a request presents. */
interface Secrets {
  readonly bearer?: string;
  readonly sessionToken?: string;
}

/** Authenticates requests by their session or API token. */
export class Authenticator {
  readonly #deps: AuthenticatorDeps;

  constructor(deps: AuthenticatorDeps) {
    this.#deps = deps;
  }

  /**
   * Authenticates a session or API token. The credential must be unexpired, its user active, and a session bound to the
   * current password.
   */
  authenticate(secrets: Secrets & Caller): Principal | undefined {
    const principal = this.#unlessSuspended(this.#find(secrets));
    return principal && isPrincipalStale(this.#deps.node, principal) ? undefined : principal;
  }

  /** Returns the cause and the remedy if {@link authenticate} rejects the secret until its user's next single sign-on. */
  suspension(secrets: Secrets): string | undefined {
    const principal = this.#find(secrets);
    return principal && this.#deps.signInAge.rejection(principal.userId);
  }

  /** Checks whether {@link authenticate} rejects the secret because of a disk failure, which calls for 503 instead of 401. */
  isUnverifiable(secrets: Secrets): boolean {
    const { node } = this.#deps;
    if (!secrets.bearer && !secrets.sessionToken) return false;
    const principal = this.#find(secrets);
    return principal ? isPrincipalStale(node, principal) : node.isStale("session") || node.isStale("api_token");
  }

  #find({ bearer, sessionToken }: Secrets): Principal | undefined {
    const hash = secretHash(bearer ?? sessionToken ?? "");
    if (hash === undefined) return undefined;
    return (bearer === undefined ? undefined : this.#byToken(hash)) ?? this.#bySession(hash);
  }

  /**
   * Returns the current principal of a session or token by its record ID; undefined once it has ended. The caller must
   * pass it to `authorize()`, which rejects a stale principal.
   */
  resume({ kind, id }: Principal["credential"]): Principal | undefined {
    const { node, sessions } = this.#deps;
    if (kind === "session") return this.#unlessSuspended(this.#bySession(sessions.hashOf(id) ?? ""));
    if (kind !== "token") return undefined;
    return this.#unlessSuspended(this.#byToken(String(node.get("api_token", id)?.fields.token_hash)));
  }

  #unlessSuspended(principal: Principal | undefined): Principal | undefined {
    return principal && this.#deps.signInAge.rejection(principal.userId) === undefined ? principal : undefined;
  }

  #byToken(hash: string): Principal | undefined {
    const { node, tokens } = this.#deps;
    const token = tokens.findHashed(hash);
    const user = token && node.get("user", token.userId);
    if (!user || !isActive(user) || token.epoch !== accessEpochOf(user)) return undefined;
    tokens.renew(token);
    return principalOf(node, user, { kind: "token", id: token.id, scopes: token.scopes });
  }

  #bySession(hash: string): Principal | undefined {
    const { node, sessions } = this.#deps;
    const session = sessions.findHashed(hash);
    const user = session && node.get("user", session.userId);
    if (!user || !isActive(user) || !isSessionValid(session, user)) return undefined;
    sessions.renew(session);
    return principalOf(node, user, { kind: "session", id: session.id });
  }
}
