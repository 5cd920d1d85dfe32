import { BlockList, isIP } from "node:net";

/** What a request is answered with once it has come through the door. */
export interface Door {
  /** The request's answer where it is refused; else who sent it, as IPv4 or IPv6 text. */
  enter(request: Request, peer: string): Response | string;
}

/** `Host` of RFC 9110 §7.2: a name, an IPv4 address or an IPv6 address in brackets, and a port. */
const HOST = /^(?:[a-z0-9._-]+|\[[0-9a-f:.]+\])(?::\d{1,5})?$/i;

/** More proxies in a row than anybody has. */
const PROXIES_MAX = 16;

/**
 * Looks at every request before the routes do.
 *
 * The runtime builds the request's URL from its `Host` header. A host that is none would lead to another path than the one that was asked
 * for, so it is refused with 400.
 *
 * A proxy's entry in `X-Forwarded-For` is believed only where the proxy is in `trustedProxies` (addresses, and networks as
 * `10.0.0.0/8`): anybody can send such a header. `onUntrusted` hears of proxies that are not on the list.
 */
export function openDoor(
  { trustedProxies, onUntrusted = () => {} }: {
    readonly trustedProxies: readonly string[];
    readonly onUntrusted?: (peer: string) => void;
  },
): Door {
  const trusted = new BlockList();
  for (const entry of trustedProxies) {
    const [address, bits] = entry.split("/");
    const family = isIP(address) === 6 ? "ipv6" : "ipv4";
    if (bits === undefined) trusted.addAddress(address, family);
    else trusted.addSubnet(address, Number(bits), family);
  }
  const isTrusted = (address: string) => trusted.check(address, isIP(address) === 6 ? "ipv6" : "ipv4");

  /** From the last entry, which the nearest proxy wrote, back to the first address that is no proxy of ours. */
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
        return Response.json({ error: "Invalid Host header" }, { status: 400 });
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

/** An entry of `X-Forwarded-For`: an address, with some proxies with a port. */
function addressIn(entry: string): string | undefined {
  const text = entry.trim();
  const [, inBrackets, beforePort] = /^\[([^\]]+)\](?::\d+)?$|^([\d.]+):\d+$/.exec(text) ?? [];
  const address = plainAddress(inBrackets ?? beforePort ?? text);
  return isIP(address) === 0 ? undefined : address;
}

/** A socket for both families has IPv4 addresses as `::ffff:192.0.2.1`; people and logs know them as `192.0.2.1`. */
function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.\d+\.\d+\.\d+$)/i, "");
}
