/** Reaches the cordon and drain operations: through the local server, or else through `knot connect`. */

import type { Command } from "commander";
import { printable } from "../../base/mod.ts";
import type { Admin } from "../../ops/admin/mod.ts";
import type { DrainInput, DrainReport, ServerReport } from "../../runtime/maintenance/mod.ts";
import type { AdminConnector } from "../admin/connection.ts";
import { type Remote, remoteOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { flagsOf, readServerConfig } from "../settings.ts";

/** The operations on one server. They throw a `CommandFailure`. */
export interface MaintenanceClient extends AsyncDisposable {
  describe(): Promise<ServerReport>;
  setCordon(to: { readonly isCordoned: boolean }): Promise<ServerReport>;
  drain(limits: DrainInput): Promise<DrainReport>;
  drainStatus(options: { readonly cancel: boolean }): Promise<DrainReport>;
}

/** The server to operate on, and the start of error messages. */
interface Subject {
  readonly server: string;
  readonly errorPrefix: string;
}

/** Opens a client. A command that names a data directory or configuration never uses the API. */
export async function openMaintenance(
  { io, connector, command }: { io: Io; connector: AdminConnector; command: Command },
  subject: Subject,
): Promise<MaintenanceClient> {
  const { dataDir } = readServerConfig(command, io).config.server, flags = flagsOf(command);
  const connection = await connector.connect(dataDir);
  if (connection) {
    return {
      ...localClient(connection.admin, subject),
      [Symbol.asyncDispose]: () => connection[Symbol.asyncDispose](),
    };
  }
  const noServer = `${subject.errorPrefix}: no server is running with data directory "${dataDir}" (see --data-dir)`;
  if (flags["data-dir"] ?? flags.config ?? io.env.KNOT_DATA_DIR ?? io.env.KNOT_CONFIG) {
    throw new CommandFailure(noServer);
  }
  try {
    return { ...remoteClient(remoteOf(io), subject), [Symbol.asyncDispose]: () => Promise.resolve() };
  } catch (error) {
    throw error instanceof CommandFailure ? new CommandFailure([noServer, error.message]) : error;
  }
}

type Operations = Omit<MaintenanceClient, typeof Symbol.asyncDispose>;

function localClient(admin: Admin, { server, errorPrefix }: Subject): Operations {
  const valueOf = <T>(outcome: { kind: "ok"; value: T | null } | { kind: "failed"; reason: string }): T => {
    if (outcome.kind === "ok" && outcome.value !== null) return outcome.value;
    const reason = outcome.kind === "failed" ? outcome.reason : "the server has not been drained";
    throw new CommandFailure(printable(`${errorPrefix}: ${reason}`));
  };
  return {
    describe: async () => valueOf(await admin.describeServer(server)),
    setCordon: async ({ isCordoned }) => valueOf(await admin.setCordon({ server, isCordoned })),
    drain: async (limits) => valueOf(await admin.drain({ server, limits })),
    drainStatus: async ({ cancel }) => valueOf(await admin.drainStatus({ server, cancel })),
  };
}

function remoteClient(remote: Remote, { server, errorPrefix }: Subject): Operations {
  const call = { id: server, errorPrefix };
  return {
    describe: () => remote.request("GET /api/servers/:id", call),
    setCordon: ({ isCordoned }) => remote.request(`POST /api/servers/:id/${isCordoned ? "cordon" : "uncordon"}`, call),
    drain: (json) => remote.request("POST /api/servers/:id/drain", { ...call, json }),
    drainStatus: ({ cancel }) => remote.request(`${cancel ? "DELETE" : "GET"} /api/servers/:id/drain`, call),
  };
}
