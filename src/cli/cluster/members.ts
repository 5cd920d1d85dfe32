import { Command, Option } from "commander";
import { printable } from "../../base/mod.ts";
import {
  isGone,
  keyFingerprints,
  memberPath,
  type MemberStatus as Member,
  type PeerViews,
} from "../../ops/admin/mod.ts";
import type { AdminConnector } from "../admin/connection.ts";
import type { Io } from "../io/io.ts";
import { peerViewMatrix } from "./peer_view_matrix.ts";
import { printJson } from "../io/print_json.ts";
import { tableOf } from "../io/table.ts";
import { type ListedMember, type MemberList, readMemberList } from "./member_list.ts";

/** `knot cluster members`: lists members and their status. */
export function clusterMembersCommand(io: Io, connector: AdminConnector): Command {
  const command = new Command("members")
    .description("list cluster members and their problems")
    .option("--connectivity", "show each server's view of its peers, to find one-way links")
    .addOption(new Option("--opinions", "alias of --connectivity").implies({ connectivity: true }).hideHelp())
    .option("--json", "print as a JSON array")
    .addHelpText(
      "after",
      "\nOn a machine without a server configuration, this uses the connection of knot connect.\n\nExamples:\n  knot cluster members\n  knot cluster members --connectivity\n  knot cluster members --json | jq '.[] | select(.in_sync | not)'",
    );
  return command.action(async ({ json, connectivity }: { json?: true; connectivity?: true }) => {
    const { members, problems, views: peerViews } = await readMemberList(io, connector, command);
    const views = connectivity ? peerViews : undefined;
    if (json) {
      printJson(
        io,
        members.map((member) => ({
          ...asJson(member, io.nowMs(), views),
          cordoned: member.isCordoned,
          settings: member.settings,
          problems: problems.filter(({ node_id }) => node_id === member.id),
        })),
      );
    } else {
      io.stdout(views ? peerViewMatrix(members, views) : asTable(members, io.nowMs()));
      if (problems.length > 0) io.stderr(`\nProblems:\n${problems.map(problemText).join("")}`);
    }
  });
}

/** Formats a problem and its remedy. It goes to standard error, so that scripts can still parse the table. */
function problemText({ code, message, remedy }: MemberList["problems"][number]): string {
  return `  ${printable(message)} [${printable(code)}]\n    ${printable(remedy)}\n`;
}

function asJson(member: Member, nowMs: number, views: PeerViews | undefined) {
  const { metadata } = member;
  return {
    id: member.id,
    short_id: member.shortId,
    self: member.self,
    state: member.state,
    zone: metadata?.zone ?? null,
    hostname: metadata?.hostname ?? null,
    address: metadata?.address ?? null,
    version: metadata?.version ?? null,
    started_at: isGone(member) ? null : timeOf(metadata?.startedAtMs),
    last_contact: timeOf(member.lastContactMs),
    round_trip_ms: member.roundTripMs ?? null,
    transport: member.transport ?? null,
    records: member.records ?? null,
    in_sync: member.inSync ?? null,
    problem: member.problem ?? null,
    full_disk: metadata?.services?.fullDisk || null,
    incarnation: member.incarnation,
    protocol_min: metadata?.protocolMin ?? null,
    protocol_max: metadata?.protocolMax ?? null,
    own_key: keyFingerprints(member)?.own ?? null,
    cluster_key: keyFingerprints(member)?.cluster ?? null,
    uptime_seconds: metadata === undefined || isGone(member)
      ? null
      : Math.max(0, Math.floor((nowMs - metadata.startedAtMs) / 1000)),
    packets_blocked: member.packetsBlocked,
    streams_blocked: member.streamsBlocked,
    relayed: member.relayed,
    clock_offset_ms: member.clockOffsetMs ?? null,
    ...(views && { seen_by: seenBy(member, views) }),
  };
}

function seenBy(member: Member, views: PeerViews) {
  return Object.fromEntries(
    [...views].flatMap(([observer, held]) =>
      held.filter(({ id }) => id === member.id).map(({ state, path, roundTripMs, silentMs }) => {
        const view = { state, path: path ?? null, round_trip_ms: roundTripMs ?? null, silent_ms: silentMs ?? null };
        return [observer, view];
      })
    ),
  );
}

function timeOf(ms: number | undefined): string | null {
  const time = new Date(ms ?? NaN); // A peer's timestamp may be out of range.
  return Number.isNaN(time.getTime()) ? null : time.toISOString();
}

function asTable(members: readonly ListedMember[], nowMs: number): string {
  const showsSettings = members.some(({ settings }) => settings !== "same");
  const showsClock = members.some(isClockOff);
  const header = [
    "ZONE",
    "HOSTNAME",
    "ID",
    "STATE",
    "ADDRESS",
    "VERSION",
    "PATH",
    "LAST CONTACT",
    "ROUND TRIP",
    "RECORDS",
    "IN SYNC",
    "OWN KEY",
    "CLUSTER KEY",
    ...(showsClock ? ["CLOCK"] : []),
    ...(showsSettings ? ["SETTINGS"] : []),
    "PROBLEM",
  ];
  const rows = members.map(({ metadata, ...member }) => [
    metadata?.zone ?? "?",
    metadata?.hostname || "?",
    member.shortId,
    member.isCordoned ? `${member.state},cordoned` : member.state,
    metadata?.address ?? member.id,
    metadata?.version ?? "?",
    memberPath({ ...member, metadata }) ?? "-",
    member.self ? "this server" : ago(member.lastContactMs, nowMs),
    member.self || member.roundTripMs === undefined ? "-" : `${member.roundTripMs.toFixed(1)} ms`,
    member.records === undefined ? "?" : String(member.records),
    member.inSync === undefined ? "?" : member.inSync ? "yes" : "no",
    keyFingerprints({ metadata })?.own ?? "?",
    keyFingerprints({ metadata })?.cluster ?? "?",
    ...(showsClock ? [clockText(member)] : []),
    ...(showsSettings ? [member.settings] : []),
    member.problem ?? "",
  ]);
  return tableOf([header, ...rows]);
}

/** Smaller offsets are normal under NTP and are not shown. */
const CLOCK_SHOWN_MS = 1_000;

function isClockOff({ clockOffsetMs = 0 }: Pick<Member, "clockOffsetMs">): boolean {
  return Math.abs(clockOffsetMs) > CLOCK_SHOWN_MS;
}

/** Formats the clock offset from this server: `+1.4 s`. */
function clockText(member: Pick<Member, "clockOffsetMs">): string {
  if (!isClockOff(member)) return "";
  const seconds = member.clockOffsetMs! / 1_000;
  return `${seconds > 0 ? "+" : ""}${seconds.toFixed(1)} s`;
}

/** Formats a relative time: `5 s ago`, `3 min ago`. */
function ago(ms: number | undefined, nowMs: number): string {
  if (ms === undefined) return "never";
  const seconds = Math.max(0, Math.round((nowMs - ms) / 1000));
  if (seconds < 120) return `${seconds} s ago`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min ago`;
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} h ago` : `${Math.round(seconds / 86_400)} days ago`;
}
