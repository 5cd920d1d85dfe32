import { BomTextDecoder } from "../../../base/mod.ts";

const encoder = new TextEncoder();

/** Maximum values per body, counting keys and containers. Three times the largest valid record. */
export const BODY_VALUES_MAX = 10_000;

/** Maximum nesting, which bounds recursion. Valid bodies have four levels. */
const BODY_DEPTH_MAX = 32;

const QUOTE = 0x22, COMMA = 0x2c, COLON = 0x3a, OPEN_ARRAY = 0x5b, BACKSLASH = 0x5c, OPEN_OBJECT = 0x7b;

/**
 * Decodes JSON chunks as they arrive and counts their values, so oversized documents are rejected before parsing
 * allocates them.
 */
export class JsonChunks {
  readonly #decoder = new BomTextDecoder();
  #text = "";
  #values = 1;
  #inText = false;
  /** Bytes of the next part that belong to an escape. */
  #escapedBytes = 0;

  /** A lower bound on the values seen so far. Meaningless for invalid JSON. */
  get values(): number {
    return this.#values;
  }

  /** @throws {NotTextError} if the chunk is not valid text */
  add(bytes: Uint8Array): void {
    const text = this.#decoder.add(bytes);
    const part = this.#decoder.encoding === "utf-8" ? bytes : encoder.encode(text);
    let at = this.#escapedBytes, inText = this.#inText, values = 0; // Local copies for the hot loop.
    for (; at < part.length; at++) {
      const byte = part[at];
      if (inText) {
        if (byte === BACKSLASH) at++;
        else if (byte === QUOTE) inText = false;
      } else if (byte === QUOTE) inText = true;
      else if (byte === COMMA || byte === COLON || byte === OPEN_ARRAY || byte === OPEN_OBJECT) values++;
    }
    this.#escapedBytes = at - part.length;
    this.#inText = inText;
    this.#values += values;
    this.#text += text;
  }

  /** The body so far. */
  get text(): string {
    return this.#text;
  }

  /** @throws {Error} if the body is not valid JSON */
  parse(): unknown {
    return JSON.parse(this.#text + this.#decoder.end());
  }
}

/**
 * Fixed size and length-field size of MessagePack formats 0xc0 to 0xdf. Map and array elements follow as separate
 * values. See https://github.com/msgpack/msgpack/blob/master/spec.md#formats.
 */
const HEADS: ReadonlyArray<readonly [bytes: number, lengthBytes: number]> = [
  ...[[1, 0], [1, 0], [1, 0], [1, 0]] as const, // nil, never used, false, true
  ...[[2, 1], [3, 2], [5, 4]] as const, // bin
  ...[[3, 1], [4, 2], [6, 4]] as const, // ext
  ...[[5, 0], [9, 0]] as const, // float
  ...[[2, 0], [3, 0], [5, 0], [9, 0]] as const, // uint
  ...[[2, 0], [3, 0], [5, 0], [9, 0]] as const, // int
  ...[[3, 0], [4, 0], [6, 0], [10, 0], [18, 0]] as const, // fixext
  ...[[2, 1], [3, 2], [5, 4]] as const, // str
  ...[[3, 0], [5, 0], [3, 0], [5, 0]] as const, // array, map
];

/** Checks, without parsing, whether a MessagePack document has more than `max` values. */
export function hasMoreMessagePackValues(bytes: Uint8Array, max: number): boolean {
  let at = 0;
  for (let values = 0; at < bytes.length; values++) {
    if (values >= max) return true;
    const head = bytes[at];
    if (head < 0xa0 || head >= 0xe0) at++; // Small numbers, maps and arrays.
    else if (head < 0xc0) at += 1 + (head & 0x1f); // fixstr
    else {
      const [headBytes, lengthBytes] = HEADS[head - 0xc0];
      let length = 0;
      for (let i = 1; i <= lengthBytes; i++) length = length * 256 + bytes[at + i];
      at += headBytes + length;
    }
  }
  return false;
}

/** Checks whether a parsed body exceeds the nesting limit. */
export function isTooDeep(value: unknown, depth = 0): boolean {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return false;
  return depth >= BODY_DEPTH_MAX || Object.values(value).some((part) => isTooDeep(part, depth + 1));
}
