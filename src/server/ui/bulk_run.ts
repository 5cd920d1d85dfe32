import type { BulkResult } from "../../model/spaces/mod.ts";

/** The result of the request for one space, with the request's ID. `outcome` is set once the request has succeeded. */
export type FollowedSpace = BulkResult & { readonly request?: string; outcome?: Outcome };

/**
 * One submitted bulk action, such as a rollout, which the server that received it keeps in memory. It only says which spaces to watch: their
 * progress is read from their records, so the work continues if it is lost.
 */
export interface BulkRun {
  readonly action: "stop" | "update" | "recover";
  readonly userId: string;
  readonly rows: readonly FollowedSpace[];
  /** The page that the user came from. */
  readonly up: { readonly label: string; readonly path: string };
}

/** What has become of one space. `warn` waits for an unreachable server. */
export interface Outcome {
  readonly kind: "good" | "busy" | "warn" | "bad" | "off";
  readonly label: string;
  readonly reason?: string;
}
