import type { Node } from "../../cluster/node/mod.ts";
import { findSpace, type Space, spaceOf } from "../../model/spaces/mod.ts";
import type { SpaceLocation } from "./plan.ts";

/** Looks up what has become of spaces. It caches its scan of the records, so create one for each decision. */
export class SpaceLocator {
  readonly #node: Node;
  readonly #nodeId: string;
  #spaces: readonly Space[] | undefined;
  #successors: ReadonlyMap<string, Space> | undefined;
  #recovered: ReadonlySet<string> | undefined;

  constructor({ node, nodeId }: { readonly node: Node; readonly nodeId: string }) {
    this.#node = node;
    this.#nodeId = nodeId;
  }

  /** Returns a space, or the one that it was undeleted as. */
  current(spaceId: string): Space | undefined {
    return findSpace(this.#node, spaceId) ?? (this.#successors ??= new Map(
      this.#all().flatMap((space) => space.former_ids.map((id) => [id, space] as const)),
    )).get(spaceId);
  }

  locate(spaceId: string): SpaceLocation {
    const space = this.current(spaceId);
    if (space !== undefined) return space.node_id === this.#nodeId ? "here" : "elsewhere";
    return this.#node.isKnown("space", spaceId) ? "deleted" : "unknown";
  }

  /** Checks whether a recovery has replaced a space with one that has older files. */
  isRecovered(spaceId: string): boolean {
    this.#recovered ??= new Set(this.#all().flatMap(({ seed }) => seed?.is_recovery ? [seed.source_id] : []));
    return this.#recovered.has(spaceId);
  }

  #all(): readonly Space[] {
    return this.#spaces ??= this.#node.list("space").map((record) => spaceOf(this.#node, record));
  }
}
