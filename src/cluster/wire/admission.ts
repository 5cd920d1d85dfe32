import { Buffer } from "node:buffer";
import { equalBytes } from "@noble/ciphers/utils.js";
import { concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Entropy } from "../../base/mod.ts";
import { COUNTER_BYTES, readCounter, writeCounter } from "./counter.ts";
import { KEY_BYTES, KEY_ID_BYTES, MAC_BYTES, macOf, memberAdmission, type ServerKeys } from "./keys.ts";

/** Lifetime of a challenge: one round trip plus a slow DNS lookup. */
export const CHALLENGE_MS_MAX = 30_000;

const NONCE_BYTES = 16;
/** Expiry, nonce, and the MAC by which the server recognizes its own challenge. */
const CHALLENGE_BYTES = COUNTER_BYTES + NONCE_BYTES + MAC_BYTES;
const PROOF_BYTES = KEY_ID_BYTES + MAC_BYTES;
const CHALLENGE_LABEL = utf8ToBytes("knot admission challenge");
const RESPONSE_LABEL = utf8ToBytes("knot admission response");

/** Result of checking a challenge response. `expired` means a correct key with an unknown or outdated challenge. */
export type AdmissionVerdict = "accepted" | "other_key" | "expired" | "garbage";

/** Replaces the key ID in a response that proves knowledge of the server's public key. */
const BY_PUBLIC_KEY = new Uint8Array(KEY_ID_BYTES);

/**
 * Stateless challenge-response authentication before a WebSocket upgrade. The client proves that it knows this
 * server's public key or the cluster key. A challenge is an HTTP token (RFC 9110 §5.6.2) with an expiry and a
 * per-process MAC, so responses cannot be replayed to another server. The Noise handshake follows inside the stream.
 */
export class ClusterAdmission {
  readonly #keys: ServerKeys;
  readonly #entropy: Entropy;
  readonly #now: () => number;
  readonly #secret: Uint8Array;

  /** @param now milliseconds, monotonic or since the epoch */
  constructor(
    { keys, entropy, now }: { readonly keys: ServerKeys; readonly entropy: Entropy; readonly now: () => number },
  ) {
    this.#keys = keys;
    this.#entropy = entropy;
    this.#now = now;
    this.#secret = entropy(KEY_BYTES);
  }

  /** Creates a challenge that is valid for {@link CHALLENGE_MS_MAX}. */
  challenge(): string {
    const start = new Uint8Array(COUNTER_BYTES + NONCE_BYTES);
    writeCounter(start, 0, Math.floor(this.#now()) + CHALLENGE_MS_MAX);
    start.set(this.#entropy(NONCE_BYTES), COUNTER_BYTES);
    return tokenOf(concatBytes(start, this.#macOfChallenge(start)));
  }

  /**
   * Computes the response: the challenge, a dot, the key ID and a MAC.
   *
   * @param theirKey public key of the server that gave the challenge; undefined where only its address is known
   */
  respond(challenge: string, theirKey: Uint8Array | undefined): string {
    const { id, admission } = this.#keys.cluster;
    const proof = theirKey === undefined
      ? concatBytes(id, macOfResponse(admission, challenge))
      : concatBytes(BY_PUBLIC_KEY, macOfResponse(memberAdmission(theirKey), challenge));
    return `${challenge}.${tokenOf(proof)}`;
  }

  /** Verifies a response. Never throws. */
  check(response: string): AdmissionVerdict {
    const [challenge, proofToken, ...more] = response.split(".", 3);
    const opened = bytesOf(challenge, CHALLENGE_BYTES);
    const proof = bytesOf(proofToken ?? "", PROOF_BYTES);
    if (opened === undefined || proof === undefined || more.length > 0) return "garbage";
    const key = this.#keyOf(proof.subarray(0, KEY_ID_BYTES));
    if (key === undefined) return "other_key";
    if (!equalBytes(proof.subarray(KEY_ID_BYTES), macOfResponse(key, challenge))) return "garbage";
    const start = opened.subarray(0, COUNTER_BYTES + NONCE_BYTES);
    const isOurs = equalBytes(opened.subarray(start.length), this.#macOfChallenge(start));
    return isOurs && this.#now() <= readCounter(start, 0) ? "accepted" : "expired";
  }

  #keyOf(id: Uint8Array): Uint8Array | undefined {
    const { cluster, ownAdmission } = this.#keys;
    if (equalBytes(id, BY_PUBLIC_KEY)) return ownAdmission;
    return equalBytes(id, cluster.id) ? cluster.admission : undefined;
  }

  #macOfChallenge(start: Uint8Array): Uint8Array {
    return macOf(this.#secret, concatBytes(CHALLENGE_LABEL, start));
  }
}

function macOfResponse(key: Uint8Array, challenge: string): Uint8Array {
  return macOf(key, concatBytes(RESPONSE_LABEL, utf8ToBytes(challenge)));
}

/** Encodes bytes as unpadded base64url. */
function tokenOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64url");
}

/** Decodes canonical base64url of exactly `length` bytes. Returns undefined for any other string. */
function bytesOf(token: string, length: number): Uint8Array | undefined {
  if (token.length !== Math.ceil((length * 4) / 3)) return undefined;
  const bytes = new Uint8Array(Buffer.from(token, "base64url"));
  return bytes.length === length && tokenOf(bytes) === token ? bytes : undefined;
}
