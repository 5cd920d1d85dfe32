import type { Context } from "hono";
import { z } from "zod";
import type { GitKeyOutcome, User } from "../../../model/resources/mod.ts";
import { respond, respondOk, setCopiesHeader } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import type { AuthMiddleware } from "./auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { createSerializer, responseSchema } from "../response/serializer.ts";
import { extraUserFields, extraUserSchema } from "../resources/users.ts";
import { personalSecretRoutes } from "./personal_secrets.ts";
import { gitCredentialRoutes } from "./git_credentials.ts";
import { route } from "../route.ts";

const ONE = { isListed: false };
const text = z.string();
const GitKey = z.object({ public_key: text });
const ServicePassword = z.object({ service_password: text });
const Starred = z.object({ starred: z.array(text) });

/** Routes for the current user. Scoped tokens may also call `GET /api/users/whoami`, but receive no secrets. */
export function whoamiRoutes(deps: ApiDeps, auth: AuthMiddleware) {
  const { users, gitKeys } = deps.resources;
  const own = (c: Context<SignedIn>) => {
    const user = users.get(c.var.principal, c.var.principal.userId);
    if (!user) throw new ApiError(401, "unauthenticated", "Authentication required: your user no longer exists");
    return user;
  };
  /** Updates the fields in `names`, of which the first is required. */
  const change = async (c: Context<SignedIn>, names: readonly [string, ...string[]]) => {
    const body = Object(await readBody(c, users.kind.bodyBytesMax));
    if (!Object.hasOwn(body, names[0])) {
      throw new ApiError(400, "invalid_request", `Invalid user: ${names[0]} is required`, {
        fields: { [names[0]]: "is required" },
      });
    }
    const given = Object.fromEntries(
      names.filter((name) => Object.hasOwn(body, name)).map((name) => [name, body[name]]),
    );
    const outcome = await users.update(c.var.principal, own(c).id, given);
    if (outcome.kind !== "updated") throw rejectionError(outcome, "user");
    return outcome;
  };

  const gitKey = async (operation: () => Promise<GitKeyOutcome>) => {
    const outcome = await operation();
    if (outcome.kind !== "key") throw rejectionError(outcome, "user");
    return { public_key: outcome.publicKey };
  };
  const servicePassword = async (c: Context<SignedIn>) => {
    const { principal } = c.var, { access } = deps.accounts;
    if (c.req.method === "POST") {
      const outcome = await access.generateServicePassword(principal);
      if (outcome.kind !== "updated") throw rejectionError(outcome, "user");
      setCopiesHeader(c, outcome);
    }
    const { service_password, secrets_error = "" } = access.secrets(principal) ?? { service_password: "" };
    if (service_password === undefined) throw new ApiError(503, "wrong_encryption_key", secrets_error);
    return { service_password };
  };

  const access = auth.signedIn(), unscoped = auth.unscoped();
  const fieldsOf = createSerializer<User>(users.kind);
  const moreOf = extraUserFields(deps);
  return [
    route("GET /api/users/whoami", {
      access: auth.signedIn({ forEveryToken: true }),
      summary: "Get the current user",
      response: responseSchema<User & { user_id: string }>(users.kind, { ...ONE, more: extraUserSchema(ONE) }),
    }, (c) => respond(c, { ...fieldsOf(own(c), ONE), ...moreOf(own(c), c.var.principal, ONE) })),
    route("PUT /api/users/whoami/ssh-public-key", {
      access,
      summary: "Set the current user's SSH public keys",
      body: z.object({ ssh_public_key: text, github_username: text.optional() }),
    }, async (c) => respondOk(c, await change(c, ["ssh_public_key", "github_username"]))),
    route("PUT /api/users/whoami/ssh-private-key", {
      access,
      summary: "Set the current user's SSH private key",
      body: z.object({ ssh_private_key: text }),
    }, async (c) => respondOk(c, await change(c, ["ssh_private_key"]))),
    route("GET /api/users/whoami/git-key", {
      access: unscoped,
      summary: "Get the public key that the caller's spaces use for Git",
      response: GitKey,
    }, (c) => gitKey(() => gitKeys.publicKey(own(c).id))),
    route("POST /api/users/whoami/git-key", {
      access: unscoped,
      summary: "Replace the caller's Git key",
      response: GitKey,
    }, (c) => gitKey(() => gitKeys.rotate(c.var.principal))),
    route("GET /api/users/whoami/service-password", {
      access: unscoped,
      summary: "Get the caller's service password, which is empty if they have none",
      response: ServicePassword,
    }, servicePassword),
    route("POST /api/users/whoami/service-password", {
      access: unscoped,
      summary: "Replace the caller's service password with a random one",
      response: ServicePassword,
    }, servicePassword),
    ...gitCredentialRoutes(deps, auth),
    ...personalSecretRoutes(deps, auth),
    route("GET /api/users/preferences/nav", {
      access,
      summary: "Get the current user's starred pages",
      response: Starred,
    }, (c) => ({ starred: own(c).starred })),
    route("PUT /api/users/preferences/nav", {
      access,
      summary: "Set the current user's starred pages",
      body: Starred,
      response: Starred,
    }, async (c) => {
      setCopiesHeader(c, await change(c, ["starred"]));
      return { starred: own(c).starred };
    }),
  ];
}
