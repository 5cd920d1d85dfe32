import { type Context, Hono } from "hono";
import { z } from "zod";
import { formatRfc3339 } from "../../../base/mod.ts";
import { Permission } from "../../../model/accounts/mod.ts";
import type { User } from "../../../model/resources/mod.ts";
import { respond, respondOk } from "../response/respond.ts";
import { ApiError } from "../response/api_error.ts";
import { readBody } from "../request/body.ts";
import { type CollectionRouteDeps, collectionRoutes } from "./collection_routes.ts";
import { createAuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";
import { rejectionError } from "../response/rejection_error.ts";
import type { ExtraFields } from "../response/serializer.ts";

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

const USE_NUMBERS = [
  "number_spaces",
  "number_spaces_deployed",
  "number_spaces_deployed_in_zone",
  "used_compute_units",
  "used_storage_units",
  "used_tunnels",
];

const NO_SECRETS = { service_password: "", ssh_private_key: "" };

/** The schema of what {@link extraUserFields} adds. */
export function extraUserSchema({ isListed }: { isListed: boolean }): z.ZodRawShape {
  const texts = isListed ? [] : [...Object.keys(NO_SECRETS), "totp_secret"];
  return {
    current: z.boolean(),
    sso_expires_at: z.string().optional(),
    ...Object.fromEntries(USE_NUMBERS.map((name) => [name, z.number()])),
    ...Object.fromEntries(texts.map((name) => [name, z.string()])),
  };
}

/** Non-strings are reported as a missing password. */
const ResetRequest = z.object({ current_password: z.string().optional().catch(undefined) }).catch({});

/** Routes under `/api/users`. */
export function userRoutes(shared: CollectionRouteDeps): Hono<SignedIn> {
  const { deps } = shared;
  const { accounts: { access }, resources: { users } } = deps;
  const own = createAuthMiddleware(deps, Permission.ManageUsers).selfOrPermit(Permission.ManageUsers);
  const routes = collectionRoutes(users, shared, { more: () => extraUserFields(deps), where: stateFilter });
  const named = (c: Context<SignedIn>): User => {
    const user = users.get(c.var.principal, c.req.param("id") ?? "");
    if (!user) throw new ApiError(404, "No user found with this ID or name");
    return user;
  };
  routes.get("/:id/permissions", own, (c) => respond(c, { permissions: access.permissions(named(c).id) }));
  routes.get("/:id/has-permission", own, (c) => {
    const number = c.req.query("permission") ?? "";
    if (!/^\d{1,5}$/.test(number)) {
      throw new ApiError(400, "A permission number is required, such as ?permission=0", {
        fields: { permission: "must be a number" },
      });
    }
    return respond(c, { has_permission: access.permissions(named(c).id).includes(Number(number)) });
  });
  routes.post("/:id/reset-totp", own, async (c) => {
    const { current_password } = ResetRequest.parse(await readBody(c));
    const outcome = await access.resetTotp(c.var.principal, named(c).id, current_password);
    if (outcome.kind !== "updated") throw rejectionError(outcome, "user");
    return respondOk(c, outcome);
  });
  routes.get("/:id/quota", own, (c) => respond(c, quotaOf(deps, named(c))));
  return routes;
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
  throw new ApiError(400, "Cannot list users: state must be active, inactive or all", {
    fields: { state: "must be active, inactive or all" },
  });
}
