import type { Context, Hono, MiddlewareHandler } from "hono";
import {
  missingScopeMessage,
  permissionName,
  type PermissionNumber,
  type Principal,
  STALE_ACCESS_MESSAGE,
  withinScopes,
} from "../accounts/mod.ts";
import { assert } from "../base/mod.ts";
import { ApiError } from "./api_error.ts";
import { callerOf, isCrossSite, sessionCookie, sessionHeader } from "../web/mod.ts";
import type { ApiParts, SignedIn } from "./parts.ts";

/** Who may use a route. Each route declares one, as its first handler. */
export type Access =
  | { readonly kind: "open" }
  /** `forEveryToken`: also for a token whose scopes do not reach it. */
  | { readonly kind: "signed_in"; readonly forEveryToken: boolean }
  /**
   * `secret`: the answer cannot go without what is secret, so that no token with the scope `read` gets it. `or`: others that are enough;
   * they may be the original's, and do nothing else here.
   */
  | {
    readonly kind: "permission";
    readonly permission: PermissionNumber;
    readonly secret: boolean;
    readonly or: readonly PermissionNumber[];
  }
  /** The user named by the path's `id`, and whoever has the permission. */
  | { readonly kind: "self_or_permission"; readonly permission: PermissionNumber };

const declared = new WeakMap<object, Access>();

/** What a handler declares, if it is of the gate. */
export function accessOf(handler: object): Access | undefined {
  return declared.get(handler);
}

/**
 * Every route's door.
 *
 * @throws {AssertionError} if a route has no declared access: then the server does not start
 */
export function assertAccessDeclared(app: Pick<Hono, "routes">): void {
  const open = new Map<string, boolean>();
  for (const { method, path, handler } of app.routes) {
    if (method === "ALL") continue; // Middleware, and the answer to unknown paths.
    const route = `${method} ${path}`;
    open.set(route, (open.get(route) ?? false) || declared.has(handler));
  }
  for (const [route, hasAccess] of open) assert(hasAccess, `Cannot serve ${route}: the route declares no access`);
}

/** Makes the handlers that let through, or answer 401, 403 or 503. `used`: tokens that are narrowed to its scope reach these routes, too. */
export function createGate(parts: ApiParts, used?: PermissionNumber) {
  const gate = (access: Access, decide: (c: Context<SignedIn>, principal: Principal) => void) => {
    const admit = (c: Context<SignedIn>) => {
      const caller = authenticate(c, parts);
      const request = {
        permission: used,
        reading: ["GET", "HEAD"].includes(c.req.method) && !(access.kind === "permission" && access.secret),
        forEveryToken: access.kind === "signed_in" && access.forEveryToken,
      };
      const principal = withinScopes(caller, request);
      if (principal === undefined) throw new ApiError(403, missingScopeMessage(caller, request));
      decide(c, principal);
      c.set("principal", principal);
    };
    const handler: MiddlewareHandler<SignedIn> = async (c, next) => {
      admit(c);
      c.set("admitAgain", () => admit(c));
      await next();
    };
    declared.set(handler, access);
    return handler;
  };
  const demand = (principal: Principal, permission: PermissionNumber) => {
    if (!principal.can(permission)) {
      throw new ApiError(403, `This action requires the ${permissionName(permission)} permission`);
    }
  };
  /** For everybody. */
  const open: MiddlewareHandler = (_c, next) => next();
  declared.set(open, { kind: "open" });
  return {
    open,
    /** For everybody who is signed in. */
    signedIn: ({ forEveryToken = false } = {}) => gate({ kind: "signed_in", forEveryToken }, () => {}),
    /** For those who have the permission now. */
    permit: (
      permission: PermissionNumber,
      { secret = false, or = [] }: { secret?: boolean; or?: readonly PermissionNumber[] } = {},
    ) =>
      gate({ kind: "permission", permission, secret, or }, (_c, principal) => {
        if (!or.some((other) => principal.can(other))) demand(principal, permission);
      }),
    /** For the user that the path names, by id or name, and for those who have the permission now. */
    selfOrPermit: (permission: PermissionNumber) =>
      gate({ kind: "self_or_permission", permission }, (c, principal) => {
        const user = parts.resources.users.get(principal, c.req.param("id") ?? "");
        if (user?.id !== principal.userId) demand(principal, permission);
      }),
  };
}

/** What {@link createGate} makes. */
export type Gate = ReturnType<typeof createGate>;

/**
 * What a request is proved with: a bearer value, a session in its header, or else the cookie. Other kinds of `Authorization` are for a proxy in
 * front of us, and browsers send them along.
 */
export function credentialsOf(c: Context) {
  const [, value] = /^Bearer\b *(.*)$/i.exec(c.req.header("Authorization") ?? "") ?? [];
  const bearer = value ?? sessionHeader(c);
  return { bearer, sessionToken: bearer === undefined ? sessionCookie(c) : undefined, ...callerOf(c) };
}

function authenticate(c: Context, parts: ApiParts): Principal {
  const credentials = credentialsOf(c);
  const principal = parts.accounts.signIn.authenticate(credentials);
  if (!principal && parts.accounts.signIn.isUnverifiable(credentials)) throw staleAccessError();
  if (!principal) throw strangerError(parts);
  if (credentials.sessionToken !== undefined && isCrossSite(c.req.raw, parts.url)) {
    throw new ApiError(403, "Cross-site request rejected");
  }
  return principal;
}

/** Creates the 503 response to a request whose authorization depends on a stale record. */
export function staleAccessError(): ApiError {
  return new ApiError(503, STALE_ACCESS_MESSAGE, { retryAfterSeconds: 5 });
}

/** A server without data knows nobody: its clients are told to come back, not that they are signed out. */
function strangerError({ node }: ApiParts): ApiError {
  const { readiness } = node.status();
  if (readiness.kind === "ready") {
    return new ApiError(401, "Authentication required: send a session cookie or a bearer token");
  }
  const why = readiness.kind === "joining" ? "is still joining its cluster" : "has not been set up yet";
  return new ApiError(503, `This server ${why}`, { retryAfterSeconds: 2 });
}
