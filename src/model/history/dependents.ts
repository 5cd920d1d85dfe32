import { z } from "zod";
import { type Accounts, Permission, type Principal } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import type { RecordView } from "../../cluster/records/mod.ts";
import { type Collection, isPrebuildRecord, type Resources } from "../resources/mod.ts";

/** Maximum names per kind in a response, and in a sentence. */
const NAMES_MAX = 1_000, SENTENCE_NAMES_MAX = 20;

/** The records that use a group, role, variable or template, by kind. Kinds without any are left out. */
export const Dependents = z.array(z.object({
  kind: z.enum(["user", "template", "space"]),
  count: z.number(),
  names: z.array(z.string()).describe(`Only those that the caller may see, and at most ${NAMES_MAX}`),
}));
export type Dependents = z.infer<typeof Dependents>;

/** The dependencies of {@link dependentsOf}. */
export interface DependentDeps {
  readonly node: Node;
  readonly accounts: Pick<Accounts, "members">;
  readonly resources: Pick<Resources, "users" | "templates">;
}

/** Lists the users and templates that hold one of these group or role IDs. Deleting the record leaves them there. */
export function holdersOf(
  { node, accounts }: DependentDeps,
  ids: readonly string[],
): { readonly users: RecordView[]; readonly templates: RecordView[] } {
  return {
    users: [...new Set(ids.flatMap((id) => accounts.members.of(id)))].flatMap((id) => node.get("user", id) ?? []),
    templates: node.list("template").filter(({ sets }) => sets.groups.some((id) => ids.includes(id))),
  };
}

/** Lists the records that deleting `record` would affect. */
export function dependentsOf(deps: DependentDeps, principal: Principal, record: RecordView): Dependents {
  const { node } = deps, { kind, id, fields } = record;
  if (kind === "template_variable" || kind === "local_variable") {
    // Other releases may allow special characters in names.
    const use = new RegExp(`\\.var\\.${RegExp.escape(String(fields.name))}\\b`);
    const templates = node.list("template").filter(({ fields }) => use.test(`${fields.job} ${fields.volumes}`));
    return nameDependents(deps, principal, { templates });
  }
  const spaces = node.list("space").filter(({ fields, sets }) =>
    (fields.template_id === id && !isPrebuildRecord({ fields })) ||
    sets.shares.includes(`${fields.user_id}/group/${id}`)
  );
  return nameDependents(deps, principal, { ...holdersOf(deps, [id]), spaces });
}

/** Counts records, and names those that the principal may see. */
export function nameDependents(
  { node, resources }: DependentDeps,
  principal: Principal,
  { users = [], templates = [], spaces = [] }: Partial<Record<"users" | "templates" | "spaces", RecordView[]>>,
): Dependents {
  const visible = (collection: Collection) => ({ id }: RecordView) =>
    collection.get(principal, id) && collection.nameOf(id);
  const spaceName = ({ fields: { user_id, name } }: RecordView) =>
    user_id === principal.userId || principal.can(Permission.ManageSpaces)
      ? `${node.get("user", String(user_id))?.fields.username ?? "deleted user"}/${name}`
      : undefined;
  const all = [
    ["user", users, visible(resources.users)],
    ["template", templates, visible(resources.templates)],
    ["space", spaces, spaceName],
  ] as const;
  return all.filter(([, records]) => records.length > 0).map(([kind, records, nameOf]) => ({
    kind,
    count: records.length,
    names: records.flatMap((record) => nameOf(record) ?? []).sort().slice(0, NAMES_MAX),
  }));
}

/** Describes each kind of dependent, as in "3 users: ann, bob and 1 more". */
export function describeDependents(dependents: Dependents, namesMax = SENTENCE_NAMES_MAX): string[] {
  return dependents.map(({ kind, count, names }) => {
    const shown = names.slice(0, namesMax), rest = count - shown.length;
    const list = shown.length === 0 ? "" : `: ${shown.join(", ")}${rest > 0 ? ` and ${rest} more` : ""}`;
    return `${count} ${kind}${count === 1 ? "" : "s"}${list}`;
  });
}
