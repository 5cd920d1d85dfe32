/** Setups and rebuilds as operations. */

import type { Node } from "../../cluster/node/mod.ts";
import type { RecordedOperation } from "./operation.ts";
import { isSetupDue, setupOf, startId } from "./setup.ts";
import type { Space } from "./space.ts";
import { shortHash } from "./spec_hash.ts";

/** Returns the operation ID of the setup that is due, or else of the one that ran last. */
export function setupRunId(space: Space): string {
  const { setup, setup_request } = space;
  return shortHash(isSetupDue(space) ? [startId(space), setup_request] : [setup.start, setup.request]);
}

/** Returns a space's latest setup or rebuild. A space that has yet to start has none. */
export function setupOperationOf(node: Pick<Node, "get">, space: Space): RecordedOperation | undefined {
  const { status, step, error } = setupOf(node, space), isDue = isSetupDue(space), id = setupRunId(space);
  if (status === "none" || (status === "pending" && !isDue)) return undefined;
  const isRebuild = space.rebuild?.request === space.setup_request &&
    (space.setup.request !== space.setup_request || step === "rebuild");
  const base = { id, kind: isRebuild ? "rebuild" : "setup", step } as const;
  if (status === "failed" && space.setup_cancelled === id) return { ...base, phase: "cancelled", reason: "" };
  return { ...base, phase: status === "succeeded" ? "done" : status, reason: error };
}
