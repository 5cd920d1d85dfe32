import { z } from "zod";
import {
  auditEventOf,
  OPERATOR,
  type Principal,
  type Rejection,
  updated,
  type UpdateOutcome,
} from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import { mixedVersionError, type WriteOptions } from "../../cluster/node/mod.ts";
import type { RecordView } from "../../cluster/records/mod.ts";
import { checkCapacity, checkTemplate, invalid } from "./admission.ts";
import { auditedFields } from "./audited_fields.ts";
import { authorize } from "./authorize.ts";
import { handoverFields } from "./handover.ts";
import { findUser } from "./lookup.ts";
import type { ChangeDeps } from "./change.ts";
import { rejectIfPrebuild } from "./prebuild_state.ts";
import { usesCompute } from "./quota.ts";
import { detailsOf, findSpace, type Space } from "./space.ts";
import { conflictOf } from "./conflicts.ts";

/** A taken name is retried with `-1` to `-10`, as in upstream knot. */
const SUFFIXES = 10;
/** Leaves room for the longest suffix within a name's 64 characters. */
const STEM_LENGTH_MAX = 61;

/** The new owner, by ID, username or email. */
export const TransferRequest = z.object({ user_id: z.string() });

/**
 * Gives a stopped space to another user, ends its shares and makes its ports private. The host then removes the previous
 * owner's container.
 */
export async function transferSpace(
  deps: ChangeDeps,
  principal: Principal,
  { id, input, write }: { readonly id: string; readonly input: unknown; readonly write?: WriteOptions },
): Promise<UpdateOutcome> {
  const { node, locks } = deps;
  const checked = check(TransferRequest, input);
  const recipient = checked.ok ? findUser(node, checked.value.user_id) : undefined;
  return await locks.run(recipient?.id, async () => {
    const space = findSpace(node, id);
    if (space === undefined) return { kind: "not_found" };
    const access = authorize(node, principal, space, "transfer");
    if (access.kind !== "allowed") return access;
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    if (recipient === undefined || recipient.fields.active === false) {
      return invalid("user_id", `"${checked.value.user_id}" is not an active user`);
    }
    return rejectIfPrebuild(space) ?? checkSpace(deps, space) ?? conflictOf(node, space, "transfer") ??
      checkRecipient(deps, space, recipient) ??
      await changeOwner(deps, principal, { space, recipient, write });
  });
}

async function changeOwner(
  { node, audit, resources }: ChangeDeps,
  principal: Principal,
  { space, recipient, write }: { space: Space; recipient: RecordView; write?: WriteOptions },
): Promise<UpdateOutcome> {
  const { space_id: id } = space;
  const name = namesFor(space).find((name) => node.findByName("space", "name", name, recipient.id) === undefined);
  if (name === undefined) {
    return { kind: "name_taken", fields: { name: "is taken by the new owner's spaces: rename the space first" } };
  }
  const volumes = resources.templates.get(OPERATOR, space.template_id)?.volumes ?? "";
  const change = {
    fields: { user_id: recipient.id, name, ...handoverFields(node, space, { recipientId: recipient.id, volumes }) },
    sets: { shares: [] },
  };
  const exclusions = resources.personalSecrets.writesToExclude(id);
  const outcome = updated(
    await node.write([{ op: "update", kind: "space", id, version: space.version, ...change }, ...exclusions], write),
  );
  if (outcome.kind === "updated") {
    const details = `Transferred space ${space.name} to ${recipient.fields.username}`;
    const values = auditedFields(node, { before: space, after: findSpace(node, id) });
    const properties = { id, user_id: recipient.id, previous_user_id: space.user_id, ...values };
    audit.record(auditEventOf(principal, { event: "Space Transfer", details, properties }));
  }
  return outcome;
}

function checkSpace({ node, resources }: ChangeDeps, space: Space): Rejection | undefined {
  const mixedVersions = mixedVersionError(node.status(), "transfers", "Transferring a space");
  if (mixedVersions !== undefined) return { kind: "wrong_state", code: "upgrade_required", reason: mixedVersions };
  if (usesCompute(space)) {
    return { kind: "wrong_state", code: "space_running", reason: `Stop space "${space.name}" before transferring it` };
  }
  const volumes = resources.templates.get(OPERATOR, space.template_id)?.volumes ?? "";
  // A stopped space has no instance on a scheduler, so its last one counts.
  if (detailsOf(space)?.has_user_volumes ?? (space.details?.has_user_volumes || declaresUserVolume(volumes))) {
    return invalid("volumes", "include one that belongs to the current owner, so the space cannot be transferred");
  }
}

/** Estimates from the template's text what the host reports exactly while the space has a container. */
function declaresUserVolume(volumes: string): boolean {
  return volumes.split("\n").some((line) => /^[^#]*\.user\./.test(line) && !/\.space\.(?:id|name)\b/.test(line));
}

function checkRecipient(deps: ChangeDeps, space: Space, recipient: RecordView): Rejection | undefined {
  if (recipient.id === space.user_id) return invalid("user_id", "already owns this space");
  const template = deps.resources.templates.get(OPERATOR, space.template_id);
  if (template === undefined) return invalid("template_id", "was deleted: choose another template first");
  const user = `User "${recipient.fields.username}"`;
  if (checkTemplate(deps.node, { ...template, active: true }, recipient) !== undefined) {
    return {
      kind: "forbidden",
      code: "template_restricted",
      reason: `${user} is not in a group that may use template "${template.name}"`,
    };
  }
  if (checkCapacity(deps, recipient.id, template) !== undefined) {
    return { kind: "over_limit", reason: `${user} would exceed their quota of spaces or storage units` };
  }
}

function namesFor({ name }: Space): string[] {
  const stem = name.slice(0, STEM_LENGTH_MAX).replace(/-$/, "");
  return [name, ...Array.from({ length: SUFFIXES }, (_, index) => `${stem}-${index + 1}`)];
}
