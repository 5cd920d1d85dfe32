import type { Context } from "hono";
import type { Child, FC } from "hono/jsx";
import { Permission, type Principal } from "../../../model/accounts/mod.ts";
import type { Template } from "../../../model/resources/mod.ts";
import { canManageFor, type DeletedSpace, isUpdating, type Space, statusOf } from "../../../model/spaces/mod.ts";
import { PAGE_ROWS_MAX } from "../listing.ts";
import { Icon } from "../parts/icon.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { notableOperations } from "../parts/operation_notice.tsx";
import { QuotaWarning } from "../parts/space_notice.tsx";
import {
  addressOf,
  FilterForm,
  filterOf,
  isFiltered,
  type ListFilter,
  type Selection,
  selectSpaces,
} from "../parts/space_filters.tsx";
import { rejectionText } from "../form_errors.ts";
import { SpaceRow } from "../parts/space_row.tsx";
import { distanceText, signalOf } from "../parts/space_state.tsx";
import { Pager } from "../parts/table.tsx";
import type { SignedIn, Site } from "../site.ts";
import { isPartWanted, liveMs, LiveNews } from "../parts/live.tsx";
import { type SpaceView, spaceViewer } from "../space_view.ts";
import { FirstSpace } from "./first_space.tsx";
import { usableTemplates } from "./new_space.tsx";

/** A shorter list of the user's own spaces shows its filters on request. */
const SEARCHED_MIN = 12;

type Viewer = (space: Space) => SpaceView;

/** Renders `/spaces`: the user's own and shared spaces. */
export async function spacesPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { principal } = c.var;
  const filter = filterOf(c, principal);
  const selection = selectSpaces(site, principal, filter), { spaces } = selection;
  const view = spaceViewer(site, principal);
  const templates = spaces.length === 0 ? await usableTemplates(site, principal) : [];
  const list = await spaceList({ site, principal, selection, templates, filter, view });
  if (isPartWanted(c)) return await c.html(String(list));
  const form = <FilterForm {...{ site, filter, selection }} />;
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
      {showsFilters(spaces, filter) ? form : spaces.length > 1 && (
        <details>
          <summary class="button">Filter</summary>
          {form}
        </details>
      )}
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

function showsFilters(spaces: readonly Space[], filter: ListFilter): boolean {
  return spaces.length >= SEARCHED_MIN || (spaces.length > 0 && (filter.everybody || isFiltered(filter)));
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
      <Zones spaces={spaces} filter={filter} view={view} seesAll={principal.can(Permission.ManageSpaces)} />
      {spaces.length > 1 && <BulkLinks {...{ site, principal, matching, filter }} />}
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
                view={view}
                operations={operations[index]}
                editsTemplates={editsTemplates}
                showsLastUse={filter.everybody || "unused_for" in filter.conditions}
                nowMs={site.clock.wallMs()}
              />
            ))}
          </ul>
        )}
      <Pager page={page} pages={pages} addressOf={(page) => addressOf({ ...filter, page })} />
      <Deleted
        spaces={site.spaces.service.deletedSpaces(principal, filter.everybody ? undefined : principal.userId)}
      />
      {spaces.length === 0 && !principal.can(Permission.ManageSpaces) ? null : (
        <p class="small">
          <a href="/volumes">Unused volumes</a>
        </p>
      )}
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
                Restore<span class="visually-hidden">{` ${name}`}</span>
              </button>
            </form>
          </li>
        ))}
      </ul>
    </details>
  );

/** The zone and owner filters. */
const Zones: FC<{ spaces: readonly Space[]; filter: ListFilter; view: Viewer; seesAll: boolean }> = (
  { spaces, filter, view, seesAll },
) => {
  const zones = Map.groupBy(spaces, ({ zone }) => zone);
  if (zones.size <= 1 && !seesAll) return null;
  const link = (zone: string, label: Child, count: number, title?: string) => (
    <a
      class="button plain"
      href={addressOf({ ...filter, zone, page: 1 })}
      aria-current={zone === filter.zone ? "page" : undefined}
      title={title}
    >
      {label} <span class="quiet">{count}</span>
    </a>
  );
  return (
    <nav class="row" aria-label="Filters">
      {zones.size <= 1 ? null : (
        <>
          {link("", "All", spaces.length)}
          {[...zones].map(([zone, spaces]) => {
            const { server } = view(spaces[0]);
            return link(
              zone,
              <>
                <Icon name={signalOf(server)} /> {zone}
              </>,
              spaces.length,
              distanceText(server),
            );
          })}
        </>
      )}
      {seesAll
        ? (
          <a
            class={zones.size <= 1 ? "button" : "button plain end"}
            href={addressOf({ ...filter, everybody: !filter.everybody, zone: "", page: 1 })}
          >
            {filter.everybody ? "My spaces" : "All users"}
          </a>
        )
        : null}
    </nav>
  );
};

/** Links to the confirmations for stopping and updating the matching spaces. */
const BulkLinks: FC<{ site: Site; principal: Principal; matching: readonly Space[]; filter: ListFilter }> = (
  { site, principal, matching, filter },
) => {
  const managed = matching.filter(({ user_id }) => canManageFor(principal, user_id));
  const active = managed.filter((space) => !["stopped", "stopping"].includes(statusOf(space))).length;
  const outdated = managed.filter((space) => site.spaces.service.isOutdated(space) && !isUpdating(space)).length;
  const link = (action: string, label: string) => (
    <a class="button" href={addressOf({ ...filter, page: 1 }, `/spaces/-/${action}`)}>{label}</a>
  );
  return active + outdated === 0 ? null : (
    <div class="row" id="bulk">
      {outdated > 0 && link("update", `Update ${outdated} outdated…`)}
      {active > 0 && link("stop", `Stop ${active} ${active === 1 ? "space" : "spaces"}…`)}
    </div>
  );
};
