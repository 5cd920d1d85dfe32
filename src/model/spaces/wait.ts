/** Waits for a space's record to change, without polling. */

import type { Clock } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";

/** The limits of a wait. Without a timeout, only the signal ends it early. */
export interface WaitOptions {
  readonly clock: Clock;
  readonly signal?: AbortSignal;
  readonly timeoutMs?: number;
}

/**
 * Waits until `isMet` returns true. The condition is checked immediately, and then after each change of any of the
 * spaces, including a deletion. Returns false after the timeout.
 *
 * @throws the reason of `signal`, or what `isMet` throws
 */
export async function waitUntil(
  node: Pick<Node, "onChange">,
  spaceIds: readonly string[],
  isMet: () => boolean,
  { clock, signal, timeoutMs }: WaitOptions,
): Promise<boolean> {
  let wake = (): void => {}, isLate = false;
  const onAbort = (): void => wake();
  using cleanup = new DisposableStack();
  cleanup.defer(node.onChange(({ kind, id }) => kind === "space" && spaceIds.includes(id) && wake()));
  signal?.addEventListener("abort", onAbort);
  cleanup.defer(() => signal?.removeEventListener("abort", onAbort));
  if (timeoutMs !== undefined) {
    cleanup.defer(clock.after(timeoutMs, () => {
      isLate = true;
      wake();
    }));
  }
  while (true) {
    signal?.throwIfAborted();
    if (isMet()) return true;
    if (isLate) return false;
    await new Promise<void>((resolve) => wake = resolve);
  }
}

/** Like {@link waitUntil}, but waits for any change of one space. */
export function waitForChange(
  node: Pick<Node, "onChange" | "get">,
  spaceId: string,
  options: WaitOptions,
): Promise<boolean> {
  const version = node.get("space", spaceId)?.version;
  return waitUntil(node, [spaceId], () => node.get("space", spaceId)?.version !== version, options);
}
