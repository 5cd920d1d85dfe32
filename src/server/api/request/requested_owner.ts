import type { Context } from "hono";
import { Permission, permissionName } from "../../../model/accounts/mod.ts";
import { ApiError } from "../response/api_error.ts";
import type { ApiDeps, SignedIn } from "../deps.ts";

/**
 * Resolves `?user_id=`, an ID or name. Returns undefined for the caller.
 *
 * @throws {ApiError} 403 without Manage Users, 404 for an unknown user
 */
export function requestedOwner(c: Context<SignedIn>, { resources, accounts }: ApiDeps): string | undefined {
  const requested = c.req.query("user_id") ?? "";
  if (requested === "") return undefined;
  const { principal } = c.var;
  const id = resources.users.get(principal, requested)?.id;
  if (id === principal.userId) return undefined;
  if (!principal.can(Permission.ManageUsers)) {
    throw new ApiError(
      403,
      "permission_denied",
      `This action requires the ${permissionName(Permission.ManageUsers)} permission`,
    );
  }
  if (id === undefined) throw new ApiError(404, "not_found", "No user found with this ID or name");
  if (!accounts.access.mayChange(principal, id)) {
    throw new ApiError(403, "permission_denied", "You cannot manage a user who has a permission that you lack");
  }
  return id;
}
