import { isLoopback } from "../../base/mod.ts";
import { isGone, type Node } from "../../cluster/node/mod.ts";
import { type Host, selectHost } from "./placement.ts";

/** A zone that can run a template. */
export interface ZoneChoice {
  readonly zone: string;
  /** The origin at which a client can measure its latency to the zone, or "" if there is none. */
  readonly url: string;
  /** From this server. */
  readonly roundTripMs: number | undefined;
  /** A new space goes here unless the request names a zone. */
  readonly isDefault: boolean;
}

/** This server's view of the cluster. */
interface LocalServer {
  readonly node: Node;
  readonly zone: string;
  readonly url: string;
}

/** Plain enough to appear in a Content-Security-Policy. */
const ORIGIN = /^https?:\/\/[\w.:-]+$/;

/** Returns, by zone, the origin of a live server at which clients can measure their latency to that zone. */
export function probeOrigins({ node, url }: LocalServer): Map<string, string> {
  const isLocal = (url: string) => isLoopback(URL.parse(url)?.hostname ?? "");
  const servers = node.status().members.flatMap((member) => isGone(member) ? [] : member.metadata ?? []);
  const origins = new Map<string, string>();
  for (const [origin, [first, ...others]] of Map.groupBy(servers, (one) => URL.parse(one.apiEndpoint)?.origin ?? "")) {
    // A URL that several zones share is a load balancer, and an unset `server.url` points at the client's own machine.
    const identifiesZone = others.every(({ zone }) => zone === first.zone) && (!isLocal(origin) || isLocal(url));
    if (identifiesZone && ORIGIN.test(origin)) origins.set(first.zone, origin);
  }
  return origins;
}

/** Groups the hosts of a template by zone, keeping their order. */
export function zoneChoices(viewpoint: LocalServer, hosts: readonly Host[]): ZoneChoice[] {
  const origins = probeOrigins(viewpoint);
  const defaultZone = selectHost(hosts, { ownZone: viewpoint.zone })?.zone;
  return [...Map.groupBy(hosts, ({ zone }) => zone)].map(([zone, [{ roundTripMs }]]) => (
    { zone, url: origins.get(zone) ?? "", roundTripMs, isDefault: zone === defaultZone }
  ));
}
