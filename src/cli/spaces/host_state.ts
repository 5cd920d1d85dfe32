/** Shows that a space's host is lost. Servers before 0.4 send no `host_state`. */

import type { AnySpace } from "./space.ts";

/** Checks whether a space's state is only the last one that its host reported. */
export function hasLostHost({ host_state }: AnySpace): boolean {
  return host_state === "unreachable" || host_state === "removed";
}

/** Formats a space's derived status. For a server before 0.5, it is the state unless the host is lost. */
export function stateCell(space: AnySpace): string {
  if (space.status !== undefined) return space.status.code + (space.is_prebuild ? " (prebuild)" : "");
  const isStale = hasLostHost(space) && ["running", "starting", "stopping"].includes(space.state);
  return isStale ? "unreachable" : space.state;
}

/** Formats a space's host, with its problem if it has one. */
export function serverCell(space: AnySpace): string {
  const problem = hasLostHost(space) ? `(${space.host_state})` : space.host_warning ? "(disk full)" : "";
  return `${space.node_hostname ?? ""} ${problem}`.trim();
}

/** Names the remedy for a space on a lost host, if it has a snapshot and has not been recovered yet. */
export function recoveryHint(space: AnySpace, name: string): string | undefined {
  if (!hasLostHost(space) || !space.last_snapshot_at || space.recovery_notice) return undefined;
  return `if the server does not return, run knot spaces recover ${name}`;
}
