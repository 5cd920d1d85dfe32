import type { Context } from "hono";
import { z } from "zod";
import { hasScopedToken } from "../../../model/accounts/mod.ts";
import { PersonalSecretInput, PersonalSecretSummary } from "../../../model/resources/mod.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { ApiError } from "../response/api_error.ts";
import { respondUpdated } from "../response/respond.ts";
import { sendWarnings } from "../response/warnings.ts";
import { route } from "../route.ts";
import type { AuthMiddleware } from "./auth_middleware.ts";

/** Builds the routes for the caller's personal secrets. No route returns a value. */
export function personalSecretRoutes({ resources: { personalSecrets } }: ApiDeps, auth: AuthMiddleware) {
  const caller = ({ var: { principal } }: Context<SignedIn>) => {
    if (hasScopedToken(principal)) {
      throw new ApiError(403, "scope_missing", "Personal secrets require a token without scopes");
    }
    return principal;
  };
  const access = auth.signedIn();
  return [
    route("GET /api/users/whoami/secrets", {
      access,
      summary: "List the caller's personal secrets, without their values",
      response: z.object({ secrets: z.array(PersonalSecretSummary) }),
    }, (c) => ({ secrets: personalSecrets.list(caller(c).userId) })),
    route("POST /api/users/whoami/secrets", {
      access,
      summary: "Store or replace a personal secret; an omitted file or scope keeps the stored one",
      body: PersonalSecretInput,
    }, async (c) => {
      const principal = caller(c), input = await readBody(c), outcome = await personalSecrets.set(principal, input);
      if (outcome.kind === "updated") {
        const stored = personalSecrets.list(principal.userId).find(({ name }) => name === Object(input).name);
        sendWarnings(c, stored?.warnings ?? []);
      }
      return respondUpdated(c, outcome, "secret");
    }),
    route("DELETE /api/users/whoami/secrets/:id", {
      access,
      summary: "Delete a personal secret, whose ID is its name",
    }, async (c) => respondUpdated(c, await personalSecrets.remove(caller(c), c.req.param("id")), "secret")),
  ];
}
