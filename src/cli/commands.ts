import type { Command } from "commander";
import type { AdminConnector } from "./admin/connection.ts";
import type { Io } from "./io/io.ts";
import type { ServerState, StartServer } from "./server/server.ts";

/** The parts of the server that commands use; tests substitute their own. */
export interface Backend {
  readonly startServer: StartServer;
  readonly admin: AdminConnector;
}

/** Dependencies available to every command. */
export interface CommandDeps extends Backend {
  readonly io: Io;
  readonly serverState: ServerState;
  readonly program: () => Command;
}

type CommandLoader = (deps: CommandDeps) => Promise<Command | Command[]>;

/**
 * Top-level commands, which `help_groups.ts` arranges in the help. A key lists the names that its loader provides, separated by spaces.
 * Modules are imported on demand, so that one command does not pay for the libraries of the others.
 */
const LOADERS: Readonly<Record<string, CommandLoader>> = {
  server: async ({ io, startServer, serverState }) =>
    (await import("./server/server.ts")).serverCommand(io, startServer, serverState),
  init: async ({ io, admin }) => (await import("./server/init/command.ts")).initCommand(io, admin),
  doctor: async ({ io, admin }) => (await import("./server/doctor/command.ts")).doctorCommand(io, admin),
  scaffold: async ({ io }) => (await import("./server/scaffold.ts")).scaffoldCommand(io),
  genkey: async ({ io }) => (await import("./server/genkey.ts")).genkeyCommand(io),
  validate: async ({ io }) => (await import("./server/validate.ts")).validateCommand(io),
  ping: async ({ io }) => (await import("./client/ping.ts")).pingCommand(io),
  cluster: async ({ io, admin }) => (await import("./cluster/cluster.ts")).clusterCommand(io, admin),
  admin: async ({ io, admin }) => (await import("./admin/admin.ts")).adminCommand(io, admin),
  connect: async ({ io }) => (await import("./client/connect.ts")).connectCommand(io),
  "whoami logout": async ({ io }) => {
    const { logoutCommand, whoamiCommand } = await import("./client/account.ts");
    return [whoamiCommand(io), logoutCommand(io)];
  },
  "users groups roles templates variables tokens": async ({ io }) =>
    (await import("./records/commands.ts")).recordCommands(io),
  spaces: async ({ io }) => (await import("./spaces/commands.ts")).spacesCommand(io),
  secrets: async ({ io }) => (await import("./records/secrets.ts")).secretsCommand(io),
  forward: async ({ io }) => (await import("./ssh/forward.ts")).forwardCommand(io),
  "ssh-config": async ({ io }) => (await import("./ssh/ssh_config.ts")).sshConfigCommand(io),
  mcp: async ({ io }) => (await import("./mcp/command.ts")).mcpCommand(io),
  audit: async ({ io }) => (await import("./records/audit.ts")).auditCommand(io),
  events: async ({ io }) => (await import("./records/events.ts")).eventsCommand(io),
  completion: async ({ io, program }) => (await import("./completion.ts")).completionCommand(io, program),
  version: async ({ io }) => (await import("./version.ts")).versionCommand(io),
  help: async ({ program }) => (await import("./help.ts")).helpCommand(program),
};

/** Commands that describe all the others. */
const NEEDS_ALL_COMMANDS = ["completion", "help"];

/**
 * Adds the command named by the first argument to the program. Anything else, such as a global flag or a
 * misspelled name, gets all commands and the global flags, so that help and suggestions are complete.
 */
export async function loadCommands(firstArgument: string, deps: CommandDeps): Promise<void> {
  const program = deps.program();
  const key = NEEDS_ALL_COMMANDS.includes(firstArgument)
    ? undefined
    : Object.keys(LOADERS).find((names) => names.split(" ").includes(firstArgument));
  // Upstream accepts these flags before the command name too.
  if (key === undefined) (await import("./settings.ts")).addConfigOptions(program, ["log.level"]);
  for (const load of key === undefined ? Object.values(LOADERS) : [LOADERS[key]]) {
    for (const command of [await load(deps)].flat()) program.addCommand(command);
  }
}
