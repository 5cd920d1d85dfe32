/** A violated internal invariant. Never used for invalid external input. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * Asserts an internal invariant, also in production.
 *
 * @throws {AssertionError} if `condition` is false
 */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}
