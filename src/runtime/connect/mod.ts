/** Authorized access to the inside of a space, on this server or through another: commands, terminals, ports and files. */
export * from "./connection.ts";
export { connectOverLinks } from "./remote/client.ts";
export { serveSpaceConnections } from "./remote/host.ts";
export { Agents, AgentStartError } from "./agent/agents.ts";
export type { AgentRuntimeConfig } from "./agent/package.ts";
export { LOADER, readInterpreter } from "./agent/elf.ts";
export { architectureOf, createTool, directoryTool, ensureTool, hostFile, type Tool } from "./agent/tools.ts";
export { AccessGuard } from "./access_guard.ts";
export { type ConnectorDeps, SpaceConnector } from "./connector.ts";
export { LocalSpaces } from "./local_spaces.ts";
export { feedInput } from "../drivers/mod.ts";
export { type CommandResult, programOrShellLine, runCommand } from "./run_command.ts";
export { HostedSessions, type HostedSessionsDeps } from "./sessions/hosted_sessions.ts";
export { deleteFile, readFile, writeFile, writeSymlink } from "./single_files.ts";
export { launch } from "./launch.ts";
export { READY_FILE } from "./space_user.ts";
