/** Explains what a gateway has denied, and lets users allow it. */
import { z } from "zod";
import { Permission, type Principal, type UpdateOutcome } from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import type { WriteOptions } from "../../cluster/node/mod.ts";
import { EgressInput } from "../resources/mod.ts";
import {
  egressCovers,
  egressEntries,
  type EgressEntry,
  type EgressPolicy,
  parseEgressEntry,
} from "../templates/mod.ts";
import { invalid } from "./admission.ts";
import { authorize } from "./authorize.ts";
import { mergeSpaceEdit } from "./conditional_update.ts";
import { checkWidening, isWider, templateEgressOf } from "./egress.ts";
import type { QuotaDeps } from "./quota.ts";
import type { Space } from "./space.ts";
import type { SpaceService } from "./space_service.ts";

/** A denial as users see it, with what it takes to allow it. */
export const Denial = z.object({
  host: z.string().describe("A name or an IPv4 address. The space chose this text"),
  protocol: z.string().describe('"tcp", "udp", or "dns" for a lookup'),
  port: z.number().nullable(),
  count: z.number(),
  entry: z.string().describe('The entry that would allow it, or "" if no valid one would'),
  denied_by: z.enum(["space", "template", ""]).describe('The outermost list that lacks the entry, or "" if none does'),
  can_allow: z.boolean().describe("The caller may add the entry to every list that lacks it"),
});
export type Denial = z.output<typeof Denial>;

/** A request to add entries to the lists that lack them. */
export const AllowRequest = z.object({
  entries: EgressInput.describe('Such as ["pypi.org", "github.com:22"]'),
  template: z.boolean().optional().describe("Also extends the template's list, for all of its spaces"),
});

type Deps = Pick<QuotaDeps, "node" | "resources">;

/** Describes one of a gateway's denials to a user who may view the space. */
export function explainDenial(
  { node }: Pick<Deps, "node">,
  principal: Principal,
  space: Space,
  { host, protocol, port, count }: Pick<Denial, "host" | "protocol" | "count"> & { readonly port?: number },
): Denial {
  // A name already means the web ports, and only a whole address allows UDP.
  const hasPort = protocol === "tcp" && (/^[\d.]+$/.test(host) || (port !== 80 && port !== 443));
  const entry = parseEgressEntry(hasPort ? `${host}:${port}` : host);
  const denial = { host, protocol, port: port ?? null, count };
  // A lookup of the name "internet" must not become a button that allows everything.
  if (entry.kind !== "name" && entry.kind !== "range") return { ...denial, entry: "", denied_by: "", can_allow: false };
  const lacking = listsLacking(templateEgressOf(node, space), space.egress, entry);
  return {
    ...denial,
    entry: entry.text,
    denied_by: lacking.template ? "template" : lacking.space ? "space" : "",
    can_allow: (lacking.template || lacking.space) &&
      (!lacking.template || principal.can(Permission.ManageTemplates)) &&
      (!lacking.space || authorize(node, principal, space, "manage").kind === "allowed"),
  };
}

/** Applies an {@link AllowRequest} as ordinary edits of the template and the space, with their checks and audit events. */
export async function allowEgress(
  { node, resources, spaces: { service } }: Deps & { readonly spaces: { readonly service: SpaceService } },
  principal: Principal,
  { space, input, write }: { readonly space: Space; readonly input: unknown; readonly write?: WriteOptions },
): Promise<UpdateOutcome> {
  const checked = check(AllowRequest, input);
  if (!checked.ok) return { kind: "invalid", fields: checked.fields };
  const { entries, template: extendsTemplate } = checked.value, outer = templateEgressOf(node, space);
  if (!Array.isArray(entries)) return invalid("entries", "must be names or ranges, such as pypi.org");
  const [forTemplate, forSpace] = (["template", "space"] as const).map((list) =>
    egressEntries(entries)!.filter((entry) => listsLacking(outer, space.egress, entry)[list]).map(({ text }) => text)
  );
  const access = authorize(node, principal, space, forSpace.length > 0 ? "manage" : "view");
  if (access.kind !== "allowed") return access;
  // The edit of the template has no such check, and a token with only the "spaces" scope gets here.
  const scoped = checkWidening(principal, { before: "none", after: entries });
  if (scoped !== undefined) return scoped;
  const edit = (policy: EgressPolicy, added: readonly string[]) => ({
    input: { egress: [...typeof policy === "string" ? [] : policy, ...added] },
    read: { egress: policy },
  });
  if (forTemplate.length > 0) {
    if (!extendsTemplate) {
      return invalid(
        "entries",
        `contain "${forTemplate[0]}", which the template does not allow. A user with the Manage Templates permission ` +
          "can allow it for all of the template's spaces",
      );
    }
    const { input, read } = edit(outer, forTemplate);
    const outcome = await resources.templates.update(principal, space.template_id, input, { read, write });
    if (outcome.kind !== "updated" || forSpace.length === 0) return outcome;
  }
  const { input: changes, read } = forSpace.length > 0 ? edit(space.egress, forSpace) : { input: {}, read: {} };
  return await mergeSpaceEdit(service, principal, { id: space.space_id, input: changes, read, write });
}

/**
 * Finds the lists that must gain an entry. `internet` in the template suffices for a public address that the space lacks.
 * If the space has it and is still denied, it is one of the host's own, which only a range in the template opens.
 */
function listsLacking(template: EgressPolicy, own: EgressPolicy, entry: EgressEntry) {
  const space = isWider([entry], own);
  return { space, template: space ? !egressCovers(template, entry) : isWider([entry], template) };
}
