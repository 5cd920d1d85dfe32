/** Asks a space's host to rerun its setup or to rebuild its dev container. */
import { type Accounts, auditEventOf, type Principal, updated, type UpdateOutcome } from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import { mixedVersionError, type Node } from "../../cluster/node/mod.ts";
import { authorize } from "./authorize.ts";
import { conflictOf } from "./conflicts.ts";
import { RebuildRequest } from "./devcontainer.ts";
import { setupOf } from "./setup.ts";
import { isDevContainerSpace, type Space, statusOf } from "./space.ts";

interface SetupRequestDeps {
  readonly node: Node;
  readonly accounts: Pick<Accounts, "audit">;
}

/** Requests that the host of a running space rerun its setup. It never repeats a rebuild, which discards files. */
export function retrySetup(deps: SetupRequestDeps, principal: Principal, space: Space): Promise<UpdateOutcome> {
  return requestSetup(deps, principal, space, null);
}

/** Requests that the host of a running space rebuild its dev container, which ends a setup in progress. */
export async function rebuildDevContainer(
  deps: SetupRequestDeps,
  principal: Principal,
  space: Space,
  input: unknown,
): Promise<UpdateOutcome> {
  const checked = check(RebuildRequest, input);
  return checked.ok
    ? await requestSetup(deps, principal, space, checked.value)
    : { kind: "invalid", fields: checked.fields };
}

async function requestSetup(
  { node, accounts }: SetupRequestDeps,
  principal: Principal,
  space: Space,
  rebuild: { readonly no_cache: boolean } | null,
): Promise<UpdateOutcome> {
  // Like an update, a rebuild discards files.
  const authorization = authorize(node, principal, space, rebuild ? "manage" : "operate");
  if (authorization.kind !== "allowed") return authorization;
  const { space_id: id, name } = space;
  if (statusOf(space) !== "running") {
    const remedy = rebuild ? "Start it first" : "Starting it also retries its setup";
    return { kind: "wrong_state", code: "space_not_running", reason: `Space "${name}" is not running. ${remedy}` };
  }
  if (rebuild && !isDevContainerSpace(space)) {
    return {
      kind: "wrong_state",
      code: "no_dev_container",
      reason: `Space "${name}" has no dev container. To recreate its container, update the space`,
    };
  }
  const conflict = conflictOf(node, space, rebuild ? "rebuild" : "setup") ?? rejectOldHost(node, space);
  if (conflict !== undefined) return conflict;
  const request = crypto.randomUUID();
  const fields = { setup_request: request, ...rebuild && { rebuild: { ...rebuild, request } } };
  const outcome = updated(await node.write([{ op: "update", kind: "space", id, fields }]));
  if (outcome.kind === "updated") {
    accounts.audit.record(
      auditEventOf(principal, {
        event: rebuild ? "Space Rebuild" : "Space Setup",
        details: `${rebuild ? "Requested a rebuild" : "Retried the setup"} of space ${name}`,
        properties: { id },
      }),
    );
  }
  return outcome;
}

/** A host before knot 0.5 would not end the setup in progress, and would leave the request waiting behind it. */
function rejectOldHost(node: Node, space: Space): UpdateOutcome | undefined {
  if (!["pending", "running"].includes(setupOf(node, space).status)) return undefined;
  const members = node.status().members.filter(({ id }) => id === space.node_id);
  const error = mixedVersionError({ members }, "cancellation", "Superseding it")?.replace("every server", "its host");
  if (error === undefined) return undefined;
  return {
    kind: "wrong_state",
    code: "upgrade_required",
    reason: `The setup of space "${space.name}" is still running. ${error}`,
  };
}
