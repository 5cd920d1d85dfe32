/** A template with `groups` gives its values, which may include secrets, only to members of those groups. */
import { groupsOf, type Rejection } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { Share } from "./shares.ts";
import type { Space } from "./space.ts";

type Records = Pick<Node, "get">;
type OwnedSpace = Pick<Space, "user_id" | "template_id">;

/** Checks whether a template's groups include a user, or a group with all its present and future members. */
export function templateAdmits(node: Records, templateId: string, { kind, id }: Share): boolean {
  const allowed = node.get("template", templateId)?.sets.groups ?? [];
  if (allowed.length === 0) return true;
  return (kind === "group" ? [id] : groupsOf(node, node.get("user", id))).some((group) => allowed.includes(group));
}

/** Checks whether a space may receive its template's current values, which depends on its owner's groups. */
export function receivesTemplateValues(node: Records, { user_id, template_id }: OwnedSpace): boolean {
  return templateAdmits(node, template_id, { kind: "user", id: user_id });
}

/** Explains why a space receives no template values. `consequence` completes "…, so the space". */
export function describeLostAccess(node: Records, { template_id }: OwnedSpace, consequence: string): string {
  const template = node.get("template", template_id)?.fields.name;
  return `The owner is not in a group that may use template "${template}", so the space ${consequence}. ` +
    "Add the owner to one of its groups, switch the space to another template, or transfer it";
}

/** Returns the rejection of an operation that would give new template values to an owner who may not have them. */
export function checkTemplateAccess(node: Records, space: OwnedSpace, consequence: string): Rejection | undefined {
  if (receivesTemplateValues(node, space)) return undefined;
  return { kind: "forbidden", code: "template_restricted", reason: describeLostAccess(node, space, consequence) };
}

/** Names a user or group among `shares` that a template does not admit, such as `user "ben"`. Ignores deleted ones. */
export function findExcludedShare(node: Records, templateId: string, shares: readonly Share[]): string | undefined {
  for (const share of shares) {
    const fields = node.get(share.kind, share.id)?.fields;
    if (fields === undefined || templateAdmits(node, templateId, share)) continue;
    return `${share.kind} "${share.kind === "user" ? fields.username : fields.name}"`;
  }
}
