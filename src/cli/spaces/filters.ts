import type { Command } from "commander";
import { remoteOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import type { ListedSpace } from "./space.ts";

/** The options that select spaces. */
export interface FilterOptions {
  readonly user?: string;
  readonly allUsers?: true;
  readonly template?: string;
  readonly server?: string;
  readonly zone?: string;
  readonly state?: string;
  readonly status?: string;
  readonly outdated?: true;
  readonly unusedFor?: string;
  readonly usedWithin?: string;
}

/** Adds the {@link FilterOptions} that concern the space rather than its owner. */
export function addFilterOptions(command: Command): Command {
  return command
    .option("--template <NAME>", "only spaces of this template")
    .option("--server <SERVER>", "only spaces on this server, by hostname or ID")
    .option("--zone <ZONE>", "only spaces in this zone")
    .option("--status <STATUS>", "only spaces that are listed as this, such as setup_failed; problem for any problem")
    .option("--state <STATE>", "only spaces whose container is running, stopped, starting, stopping, failed or waiting")
    .option("--outdated", "only spaces with an available update")
    .option("--unused-for <TIME>", "only spaces not used for this long, such as 12h, 30d or 2w")
    .option("--used-within <TIME>", "only spaces used within this time");
}

/** Returns the given options of {@link addFilterOptions} under their API names. */
export function filterOf(options: FilterOptions): Record<string, string> {
  const { template, server, zone, state, status, outdated, unusedFor: unused_for, usedWithin: used_within } = options;
  const given = Object.entries({ template, server, zone, state, status, outdated, unused_for, used_within })
    .filter(([, value]) => value !== undefined);
  // The API ignores an empty filter, so an unset shell variable would select more spaces.
  const [empty] = given.find(([, value]) => value === "") ?? [];
  if (empty !== undefined) throw new CommandFailure(`--${empty.replace("_", "-")} needs a value`, "usage");
  return Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
}

/** Lists the matching spaces, and returns them with the ID of the user whose list it is. */
export async function findSpaces(
  io: Io,
  { user, allUsers, ...options }: FilterOptions,
): Promise<{ user_id: string; spaces: readonly ListedSpace[] }> {
  const errorPrefix = "Cannot list spaces", filter = filterOf(options), isFiltered = Object.keys(filter).length > 0;
  if (allUsers && user !== undefined) throw new CommandFailure(`${errorPrefix}: give --user or --all-users`, "usage");
  const remote = remoteOf(io);
  const path = user === undefined ? "/api/users/whoami" : `/api/users/${encodeURIComponent(user)}`;
  const { user_id } = await remote.read<{ user_id: string }>({ path, errorPrefix });
  const list = (more: Record<string, string>) =>
    remote.request("GET /api/spaces", { query: { all_zones: "true", ...filter, ...more }, errorPrefix });
  const { spaces } = await list(allUsers ? {} : { user_id });
  if (isFiltered && spaces.some((space) => !("last_used_at" in space))) {
    throw new CommandFailure(`${errorPrefix}: the server needs knot 0.4 or later to apply filters`);
  }
  if ("status" in filter && spaces.some((space) => !("status" in space))) {
    throw new CommandFailure(`${errorPrefix}: the server needs knot 0.5 or later to filter by status`);
  }
  if (isFiltered && !allUsers && user === undefined) {
    // An admin who checks a rollout must not mistake their own list for everyone's.
    const others = (await list({ limit: "1" })).count - spaces.length;
    if (others > 0) io.stderr(`Matching spaces of other users: ${others}. Add --all-users to list them\n`);
  }
  return { user_id, spaces };
}
