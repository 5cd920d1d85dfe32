/** The filters of the list of spaces, which bulk actions share. */
import type { Context } from "hono";
import type { Child, FC } from "hono/jsx";
import { searchKey } from "../../../base/mod.ts";
import { Permission, type Principal, type Rejection } from "../../../model/accounts/mod.ts";
import { type Space, STATUSES } from "../../../model/spaces/mod.ts";
import { serverName } from "../cluster_summary.ts";
import { pageIn, searchIn } from "../listing.ts";
import type { Site } from "../site.ts";
import { Icon } from "./icon.tsx";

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

/** The row above the list: the search field and the filters, followed by the children. The menus offer what the spaces use. */
export const Toolbar: FC<{ site: Site; filter: ListFilter; selection: Selection; children?: Child }> = (
  { site: { node }, filter, selection: { spaces, matching }, children },
) => {
  const members = new Map(node.status().members.map((member) => [member.id, serverName(member)]));
  const optionsOf = (idOf: (space: Space) => string, nameOf: (id: string) => unknown) =>
    [...new Set(spaces.map(idOf))].filter(Boolean).map((id) => [id, String(nameOf(id) ?? id)])
      .sort(([, a], [, b]) => a.localeCompare(b));
  const templates = optionsOf(({ template_id }) => template_id, (id) => node.get("template", id)?.fields.name);
  const values: ListFilter["conditions"] = { ...filter.conditions, zone: filter.zone };
  const activeCount = Object.values(values).filter(Boolean).length;
  const menu = (name: typeof CONDITIONS[number] | "zone", label: string, options: readonly string[][]) => {
    const chosen = values[name] ?? "";
    const unlisted = chosen === "" || options.some(([value]) => value === chosen) ? [] : [[chosen, chosen]];
    return (
      <>
        <label for={`filter-${name}`}>{label}</label>
        <select id={`filter-${name}`} name={name}>
          {[["", "Any"], ...options, ...unlisted].map(([value, text]) => (
            <option value={value} selected={value === chosen}>{text}</option>
          ))}
        </select>
      </>
    );
  };
  return (
    <form class="row toolbar" method="get" action="/spaces" role="search" data-filter="">
      {filter.everybody ? <input type="hidden" name="who" value="everybody" /> : null}
      <label class="visually-hidden" for="q">Search</label>
      <input id="q" name="q" type="search" value={filter.search} autocomplete="off" placeholder="Search spaces" />
      <details class="more" name="more">
        <summary class="button" id="filters" data-filtered="">
          <Icon name="list-filter" />Filters{activeCount > 0 && <span class="tag own">{activeCount}</span>}
        </summary>
        <div class="menu-list facts">
          {menu("status", "Status", STATUS_OPTIONS)}
          {"state" in values && menu("state", "State", [])}
          {menu("template", "Template", templates)}
          {menu("zone", "Zone", optionsOf(({ zone }) => zone, (zone) => zone))}
          {menu("server", "Server", optionsOf(({ node_id }) => node_id, (id) => members.get(id)))}
          {menu("outdated", "Version", [["true", "Outdated"], ["false", "Up to date"]])}
          {menu("unused_for", "Unused for", UNUSED_FOR)}
          <a href={filter.everybody ? "/spaces?who=everybody" : "/spaces"}>Clear</a>
          <noscript>
            <button type="submit">Apply</button>
          </noscript>
        </div>
      </details>
      <span class="quiet grow" id="count" role="status">{`${matching.length} of ${spaces.length}`}</span>
      {children}
    </form>
  );
};
