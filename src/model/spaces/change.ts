/** What the functions that change a space share: their dependencies, request IDs and audit events. */

import { Buffer } from "node:buffer";
import { auditEventOf, type AuditService, type Principal } from "../accounts/mod.ts";
import type { Clock, Entropy } from "../../base/mod.ts";
import { auditedFields } from "./audited_fields.ts";
import type { DeletedSpaces } from "./deleted_spaces.ts";
import type { RunPolicies } from "./policy.ts";
import type { QuotaDeps, QuotaLocks } from "./quota.ts";
import type { ShareIndex } from "./share_index.ts";
import { findSpace, type Space } from "./space.ts";

const AUDIT_VERBS = {
  Create: "Created",
  Update: "Updated",
  Delete: "Deleted",
  Undelete: "Undeleted",
  Start: "Started",
  Stop: "Stopped",
  Restart: "Restarted",
} as const;

const EDITS: ReadonlyArray<keyof typeof AUDIT_VERBS> = ["Create", "Update", "Delete", "Undelete"];

/** Dependencies of the functions that change a space. */
export interface ChangeDeps extends QuotaDeps {
  readonly locks: QuotaLocks;
  readonly shareIndex: ShareIndex;
  readonly policies: RunPolicies;
  readonly deletedSpaces: DeletedSpaces;
  readonly audit: AuditService;
  readonly clock: Clock;
  readonly entropy: Entropy;
  /** This server's zone, which is the default for new spaces. */
  readonly zone: string;
}

/** Generates the ID that distinguishes a desired state from an earlier, equal one. */
export function newRequestId(entropy: Entropy): string {
  return Buffer.from(entropy(8)).toString("hex");
}

/**
 * Records an audit event under upstream knot's name, such as "Space Start". `space` is the state before it.
 *
 * @param options.replacesContainer marks an update, which shares its event with restarts or edits
 */
export function auditSpace(
  { node, audit }: ChangeDeps,
  principal: Principal,
  change: keyof typeof AUDIT_VERBS,
  space: Space | Pick<Space, "space_id" | "name">,
  { replacesContainer = false }: { readonly replacesContainer?: boolean } = {},
): void {
  const { space_id: id, name } = space, before = "version" in space ? space : undefined;
  const values = EDITS.includes(change) ? auditedFields(node, { before, after: findSpace(node, id) }) : {};
  const ownerId = (before ?? findSpace(node, id))?.user_id ?? "";
  const owner = ownerId === principal.userId ? undefined : node.get("user", ownerId)?.fields.username;
  const details = `${AUDIT_VERBS[change]} space ${name}${owner ? ` of ${owner}` : ""}` +
    (replacesContainer ? ", replacing its container" : "");
  const properties = { id, ...values, ...replacesContainer && { container: "replaced" } };
  audit.record(auditEventOf(principal, { event: `Space ${change}`, details, properties }));
}
