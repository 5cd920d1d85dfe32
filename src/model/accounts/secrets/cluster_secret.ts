import { Buffer } from "node:buffer";
import { readFields } from "../../../cluster/records/mod.ts";
import { createHmac } from "node:crypto";
import type { Entropy } from "../../../base/mod.ts";
import type { Node, Write } from "../../../cluster/node/mod.ts";
import { newSecret } from "../credentials/secret.ts";

/** Singleton record for the cluster secret. */
export const CLUSTER_SECRET_RECORD = { kind: "cluster", id: "secret" } as const;
/** Each server's proposal has its own field, so that all of them survive the merge. */
const PROPOSAL_PREFIX = "proposal_";
/** Time for the other members to receive a proposal, before anything that is signed with it reaches them. */
const PROPOSAL_WAIT_MS = 1_000;

/**
 * A shared random secret that lets one server verify what another signed.
 *
 * Setup creates it. A server that still lacks it, in a cluster from an early release or with incomplete data,
 * proposes one at first use. A proposal never replaces an existing secret, and one of several proposals wins the merge.
 */
export class ClusterSecret {
  readonly #node: Node;
  readonly #entropy: Entropy;

  constructor({ node, entropy }: { node: Node; entropy: Entropy }) {
    this.#node = node;
    this.#entropy = entropy;
  }

  /** Derives a key for one purpose. Returns undefined if the secret does not exist yet. */
  keyFor(use: string): Buffer | undefined {
    const record = this.#node.get(CLUSTER_SECRET_RECORD.kind, CLUSTER_SECRET_RECORD.id);
    const { secret } = record ? readFields(record, { secret: "" }) : { secret: "" };
    return secret === "" ? undefined : deriveKey(secret, use);
  }

  /**
   * Lists the keys with which a member may have signed: the current one, and those of proposals that lost to another
   * proposal. A rotation voids them all.
   */
  acceptedKeysFor(use: string): Buffer[] {
    const fields = this.#node.get(CLUSTER_SECRET_RECORD.kind, CLUSTER_SECRET_RECORD.id)?.fields ?? {};
    const proposals = Object.entries(fields).filter(([name]) => name.startsWith(PROPOSAL_PREFIX))
      .map(([, secret]) => secret);
    return (proposals.includes(fields.secret) ? proposals : [fields.secret])
      .flatMap((secret) => typeof secret === "string" && secret !== "" ? [deriveKey(secret, use)] : []);
  }

  /** Returns a write that rotates the secret, invalidating earlier signatures. */
  renewal(): Write {
    const op = this.#node.get(CLUSTER_SECRET_RECORD.kind, CLUSTER_SECRET_RECORD.id) === undefined ? "create" : "update";
    return { op, ...CLUSTER_SECRET_RECORD, fields: { secret: newSecret(this.#entropy) } };
  }

  /** Proposes a secret if there is none. Does nothing while the server is joining or its store is read-only. */
  async ensure(): Promise<void> {
    if (this.#node.get(CLUSTER_SECRET_RECORD.kind, CLUSTER_SECRET_RECORD.id) !== undefined) return;
    const { readiness, nodeId } = this.#node.status();
    if (readiness.kind !== "ready") return;
    const secret = newSecret(this.#entropy);
    await this.#node.write([
      { op: "create", ...CLUSTER_SECRET_RECORD, fields: { secret }, lowestTimestamp: true },
      { op: "update", ...CLUSTER_SECRET_RECORD, fields: { [PROPOSAL_PREFIX + nodeId.replaceAll("-", "")]: secret } },
    ], { copies: "all", waitMs: PROPOSAL_WAIT_MS });
  }
}

function deriveKey(secret: string, use: string): Buffer {
  return createHmac("sha256", secret).update(use).digest();
}
