import type { Node } from "../../cluster/node/mod.ts";
import { spaceOf, statusOf } from "./space.ts";

/** The number of spaces of a template. Field names match the REST API. */
export interface TemplateUsage {
  readonly usage: number;
  /** Running spaces. */
  readonly deployed: number;
}

/** Counts spaces by template ID, omitting prebuilds and unused templates. */
export function templateUsage(node: Node): ReadonlyMap<string, TemplateUsage> {
  const byTemplate = Map.groupBy(
    node.list("space").map((record) => spaceOf(node, record)).filter(({ prebuild }) => !prebuild),
    (space) => space.template_id,
  );
  return new Map(
    [...byTemplate].map(([id, spaces]) => [
      id,
      { usage: spaces.length, deployed: spaces.filter((space) => statusOf(space) === "running").length },
    ]),
  );
}
