/**
 * The daemon that knot runs inside a space, and its clients. The agent owns terminals and SSH sessions, so that they
 * outlive servers; it also dials and listens on sockets, serves SFTP and discovers ports. It holds no credentials, opens
 * no port of its own and imports no npm package.
 *
 * @module
 */
export { decodeByteString } from "./byte_string.ts";
export { AgentClient } from "./client.ts";
export { remoteListener, serveListener, type SpaceListener } from "./listener.ts";
export type { Platform, SessionProcess } from "./platform.ts";
export {
  type AgentStatus,
  BridgeDescriptor,
  CLIENT_EXITED,
  type CommandRequest,
  DETACH_TIMEOUT_MS,
  LOCALE_VARIABLES,
  type Login,
  READY_LINE,
  type SessionOwner,
  type SocketAddress,
  type TerminalModes,
} from "./protocol.ts";
export { SessionClient } from "./sessions/client.ts";
export type { Carrier } from "./sessions/reconnector.ts";
export { sessionEnded, SessionRegistry, type SessionService } from "./sessions/registry.ts";
export type {
  TerminalAttachment,
  TerminalEnd,
  TerminalEvent,
  TerminalInfo,
  TerminalRequest,
} from "./terminal/attachment.ts";
export { RemoteTerminal, serveTerminal } from "./terminal/remote.ts";
export {
  ACCESS_ENDED,
  CLIENT_HEARTBEAT_MS,
  RELAY_HEARTBEAT_MS,
  type RelayHello,
  type RelayMessage,
  type RelayRequest,
  type RelayText,
} from "./sessions/relay_protocol.ts";
