import type { Context } from "hono";
import type { Child, FC } from "hono/jsx";
import type { NodeStatus } from "../../../cluster/node/mod.ts";
import { OPERATOR, Permission, type Principal } from "../../../model/accounts/mod.ts";
import type { Collection } from "../../../model/resources/mod.ts";
import { type DerivedStatus, isProblem, statusReader } from "../../../model/spaces/mod.ts";
import { beginsWithSpaces, seesServers, usesSpaces } from "../menu.ts";
import { CommandLine } from "../parts/card.tsx";
import { briefCause } from "../parts/cause.tsx";
import { serverPath } from "../parts/cluster_table.tsx";
import { GettingStarted } from "../parts/getting_started.tsx";
import { Icon, type IconName } from "../parts/icon.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import { type Alert, clusterAlerts, clusterChecks, HealthCard } from "../parts/health_card.tsx";
import type { SignedIn, Site } from "../site.ts";
import { type ClusterSummary, clusterSummary } from "../cluster_summary.ts";
import { capitalised } from "../values.ts";
import { snapshotAlerts } from "./snapshot_storage.tsx";

interface Tile {
  readonly path: string;
  readonly label: string;
  readonly value: string;
  readonly of?: string;
}

/** The statuses of the spaces that a user oversees, and the path of their list. */
interface SpaceStatuses {
  readonly path: string;
  readonly statuses: ReadonlyArray<DerivedStatus & { readonly id: string; readonly name: string }>;
}

/** Renders the dashboard: alerts, counts and shortcuts. */
export async function dashboardPage(c: Context<SignedIn>, site: Site): Promise<Response> {
  const { principal } = c.var;
  if (beginsWithSpaces(principal)) return c.redirect("/spaces", 303);
  if (site.accounts.access.permissions(principal.userId).length === 0) return await noRolePage(c, site);
  const status = site.node.status(), statusOf = statusReader(site.node, status);
  const seesCluster = status.clustered && principal.can(Permission.ViewClusterInfo);
  const seesAll = principal.can(Permission.ManageSpaces);
  const spaces: SpaceStatuses = {
    path: seesAll ? "/spaces?who=everybody" : "/spaces",
    statuses: site.spaces.service.list(principal, seesAll ? undefined : principal.userId)
      .map((space) => ({ ...statusOf(space), id: space.space_id, name: space.name })),
  };
  const spaceProblems = usesSpaces(principal) ? spaceAlerts(spaces) : [];
  // A user who may not see the spaces of others must not be told that all is healthy either.
  const hasHiddenProblems = !seesAll &&
    site.spaces.service.list(OPERATOR).some((space) =>
      space.user_id !== principal.userId && isProblem(statusOf(space))
    );
  const needs = [
    ...problemsFor(principal, status),
    ...(principal.can(Permission.ViewClusterInfo) ? snapshotAlerts(site.node) : []),
    ...spaceProblems,
    ...(hasHiddenProblems ? [OTHER_SPACES] : []),
    ...conflictsOf(principal, site),
    ...lostEditsOf(principal, site),
  ].sort((a, b) => Number(b.tone === "bad") - Number(a.tone === "bad"));
  const tiles = await tilesOf(principal, site, spaces, seesCluster ? clusterSummary(status) : undefined);
  const checks = [...(seesCluster ? clusterChecks(status) : []), { isOk: true, text: "No failed spaces" }, {
    isOk: true,
    text: "No name conflicts",
  }];
  const showsHealth = managed(principal, site).length > 0 || spaceProblems.length > 0 ||
    (needs.length > 0 && principal.can(Permission.ViewClusterInfo));
  const content = (
    <>
      <PageTitle title="Dashboard" lead={`Hello ${principal.username}.`}>
        {usesSpaces(principal) ? <NewLink path="/spaces" icon="box" label="New space" /> : null}
        {principal.can(Permission.ManageUsers) ? <NewLink path="/users" icon="user" label="New user" /> : null}
        {principal.can(Permission.ManageTemplates)
          ? <NewLink path="/templates" icon="layout-template" label="New template" />
          : null}
      </PageTitle>
      {showsHealth && needs.length > 0 && <HealthCard needs={needs} checks={checks} />}
      <GettingStarted site={site} principal={principal} />
      {showsHealth && needs.length === 0 && <HealthCard needs={needs} checks={checks} />}
      <div class="tiles">
        {tiles.map(tileOf)}
      </div>
      <section class="card">
        <h2>This server</h2>
        <dl class="facts">
          <dt>Zone</dt>
          <dd>{site.zone}</dd>
          <dt>Address</dt>
          <dd>{site.url}</dd>
          <dt>Version</dt>
          <dd>{site.version}</dd>
        </dl>
        {seesServers(principal) && <a class="button" href="/server">Show details</a>}
      </section>
    </>
  );
  return await page(c, site, { title: "Dashboard", active: "/", scripts: ["moments.js"] }, content);
}

/** Explains to a user without permissions why there is nothing to do, and what to send to an administrator. */
function noRolePage(c: Context<SignedIn>, site: Site): Response | Promise<Response> {
  const { username, userId } = c.var.principal;
  const content = (
    <>
      <PageTitle title="Dashboard" lead={`Hello ${username}.`} />
      <div class="stack">
        <section class="card">
          <h2>You need a role</h2>
          <p>
            Your account works, but it has no role that allows anything yet. To create spaces, ask an administrator for
            a role such as Developer. They can assign it on this page:
          </p>
          <CommandLine command={`${site.url}/users/${userId}/edit`} />
          <p class="quiet">
            Then reload this page. Meanwhile, you can <a href="/account/ssh-keys">add your SSH key</a>.
          </p>
        </section>
      </div>
    </>
  );
  return page(c, site, { title: "Dashboard", active: "/", scripts: ["copy.js"] }, content);
}

const OTHER_SPACES: Alert = {
  tone: "warn",
  title: "A space of another user has a problem",
  detail: "A user with the Manage Spaces permission can see the cause.",
};

const NewLink: FC<{ path: string; icon: IconName; label: string }> = ({ path, icon, label }) => (
  <a class="button" href={`${path}/create`}>
    <Icon name={icon} />
    {label}
  </a>
);

/** Returns the cluster's problems. A user who may not see them must not be told that all is healthy either. */
function problemsFor(principal: Principal, status: NodeStatus): Alert[] {
  if (principal.can(Permission.ViewClusterInfo)) {
    return status.problems.flatMap((problem) => {
      const label = problem.code === "member_dead" ? "Recover or forget" : "View server";
      const step = seesServers(principal) ? { label, path: serverPath(problem.nodeId) } : undefined;
      return clusterAlerts({ ...status, problems: [problem] }).map((alert) => ({ ...alert, step }));
    });
  }
  const detail = "An administrator can see the cause in Cluster Info.";
  return status.problems.length === 0 ? [] : [{ tone: "warn", title: "A server has a problem", detail }];
}

/** Returns one alert for each status that needs attention, with the short cause of its first space. */
function spaceAlerts({ path, statuses }: SpaceStatuses): Alert[] {
  return [...Map.groupBy(statuses.filter(isProblem), ({ code }) => code).values()].map((same) => {
    const [{ code, label, severity, reason, id, name }] = same, cause = briefCause(reason);
    return {
      tone: severity === "error" ? "bad" : "warn",
      title: `${label}: ${same.length === 1 ? `space “${name}”` : `${same.length} spaces`}`,
      detail: same.every((other) => other.reason === reason) ? cause : `For example: ${cause}`,
      step: same.length === 1
        ? { label: "View space", path: `/spaces/${id}` }
        : { label: "View spaces", path: `${path}${path.includes("?") ? "&" : "?"}status=${code}` },
    };
  });
}

const CONFLICT = "The same name was used on two servers during a network partition. Rename or delete the newer record.";

/** Returns the collections that the user manages. */
function managed(principal: Principal, { resources }: Site): Collection[] {
  return resources.all.filter(({ kind: { permission } }) => permission !== undefined && principal.can(permission));
}

/** Returns alerts for name conflicts that the user can resolve. */
function conflictsOf(principal: Principal, site: Site): Alert[] {
  const needs: Alert[] = [];
  for (const collection of managed(principal, site)) {
    const { kind } = collection;
    for (const { id, name } of collection.conflicts()) {
      needs.push({
        tone: "warn",
        title: kind.nameField === "name"
          ? `Another ${kind.one} is also named ${name}`
          : `Another ${kind.one} has the same name or email as ${name}`,
        detail: CONFLICT,
        step: { label: "Rename", path: `/${kind.many}/${id}/edit#${kind.nameField}` },
      });
    }
  }
  return needs;
}

/** Returns alerts for lost edits that the user can review. */
function lostEditsOf(principal: Principal, site: Site): Alert[] {
  return managed(principal, site).flatMap(({ kind }) =>
    site.resources.lostEdits.records(kind.records[0]).map(({ id, fields }): Alert => ({
      tone: "warn",
      title: `An edit of ${kind.one} ${fields.name} was lost`,
      detail: "Two servers accepted edits of the same field, and the later one won. The other is in the history.",
      step: { label: "Review", path: `/${kind.many}/${id}/history` },
    }))
  );
}

async function tilesOf(
  principal: Principal,
  { resources }: Site,
  { path, statuses }: SpaceStatuses,
  summary: ClusterSummary | undefined,
): Promise<Tile[]> {
  const tiles: Tile[] = [];
  if (usesSpaces(principal)) {
    const running = statuses.filter(({ code }) => code === "running").length;
    const of = statuses.length === 0 ? undefined : `of ${statuses.length} running`;
    tiles.push({ path, label: "Spaces", value: running.toLocaleString("en"), of });
  }
  for (const collection of resources.all) {
    const { permission, readFor, many, hasTile } = collection.kind;
    const mayEdit = permission !== undefined && principal.can(permission);
    if (hasTile !== true || !(mayEdit || readFor === "everybody")) continue;
    const count = mayEdit ? collection.count : (await collection.list(principal)).length;
    tiles.push({ path: `/${many}`, label: capitalised(many), value: count.toLocaleString("en") });
  }
  if (summary !== undefined) {
    const { alive, total } = summary;
    tiles.push({ path: "/cluster-info", label: "Servers", value: String(alive), of: `of ${total} alive` });
  }
  return tiles;
}

function tileOf({ path, label, value, of }: Tile): Child {
  return (
    <a class="card" href={path}>
      <small>{label}</small>
      <span>
        <strong class="big">{value}</strong> <span class="quiet">{of}</span>
      </span>
    </a>
  );
}
