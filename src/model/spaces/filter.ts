/** The filters of space lists and bulk actions. */
import { z } from "zod";
import { OPERATOR, type Principal, type Rejection } from "../accounts/mod.ts";
import { check, emptyAsOmitted, lineKey } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { invalid } from "./admission.ts";
import { hostStateOf } from "./host_state.ts";
import { lastUseOf } from "./last_use.ts";
import type { QuotaDeps } from "./quota.ts";
import { formerHostnameOf } from "./server_record.ts";
import { type Space, type SpaceStatus, statusOf } from "./space.ts";
import { isProblem, STATUSES, statusReader } from "./status.ts";
import { isOutdated } from "./updates.ts";

/** The values of the `state` filter. */
export const SPACE_STATUSES = [
  "running",
  "stopped",
  "starting",
  "stopping",
  "failed",
  "waiting",
] as const satisfies readonly SpaceStatus[];

const UNIT_MS: Readonly<Record<string, number>> = { h: 3_600_000, d: 86_400_000, w: 604_800_000 };

const name = emptyAsOmitted(z.string().max(256));
const duration = emptyAsOmitted(
  z.string().regex(/^\d{1,5}[hdw]$/, "must be a number of hours, days or weeks, such as 12h, 30d or 2w"),
);

/** Conditions that a space must all meet, under their API names. Accepts the strings of a query. */
export const SpaceFilter = z.object({
  template: name.describe("Name or ID of the template"),
  server: name.describe("Hostname or ID of the host"),
  zone: name,
  state: emptyAsOmitted(z.enum(SPACE_STATUSES)),
  status: emptyAsOmitted(z.enum(["problem", ...Object.keys(STATUSES)]))
    .describe('The code of the derived status, or "problem" for any warning or error'),
  outdated: emptyAsOmitted(z.union([z.boolean(), z.enum(["true", "false"])], "must be true or false")),
  unused_for: duration.describe("Neither used nor created within this time, such as 12h, 30d or 2w"),
  used_within: duration.describe("Used within this time"),
});

/** The names of the filters. */
export const FILTER_NAMES = SpaceFilter.keyof().options;

type FilterDeps = Pick<QuotaDeps, "node" | "resources">;

/**
 * Keeps the spaces that match a {@link SpaceFilter}. An unknown template, server or zone is an error, because a
 * misspelled name must not look like a finished rollout.
 */
export function filterSpaces(
  deps: FilterDeps,
  principal: Principal,
  spaces: readonly Space[],
  input: unknown,
): Space[] | Rejection {
  const { node, resources: { templates } } = deps;
  const checked = check(SpaceFilter, input);
  if (!checked.ok) return { kind: "invalid", fields: checked.fields };
  const { template, server, zone, state, status, outdated, unused_for, used_within } = checked.value;
  const conditions: Array<(space: Space) => boolean> = [];
  if (template !== undefined) {
    const id = templates.get(OPERATOR, template)?.id, matches = (space: Space) => space.template_id === id;
    // A space shows the name of its template even to users who cannot read that template.
    if (templates.get(principal, template) === undefined && !spaces.some(matches)) {
      return invalid("template", `"${template}" is not a known template`);
    }
    conditions.push(matches);
  }
  if (server !== undefined) {
    const ids = serversNamed(node, server);
    const matches = ({ node_id }: Space) =>
      node_id === server || ids.has(node_id) || lineKey(formerHostnameOf(node, node_id) ?? node_id) === lineKey(server);
    if (ids.size === 0 && !spaces.some(matches)) return invalid("server", `"${server}" is not a known server`);
    conditions.push(matches);
  }
  if (zone !== undefined) {
    const matches = (space: Space) => space.zone === zone;
    if (!node.status().members.some(({ metadata }) => metadata?.zone === zone) && !spaces.some(matches)) {
      return invalid("zone", `"${zone}" is not a known zone`);
    }
    conditions.push(matches);
  }
  const nowMs = node.agreedWallMs(), agoMs = (text: string) => nowMs - parseInt(text) * UNIT_MS[text.slice(-1)];
  if (unused_for) conditions.push((space) => (lastUseOf(space) ?? space.created_at_ms) <= agoMs(unused_for));
  if (used_within) conditions.push((space) => (lastUseOf(space) ?? -Infinity) > agoMs(used_within));
  if (state !== undefined) conditions.push((space) => shownStatusOf(node, space) === state);
  if (status !== undefined) {
    const derive = statusReader(node);
    conditions.push((space) => status === "problem" ? isProblem(derive(space)) : derive(space).code === status);
  }
  if (outdated !== undefined) conditions.push((space) => String(isOutdated(deps, space)) === String(outdated));
  return spaces.filter((space) => conditions.every((matches) => matches(space)));
}

/** Returns the status that lists show, which is `waiting` while a request cannot reach the host. */
export function shownStatusOf(node: Node, space: Space): SpaceStatus {
  const isPending = space.wanted.request !== (space.state?.request ?? "");
  return statusOf(space, !isPending || hostStateOf(node, space) === "reachable");
}

/** Hostnames need not be unique. */
function serversNamed(node: Node, name: string): Set<string> {
  const named = node.status().members.filter(({ id, label, metadata }) =>
    [id, label, metadata?.hostname ?? ""].some((known) => lineKey(known) === lineKey(name))
  );
  return new Set(named.map(({ id }) => id));
}
