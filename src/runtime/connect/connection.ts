import type { SocketAddress, SpaceListener, TerminalAttachment, TerminalInfo, TerminalRequest } from "../agent/mod.ts";
import type { Principal } from "../../model/accounts/mod.ts";
import type { ByteStream } from "../../channels/mod.ts";
import {
  type Driver,
  DriverError,
  type EgressDenial,
  type InstanceRef,
  type LogLine,
  type Process,
  type PullProgress,
  type TerminalSize,
  type Usage,
} from "../drivers/mod.ts";
import type { ConnectAction, Space } from "../../model/spaces/mod.ts";
import type { ErrorCode } from "../../base/mod.ts";

export type { SocketAddress, SpaceListener, TerminalAttachment, TerminalInfo, TerminalRequest };

/** Entry point for all access to the inside of a space. */
export interface Connector {
  /**
   * Authorizes an action, audits it unless the caller owns the space, and connects to the space's host. The space need
   * not be running yet. `principal` is undefined for an unauthenticated visitor of a web port.
   *
   * @throws {ConnectError}
   */
  connect(
    principal: Principal | undefined,
    space: Space,
    action: ConnectAction,
    options?: ConnectOptions,
  ): Promise<SpaceConnection>;
  /**
   * Authorizes a request that another server audited and forwarded, and connects to a space of this server.
   *
   * @throws {ConnectError}
   */
  accept(request: ConnectRequest): Promise<SpaceConnection>;
}

/** Options of {@link Connector.connect}. */
export interface ConnectOptions {
  /** Fingerprint of an SSH key that the caller proved in addition. Removing the key closes the connection. */
  readonly sshKey?: string;
  /** Marks an attempt to resume a session. Clients retry every second, so not every attempt is audited. */
  readonly isResume?: boolean;
  /** Whether a `files` connection changes files. An entry server that runs knot 0.4 does not say. */
  readonly isWrite?: boolean;
}

/** A serializable description of who wants which access. Holds record IDs, never secrets. */
export interface ConnectRequest extends ConnectOptions {
  readonly spaceId: string;
  readonly action: ConnectAction;
  readonly caller?: Pick<Principal, "userId" | "credential">;
}

/** Connects to the server that hosts a space, which passes the request to {@link Connector.accept}. */
export type RemoteConnect = (nodeId: string, request: ConnectRequest) => Promise<SpaceConnection>;

/**
 * Access to one space for one action. Operations that the action does not cover fail as `forbidden`. All arguments are
 * JSON values or byte streams, and all failures are {@link ConnectError}s. The caller must close the connection.
 */
export interface SpaceConnection extends SpaceOperations, Disposable {
  /** Aborts when the connection closes, with a {@link ConnectError}: `forbidden` if access was revoked. */
  readonly closed: AbortSignal;
  /** Ends everything opened through the connection. Terminals and resumable sessions only detach. Idempotent. */
  close(): void;
}

/** The operations of a {@link SpaceConnection}. */
export interface SpaceOperations extends AgentOperations {
  /** Executes a command as the space's user. Closing the process before it exits sends SIGHUP to its process group. */
  exec(request: ExecRequest): Promise<Process>;
  /** Attaches to a terminal session, or starts one. A new session waits for a starting space. */
  terminal(request: TerminalRequest): Promise<TerminalAttachment>;
  /** Lists the caller's terminal sessions. */
  terminals(): Promise<TerminalInfo[]>;
  /** Opens a carrier to one of the caller's resumable sessions. Fails as `not_found` if the session has ended. */
  session(request: SessionRequest): Promise<SessionCarrier>;
  /** Streams the container's log, or the setup output, until it ends or the connection closes. */
  logs(
    options: {
      readonly tail?: number;
      readonly follow?: boolean;
      readonly source?: "setup";
      readonly service?: string;
    },
  ): Promise<AsyncIterable<LogLine>>;
  usage(): Promise<Usage>;
  /** Lists what the gateway of a restricted space has denied, the latest first. */
  denials(): Promise<EgressDenial[]>;
  /** Returns undefined unless an image pull is in progress. */
  pullProgress(): Promise<PullProgress | undefined>;
  /** Archives a file or directory as tar. */
  readFiles(path: string): Promise<ReadableStream<Uint8Array>>;
  /** Extracts a tar archive. Extracting the result of `exportVolumes()` at `/` imports it. */
  writeFiles(target: WriteTarget, archive: ReadableStream<Uint8Array>): Promise<void>;
  isDirectory(path: string): Promise<boolean>;
  /** Archives all volumes as one tar whose paths are relative to `/`. */
  exportVolumes(): Promise<ReadableStream<Uint8Array>>;
  /** Starts the browser editor if necessary, and returns its status without waiting. */
  editor(): Promise<EditorStatus>;
}

/** Progress of the browser editor's start. */
export interface EditorStatus {
  readonly state: "ready" | "preparing" | "failed";
  readonly message: string;
}

/** A running space of this server, for features that work on the host. Performs no authorization. */
export interface LocalSpace extends Pick<SpaceOperations, "exec"> {
  readonly space: Space;
  readonly driver: Driver;
  readonly instance: InstanceRef;
}

/** The operations that need the agent inside the space. */
export interface AgentOperations {
  /** Opens a connection from inside the space. Fails as `connection_refused` if nothing is listening. */
  dial(address: SocketAddress): Promise<ByteStream>;
  listen(address: SocketAddress): Promise<SpaceListener>;
  /** Starts an SFTP server and returns its raw protocol stream. */
  sftp(): Promise<ByteStream>;
  /** Lists the listening TCP ports. */
  ports(): Promise<number[]>;
}

/** A command for {@link SpaceOperations.exec}. */
export interface ExecRequest {
  /** Runs the command in this service instead of the space's own container. */
  readonly service?: string;
  /** Program and arguments, or a command line for the user's shell. An empty array starts a login shell. */
  readonly command: readonly string[] | string;
  /** Absolute, under `~`, or relative to the default: the space's `KNOT_WORKDIR`, else the home directory. */
  readonly workdir?: string;
  /** `KEY=value` entries. */
  readonly environment?: readonly string[];
  readonly terminal?: TerminalSize;
}

/** Destination of {@link SpaceOperations.writeFiles}. */
export interface WriteTarget {
  readonly directory: string;
  /** `archive` keeps the archive's owners. `user` gives the files to the space's user. */
  readonly owner: "archive" | "user";
}

/** Selection of a resumable session. */
export interface SessionRequest {
  readonly id: string;
  /** The only port that a port forward reaches. Without it, the session equals a shell. */
  readonly port?: number;
  /** Creates the session instead of resuming it. */
  readonly create?: { readonly detachTimeoutMs: number };
  /** SSH ends in the client, so no server has verified the caller's key. */
  readonly isClientSsh?: boolean;
}

/** The result of {@link SpaceOperations.session}. */
export interface SessionCarrier {
  readonly stream: ByteStream;
  /** Why a new session will not survive its host. */
  readonly warning?: string;
}

/** A failure to connect to a space or to operate in it. The message is shown to users. */
export class ConnectError extends Error {
  override readonly name = "ConnectError";
  readonly code:
    | "not_found"
    | "forbidden"
    | "not_running"
    /** Nothing is listening at the dialed address. */
    | "connection_refused"
    /** The request is invalid, and a retry fails again. */
    | "rejected"
    /** The host server, its runtime or the agent is unreachable. */
    | "unavailable"
    /** The host cannot accept forwarded requests, so the client must contact it directly. */
    | "misdirected"
    | "closed";

  /** The API's code for the failure, if it is more specific than `code`. It does not cross a link. */
  readonly apiCode: ErrorCode | undefined;

  constructor(code: ConnectError["code"], message: string, options?: ErrorOptions & { readonly apiCode?: ErrorCode }) {
    super(message, options);
    this.code = code;
    this.apiCode = options?.apiCode;
  }

  /** Converts any failure. Only a driver's rejection counts as permanent. */
  static from(cause: unknown): ConnectError {
    if (cause instanceof ConnectError) return cause;
    const code = cause instanceof DriverError && cause.kind === "rejected" ? "rejected" : "unavailable";
    return new ConnectError(code, cause instanceof Error ? cause.message : String(cause), { cause });
  }
}

/** Creates the error for a connection that leads to a space's previous host. */
export function spaceMoved({ name }: Space): ConnectError {
  return new ConnectError("unavailable", `Space "${name}" has moved to another server. Try again`);
}
