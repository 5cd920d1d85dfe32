import { isAccessDenied, type Remote } from "../client/remote.ts";
import { tableOf } from "../io/table.ts";

/** Lists the spaces that outlive a user's deletion. Returns "" if there are none, or the caller may not see them. */
export async function remainingSpacesNotice(remote: Remote, user_id: string): Promise<string> {
  const call = { query: { all_zones: "true", user_id }, errorPrefix: "Cannot list the user's spaces" };
  const { spaces } = await remote.request("GET /api/spaces", call).catch((error) => {
    if (isAccessDenied(error)) return { spaces: [] };
    throw error;
  });
  // The list also has the spaces that are shared with the user.
  const rows = spaces.filter((space) => space.user_id === user_id).map(({ name, space_id }) => [name, space_id]);
  if (rows.length === 0) return "";
  return `The user's spaces will be stopped, and remain with their volumes:\n${tableOf([["NAME", "ID"], ...rows])}` +
    "Hand each one over with knot spaces transfer ID USER, or remove it with knot spaces delete ID\n";
}
