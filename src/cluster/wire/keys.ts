import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { assert } from "../../base/mod.ts";
import type { NodeId } from "../core/mod.ts";
import { hkdf } from "./hkdf.ts";
import { keyAgreement, type KeyPair } from "./key_agreement.ts";

/** Bytes of every symmetric key here: ChaCha20-Poly1305 and HMAC-SHA256 both take 32. */
export const KEY_BYTES = 32;
/** Size of a key ID: enough to distinguish the few keys on one network, but too short to help guess a key. */
export const KEY_ID_BYTES = 4;
/** Size of the MAC that filters out unknown peers. */
export const MAC_BYTES = 16;

/** The keys derived from a cluster key, one per purpose. */
export interface ClusterKeys {
  /** {@link KEY_ID_BYTES} bytes, sent unencrypted to distinguish a wrong key from garbage. */
  readonly id: Uint8Array;
  /** The ID in hex, for display. */
  readonly idHex: string;
  /** Pre-shared key of the handshake with a server that is not known yet. */
  readonly handshake: Uint8Array;
  /** MAC key that an unknown peer must prove before any expensive computation. */
  readonly admission: Uint8Array;
}

const SALT = utf8ToBytes("knot cluster key v1");

/**
 * Derives separate keys from the cluster key with HKDF-SHA256 (RFC 5869). The cluster key must be random (`knot
 * genkey`), because HKDF does not strengthen a guessable one.
 *
 * @param clusterKey never empty
 */
export function deriveKeys(clusterKey: string): ClusterKeys {
  assert(clusterKey !== "", "Cannot derive cluster keys: the cluster key is empty");
  const secret = utf8ToBytes(clusterKey);
  const derive = (purpose: string, length: number) => hkdf(secret, { salt: SALT, info: utf8ToBytes(purpose), length });
  const id = derive("key id", KEY_ID_BYTES);
  return {
    id,
    idHex: bytesToHex(id),
    handshake: derive("handshake", KEY_BYTES),
    admission: derive("admission", KEY_BYTES),
  };
}

/** The keys of one server. */
export class ServerKeys {
  /** The server's permanent key pair. */
  readonly own: KeyPair;
  /** MAC key derived from the server's public key. */
  readonly ownAdmission: Uint8Array;
  /** Admits new servers. Replaced at runtime by `knot cluster rotate-key`. */
  cluster: ClusterKeys;
  /**
   * The members at the last key rotation, which authenticate by key pair alone. Undefined before the first rotation,
   * when all members do.
   */
  members: ReadonlySet<NodeId> | undefined;

  constructor({ secretKey, cluster }: { readonly secretKey: Uint8Array; readonly cluster: ClusterKeys }) {
    this.own = keyAgreement(secretKey);
    this.ownAdmission = memberAdmission(this.own.publicKey);
    this.cluster = cluster;
  }
}

/** Derives the MAC key with which a peer proves that it knows a member's public key. */
export function memberAdmission(publicKey: Uint8Array): Uint8Array {
  return hkdf(publicKey, { salt: SALT, info: utf8ToBytes("member admission"), length: KEY_BYTES });
}

/** Computes HMAC-SHA256, truncated to {@link MAC_BYTES}. */
export function macOf(key: Uint8Array, message: Uint8Array): Uint8Array {
  return new Uint8Array(createHmac("sha256", key).update(message).digest().subarray(0, MAC_BYTES));
}

/** Encodes a public key for member metadata. */
export function publicKeyText(publicKey: Uint8Array): string {
  return Buffer.from(publicKey).toString("base64url");
}

/** Decodes a member's public key. Returns undefined if it is invalid. */
export function publicKeyBytes(text: string): Uint8Array | undefined {
  const bytes = new Uint8Array(Buffer.from(text, "base64url"));
  return bytes.length === KEY_BYTES && publicKeyText(bytes) === text ? bytes : undefined;
}

/** Describes a cluster key mismatch and its remedy, as a clause for a log message. */
export function describeOtherKey(ours: ClusterKeys, id: Uint8Array): string {
  return `its cluster key has id ${bytesToHex(id)}, ours ${ours.idHex}: on the server that joins, ` +
    'set "server.cluster.key" to what "knot cluster key" prints on the others';
}
