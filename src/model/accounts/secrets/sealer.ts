import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { Buffer } from "node:buffer";
import { createHmac, hkdfSync } from "node:crypto";
import type { Entropy } from "../../../base/mod.ts";

/** Authenticated encryption of stored secrets with `server.encrypt`. Without a key, secrets are stored in plaintext. */
export interface Sealer {
  /**
   * Encrypts a secret. The field that stores the result must be listed in `SEALED_FIELDS`.
   *
   * @throws {SecretError} if this server evidently has the wrong key
   */
  seal(text: string): string;
  /** Decrypts a secret. Returns undefined if no key fits, which must never be treated as an empty secret. */
  open(stored: string): string | undefined;
}

/** The configured keys. Each has 32 characters, except that an empty `encrypt` disables encryption. */
export interface EncryptionSettings {
  readonly encrypt: string;
  readonly encryptPrevious?: readonly string[];
}

/** What protects a stored secret. A number selects a key: 0 is `encrypt`, 1 the first of `encrypt_previous`. */
export type Protection = number | "plaintext" | "unreadable";

/** The prefix does not identify the key, because knot 0.4 would return a value with another prefix as plaintext. */
const SEALED = "sealed:1:";
/** Escapes plaintext that starts with the ciphertext prefix. */
const PLAIN = "plain:1:";
/** XChaCha20's nonce is long enough to be drawn at random (draft-irtf-cfrg-xchacha §3.1). */
const NONCE_BYTES = 24;
/** Enough to tell a cluster's few keys apart, and short enough for member metadata. */
const DIGEST_BYTES = 6;

/**
 * The keys in this server's configuration. It encrypts with one of them, and decrypts by trying each in turn.
 *
 * @example
 * const keyring = new Keyring({ encrypt: newKey, encryptPrevious: [oldKey] }, entropy);
 * keyring.protectionOf(sealedWithOldKey); // 1
 * keyring.protectionOf(keyring.seal("hunter2")); // 0
 */
export class Keyring implements Sealer {
  /** Indexed like {@link Protection}. The first is undefined if `encrypt` is empty. */
  readonly #keys: ReadonlyArray<Uint8Array | undefined>;
  readonly #entropy: Entropy;

  constructor({ encrypt, encryptPrevious = [] }: EncryptionSettings, entropy: Entropy) {
    this.#keys = [encrypt, ...encryptPrevious].map((key) => key === "" ? undefined : derive(key, "knot stored secret"));
    this.#entropy = entropy;
  }

  /** Whether `encrypt` is set. */
  get isEncrypting(): boolean {
    return this.#keys[0] !== undefined;
  }

  /** The number of keys in `encrypt_previous`. */
  get previousCount(): number {
    return this.#keys.length - 1;
  }

  /** Checks whether `key` is this keyring's `encrypt`. */
  encryptsWith(key: string): boolean {
    return this.protectionOf(new Keyring({ encrypt: key }, this.#entropy).seal("test")) === 0;
  }

  seal(text: string, keyIndex = 0): string {
    const key = this.#keys[keyIndex];
    if (text === "") return ""; // Every server must be able to tell that there is no secret.
    if (!key) return text.startsWith(SEALED) || text.startsWith(PLAIN) ? PLAIN + text : text;
    const nonce = this.#entropy(NONCE_BYTES);
    const sealed = xchacha20poly1305(key, nonce).encrypt(new TextEncoder().encode(text));
    return SEALED + Buffer.concat([nonce, sealed]).toString("base64");
  }

  open(stored: string): string | undefined {
    return this.#read(stored).text;
  }

  protectionOf(stored: string): Protection {
    return this.#read(stored).protection;
  }

  /** Encrypts a stored secret with `encrypt`. Returns undefined if it already is, or if no key decrypts it. */
  reseal(stored: string): string | undefined {
    const { text, protection } = this.#read(stored);
    return text === undefined || protection === 0 ? undefined : this.seal(text);
  }

  /**
   * Returns a keyed digest of each key, or "" for an empty `encrypt`, by which the members of one cluster compare their
   * keys. The digests depend on the cluster's ID rather than its secret, which a server does not have before it joins.
   */
  digests(clusterId: string): string[] {
    return this.#keys.map((key) => key ? keyedDigest(derive(key, "knot key digest"), clusterId) : "");
  }

  #read(stored: string): { protection: Protection; text?: string } {
    if (!isSealed(stored)) {
      return { protection: "plaintext", text: stored.startsWith(PLAIN) ? stored.slice(PLAIN.length) : stored };
    }
    const bytes = new Uint8Array(Buffer.from(stored.slice(SEALED.length), "base64"));
    for (const [index, key] of this.#keys.entries()) {
      if (key === undefined) continue;
      try {
        const opened = xchacha20poly1305(key, bytes.subarray(0, NONCE_BYTES)).decrypt(bytes.subarray(NONCE_BYTES));
        return { protection: index, text: new TextDecoder("utf-8", { ignoreBOM: true }).decode(opened) };
      } catch {
        // Another key encrypted the value, or the value was modified.
      }
    }
    return { protection: "unreadable" };
  }
}

/** Creates a sealer with a single key. With an empty key it neither encrypts nor decrypts. */
export function createSealer(encrypt: string, entropy: Entropy): Sealer {
  return new Keyring({ encrypt }, entropy);
}

/** Reports whether a value is encrypted. {@link Sealer.open} passes other values through, so check untrusted input first. */
export function isSealed(value: string): boolean {
  return value.startsWith(SEALED);
}

/** Computes a short HMAC-SHA256, for comparing a setting without announcing it. */
export function keyedDigest(key: Uint8Array, text: string): string {
  return createHmac("sha256", key).update(text).digest().subarray(0, DIGEST_BYTES).toString("base64url");
}

function derive(key: string | Uint8Array, purpose: string): Uint8Array {
  return new Uint8Array(hkdfSync("sha256", key, "", purpose, 32));
}
