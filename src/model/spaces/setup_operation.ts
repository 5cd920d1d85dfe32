/** Setups and rebuilds as operations. */

import type { Node } from "../../cluster/node/mod.ts";
import type { RecordedOperation } from "./operation.ts";
import { describeSetupFailure, isRebuildDue, isSetupDue, setupOf, startId } from "./setup.ts";
import type { Space } from "./space.ts";
import { shortHash } from "./spec_hash.ts";

/** Returns the operation ID of the setup that is due, or else of the one that ran last. */
export function setupRunId(space: Space): string {
  const { setup, setup_request } = space;
  return shortHash(isSetupDue(space) ? [startId(space), setup_request] : [setup.start, setup.request]);
}

/**
 * Returns a space's latest setup or rebuild. A space that has yet to start has none.
 *
 * A rebuild cannot be cancelled while it replaces the container. Afterwards it sets the new container up, which can hang
 * like any setup, so it can be cancelled again.
 */
export function setupOperationOf(node: Pick<Node, "get">, space: Space): RecordedOperation | undefined {
  const summary = setupOf(node, space), { status, step } = summary, isDue = isSetupDue(space);
  if (status === "none" || (status === "pending" && !isDue)) return undefined;
  const { cancelled, rebuild } = space.setup;
  const isRebuild = isDue ? isRebuildDue(space) : rebuild !== "" || step === "rebuild"; // knot 0.4 stores only the step.
  const base = { id: setupRunId(space), kind: isRebuild ? "rebuild" : "setup", step, reason: "" } as const;
  if (status === "succeeded") return { ...base, phase: "done" };
  if (status !== "failed") return { ...base, phase: status, isCommitted: !isDue && rebuild === "replacing" };
  if (!cancelled) return { ...base, phase: "failed", reason: describeSetupFailure(summary) };
  const reason = rebuild === "replaced" ? "The dev container has been replaced, but its setup is incomplete" : "";
  return { ...base, phase: "cancelled", reason };
}
