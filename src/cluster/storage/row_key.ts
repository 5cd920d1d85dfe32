import { type RowKey, StoreError } from "./store.ts";

/** Maximum encoded key size. It leaves space for the store's table prefix within Deno KV's limit of 2,048. */
export const KEY_BYTES_MAX = 1_900;

/** Upper bound of the encoded size of the store's table prefix. */
const TABLE_BYTES = 8;
/** Each part of a key is encoded with a type byte and an end byte. */
const PART_FRAME_BYTES = 2;

const utf8 = new TextEncoder();

/** Converts a key to a unique string for use in maps, with a fast path for keys without NUL. */
export function keyText(key: RowKey): string {
  return key.some((part) => part.includes("\0")) ? JSON.stringify(key) : `=${key.join("\0")}`;
}

/** Returns the size of a key in Deno KV's encoding, which frames each part and escapes NUL to two bytes. */
export function keyBytes(key: RowKey): number {
  let bytes = TABLE_BYTES;
  for (const part of key) {
    bytes += PART_FRAME_BYTES + (part.includes("\0") ? part.split("\0").length - 1 : 0) + utf8Bytes(part);
  }
  return bytes;
}

/** Returns the UTF-8 length, without encoding short ASCII strings. */
function utf8Bytes(part: string): number {
  for (let i = 0; i < part.length; i++) if (part.charCodeAt(i) > 0x7f) return utf8.encode(part).length;
  return part.length;
}

/**
 * Checks that `key` can be stored and read back unchanged.
 *
 * @throws {StoreError} if it is empty, too long, or contains a lone surrogate
 */
export function checkKey(key: RowKey): void {
  if (key.length === 0) throw new StoreError("Cannot use row key: it has no parts");
  if (!key.every((part) => part.isWellFormed())) {
    throw new StoreError(`Cannot use row key ${JSON.stringify(key)}: it is not well-formed Unicode`);
  }
  const bytes = keyBytes(key);
  if (bytes > KEY_BYTES_MAX) {
    throw new StoreError(
      `Cannot use row key ${JSON.stringify(key).slice(0, 80)}…: ${bytes} bytes, at most ${KEY_BYTES_MAX} are stored`,
    );
  }
}

/** Compares keys part by part in code point order, as Deno KV does. A prefix sorts first. */
export function compareKeys(a: RowKey, b: RowKey): number {
  const shared = Math.min(a.length, b.length);
  for (let i = 0; i < shared; i++) {
    const order = compareCodePoints(a[i], b[i]);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

/** Checks whether `key` equals or starts with `prefix`. */
export function beginsWith(key: RowKey, prefix: RowKey): boolean {
  return key.length >= prefix.length && prefix.every((part, i) => part === key[i]);
}

/** Compares in UTF-8 order. JavaScript's `<` compares UTF-16 units, which puts U+1F600 before U+FFEE. */
function compareCodePoints(a: string, b: string): number {
  const shared = Math.min(a.length, b.length);
  for (let i = 0; i < shared; i++) {
    if (a.charCodeAt(i) === b.charCodeAt(i)) continue;
    // At a low surrogate the high surrogates were equal, so unit order equals code point order.
    return a.codePointAt(i)! - b.codePointAt(i)!;
  }
  return a.length - b.length;
}
