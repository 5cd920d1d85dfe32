/** Maximum time to block the event loop. */
const TURN_MS_MAX = 5;

let lastTurn: Promise<void> = Promise.resolve();

/** Yields to the event loop. Each caller resumes in its own iteration, so pending I/O runs between long tasks. */
export function nextTurn(): Promise<void> {
  return lastTurn = lastTurn.then(() => new Promise((resolve) => setTimeout(resolve, 0)));
}

/** Iterates over `items`, yielding to the event loop every few milliseconds. */
export async function eachInTurns<T>(items: Iterable<T>, look: (item: T) => void): Promise<void> {
  let startedMs = performance.now();
  for (const item of items) {
    look(item);
    if (performance.now() - startedMs < TURN_MS_MAX) continue;
    await nextTurn();
    startedMs = performance.now();
  }
}
