/** The state of a template's prebuilds on each host, and the button that builds them again. */
import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { formatBytes } from "../../../base/mod.ts";
import type { Principal } from "../../../model/accounts/mod.ts";
import type { Template } from "../../../model/resources/mod.ts";
import { authorize, findSpace, type PrebuildReport, prebuildReport } from "../../../model/spaces/mod.ts";
import { setFlash } from "../flash.ts";
import { asSentence, rejectionText } from "../form_errors.ts";
import { Card } from "../parts/card.tsx";
import { LiveNews } from "../parts/live.tsx";
import { Moment } from "../parts/moment.tsx";
import { State } from "../parts/state.tsx";
import { Table } from "../parts/table.tsx";
import type { SignedIn, Site } from "../site.ts";

const STATES = {
  waiting: { kind: "busy", label: "Waiting" },
  building: { kind: "busy", label: "Building" },
  ready: { kind: "good", label: "Ready" },
  failed: { kind: "bad", label: "Failed" },
  blocked: { kind: "warn", label: "Cannot build" },
} as const;

/** Builds update the card through space events. Polling catches the rest, such as a host that is cordoned. */
const REFRESH_MS = 10_000;

interface Props {
  readonly site: Site;
  readonly principal: Principal;
}

/** The card above a template's form. It is absent if the template has no prebuilds. */
export const PrebuildsCard: FC<Props & { template: Template }> = (props) =>
  props.template.prebuilds.length === 0 ? null : (
    <>
      <div id="prebuilds-live" data-live={REFRESH_MS}>
        <States {...props} />
      </div>
      <LiveNews />
      <script type="module" src={props.site.assets.url("live.js")}></script>
    </>
  );

const States: FC<Props & { template: Template }> = ({ site, principal, template }) => {
  const reports = site.spaces.service.prebuilds.states(template.id).map(prebuildReport),
    path = `/templates/${template.id}`;
  if (reports.length === 0) {
    return (
      <Card id="prebuild-states" title="Prebuilds">
        <p class="body">
          {template.active
            ? "No live Docker or Podman server is in the zones of this template and its prebuilds, so nothing is built."
            : "Nothing is built while the template is inactive."}
        </p>
      </Card>
    );
  }
  const actions = (
    <form class="row" method="post" action={`${path}/prebuild`}>
      <button class="button" type="submit">Build now</button>
    </form>
  );
  return (
    <Card id="prebuild-states" title="Prebuilds" more={actions}>
      <Table<PrebuildReport>
        label="Prebuilds on each server"
        rows={reports}
        columns={[
          { label: "Repository", cell: (report) => <Repository report={report} /> },
          { label: "Server", value: ({ hostname, zone }) => `${hostname} (${zone})` },
          {
            label: "Latest build",
            breakable: true,
            cell: (report) => <LatestBuild {...{ site, principal, report }} />,
          },
          {
            label: "New spaces get",
            breakable: true,
            cell: (report) => <UsedBuild report={report} nowMs={site.clock.wallMs()} />,
          },
        ]}
      />
    </Card>
  );
};

const Repository: FC<{ report: PrebuildReport }> = ({ report: { repo, branch, custom_fields } }) => (
  <>
    {repo}
    <div class="small quiet">
      {[branch || "default branch", ...custom_fields.map(({ name, value }) => `${name}=${value}`)].join(" · ")}
    </div>
  </>
);

const LatestBuild: FC<Props & { report: PrebuildReport }> = ({ site: { node }, principal, report }) => {
  const { status, error, space_id, repo, hostname } = report, space = space_id && findSpace(node, space_id);
  const canRead = space && authorize(node, principal, space, "logs").kind === "allowed";
  return (
    <>
      <div class="row">
        <State {...STATES[status]} />
        {canRead && <a href={`/spaces/${space_id}#setup`} aria-label={`Log of ${repo} on ${hostname}`}>Log</a>}
      </div>
      {error && <div class="small">{asSentence(error)}</div>}
      {error && space && !canRead && <div class="small quiet">The log requires Manage Spaces and View Logs.</div>}
    </>
  );
};

const UsedBuild: FC<{ report: PrebuildReport; nowMs: number }> = (
  { report: { built_at, commit, size_bytes }, nowMs },
) =>
  built_at === null ? <span class="quiet">The whole setup</span> : (
    <>
      Built <Moment atMs={Date.parse(built_at)} nowMs={nowMs} isPast />
      <div class="small quiet">{`${commit.slice(0, 7)} · ${formatBytes(size_bytes)}`}</div>
    </>
  );

/** Handles "Build now". */
export async function requestPrebuilds(c: Context<SignedIn>, site: Site): Promise<Response> {
  const id = c.req.param("id") ?? "", outcome = await site.spaces.service.prebuilds.request(c.var.principal, id);
  if (outcome.kind === "updated") setFlash(c, "Requested new prebuilds on every server.");
  else setFlash(c, rejectionText(outcome, "template"), { problem: true });
  return c.redirect(outcome.kind === "not_found" ? "/templates" : `/templates/${encodeURIComponent(id)}/edit`, 303);
}
