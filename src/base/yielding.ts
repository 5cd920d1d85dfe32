/** Maximum time to block the event loop. */
const TIME_SLICE_MS = 5;

let lastTurn: Promise<void> = Promise.resolve();

/** Yields to the event loop. Each caller resumes in its own iteration, so pending I/O runs between long tasks. */
export function yieldToEventLoop(): Promise<void> {
  return lastTurn = lastTurn.then(() => new Promise((resolve) => setTimeout(resolve, 0)));
}

/** Iterates over `items`, yielding to the event loop every few milliseconds. */
export async function forEachYielding<T>(items: Iterable<T>, visit: (item: T) => void): Promise<void> {
  let startedMs = performance.now();
  for (const item of items) {
    visit(item);
    if (performance.now() - startedMs < TIME_SLICE_MS) continue;
    await yieldToEventLoop();
    startedMs = performance.now();
  }
}
