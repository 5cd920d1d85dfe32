/** Input that is not valid text. The message is a clause starting with "it is". */
export class TextEncodingError extends Error {
  override readonly name = "NotTextError";
}

/** Byte order marks (Unicode §23.8). The longer one is listed first, because the other is its prefix. */
const BYTE_ORDER_MARKS: ReadonlyArray<readonly [mark: readonly number[], encoding: string]> = [
  [[0xff, 0xfe, 0, 0], "utf-32"],
  [[0, 0, 0xfe, 0xff], "utf-32"],
  [[0xff, 0xfe], "utf-16le"],
  [[0xfe, 0xff], "utf-16be"],
];

/** Length of the prefix scanned for NUL bytes, which indicate UTF-16 or binary data. */
const SNIFF_BYTES = 1_024;

/**
 * A streaming text decoder that honors byte order marks and defaults to UTF-8. Windows PowerShell 5 writes UTF-16.
 *
 * Methods throw {@link TextEncodingError} on invalid input.
 */
export class BomTextDecoder {
  #decoder: TextDecoder | undefined;

  /** The detected encoding, or undefined before the first chunk. */
  get encoding(): string | undefined {
    return this.#decoder?.encoding;
  }

  add(part: Uint8Array): string {
    if (part.length === 0) return "";
    this.#decoder ??= decoderFor(part);
    return this.#decode(() => this.#decoder!.decode(part, { stream: true }));
  }

  end(): string {
    return this.#decode(() => this.#decoder?.decode() ?? "");
  }

  #decode(decode: () => string): string {
    try {
      return decode();
    } catch {
      throw new TextEncodingError(`it is not ${this.encoding?.toUpperCase()} text: save it as UTF-8`);
    }
  }
}

/**
 * Decodes a complete buffer.
 *
 * @throws {TextEncodingError} if it is not valid text
 */
export function decodeText(bytes: Uint8Array): string {
  const text = new BomTextDecoder();
  return text.add(bytes) + text.end();
}

function decoderFor(first: Uint8Array): TextDecoder {
  const encoding = BYTE_ORDER_MARKS.find(([mark]) => mark.every((byte, at) => first[at] === byte))?.[1] ?? "utf-8";
  if (encoding === "utf-32") throw new TextEncodingError("it is UTF-32 text: save it as UTF-8");
  const zeroAt = encoding === "utf-8" ? first.subarray(0, SNIFF_BYTES).indexOf(0) : -1;
  if (zeroAt === 0 || zeroAt === 1) {
    throw new TextEncodingError("it is UTF-16 text without a byte order mark: save it as UTF-8");
  }
  if (zeroAt > 0) throw new TextEncodingError("it is binary data (contains NUL bytes)");
  return new TextDecoder(encoding, { fatal: true });
}
