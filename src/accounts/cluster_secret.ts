import { Buffer } from "node:buffer";
import { readFields } from "../records/mod.ts";
import { createHmac } from "node:crypto";
import type { Entropy } from "../base/mod.ts";
import type { Node, Write } from "../node/mod.ts";
import { newSecret } from "./secret.ts";

/** The one record of its kind. */
export const CLUSTER_SECRET_RECORD = { kind: "cluster", id: "secret" } as const;

/**
 * A random secret that all servers of a cluster share, for what one of them signs and another one checks. The server that needs it first
 * makes it. Two that do so at the same moment agree when they meet, and what the other one signed is void.
 */
export class ClusterSecret {
  readonly #node: Node;
  readonly #entropy: Entropy;

  constructor({ node, entropy }: { node: Node; entropy: Entropy }) {
    this.#node = node;
    this.#entropy = entropy;
  }

  /** A key for one use alone; undefined where no secret was made yet. */
  keyFor(use: string): Buffer | undefined {
    const record = this.#node.get(CLUSTER_SECRET_RECORD.kind, CLUSTER_SECRET_RECORD.id);
    const { secret } = record ? readFields(record, { secret: "" }) : { secret: "" };
    return secret === "" ? undefined : createHmac("sha256", secret).update(use).digest();
  }

  /** Makes another one in place of the present one: what was signed before is void. */
  renewal(): Write {
    const op = this.#node.get(CLUSTER_SECRET_RECORD.kind, CLUSTER_SECRET_RECORD.id) === undefined ? "create" : "update";
    return { op, ...CLUSTER_SECRET_RECORD, fields: { secret: newSecret(this.#entropy) } };
  }

  /** Makes the secret where there is none. While nothing can be written there still is none after it. */
  async ensure(): Promise<void> {
    if (this.#node.get(CLUSTER_SECRET_RECORD.kind, CLUSTER_SECRET_RECORD.id) !== undefined) return;
    await this.#node.write([this.renewal()]);
  }
}
