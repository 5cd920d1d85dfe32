import { stripVTControlCharacters } from "node:util";
import type { Context } from "hono";
import type { Child, FC } from "hono/jsx";
import { type AuditItem, Permission, type Principal } from "../../accounts/mod.ts";
import { bytesText, within } from "../../base/mod.ts";
import { ConnectError } from "../../connect/mod.ts";
import type { Space } from "../../spaces/mod.ts";
import { Icon } from "../parts/icon.tsx";
import { page } from "../parts/layout.tsx";
import { isPartWanted, liveMs, LiveNews } from "../parts/live.tsx";
import { Moment } from "../parts/moment.tsx";
import { Glyph, SpaceButtons } from "../parts/space_row.tsx";
import { SpaceNotice } from "../parts/space_notice.tsx";
import { distanceText, ImageProgress, lookOf, signalOf, SpaceState } from "../parts/space_state.tsx";
import type { SignedIn, Site } from "../site.ts";
import { type SpaceView, spaceViewer } from "../space_view.ts";
import type { Usage } from "../usage_watch.ts";

/** The last lines of a log. The command line has all. */
const LOG_LINES = 200;
/** An engine that takes longer is not waited for, in ms. */
const LOG_MS_MAX = 2_000;
/** How soon a log is read again while its page is open, in ms. */
const LOG_LIVE_MS = 2_000;
const ACTIVITIES = 8;
/** A long audit log takes a second to look through: then its own page has to do, in ms. */
const ACTIVITY_MS_MAX = 300;

/** The page of one space: what happens in it now? */
export async function spacePage(c: Context<SignedIn>, site: Site, space: Space): Promise<Response> {
  const { principal } = c.var;
  const view = spaceViewer(site, principal)(space);
  const isRunning = view.standing === "running";
  const usage = isRunning
    ? site.usages.latest(space.space_id, () => site.spaces.connector.connect(principal, space, "usage"))
    : undefined;
  const canRead = view.hasLog && Boolean(space.state?.container_id) && view.server.reach === "reached";
  const log = canRead ? await within(site.clock, LOG_MS_MAX, lastLines(site, principal, space)) : undefined;
  const nowMs = site.clock.wallMs();
  const parts = {
    head: (
      <Head
        view={view}
        nowMs={nowMs}
        principal={principal}
        liveMs={liveMs([view], isRunning ? LOG_LIVE_MS : undefined)}
      />
    ),
    log: <Log view={view} log={log} />,
    usage: <UsageCard view={view} usage={usage} />,
  };
  if (isPartWanted(c)) return await c.html(Object.values(parts).map(String).join(""));
  const { ports = [] } = view.template ?? {};
  const activity = principal.can(Permission.ViewAuditLogs) ? await lastActivity(site, space) : undefined;
  const content = (
    <>
      {parts.head}
      <div class="split">
        <div class="stack">{parts.log}</div>
        <div class="stack">
          {ports.length === 0 ? null : <Ports ports={ports} />}
          {parts.usage}
          {space.note === "" ? null : (
            <Card id="note" title="Note">
              <div class="body">{space.note.split("\n").map((line) => <p>{line === "" ? "\u00a0" : line}</p>)}</div>
            </Card>
          )}
          {activity === undefined ? null : <Activity space={space} items={activity} nowMs={nowMs} />}
        </div>
      </div>
    </>
  );
  return await page(c, site, { title: space.name, active: "/spaces", scripts: ["live.js", "moments.js"] }, content);
}

const Head: FC<{ view: SpaceView; nowMs: number; principal: Principal; liveMs: number }> = (
  { view, nowMs, principal, liveMs },
) => {
  const { space, server, template, owner } = view;
  return (
    <div class="stack tight" id="state" data-live={liveMs} data-said={`${space.name}: ${lookOf(view).label}`}>
      <div class="page-head">
        <Glyph name={template?.name ?? "?"} id={space.template_id} />
        <div class="grow">
          <h1>{space.name}</h1>
          <div class="row">
            <SpaceState view={view} nowMs={nowMs} />
            <span class="quiet">
              <Icon name={signalOf(server)} />{" "}
              {[distanceText(server), `${server.zone}, on ${server.name}`, template?.name ?? "deleted template", owner]
                .filter((text) => text !== "").join(" · ")}
            </span>
          </div>
        </div>
        <LiveNews />
        <SpaceButtons view={view} isPrimary />
      </div>
      <ImageProgress view={view} />
      <SpaceNotice view={view} editsTemplates={principal.can(Permission.ManageTemplates)} nowMs={nowMs} />
    </div>
  );
};

/** Returns the end of the log, or the reason why it cannot be read; undefined if only the host can show it. */
async function lastLines(site: Site, principal: Principal, space: Space): Promise<string | undefined> {
  try {
    using connection = await site.spaces.connector.connect(principal, space, "logs");
    connection.closed.addEventListener("abort", site.clock.after(LOG_MS_MAX, () => connection.close()));
    const lines = await Array.fromAsync(await connection.logs({ tail: LOG_LINES }));
    return lines.map(({ time, text }) => `${time.slice(11, 19)}  ${stripVTControlCharacters(text)}`).join("\n");
  } catch (error) {
    const { code, message } = ConnectError.from(error);
    return code === "misdirected" ? undefined : message;
  }
}

const Card: FC<{ id: string; title: string; more?: Child; live?: boolean; children?: Child }> = (
  { id, title, more, live = false, children },
) => (
  <section class="sheet" id={id} aria-labelledby={`${id}-title`} data-live={live ? "" : undefined}>
    <div class="card-head">
      <h2 id={`${id}-title`} class="grow">{title}</h2>
      {more === undefined ? null : <span class="quiet">{more}</span>}
    </div>
    {children}
  </section>
);

const Log: FC<{ view: SpaceView; log: string | undefined }> = (
  { view: { path, server, standing, hasLog, space }, log },
) => {
  if (log === undefined) {
    return (
      <Card id="log" title="Log" live>
        <p class="body">
          {!hasLog
            ? "Reading logs needs the permission View Logs."
            : !space.state?.container_id && standing !== "running"
            ? `It has no log yet${standing === "starting" ? "." : ": start the space first."}`
            : (
              <>
                {`Log, usage and terminal are on ${server.name}, where the space is. `}
                {server.url === "" || server.reach !== "reached"
                  ? null
                  : <a href={server.url + path}>{`Open it on ${server.name}`}</a>}
              </>
            )}
        </p>
      </Card>
    );
  }
  return (
    <section class="sheet screen" id="log" aria-labelledby="log-title" data-live="">
      <div class="card-head">
        <h2 id="log-title" class="grow">Log</h2>
        <span class="quiet">{`last ${LOG_LINES} lines, in UTC`}</span>
      </div>
      <div class="tail" tabindex={0} role="region" aria-label="Last lines of the log">
        <pre>{log === "" ? "Nothing was written yet." : log}</pre>
      </div>
    </section>
  );
};

const UsageCard: FC<{ view: SpaceView; usage: Usage | undefined }> = ({ view: { standing, server }, usage }) => {
  if (standing !== "running" || server.reach !== "reached") return <div id="usage" data-live=""></div>;
  return (
    <Card id="usage" title="Usage" more="now" live>
      {usage === undefined ? <p class="body quiet">Measuring…</p> : (
        <dl class="facts body">
          <dt>Processor</dt>
          <dd>{`${Math.round(usage.cpuPercent)} % of one CPU`}</dd>
          <dt>Memory</dt>
          <dd>
            {usage.memoryLimitBytes === 0
              ? bytesText(usage.memoryBytes)
              : `${bytesText(usage.memoryBytes)} of ${bytesText(usage.memoryLimitBytes)}`}
            {usage.memoryLimitBytes === 0 ? null : (
              <svg class="bar" aria-hidden="true">
                <rect width={`${Math.round(100 * usage.memoryBytes / usage.memoryLimitBytes)}%`} />
              </svg>
            )}
          </dd>
        </dl>
      )}
    </Card>
  );
};

const Ports: FC<{ ports: ReadonlyArray<{ readonly name: string; readonly port: number; readonly protocol: string }> }> =
  ({ ports }) => (
    <Card id="ports" title="Ports">
      <ul class="list">
        {ports.map(({ name, port, protocol }) => (
          <li>
            <div class="grow">
              {name}
              <small>{`${port} · ${protocol}`}</small>
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );

/** What was done with the space through this server, as far as that is quickly found. */
async function lastActivity(site: Site, space: Space): Promise<readonly AuditItem[]> {
  const late = new AbortController();
  const found = site.accounts.audit.find({ text: space.space_id }, { start: 0, itemsMax: ACTIVITIES }, late.signal)
    .then(({ items }) => items, () => []);
  const items = await within(site.clock, ACTIVITY_MS_MAX, found);
  late.abort(); // The rest of the log would be looked through for nobody.
  return items ?? [];
}

/** In people's words, by the event's. */
const DEEDS: Readonly<Record<string, string>> = {
  "Space Create": "created it",
  "Space Start": "started it",
  "Space Stop": "stopped it",
  "Space Restart": "restarted it",
  "Space Update": "changed it",
  "Space Undelete": "brought it back",
};

const Activity: FC<{ space: Space; items: readonly AuditItem[]; nowMs: number }> = ({ space, items, nowMs }) => (
  <Card id="activity" title="Activity" more={<a href={`/audit-log?q=${space.space_id}`}>Audit Log</a>}>
    <ul class="list">
      {items.map(({ actor, event, details, when }) => (
        <li>
          <span class="grow">{`${actor} ${DEEDS[event] ?? details}`}</span>
          <span class="quiet">
            <Moment atMs={Date.parse(when)} nowMs={nowMs} isPast />
          </span>
        </li>
      ))}
    </ul>
  </Card>
);
