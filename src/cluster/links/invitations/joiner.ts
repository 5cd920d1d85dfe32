import { type Clock, type Entropy, isUrlAddress, type Logger, printable } from "../../../base/mod.ts";
import { ExactReader, sendJson } from "../../../channels/mod.ts";
import { mixedTransport, type Transport, type WebsocketOptions } from "../../transport/mod.ts";
import {
  ClusterAdmission,
  deriveKeys,
  greetIssuer,
  INVITATION_RESPONSE_BYTES,
  publicKeyBytes,
  ServerKeys,
} from "../../wire/mod.ts";
import { EncryptedStream } from "../encrypted_stream.ts";
import { TransportStreamAdapter } from "../transport_stream.ts";
import { type JoinRequest, JoinResponse, readMessage } from "./messages.ts";
import { type JoinToken, tokenKey } from "./token.ts";

/** Allows for the handshake, the issuer's commit and its attempt to dial back. */
const EXCHANGE_TIMEOUT_MS = 20_000;

/** Options of {@link redeemToken}. */
export interface RedeemOptions extends Pick<WebsocketOptions, "caCerts" | "skipVerify" | "useProxy"> {
  /** The private key to which the issuer binds the invitation. A repeated attempt needs the same one. */
  readonly secretKey: Uint8Array;
  readonly joiner: Omit<JoinRequest, "token">;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly log: Logger;
}

/** The issuer's response and the address that worked, or else what went wrong at each of its addresses. */
export type Redemption =
  | JoinResponse & { readonly address: string }
  | { readonly kind: "unreachable"; readonly failures: readonly string[] };

/** Presents a token to its issuer, trying the issuer's addresses in turn. */
export async function redeemToken(token: JoinToken, options: RedeemOptions): Promise<Redemption> {
  const { secretKey, caCerts, skipVerify, useProxy, clock, entropy, log } = options;
  // A joiner has no cluster key yet. It is admitted to a WebSocket because it knows the issuer's public key.
  const keys = new ServerKeys({ secretKey, cluster: deriveKeys(token.text) });
  const admission = new ClusterAdmission({ keys, entropy, now: () => clock.monotonicMs() });
  // A transport that advertises a URL binds no port.
  const dialOnly = { advertiseAddr: "wss://joiner.invalid/", bindAddr: "", acceptWebsockets: false };
  await using transport = mixedTransport({ ...dialOnly, admission, caCerts, skipVerify, useProxy, clock, log });
  await transport.start({ packet() {}, accepted: () => new TransportStreamAdapter() });
  const failures: string[] = [];
  // A joiner that advertises a URL may be in a network that allows only HTTPS, so it tries the issuer's URL first.
  const addresses = isUrlAddress(options.joiner.address) ? token.addresses.toReversed() : token.addresses;
  for (const address of addresses) {
    try {
      return { ...await exchange(token, { address, transport, keys }, options), address };
    } catch (error) {
      failures.push(printable((error as Error).message));
    }
  }
  return { kind: "unreachable", failures };
}

async function exchange(
  token: JoinToken,
  { address, transport, keys }: { address: string; transport: Transport; keys: ServerKeys },
  { joiner, clock, entropy }: RedeemOptions,
): Promise<JoinResponse> {
  const adapter = new TransportStreamAdapter(), issuerKey = publicKeyBytes(token.issuerKey)!;
  const raw = adapter.wrap(await transport.dial(address, adapter, issuerKey), clock);
  const cancelTimeout = clock.after(EXCHANGE_TIMEOUT_MS, () => raw.reset());
  let causeOfFailure = "the server there is not the one that created the invitation, or is still starting";
  try {
    const greeting = greetIssuer({ id: token.id, key: tokenKey(token.text), issuerKey }, { keys, entropy });
    await raw.write(greeting.hello);
    const reader = new ExactReader(raw);
    const noise = greeting.read(await reader.read(INVITATION_RESPONSE_BYTES));
    if (noise === undefined) {
      return { kind: "rejected", reason: `"${address}" does not know this invitation. Copy the token again` };
    }
    causeOfFailure = "the connection was lost before the response arrived";
    const stream = new EncryptedStream(raw, reader, noise, clock);
    await sendJson<JoinRequest>(stream, { ...joiner, token: token.text });
    return await readMessage(stream, JoinResponse);
  } catch (cause) {
    throw new Error(`Cannot redeem the invitation at "${address}": ${causeOfFailure}`, { cause });
  } finally {
    cancelTimeout();
    raw.reset();
  }
}
