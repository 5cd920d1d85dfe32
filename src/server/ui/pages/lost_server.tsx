/** The actions for a dead server: recovering all of its spaces, and forgetting it. */
import type { Context } from "hono";
import { auditEventOf } from "../../../model/accounts/mod.ts";
import { rememberHostname, type Space } from "../../../model/spaces/mod.ts";
import type { ServerReport } from "../../../runtime/maintenance/mod.ts";
import { SnapshotError } from "../../../runtime/snapshots/mod.ts";
import { relativeTime } from "../../../../static/relative_time.js";
import type { FollowedSpace } from "../bulk_run.ts";
import { setFlash } from "../flash.ts";
import { readForm } from "../form_body.ts";
import { asSentence, rejectionText } from "../form_errors.ts";
import { serverPath } from "../parts/cluster_table.tsx";
import { confirmationPage } from "../parts/confirmation_page.tsx";
import { CheckGroup } from "../parts/fields.tsx";
import type { SignedIn, Site } from "../site.ts";
import { countOf, showResults } from "./bulk_results.tsx";
import { forbiddenPage } from "./forbidden.tsx";

/** Each plan reads a snapshot repository, so one page covers at most this many spaces, a few at a time. */
const SPACES_MAX = 100, BATCH_SIZE = 8;
const CLUSTER_INFO = "/cluster-info";
const ADMINS_ONLY = "Only a user with the Admin role can forget a server.";

/** Renders the confirmation that says, for each space, where it goes and how old its files are. */
export async function recoverAllPage(c: Context<SignedIn>, site: Site, server: ServerReport): Promise<Response> {
  const { principal } = c.var, { recoveries } = site.spaces.snapshots, { hostname, node_id } = server;
  const candidates = recoveries.candidates(principal, node_id), up = { label: hostname, path: serverPath(node_id) };
  const choices: { value: string; label: string; hint: string }[] = [], excluded: string[] = [];
  const plan = async (space: Space) => {
    const label = `${space.name} of ${ownerOf(site, space)}`;
    try {
      const { snapshot, to, warnings } = await recoveries.plan(principal, space, {});
      const files = snapshot === null
        ? "It has never run, so it has no files"
        : `Files saved ${relativeTime({ atMs: Date.parse(snapshot.created_at), nowMs: site.clock.wallMs() })}`;
      return {
        value: space.space_id,
        label,
        hint: [`To zone ${to.zone}`, files, ...warnings].map(asSentence).join(" "),
      };
    } catch (error) {
      return `${label}: ${reasonOf(error)}`;
    }
  };
  for (let start = 0; start < Math.min(candidates.length, SPACES_MAX); start += BATCH_SIZE) {
    const batch = candidates.slice(start, Math.min(start + BATCH_SIZE, SPACES_MAX));
    for (const one of await Promise.all(batch.map(plan))) {
      typeof one === "string" ? excluded.push(one) : choices.push(one);
    }
  }
  const text = (
    <>
      {choices.length === 0 ? <p>{`No space of ${hostname} can be recovered now.`}</p> : (
        <>
          <p>
            Each space is recreated on another server from its newest snapshot, and keeps its name and shares.{" "}
            <strong>{`Changes made after that snapshot stay on ${hostname}.`}</strong>{" "}
            If the server returns, the owners find them in the original spaces, which are renamed.
          </p>
          <CheckGroup
            name="space"
            label="Spaces to recover"
            choices={choices}
            chosen={choices.map(({ value }) => value)}
            errors={{}}
          />
        </>
      )}
      {excluded.length > 0 && (
        <div class="notice warn">
          <strong>These spaces cannot be recovered:</strong>
          <ul>{excluded.map((line) => <li>{line}</li>)}</ul>
        </div>
      )}
      {candidates.length > SPACES_MAX && (
        <p>
          {`These are the first ${SPACES_MAX} of ${candidates.length} spaces. To recover all of them, run `}
          <code>{`knot spaces recover --server ${hostname}`}</code>.
        </p>
      )}
    </>
  );
  return await confirmationPage(c, site, {
    title: choices.length === 0 ? "No spaces to recover" : `Recover ${countOf(choices.length)} of ${hostname}?`,
    up,
    active: CLUSTER_INFO,
    text,
    yes: choices.length === 0 ? undefined : "Recover selected spaces",
    no: { label: choices.length === 0 ? "Back" : "Cancel", path: up.path },
    tone: "primary",
  });
}

/** Handles the form of {@link recoverAllPage}. A space that fails does not hold up the others. */
export async function submitRecoverAll(c: Context<SignedIn>, site: Site, server: ServerReport): Promise<Response> {
  const ids = [...new Set((await readForm(c)).list("space"))].slice(0, SPACES_MAX);
  const { principal } = c.var, { service, snapshots: { recoveries } } = site.spaces, rows: FollowedSpace[] = [];
  // One at a time, so that each placement counts the spaces that were recovered before it.
  for (const space of ids.flatMap((id) => service.get(principal, id) ?? [])) {
    const row = { space_id: space.space_id, name: space.name, username: ownerOf(site, space), state: "" } as const;
    try {
      rows.push({ ...row, space_id: await recoveries.recover(principal, space, {}), result: "requested", reason: "" });
    } catch (error) {
      rows.push({ ...row, result: "failed", reason: reasonOf(error) });
    }
  }
  return showResults(c, site, {
    action: "recover",
    rows,
    up: { label: server.hostname, path: serverPath(server.node_id) },
  });
}

/** Renders the confirmation that says what is given up with the server. */
export function forgetPage(c: Context<SignedIn>, site: Site, server: ServerReport): Response | Promise<Response> {
  if (!c.var.principal.admin) return forbiddenPage(c, site, ADMINS_ONLY);
  const { hostname, node_id, spaces, is_reachable, snapshot_repositories: repositories } = server;
  const up = { label: hostname, path: serverPath(node_id) };
  const stranded = spaces.filter(({ is_recovered, is_on_scheduler }) => !is_recovered && !is_on_scheduler).length;
  const text = is_reachable ? <p>{stillAlive(hostname)}</p> : (
    <>
      <p>
        {`${hostname} is removed from the cluster on all servers, and no longer reported as a problem. `}
        Nothing on its disks is deleted. If it returns, it exits, and joins as a new member at its next start.
      </p>
      {stranded > 0 && (
        <p class="notice warn">
          {`It hosts ${countOf(stranded)} whose volumes stay unavailable on that machine. `}
          <a href={`${up.path}/recover`}>Recover them from their snapshots</a> now, or later from each space's page.
        </p>
      )}
      {spaces.some(({ is_on_scheduler }) => is_on_scheduler) && (
        <p>Other servers of its zone take over its spaces on a scheduler.</p>
      )}
      {repositories > 0 && (
        <p class="notice warn">
          {`It stores snapshot repositories (${repositories}). To keep that history, move its snapshot directory to another server.`}
        </p>
      )}
      <p>
        The server keeps the cluster key. If it was stolen, run <code>{`knot cluster forget ${node_id} --stolen`}</code>
        {" "}
        on another server instead.
      </p>
    </>
  );
  return confirmationPage(c, site, {
    title: `Forget ${hostname}?`,
    up,
    active: CLUSTER_INFO,
    text,
    yes: is_reachable ? undefined : "Forget server",
    no: { label: "Cancel", path: up.path },
  });
}

/** Handles the form of {@link forgetPage}. */
export async function submitForget(c: Context<SignedIn>, site: Site, server: ServerReport): Promise<Response> {
  const { principal } = c.var, { node_id, hostname } = server;
  if (!principal.admin) return await forbiddenPage(c, site, ADMINS_ONLY);
  const member = site.node.status().members.find(({ id }) => id === node_id)!;
  if (site.forgetMember(node_id) !== "forgotten") {
    setFlash(c, stillAlive(hostname), { problem: true });
    return c.redirect(serverPath(node_id), 303);
  }
  const properties = { node_id, address: member.metadata?.address ?? "" };
  site.accounts.audit.record(
    auditEventOf(principal, { event: "Cluster Forget", details: `Removed server ${node_id}`, properties }),
  );
  await rememberHostname(site.node, member);
  setFlash(c, `Forgot ${hostname}.`);
  return c.redirect(CLUSTER_INFO, 303);
}

function stillAlive(hostname: string): string {
  return `${hostname} is alive, so it cannot be forgotten. To retire it, drain it and run "knot cluster leave" on it.`;
}

function ownerOf({ resources }: Site, { user_id }: Space): string {
  return resources.users.nameOf(user_id) ?? "deleted user";
}

function reasonOf(error: unknown): string {
  const rejection = SnapshotError.rejectionOf(error);
  return "reason" in rejection ? asSentence(rejection.reason) : rejectionText(rejection, "space");
}
