/**
 * Frees the buffers of bulk streams while they are young. V8 schedules its cheap collections by the size of objects,
 * not of their buffers, so a download would cause full collections instead. They take a third of a server's CPU time.
 */

/** Each multiplexer that a byte passes counts it, so a collection follows every few megabytes. */
const COLLECTION_STEP_BYTES = 8 * 1024 * 1024;

/** V8's collector, if the process was started with `--expose-gc`. */
const collect: ((options: { type: "minor" }) => void) | undefined = Reflect.get(globalThis, "gc");
let countedBytes = 0;

/** Accounts for bytes whose buffer will soon be garbage. */
export function countGarbage(bytes: number): void {
  if ((countedBytes += bytes) < COLLECTION_STEP_BYTES) return;
  countedBytes = 0;
  collect?.({ type: "minor" });
}
