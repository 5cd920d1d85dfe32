/**
 * The agent's two protocols. Both are multiplexers, whose channels open with the requests below.
 *
 * - The bridge connects the host server to the agent. Only the server opens channels.
 * - A session connects one client, the CLI or a server's SSH, to the agent. It runs on a resumable stream, which a
 *   channel of the bridge carries.
 *
 * An agent outlives server upgrades, so CLI, servers and agent can differ in version: only ever add to these types.
 */
import type { TerminalSize } from "../../channels/mod.ts";
import type { TerminalRequest } from "./terminal/attachment.ts";

/** A TCP address or a Unix socket inside a space. `host` defaults to localhost. */
export type SocketAddress = { readonly host?: string; readonly port: number } | { readonly path: string };

/** The requests that both protocols have. */
export type SocketRequest =
  /** The channel carries the connection. Rejected with the code `refused` if that fails. */
  | { readonly kind: "dial"; readonly address: SocketAddress }
  /** The response is the bound address. `listener.ts` defines what the channel carries. */
  | { readonly kind: "listen"; readonly address: SocketAddress }
  /** The channel carries SFTP packets. */
  | { readonly kind: "sftp" };

/** A request on the bridge. */
export type BridgeRequest =
  | SocketRequest
  /** The response is the list of listening ports. */
  | { readonly kind: "ports" }
  /** The channel carries an {@link AgentStatus} after each change. */
  | { readonly kind: "status" }
  /** The channel becomes the session's carrier. Rejected with the code `not_found` if the session has ended. */
  | ({ readonly kind: "session" } & SessionGrant)
  /** `terminal/remote.ts` defines what the channel carries. */
  | ({ readonly kind: "terminal" } & TerminalGrant)
  /** The response is the list of the user's terminals. */
  | { readonly kind: "terminals"; readonly userId: string }
  | { readonly kind: "revoke"; readonly owner: SessionOwner; readonly reason: string }
  | { readonly kind: "notify"; readonly text: string };

/**
 * A client's request in a session. The agent opens a channel only to ask whether the client is alive, which the client
 * confirms by accepting it.
 */
export type SessionRequest =
  | SocketRequest
  /** `channels/process.ts` defines what the channel carries. The client chooses `id`. */
  | ({ readonly kind: "exec"; readonly id: number } & CommandRequest)
  /** These have channels of their own, so that they overtake input which the command does not read. */
  | { readonly kind: "signal"; readonly id: number; readonly name: string }
  | { readonly kind: "close_output"; readonly id: number };

/** A shell or command in a session. Strings are byte strings; see `byte_string.ts`. */
export interface CommandRequest {
  /** A command line for the user's shell. Without it, the shell is interactive. */
  readonly command?: string;
  /** `KEY=value` entries. */
  readonly environment?: readonly string[];
  readonly terminal?: TerminalSize;
  readonly modes?: TerminalModes;
}

/** Opcodes and values of RFC 4254, section 8. */
export type TerminalModes = ReadonlyArray<readonly [opcode: number, value: number]>;

/** The host's instructions for starting a user's processes. */
export interface Login {
  /**
   * A script for `sh -c` that becomes the shell. Its arguments are `shell` and, if there is one, the command line. It
   * writes the names of the image's shells to descriptor 3.
   */
  readonly script: string;
  /** The shell that the user chose, if any. */
  readonly shell?: string;
  /** `KEY=value` entries. */
  readonly environment: readonly string[];
}

/** The kinds of access that can outlive a connection. */
export const SESSION_ACTIONS = ["terminal", "ssh", "forward"] as const;

/** A user, and the access that their sessions depend on. */
export interface SessionOwner {
  readonly userId: string;
  readonly action: typeof SESSION_ACTIONS[number];
}

/** The host's permission to attach to a session. The user, the ID and the port together identify the session. */
export interface SessionGrant {
  readonly userId: string;
  readonly id: string;
  /** Restricts the session to connections to this port on localhost. */
  readonly port?: number;
  /** Creates the session. Without it, the session must exist. */
  readonly create?: { readonly login?: Login; readonly detachTimeoutMs: number };
}

/** The host's permission to attach to one of a user's terminals, or to start one. */
export interface TerminalGrant {
  readonly userId: string;
  readonly request: TerminalRequest;
  readonly login: Login;
  /** Printed at the top of a new terminal. */
  readonly warning?: string;
}

/** What the host needs to know about an agent's sessions. */
export interface AgentStatus {
  readonly owners: readonly SessionOwner[];
  readonly terminalCount: number;
  /** Sessions, or processes that they left behind, exist. */
  readonly isOccupied: boolean;
  /** A session was used since the previous status. */
  readonly wasActive: boolean;
  /** The first uncaught error since the previous status, and how many there were. Agents before 0.5 never send it. */
  readonly uncaught?: { readonly error: string; readonly count: number };
}

/** Bounds the report of an uncaught error, which is enough for its message and a short stack trace. */
export const UNCAUGHT_ERROR_LENGTH_MAX = 2_000;
/** Bounds the list of ports, which ends up on a web page. */
export const MAX_PORTS = 256;
/** How long a detached terminal or session waits for its user. */
export const DETACH_TIMEOUT_MS = 24 * 3_600_000;
/**
 * The code with which a server resets a session's carrier if the client's process has probably ended. The session then
 * waits only {@link EXITED_CLIENT_TIMEOUT_MS}. Agents before 0.5 treat it like any other reset.
 */
export const CLIENT_EXITED = "client_exited";
/** Leaves a client that is alive after all, as after a restart of a reverse proxy, time to reconnect. */
export const EXITED_CLIENT_TIMEOUT_MS = 3 * 60_000;
/** Both ends close a bridge that has been silent for four times this long. */
export const BRIDGE_KEEPALIVE_MS = 15_000;

/** The descriptors through which a bridge's shell and the agent connect. `linux/bridges.ts` describes the steps. */
export const BridgeDescriptor = { input: 8, output: 9, control: 100, lifeline: 101 } as const;
/** The line that a new agent prints once it accepts bridges. */
export const READY_LINE = "ready";

/**
 * The variables that SSH clients send by default. They travel with the prefix `KNOT_CLIENT_`, and a login applies each
 * only if the image has its locale.
 */
export const LOCALE_VARIABLES: readonly string[] = [
  "LANG",
  ..."ALL CTYPE NUMERIC TIME COLLATE MONETARY MESSAGES PAPER NAME ADDRESS TELEPHONE MEASUREMENT IDENTIFICATION"
    .split(" ").map((category) => `LC_${category}`),
];
