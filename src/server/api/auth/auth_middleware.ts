import type { Context, MiddlewareHandler } from "hono";
import {
  missingScopeMessage,
  permissionName,
  type PermissionNumber,
  type Principal,
  STALE_ACCESS_MESSAGE,
  withinScopes,
} from "../../../model/accounts/mod.ts";
import { ApiError } from "../response/api_error.ts";
import { callerOf, isCrossSite, sessionCookie, sessionHeader } from "../../http/mod.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";

/** A route's access rule, declared by its first handler. */
export type Access =
  | { readonly kind: "open" }
  /** `forEveryToken` admits tokens regardless of their scopes, and `unscoped` admits no token that has scopes. */
  | { readonly kind: "signed_in"; readonly forEveryToken: boolean; readonly unscoped?: true }
  /**
   * `secret`: the response always contains secrets, so the `read` scope is not enough. `or`: alternative permissions,
   * which may be upstream-only.
   */
  | {
    readonly kind: "permission";
    readonly permission: PermissionNumber;
    readonly secret: boolean;
    readonly or: readonly PermissionNumber[];
  }
  /** The user in the `id` path parameter, or any user with the permission. */
  | { readonly kind: "self_or_permission"; readonly permission: PermissionNumber };

/** Carries the warning that the caller's single sign-on expires soon. */
const SIGN_IN_WARNING_HEADER = "Knot-Sign-In-Warning";

const declared = new WeakMap<object, Access>();

/** Returns the access rule of an auth middleware, or undefined for other handlers. */
export function accessOf(handler: object): Access | undefined {
  return declared.get(handler);
}

/** Allows unauthenticated requests. */
export const OPEN_ACCESS: MiddlewareHandler<SignedIn> = (_c, next) => next();
declared.set(OPEN_ACCESS, { kind: "open" });

/** Creates auth middleware that rejects requests with 401, 403 or 503. Scoped tokens need the scope of `used`. */
export function createAuthMiddleware(deps: ApiDeps, used?: PermissionNumber) {
  const auth = (access: Access, decide: (c: Context<SignedIn>, principal: Principal) => void) => {
    const admit = (c: Context<SignedIn>) => {
      const caller = authenticate(c, deps);
      const isUnscoped = access.kind === "signed_in" && access.unscoped;
      const isSecret = isUnscoped || (access.kind === "permission" && access.secret);
      const request = {
        permission: isUnscoped ? undefined : used,
        reading: ["GET", "HEAD"].includes(c.req.method) && !isSecret,
        forEveryToken: access.kind === "signed_in" && access.forEveryToken,
      };
      const principal = withinScopes(caller, request);
      if (principal === undefined) throw new ApiError(403, "scope_missing", missingScopeMessage(caller, request));
      decide(c, principal);
      c.set("principal", principal);
    };
    const handler: MiddlewareHandler<SignedIn> = async (c, next) => {
      admit(c);
      c.set("reauthorize", () => admit(c));
      const warning = deps.accounts.signInAge.warning(c.var.principal.userId);
      // The response to a WebSocket handshake cannot be changed.
      if (warning !== undefined && !c.req.header("Upgrade")) {
        c.header(SIGN_IN_WARNING_HEADER, warning.replace(/[^ -~]/g, "?"));
      }
      await next();
    };
    declared.set(handler, access);
    return handler;
  };
  const demand = (principal: Principal, permission: PermissionNumber) => {
    if (!principal.can(permission)) {
      throw new ApiError(403, "permission_denied", `This action requires the ${permissionName(permission)} permission`);
    }
  };
  return {
    open: OPEN_ACCESS,
    /** Requires authentication. */
    signedIn: ({ forEveryToken = false } = {}) => auth({ kind: "signed_in", forEveryToken }, () => {}),
    /** Requires a session or a token without scopes, for the caller's own credentials. */
    unscoped: () => auth({ kind: "signed_in", forEveryToken: false, unscoped: true }, () => {}),
    /** Requires a permission. */
    permit: (
      permission: PermissionNumber,
      { secret = false, or = [] }: { secret?: boolean; or?: readonly PermissionNumber[] } = {},
    ) =>
      auth({ kind: "permission", permission, secret, or }, (_c, principal) => {
        if (!or.some((other) => principal.can(other))) demand(principal, permission);
      }),
    /** Requires a permission unless the path names the caller. */
    selfOrPermit: (permission: PermissionNumber) =>
      auth({ kind: "self_or_permission", permission }, (c, principal) => {
        const user = deps.resources.users.get(principal, c.req.param("id") ?? "");
        if (user?.id !== principal.userId) demand(principal, permission);
      }),
  };
}

/** Factories for auth middleware. */
export type AuthMiddleware = ReturnType<typeof createAuthMiddleware>;

/**
 * Extracts the bearer token, session header or session cookie. Ignores other `Authorization` schemes, which are meant
 * for a reverse proxy.
 */
export function credentialsOf(c: Context) {
  const [, value] = /^Bearer\b *(.*)$/i.exec(c.req.header("Authorization") ?? "") ?? [];
  const bearer = value ?? sessionHeader(c);
  return { bearer, sessionToken: bearer === undefined ? sessionCookie(c) : undefined, ...callerOf(c) };
}

function authenticate(c: Context, deps: ApiDeps): Principal {
  const credentials = credentialsOf(c);
  const principal = deps.accounts.authenticator.authenticate(credentials);
  if (!principal && deps.accounts.authenticator.isUnverifiable(credentials)) throw staleAccessError();
  const suspension = principal ? undefined : deps.accounts.authenticator.suspension(credentials);
  if (suspension !== undefined) {
    throw new ApiError(401, "sso_expired", suspension, { fields: { single_sign_on: "has expired" } });
  }
  if (!principal) throw unauthenticatedError(deps);
  if (credentials.sessionToken !== undefined && isCrossSite(c.req.raw, deps.url)) {
    throw new ApiError(403, "cross_site_request", "Cross-site request rejected");
  }
  return principal;
}

/** Creates the 503 response to a request whose authorization depends on a stale record. */
export function staleAccessError(): ApiError {
  return new ApiError(503, "stale_access", STALE_ACCESS_MESSAGE, { retryAfterSeconds: 5 });
}

/** Returns 401, or 503 if the server has no data yet, so that clients retry instead of signing out. */
function unauthenticatedError({ node }: ApiDeps): ApiError {
  const { readiness } = node.status();
  if (readiness.kind === "ready") {
    return new ApiError(401, "unauthenticated", "Authentication required: send a session cookie or a bearer token");
  }
  return readiness.kind === "joining"
    ? new ApiError(503, "server_joining", "This server is still joining its cluster", { retryAfterSeconds: 2 })
    : new ApiError(503, "setup_required", "This server has not been set up yet", { retryAfterSeconds: 2 });
}
