/**
 * Why input could not be decoded. `unknown_kind` is a well-formed message from a newer version and should be ignored.
 */
export type FormatProblem = "malformed" | "too_large" | "unknown_kind";

/** Malformed or oversized input. The only error that decoding throws. */
export class FormatError extends Error {
  override readonly name = "FormatError";

  constructor(message: string, readonly problem: FormatProblem = "malformed") {
    super(message);
  }
}
