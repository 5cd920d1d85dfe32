/** The outbound access of a space, which is what both its template's `egress` and its own allow. */
import type { Principal, Rejection } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { readFields } from "../../cluster/records/mod.ts";
import { checkEgressSupport, StoredEgress, type Template } from "../resources/mod.ts";
import {
  effectiveEgress,
  egressCovers,
  egressEntries,
  type EgressEntry,
  type EgressPolicy,
  isContainerJob,
  whyUnenforceable,
} from "../templates/mod.ts";
import { schedulerFor } from "./placement.ts";
import type { QuotaDeps } from "./quota.ts";
import { detailsOf, type Space, statusOf } from "./space.ts";

type Records = Pick<Node, "get">;
type EgressSpace = Pick<Space, "template_id"> & Partial<Pick<Space, "details">> & { readonly egress: EgressPolicy };

/** Why a space whose container has an ordinary network may not run under a restriction. */
export const CONTAINER_TOO_OPEN =
  "The space's outbound access is now restricted, which needs a new container. Update the space to start it.";

/** Returns the policy of a space's template. If the template is gone, a space that was restricted may reach nothing. */
export function templateEgressOf(node: Records, space: EgressSpace): Template["egress"] {
  const template = node.get("template", space.template_id);
  if (template !== undefined) return StoredEgress.parse(template.fields.egress);
  return space.details?.needs_restriction ? "none" : "open";
}

/** Returns the entries that apply to a space, or undefined if it is open. */
export function egressOf(node: Records, space: EgressSpace): EgressEntry[] | undefined {
  return effectiveEgress(templateEgressOf(node, space), space.egress);
}

/** Returns {@link egressOf} as a policy, for display. */
export function effectivePolicyOf(node: Records, space: EgressSpace): Template["egress"] {
  const entries = egressOf(node, space);
  return entries === undefined ? "open" : entries.length === 0 ? "none" : entries.map(({ text }) => text);
}

/** Checks whether a space has a container that was created open, although the space is now restricted. */
export function isContainerTooOpen(node: Records, space: Space): boolean {
  const details = detailsOf(space);
  return details !== undefined && !details.is_restricted && egressOf(node, space) !== undefined;
}

/** Checks whether a space is running behind a gateway, which is what records its denials. */
export function hasGateway(node: Records, space: Space): boolean {
  return statusOf(space) === "running" && detailsOf(space)?.is_restricted === true && !!egressOf(node, space)?.length;
}

/** Returns why a running space has no connection to its gateway, or undefined if it has one or needs none. */
export function offlineReasonOf({ offline, state }: Pick<Space, "offline" | "state">): string | undefined {
  return state?.phase === "running" && offline?.container_id === state.container_id ? offline.reason : undefined;
}

/**
 * Returns the policy that a space needs of its own, so that switching to `template` lets it reach nothing new. Otherwise
 * whoever may edit a space could lift its template's restriction as a side effect.
 */
export function egressAfterSwitch(node: Records, space: Space, template: Template): EgressPolicy {
  const former = templateEgressOf(node, space);
  if (!isWider(effectiveEgress(template.egress, space.egress), former)) return space.egress;
  // A range that is only valid in its public part cannot be written as an entry.
  const kept = egressOf(node, space)!.filter((entry) => !("isPublicOnly" in entry));
  return kept.length === 0 ? "none" : kept.map(({ text }) => text);
}

/** Rejects a change that widens a space's own policy if it comes from a scoped token, which an agent may hold. */
export function checkWidening(
  { credential }: Principal,
  { before, after }: { readonly before: EgressPolicy; readonly after: EgressPolicy },
): Rejection | undefined {
  if (credential.kind !== "token" || credential.scopes.length === 0 || !isWider(egressEntries(after), before)) {
    return undefined;
  }
  const reason = "A scoped token cannot widen a space's outbound access. Use the web UI or a token without scopes";
  return { kind: "forbidden", code: "scope_missing", reason };
}

/** A space's own policy, with the template and host that it is to be enforced on. */
interface EgressChoice {
  readonly egress: EgressPolicy;
  /** The entries of this policy were accepted earlier, so they may stay even if the template no longer covers them. */
  readonly before?: EgressPolicy;
  readonly template: Template | undefined;
  readonly host: Pick<Space, "node_id"> & Partial<Pick<Space, "state">>;
}

/** Returns the rejection if a policy exceeds its template's, or cannot be enforced. */
export async function checkEgress(
  { node, resources }: Pick<QuotaDeps, "node" | "resources">,
  { egress, before = "open", template, host }: EgressChoice,
): Promise<Rejection | undefined> {
  const invalid = (reason: string): Rejection => ({ kind: "invalid", fields: { egress: reason } });
  if (template === undefined) return checkEgressSupport(node, egress);
  const beyond = egressEntries(egress)
    ?.find((entry) => !egressCovers(template.egress, entry) && !(Array.isArray(before) && before.includes(entry.text)));
  if (beyond !== undefined) {
    return invalid(
      `contains "${beyond.text}", which the template "${template.name}" does not allow. A user with the Manage ` +
        "Templates permission can add it there",
    );
  }
  const unenforceable = whyHostCannotEnforce(node, { egress, template_id: template.id }, host);
  if (unenforceable !== undefined) return invalid(`cannot be enforced on the space's server: ${unenforceable}`);
  if (egress === "open") return undefined;
  const conflict = template.egress === "open" && await resources.egressConflict(template.id);
  return checkEgressSupport(node, egress) ??
    (conflict ? invalid(`cannot be restricted with the template "${template.name}": ${conflict}`) : undefined);
}

/** Explains why a server's runtime cannot enforce the outbound access of a space, or returns undefined if it can. */
export function whyHostCannotEnforce(
  node: Pick<Node, "get" | "status">,
  space: EgressSpace,
  { node_id, state }: EgressChoice["host"],
): string | undefined {
  const template = node.get("template", space.template_id), policy = effectivePolicyOf(node, space);
  if (template === undefined || policy === "open") return undefined;
  const { platform, job } = readFields(template, { platform: "", job: "" });
  const driver = (platform === "container" && state?.engine) || schedulerFor(node, node_id, platform);
  return whyUnenforceable(driver, policy, { isHcl: !isContainerJob(job) });
}

/** Compares entries with a policy. A range is wider than `internet`, because it could hold the host's own address. */
export function isWider(entries: readonly EgressEntry[] | undefined, than: EgressPolicy): boolean {
  const isWithin = (entry: EgressEntry) =>
    effectiveEgress(than, [entry.text])!
      .some((common) => common.text === entry.text && ("isPublicOnly" in entry || !("isPublicOnly" in common)));
  return entries === undefined ? than !== "open" : !entries.every(isWithin);
}
