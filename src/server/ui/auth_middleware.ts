import type { MiddlewareHandler } from "hono";
import type { PermissionNumber } from "../../model/accounts/mod.ts";
import { sessionCookie, setSessionCookie } from "../http/mod.ts";
import { setFlash } from "./flash.ts";
import { staleAccessPage } from "./pages/failure.tsx";
import { forbiddenPage } from "./pages/forbidden.tsx";
import { signInAgainPage } from "./pages/sign_in.tsx";
import { sentForm } from "./sent_form.ts";
import { principalOf } from "./session.ts";
import type { SignedIn, Site } from "./site.ts";

/** Matches the session's idle timeout. Each page renews the cookie. */
const SESSION_COOKIE_MAX_AGE_S = 14 * 86_400;

/** Requires a session, redirecting through the sign-in page if there is none. */
export function signedIn(site: Site): MiddlewareHandler<SignedIn> {
  return async (c, next) => {
    const principal = principalOf(c, site);
    if (principal === undefined) {
      if (site.accounts.authenticator.isUnverifiable({ sessionToken: sessionCookie(c) })) {
        return await staleAccessPage(c, site);
      }
      const sent = await sentForm(c);
      if (sent !== undefined) return await signInAgainPage(c, site, sent);
      if (site.accounts.authenticator.suspension({ sessionToken: sessionCookie(c) }) !== undefined) {
        const detail = "Your API tokens and SSH keys work again once you have signed in.";
        setFlash(c, "Your single sign-on has expired.", { problem: true, detail });
      }
      const address = c.req.method === "GET" ? c.req.url : c.req.header("Referer");
      const wanted = URL.parse(address ?? "") ?? undefined;
      const query = wanted === undefined || wanted.pathname === "/"
        ? ""
        : `?next=${encodeURIComponent(wanted.pathname + wanted.search)}`;
      return c.redirect(`/login${query}`, 303);
    }
    c.set("principal", principal);
    const nobody = { ...principal, userId: "", groups: [], admin: false, can: () => false };
    c.set("reauthorize", () => c.set("principal", principalOf(c, site) ?? nobody));
    if (c.req.method === "GET") {
      const token = sessionCookie(c)!;
      setSessionCookie(c, { token, maxAgeSeconds: SESSION_COOKIE_MAX_AGE_S, publicUrl: site.url });
    }
    await next();
  };
}

/** Requires a permission, rendering the 403 page without it. */
export function permit(site: Site, permission: PermissionNumber): MiddlewareHandler<SignedIn> {
  return async (c, next) => {
    if (!c.var.principal.can(permission)) return forbiddenPage(c, site);
    await next();
  };
}
