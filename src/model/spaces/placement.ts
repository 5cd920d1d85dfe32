import { isGone, type MemberStatus, type Node } from "../../cluster/node/mod.ts";
import { isPrebuildRecord, type Template } from "../resources/mod.ts";
import { type SchedulerName, SCHEDULERS, zoneAllowed } from "../templates/mod.ts";
import { whyClosed } from "./server_record.ts";

/** A server on which a template can run. */
export interface Host {
  readonly node_id: string;
  readonly hostname: string;
  readonly zone: string;
  /** Smoothed round-trip time from this server, if known. */
  readonly roundTripMs: number | undefined;
  readonly running_spaces: number;
  readonly total_spaces: number;
}

/** Lists the live servers that take new spaces of a template: nearest zone first, then least loaded. */
export function hostsFor(node: Node, { platform, zones }: Pick<Template, "platform" | "zones">): Host[] {
  const counted = node.list("space").filter((record) => !isPrebuildRecord(record));
  const spaces = Map.groupBy(counted.map(({ fields }) => fields), ({ node_id }) => node_id);
  const open = node.status().members.filter((member) =>
    canRun(member, { platform, zones }) && !whyClosed(node, member)
  );
  const hosts = open.map((member): Host => {
    const own = spaces.get(member.id) ?? [];
    return {
      node_id: member.id,
      hostname: member.metadata?.hostname ?? "",
      zone: member.metadata?.zone ?? "",
      roundTripMs: member.roundTripMs,
      running_spaces: own.filter(({ state }) => phaseIn(state) === "running").length,
      total_spaces: own.length,
    };
  });
  const nearest = new Map<string, number>();
  for (const { zone, roundTripMs = Infinity } of hosts) {
    nearest.set(zone, Math.min(nearest.get(zone) ?? Infinity, roundTripMs));
  }
  return hosts.sort((a, b) =>
    inOrder(nearest.get(a.zone)!, nearest.get(b.zone)!) || inOrder(a.zone, b.zone) ||
    a.total_spaces - b.total_spaces || a.running_spaces - b.running_spaces || inOrder(a.node_id, b.node_id)
  );
}

/**
 * Explains why servers that could run a template take no new spaces, or returns "" if there are none.
 *
 * @param filter limits the servers to one zone, or to one server by ID or hostname
 */
export function describeClosedHosts(
  node: Node,
  template: Pick<Template, "platform" | "zones">,
  { server, zone, exceptId }: { readonly server?: string; readonly zone?: string; readonly exceptId?: string } = {},
): string {
  return node.status().members
    .filter(({ id, metadata }) => id !== exceptId && (!server || id === server || metadata?.hostname === server))
    .filter((member) => (!zone || member.metadata?.zone === zone) && canRun(member, template))
    .flatMap((member) => whyClosed(node, member) ?? []).join(", ");
}

/** Checks whether a server can run a template for a space that it already hosts. A cordon does not prevent that. */
export function canHost(node: Node, nodeId: string, template: Pick<Template, "platform" | "zones">): boolean {
  return node.status().members.some((member) => member.id === nodeId && canRun(member, template));
}

/** Selects the requested server, else the best one in the requested zone, else the nearest one. */
export function selectHost(
  hosts: readonly Host[],
  { nodeId, zone, ownZone }: { nodeId?: string; zone?: string; ownZone: string },
): Host | undefined {
  if (nodeId !== undefined) return hosts.find(({ node_id }) => node_id === nodeId);
  if (zone !== undefined) return hosts.find((host) => host.zone === zone);
  return hosts.find((host) => host.zone === ownZone) ?? hosts[0];
}

/** Returns the scheduler on which a server would run a new space of a platform, or undefined if it would use none. */
export function schedulerFor(node: Pick<Node, "status">, nodeId: string, platform: string): SchedulerName | undefined {
  const host = node.status().members.find(({ id }) => id === nodeId);
  const driver = platform === "container" && host !== undefined ? driversOf(host)[0] : platform;
  return SCHEDULERS.find((name) => name === driver);
}

/** Another server that runs spaces. */
export interface OtherServer {
  readonly hostname: string;
  /** Base URL of its web UI and API. */
  readonly url: string;
}

/** Lists the other live hosts, which keep their own deleted spaces and unused volumes. */
export function otherServers(node: Node): OtherServer[] {
  return node.status().members
    .filter((member) => !member.self && !isGone(member) && driversOf(member).length > 0)
    .map(({ metadata }) => ({ hostname: metadata?.hostname ?? "", url: metadata?.apiEndpoint ?? "" }))
    .filter(({ url }) => url !== "").sort((a, b) => inOrder(a.hostname, b.hostname));
}

/** Lists a server's available drivers, the preferred one first. knot 0.2 announces only its container engines. */
function driversOf({ metadata }: MemberStatus): readonly string[] {
  return metadata?.services?.drivers ?? metadata?.runtimes ?? [];
}

function canRun(member: MemberStatus, { platform, zones }: Pick<Template, "platform" | "zones">): boolean {
  const runtimes = driversOf(member), zone = member.metadata?.zone ?? "";
  const hasRuntime = platform === "container" ? runtimes.length > 0 : runtimes.includes(platform);
  return !isGone(member) && hasRuntime && zoneAllowed(zones, zone);
}

function phaseIn(state: unknown): unknown {
  return typeof state === "object" && state !== null && "phase" in state ? state.phase : undefined;
}

function inOrder<T extends number | string>(a: T, b: T): number {
  return a === b ? 0 : a < b ? -1 : 1;
}
