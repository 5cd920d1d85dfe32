import { allocPooled } from "../base/mod.ts";

const DIGITS = new TextEncoder().encode("0123456789abcdef");

/** Encodes bytes as lower-case hex, in one allocation: a concatenated string would retain all of its pieces. */
export function hexOfBytes(bytes: Uint8Array): string {
  const digits = new Array<number>(2 * bytes.length);
  for (let i = 0; i < bytes.length; i++) {
    digits[2 * i] = DIGITS[bytes[i] >> 4];
    digits[2 * i + 1] = DIGITS[bytes[i] & 0xf];
  }
  return String.fromCharCode.apply(undefined, digits);
}

/** Decodes lower-case hex without validating it. */
export function bytesOfHex(hex: string): Uint8Array {
  const bytes = allocPooled(hex.length / 2);
  for (let i = 0; i < bytes.length; i++) bytes[i] = digit(hex, 2 * i) << 4 | digit(hex, 2 * i + 1);
  return bytes;
}

function digit(hex: string, at: number): number {
  const code = hex.charCodeAt(at);
  return code < 0x3a ? code - 0x30 : code - 0x57; // "0" is 0x30, "a" is 0x61.
}
