import type { Context } from "hono";
import { z } from "zod";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import { callerOf, clearSessionCookie, isCrossSite, setBrowserCookie, setSessionCookie } from "../../http/mod.ts";
import type { AuthMiddleware } from "./auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { route } from "../route.ts";

const SignInRequest = z.object({ email: z.string(), password: z.string(), totp_code: z.string().nullish() });
const SignInResponse = z.object({ status: z.boolean(), token: z.string(), totp_secret: z.string() });

/** Routes under `/api/auth`. */
export function authRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const { accounts, url: publicUrl } = deps;

  const signIn = async (c: Context) => {
    const body = SignInRequest.safeParse(await readBody(c));
    if (!body.success) throw new ApiError(400, "invalid_request", "Cannot sign in: email and password are required");
    const { email, password, totp_code } = body.data, totpCode = totp_code ?? "";
    const outcome = await accounts.signIn.signIn({ email, password, totpCode }, callerOf(c));
    switch (outcome.kind) {
      case "signed_in":
        return outcome;
      case "rejected":
        throw new ApiError(401, "invalid_credentials", "invalid email, password or TOTP code");
      case "sso_required":
        throw new ApiError(
          403,
          "sso_required",
          outcome.reason ??
            'Password sign-in is disabled. Use single sign-on ("knot connect --browser") or an API token',
        );
      case "rate_limited":
        throw new ApiError(429, "rate_limited", "Too many failed sign-in attempts; try again later", outcome);
      case "unavailable":
        throw new ApiError(503, outcome.code ?? "unavailable", outcome.reason, { retryAfterSeconds: 1 });
    }
  };

  const signInRoute = { access: auth.open, body: SignInRequest, response: SignInResponse };
  return [
    route("POST /api/auth", { ...signInRoute, summary: "Sign in" }, async (c) => {
      const { sessionToken, totpSecret = "" } = await signIn(c);
      return { status: true, token: sessionToken, totp_secret: totpSecret };
    }),
    route("POST /api/auth/web", { ...signInRoute, summary: "Sign in and set the session cookie" }, async (c) => {
      if (isCrossSite(c.req.raw, publicUrl)) {
        throw new ApiError(403, "cross_site_request", "Cross-site request rejected");
      }
      const { sessionToken: token, maxAgeSeconds, browser, totpSecret = "" } = await signIn(c);
      setSessionCookie(c, { token, maxAgeSeconds, publicUrl });
      if (browser !== undefined) setBrowserCookie(c, { value: browser, publicUrl });
      return { status: true, token, totp_secret: totpSecret };
    }),
    route("POST /api/auth/logout", {
      access: auth.signedIn(),
      summary: "Sign out",
      response: z.object({ status: z.boolean() }),
    }, async (c) => {
      const { credential } = c.var.principal;
      // Signing out does not revoke an API token; use /api/tokens for that.
      if (credential.kind === "session") await accounts.sessions.delete(c.var.principal, credential.id);
      clearSessionCookie(c, publicUrl);
      return { status: true };
    }),
    route("GET /api/auth/using-totp", {
      access: auth.open,
      summary: "Check whether two-factor authentication is required",
      response: z.object({ using_totp: z.boolean(), using_sso: z.boolean().optional() }),
    }, () => ({ using_totp: accounts.signIn.usesTotp, ...(accounts.oidcIssuer && { using_sso: true }) })),
  ];
}
