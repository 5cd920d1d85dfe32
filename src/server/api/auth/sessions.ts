import { z } from "zod";
import { respondUpdated } from "../response/respond.ts";
import { requestedOwner } from "../request/requested_owner.ts";
import type { AuthMiddleware } from "./auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { route } from "../route.ts";

const text = z.string();
const SignInSession = z.object({
  session_id: text,
  ip: text,
  user_agent: text,
  expires_at: text,
  current: z.boolean(),
});

/** Routes for sign-in sessions. User managers can select another user with `?user_id=`. */
export function sessionRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const { sessions } = deps.accounts;
  const access = auth.signedIn();
  return [
    route("GET /api/sessions", {
      access,
      summary: "List your sign-in sessions",
      query: ["user_id"],
      response: z.array(SignInSession),
    }, (c) => sessions.list(c.var.principal, requestedOwner(c, deps))),
    route("DELETE /api/sessions/:id", {
      access,
      summary: "Revoke a sign-in session",
    }, async (c) => respondUpdated(c, await sessions.delete(c.var.principal, c.req.param("id")), "session")),
  ];
}
