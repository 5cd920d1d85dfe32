import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { INVITATION_ID_BYTES, publicKeyBytes } from "../../wire/mod.ts";

const PREFIX = "knotjoin1_";
/** Hexadecimal digits of the checksum, which detects a token that was damaged while it was copied. */
const CHECKSUM_LENGTH = 8;

const Contents = z.object({
  id: z.hex().length(2 * INVITATION_ID_BYTES),
  secret: z.string(),
  clusterId: z.string(),
  issuerKey: z.string().refine((text) => publicKeyBytes(text) !== undefined),
  /** The advertised address, followed by the WebSocket address if that is another. */
  addresses: z.array(z.string()).min(1),
});

/**
 * An invitation as its holder has it: a random secret, the cluster's ID, and the public key and addresses of the
 * issuer, which is the member that created the invitation. It holds none of the cluster's keys.
 *
 * @example
 * const { text } = encodeToken(contents); // "knotjoin1_eyJpZCI6…"
 * decodeToken(text)?.addresses; // ["knot1.example.com:3100"]
 */
export interface JoinToken extends Readonly<z.infer<typeof Contents>> {
  /** The form that operators copy. */
  readonly text: string;
}

/** Encodes a token as one word that needs no quoting in a shell. */
export function encodeToken(contents: z.infer<typeof Contents>): JoinToken {
  const body = PREFIX + utf8ToBytes(JSON.stringify(contents)).toBase64({ alphabet: "base64url", omitPadding: true });
  return { ...contents, text: body + checksumOf(body) };
}

/** Decodes a token, ignoring whitespace such as a terminal's line breaks. Returns undefined if it is damaged. */
export function decodeToken(input: string): JoinToken | undefined {
  const text = input.replace(/\s/g, ""), body = text.slice(0, -CHECKSUM_LENGTH);
  if (!body.startsWith(PREFIX) || text !== body + checksumOf(body)) return undefined;
  try {
    const json = new TextDecoder().decode(Uint8Array.fromBase64(body.slice(PREFIX.length), { alphabet: "base64url" }));
    return { ...Contents.parse(JSON.parse(json)), text };
  } catch {
    return undefined;
  }
}

/** Derives the handshake's pre-shared key. It covers the whole token, so an altered token has another key. */
export function tokenKey(text: string): Uint8Array {
  return sha256(utf8ToBytes(text));
}

function checksumOf(body: string): string {
  return sha256(utf8ToBytes(body)).toHex().slice(0, CHECKSUM_LENGTH);
}
