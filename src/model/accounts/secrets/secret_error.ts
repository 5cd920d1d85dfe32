import type { Rejection } from "../outcome.ts";
import type { Sealer } from "./sealer.ts";

/** A secret cannot be read or stored with this server's keys. The message names the setting, and is meant for users. */
export class SecretError extends Error {
  override readonly name = "SecretError";

  /** @param subject the secret, such as `the variable "db_password"` */
  static unreadable(subject: string): SecretError {
    return new SecretError(
      `Cannot decrypt ${subject}: this server's server.encrypt is not the key that encrypted it. Use another server, ` +
        "or ask an operator to correct the setting",
    );
  }

  get rejection(): Rejection & { readonly kind: "unavailable" } {
    return { kind: "unavailable", code: "wrong_encryption_key", reason: this.message };
  }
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
