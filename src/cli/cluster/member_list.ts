/** Reads the cluster's members: from the local server, or else through `knot connect`. */
import type { Command } from "commander";
import { type MemberStatus, type PeerViews, problemJson, settingsSummary } from "../../ops/admin/mod.ts";
import type { AdminConnector } from "../admin/connection.ts";
import { isUnknownRoute, remoteOf, type ResponseOf } from "../client/remote.ts";
import { hasConnection } from "../client/connection.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { hasServerConfig, readServerConfig } from "../settings.ts";

/** A member, with the facts that servers report separately. `settings` is "same", "different" or "unknown". */
export type ListedMember = MemberStatus & { readonly isCordoned: boolean; readonly settings: string };

/** One server's view of the cluster. */
export interface MemberList {
  readonly members: readonly ListedMember[];
  readonly problems: ResponseOf<"GET /api/cluster-info/problems">["problems"];
  readonly views: PeerViews;
}

const ERROR_PREFIX = "Cannot list the members";

/** Reads the list. A machine with a server configuration never asks another server, which would hide its own failure. */
export async function readMemberList(io: Io, connector: AdminConnector, command: Command): Promise<MemberList> {
  const { dataDir } = readServerConfig(command, io).config.server;
  await using connection = await connector.connect(dataDir);
  if (connection === undefined) {
    const isServer = hasServerConfig(command, io);
    if (!isServer && hasConnection(io)) return await readFromApi(io);
    throw new CommandFailure([
      `${ERROR_PREFIX}: no server is running with data directory "${dataDir}" (see --data-dir)`,
      ...isServer ? [] : ["To ask a server on another machine, run knot connect URL first"],
    ]);
  }
  const views = await connection.admin.peerViews(); // Also tests each member's TCP port.
  // An older server sends no `cordoned` or `problems`.
  const { members, cordoned = [], problems = [] } = await connection.admin.members();
  return {
    members: members.map((member) => ({
      ...member,
      isCordoned: cordoned.includes(member.id),
      settings: settingsSummary(member, problems),
    })),
    problems: problems.map(problemJson),
    views,
  };
}

type ApiMember = ResponseOf<"GET /api/cluster-info">[number];

async function readFromApi(io: Io): Promise<MemberList> {
  const remote = remoteOf(io), call = { errorPrefix: ERROR_PREFIX };
  const members = await remote.request("GET /api/cluster-info", { ...call, query: { opinions: "1" } });
  const { problems } = await remote.request("GET /api/cluster-info/problems", call)
    .catch((error) => isUnknownRoute(error) ? { problems: [] } : Promise.reject(error));
  return { members: members.map(memberOf), problems, views: viewsOf(members) };
}

/** Parses a member of the API, whose metadata has only strings. It has just the fields that the CLI prints. */
function memberOf({ id, address, state, metadata: fields }: ApiMember): ListedMember {
  const number = (name: string) => name in fields ? Number(fields[name]) : undefined;
  const time = (name: string) => name in fields ? Date.parse(fields[name]) : undefined;
  const shortId = fields.short_id ?? id; // Servers before 0.5 send no `short_id`, `label` or `state`.
  return {
    id,
    shortId,
    label: fields.label ?? (fields.hostname || shortId),
    state: fields.state ?? state.toLowerCase(),
    self: fields.self === "true",
    isCordoned: fields.cordoned === "true",
    settings: fields.settings ?? "same",
    incarnation: number("incarnation"),
    lastContactMs: time("last_contact_at"),
    roundTripMs: number("round_trip_ms"),
    clockOffsetMs: number("clock_offset_ms"),
    records: number("records"),
    inSync: "in_sync" in fields ? fields.in_sync === "true" : undefined,
    problem: fields.problem,
    packetsBlocked: fields.packets_blocked === "true",
    streamsBlocked: fields.streams_blocked === "true",
    relayed: fields.relayed === "true",
    transport: fields.transport,
    metadata: fields.version === undefined ? undefined : {
      address,
      zone: fields.zone,
      hostname: fields.hostname,
      version: fields.version,
      startedAtMs: time("started_at"),
      protocolMin: number("protocol_min"),
      protocolMax: number("protocol_max"),
      publicKey: fields.own_key,
      clusterKeyId: fields.cluster_key,
      services: { fullDisk: fields.full_disk },
    },
  } as ListedMember;
}

/** Regroups the views by observer. The API groups them by the member that is seen. */
function viewsOf(members: readonly ApiMember[]): PeerViews {
  const views = members.flatMap(({ id, metadata }) =>
    Object.entries(JSON.parse(metadata.seen_by ?? "{}")).map(([observer, view]) => {
      const { state, path, round_trip_ms: roundTripMs, silent_ms: silentMs } = Object(view);
      return { observer, id, state, path, roundTripMs, silentMs };
    })
  );
  return Map.groupBy(views, ({ observer }) => observer);
}
