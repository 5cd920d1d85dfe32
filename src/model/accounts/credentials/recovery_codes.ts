import { createHmac } from "node:crypto";
import { confusableKey } from "../../../base/mod.ts";
import { isSpent, type RecordView } from "../../../cluster/records/mod.ts";
import { secretHash } from "./secret.ts";

const CODES = 8;
/** 40 bits, which cannot be brute-forced under the sign-in rate limit. */
const DIGITS = 12;

/**
 * Returns the unused recovery codes, keyed by the user field that records their use. Codes are derived from the TOTP
 * secret, so they need no storage and a new secret invalidates them.
 */
export function recoveryCodes(secret: string, user: Pick<RecordView, "fields" | "sets">): Map<string, string> {
  const all = Array.from({ length: CODES }, (_, at) => [`recovery_code_${at}`, codeOf(secret, at)] as const);
  return new Map(all.filter(([field, code]) => !isSpent(user, field, secretHash(code)!)));
}

/** Returns the field and value that mark a recovery code as used, or undefined if it is not in `codes`. */
export function useOfCode(
  codes: ReadonlyMap<string, string>,
  typed: string,
): { readonly field: string; readonly use: string } | undefined {
  const digits = digitsOf(confusableKey(typed));
  const [field, code] = [...codes].find(([, code]) => digitsOf(code) === digits) ?? [];
  return field === undefined ? undefined : { field, use: secretHash(code!)! };
}

/** Derives a code formatted as `1234 5678 9012`. */
function codeOf(secret: string, at: number): string {
  const digest = createHmac("sha256", secret).update(`recovery code ${at}`).digest();
  const digits = String(digest.readBigUInt64BE() % 10n ** BigInt(DIGITS)).padStart(DIGITS, "0");
  return digits.match(/\d{4}/g)!.join(" ");
}

function digitsOf(code: string): string {
  return code.replace(/[ -]/g, "");
}
