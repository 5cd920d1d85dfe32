/** Egress policies, which limit the destinations that a space may connect to. Pure. */

/**
 * The `egress` of a template or a space: every destination, no destination, or a list of entries such as
 * `["pypi.org", "github.com:22", "10.1.0.0/16"]`. A list is never empty.
 */
export type EgressPolicy = "open" | "none" | readonly string[];

/**
 * A validated entry of a list. Its `text` is canonical, and has only characters that are safe in configuration files.
 *
 * - `internet`: all names and all public addresses.
 * - `name`: an exact name, or only the subdomains of `*.NAME`. Without a port it means TCP ports 80 and 443. A name
 *   never opens a private address.
 * - `range`: IPv4 addresses, even private ones. Without a port it means every port and protocol.
 */
export type EgressEntry =
  | { readonly kind: "internet"; readonly text: "internet" }
  | { readonly kind: "name"; readonly text: string; readonly name: string; readonly port?: number }
  | {
    readonly kind: "range";
    readonly text: string;
    /** Always with a prefix length, such as `10.1.2.3/32`. */
    readonly cidr: string;
    readonly port?: number;
    /** The other list only allows `internet`, so this range must not open private addresses or the host's own. */
    readonly isPublicOnly?: true;
  };

/** The ranges that `internet` excludes on every host: private, mesh, loopback, link-local, reserved and multicast. */
export const PRIVATE_RANGES: readonly string[] = [
  "0.0.0.0/8",
  "10.0.0.0/8",
  "100.64.0.0/10",
  "127.0.0.0/8",
  "169.254.0.0/16",
  "172.16.0.0/12",
  "192.0.0.0/24",
  "192.168.0.0/16",
  "198.18.0.0/15",
  "224.0.0.0/3",
];

/** The removal of a longer entry could not be recorded; see `revocations.ts`. */
const ENTRY_CHARACTERS_MAX = 120;
const WEB_PORTS = [80, 443];
const NAME = /^(\*\.)?([a-z\d]([a-z\d-]{0,61}[a-z\d])?\.)+[a-z][a-z\d-]{0,61}[a-z\d]$/;
const RANGE = /^((?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.|(?=\/|$))){4})(?<!\.)(?:\/(3[0-2]|[12]?\d))?$/;

/** Parses one entry, ignoring case. A `problem` is a phrase that follows the quoted entry, and says how to fix it. */
export function parseEgressEntry(given: string): EgressEntry | { readonly kind: "invalid"; readonly problem: string } {
  const invalid = (problem: string) => ({ kind: "invalid", problem }) as const;
  const text = given.trim().toLowerCase();
  if (text === "internet") return { kind: "internet", text };
  if (text === "open" || text === "none") return invalid("cannot be combined with other entries");
  if (text.length > ENTRY_CHARACTERS_MAX) return invalid(`is longer than ${ENTRY_CHARACTERS_MAX} characters`);
  if (text.includes("://")) return invalid("is a URL: give only its host name, and a port other than 80 and 443");
  if (/^[\da-f[\]]*:[\da-f]*:/.test(text)) return invalid("is an IPv6 address, and restricted spaces only have IPv4");
  const [, target, digits] = /^(.*?)\.?(?::([^:]*))?$/s.exec(text)!;
  const port = digits === undefined ? undefined : /^[1-9]\d*$/.test(digits) ? Number(digits) : Infinity;
  if (port !== undefined && port > 65_535) return invalid("needs one port from 1 to 65535 after the colon");
  if (NAME.test(target)) return nameEntry(target, port);
  const [, address, bits = "32"] = RANGE.exec(target) ?? [];
  if (address === undefined) {
    return invalid(
      /^[\d./]+$/.test(target)
        ? "is not an IPv4 address or range, such as 10.1.2.3 or 10.1.0.0/16"
        : "is not a name such as pypi.org or *.example.com, a range such as 10.1.0.0/16, or internet",
    );
  }
  const { first } = boundsOf(`${address}/${bits}`);
  const network = [24, 16, 8, 0].map((shift) => (first >>> shift) & 255).join(".");
  if (network !== address) return invalid(`does not start its range: write ${network}/${bits}, or only ${address}`);
  return rangeEntry(`${address}/${bits}`, port);
}

/** Returns a policy's entries, or undefined if it is open. An invalid entry, as of a later release, allows nothing. */
export function egressEntries(policy: EgressPolicy): EgressEntry[] | undefined {
  if (policy === "open") return undefined;
  return (policy === "none" ? [] : policy).map(parseEgressEntry).filter((entry) => entry.kind !== "invalid");
}

/**
 * Returns what both a template and a space allow, sorted, or undefined if both are open. For example, the lists
 * `["*.example.com", "pypi.org"]` and `["git.example.com:443"]` have `git.example.com:443` in common.
 */
export function effectiveEgress(template: EgressPolicy, space: EgressPolicy): EgressEntry[] | undefined {
  const outer = egressEntries(template), inner = egressEntries(space);
  const entries = outer && inner ? outer.flatMap((a) => inner.flatMap((b) => overlapOf(a, b) ?? [])) : outer ?? inner;
  if (entries === undefined) return undefined;
  const byText = new Map<string, EgressEntry>();
  for (const entry of entries) if (!byText.has(entry.text) || !("isPublicOnly" in entry)) byText.set(entry.text, entry);
  return [...byText.values()].sort((a, b) => a.text < b.text ? -1 : 1);
}

/** Checks whether a policy allows everything that `entry` does. */
export function egressCovers(policy: EgressPolicy, entry: EgressEntry): boolean {
  const isPartlyPrivate = entry.kind === "range" && PRIVATE_RANGES.some((range) => contains(entry.cidr, range));
  return egressEntries(policy)?.some((listed) =>
    overlapOf(listed, entry)?.text === entry.text && !(listed.kind === "internet" && isPartlyPrivate)
  ) ?? true;
}

/** Returns the destinations that two entries have in common, which one entry can always express. */
function overlapOf(a: EgressEntry, b: EgressEntry): EgressEntry | undefined {
  if (a.kind === "internet") {
    if (b.kind !== "range") return b;
    return PRIVATE_RANGES.some((range) => contains(range, b.cidr)) ? undefined : { ...b, isPublicOnly: true };
  }
  if (b.kind === "internet") return overlapOf(b, a);
  const port = a.port ?? b.port;
  if (port !== (b.port ?? a.port)) return undefined;
  if (a.kind === "range" && b.kind === "range") {
    const cidr = contains(a.cidr, b.cidr) ? b.cidr : contains(b.cidr, a.cidr) ? a.cidr : undefined;
    return cidr === undefined ? undefined : rangeEntry(cidr, port);
  }
  if (a.kind !== "name" || b.kind !== "name" || (a.port !== b.port && !WEB_PORTS.includes(port!))) return undefined;
  const name = matches(a.name, b.name) ? b.name : matches(b.name, a.name) ? a.name : undefined;
  return name === undefined ? undefined : nameEntry(name, port);
}

function nameEntry(name: string, port: number | undefined): EgressEntry {
  return { kind: "name", text: port ? `${name}:${port}` : name, name, ...port && { port } };
}

function rangeEntry(cidr: string, port: number | undefined): EgressEntry {
  const target = cidr.replace(/\/32$/, "");
  return { kind: "range", text: port ? `${target}:${port}` : target, cidr, ...port && { port } };
}

function matches(pattern: string, name: string): boolean {
  return pattern === name || (pattern.startsWith("*.") && name.endsWith(pattern.slice(1)));
}

function contains(outerCidr: string, innerCidr: string): boolean {
  const outer = boundsOf(outerCidr), inner = boundsOf(innerCidr);
  return outer.first <= inner.first && inner.last <= outer.last;
}

function boundsOf(cidr: string): { first: number; last: number } {
  const [address, bits] = cidr.split("/"), size = 2 ** (32 - Number(bits));
  const value = address.split(".").reduce((sum, octet) => sum * 256 + Number(octet), 0);
  const first = value - value % size;
  return { first, last: first + size - 1 };
}
