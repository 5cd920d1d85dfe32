/**
 * How a session's carrier travels between the CLI and a server: the WebSocket `/proxy/spaces/{id}/session`, with the
 * messages of `channels/messages.ts`. Binary messages are the carrier's bytes.
 *
 * The server starts with `hello`, `unsupported` or `error`. The client then sends one {@link RelayRequest}, and need not
 * wait before it sends bytes. From 0.5 on, it also sends heartbeats. Both sides ignore messages that they do not know.
 */

/** The client's choice of a session. */
export interface RelayRequest {
  readonly id: string;
  /** Creates the session, and for SSH starts the space if necessary. A resume does neither. */
  readonly isNew: boolean;
  /** The fingerprint of the key that the SSH client has proved to the CLI. */
  readonly key?: string;
}

/** What the CLI needs to authenticate an SSH client without another round trip. */
export interface RelayHello {
  readonly type: "hello";
  readonly spaceId: string;
  readonly clientIp: string;
  /** False if a new session would have to wait for the space's start or setup. */
  readonly isReady: boolean;
  readonly keys: ReadonlyArray<{ readonly fingerprint: string; readonly problem?: string }>;
}

/** Text for the user: `progress` before the login, a `warning` for each new terminal, a `notice` for the open ones. */
export interface RelayText {
  readonly type: "progress" | "warning" | "notice";
  readonly text: string;
}

/** A JSON message from the server. After `unsupported`, the client uses a tunnel that cannot resume. */
export type RelayMessage =
  | RelayHello
  | RelayText
  | { readonly type: "unsupported" }
  /** An operation conflicts with SFTP, or without a reason no longer does. Each carrier begins without a conflict. */
  | { readonly type: "sftp_conflict"; readonly reason?: string }
  | { readonly type: "heartbeat" }
  | { readonly type: "error"; readonly code: string; readonly message: string };

/** Lets a client notice within about a second that its address has changed. */
export const RELAY_HEARTBEAT_MS = 400;

/** Lets a server tell a client that was killed a moment ago from one that fell asleep earlier. */
export const CLIENT_HEARTBEAT_MS = 2_000;

/** What a revoked user sees, whether the session was attached at the time or tries to resume. */
export const ACCESS_ENDED = "Your access to this space has ended";
