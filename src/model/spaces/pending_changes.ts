/** Finds what an update would change in spaces, by looking up the template version that each container was created from. */
import { viewRecord } from "../../cluster/records/mod.ts";
import { Permission, type Principal } from "../accounts/mod.ts";
import type { Template, Values } from "../resources/mod.ts";
import { differences, type FieldDifference, type HistoryDeps, loadTimeline } from "../history/mod.ts";
import type { Space } from "./space.ts";
import { specHash } from "./spec_hash.ts";

/** The fields from which a container is rendered. Changes of all others need no update. */
const RENDERED_FIELDS = ["platform", "job", "volumes"];

/** The change that an update brings to spaces whose containers come from the same version of a template. */
export interface PendingChange {
  readonly template: Template;
  readonly spaces: Space[];
  /**
   * The differences to the current template. Jobs are compared before they are rendered, so no variable's value appears.
   * The list is empty if only such a value has changed. It is undefined if no known version matches the container, because
   * the history has expired or the space's custom fields were edited.
   */
  readonly changes: readonly FieldDifference[] | undefined;
}

/** Groups spaces by their pending change. Returns undefined unless the principal may read the history of templates. */
export async function pendingChanges(
  deps: HistoryDeps,
  principal: Principal,
  spaces: readonly Space[],
): Promise<PendingChange[] | undefined> {
  const { node, resources: { templates } } = deps, { kind } = templates;
  if (!principal.can(Permission.ManageTemplates)) return undefined;
  const versionsOf = async (id: string): Promise<Values[]> => {
    const loaded = await loadTimeline(deps, principal, { kind: "template", id });
    const versions = loaded.kind === "done" ? loaded.value.timeline.versions : [];
    return versions.map(({ state }) => templates.decode(viewRecord(state, "")));
  };
  // A space that was switched to another template still has a container of its former one.
  const sourceOf = ({ state, template_id }: Space) => state?.template_id || template_id;
  const sources = [...new Set(spaces.map(sourceOf))];
  const versions = new Map(await Promise.all(sources.map(async (id) => [id, await versionsOf(id)] as const)));
  const groups = new Map<string, PendingChange>();
  for (const space of spaces) {
    const template = templates.get(principal, space.template_id), record = templates.record(space.template_id);
    if (template === undefined || record === undefined) continue;
    const before = versions.get(sourceOf(space))!.find((one) =>
      specHash(space, { hash: String(one.hash) }) === space.state?.made_from
    );
    const key = `${space.template_id}/${before?.hash}`;
    if (!groups.has(key)) {
      const changes = before &&
        differences({ node, kind, principal }, { values: before }, { values: templates.decode(record) })
          .filter(({ field }) => RENDERED_FIELDS.includes(field));
      groups.set(key, { template, spaces: [], changes });
    }
    groups.get(key)!.spaces.push(space);
  }
  return [...groups.values()];
}
