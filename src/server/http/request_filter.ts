import { BlockList, isIP } from "node:net";
import type { ErrorCode } from "../../base/mod.ts";

/** A check that runs on every request before routing. */
export interface RequestFilter {
  /** Returns an error response, or the client's IP address if the request is accepted. */
  enter(request: Request, peer: string): Response | string;
}

/** `Host` of RFC 9110 §7.2: a name, an IPv4 address or an IPv6 address in brackets, and a port. */
const HOST = /^(?:[a-z0-9._-]+|\[[0-9a-f:.]+\])(?::\d{1,5})?$/i;

/** Maximum `X-Forwarded-For` entries examined. */
const PROXIES_MAX = 16;

/**
 * Creates the filter that validates `Host` and resolves the client address.
 *
 * The runtime builds the request URL from `Host`, so a malformed value could change the path and is rejected with 400.
 *
 * `X-Forwarded-For` is honored only from `trustedProxies` (addresses or CIDR ranges). Other senders are reported to
 * `onUntrusted`.
 */
export function createRequestFilter(
  { trustedProxies, onUntrusted = () => {} }: {
    readonly trustedProxies: readonly string[];
    readonly onUntrusted?: (peer: string) => void;
  },
): RequestFilter {
  const trusted = new BlockList();
  for (const entry of trustedProxies) {
    const [address, bits] = entry.split("/");
    const family = isIP(address) === 6 ? "ipv6" : "ipv4";
    if (bits === undefined) trusted.addAddress(address, family);
    else trusted.addSubnet(address, Number(bits), family);
  }
  const isTrusted = (address: string) => trusted.check(address, isIP(address) === 6 ? "ipv6" : "ipv4");

  /** Walks the header from right to left to the first untrusted address. */
  const clientOf = (peer: string, forwarded: string): string => {
    let client = peer;
    for (const entry of forwarded.split(",").slice(-PROXIES_MAX).reverse()) {
      if (!isTrusted(client)) break;
      const address = addressIn(entry);
      if (address === undefined) break;
      client = address;
    }
    return client;
  };

  return {
    enter(request, socketPeer) {
      const host = request.headers.get("Host");
      if (host !== null && !HOST.test(host)) {
        return Response.json({ error: "Invalid Host header", code: "invalid_request" satisfies ErrorCode }, {
          status: 400,
        });
      }
      const peer = plainAddress(socketPeer);
      const forwarded = request.headers.get("X-Forwarded-For");
      if (forwarded === null) return peer;
      if (isIP(peer) !== 0 && isTrusted(peer)) return clientOf(peer, forwarded);
      onUntrusted(peer);
      return peer;
    },
  };
}

/** Parses an `X-Forwarded-For` entry, which may include a port. */
function addressIn(entry: string): string | undefined {
  const text = entry.trim();
  const [, inBrackets, beforePort] = /^\[([^\]]+)\](?::\d+)?$|^([\d.]+):\d+$/.exec(text) ?? [];
  const address = plainAddress(inBrackets ?? beforePort ?? text);
  return isIP(address) === 0 ? undefined : address;
}

/** Converts an IPv4-mapped address such as `::ffff:192.0.2.1` to IPv4. */
function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.\d+\.\d+\.\d+$)/i, "");
}
