import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { describeChanges, isChangeProperty, Permission } from "../../../model/accounts/mod.ts";
import { type AuditEntry, AuditView } from "../../../model/audit/mod.ts";
import { parseRfc3339 } from "../../../base/mod.ts";
import { browserName } from "../browser_name.ts";
import { pageIn, searchIn } from "../listing.ts";
import { page, PageTitle } from "../parts/layout.tsx";
import { MissingServers } from "../parts/missing_servers.tsx";
import { Moment } from "../parts/moment.tsx";
import { Pager, Table } from "../parts/table.tsx";
import type { SignedIn, Site } from "../site.ts";

const PAGE_ITEMS = 50;
const DAY_MS = 86_400_000;

/** The filter, as given in the query string. */
interface Filter {
  readonly q: string;
  readonly actor: string;
  readonly event: string;
  /** Days like 2026-01-31, both inclusive, in UTC. */
  readonly from: string;
  readonly to: string;
  /** Empty for all servers. */
  readonly scope: "server" | "";
  /** From 1. */
  readonly page: number;
}

/** Renders `/audit-log`, by default with the merged entries of all servers. */
export async function auditLogPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const filter = filterOf(c);
  const isCluster = site.node.status().members.length > 1;
  const isMerged = isCluster && filter.scope === "";
  const { count, items, missing_servers } = await new AuditView(site).find({
    text: filter.q,
    actor: filter.actor,
    event: filter.event,
    fromMs: dayMs(filter.from),
    toMs: endOfDayMs(filter.to),
  }, { scope: isMerged ? "cluster" : "server", start: (filter.page - 1) * PAGE_ITEMS, itemsMax: PAGE_ITEMS });
  const { principal } = c.var;
  const title = "Audit Log";
  const content = (
    <>
      <PageTitle
        title={title}
        lead={`Actions recorded by ${isMerged ? "all servers of the cluster" : "this server"}, newest first.`}
      >
        {principal.can(Permission.DownloadAuditLogs)
          ? <a class="button" href={`/api/audit-logs/export?${exportQuery(filter, { isMerged })}`}>Download</a>
          : null}
      </PageTitle>
      <MissingServers what="Entries" servers={missing_servers} />
      <FilterForm filter={filter} isCluster={isCluster} />
      <div class="row">
        <p class="quiet" role="status">{`${count.toLocaleString("en")} ${count === 1 ? "entry" : "entries"}`}</p>
        {query({ ...filter, page: 1 }) === "" ? null : <a href="/audit-log">Show all</a>}
      </div>
      {items.length === 0
        ? (
          <div class="card empty">
            <h2>No results</h2>
          </div>
        )
        : <Entries items={items} isMerged={isMerged} nowMs={site.clock.wallMs()} />}
      <Pager
        page={filter.page}
        pages={Math.max(1, Math.ceil(count / PAGE_ITEMS))}
        addressOf={(page) => `/audit-log?${query({ ...filter, page })}`}
        back="Newer"
        on="Older"
      />
    </>
  );
  return await page(c, site, { title, active: "/audit-log", scripts: ["moments.js"] }, content);
}

const FilterForm: FC<{ filter: Filter; isCluster: boolean }> = ({ filter, isCluster }) => (
  <form method="get" action="/audit-log" class="fields tight" role="search">
    <Field name="q" label="Search" value={filter.q} type="search" />
    <Field name="actor" label="Actor" value={filter.actor} />
    <Field name="event" label="Event" value={filter.event} />
    <Field name="from" label="From" value={filter.from} type="date" />
    <Field name="to" label="To" value={filter.to} type="date" />
    {isCluster
      ? (
        <div class="field">
          <label for="scope">Servers</label>
          <select id="scope" name="scope">
            <option value="">All servers</option>
            <option value="server" selected={filter.scope === "server"}>This server</option>
          </select>
        </div>
      )
      : null}
    <button class="button" type="submit">Filter</button>
  </form>
);

const Field: FC<{ name: string; label: string; value: string; type?: "text" | "date" | "search" }> = (
  { name, label, value, type = "text" },
) => (
  <div class="field">
    <label for={name}>{label}</label>
    <input id={name} name={name} type={type} value={value} autocomplete="off" />
  </div>
);

const Entries: FC<{ items: readonly AuditEntry[]; isMerged: boolean; nowMs: number }> = (
  { items, isMerged, nowMs },
) => (
  <div class="sheet">
    <Table
      label="Audit log"
      rows={items}
      columns={[
        { label: "Time", cell: ({ when }) => <Moment atMs={Date.parse(when)} nowMs={nowMs} /> },
        ...isMerged ? [{ label: "Server", value: ({ server }: AuditEntry) => server }] : [],
        { label: "Actor", value: ({ actor }) => actor === "" ? "–" : actor },
        { label: "Event", value: ({ event }) => event },
        { label: "Details", value: ({ details }) => details, breakable: true },
        { label: "More", cell: (item) => <span class="quiet">{moreText(item)}</span>, breakable: true },
      ]}
    />
  </div>
);

/** Formats an entry's properties, omitting the record ID. */
function moreText({ properties }: AuditEntry): string {
  const others = Object.entries(properties).filter(([name, text]) =>
    name !== "id" && text !== "" && !isChangeProperty(name)
  )
    .map(([name, text]) => name === "user_agent" ? browserName(text) : `${name.replaceAll("_", " ")}: ${text}`);
  return [...describeChanges(properties), ...others].join(" · ");
}

function filterOf(c: Context): Filter {
  const text = (name: string) => searchIn(c.req.query(name));
  const day = (name: string) => dayMs(text(name)) === undefined ? "" : text(name);
  return {
    q: text("q"),
    actor: text("actor"),
    event: text("event"),
    from: day("from"),
    to: day("to"),
    scope: text("scope") === "server" ? "server" : "",
    page: pageIn(c.req.query("page")),
  };
}

function query({ page, ...filter }: Filter): string {
  const parameters = new URLSearchParams(Object.entries(filter).filter(([, text]) => text !== ""));
  if (page > 1) parameters.set("page", String(page));
  return parameters.toString();
}

function exportQuery({ q, actor, event, from, to }: Filter, { isMerged }: { isMerged: boolean }): string {
  const times = { from, to: to === "" ? "" : new Date(endOfDayMs(to)!).toISOString() };
  return new URLSearchParams(
    Object.entries({ q, actor, event, ...times, scope: isMerged ? "cluster" : "" }).filter(([, text]) => text !== ""),
  )
    .toString();
}

/** Returns the start of a day in UTC, or undefined for an invalid date. */
function dayMs(day: string): number | undefined {
  return /^\d{4}-\d{2}-\d{2}$/.test(day) ? parseRfc3339(day) : undefined;
}

function endOfDayMs(day: string): number | undefined {
  const ms = dayMs(day);
  return ms === undefined ? undefined : ms + DAY_MS - 1;
}
