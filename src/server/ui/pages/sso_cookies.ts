/** The cookies that carry a single sign-on flow to its callback. */
import type { Context } from "hono";
import { deleteCookie, getCookie, setCookie } from "hono/cookie";
import { type SingleSignOn, SSO_FLOW_TTL_MS, type StartedFlow } from "../../../model/sso/mod.ts";

/** Holds the newest flow, and is the only cookie that knot 0.3 reads. */
const FLOW_COOKIE = "knot_sso";
/** Tabs that sign in concurrently overwrite that cookie, so each flow also has its own, within these limits. */
const OWN_COOKIES_MAX = 4, OWN_COOKIE_LENGTH_MAX = 1_000;

/** Stores a flow that has begun. */
export function setFlowCookies(c: Context, sso: SingleSignOn, { state, cookie }: StartedFlow): void {
  const prefix = cookiePrefix(sso);
  const options = { prefix, httpOnly: true, sameSite: "Lax", maxAge: SSO_FLOW_TTL_MS / 1000 } as const;
  setCookie(c, FLOW_COOKIE, cookie, options);
  if (cookie.length > OWN_COOKIE_LENGTH_MAX) return;
  // Browsers send older cookies first (RFC 6265 §5.4).
  const others = Object.keys(getCookie(c)).flatMap((name) => /^(?:__Host-)?(knot_sso_[\w-]+)$/.exec(name)?.[1] ?? []);
  for (const name of others.slice(0, 1 - OWN_COOKIES_MAX)) deleteCookie(c, name, { prefix });
  setCookie(c, ownCookieName(state), cookie, options);
}

/** Returns the flow for a callback's `state`, or "". */
export function flowCookie(c: Context, sso: SingleSignOn, state: string): string {
  const prefix = cookiePrefix(sso);
  return getCookie(c, ownCookieName(state), prefix) ?? getCookie(c, FLOW_COOKIE, prefix) ?? "";
}

/** Removes a finished flow, and leaves those of other tabs. */
export function deleteFlowCookies(c: Context, sso: SingleSignOn, state: string): void {
  const prefix = cookiePrefix(sso), cookie = flowCookie(c, sso, state);
  for (const name of [ownCookieName(state), FLOW_COOKIE]) {
    if (getCookie(c, name, prefix) === cookie) deleteCookie(c, name, { prefix });
  }
}

function ownCookieName(state: string): string {
  return `${FLOW_COOKIE}_${state.replace(/\W/g, "").slice(0, 8)}`;
}

/** On HTTPS, `__Host-` keeps a space's web page on a sibling domain from planting a flow of its own. */
function cookiePrefix({ redirectUrl }: SingleSignOn): "host" | undefined {
  return redirectUrl.startsWith("https:") ? "host" : undefined;
}
