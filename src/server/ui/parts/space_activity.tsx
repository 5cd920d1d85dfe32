import type { Child } from "hono/jsx";
import { type RecordView, timestampMs } from "../../../cluster/records/mod.ts";
import { type AuditItem, Permission } from "../../../model/accounts/mod.ts";
import { AuditView } from "../../../model/audit/mod.ts";
import type { SpaceProps } from "../space_view.ts";
import { Card } from "./card.tsx";
import { Moment } from "./moment.tsx";

const ENTRIES_SHOWN = 10;
/** More are read than shown, because repeated entries are merged. */
const ENTRIES_READ = 100;
/** Per server. A search of a full log would not finish within the timeout. */
const ENTRIES_SEARCHED = 10_000;
const SEARCH_TIMEOUT_MS = 1_000;

const EVENTS: Readonly<Record<string, string>> = {
  "Space Create": "created it",
  "Space Start": "started it",
  "Space Stop": "stopped it",
  "Space Restart": "restarted it",
  "Space Update": "edited it",
  "Space Undelete": "undeleted it",
  "Space Snapshot": "requested a snapshot",
  "Space Setup": "retried its setup",
  "Space Rebuild": "rebuilt its dev container",
  "Space Move Cancel": "cancelled its move",
  "Space Snapshot Cancel": "cancelled a snapshot",
  "Space Restore Cancel": "cancelled a restore",
  "Space Fork Cancel": "cancelled its fork",
  "Space Recovery Cancel": "cancelled its recovery",
  "Space Setup Cancel": "cancelled its setup",
  "Space Rebuild Cancel": "cancelled its rebuild",
};

const ACCESSES: Readonly<Record<string, string>> = {
  terminal: "opened a terminal",
  ssh: "connected over SSH",
  editor: "opened the editor",
  exec: "ran a command",
  files: "copied files",
  logs: "read the log",
  usage: "viewed its usage",
  export: "exported its volumes",
  forward: "accessed its ports",
};

/** Renders the latest audit entries of a space from all servers, for its owner and for those who may read audit logs. */
export async function activityCard({ site, principal, view: { space, owner } }: SpaceProps): Promise<Child> {
  const readsAuditLog = principal.can(Permission.ViewAuditLogs);
  if (owner !== "" && !readsAuditLog) return null;
  const search = { scope: "cluster", start: 0, itemsMax: ENTRIES_READ, timeoutMs: SEARCH_TIMEOUT_MS } as const;
  const query = { text: space.space_id, withinNewest: ENTRIES_SEARCHED };
  const { items, missing_servers } = await new AuditView(site).find(query, search);
  const own = items.filter(({ properties }) => properties?.id === space.space_id);
  const entries = [
    ...Map.groupBy(readsAuditLog ? own : sinceTransfer(own, site.node.get("space", space.space_id)), describe),
  ];
  const missing = missing_servers.map(({ server }) => server);
  const more = readsAuditLog ? <a href={`/audit-log?q=${space.space_id}`}>Audit Log</a> : undefined;
  return (
    <Card id="activity" title="Activity" more={more}>
      <ul class="list">
        {entries.slice(0, ENTRIES_SHOWN).map(([text, [latest]]) => (
          <li>
            <span class="grow">{text}</span>
            <span class="quiet">
              <Moment atMs={Date.parse(latest.when)} nowMs={site.clock.wallMs()} isPast />
            </span>
          </li>
        ))}
        {missing.length > 0
          ? (
            <li class="quiet">
              {`Activity may be incomplete: no response from ${missing.join(", ")}.`}
            </li>
          )
          : entries.length === 0 && <li class="quiet">No recent activity.</li>}
      </ul>
    </Card>
  );
}

/** Drops the entries from the time of former owners, which contain their addresses, keys and paths. */
function sinceTransfer(items: readonly AuditItem[], space: RecordView | undefined): readonly AuditItem[] {
  const index = items.findIndex(({ event }) => event === "Space Transfer");
  if (index >= 0) return items.slice(0, index + 1);
  // The server that recorded the transfer may be unreachable.
  const ownerSinceMs = space ? timestampMs(space.timestampOf("user_id")) : 0;
  return ownerSinceMs === space?.createdAtMs ? items : items.filter(({ when }) => Date.parse(when) >= ownerSinceMs);
}

function describe({ actor, event, details, properties }: AuditItem): string {
  if (properties?.container === "replaced") return `${actor} updated it`;
  if (event !== "Space Access") return EVENTS[event] ? `${actor} ${EVENTS[event]}` : `${actor || "knot"}: ${details}`;
  const action = String(properties?.action);
  return `${actor || "An anonymous visitor"} ${ACCESSES[action] ?? `opened ${action}`}`;
}
