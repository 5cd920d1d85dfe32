/** When a user last started a space or had traffic with it, in the `last_used_ms` register. */
import type { Logger } from "../../base/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { type Space, statusOf } from "./space.ts";

/** Traffic is replicated at most this often per space, so that an idle cluster stays quiet and a busy one cheap. */
const RESOLUTION_MS = 3_600_000;

/** Returns the time of a space's last use, or undefined if it was never used. */
export function lastUseOf(space: Space): number | undefined {
  if (space.last_used_ms > 0) return space.last_used_ms;
  // Releases before 0.4 recorded no use, so fall back to the last start or stop.
  return space.state?.has_started || statusOf(space) === "running" ? space.state?.since_ms : undefined;
}

/** Records the traffic of this server's spaces. */
export class LastUseRecorder {
  readonly #node: Node;
  readonly #log: Logger;
  readonly #writing = new Set<string>();

  constructor({ node, log }: { readonly node: Node; readonly log: Logger }) {
    this.#node = node;
    this.#log = log;
  }

  /** Records a use now, unless a recent one is stored. Cheap enough to call for every chunk. */
  touch(id: string): void {
    const fields = this.#node.get("space", id)?.fields;
    if (fields === undefined || this.#writing.has(id)) return;
    const nowMs = Math.round(this.#node.agreedWallMs());
    if (Math.abs(nowMs - Number(fields.last_used_ms)) < RESOLUTION_MS) return;
    this.#writing.add(id);
    void this.#node.write([{ op: "update", kind: "space", id, fields: { last_used_ms: nowMs } }]).then(({ kind }) => {
      if (kind !== "committed") this.#log.debug("Cannot record the use of a space", { spaceId: id, outcome: kind });
      this.#writing.delete(id);
    });
  }
}
