import { delayPath, NamespaceCluster } from "../../tests/support/netns/mod.ts";

/** The regions, in the order of a cluster's servers. */
export const REGIONS = ["Europe", "America", "Australia"] as const;

/** Round-trip times in milliseconds, by the indexes of two regions. */
const ROUND_TRIPS_MS = [[0, 80, 250], [80, 0, 150], [250, 150, 0]] as const;

/** Returns the delay from a region to the one farthest from it. No write can be everywhere sooner. */
export function longestOneWayMs(region: number): number {
  return Math.max(...ROUND_TRIPS_MS[region]) / 2;
}

/**
 * Starts a knot server in each region, with delayed links between them. This process reaches all of them without a
 * delay, so it acts as a local client in every region and needs only one clock.
 */
export async function startRegions(stack: AsyncDisposableStack, binary?: string): Promise<NamespaceCluster> {
  const cluster = stack.use(await NamespaceCluster.start({ servers: REGIONS.length, transport: "udp", binary }));
  for (const [a, row] of ROUND_TRIPS_MS.entries()) {
    for (const [b, roundTripMs] of row.entries()) {
      if (a < b) stack.use(await delayPath(cluster.lab, [a, b], { roundTripMs }));
    }
  }
  return cluster;
}
