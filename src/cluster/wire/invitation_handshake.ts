/**
 * The handshake between a joiner, which is a machine that holds an invitation, and the member that issued it. It is the
 * Noise handshake of members under another prologue, with the invitation's key in place of the cluster key.
 *
 * | Message | Contents |
 * |---|---|
 * | hello | header, Noise message with the invitation's ID, MAC under the issuer's public key |
 * | response | Noise message without a payload |
 */

import { equalBytes } from "@noble/ciphers/utils.js";
import { concatBytes } from "@noble/hashes/utils.js";
import type { Entropy } from "../../base/mod.ts";
import { HEADER_BYTES, headerOf } from "./header.ts";
import { KEY_BYTES, MAC_BYTES, macOf, memberAdmission, type ServerKeys } from "./keys.ts";
import {
  HELLO_OVERHEAD_BYTES,
  NoiseInitiator,
  type NoiseTransport,
  readHello,
  RESPONSE_OVERHEAD_BYTES,
} from "./noise.ts";

/** The length of an invitation's random ID. */
export const INVITATION_ID_BYTES = 6;
/** The size of the joiner's first message. */
export const INVITATION_HELLO_BYTES = HEADER_BYTES + HELLO_OVERHEAD_BYTES + INVITATION_ID_BYTES + MAC_BYTES;
/** The size of the issuer's response. */
export const INVITATION_RESPONSE_BYTES = RESPONSE_OVERHEAD_BYTES;

const PROLOGUE = headerOf("invitation", "hello");

/** Starts the joiner's side. `read` returns undefined unless the issuer has the same key for this invitation. */
export function greetIssuer(
  invitation: { readonly id: string; readonly key: Uint8Array; readonly issuerKey: Uint8Array },
  { keys, entropy }: { readonly keys: ServerKeys; readonly entropy: Entropy },
): { readonly hello: Uint8Array; read(response: Uint8Array): NoiseTransport | undefined } {
  const noise = new NoiseInitiator({ own: keys.own, prologue: PROLOGUE, entropy, theirKey: invitation.issuerKey });
  // A low-order key yields no shared secret. Send zeros, which the issuer rejects as a forgery.
  const message = noise.write(Uint8Array.fromHex(invitation.id)) ??
    new Uint8Array(HELLO_OVERHEAD_BYTES + INVITATION_ID_BYTES);
  const start = concatBytes(PROLOGUE, message);
  return {
    hello: concatBytes(start, macOf(memberAdmission(invitation.issuerKey), start)),
    read: (response) => noise.read(response, invitation.key)?.transport,
  };
}

/**
 * Performs the issuer's side, or returns undefined for a forged hello. An unknown invitation gets a response under a
 * random key, so that nobody can test IDs. The joiner has proven nothing until its first message can be decrypted.
 */
export function respondToJoiner(
  hello: Uint8Array,
  { keys, entropy, keyOf }: { keys: ServerKeys; entropy: Entropy; keyOf(id: string): Uint8Array | undefined },
): { id: string; joinerKey: Uint8Array; response: Uint8Array; transport: NoiseTransport } | undefined {
  const start = hello.subarray(0, -MAC_BYTES);
  if (!equalBytes(hello.subarray(start.length), macOf(keys.ownAdmission, start))) return undefined;
  const noise = readHello(start.subarray(HEADER_BYTES), { own: keys.own, prologue: PROLOGUE, entropy });
  if (noise === undefined) return undefined;
  const id = noise.payload.toHex();
  const reply = noise.respond(new Uint8Array(), keyOf(id) ?? entropy(KEY_BYTES));
  return reply && { id, joinerKey: noise.theirKey, response: reply.message, transport: reply.transport };
}
