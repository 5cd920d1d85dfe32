import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { Permission, type Principal } from "../../../model/accounts/mod.ts";
import { searchKey } from "../../../base/mod.ts";
import { valueOf } from "../../../model/resources/mod.ts";
import { searchIn } from "../listing.ts";
import { type MenuItem, menuSections } from "../menu.ts";
import { Icon, type IconName } from "../parts/icon.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import type { SignedIn, Site } from "../site.ts";
import { ACCOUNT_SECTIONS } from "./account_layout.tsx";
import { textOf } from "../values.ts";

/** Maximum results per kind. */
const RECORDS_SHOWN_MAX = 5;

interface Hit {
  readonly path: string;
  readonly icon: IconName;
  readonly label: string;
  readonly detail?: string;
  /** Further words that the search matches. */
  readonly keywords?: string;
}

/** Renders `/search`: pages, actions and records. `search.js` displays the results in a dialog. */
export async function searchPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { principal } = c.var;
  const text = searchIn(c.req.query("q"));
  const records = await recordsOf(principal, site, text);
  const content = (
    <>
      <PageTitle title="Search" />
      <form class="row" method="get" action="/search" role="search">
        <label class="visually-hidden" for="q">Search</label>
        <input
          id="q"
          name="q"
          type="search"
          value={text}
          autocomplete="off"
          placeholder="Search or run a command"
        />
        <button class="button" type="submit">Search</button>
      </form>
      <div class="card" id="found">
        <Found principal={principal} site={site} wanted={searchKey(text)} records={records} />
      </div>
    </>
  );
  return await page(c, site, { title: "Search" }, content);
}

const Found: FC<{ principal: Principal; site: Site; wanted: string; records: readonly Hit[] }> = (
  { principal, site, wanted, records },
) => {
  const items = menuSections(principal, { clustered: site.node.status().clustered }).flatMap((part) => part.items);
  const matches = ({ label, detail = "", keywords = "" }: Hit) =>
    wanted.split(" ").every((word) => searchKey(`${label} ${detail} ${keywords}`).includes(word));
  const account: Hit = { path: "/account", icon: "user", label: "My account" };
  const parts: Array<{ title: string; hits: readonly Hit[] }> = [
    { title: "Records", hits: records },
    { title: "Go to", hits: [...items, account].filter(matches) },
    { title: "My account", hits: wanted === "" ? [] : ACCOUNT_SECTIONS.filter(matches) },
    { title: "New", hits: items.flatMap((item) => newOf(item, principal)).filter(matches) },
  ].filter(({ hits }) => hits.length > 0);
  if (parts.length === 0) return <p role="status">No results.</p>;
  return (
    <>
      {parts.map(({ title, hits }) => (
        <div class="menu-list">
          <small>{title}</small>
          {hits.map(({ path, icon, label, detail }) => (
            <a href={path}>
              <Icon name={icon} />
              {label}
              {detail === undefined ? null : <span class="quiet">{detail}</span>}
            </a>
          ))}
        </div>
      ))}
    </>
  );
};

function newOf({ path, label, createdBy }: MenuItem, principal: Principal): Hit[] {
  if (createdBy === undefined || !principal.can(createdBy)) return [];
  return [{ path: `${path}/create`, icon: "plus", label: `New ${label.toLowerCase().slice(0, -1)}` }];
}

/** Own spaces, and records that the visitor may edit. */
async function recordsOf(principal: Principal, site: Site, text: string): Promise<Hit[]> {
  if (text === "") return [];
  const hits = spacesOf(principal, site, searchKey(text));
  for (const collection of site.resources.all) {
    const { permission, many, one, icon, nameField } = collection.kind;
    if (permission === undefined || !principal.can(permission)) continue;
    for (const item of await collection.search(principal, text, RECORDS_SHOWN_MAX)) {
      if (collection.isBuiltIn(item.id)) continue;
      const path = `/${many}/${encodeURIComponent(item.id)}/edit`;
      hits.push({ path, icon, label: textOf(valueOf(item, nameField)), detail: textOf(valueOf(item, "email")) || one });
    }
  }
  return hits;
}

function spacesOf(principal: Principal, { spaces }: Site, wanted: string): Hit[] {
  if (!principal.can(Permission.UseSpaces)) return [];
  return spaces.service.list(principal, principal.userId)
    .filter(({ name, description }) => searchKey(`${name} ${description}`).includes(wanted))
    .slice(0, RECORDS_SHOWN_MAX)
    .map((space) => ({
      path: `/spaces/${space.space_id}`,
      icon: "box",
      label: space.name,
      detail: space.description || "space",
    }));
}
