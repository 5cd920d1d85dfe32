import { Buffer } from "node:buffer";
import { scrypt, type ScryptOptions, timingSafeEqual } from "node:crypto";
import type { Entropy } from "../../../base/mod.ts";
import { isBcryptHash, verifyBcrypt } from "./imported_password.ts";

/** OWASP Password Storage Cheat Sheet, scrypt: N = 2^15, r = 8, p = 3 (32 MiB). */
const COST = { logN: 15, r: 8, p: 3 } as const;
const SALT_BYTES = 16;
const HASH_BYTES = 32;

/** Maximum parameters accepted from a stored hash. Caps one verification at 256 MiB. */
const COST_MAX = { logN: 18, r: 8, p: 8 } as const;

/**
 * Concurrency and queue length for hashing: about 3 s of backlog at 190 ms per hash. Unknown clients have a separate
 * queue so they cannot starve known ones. Three concurrent hashes use 96 MiB and leave worker threads for file I/O and
 * DNS.
 */
const QUEUES = {
  known: { runningMax: 2, waitingMax: 32 },
  unknownClients: { runningMax: 1, waitingMax: 16 },
} as const;

/** The rejection returned when the hashing queue is full. */
export const BUSY = {
  kind: "unavailable",
  code: "overloaded",
  reason: "Too many password checks are in progress; try again",
} as const;

/** Password hashing and verification. */
export interface Passwords {
  /** Hashes a password, or returns "busy" if the queue is full. */
  hash(password: string): Promise<string | "busy">;
  /** Verifies a password, taking equally long without a stored hash. `by` selects the queue. */
  verify(
    password: string,
    stored: string | undefined,
    by?: { readonly isUnknownClient: boolean },
  ): Promise<boolean | "busy">;
}

/** Hashes with scrypt off the main thread, with bounded concurrency. */
export class PasswordHasher implements Passwords {
  readonly #entropy: Entropy;
  readonly #derive: typeof deriveKey;
  readonly #known = new WorkQueue(QUEUES.known);
  readonly #unknownClients = new WorkQueue(QUEUES.unknownClients);

  constructor(entropy: Entropy, derive: typeof deriveKey = deriveKey) {
    this.#entropy = entropy;
    this.#derive = derive;
  }

  /** Returns a PHC string (`$scrypt$ln=15,r=8,p=3$salt$hash`), or "busy" if the queue is full. */
  async hash(password: string): Promise<string | "busy"> {
    const salt = this.#entropy(SALT_BYTES);
    const key = await this.#known.run(() => this.#derive(password, salt, COST));
    return key === "busy" ? "busy" : formatHash(salt, key);
  }

  /**
   * Verifies a password in constant time. A missing or malformed hash costs the same work, so timing does not reveal
   * whether a user exists.
   */
  async verify(
    password: string,
    stored: string | undefined,
    { isUnknownClient = false }: { readonly isUnknownClient?: boolean } = {},
  ): Promise<boolean | "busy"> {
    const parsed = parseHash(stored);
    const queue = isUnknownClient ? this.#unknownClients : this.#known;
    if (stored !== undefined && isBcryptHash(stored)) {
      // The concurrent scrypt hides from the response time that the user exists.
      const verify = () =>
        Promise.all([this.#derive(password, new Uint8Array(SALT_BYTES), COST), verifyBcrypt(password, stored)]);
      return await queue.run(async () => (await verify())[1]);
    }
    const key = await queue.run(() =>
      this.#derive(password, parsed?.salt ?? new Uint8Array(SALT_BYTES), parsed?.cost ?? COST)
    );
    if (key === "busy") return "busy";
    return timingSafeEqual(key, parsed?.key ?? new Uint8Array(HASH_BYTES)) && parsed !== undefined;
  }
}

/** Limits concurrency and rejects tasks once its queue is full. */
class WorkQueue {
  readonly #limits: { readonly runningMax: number; readonly waitingMax: number };
  readonly #waiting: Array<() => void> = [];
  #running = 0;

  constructor(limits: { readonly runningMax: number; readonly waitingMax: number }) {
    this.#limits = limits;
  }

  async run<T>(task: () => Promise<T>): Promise<T | "busy"> {
    if (this.#running >= this.#limits.runningMax) {
      if (this.#waiting.length >= this.#limits.waitingMax) return "busy";
      await new Promise<void>((go) => this.#waiting.push(go)); // A finishing task hands over its slot.
    } else {
      this.#running++;
    }
    try {
      return await task();
    } finally {
      const next = this.#waiting.shift();
      if (next) next();
      else this.#running--;
    }
  }
}

interface Cost {
  readonly logN: number;
  readonly r: number;
  readonly p: number;
}

function deriveKey(password: string, salt: Uint8Array, { logN, r, p }: Cost): Promise<Uint8Array> {
  const options: ScryptOptions = { N: 2 ** logN, r, p, maxmem: 2 * 128 * r * 2 ** logN };
  return new Promise((resolve, reject) => {
    scrypt(password.normalize("NFKC"), salt, HASH_BYTES, options, (error, key) => error ? reject(error) : resolve(key));
  });
}

function formatHash(salt: Uint8Array, key: Uint8Array): string {
  return `$scrypt$ln=${COST.logN},r=${COST.r},p=${COST.p}$${base64(salt)}$${base64(key)}`;
}

function parseHash(text: string | undefined): { cost: Cost; salt: Uint8Array; key: Uint8Array } | undefined {
  const match = /^\$scrypt\$ln=(\d{1,2}),r=(\d{1,2}),p=(\d{1,2})\$([A-Za-z0-9+/]{1,128})\$([A-Za-z0-9+/]{43})$/.exec(
    text ?? "",
  );
  if (!match) return undefined;
  const cost = { logN: Number(match[1]), r: Number(match[2]), p: Number(match[3]) };
  const tooSmall = cost.logN < 1 || cost.r < 1 || cost.p < 1;
  if (tooSmall || cost.logN > COST_MAX.logN || cost.r > COST_MAX.r || cost.p > COST_MAX.p) return undefined;
  return { cost, salt: Buffer.from(match[4], "base64"), key: Buffer.from(match[5], "base64") };
}

/** PHC strings use base64 without padding. */
function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64").replace(/=+$/, "");
}
