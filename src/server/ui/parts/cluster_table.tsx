import type { FC } from "hono/jsx";
import { formatBytes } from "../../../base/mod.ts";
import { isGone, memberPath, type MemberStatus, settingsOf } from "../../../cluster/node/mod.ts";
import { serverName, syncStateOf } from "../cluster_summary.ts";
import { capitalised } from "../values.ts";
import { Moment } from "./moment.tsx";
import { State } from "./state.tsx";

const STATES = {
  alive: { kind: "good", label: "Alive" },
  suspect: { kind: "warn", label: "Suspect" },
  dead: { kind: "bad", label: "Dead" },
  leaving: { kind: "off", label: "Leaving" },
  left: { kind: "off", label: "Left" },
} as const;

const SYNC_STATES = {
  in_sync: { kind: "good", label: "In sync" },
  catching_up: { kind: "warn", label: "Catching up" },
  unknown: { kind: "off", label: "Unknown" },
} as const;

interface RowContext {
  /** This server's record count. */
  readonly recordCount: number;
  /** Space counts by server ID. */
  readonly spaces: ReadonlyMap<unknown, number>;
  /** The IDs of the cordoned servers. */
  readonly cordoned?: ReadonlySet<string>;
  /** Names link to the servers' pages, which need Manage Spaces. */
  readonly canManage?: boolean;
  readonly nowMs: number;
}

const COLUMNS = [
  { label: "Server" },
  { label: "Zone" },
  { label: "State" },
  { label: "Address" },
  { label: "Version" },
  { label: "Drivers" },
  { label: "Spaces", numeric: true },
  { label: "Free memory", numeric: true },
  { label: "Last contact" },
  { label: "Sync" },
] as const;

/** All servers as this one sees them. Rows carry ids, so that the live script replaces only what changed. */
export const ClusterTable: FC<RowContext & { members: readonly MemberStatus[] }> = ({ members, ...context }) => (
  <div class="sheet" role="region" aria-label="Servers" tabindex={0}>
    <div class="card-head">
      <h2 class="grow">Servers</h2>
      {context.canManage ? <span class="quiet">Choose a name for details and actions</span> : null}
    </div>
    <table role="table" aria-label="Cluster members">
      <thead role="rowgroup">
        <tr role="row">
          {COLUMNS.map((column) => (
            <th role="columnheader" scope="col" class={"numeric" in column ? "number" : undefined}>{column.label}</th>
          ))}
        </tr>
      </thead>
      <tbody role="rowgroup" id="servers">
        {members.map((member) => <ServerRow member={member} {...context} />)}
      </tbody>
    </table>
  </div>
);

/** A member's table row. */
export const ServerRow: FC<RowContext & { member: MemberStatus }> = (props) => {
  const { member, recordCount, spaces, cordoned, canManage, nowMs } = props;
  const { metadata, freeMemoryMib } = member;
  const drivers = metadata?.services?.drivers ?? metadata?.runtimes; // knot 0.2 reports only its engines.
  const state = STATES[member.state];
  const records = member.self ? recordCount : member.records;
  return (
    <tr role="row" id={rowId(member)} data-name={serverName(member)} data-state={state.label.toLowerCase()}>
      <th role="rowheader" scope="row">
        {canManage ? <a href={serverPath(member.id)}>{serverName(member)}</a> : serverName(member)}{" "}
        {member.self ? <span class="tag own">this server</span> : null}
        <div class="small quiet" title={member.id}>{member.shortId}</div>
      </th>
      <td role="cell" data-label="Zone">{metadata?.zone ?? "–"}</td>
      <td role="cell" data-label="State">
        <div>
          <State {...state} />
          {cordoned?.has(member.id)
            ? (
              <div>
                <span class="tag">Cordoned</span>
              </div>
            )
            : null}
          {metadata === undefined || isGone(member) ? null : (
            <div class="small quiet">
              started <Moment atMs={metadata.startedAtMs} nowMs={nowMs} isPast />
            </div>
          )}
        </div>
      </td>
      <td role="cell" class="breakable" data-label="Address">
        <div>
          {metadata?.address ?? "–"}
          <Reach member={member} />
        </div>
      </td>
      <td role="cell" data-label="Version">
        <div>
          {metadata?.version ?? "–"}
          {settingsOf(member) ? null : <div class="small quiet">settings unknown</div>}
        </div>
      </td>
      <td role="cell" data-label="Drivers">{drivers?.join(", ") || "–"}</td>
      <td role="cell" class="number" data-label="Spaces">{spaces.get(member.id) ?? 0}</td>
      <td role="cell" class="number" data-label="Free memory">
        {freeMemoryMib === undefined ? "–" : formatBytes(freeMemoryMib * 2 ** 20)}
      </td>
      <td role="cell" data-label="Last contact">
        {member.self ? <span class="quiet">–</span> : (
          <div>
            <Moment atMs={member.lastContactMs} nowMs={nowMs} never="never" isPast />
            {member.roundTripMs === undefined
              ? null
              : <div class="small quiet" title="Round-trip time">RTT {roundTripText(member)}</div>}
          </div>
        )}
      </td>
      <td role="cell" data-label="Sync">
        <div>
          <DataState member={member} />
          {records === undefined ? null : <div class="small quiet">{records.toLocaleString("en")} records</div>}
        </div>
      </td>
    </tr>
  );
};

/** The network path, shown below the address to save width. */
const Reach: FC<{ member: MemberStatus }> = ({ member }) => {
  const text = memberPath(member);
  return text === undefined ? null : <div class="small quiet">{text}</div>;
};

/** Returns the path of a server's page. */
export function serverPath(nodeId: string): string {
  return `/cluster-info/servers/${encodeURIComponent(nodeId)}`;
}

/** Returns the DOM ID of a member's row. */
export function rowId(member: MemberStatus): string {
  return `server-${member.id}`;
}

/** Formats a round-trip time, or a dash for this server and unknown values. */
export function roundTripText(
  { self, roundTripMs }: Pick<MemberStatus, "self" | "roundTripMs">,
): string {
  if (self || roundTripMs === undefined) return "–";
  return `${roundTripMs < 10 ? roundTripMs.toFixed(1) : Math.round(roundTripMs)} ms`;
}

const DataState: FC<{ member: MemberStatus }> = ({ member }) => (
  <>
    <State {...SYNC_STATES[syncStateOf(member)]} />
    {member.problem === undefined ? null : <div class="small problem">{capitalised(member.problem)}</div>}
  </>
);
