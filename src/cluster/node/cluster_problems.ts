import { printable } from "../../base/mod.ts";
import {
  DISK_UNWRITABLE,
  type Finding,
  type MemberStatus,
  PROBLEM_KINDS,
  type ProblemCode,
  type ProblemKind,
} from "../core/mod.ts";
import type { StoreState } from "./store_watch.ts";
import { isGone, serverName } from "./member_path.ts";
import { checkSecrets, checkSettings, checkUrls } from "./member_settings.ts";

/** Automated renewals run about a month before expiry, so less time than this means that they fail. */
const CERTIFICATE_WARNING_MS = 14 * 86_400_000;

/**
 * Something about one server that an operator should fix. The dashboard, Cluster Info, `knot cluster members`, the API
 * and the metrics all show the same list of these, and the cluster is healthy only while that list is empty. Each
 * server computes the list from its own view, so the two sides of a partition have different lists.
 *
 * @example
 * const problem: ClusterProblem = {
 *   code: "clock_skew",
 *   severity: "warning",
 *   nodeId: "01920000-0000-7000-8000-000000000001",
 *   server: "knot2",
 *   message: "knot2 has a wrong clock",
 *   detail: "its clock is 5 s ahead of ours",
 *   remedy: "Enable time synchronization (NTP). The data needs no repair.",
 * };
 */
export interface ClusterProblem extends Finding {
  readonly severity: ProblemKind["severity"];
  /** The ID and the hostname of the member that the problem concerns. */
  readonly nodeId: string;
  readonly server: string;
  readonly message: string;
  readonly remedy: string;
}

/** The observations from which problems are derived. */
export interface ClusterView {
  readonly members: readonly MemberStatus[];
  readonly store: StoreState;
  readonly damagedRows: number;
}

/** A check inspects the whole cluster once, and returns a function that lists its findings about one member. */
type Check = (cluster: ClusterView, wallMs: number) => (member: MemberStatus) => readonly Finding[];

const CHECKS: readonly Check[] = [
  () => ({ findings = [] }) => findings,
  checkLiveness,
  checkOwnDatabase,
  checkDiskSpace,
  checkSnapshotStorage,
  checkAddresses,
  checkCertificates,
  checkSecrets,
  checkSettings,
  checkUrls,
];

/**
 * Runs every check. Returns the problems, errors first, and the members with the details of their own problems in
 * `problem`.
 */
export function diagnose(
  cluster: ClusterView,
  wallMs: number,
): { members: MemberStatus[]; problems: ClusterProblem[] } {
  const checks = CHECKS.map((check) => check(cluster, wallMs));
  const problems: ClusterProblem[] = [];
  const members = cluster.members.map((member) => {
    const own = checks.flatMap((check) => check(member)).map((finding) => describe(finding, member));
    if (own.length === 0) return member;
    problems.push(...own);
    return { ...member, problem: own.flatMap(({ detail }) => detail ?? []).join("; ") || undefined };
  });
  return { members, problems: problems.sort((a, b) => a.severity.localeCompare(b.severity)) };
}

/** Converts a problem to the JSON that the API and the CLI print. */
export function problemJson(
  { code, severity, nodeId, server, message, detail, remedy }: ClusterProblem,
): Record<"severity" | "node_id" | "server" | "message" | "remedy", string> & { code: ProblemCode } {
  return { code, severity, node_id: nodeId, server, message: detail ? `${message}: ${detail}` : message, remedy };
}

function describe({ code, detail }: Finding, member: MemberStatus): ClusterProblem {
  const { severity, headline, remedy } = PROBLEM_KINDS[code];
  const server = serverName(member);
  const message = `${server} ${headline}`;
  return { code, severity, nodeId: member.id, server, message, detail: detail && printable(detail), remedy };
}

/** Finds members that fail probes, and stale IDs: a server that lost its data rejoins at its address under a new ID. */
function checkLiveness({ members }: ClusterView): ReturnType<Check> {
  const liveAddresses = new Set(members.flatMap((member) => !isGone(member) && member.metadata?.address || []));
  return ({ id, state, metadata, lastFailure }) => {
    if (state === "alive") return [];
    if (state === "suspect") return [{ code: "member_suspect" }];
    if (metadata !== undefined && liveAddresses.has(metadata.address)) {
      const detail = `another server is at its address: if that is its replacement, run "knot cluster forget ${id}"`;
      return [{ code: "member_replaced", detail }];
    }
    const detail = lastFailure && `last connection attempt failed: ${lastFailure}`;
    return state === "dead" ? [{ code: "member_dead", detail }] : [];
  };
}

function checkOwnDatabase({ store, damagedRows }: ClusterView): ReturnType<Check> {
  const findings: Finding[] = [];
  if (store.kind === "refusing") findings.push(DISK_UNWRITABLE);
  if (damagedRows > 0) findings.push({ code: "damaged_rows", detail: `corrupt database rows: ${damagedRows}` });
  return ({ self }) => self ? findings : [];
}

function checkDiskSpace(): ReturnType<Check> {
  return (member) => {
    const path = !isGone(member) && member.metadata?.services?.fullDisk;
    return path ? [{ code: "disk_full", detail: `the disk that holds ${path} is full` }] : [];
  };
}

function checkSnapshotStorage(): ReturnType<Check> {
  return (member) => {
    const detail = !isGone(member) && member.metadata?.services?.snapshotStorageError;
    return detail ? [{ code: "snapshot_storage_unusable", detail }] : [];
  };
}

/** Finds live members that share an address. Peers reach only one of them there, and declare the other dead at times. */
function checkAddresses({ members }: ClusterView): ReturnType<Check> {
  const addressOf = (member: MemberStatus) => isGone(member) ? undefined : member.metadata?.address;
  const byAddress = Map.groupBy(members, addressOf);
  return (member) => {
    const address = addressOf(member);
    const other = address !== undefined && byAddress.get(address)!.find(({ id }) => id !== member.id);
    return other ? [{ code: "duplicate_address", detail: `${other.label} has the same address` }] : [];
  };
}

function checkCertificates(_cluster: ClusterView, wallMs: number): ReturnType<Check> {
  return ({ metadata }) => {
    const expiresAtMs = metadata?.services?.certificateExpiresAtMs;
    if (expiresAtMs === undefined || expiresAtMs - wallMs > CERTIFICATE_WARNING_MS) return [];
    const date = new Date(expiresAtMs).toISOString().slice(0, 10);
    return expiresAtMs <= wallMs
      ? [{ code: "certificate_expired", detail: `its TLS certificate expired on ${date}` }]
      : [{ code: "certificate_expiring", detail: `its TLS certificate expires on ${date}` }];
  };
}
