import type { Context } from "hono";
import { z } from "zod";
import { formatRfc3339 } from "../../../base/mod.ts";
import { Permission } from "../../../model/accounts/mod.ts";
import type { User } from "../../../model/resources/mod.ts";
import { respondUpdated } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { rejectionError } from "../response/rejection_error.ts";
import { readBody } from "../request/body.ts";
import { type CollectionRouteDeps, collectionRoutes } from "./collection_routes.ts";
import { createAuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import type { ExtraFields } from "../response/serializer.ts";
import { route } from "../route.ts";

/** Serializes usage across all zones. `used_tunnels` exists for upstream's clients and is always 0. */
function usageBody({ spaces, running, computeUnits, storageUnits }: Usage) {
  return {
    number_spaces: spaces,
    number_spaces_deployed: running,
    used_compute_units: computeUnits,
    used_storage_units: storageUnits,
    used_tunnels: 0,
  };
}

type Usage = ReturnType<ApiDeps["spaces"]["service"]["quotaOf"]>["used"];

const number = z.number();
const UsageBody = z.object({
  number_spaces: number,
  number_spaces_deployed: number,
  used_compute_units: number,
  used_storage_units: number,
  used_tunnels: number,
});
const QuotaBody = UsageBody.extend({
  max_spaces: number,
  compute_units: number,
  storage_units: number,
  max_tunnels: number,
});

const NO_SECRETS = { service_password: "", ssh_private_key: "" };

/** The schema of what {@link extraUserFields} adds. */
export function extraUserSchema({ isListed }: { isListed: boolean }): z.ZodRawShape {
  // These stay declared as required, as in earlier releases. Failing the whole request instead of omitting one would
  // lock every client out of a server with the wrong key.
  const secret = z.string().describe("A server that cannot decrypt it sends secrets_error instead");
  const secrets = { service_password: secret, ssh_private_key: secret, secrets_error: z.string().optional() };
  return {
    current: z.boolean(),
    sso_expires_at: z.string().optional(),
    ...UsageBody.shape,
    number_spaces_deployed_in_zone: number,
    ...!isListed && { ...secrets, totp_secret: z.string() },
  };
}

/** Non-strings are reported as a missing password. */
const ResetRequest = z.object({ current_password: z.string().optional().catch(undefined) }).catch({});

/** Routes under `/api/users`. */
export function userRoutes(shared: CollectionRouteDeps) {
  const { deps } = shared;
  const { accounts: { access, passwordLinks }, resources: { users } } = deps;
  const auth = createAuthMiddleware(deps, Permission.ManageUsers);
  const own = auth.selfOrPermit(Permission.ManageUsers);
  const named = (c: Context<SignedIn>): User => {
    const user = users.get(c.var.principal, c.req.param("id") ?? "");
    if (!user) throw new ApiError(404, "not_found", "No user found with this ID or name");
    return user;
  };
  return [
    ...collectionRoutes(users, shared, {
      more: () => extraUserFields(deps),
      moreSchema: extraUserSchema,
      filter: { query: ["state"], where: stateFilter },
    }),
    route("GET /api/users/:id/permissions", {
      access: own,
      summary: "List a user's permissions",
      response: z.object({ permissions: z.array(number) }),
    }, (c) => ({ permissions: access.permissions(named(c).id) })),
    route("GET /api/users/:id/has-permission", {
      access: own,
      summary: "Check whether a user has a permission",
      query: ["permission"],
      response: z.object({ has_permission: z.boolean() }),
    }, (c) => {
      const permission = c.req.query("permission") ?? "";
      if (!/^\d{1,5}$/.test(permission)) {
        throw new ApiError(400, "invalid_request", "A permission number is required, such as ?permission=0", {
          fields: { permission: "must be a number" },
        });
      }
      return { has_permission: access.permissions(named(c).id).includes(Number(permission)) };
    }),
    route("POST /api/users/:id/reset-totp", {
      access: own,
      summary: "Reset a user's two-factor authentication",
      body: z.object({ current_password: z.string().optional() }),
    }, async (c) => {
      const { current_password } = ResetRequest.parse(await readBody(c));
      return respondUpdated(c, await access.resetTotp(c.var.principal, named(c).id, current_password), "user");
    }),
    route("POST /api/users/:id/sign-in-link", {
      access: auth.permit(Permission.ManageUsers),
      summary: "Create a single-use link with which a user chooses a password",
      statuses: [201],
      response: z.object({ url: z.string(), expires_at: z.string() }),
    }, async (c) => {
      const link = await passwordLinks.create(c.var.principal, named(c).id);
      if (link.kind !== "created") throw rejectionError(link, "user");
      return { url: link.url, expires_at: formatRfc3339(link.expiresAtMs) };
    }),
    route("GET /api/users/:id/quota", {
      access: own,
      summary: "Get a user's quota, including group quotas",
      response: QuotaBody,
    }, (c) => quotaOf(deps, named(c))),
  ];
}

/** Adds identity and usage fields and, in the owner's detail response, their secrets. */
export function extraUserFields({ accounts: { access, signInAge }, spaces }: ApiDeps): ExtraFields<User> {
  return ({ id }, principal, { isListed }) => {
    const current = id === principal.userId;
    const used = spaces.service.usageOf(id);
    const expiresAtMs = current || principal.can(Permission.ManageUsers) ? signInAge.expiresAtMs(id) : undefined;
    const secrets = current ? access.secrets(principal) ?? NO_SECRETS : NO_SECRETS;
    return {
      current,
      ...(expiresAtMs !== undefined && { sso_expires_at: formatRfc3339(expiresAtMs) }),
      ...usageBody(used),
      number_spaces_deployed_in_zone: used.runningHere,
      // The TOTP secret is shown only at enrollment.
      ...(isListed ? {} : { ...secrets, totp_secret: "" }),
    };
  };
}

/** Returns a user's effective quota and current usage. */
function quotaOf({ spaces }: ApiDeps, { id }: User) {
  const { limits, used } = spaces.service.quotaOf(id);
  return { ...limits, ...usageBody(used) };
}

function stateFilter(c: Context): ((user: User) => boolean) | undefined {
  const state = c.req.query("state") ?? "";
  if (state === "" || state === "all") return undefined;
  if (state === "active" || state === "inactive") return ({ active }) => active === (state === "active");
  throw new ApiError(400, "invalid_request", "Cannot list users: state must be active, inactive or all", {
    fields: { state: "must be active, inactive or all" },
  });
}
