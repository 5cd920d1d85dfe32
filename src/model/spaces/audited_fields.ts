import { changeProperties } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { Space } from "./space.ts";

/**
 * Returns the audit properties with the old and new values of a space. Custom fields are only named, because users put
 * tokens into them.
 */
export function auditedFields(
  node: Pick<Node, "get" | "status">,
  { before, after }: { readonly before?: Space; readonly after?: Space },
): Record<string, string> {
  const [old, now] = [before && valuesOf(node, before), after && valuesOf(node, after)];
  let names = Object.keys({ ...old, ...now }).filter((name) => (old?.[name] ?? "") !== (now?.[name] ?? ""));
  if (before === undefined || after === undefined) {
    names = names.filter((name) => name !== "egress" || (old ?? now)?.egress !== "open");
  }
  const values = changeProperties(names.map((name) => ({ name, before: old?.[name], after: now?.[name] })));
  if (before === undefined || after === undefined) return values;
  const valueIn = ({ custom_fields }: Space, field: string) => custom_fields.find(({ name }) => name === field)?.value;
  const custom = [...new Set([...before.custom_fields, ...after.custom_fields].map(({ name }) => name))]
    .filter((name) => valueIn(before, name) !== valueIn(after, name)).map((name) => `custom_fields.${name}`);
  const token = before.repo === after.repo && before.clone_url !== after.clone_url ? ["repo"] : [];
  return { changed: [...names, ...token, ...custom].join(", "), ...values };
}

function valuesOf(node: Pick<Node, "get" | "status">, space: Space): Record<string, string> {
  const { name, description, note, shell, icon_url, repo, branch, zone, user_id, template_id, node_id } = space;
  return {
    name,
    owner: String(node.get("user", user_id)?.fields.username ?? user_id),
    template: String(node.get("template", template_id)?.fields.name ?? template_id),
    server: node.status().members.find(({ id }) => id === node_id)?.label ?? node_id,
    zone,
    repo,
    branch,
    egress: [space.egress].flat().join(", "),
    shell,
    description,
    note,
    icon_url,
  };
}
