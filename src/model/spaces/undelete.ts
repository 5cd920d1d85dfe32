import { created, type CreateOutcome, OPERATOR, type Principal } from "../accounts/mod.ts";
import type { Value, WriteOptions } from "../../cluster/node/mod.ts";
import { recordId } from "../../cluster/records/mod.ts";
import { checkEgressSupport } from "../resources/mod.ts";
import { checkCapacity } from "./admission.ts";
import type { DeletedSpace } from "./deleted_spaces.ts";
import { auditSpace, type ChangeDeps, newRequestId } from "./change.ts";
import { encodeState, NEVER_STARTED, type Space, stoppedWithFiles } from "./space.ts";

/** Bounds the record of a space that is undeleted again and again. */
const FORMER_IDS_MAX = 16;

/** Restores a deleted space under a new ID. The caller authorizes the request and holds the owner's quota lock. */
export async function undeleteSpace(
  deps: ChangeDeps,
  principal: Principal,
  kept: DeletedSpace,
  write?: WriteOptions,
): Promise<CreateOutcome> {
  const { node, resources, deletedSpaces, clock, entropy, zone } = deps;
  const { user_id, name, template_id } = kept.space;
  if (node.findByName("space", "name", name, user_id) !== undefined) {
    return { kind: "name_taken", fields: { name: `"${name}" is taken by a newer space: rename that one first` } };
  }
  const template = resources.templates.get(OPERATOR, template_id);
  const overLimit = template && checkCapacity(deps, user_id, template);
  if (overLimit !== undefined) return overLimit;
  // What a deleted template allowed is unknown, and the space must not become open with its next template.
  const egress = template === undefined && kept.was_restricted ? "none" : kept.space.egress;
  const unsupported = checkEgressSupport(node, egress);
  if (unsupported !== undefined) return unsupported;
  const newId = recordId(clock.wallMs(), entropy(16));
  const { writes, volume_data } = deletedSpaces.handOver(kept.space_id, newId);
  const { nodeId } = node.status();
  const fields = {
    ...kept.space,
    former_ids: [kept.space_id, ...kept.space.former_ids].slice(0, FORMER_IDS_MAX),
    egress,
    zone,
    node_id: nodeId,
    wanted: { ...NEVER_STARTED },
    volume_data,
    ...kept.loss && { volume_loss: kept.loss },
    ...kept.pending_seed
      ? withoutFiles(kept.pending_seed, newRequestId(entropy))
      : { state: encodeState(stoppedWithFiles(nodeId, clock.wallMs())) },
  };
  const outcome = created(
    newId,
    await node.write([{ op: "create", kind: "space", id: newId, fields }, ...writes], write),
  );
  if (outcome.kind === "created") auditSpace(deps, principal, "Undelete", { space_id: newId, name });
  return outcome;
}

/** Returns the fields of a failed fork or recovery, which cannot start until one of its source's snapshots is restored. */
function withoutFiles(seed: NonNullable<Space["seed"]>, id: string): Record<string, Value> {
  return {
    seed,
    restore: { id, action: { kind: "snapshot", snapshot_id: "" } },
    restore_state: { id, phase: "failed", reason: "The space was deleted before its files were copied" },
  };
}
