/** Allocation of small IPv4 subnets for users' private networks. */
import { isIPv4 } from "node:net";

/** 61 running spaces per user and host, and 1,024 users per /16. */
const SUBNET_BITS = 26;
/** Carrier-grade NAT (RFC 6598), which mesh networks use. */
const MESH_RANGE = "100.64.0.0/10";
/** Shorter prefixes are default routes in disguise, such as the two /1 routes of a VPN. */
const ROUTE_BITS_MIN = 8;

/** Yields the subnets of `ranges` that overlap nothing in `taken`. Entries that are not IPv4 CIDRs are ignored. */
export function* freeSubnets(ranges: readonly string[], taken: readonly string[]): Generator<string> {
  const blocked = [MESH_RANGE, ...taken].flatMap(parseCidr);
  const size = 2 ** (32 - SUBNET_BITS);
  for (const range of ranges.flatMap(parseCidr)) {
    for (let start = range.start; start + size <= range.end; start += size) {
      if (blocked.some((other) => other.start < start + size && start < other.end)) continue;
      yield formatCidr({ start, end: start + size });
    }
  }
}

/** Returns the IPv4 CIDRs among `ranges` that none of `covered` contains. They are canonical, unique and sorted. */
export function rangesOutside(ranges: readonly string[], covered: readonly string[]): string[] {
  const outer = covered.flatMap(parseCidr);
  const outside = ranges.flatMap(parseCidr)
    .filter(({ start, end }) => !outer.some((other) => other.start <= start && end <= other.end));
  return [...new Set(outside.map(formatCidr))].sort();
}

/** Lists the networks that this machine has an address in or, on Linux, a route to. */
export async function hostRoutes(): Promise<string[]> {
  const interfaces = Deno.networkInterfaces().map(({ cidr }) => cidr);
  try {
    return [...interfaces, ...parseRouteTable(await Deno.readTextFile("/proc/net/route"))];
  } catch {
    return interfaces;
  }
}

/** Parses the destinations in `/proc/net/route`, whose addresses are little-endian hex. */
export function parseRouteTable(table: string): string[] {
  return table.trim().split("\n").slice(1).flatMap((line) => {
    const { 1: destination = "", 7: mask = "0" } = line.split(/\s+/);
    const bits = parseInt(mask, 16).toString(2).replaceAll("0", "").length;
    const address = destination.match(/../g)?.reverse().map((byte) => parseInt(byte, 16)).join(".");
    return bits >= ROUTE_BITS_MIN ? [`${address}/${bits}`] : [];
  });
}

function formatCidr({ start, end }: { start: number; end: number }): string {
  return `${[24, 16, 8, 0].map((shift) => (start >>> shift) & 255).join(".")}/${32 - Math.log2(end - start)}`;
}

function parseCidr(cidr: string): Array<{ start: number; end: number }> {
  const [address, bits = "32"] = cidr.split("/");
  if (!isIPv4(address)) return [];
  const size = 2 ** (32 - Number(bits));
  const value = address.split(".").reduce((sum, byte) => sum * 256 + Number(byte), 0);
  const start = value - value % size;
  return [{ start, end: start + size }];
}
