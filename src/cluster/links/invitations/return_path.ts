/**
 * Tests the path from the issuer back to a joiner. The joiner's server is not running yet, so the joiner listens on
 * its port for the moment, and the issuer opens a TCP connection and sends a few datagrams.
 */

import { type Clock, isUrlAddress, type Logger, pause, portOf, withTimeout } from "../../../base/mod.ts";
import { hostPortTransport, type Transport } from "../../transport/mod.ts";

/** Allows for one retransmitted SYN between continents. A join from behind NAT takes this much longer. */
const DIAL_TIMEOUT_MS = 3_000;
/** One lost datagram must not look like a firewall. */
const DATAGRAMS = 3;
const DATAGRAM_INTERVAL_MS = 100;

const DISCARD = { data() {}, closed() {} };

/** Dials a joiner's cluster address, and returns the reason if that fails. */
export async function dialJoiner(
  address: string,
  { transport, clock }: { transport: Transport; clock: Clock },
): Promise<string | undefined> {
  const url = isUrlAddress(address) ? URL.parse(address.replace(/^ws/i, "http")) : null;
  const dialed = transport.dial(url ? `${url.hostname}:${portOf(url)}` : address, DISCARD)
    .then((stream) => void stream.close(), (error: Error) => error.message)
    .then((failure) => ({ failure }));
  const { failure } = await withTimeout(clock, DIAL_TIMEOUT_MS, dialed) ??
    { failure: `Cannot connect to "${address}": no response within ${DIAL_TIMEOUT_MS / 1_000} s` };
  for (let sent = 0; sent < DATAGRAMS && failure === undefined; sent++) {
    if (url === null) transport.sendPacket(address, Uint8Array.of(0));
    await pause(clock, DATAGRAM_INTERVAL_MS); // What was sent also gets a head start over the response.
  }
  return failure;
}

/** A listener that notes what arrives at the joiner. */
export interface ReturnPathListener extends AsyncDisposable {
  readonly arrived: { tcp: boolean; udp: boolean };
}

/** Listens for {@link dialJoiner} on `bindAddr`, or else on the advertised port. @throws if that cannot be bound */
export async function listenForIssuer(
  options: { advertiseAddr: string; bindAddr: string; clock: Clock; log: Logger },
): Promise<ReturnPathListener> {
  const transport = hostPortTransport(options), arrived = { tcp: false, udp: false };
  await transport.start({
    packet: () => void (arrived.udp = true),
    accepted() {
      arrived.tcp = true;
      return DISCARD;
    },
  });
  return { arrived, [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose]() };
}
