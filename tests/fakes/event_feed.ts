import type { ContainerEvent } from "../../src/drivers/docker/engine.ts";

/** Hands events to everybody who listens, in memory. */
export class EventFeed {
  readonly #listeners = new Map<(event: ContainerEvent) => void, () => void>();

  tell(event: ContainerEvent): void {
    for (const listener of this.#listeners.keys()) listener(event);
  }

  /** All lines break: whoever listened hears nothing more. */
  break(): void {
    for (const end of [...this.#listeners.values()]) end();
  }

  /** What happens from now on, until `signal` or {@link break}. */
  listen(signal?: AbortSignal): ReadableStream<ContainerEvent> {
    let leave = () => {};
    return new ReadableStream({
      start: (controller) => {
        const listener = (event: ContainerEvent) => controller.enqueue(event);
        const end = () => {
          leave();
          controller.close();
        };
        leave = () => {
          this.#listeners.delete(listener);
          signal?.removeEventListener("abort", end);
        };
        this.#listeners.set(listener, end);
        if (signal?.aborted) end();
        else signal?.addEventListener("abort", end);
      },
      cancel: () => leave(),
    });
  }
}
