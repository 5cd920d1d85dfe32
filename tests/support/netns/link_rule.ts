/** A rule for packets that the router drops. Omitted fields match everything. */
export interface LinkRule {
  /** Address of the sender. */
  readonly from?: string;
  /** Address of the receiver. */
  readonly to?: string;
  readonly protocol?: "udp" | "tcp";
  /** The destination port. Requires `protocol`. */
  readonly port?: number;
  /** The source port. Requires `protocol`. */
  readonly sourcePort?: number;
  /** Matches only packets of more than this many bytes. */
  readonly longerThan?: number;
  /** Matches only the packets that open a TCP connection. */
  readonly newConnections?: boolean;
  /** Percentage of matching packets to drop at random. Defaults to 100. */
  readonly lossPercent?: number;
  /** Counts matching packets without dropping them. */
  readonly countOnly?: boolean;
}

/** Bytes, with their Ethernet headers, and packets since the lab was created. */
export interface Traffic {
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly sentPackets: number;
}

/** The router interface for the tests' own requests, which are never dropped. */
export const TEST_CLIENT_INTERFACE = "ops";

/** Builds the router's nftables rule set, which replaces the previous one atomically. */
export function ruleset(rules: readonly LinkRule[]): string {
  return [
    "flush ruleset",
    "table inet lab {",
    "  chain forward {",
    "    type filter hook forward priority 0; policy accept;",
    `    iifname "${TEST_CLIENT_INTERFACE}" accept`,
    `    oifname "${TEST_CLIENT_INTERFACE}" accept`,
    ...rules.map((rule) => `    ${line(rule)}`),
    "  }",
    "}",
  ].join("\n");
}

/** Parses each rule's packet counter from the output of `nft list ruleset`. */
export function droppedPackets(listed: string): number[] {
  return [...listed.matchAll(/counter packets (\d+)/g)].map(([, count]) => Number(count));
}

function line(
  { from, to, protocol, port, sourcePort, longerThan, newConnections, lossPercent, countOnly = false }: LinkRule,
): string {
  return [
    from && `ip saddr ${from}`,
    to && `ip daddr ${to}`,
    protocol && `meta l4proto ${protocol}`,
    port && `th dport ${port}`,
    sourcePort && `th sport ${sourcePort}`,
    longerThan && `meta length > ${longerThan}`,
    newConnections && "tcp flags & (syn | ack) == syn",
    lossPercent !== undefined && `numgen random mod 100 < ${lossPercent}`,
    countOnly ? "counter" : "counter drop",
  ].filter(Boolean).join(" ");
}
