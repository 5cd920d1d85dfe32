/**
 * Compiles an egress list into the configuration of a gateway's three programs. Pure.
 *
 * dnsmasq forwards only listed names, and adds their addresses to one nftables set per port. nftables passes packets to
 * those addresses and to listed ranges. Many sites can share an address, so on ports 80 and 443 it redirects them to
 * HAProxy, which also checks the `Host` header or the TLS server name.
 */
import { type EgressEntry, parseEgressEntry, PRIVATE_RANGES } from "../../../../model/templates/mod.ts";
import { DriverError } from "../../driver.ts";

/** The two ends of the link between a gateway and its space. RFC 5737 reserves them, so no real host has them. */
export const GATEWAY_ADDRESS = "192.0.2.1", SPACE_ADDRESS = "192.0.2.2";
const LINK_SUBNET = "192.0.2.0/30";
/** The ports on which HAProxy checks names. */
const WEB_PORTS = [80, 443];

/** The configuration files of a gateway. In `dnsmasq`, the gateway repeats a line that ends in `UPSTREAM` per nameserver. */
export interface GatewayRules {
  readonly nftables: string;
  readonly dnsmasq: string;
  readonly haproxy: string;
}

type RangeEntry = Extract<EgressEntry, { kind: "range" }>;

/** One TCP port of an exact name, or of the subdomains in `*.NAME`. */
interface NamedPort {
  readonly name: string;
  readonly port: number;
}

/**
 * Returns the rules for a list.
 *
 * @param privateRanges IPv4 CIDRs that, like the standard private ranges, only a listed range can open
 * @throws {DriverError} if an entry is invalid. Entries become configuration text, so each is parsed again
 */
export function compileRules(list: readonly EgressEntry[], privateRanges: readonly string[]): GatewayRules {
  const entries = list.map(revalidate), isInternet = entries.some(({ kind }) => kind === "internet");
  const ranges = entries.filter((entry) => entry.kind === "range");
  const names = entries.filter((entry) => entry.kind === "name").filter(() => !isInternet)
    .flatMap(({ name, port }) => (port === undefined ? WEB_PORTS : [port]).map((port) => ({ name, port })));
  return {
    nftables: nftablesRules({ isInternet, ranges, names, privateRanges }),
    dnsmasq: dnsmasqRules(names, { isInternet }),
    haproxy: haproxyRules(names),
  };
}

function revalidate(entry: EgressEntry): EgressEntry {
  const parsed = parseEgressEntry(entry.text);
  if (parsed.kind === "invalid") {
    throw new DriverError("rejected", `The egress entry ${JSON.stringify(entry.text)} ${parsed.problem}`);
  }
  return parsed.kind === "range" && "isPublicOnly" in entry ? { ...parsed, isPublicOnly: true } : parsed;
}

function nftablesRules({ isInternet, ranges, names, privateRanges }: {
  isInternet: boolean;
  ranges: readonly RangeEntry[];
  names: readonly NamedPort[];
  privateRanges: readonly string[];
}): string {
  const otherPorts = [...new Set(names.map(({ port }) => port))].filter((port) => !WEB_PORTS.includes(port));
  const accept = (entries: readonly RangeEntry[]) =>
    entries.map(({ cidr, port }) => `ip daddr ${cidr}${port ? ` tcp dport ${port}` : ""} accept`).join("\n");
  const closed = [...PRIVATE_RANGES, LINK_SUBNET, ...privateRanges];
  return `table inet egress {
    set private { type ipv4_addr; flags interval; auto-merge; elements = { ${closed.join(", ")} }; }
    set denied { type ipv4_addr . inet_proto . inet_service; flags dynamic, timeout; timeout 1h; size 256; }
    ${[...WEB_PORTS, ...otherPorts].map((port) => `set port${port} { type ipv4_addr; size 16384; }`).join("\n")}
    chain prerouting {
      type nat hook prerouting priority dstnat
      iifname != "space" dnat ip to ${SPACE_ADDRESS} # Published ports, and the owner's other spaces.
      meta l4proto { tcp, udp } th dport 53 redirect to :1053
      # In this chain, "accept" only bypasses HAProxy. The forward chain decides.
      ${accept(ranges)}
      ip daddr @private accept
      ip daddr @port80 tcp dport 80 redirect to :1080
      ip daddr @port443 tcp dport 443 redirect to :1443
    }
    chain postrouting { type nat hook postrouting priority srcnat; iifname "space" masquerade; }
    chain input {
      type filter hook input priority filter; policy drop
      iifname "lo" accept
      meta nfproto ipv6 iifname "space" drop
      ct state established, related accept
      iifname "space" ip saddr ${SPACE_ADDRESS} ct status dnat accept
    }
    chain forward {
      type filter hook forward priority filter; policy drop
      meta nfproto ipv6 drop
      ct state vmap { established: accept, related: accept, invalid: drop }
      iifname != "space" oifname "space" ct status dnat accept
      ip saddr != ${SPACE_ADDRESS} drop
      ${accept(ranges.filter(({ isPublicOnly }) => !isPublicOnly))}
      ip daddr @private goto deny
      ${accept(ranges.filter(({ isPublicOnly }) => isPublicOnly))}
      ${otherPorts.map((port) => `ip daddr @port${port} tcp dport ${port} accept`).join("\n")}
      ${isInternet ? "accept" : "goto deny"}
    }
    chain deny {
      meta l4proto { tcp, udp } update @denied { ip daddr . meta l4proto . th dport counter }
      meta l4proto tcp reject with tcp reset
      reject with icmpx admin-prohibited
    }
  }`;
}

function dnsmasqRules(names: readonly NamedPort[], { isInternet }: { isInternet: boolean }): string {
  // dnsmasq fills the sets only from upstream replies, so it has no cache. The space has no IPv6.
  const lines = ["port=1053", "no-hosts", "cache-size=0", "filter-rr=AAAA,HTTPS", "log-facility=-"];
  // With a default server, dnsmasq 2.91 would ignore the catch-all and forward every name.
  if (!isInternet) lines.push("no-resolv", "address=/#/", "log-queries");
  for (const name of new Set(names.map(({ name }) => name))) {
    const domain = name.replace("*.", ""), subdomains = `*.${domain}`;
    lines.push(`server=/${name}/UPSTREAM`);
    // To dnsmasq, a name includes its subdomains.
    if (!names.some((other) => covers(other.name, subdomains))) lines.push(`address=/${subdomains}/`);
    // dnsmasq applies only the longest matching line, and here it cannot tell a domain from its subdomains.
    const matching = names.filter((other) => covers(other.name, domain) || covers(other.name, subdomains));
    lines.push(`nftset=/${domain}/${[...new Set(matching.map(({ port }) => `4#inet#egress#port${port}`))].join()}`);
  }
  return [...new Set(lines)].join("\n");
}

function covers(pattern: string, name: string): boolean {
  return pattern === name || (pattern.startsWith("*.") && name.endsWith(pattern.slice(1)));
}

/** The server 0.0.0.0 stands for the address that the space dialed. A log line that starts with PR is a denial. */
function haproxyRules(names: readonly NamedPort[]): string {
  const listed = (port: number) =>
    names.filter((entry) => entry.port === port)
      .map(({ name }) =>
        `acl listed var(txn.name) ${name.startsWith("*.") ? `-m end ${name.slice(1)}` : `-m str ${name}`}`
      )
      .concat("acl listed always_false").join("\n");
  return `global
      log stdout format raw daemon
      user nobody
      nbthread 1
      fd-hard-limit 4096
    defaults
      log global
      option dontlog-normal
      option splice-auto
      log-format "%ts %fp %fi %[var(txn.name),json(utf8s)]"
      timeout connect 10s
      timeout client 24h
      timeout server 24h
    listen tls
      bind :1443
      ${listed(443)}
      tcp-request inspect-delay 5s
      tcp-request content set-var(txn.name) req.ssl_sni,lower if { req.ssl_hello_type 1 }
      tcp-request content reject unless listed
      server original 0.0.0.0
    listen http
      mode http
      bind :1080
      ${listed(80)}
      http-request set-var(txn.name) req.hdr(host),host_only
      http-request deny content-type text/plain string "The egress list of this space does not allow that host.\\n" unless listed
      server original 0.0.0.0`;
}
