import { FormatError } from "../../codec/mod.ts";

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Up to this length, a loop is faster than a native call. */
const SHORT_LENGTH_MAX = 64;

/** Maximum size of an encoded number. 28 bits far exceed any valid length. */
const NUMBER_BYTES_MAX = 4;

/** A reader for untrusted bytes in the format of `ByteWriter`. Every method may throw {@link FormatError}. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  byte(): number {
    if (this.#at >= this.#bytes.length) throw truncatedError();
    return this.#bytes[this.#at++];
  }

  /** Returns a view of the next `count` bytes. */
  bytes(count: number): Uint8Array {
    if (count > this.remaining) throw truncatedError();
    this.#at += count;
    return this.#bytes.subarray(this.#at - count, this.#at);
  }

  /** Reads a number of at most `max`. `role` and `label` name it in errors, and are concatenated only on failure. */
  number(label: string, max: number, role = ""): number {
    let value = 0;
    for (let i = 0; i < NUMBER_BYTES_MAX; i++) {
      const byte = this.byte();
      value |= (byte & 0x7f) << (7 * i);
      if (byte >= 0x80) continue;
      if (byte === 0 && i > 0) break; // The same number fits in fewer bytes.
      if (value > max) {
        throw new FormatError(`Cannot read packed record: ${role}${label} is ${value}, the limit is ${max}`);
      }
      return value;
    }
    throw new FormatError(`Cannot read packed record: ${role}${label} is not a canonical number`);
  }

  /** Reads a length-prefixed byte string of at most `max` bytes, as a view. */
  block(label: string, max: number): Uint8Array {
    return this.bytes(this.number(label, max, "length of "));
  }

  /** Reads a length-prefixed UTF-8 string of at most `max` bytes. */
  text(label: string, max: number): string {
    const length = this.number(label, max, "length of ");
    if (length > this.remaining) throw truncatedError();
    const ascii = length <= SHORT_LENGTH_MAX ? asciiText(this.#bytes, this.#at, length) : undefined;
    if (ascii !== undefined) {
      this.#at += length;
      return ascii;
    }
    try {
      return utf8.decode(this.bytes(length));
    } catch {
      throw new FormatError(`Cannot read packed record: ${label} is not UTF-8`);
    }
  }
}

/** Decodes ASCII, or returns undefined for other bytes. Avoids concatenation, which would retain every piece. */
function asciiText(bytes: Uint8Array, at: number, length: number): string | undefined {
  const codes = new Array<number>(length);
  for (let i = 0; i < length; i++) {
    const code = bytes[at + i];
    if (code >= 0x80) return undefined;
    codes[i] = code;
  }
  return String.fromCharCode.apply(undefined, codes);
}

function truncatedError(): FormatError {
  return new FormatError("Cannot read packed record: it ends too early");
}
