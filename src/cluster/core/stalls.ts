import type { NodeId } from "../membership/mod.ts";
import type { ClusterEnv } from "./effect.ts";
import type { Finding } from "./problem_kinds.ts";

/** Time for which records may differ without any progress. It allows for one comparison that times out, and its retry. */
const STUCK_MS_MAX = 45_000;

/** What this server knows about its replication with one live member whose records differ. */
export interface StallEvidence {
  /** Time since the differing records last changed on either side, or were last exchanged. */
  readonly stuckMs: number;
  /** New connections open, and then fall silent. */
  readonly keepsFallingSilent: boolean;
  /** No connection can be opened in either direction. */
  readonly isUnreachable: boolean;
}

/**
 * Reports the live members with which replication has stalled, and logs when each stall starts and ends.
 *
 * Differing records alone are no stall, because a busy cluster is never quite in sync. A stall needs evidence: either
 * the connections keep falling silent, or the difference has stayed exactly the same for a long time.
 */
export class Stalls {
  readonly #causes = new Map<NodeId, string>();

  constructor(private readonly env: ClusterEnv) {}

  /** Reassesses a member. `evidence` is undefined if the member is in sync. */
  update(id: NodeId, address: string | undefined, evidence: StallEvidence | undefined): void {
    const cause = evidence && likelyCause(evidence);
    if (cause === this.#causes.get(id)) return;
    if (cause === undefined) {
      this.#causes.delete(id);
      this.env.log("info", "Replication with a member is no longer stalled", { member: id, address });
    } else {
      this.#causes.set(id, cause);
      this.env.log("warn", "Replication with a live member has stalled", { member: id, address, likelyCause: cause });
    }
    this.env.emit({ kind: "status" });
  }

  of(id: NodeId): Finding[] {
    const cause = this.#causes.get(id);
    return cause === undefined ? [] : [{ code: "replication_stalled", detail: `replication has stalled: ${cause}` }];
  }
}

/** Names the likely cause of a stall, or returns undefined if there is no stall. */
function likelyCause({ stuckMs, keepsFallingSilent, isUnreachable }: StallEvidence): string | undefined {
  if (keepsFallingSilent && !isUnreachable) {
    return "new connections open and then fall silent, so the path probably drops large packets (check its MTU)";
  }
  if (stuckMs < STUCK_MS_MAX) return undefined;
  if (isUnreachable) return "probes succeed, but no connection can be opened (check the firewall for TCP)";
  return "the records stay different although connections work (check the logs of both servers)";
}
