import type { Context } from "hono";
import type { Principal } from "../../model/accounts/mod.ts";
import { callerOf, sessionCookie } from "../http/mod.ts";
import type { Site } from "./site.ts";

/** Authenticates the request's session cookie. The result is never cached. */
export function principalOf(c: Context, site: Site): Principal | undefined {
  const sessionToken = sessionCookie(c);
  return sessionToken && site.accounts.authenticator.authenticate({ sessionToken, ...callerOf(c) }) || undefined;
}
