import type { Node } from "../../cluster/node/mod.ts";
import { findSpace, SETUP_STEP_TITLES, setupOf, type Space, statusOf, waitForChange } from "../../model/spaces/mod.ts";
import type { Login } from "./login.ts";
import { type WakeDeps, wakeSpace } from "./wake.ts";

/** Logins wait for the setup until the space has run for this long. A script that hangs must not lock its user out. */
const SETUP_WAIT_MS = 60_000;

/** Checks whether a login would proceed without waiting. */
export function isReady(node: Node, space: Space): boolean {
  return statusOf(space) === "running" && setupWaitMs(node, space) <= 0;
}

/**
 * Starts a space if necessary, and waits for it and its setup. Returns warnings for interactive users.
 *
 * @throws {ConnectError} `not_running` if the space cannot start. A failed setup is no error.
 */
export async function prepareSpace(
  deps: WakeDeps,
  login: Login,
  { signal, onProgress }: { signal: AbortSignal; onProgress: (text: string) => void },
): Promise<string[]> {
  const { node } = deps, current = () => findSpace(node, login.space.space_id) ?? login.space;
  if (isReady(node, current())) return setupWarnings(node, current());
  if (statusOf(current()) !== "running") {
    onProgress(`Starting space "${login.space.name}"...`);
    await wakeSpace(deps, login, signal);
  }
  let reportedStep = "";
  for (let space = current(); setupWaitMs(node, space) > 0; space = current()) {
    const { step } = setupOf(node, space);
    if (step !== "" && step !== reportedStep) onProgress(`${SETUP_STEP_TITLES[step]}...`);
    reportedStep = step;
    await waitForChange(node, space.space_id, { clock: deps.clock, signal, timeoutMs: setupWaitMs(node, space) });
  }
  for (const warning of setupWarnings(node, current())) onProgress(warning);
  return [];
}

function setupWaitMs(node: Node, space: Space): number {
  if (statusOf(space) !== "running" || !["pending", "running"].includes(setupOf(node, space).status)) return 0;
  return (space.state?.since_ms ?? 0) + SETUP_WAIT_MS - node.agreedWallMs();
}

function setupWarnings(node: Node, space: Space): string[] {
  const { status } = setupOf(node, space);
  if (!["pending", "running", "failed"].includes(status)) return [];
  const outcome = status === "failed" ? "failed" : "is still running";
  return [`The setup of space "${space.name}" ${outcome}. See its output with: knot spaces setup ${space.name}`];
}
