/** Shows what depends on a server before it is removed from the cluster. */

import { printable } from "../../base/mod.ts";
import { type Admin, AdminError } from "../../ops/admin/mod.ts";
import type { ServerReport } from "../../runtime/maintenance/mod.ts";
import { CommandFailure } from "../failure.ts";
import { confirm, willAsk } from "../io/confirm.ts";
import type { Io } from "../io/io.ts";
import { tableOf, timeCell } from "../io/table.ts";

/** The server to remove. */
export interface Removal {
  /** Its name in `knot cluster forget`, or "" for the local server. */
  readonly member: string;
  /** The removal also works while the server is alive. */
  readonly allowsLive: boolean;
  /** The removal also revokes all sessions and API tokens. */
  readonly endSessions?: boolean;
  /** Skips the confirmation prompt. */
  readonly yes?: boolean;
}

/**
 * Lists a server's spaces and snapshots on stderr, and prompts for confirmation on a terminal only.
 *
 * @throws {CommandFailure} if the user declines
 */
export async function confirmRemoval(
  io: Io,
  admin: Admin,
  { member, allowsLive, endSessions, yes }: Removal,
): Promise<void> {
  const outcome = await admin.previewRemoval(member).catch((error) => {
    if (!(error instanceof AdminError)) throw error; // Servers before 0.4 lack the operation.
  });
  // The removal itself reports an unknown or live server.
  if (outcome && (outcome.kind !== "ok" || (outcome.value.is_reachable && !allowsLive))) return;
  if (outcome) io.stderr(describeRemoval(outcome.value));
  const name = outcome?.value.hostname ?? (member || "this server");
  const question = `Remove ${name} from the cluster${endSessions ? ", and revoke all sessions and API tokens" : ""}?`;
  if (willAsk(io, { yes }) && !await confirm(io, question)) throw new CommandFailure("The server was not removed");
}

/** Formats a server's spaces as a table. */
export function spacesTable({ spaces }: ServerReport): string {
  const rows = spaces.map(({ name, username, state, last_snapshot_at: savedAt, is_on_scheduler, is_recovered }) => [
    name,
    username || "deleted user",
    state,
    savedAt ? timeCell(savedAt) : "no snapshot",
    is_recovered ? "already recovered" : is_on_scheduler ? "on a scheduler" : "",
  ]);
  return tableOf([["NAME", "OWNER", "STATE", "SAVED", "NOTE"], ...rows]);
}

function describeRemoval(server: ServerReport): string {
  const { hostname, spaces, snapshot_repositories: repositories } = server;
  const lines = (...texts: string[]) => texts.map((text) => `${printable(text)}\n`).join("");
  const remedy = server.is_reachable
    ? `To move them to other servers first, run knot cluster drain ${hostname}`
    : `To bring them back from their snapshots, run knot spaces recover --server ${hostname}`;
  const ofSpaces = lines(`${hostname} hosts ${spaces.length === 1 ? "1 space" : `${spaces.length} spaces`}:`) +
    spacesTable(server) + lines(
      "Their volumes stay on that machine, and are unavailable unless it joins again.",
      ...spaces.some(({ is_on_scheduler }) => is_on_scheduler)
        ? ["Other servers of its zone take over the spaces on a scheduler."]
        : [],
      remedy,
    );
  const ofSnapshots = lines(
    `${hostname} stores ${repositories === 1 ? "1 snapshot repository" : `${repositories} snapshot repositories`}. ` +
      "To keep that history, move its snapshot directory to another server.",
  );
  return (spaces.length > 0 ? ofSpaces : "") + (repositories > 0 ? ofSnapshots : "");
}
