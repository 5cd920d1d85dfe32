/** Reads of an exact length. */

import { type ByteStream, StreamError } from "./byte_stream.ts";

/** A reader that cuts a stream into pieces of requested lengths. It copies only pieces that span chunks. */
export class ExactReader {
  readonly #stream: Pick<ByteStream, "read">;
  #rest: Uint8Array = new Uint8Array();

  constructor(stream: Pick<ByteStream, "read">) {
    this.#stream = stream;
  }

  /** Waits for more data, and returns `true` if the stream ends instead. */
  async atEnd(): Promise<boolean> {
    while (this.#rest.length === 0) {
      const chunk = await this.#stream.read();
      if (chunk === undefined) return true;
      this.#rest = chunk;
    }
    return false;
  }

  /**
   * Reads exactly `length` bytes. A piece that spans chunks is assembled in `scratch`, if given.
   *
   * @throws {StreamError} `disconnected` if the stream ends first.
   */
  async read(length: number, scratch?: Uint8Array): Promise<Uint8Array> {
    if (this.#rest.length >= length) return this.#take(length);
    const first = await this.readUpTo(length);
    if (first.length === length) return first;
    const piece = scratch?.subarray(0, length) ?? new Uint8Array(length);
    piece.set(first);
    for (let filled = first.length; filled < length;) {
      const part = await this.readUpTo(length - filled);
      piece.set(part, filled);
      filled += part.length;
    }
    return piece;
  }

  /** Reads between 1 and `length` bytes without copying. Throws like {@link read}. */
  async readUpTo(length: number): Promise<Uint8Array> {
    if (this.#rest.length === 0 && await this.atEnd()) {
      throw new StreamError("disconnected", "The stream ended unexpectedly");
    }
    return this.#take(length);
  }

  #take(length: number): Uint8Array {
    const piece = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return piece;
  }
}
