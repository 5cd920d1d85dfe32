import type { Context } from "hono";
import type { Child, FC } from "hono/jsx";
import { Permission, type Principal } from "../../../model/accounts/mod.ts";
import type { Template } from "../../../model/resources/mod.ts";
import { canManageFor, type DeletedSpace, isUpdating, type Space, statusOf } from "../../../model/spaces/mod.ts";
import { PAGE_ROWS_MAX } from "../listing.ts";
import { GettingStarted } from "../parts/getting_started.tsx";
import { Icon } from "../parts/icon.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { notableOperations } from "../parts/operation_notice.tsx";
import { QuotaWarning } from "../parts/space_notice.tsx";
import {
  addressOf,
  filterOf,
  type ListFilter,
  type Selection,
  selectSpaces,
  Toolbar,
} from "../parts/space_filters.tsx";
import { rejectionText } from "../form_errors.ts";
import { SpaceRow } from "../parts/space_row.tsx";
import { Pager } from "../parts/table.tsx";
import type { SignedIn, Site } from "../site.ts";
import { isPartWanted, liveMs, LiveNews } from "../parts/live.tsx";
import { type SpaceView, spaceViewer } from "../space_view.ts";
import { FirstSpace } from "./first_space.tsx";
import { usableTemplates } from "./new_space.tsx";

type Viewer = (space: Space) => SpaceView;

/** Renders `/spaces`: the user's own and shared spaces. */
export async function spacesPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { principal } = c.var;
  const filter = filterOf(c, principal);
  const selection = selectSpaces(site, principal, filter), { spaces } = selection;
  const view = spaceViewer(site, principal);
  const templates = spaces.length === 0 ? await usableTemplates(site, principal) : [];
  const list = await spaceList({ site, principal, selection, templates, filter, view });
  const bulkMenu = <BulkMenu {...{ site, principal, filter }} matching={selection.matching} />;
  if (isPartWanted(c)) return await c.html(String(list) + String(bulkMenu));
  const owners = principal.can(Permission.ManageSpaces) && <OwnerSwitch filter={filter} />;
  const content = (
    <>
      <PageTitle title="Spaces">
        <LiveNews />
        <span class="quiet wide">{quotaText(site, principal)}</span>
        {spaces.length === 0 ? null : (
          <a class="button primary" href="/spaces/create">
            <Icon name="plus" />New space
          </a>
        )}
      </PageTitle>
      <GettingStarted site={site} principal={principal} />
      {spaces.length === 0 ? owners : <Toolbar {...{ site, filter, selection }}>{owners}{bulkMenu}</Toolbar>}
      {list}
    </>
  );
  return await page(
    c,
    site,
    { title: "Spaces", active: "/spaces", scripts: ["live.js", "moments.js", "filter.js"] },
    content,
  );
}

function quotaText(site: Site, { userId }: Principal): string {
  const { limits, used } = site.spaces.service.quotaOf(userId);
  return limits.max_spaces === 0 ? "" : `${used.spaces} of ${limits.max_spaces} in use`;
}

async function spaceList({ site, principal, selection: { spaces, matching, rejection }, templates, filter, view }: {
  site: Site;
  principal: Principal;
  selection: Selection;
  /** Offered when the list is empty. */
  templates: readonly Template[];
  filter: ListFilter;
  view: Viewer;
}): Promise<Child> {
  const pages = Math.max(1, Math.ceil(matching.length / PAGE_ROWS_MAX));
  const page = Math.min(filter.page, pages);
  const shown = matching.slice((page - 1) * PAGE_ROWS_MAX, page * PAGE_ROWS_MAX).map(view);
  const operations = await Promise.all(shown.map(({ space }) => notableOperations(site, space)));
  const editsTemplates = principal.can(Permission.ManageTemplates);
  return (
    <div id="results" class="stack tight" data-live={liveMs(shown)}>
      <QuotaWarning warning={site.spaces.service.quotaWarning(principal.userId)} />
      {spaces.length === 0
        ? <FirstSpace templates={templates} principal={principal} />
        : matching.length === 0
        ? (
          <div class="card empty">
            <h2>No matching spaces</h2>
            <p>
              {rejection && `${rejectionText(rejection, "filter")} `}
              <a href={addressOf({ ...filter, search: "", zone: "", conditions: {}, page: 1 })}>Show all</a>
            </p>
          </div>
        )
        : (
          <ul class="sheet list" aria-label={filter.everybody ? "All spaces" : "Your spaces"}>
            {shown.map((view, index) => (
              <SpaceRow
                site={site}
                view={view}
                operations={operations[index]}
                editsTemplates={editsTemplates}
                showsLastUse={filter.everybody || "unused_for" in filter.conditions}
                nowMs={site.clock.wallMs()}
              />
            ))}
          </ul>
        )}
      <SelectionBar filter={filter} />
      <Pager page={page} pages={pages} addressOf={(page) => addressOf({ ...filter, page })} />
      <Deleted
        spaces={site.spaces.service.deletedSpaces(principal, filter.everybody ? undefined : principal.userId)}
      />
    </div>
  );
}

/** Spaces whose volumes are still on this server. */
const Deleted: FC<{ spaces: readonly DeletedSpace[] }> = ({ spaces }) =>
  spaces.length === 0 ? null : (
    <details class="sheet" id="deleted">
      <summary class="card-head">
        <Icon name="chevron-right" />
        <h2>Deleted</h2>
        <span class="quiet">{`${spaces.length}, kept here for a week`}</span>
      </summary>
      <ul class="list">
        {spaces.slice(0, PAGE_ROWS_MAX).map(({ space_id: id, space: { name, description } }) => (
          <li id={`deleted-${id}`}>
            <div class="grow">
              {name}
              <small>{description}</small>
            </div>
            <form method="post" action={`/spaces/${id}/undelete`} data-act="">
              <button class="button" type="submit">
                Undelete<span class="visually-hidden">{` ${name}`}</span>
              </button>
            </form>
          </li>
        ))}
      </ul>
    </details>
  );

/** Switches between the user's own spaces and those of all users. */
const OwnerSwitch: FC<{ filter: ListFilter }> = ({ filter: { everybody } }) => (
  <nav class="segments" aria-label="Owner">
    <a class="button plain" href="/spaces" aria-current={everybody ? undefined : "page"}>My spaces</a>
    <a class="button plain" href="/spaces?who=everybody" aria-current={everybody ? "page" : undefined}>All users</a>
  </nav>
);

/** Links to the confirmations for stopping and updating all matching spaces, including those on other pages. */
const BulkMenu: FC<{ site: Site; principal: Principal; matching: readonly Space[]; filter: ListFilter }> = (
  { site, principal, matching, filter },
) => {
  const managed = matching.filter(({ user_id }) => canManageFor(principal, user_id));
  const active = managed.filter((space) => !["stopped", "stopping"].includes(statusOf(space))).length;
  const outdated = managed.filter((space) => site.spaces.service.isOutdated(space) && !isUpdating(space)).length;
  const pathOf = (action: string) => addressOf({ ...filter, page: 1 }, `/spaces/-/${action}`);
  return (
    <div id="bulk" data-live="" data-filtered="">
      {active + outdated > 0 && (
        <details class="more" name="more">
          <summary class="button">Bulk actions</summary>
          <div class="menu-list">
            <small>All matching spaces</small>
            {outdated > 0 && <a href={pathOf("update")}>{`Update ${outdated} outdated…`}</a>}
            {active > 0 && <a href={pathOf("stop")}>{`Stop ${active} ${active === 1 ? "space" : "spaces"}…`}</a>}
          </div>
        </details>
      )}
    </div>
  );
};

/**
 * The actions on the checked rows, which lead to a confirmation. It needs no script: the style sheet shows the bar while
 * a row is checked, and counts the rows. The hidden fields let the confirmation link back to the filtered list.
 */
const SelectionBar: FC<{ filter: ListFilter }> = ({ filter }) => (
  <form id="selection" class="row selection" method="get" action="/spaces/-/stop" aria-label="Selected spaces">
    {[...new URLSearchParams(addressOf(filter, ""))].map(([name, value]) => (
      <input type="hidden" name={name} value={value} />
    ))}
    <strong>selected</strong>
    <button class="button" type="submit">Stop…</button>
    <button class="button" type="submit" formaction="/spaces/-/update">Update…</button>
    <button class="button plain" type="reset">Clear</button>
  </form>
);
