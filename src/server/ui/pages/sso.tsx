import { type Context, Hono } from "hono";
import { principalOf } from "../session.ts";
import { type SingleSignOn, SSO_CALLBACK_PATH, SsoError } from "../../../model/sso/mod.ts";
import { callerOf } from "../../http/mod.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { publicPage } from "../parts/layout.tsx";
import { asSentence } from "../form_errors.ts";
import type { Site } from "../site.ts";
import { localPath, openSession } from "./sign_in.tsx";
import { deleteFlowCookies, flowCookie, setFlowCookies } from "./sso_cookies.ts";

/** Keeps the flow's cookie under the 4 KiB that browsers accept. */
const NEXT_LENGTH_MAX = 2_000;

/** Routes under `/auth`: single sign-on, and the operator's sign-in links. */
export function ssoRoutes(site: Site): Hono {
  const routes = new Hono();
  // A GET must not consume the link: chat programs and browsers prefetch URLs.
  routes.get("/auth/link", (c) =>
    publicPage(
      c,
      site,
      { title: "Sign in" },
      (
        <form method="post" action="/auth/link" class="card">
          <h1>Sign in with a recovery link</h1>
          <input type="hidden" name="token" value={c.req.query("token")} />
          <button class="button primary" type="submit">Sign in</button>
        </form>
      ),
    ));
  routes.post("/auth/link", async (c) => {
    const { signIn, signInLinks } = site.accounts;
    const userId = signInLinks.redeem((await readForm(c)).text("token"));
    const outcome = userId === undefined
      ? undefined
      : await signIn.signInVerified(userId, callerOf(c), "a recovery link");
    if (outcome?.kind === "signed_in") return openSession(c, site, outcome, "/");
    const message =
      'This link was used, has expired, or belongs to another server. Create another with "knot admin sign-in-link"';
    return errorPage(c, site, new SsoError("rejected", message));
  });

  const { sso } = site;
  if (sso === undefined) return routes;
  routes.get("/auth/oidc/login", async (c) => {
    const path = localPath(c.req.query("next"));
    const next = path.length > NEXT_LENGTH_MAX ? "/" : path;
    // The cookie must be set on the host name that the provider redirects back to.
    const { hostname, origin } = new URL(sso.redirectUrl);
    if (new URL(c.req.url).hostname !== hostname && c.req.query("redirected") === undefined) {
      return c.redirect(`${origin}/auth/oidc/login?${new URLSearchParams({ next, redirected: "1" })}`, 303);
    }
    return await beginFlow(c, sso, { next }).then((url) => c.redirect(url, 303), (error) => errorPage(c, site, error));
  });
  routes.get(SSO_CALLBACK_PATH, (c) => finishFlow(c, site, sso).catch((error) => errorPage(c, site, error)));
  return routes;
}

/** Sends a signed-in user to the provider, to link the account of their session. */
export async function beginLinking(c: Context, site: Site, sso: SingleSignOn, sessionId: string): Promise<Response> {
  try {
    const url = await beginFlow(c, sso, { next: "/account/security", linkSessionId: sessionId });
    c.header("Refresh", `0; url=${url}`); // The CSP's `form-action` forbids redirecting a form to another origin.
    return await publicPage(
      c,
      site,
      { title: "Link account" },
      (
        <div class="card">
          <h1>Link account</h1>
          <a class="button primary" href={url}>Continue to {sso.name}</a>
        </div>
      ),
    );
  } catch (error) {
    return await errorPage(c, site, error);
  }
}

async function beginFlow(
  c: Context,
  sso: SingleSignOn,
  purpose: Parameters<SingleSignOn["begin"]>[0],
): Promise<string> {
  const flow = await sso.begin(purpose);
  setFlowCookies(c, sso, flow);
  return flow.url;
}

async function finishFlow(c: Context, site: Site, sso: SingleSignOn): Promise<Response> {
  const state = c.req.query("state") ?? "";
  const result = await sso.finish({
    query: new URL(c.req.url).searchParams,
    cookie: flowCookie(c, sso, state),
    caller: callerOf(c),
    principal: principalOf(c, site),
  });
  deleteFlowCookies(c, sso, state);
  if (result.kind === "repeated") {
    setFlowCookies(c, sso, result.flow);
    return c.redirect(result.flow.url, 303);
  }
  if (result.kind === "signed_in") return await openSession(c, site, result.session, result.next);
  setFlash(c, `Linked your account to ${sso.name}.`);
  return c.redirect(result.next, 303);
}

function errorPage(c: Context, site: Site, error: unknown): Response | Promise<Response> {
  if (!(error instanceof SsoError)) throw error;
  const causes: string[] = [];
  for (let cause = error.cause; cause instanceof Error; cause = cause.cause) causes.push(cause.message);
  if (causes.length > 0) site.log.warn("Single sign-on failed", { reason: causes.join(": ") });
  return publicPage(
    c,
    site,
    { title: "Sign-in failed", status: error.kind === "rejected" ? 403 : 503 },
    (
      <div class="card">
        <h1>Sign-in failed</h1>
        <p class="notice bad" role="alert">{asSentence(error.message)}</p>
        <a class="button" href="/login">Back to sign-in</a>
      </div>
    ),
  );
}
