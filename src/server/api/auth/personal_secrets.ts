import { z } from "zod";
import { PersonalSecretInput, PersonalSecretSummary } from "../../../model/resources/mod.ts";
import { secretAudienceWarnings } from "../../../model/spaces/mod.ts";
import type { ApiDeps } from "../deps.ts";
import { readBody } from "../request/body.ts";
import { respondUpdated } from "../response/respond.ts";
import { sendWarnings } from "../response/warnings.ts";
import { route } from "../route.ts";
import type { AuthMiddleware } from "./auth_middleware.ts";

/** Builds the routes for the caller's personal secrets. No route returns a value. */
export function personalSecretRoutes({ resources: { personalSecrets } }: ApiDeps, auth: AuthMiddleware) {
  const access = auth.unscoped();
  return [
    route("GET /api/users/whoami/secrets", {
      access,
      summary: "List the caller's personal secrets, without their values",
      response: z.object({ secrets: z.array(PersonalSecretSummary) }),
    }, (c) => ({ secrets: personalSecrets.list(c.var.principal.userId) })),
    route("POST /api/users/whoami/secrets", {
      access,
      summary: "Store or replace a personal secret; an omitted value, file or scope keeps the stored one",
      body: PersonalSecretInput,
    }, async (c) => {
      const { principal } = c.var, input = await readBody(c), outcome = await personalSecrets.set(principal, input);
      if (outcome.kind === "updated") {
        const stored = personalSecrets.list(principal.userId).find(({ name }) => name === Object(input).name);
        sendWarnings(
          c,
          stored ? [...stored.warnings, ...secretAudienceWarnings(personalSecrets, principal.userId, stored)] : [],
        );
      }
      return respondUpdated(c, outcome, "secret");
    }),
    route("DELETE /api/users/whoami/secrets/:id", {
      access,
      summary: "Delete a personal secret, whose ID is its name",
    }, async (c) => respondUpdated(c, await personalSecrets.remove(c.var.principal, c.req.param("id")), "secret")),
  ];
}
