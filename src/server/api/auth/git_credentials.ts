import { z } from "zod";
import type { ApiDeps } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { respondUpdated } from "../response/respond.ts";
import type { AuthMiddleware } from "./auth_middleware.ts";
import { route } from "../route.ts";
import { GitCredentialInput, GitCredentialSummary } from "../../../model/resources/mod.ts";

/** Builds the routes for the caller's HTTPS Git credentials. No route returns a token. */
export function gitCredentialRoutes({ resources: { gitCredentials } }: ApiDeps, auth: AuthMiddleware) {
  const access = auth.unscoped();
  return [
    route("GET /api/users/whoami/git-credentials", {
      access,
      summary: "List the caller's HTTPS Git credentials, without their tokens",
      response: z.object({ credentials: z.array(GitCredentialSummary) }),
    }, (c) => ({ credentials: gitCredentials.list(c.var.principal.userId) })),
    route("POST /api/users/whoami/git-credentials", {
      access,
      summary: "Store or replace the caller's credential for a Git host",
      body: GitCredentialInput,
    }, async (c) => respondUpdated(c, await gitCredentials.set(c.var.principal, await readBody(c)), "Git credential")),
    route(
      "DELETE /api/users/whoami/git-credentials/:id",
      {
        access,
        summary: "Remove a Git credential, whose ID is its host",
      },
      async (c) => respondUpdated(c, await gitCredentials.remove(c.var.principal, c.req.param("id")), "Git credential"),
    ),
  ];
}
