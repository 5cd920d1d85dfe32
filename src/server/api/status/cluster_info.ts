import { z } from "zod";
import { OPERATOR, Permission } from "../../../model/accounts/mod.ts";
import {
  isGone,
  keyFingerprints,
  type MemberStatus,
  type Node,
  problemJson,
  settingsSummary,
} from "../../../cluster/node/mod.ts";
import { isCordoned, type Space } from "../../../model/spaces/mod.ts";
import type { AuthMiddleware } from "../auth/auth_middleware.ts";
import type { ApiDeps } from "../deps.ts";
import { route } from "../route.ts";

/** Upstream's state names, which have no equivalent of "left". */
const STATES: Readonly<Record<MemberStatus["state"], string>> = {
  alive: "Alive",
  suspect: "Suspect",
  dead: "Dead",
  leaving: "Leaving",
  left: "Leaving",
};

/**
 * `GET /api/cluster-info`: members sorted by address. `?opinions=1` adds each peer's view as JSON in `seen_by`, which
 * takes up to 3 s and reveals one-way partitions and blocked TCP ports. `GET /api/cluster-info/problems`: what an
 * operator should fix.
 */
export function clusterInfoRoutes({ node, clock, spaces }: ApiDeps, auth: AuthMiddleware) {
  const text = z.string();
  return [
    route("GET /api/cluster-info", {
      access: auth.permit(Permission.ViewClusterInfo),
      summary: "List cluster members",
      query: ["opinions"],
      response: z.array(z.object({ id: text, address: text, state: text, metadata: z.record(text, text) })),
    }, async (c) => {
      const seenBy = isEnabled(c.req.query("opinions")) ? await viewsOfEach(node) : undefined;
      const spacesByServer = Map.groupBy(spaces.service.list(OPERATOR), (space) => space.node_id);
      const status = node.status();
      const members = status.members.map((member) =>
        memberBody(member, {
          spaces: spacesByServer.get(member.id) ?? [],
          isCordoned: isCordoned(node, member.id),
          settings: settingsSummary(member, status.problems),
          nowMs: clock.wallMs(),
          seenBy: seenBy && (seenBy.get(member.id) ?? {}),
        })
      );
      return members.sort((a, b) => a.address < b.address ? -1 : a.address > b.address ? 1 : 0);
    }),
    route("GET /api/cluster-info/problems", {
      access: auth.permit(Permission.ViewClusterInfo),
      summary: "List the cluster's problems, errors first",
      response: z.object({
        problems: z.array(
          z.object({ code: text, severity: text, node_id: text, server: text, message: text, remedy: text }),
        ),
      }),
    }, () => ({ problems: node.status().problems.map(problemJson) })),
  ];
}

/** Serializes a member. `metadata` has only string values and omits unknown ones. */
function memberBody(
  member: MemberStatus,
  { spaces, isCordoned, nowMs, seenBy, settings }: {
    settings: string;
    isCordoned: boolean;
    spaces: readonly Space[];
    nowMs: number;
    seenBy: Readonly<Record<string, unknown>> | undefined;
  },
) {
  const { metadata: advertised } = member;
  const known: Record<string, string | undefined> = {
    short_id: member.shortId,
    label: member.label,
    state: member.state,
    zone: advertised?.zone ?? "",
    hostname: advertised?.hostname ?? "",
    api_endpoint: advertised?.apiEndpoint ?? "",
    allocated_spaces: String(spaces.length),
    running_spaces: String(spaces.filter(({ state }) => state?.phase === "running").length),
    version: advertised?.version,
    started_at: isGone(member) ? undefined : timeText(advertised?.startedAtMs),
    last_contact_at: timeText(member.lastContactMs),
    round_trip_ms: member.roundTripMs?.toFixed(1),
    records: member.records?.toString(),
    in_sync: member.inSync?.toString(),
    self: String(member.self),
    problem: member.problem,
    settings,
    cordoned: String(isCordoned),
    full_disk: advertised?.services?.fullDisk || undefined,
    packets_blocked: String(member.packetsBlocked),
    streams_blocked: String(member.streamsBlocked),
    relayed: String(member.relayed),
    transport: member.transport,
    clock_offset_ms: member.clockOffsetMs?.toFixed(0),
    incarnation: String(member.incarnation),
    protocol_min: advertised?.protocolMin.toString(),
    protocol_max: advertised?.protocolMax.toString(),
    own_key: keyFingerprints(member)?.own,
    cluster_key: keyFingerprints(member)?.cluster,
    uptime_seconds: advertised && !isGone(member) ? secondsSince(advertised.startedAtMs, nowMs) : undefined,
    seen_by: seenBy && JSON.stringify(seenBy),
  };
  const metadata = Object.fromEntries(
    Object.entries(known).filter((entry): entry is [string, string] => entry[1] !== undefined),
  );
  return { id: member.id, address: advertised?.address ?? "", state: STATES[member.state] ?? "Unknown", metadata };
}

function isEnabled(flag: string | undefined): boolean {
  return flag === "" || flag === "1" || flag === "true";
}

/** Returns peer views by target ID, then by observer ID. */
async function viewsOfEach(node: Node): Promise<Map<string, Record<string, unknown>>> {
  const seen = new Map<string, Record<string, unknown>>();
  for (const [observer, views] of await node.peerViews()) {
    for (const { id, state, path, roundTripMs, silentMs } of views) {
      const view = {
        state,
        path,
        round_trip_ms: roundTripMs && Number(roundTripMs.toFixed(1)),
        silent_ms: silentMs,
      };
      seen.set(id, { ...seen.get(id), [observer]: view });
    }
  }
  return seen;
}

function secondsSince(startedAtMs: number, nowMs: number): string {
  return String(Math.max(0, Math.floor((nowMs - startedAtMs) / 1000)));
}

function timeText(wallMs: number | undefined): string | undefined {
  const time = wallMs === undefined ? undefined : new Date(wallMs);
  return time && !Number.isNaN(time.getTime()) ? time.toISOString() : undefined;
}
