import type { Node } from "../../cluster/node/mod.ts";
import { auditEventOf, type AuditService, type Principal, updated, type UpdateOutcome } from "../accounts/mod.ts";
import { authorize } from "./authorize.ts";
import { actionToCancel, CANCEL_REGISTERS } from "./operation.ts";
import { checkCancellation, recordedOperations } from "./operations.ts";
import type { Space } from "./space.ts";

/**
 * Asks a space's host to cancel an operation, which needs the same permission as requesting it. Works on any server.
 *
 * Success only means that the request is recorded. If the host passes the commit point before the request reaches it,
 * the operation still ends as `done`.
 */
export async function cancelOperation(
  { node, audit }: { readonly node: Node; readonly audit: Pick<AuditService, "record"> },
  principal: Principal,
  space: Space,
  operationId: string,
): Promise<UpdateOutcome> {
  const operation = recordedOperations(node, space).find(({ id }) => id === operationId);
  if (operation === undefined) return { kind: "not_found", code: "operation_not_found" };
  const { kind } = operation, { space_id: id, name } = space;
  const access = authorize(node, principal, space, actionToCancel(kind));
  if (access.kind !== "allowed") return access;
  const rejection = checkCancellation(node, space, operation);
  if (rejection !== undefined) return rejection;
  const fields = { [CANCEL_REGISTERS[kind]]: operationId };
  const outcome = updated(await node.write([{ op: "update", kind: "space", id, fields }]));
  if (outcome.kind === "updated") {
    const event = `Space ${kind[0].toUpperCase()}${kind.slice(1)} Cancel`;
    audit.record(
      auditEventOf(principal, { event, details: `Cancelled the ${kind} of space ${name}`, properties: { id } }),
    );
  }
  return outcome;
}
