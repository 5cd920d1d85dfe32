import { type Context, Hono } from "hono";
import type { FC } from "hono/jsx";
import { type ClusterProblem, isGone } from "../../../cluster/node/mod.ts";
import { Permission, type Rejection } from "../../../model/accounts/mod.ts";
import type { DrainItem, DrainReport, ServerReport } from "../../../runtime/maintenance/mod.ts";
import { permit } from "../auth_middleware.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { asSentence, type FormErrors, formErrorsOf, rejectionText } from "../form_errors.ts";
import { AddServer } from "../parts/add_server.tsx";
import { Card } from "../parts/card.tsx";
import { serverPath } from "../parts/cluster_table.tsx";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { SelectField } from "../parts/fields.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { isPartWanted, LiveNews } from "../parts/live.tsx";
import { Moment } from "../parts/moment.tsx";
import { toneOf } from "../parts/space_state.tsx";
import { State } from "../parts/state.tsx";
import type { SignedIn, Site } from "../site.ts";
import { type SpaceView, spaceViewer } from "../space_view.ts";
import { capitalised } from "../values.ts";
import { forgetPage, recoverAllPage, submitForget, submitRecoverAll } from "./lost_server.tsx";
import { notFoundPage } from "./not_found.tsx";
import { FactCards } from "./server_facts.tsx";

const ACTIVE_REFRESH_MS = 1_000;
const IDLE_REFRESH_MS = 10_000;
const CLUSTER_INFO = { label: "Cluster Info", path: "/cluster-info" };
const ITEM_TONES = { waiting: "off", moving: "busy", moved: "good", left: "warn" } as const;

type Handler = (c: Context<SignedIn>, server: ServerReport) => Response | Promise<Response>;

/** Builds a server's page and its actions, under `/cluster-info/servers`. */
export function serverRoutes(site: Site): Hono<SignedIn> {
  const { maintenance } = site.spaces;
  const app = new Hono<SignedIn>();
  const withServer = (handler: Handler) => (c: Context<SignedIn>) => {
    const found = maintenance.describe(c.var.principal, c.req.param("id") ?? "");
    return found.kind === "ok" ? handler(c, found.value) : notFoundPage(c, site, "No server has this ID.");
  };
  const action = (done: string, act: (c: Context<SignedIn>, id: string) => Promise<{ kind: "ok" } | Rejection>) =>
    withServer(async (c, { node_id, hostname }) => {
      const outcome = await act(c, node_id);
      if (outcome.kind === "ok") setFlash(c, `${done} ${hostname}.`);
      else setFlash(c, rejectionText(outcome, "server"), { problem: true });
      return c.redirect(serverPath(node_id), 303);
    });
  app.use("*", permit(site, Permission.ManageSpaces));
  app.get("/:id", withServer((c, server) => serverPage(c, site, server)));
  app.post(
    "/:id/cordon",
    action("Cordoned", (c, id) => maintenance.setCordon(c.var.principal, id, { isCordoned: true })),
  );
  app.post(
    "/:id/uncordon",
    action("Uncordoned", (c, id) => maintenance.setCordon(c.var.principal, id, { isCordoned: false })),
  );
  app.post(
    "/:id/drain/cancel",
    action("Cancelling the drain of", (c, id) => maintenance.drainStatus(c.var.principal, id, { cancel: true })),
  );
  app.get("/:id/drain", withServer((c, server) => drainPage(c, site, server)));
  app.post(
    "/:id/drain",
    withServer(async (c, server) => {
      const zone = (await readForm(c)).line("zone");
      const outcome = await maintenance.drain(c.var.principal, server.node_id, { zone });
      if (outcome.kind === "ok") return c.redirect(serverPath(server.node_id), 303);
      return await drainPage(c, site, server, { zone, formErrors: formErrorsOf(outcome, "server") });
    }),
  );
  app.get("/:id/recover", withServer((c, server) => recoverAllPage(c, site, server)));
  app.post("/:id/recover", withServer((c, server) => submitRecoverAll(c, site, server)));
  app.get("/:id/forget", withServer((c, server) => forgetPage(c, site, server)));
  app.post("/:id/forget", withServer((c, server) => submitForget(c, site, server)));
  return app;
}

async function serverPage(c: Context<SignedIn>, site: Site, server: ServerReport): Promise<Response> {
  const { principal } = c.var, { members, problems, clustered } = site.node.status(), nowMs = site.clock.wallMs();
  const member = members.find(({ id }) => id === server.node_id)!;
  const [status, facts] = await Promise.all([
    site.spaces.maintenance.drainStatus(principal, server.node_id),
    site.serverFacts.read(member),
  ]);
  const drain = status.kind === "ok" ? status.value : null, isDraining = drain?.phase === "running";
  const view = spaceViewer(site, principal);
  const viewOf = (id: string) => [site.spaces.service.get(principal, id) ?? []].flat().map(view).at(0);
  const live = (
    <div
      id="server"
      class="split"
      data-live={isDraining ? ACTIVE_REFRESH_MS : IDLE_REFRESH_MS}
      data-said={drain?.message}
    >
      <div class="stack">
        {server.is_reachable
          ? (
            <Controls
              server={server}
              isStandalone={!clustered}
              isDraining={isDraining}
              hasEngine={facts.kind === "unknown" || facts.facts.drivers.length > 0}
              problems={problems.filter(({ nodeId }) => nodeId === member.id)}
            />
          )
          : <LostControls server={server} canForget={principal.admin} />}
        {drain && <Drain report={drain} />}
        <Spaces server={server} view={viewOf} nowMs={nowMs} />
      </div>
      <FactCards member={member} isStandalone={!clustered} outcome={facts} nowMs={nowMs} />
    </div>
  );
  if (isPartWanted(c)) return await c.html(live);
  const content = (
    <>
      <PageTitle title={server.hostname} up={clustered ? CLUSTER_INFO : undefined}>
        <LiveNews />
      </PageTitle>
      {live}
      {!clustered && <AddServer isStandalone />}
    </>
  );
  const active = clustered ? CLUSTER_INFO.path : "/server", scripts = ["live.js", "moments.js", "copy.js"];
  return await page(c, site, { title: server.hostname, active, scripts }, content);
}

interface ControlsProps {
  readonly server: ServerReport;
  /** A standalone server cannot be drained, because its spaces have nowhere to go. */
  readonly isStandalone: boolean;
  readonly isDraining: boolean;
  readonly hasEngine: boolean;
  readonly problems: readonly ClusterProblem[];
}

const Controls: FC<ControlsProps> = (
  { server: { node_id, is_cordoned, full_disk }, isStandalone, isDraining, hasEngine, problems },
) => {
  const path = serverPath(node_id);
  const state = is_cordoned
    ? <State kind="off" label="Cordoned" />
    : full_disk === "" && hasEngine
    ? <State kind="good" label="Takes new spaces" />
    : <State kind="warn" label="Takes no new spaces" />;
  return (
    <form method="post" class="sheet body stack tight" action={`${path}/${is_cordoned ? "uncordon" : "cordon"}`}>
      <h2>{state}</h2>
      {problems.map(({ severity, message, detail, remedy }) => (
        <p class={severity === "error" ? "notice bad" : "notice warn"}>
          <strong>{`${message}.`}</strong> {detail && asSentence(detail)} {remedy}
        </p>
      ))}
      <p class="quiet">
        A cordon keeps new, moved, forked and recovered spaces off this server, while its own keep running.
        {!isStandalone && " A drain also moves those to other servers."}
      </p>
      <div class="row">
        <button class="button" id="cordon" type="submit">{is_cordoned ? "Uncordon" : "Cordon"}</button>
        {isDraining
          ? (
            <button class="button" id="cancel-drain" type="submit" formaction={`${path}/drain/cancel`}>
              Cancel drain
            </button>
          )
          : !isStandalone && <a class="button" href={`${path}/drain`}>Drain…</a>}
      </div>
    </form>
  );
};

const LostControls: FC<{ server: ServerReport; canForget: boolean }> = ({ server, canForget }) => {
  const { node_id, is_cordoned, spaces } = server, path = serverPath(node_id);
  const hasLostSpaces = spaces.some(({ is_recovered }) => !is_recovered);
  return (
    <form method="post" class="sheet body stack tight" action={`${path}/${is_cordoned ? "uncordon" : "cordon"}`}>
      <h2>
        <State kind="bad" label={is_cordoned ? "Unreachable and cordoned" : "Unreachable"} />
      </h2>
      <p>
        If the server is only stopped or cut off, start or reconnect it, and it catches up. If it will not return,{" "}
        {hasLostSpaces && "recover its spaces on other servers from their snapshots, and then "}
        {canForget ? "forget it." : "ask a user with the Admin role to forget it."}
      </p>
      <div class="row">
        {hasLostSpaces && <a class="button primary" href={`${path}/recover`}>Recover all…</a>}
        {canForget && <a class="button bad" href={`${path}/forget`}>Forget…</a>}
        <button class="button plain" id="cordon" type="submit">{is_cordoned ? "Uncordon" : "Cordon"}</button>
      </div>
    </form>
  );
};

const Drain: FC<{ report: DrainReport }> = ({ report: { message, items, notes } }) => (
  <Card id="drain" title={message}>
    <ul class="list">
      {items.map((item) => <DrainRow item={item} />)}
      {notes.map((note) => <li class="quiet">{asSentence(note)}</li>)}
    </ul>
  </Card>
);

const DrainRow: FC<{ item: DrainItem }> = ({ item: { kind, name, username, status, message } }) => (
  <li>
    <div class="grow breakable">
      <strong>{name}</strong>
      <small>{`${capitalised(kind)} of ${username}${message && ` · ${message}`}`}</small>
    </div>
    <State kind={ITEM_TONES[status]} label={capitalised(status)} />
  </li>
);

const Spaces: FC<{ server: ServerReport; view: (id: string) => SpaceView | undefined; nowMs: number }> = (
  { server: { spaces, is_reachable }, view, nowMs },
) => (
  <Card id="spaces" title="Spaces" more={spaces.length}>
    {spaces.length === 0 ? <p class="body quiet">The server hosts no spaces.</p> : (
      <ul class="list">
        {spaces.map(({ space_id, name, username, last_snapshot_at: savedAt, is_recovered }) => {
          const status = view(space_id)?.derived;
          return (
            <li>
              <div class="grow">
                <a href={`/spaces/${space_id}`}>{name}</a>
                <small>
                  {`${username || "deleted user"} · `}
                  {savedAt === null ? "no snapshot" : (
                    <>
                      last snapshot <Moment atMs={Date.parse(savedAt)} nowMs={nowMs} isPast />
                    </>
                  )}
                </small>
              </div>
              {is_recovered
                ? <State kind="off" label="Already recovered" />
                : status && <State kind={toneOf(status)} label={status.label} />}
              {!is_reachable && savedAt !== null && !is_recovered
                ? <a class="button" href={`/spaces/${space_id}/recover`} aria-label={`Recover ${name}`}>Recover…</a>
                : null}
            </li>
          );
        })}
      </ul>
    )}
  </Card>
);

function drainPage(
  c: Context<SignedIn>,
  site: Site,
  { node_id, hostname, spaces }: ServerReport,
  { zone = "", formErrors }: { zone?: string; formErrors?: FormErrors } = {},
): Response | Promise<Response> {
  const others = site.node.status().members.filter((member) => member.id !== node_id && !isGone(member));
  const zones = [...new Set(others.flatMap(({ metadata }) => metadata?.zone || []))].sort();
  const up = { label: hostname, path: serverPath(node_id) };
  const text = (
    <>
      <p>
        {`This cordons ${hostname}, and moves its spaces (${spaces.length}) `}
        and users' volumes to other servers. Each space is stopped while its volumes are copied.{" "}
        <strong>Files outside volumes are lost.</strong> No volume at a target is overwritten.
      </p>
      <SelectField
        name="zone"
        label="Target zone"
        value={zone}
        errors={formErrors?.errors ?? {}}
        options={[
          { value: "", label: "Each space's own, or else the nearest" },
          ...zones.map((value) => ({ value, label: value })),
        ]}
      />
    </>
  );
  const no = { label: "Cancel", path: up.path };
  return confirmationPage(c, site, {
    title: `Drain ${hostname}`,
    up,
    active: CLUSTER_INFO.path,
    text,
    yes: "Drain server",
    no,
  }, formErrors);
}
