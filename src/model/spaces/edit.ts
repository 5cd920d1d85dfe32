import { OPERATOR, type Principal, updated, type UpdateOutcome } from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import type { Value, WriteOptions } from "../../cluster/node/mod.ts";
import { egressRegisters } from "../../cluster/records/mod.ts";
import { checkSetupSupport } from "../resources/mod.ts";
import { checkCustomFields, checkTemplate, checkTemplateChange, invalid } from "./admission.ts";
import { auditSpace, type ChangeDeps, newRequestId } from "./change.ts";
import { checkEgress, checkWidening, egressAfterSwitch } from "./egress.ts";
import { describeClosedHosts, hostsFor } from "./placement.ts";
import { NEVER_STARTED, type Space, statusOf } from "./space.ts";
import { SpaceChange } from "./space_input.ts";
import { checkTemplateAccess } from "./template_access.ts";
import { rejectIfPrebuild } from "./prebuild_state.ts";
import { conflictOf } from "./conflicts.ts";

/** Applies {@link SpaceChange} input. The caller authorizes the edit and holds the owner's quota lock. */
export async function editSpace(
  deps: ChangeDeps,
  principal: Principal,
  space: Space,
  { input, version, write }: { input: unknown; version?: string; write?: WriteOptions },
): Promise<UpdateOutcome> {
  const { node, resources } = deps;
  const checked = check(SpaceChange, input);
  if (!checked.ok) return { kind: "invalid", fields: checked.fields };
  const { selected_node_id, egress: requested, ...given } = checked.value;
  const template = resources.templates.get(
    given.template_id === undefined || given.template_id === space.template_id ? OPERATOR : principal,
    given.template_id ?? space.template_id,
  );
  const node_id = selected_node_id ?? space.node_id;
  const isRelocation = node_id !== space.node_id || (template && template.id !== space.template_id);
  const conflict = isRelocation ? conflictOf(node, space, "relocate") : rejectIfPrebuild(space);
  if (conflict) return conflict;
  if (given.template_id !== undefined && given.template_id !== space.template_id) {
    const rejection = checkTemplate(node, template, node.get("user", space.user_id)) ??
      checkTemplateChange(deps, { ...space, node_id }, template!);
    if (rejection !== undefined) return rejection;
    given.template_id = template!.id;
  }
  // Clients send back everything they read, including fields that the template no longer declares.
  const existing = new Set(space.custom_fields.map(({ name }) => name));
  const added = given.custom_fields?.filter(({ name }) => !existing.has(name)) ?? [];
  const rejection = (template && checkCustomFields(template, added)) ?? checkSetupSupport(node, given.repo);
  if (rejection !== undefined) return rejection;
  if (given.repo === space.repo) delete given.repo; // Sending a masked URL back keeps its token.
  const fields: Record<string, Value> = {};
  for (const [name, value] of Object.entries(given)) if (value !== undefined) fields[name] = value;
  if (selected_node_id !== undefined && selected_node_id !== space.node_id) {
    const host = template && hostsFor(node, template).find(({ node_id }) => node_id === selected_node_id);
    if (host === undefined) {
      const closed = template ? describeClosedHosts(node, template, { server: selected_node_id }) : "";
      return invalid("selected_node_id", `is not a server that can run this template now${closed && `: ${closed}`}`);
    }
    if (statusOf(space) === "running") {
      return {
        kind: "wrong_state",
        code: "space_running",
        reason: "The space is running. Stop it before changing its server",
      };
    }
    const denied = checkTemplateAccess(node, { ...space, template_id: template!.id }, "cannot change its server");
    if (denied !== undefined) return denied;
    // The space arrives stopped, with empty volumes.
    const wanted = { ...NEVER_STARTED, request: newRequestId(deps.entropy) };
    Object.assign(fields, { node_id: host.node_id, zone: host.zone, wanted });
  }
  const isSwitch = template !== undefined && template.id !== space.template_id;
  const before = isSwitch ? egressAfterSwitch(node, space, template) : space.egress;
  // Clients send back what they read, so only a different policy replaces the one that a switch carries over.
  const egress = requested === undefined || String(requested) === String(space.egress) ? before : requested;
  if (isRelocation || egress !== space.egress) {
    const record = node.get("space", space.space_id), host = isRelocation ? { node_id } : space;
    const rejection = checkWidening(principal, { before, after: egress }) ??
      await checkEgress(deps, { egress, before, template, host });
    if (rejection !== undefined) return rejection;
    if (egress !== space.egress) Object.assign(fields, egressRegisters(record, egress));
  }
  const base = { fields: {}, sets: {} }; // Marks the write as a user's save, which dismisses withheld grants.
  const change = { op: "update", kind: "space", id: space.space_id, fields, base, version } as const;
  const outcome = updated(await node.write([change], write));
  if (outcome.kind === "updated" && outcome.version !== space.version) auditSpace(deps, principal, "Update", space);
  return outcome;
}
