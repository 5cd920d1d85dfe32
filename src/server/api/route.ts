/** How a route is declared: its access rule, its OpenAPI description and its handler, in one place. */
import type { Context, Hono, MiddlewareHandler } from "hono";
import type { ContentfulStatusCode } from "hono/utils/http-status";
import type { z } from "zod";
import type { SignedIn } from "./deps.ts";
import { respond } from "./response/respond.ts";

/** A method and a path pattern, such as `GET /api/spaces/:id`. */
type RouteName = `${"GET" | "POST" | "PUT" | "DELETE"} /${string}`;

/** A value that is only serialized, so that its arrays and fields may be read-only. */
export type Immutable<T> = unknown extends T ? T : { readonly [Key in keyof T]: Immutable<T[Key]> };

/** Who may call a route, and what the OpenAPI document says about it. */
export interface RouteDescription<Body = unknown> {
  /** Middleware from `createAuthMiddleware()`. */
  readonly access: MiddlewareHandler<SignedIn>;
  readonly summary: string;
  /** Names of the query parameters. */
  readonly query?: readonly string[];
  /** Schema of the request body. The handler, or the service that it calls, validates the body. */
  readonly body?: z.ZodType;
  /** Schema of the JSON response, if there is one. */
  readonly response?: z.ZodType<Body>;
  /** Media type of a response that is not JSON. */
  readonly media?: string;
  /** Success statuses, the usual one first. Defaults to 200. */
  readonly statuses?: readonly number[];
}

/** A declared route. Its type carries its name and response, from which the CLI's types are derived. */
export interface Route<Name extends RouteName = RouteName, Body = unknown> extends RouteDescription<Body> {
  readonly name: Name;
  handle(c: Context<SignedIn>): unknown;
}

type Handler<Name, Body> = (
  c: Context<SignedIn, Name extends `${string} ${infer Path}` ? Path : never>,
) => Response | Immutable<Body> | Promise<Response | Immutable<Body>>;

/**
 * Declares a route. The handler returns the body, which the compiler checks against `response` and which is sent as
 * JSON or MessagePack, or else a complete `Response`. It reports errors by throwing an `ApiError`.
 *
 * @example
 * route("GET /api/spaces/:id/share", {
 *   access: auth.permit(Permission.UseSpaces),
 *   summary: "List the users and groups that a space is shared with",
 *   response: z.object({ shares: z.array(Share) }),
 * }, (c) => ({ shares: sharing.list(spaceIn(c, deps)) }));
 */
export function route<Name extends RouteName, Body = never>(
  name: Name,
  description: RouteDescription<Body>,
  handle: NoInfer<Handler<Name, Body>>,
): Route<Name, Body> {
  return { ...description, name, handle };
}

/** Serves routes. Where two patterns match a path, the earlier route wins. */
export function mountRoutes(app: Hono, routes: readonly Route[]): void {
  for (const { name, access, handle, statuses: [status] = [200] } of routes) {
    const [method, path] = name.split(" ");
    app.on(method, path, access, async (c) => {
      const result = await handle(c);
      return result instanceof Response ? result : respond(c, result, status as ContentfulStatusCode);
    });
  }
}
