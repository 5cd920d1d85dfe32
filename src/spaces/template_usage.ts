import type { Node } from "../node/mod.ts";
import { spaceOf, statusOf } from "./space.ts";

/** How many spaces a template has, in the names of the REST API. */
export interface TemplateUsage {
  readonly usage: number;
  /** Those that run. */
  readonly deployed: number;
}

/** By the template's id; templates without spaces are missing. */
export function templateUsage(node: Node): ReadonlyMap<string, TemplateUsage> {
  const byTemplate = Map.groupBy(
    node.list("space").map((record) => spaceOf(node, record)),
    (space) => space.template_id,
  );
  return new Map(
    [...byTemplate].map(([id, spaces]) => [
      id,
      { usage: spaces.length, deployed: spaces.filter((space) => statusOf(space) === "running").length },
    ]),
  );
}
