/** The problems of snapshot repositories: their alerts on the dashboard, and the page with their remedies. */
import type { Context } from "hono";
import type { FC } from "hono/jsx";
import { type Node, serverName } from "../../../cluster/node/mod.ts";
import { listRepositories, needsRepair, repositoriesWithoutBackup } from "../../../runtime/snapshots/mod.ts";
import { asSentence } from "../form_errors.ts";
import { Card, CommandLine } from "../parts/card.tsx";
import type { Alert } from "../parts/health_card.tsx";
import { page, PageTitle } from "../parts/layout.tsx";
import type { SignedIn, Site } from "../site.ts";

/** The path of {@link snapshotStoragePage}. */
export const SNAPSHOT_STORAGE_PATH = "/snapshot-storage";

/** Returns the alerts about snapshot repositories, for operators. */
export function snapshotAlerts(node: Node): Alert[] {
  const alerts = listRepositories(node).filter(needsRepair).map(({ name }): Alert => ({
    tone: "bad",
    title: `A snapshot repository of “${name}” is damaged`,
    detail: "New snapshots go to a new repository. Older ones may not restore completely.",
    step: { label: "How to repair", path: `${SNAPSHOT_STORAGE_PATH}#damaged` },
  }));
  const count = repositoriesWithoutBackup(node).length;
  if (count === 0) return alerts;
  return [...alerts, {
    tone: "warn",
    title: passwordsTitle(count),
    detail: "If all servers are lost, those snapshots cannot be decrypted.",
    step: { label: "How to back up", path: `${SNAPSHOT_STORAGE_PATH}#passwords` },
  }];
}

function passwordsTitle(count: number): string {
  return count === 1 ? "A snapshot password is in no backup" : `${count} snapshot passwords are in no backup`;
}

/** Renders the steps that end each of the {@link snapshotAlerts}. */
export function snapshotStoragePage(c: Context<SignedIn>, site: Site): Response | Promise<Response> {
  const { node } = site, title = "Snapshot storage";
  const content = (
    <>
      <PageTitle title={title} up={{ label: "Dashboard", path: "/" }} />
      <DamagedRepositories node={node} />
      <Passwords count={repositoriesWithoutBackup(node).length} />
    </>
  );
  return page(c, site, { title, active: "/", scripts: ["copy.js"] }, content);
}

const DamagedRepositories: FC<{ node: Node }> = ({ node }) => {
  const damaged = listRepositories(node).filter(needsRepair);
  const servers = new Map(node.status().members.map((member) => [member.id, serverName(member)]));
  return (
    <Card id="damaged" title="Damaged repositories">
      {damaged.length === 0 ? <p class="body quiet">No repository is marked as damaged.</p> : (
        <ul class="list">
          {damaged.map(({ name, damage, location, server_id }) => (
            <li>
              <span class="state bad"></span>
              <div class="grow">
                <strong>{name}</strong>
                <small>{asSentence(damage)}</small>
                <small>
                  <code>{location}</code> on {servers.get(server_id) ?? "a server that is no longer a member"}
                </small>
              </div>
            </li>
          ))}
          <li>
            <ol class="steps">
              <li>Look for the cause, such as a lifecycle rule or a failing disk, and put missing files back.</li>
              <li>Restart the repository's server, or wait a day. A passing check clears the mark.</li>
              <li>If the mark stays, download the files that you need, or repair the repository with restic.</li>
              <li>Once you need none of its snapshots, delete its directory. The alert ends within an hour.</li>
            </ol>
          </li>
        </ul>
      )}
    </Card>
  );
};

const Passwords: FC<{ count: number }> = ({ count }) => (
  <Card id="passwords" title="Repository passwords">
    {count === 0 ? <p class="body quiet">No password is missing from the backups.</p> : (
      <div class="body stack tight">
        <p>
          <strong>{`${passwordsTitle(count)}.`}</strong>{" "}
          Each repository has its own password, which is stored only in the database. Back up the database on any
          server, and keep the file and the <code>server.encrypt</code> key outside the cluster:
        </p>
        <CommandLine command="sudo knot admin backup knot.backup" />
        <p class="quiet">
          Every new repository adds a password. Set <code>server.backup.dir</code> to back up on a schedule.
        </p>
      </div>
    )}
  </Card>
);
