/** The filters of the list of spaces, which bulk actions share. */
import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { searchKey } from "../../../base/mod.ts";
import { Permission, type Principal, type Rejection } from "../../../model/accounts/mod.ts";
import { type Space, STATUSES } from "../../../model/spaces/mod.ts";
import { serverName } from "../cluster_summary.ts";
import { pageIn, searchIn } from "../listing.ts";
import type { Site } from "../site.ts";

/** The conditions that have a menu, under the names of `SpaceFilter`. `state` has one only if a link sets it. */
const CONDITIONS = ["template", "server", "state", "status", "outdated", "unused_for"] as const;

const STATUS_OPTIONS = [
  ["problem", "Any problem"],
  ...Object.entries(STATUSES).map(([code, { label }]) => [code, label]),
];
const UNUSED_FOR = [["1d", "a day"], ["7d", "a week"], ["30d", "30 days"], ["90d", "90 days"]];

/** The list's filters, from the query string. */
export interface ListFilter {
  /** Shows all users' spaces, which requires Manage Spaces. */
  readonly everybody: boolean;
  /** "" for all. */
  readonly zone: string;
  readonly search: string;
  /** Those of {@link CONDITIONS} that are set. */
  readonly conditions: Readonly<Record<string, string>>;
  /** From 1. */
  readonly page: number;
}

/** The spaces of a list before and after filtering. Nothing matches a filter that was rejected. */
export interface Selection {
  readonly spaces: readonly Space[];
  readonly matching: readonly Space[];
  readonly rejection?: Rejection;
}

/** Reads the filters of a request. */
export function filterOf(c: Context, principal: Principal): ListFilter {
  const conditions = CONDITIONS.map((name) => [name, searchIn(c.req.query(name))]).filter(([, value]) => value !== "");
  return {
    everybody: c.req.query("who") === "everybody" && principal.can(Permission.ManageSpaces),
    zone: c.req.query("zone") ?? "",
    search: searchIn(c.req.query("q")),
    conditions: Object.fromEntries(conditions),
    page: pageIn(c.req.query("page")),
  };
}

/** Returns the URL of the list, or of another page, with these filters. */
export function addressOf({ everybody, zone, search, conditions, page }: ListFilter, path = "/spaces"): string {
  const values = { who: everybody ? "everybody" : "", zone, q: search, ...conditions, page: page > 1 ? `${page}` : "" };
  const query = new URLSearchParams(Object.entries(values).filter(([, value]) => value !== "")).toString();
  return query === "" ? path : `${path}?${query}`;
}

/** Checks whether a search or menu narrows the list. */
export function isFiltered({ search, conditions }: ListFilter): boolean {
  return search !== "" || Object.keys(conditions).length > 0;
}

/** Applies the filters to the user's own and shared spaces, or to those of all users. */
export function selectSpaces(site: Site, principal: Principal, filter: ListFilter): Selection {
  const { spaces: { service }, resources: { users } } = site, { everybody, zone, search, conditions } = filter;
  const spaces = service.list(principal, everybody ? undefined : principal.userId);
  const filtered = service.filter(principal, spaces, conditions);
  if (!Array.isArray(filtered)) return { spaces, matching: [], rejection: filtered };
  const wanted = searchKey(search);
  const wordsOf = ({ name, description, user_id }: Space) =>
    [name, description, everybody ? users.nameOf(user_id) : ""].join(" ");
  const matching = filtered.filter((space) =>
    (zone === "" || space.zone === zone) && (wanted === "" || searchKey(wordsOf(space)).includes(wanted))
  );
  return { spaces, matching };
}

/** The search field and the filter menus, which offer the templates and servers of the listed spaces. */
export const FilterForm: FC<{ site: Site; filter: ListFilter; selection: Selection }> = (
  { site: { node }, filter, selection: { spaces, matching } },
) => {
  const members = new Map(node.status().members.map((member) => [member.id, serverName(member)]));
  const optionsOf = (idOf: (space: Space) => string, nameOf: (id: string) => unknown) =>
    [...new Set(spaces.map(idOf))].filter(Boolean).map((id) => [id, String(nameOf(id) ?? id)])
      .sort(([, a], [, b]) => a.localeCompare(b));
  const templates = optionsOf(({ template_id }) => template_id, (id) => node.get("template", id)?.fields.name);
  const menu = (name: typeof CONDITIONS[number], label: string, any: string, options: readonly string[][]) => {
    const chosen = filter.conditions[name] ?? "";
    const unlisted = chosen === "" || options.some(([value]) => value === chosen) ? [] : [[chosen, chosen]];
    return (
      <select name={name} aria-label={label}>
        {[["", any], ...options, ...unlisted].map(([value, text]) => (
          <option value={value} selected={value === chosen}>{text}</option>
        ))}
      </select>
    );
  };
  return (
    <form class="row" method="get" action="/spaces" role="search" data-filter="">
      {filter.everybody ? <input type="hidden" name="who" value="everybody" /> : null}
      {filter.zone === "" ? null : <input type="hidden" name="zone" value={filter.zone} />}
      <label class="visually-hidden" for="q">Search</label>
      <input id="q" name="q" type="search" value={filter.search} autocomplete="off" placeholder="Search spaces" />
      {menu("template", "Template", "Any template", templates)}
      {menu("server", "Server", "Any server", optionsOf(({ node_id }) => node_id, (id) => members.get(id)))}
      {menu("status", "Status", "Any status", STATUS_OPTIONS)}
      {"state" in filter.conditions && menu("state", "State", "Any state", [])}
      {menu("outdated", "Version", "Any version", [["true", "Outdated"], ["false", "Up to date"]])}
      {menu("unused_for", "Last use", "Any last use", UNUSED_FOR.map(([value, text]) => [value, `Unused for ${text}`]))}
      <noscript>
        <button class="button" type="submit">Search</button>
      </noscript>
      <span class="quiet end" id="count" role="status">{`${matching.length} of ${spaces.length}`}</span>
    </form>
  );
};
