import { type Node, serverName } from "../../../cluster/node/mod.ts";
import type { Rejection } from "../outcome.ts";
import type { Sealer } from "./sealer.ts";

/** A secret cannot be read or stored with this server's keys. The message names the setting, and is meant for users. */
export class SecretError extends Error {
  override readonly name = "SecretError";
  /** Survives the conversion to a `StreamError`, so that another server can recognize the failure. */
  readonly code = "wrong_encryption_key";

  /** @param subject the secret, such as `the variable "db_password"` */
  static unreadable(subject: string): SecretError {
    return new SecretError(
      `Cannot decrypt ${subject}: this server's server.encrypt is not the key that encrypted it. Use another server, ` +
        "or ask an operator to correct the setting",
    );
  }

  /**
   * Like {@link unreadable}, for work that only this server can do, as a space's host or as a snapshot server. The user
   * may read the message on any member, so it names the server and does not suggest using another.
   */
  static unreadableOn(node: Pick<Node, "status">, subject: string): SecretError {
    return new SecretError(`Cannot decrypt ${subject}: ${describeWrongKey(node, "it")}`);
  }

  get rejection(): Rejection & { readonly kind: "unavailable" } {
    return { kind: "unavailable", code: this.code, reason: this.message };
  }
}

/** Explains that this server's key did not encrypt `what`, with the server's name and the remedy. */
export function describeWrongKey(node: Pick<Node, "status">, what: string): string {
  const self = node.status().members.find(({ self }) => self);
  return `server.encrypt on ${self ? serverName(self) : "this server"} is not the key that encrypted ${what}. ` +
    "Ask an operator to correct the setting";
}

/** Decrypts a secret. @throws {SecretError} naming `subject` if no key fits */
export function reveal(sealer: Pick<Sealer, "open">, stored: string, subject: string): string {
  const text = sealer.open(stored);
  if (text === undefined) throw SecretError.unreadable(subject);
  return text;
}

/** Runs an operation that encrypts or decrypts, and returns a {@link SecretError} as a rejection. */
export async function rejectOnSecretError<T>(operation: () => T | Promise<T>): Promise<T | SecretError["rejection"]> {
  try {
    return await operation();
  } catch (error) {
    if (error instanceof SecretError) return error.rejection;
    throw error;
  }
}
