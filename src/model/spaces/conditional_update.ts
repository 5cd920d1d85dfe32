import type { Principal, UpdateOutcome } from "../accounts/mod.ts";
import type { WriteOptions } from "../../cluster/node/mod.ts";
import { changedFields, conflictingFields, type EditBase } from "../resources/mod.ts";
import type { Space } from "./space.ts";
import type { SpaceService } from "./space_service.ts";

/** The host's status writes also change a space's version, so an edit may have to be merged again. */
const ATTEMPTS_MAX = 20;
const NO_SETS: ReadonlySet<string> = new Set();

/** Returns the version of a space with the fields that an edit can change, under their input names. */
export function editableFields(space: Space) {
  const { space_id: id, version, name, description, note, template_id, shell, icon_url, custom_fields, repo, branch } =
    space;
  return {
    id,
    version,
    name,
    description,
    note,
    template_id,
    shell,
    icon_url,
    custom_fields,
    repo,
    branch,
    egress: space.egress,
    selected_node_id: space.node_id,
  };
}

/** An edit, and the {@link editableFields} that its author had read. Without those, the last edit wins. */
export interface SpaceEdit {
  readonly id: string;
  readonly input: unknown;
  readonly read?: EditBase;
  readonly write?: WriteOptions;
}

/** Applies the fields that differ from what the author had read. A field that another edit also changed is contested. */
export async function mergeSpaceEdit(
  service: SpaceService,
  principal: Principal,
  { id, input, read, write }: SpaceEdit,
): Promise<UpdateOutcome> {
  if (read === undefined || typeof input !== "object" || input === null || Array.isArray(input)) {
    return await service.update(principal, id, input, { write });
  }
  const changes = changedFields({ ...input }, read, NO_SETS);
  for (let attempt = 1;; attempt++) {
    const space = service.get(principal, id);
    if (space === undefined) return { kind: "not_found" };
    const names = conflictingFields({ changes, read, now: editableFields(space), sets: NO_SETS });
    if (names.length > 0) return { kind: "contested", names };
    const outcome = await service.update(principal, id, changes, { version: space.version, write });
    if (outcome.kind !== "changed" || attempt === ATTEMPTS_MAX) return outcome;
  }
}
