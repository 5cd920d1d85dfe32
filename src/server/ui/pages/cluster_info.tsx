import type { Context } from "hono";
import type { FC } from "hono/jsx";
import type { NodeStatus } from "../../../cluster/node/mod.ts";
import { Permission } from "../../../model/accounts/mod.ts";
import { cordonedServers } from "../../../model/spaces/mod.ts";
import { clusterSummary, spacesByServer } from "../cluster_summary.ts";
import { AddServer } from "../parts/add_server.tsx";
import { ClusterTable } from "../parts/cluster_table.tsx";
import { ClusterZones } from "../parts/cluster_zones.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { clusterAlerts, clusterChecks, HealthCard } from "../parts/health_card.tsx";
import type { SignedIn, Site } from "../site.ts";

/** Renders `/cluster-info`: health, zones and members, updated live by `/cluster-info/events`. */
export function clusterInfoPage(c: Context<SignedIn>, site: Site): Response | Promise<Response> {
  const status = site.node.status();
  const nowMs = site.clock.wallMs();
  const spaces = spacesByServer(site.node);
  const head = { title: "Cluster Info", active: "/cluster-info", scripts: ["cluster.js", "copy.js"] };
  const content = (
    <>
      <PageTitle title="Cluster Info">
        <span class="quiet" id="live">
          <noscript>
            <a href="/cluster-info">Reload to refresh</a>
          </noscript>
        </span>
        <a class="button" href="/cluster-info/opinions">Connectivity</a>
        <a class="button" href="#add-server">Add a server</a>
      </PageTitle>
      <p class="visually-hidden" id="announce" role="status"></p>
      <div class="stack" data-events="/cluster-info/events">
        <div id="summary">
          <ClusterSummaryFacts status={status} />
        </div>
        <section class="sheet" aria-labelledby="zones">
          <div class="card-head">
            <h2 id="zones" class="grow">Zones</h2>
            <span class="quiet wide">round-trip times</span>
          </div>
          <div class="body" id="picture">
            <ClusterZones
              members={status.members}
              views={site.peerViews.latest()}
              spaces={spaces}
            />
          </div>
        </section>
        <ClusterTable
          members={sorted(status)}
          recordCount={status.recordCount}
          spaces={spaces}
          cordoned={new Set(cordonedServers(site.node))}
          canManage={c.var.principal.can(Permission.ManageSpaces)}
          nowMs={nowMs}
        />
      </div>
      <AddServer />
    </>
  );
  return page(c, site, head, content);
}

/** The cluster's health and member counts. */
export const ClusterSummaryFacts: FC<{ status: NodeStatus }> = ({ status }) => {
  const summary = clusterSummary(status);
  return (
    <div class="split">
      <HealthCard needs={clusterAlerts(status)} checks={clusterChecks(status)} />
      <section class="sheet" aria-labelledby="cluster">
        <div class="card-head">
          <h2 id="cluster">{`${summary.alive} of ${summary.total} servers alive`}</h2>
        </div>
        <dl class="facts body">
          <dt>In sync</dt>
          <dd>{`${summary.inSync} of ${summary.total}`}</dd>
          <dt>Local records</dt>
          <dd>{status.recordCount.toLocaleString("en")}</dd>
          <dt>Cluster</dt>
          <dd>{status.clusterId ?? "none yet"}</dd>
        </dl>
      </section>
    </div>
  );
};

/** Sorts members by zone and address, which stays stable as states change. */
export function sorted(status: NodeStatus): NodeStatus["members"] {
  return status.members.toSorted((a, b) =>
    (a.metadata?.zone ?? "~").localeCompare(b.metadata?.zone ?? "~") ||
    (a.metadata?.address ?? "~").localeCompare(b.metadata?.address ?? "~", "en", { numeric: true }) ||
    a.id.localeCompare(b.id)
  );
}
