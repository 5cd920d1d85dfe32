import { ACCESS_ENDED, type SessionOwner } from "../agent/mod.ts";
import {
  type Accounts,
  auditEventOf,
  isActive,
  OPERATOR,
  Permission,
  type Principal,
  principalOf,
  withinScopes,
} from "../../model/accounts/mod.ts";
import { BoundedMap, type CancelTimer, type Clock } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import {
  type Access,
  authorize,
  conflictOf,
  type ConnectAction,
  findSpace,
  type Space,
} from "../../model/spaces/mod.ts";
import { ConnectError, type ConnectOptions, type ConnectRequest, spaceMoved } from "./connection.ts";

/** Interval at which open connections are authorized again. Polling also catches credentials that expire. */
const RECHECK_INTERVAL_MS = 1_000;
/** Pages and clients repeat some actions every few seconds, so those are audited once per period. */
const AUDIT_PERIOD_MS = 10 * 60_000;
const ALWAYS_AUDITED: readonly ConnectAction[] = ["terminal", "ssh", "exec", "files", "export"];
const SHELL_ACTIONS: readonly ConnectAction[] = ["terminal", "ssh", "editor", "exec"];
/** Exceeding this bound only causes repeated audit entries. */
const RECENT_AUDITS_MAX = 10_000;

/** Dependencies of {@link AccessGuard}. */
export interface AccessGuardDeps {
  readonly node: Node;
  readonly accounts: Pick<Accounts, "authenticator" | "signInAge" | "sshKeys" | "audit">;
  readonly clock: Clock;
}

interface Watch {
  readonly request: ConnectRequest;
  /** The space's host when the connection was opened. */
  readonly hostId: string | undefined;
  readonly onRevoked: (error: ConnectError) => void;
}

/**
 * Authorizes and audits connections, and revokes them when their sign-in session, token, key, user, permission or
 * share ends. It also rejects and revokes the connections that conflict with an operation, such as a terminal during a
 * restore.
 */
export class AccessGuard {
  readonly #deps: AccessGuardDeps;
  readonly #watches = new Set<Watch>();
  readonly #auditedAtMs = new BoundedMap<string, number>(RECENT_AUDITS_MAX);
  #cancelRecheck: CancelTimer | undefined;

  constructor(deps: AccessGuardDeps) {
    this.#deps = deps;
  }

  /**
   * Authorizes a request against the current records, and returns its space.
   *
   * @throws {ConnectError} `not_found`, `forbidden` or `unavailable`; `rejected` for a conflict
   */
  check(request: ConnectRequest): Space {
    const space = findSpace(this.#deps.node, request.spaceId);
    if (space === undefined) throw notFound();
    this.#requireRecentSignIn(request.caller?.userId);
    this.#require(this.#principalOf(request), space, request.action);
    this.rejectConflict(space, accessOf(request));
    return space;
  }

  /**
   * Authorizes a new connection, and audits it unless the caller owns the space.
   *
   * @throws {ConnectError} `not_found`, `forbidden` or `unavailable`; `rejected` for a conflict
   */
  admit(
    principal: Principal | undefined,
    space: Space,
    action: ConnectAction,
    { isResume, isWrite }: ConnectOptions = {},
  ): void {
    this.#requireRecentSignIn(principal?.userId);
    this.#require(principal, space, action);
    this.rejectConflict(space, accessOf({ action, isWrite }));
    if (principal?.userId === space.user_id) return;
    const name = typeof action === "string" ? action : `web port ${action.webPort}`;
    const isFrequent = isResume || !ALWAYS_AUDITED.includes(action);
    if (isFrequent && this.#isRepeated(`${principal?.userId} ${space.space_id} ${name}`)) return;
    const event = {
      event: "Space Access",
      details: `Accessed space ${space.name} (${name})`,
      properties: { id: space.space_id, action: name, owner_id: space.user_id },
    };
    this.#deps.accounts.audit.record(
      principal ? auditEventOf(principal, event) : { ...event, actor: "", actorType: "User" },
    );
  }

  /** @throws {ConnectError} `rejected` if an access conflicts with an operation in progress */
  rejectConflict(space: Space, access: Access | undefined): void {
    const conflict = access && conflictOf(this.#deps.node, space, access);
    if (conflict) throw new ConnectError("rejected", conflict.reason, { apiCode: conflict.code });
  }

  /**
   * Calls `onRevoked` once if a request stops being authorized, or if its space changes host, so that the client
   * reconnects to the new one. Returns a function that ends the watch.
   */
  watch(request: ConnectRequest, onRevoked: Watch["onRevoked"]): () => void {
    const watch = { request, onRevoked, hostId: findSpace(this.#deps.node, request.spaceId)?.node_id };
    this.#watches.add(watch);
    this.#schedule();
    return () => {
      this.#watches.delete(watch);
      this.#schedule();
    };
  }

  /** Checks whether a user is denied an action whichever credential they use. Stale records prove nothing. */
  hasLostAccess(spaceId: string, { userId, action }: SessionOwner): boolean {
    const { node } = this.#deps, space = findSpace(node, spaceId), user = node.get("user", userId);
    if (!space || !user || !isActive(user)) return true;
    const { kind } = authorize(node, principalOf(node, user, { kind: "session", id: "" }), space, action);
    return kind === "forbidden" || kind === "not_found";
  }

  /** Revokes all connections, because the server is shutting down. */
  close(): void {
    for (const watch of this.#watches) {
      this.#revoke(
        watch,
        new ConnectError("unavailable", "The server is shutting down", { apiCode: "server_stopping" }),
      );
    }
    this.#schedule();
  }

  #require(principal: Principal | undefined, space: Space, action: ConnectAction): void {
    const authorization = authorize(this.#deps.node, principal, space, action);
    if (authorization.kind === "not_found") throw notFound();
    if (authorization.kind !== "allowed") {
      throw new ConnectError(authorization.kind, authorization.reason, { apiCode: authorization.code });
    }
  }

  #requireRecentSignIn(userId: string | undefined): void {
    const expired = this.#expiryOf(userId);
    if (expired !== undefined) throw new ConnectError("forbidden", expired, { apiCode: "sso_expired" });
  }

  #expiryOf(userId: string | undefined): string | undefined {
    return userId ? this.#deps.accounts.signInAge.rejection(userId) : undefined;
  }

  #principalOf({ caller, sshKey }: ConnectRequest): Principal | undefined {
    if (caller === undefined) return undefined;
    const { authenticator, sshKeys } = this.#deps.accounts;
    const { userId, credential } = caller;
    if (credential.kind === "operator") return OPERATOR;
    if (sshKey !== undefined && sshKeys.authenticate(userId, sshKey) === undefined) return undefined;
    const principal = credential.kind === "ssh_key"
      ? sshKeys.authenticate(userId, credential.id)
      : authenticator.resume(credential);
    if (principal?.userId !== userId) return undefined;
    return withinScopes(principal, { permission: Permission.UseSpaces, reading: true, forEveryToken: false });
  }

  #isRepeated(key: string): boolean {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - (this.#auditedAtMs.get(key) ?? -Infinity) < AUDIT_PERIOD_MS) return true;
    this.#auditedAtMs.set(key, nowMs);
    return false;
  }

  /** Keeps the timer running exactly while there are watches. */
  #schedule(): void {
    if (this.#watches.size > 0) {
      this.#cancelRecheck ??= this.#deps.clock.after(RECHECK_INTERVAL_MS, () => this.#recheck());
    } else {
      this.#cancelRecheck?.();
      this.#cancelRecheck = undefined;
    }
  }

  #recheck(): void {
    this.#cancelRecheck = undefined;
    for (const watch of this.#watches) {
      try {
        const space = this.check(watch.request);
        if (space.node_id !== watch.hostId) this.#revoke(watch, spaceMoved(space));
      } catch (cause) {
        const reason = this.#expiryOf(watch.request.caller?.userId) ?? ACCESS_ENDED;
        if (cause instanceof ConnectError && ["unavailable", "rejected"].includes(cause.code)) {
          this.#revoke(watch, cause);
        } else this.#revoke(watch, new ConnectError("forbidden", reason, { cause }));
      }
    }
    this.#schedule();
  }

  #revoke(watch: Watch, error: ConnectError): void {
    this.#watches.delete(watch);
    watch.onRevoked(error);
  }
}

/** Returns a connection's column in the conflict table. Nothing conflicts with those that only read. */
function accessOf({ action, isWrite }: Pick<ConnectRequest, "action" | "isWrite">): Access | undefined {
  return SHELL_ACTIONS.includes(action) ? "shell" : isWrite ? "write_files" : undefined;
}

function notFound(): ConnectError {
  return new ConnectError("not_found", "The space does not exist, or you have no access to it");
}
