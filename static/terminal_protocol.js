/**
 * The terminal protocol, shared by the server, the CLI and the browser.
 *
 * A client opens the WebSocket `/proxy/spaces/{id}/terminal/{shell}?name=&writer=&from=&cols=&rows=`.
 *
 * - Client to server: every message is input, except a binary message that starts with the byte 1, which carries a JSON
 *   `ControlMessage`.
 * - Server to client: binary messages are output, and text messages are a JSON `ServerMessage`. The first is `opened`;
 *   the last is a `TerminalEnd`, unless the connection drops.
 *
 * Without `name`, as in upstream knot's clients, the server sends no JSON and the shell ends with the connection.
 * Both sides ignore messages that they do not know.
 */

/**
 * A resize, an acknowledgement of the output displayed so far, or a liveness check.
 * @typedef {{ cols: number, rows: number } | { seen: number } | { ping: number }} ControlMessage
 */

/**
 * `opened`: output follows from byte `from`, and the session has received `typed` input messages from this writer.
 * `started`: the shells that the image has, the running one first.
 * @typedef {{ type: "opened", name: string, from: number, typed: number }
 *   | { type: "started", shells: readonly string[] }} TerminalStart
 */

/**
 * `taken`: another client has attached to the session. `code` is an error code of the API.
 * @typedef {{ type: "exited", exit_code: number | null } | { type: "refused", reason: string, code?: string }
 *   | { type: "taken" }} TerminalEnd
 */

/**
 * `waiting` precedes `opened` while the space or its agent starts, and shows that the connection is alive.
 * @typedef {TerminalStart | TerminalEnd | { type: "pong", ping: number, typed: number }
 *   | { type: "waiting" }} ServerMessage
 */

/** A `name` that no session has, and which therefore starts a new one. */
export const NEW_SESSION = "new";

/** Unacknowledged output. Ctrl-C takes effect once this much has been displayed, about 20 ms in a browser. */
export const WINDOW_BYTES = 128 * 1024;
/** Clients acknowledge output in steps of this size. */
export const ACK_STEP_BYTES = 16 * 1024;
/** Clients ping at this interval, and treat a connection that stays silent for as long as lost. */
export const PING_INTERVAL_MS = 5_000;
/** Columns or rows. Larger terminals cost programs a lot of memory. */
export const DIMENSION_MAX = 1_000;
/** First byte of a control message. */
export const CONTROL_PREFIX = 1;

/** @param {ControlMessage} message */
export function encodeControl(message) {
  return new TextEncoder().encode(String.fromCharCode(CONTROL_PREFIX) + JSON.stringify(message));
}

/**
 * @param {Uint8Array} bytes a message that starts with `CONTROL_PREFIX`
 * @returns {ControlMessage | undefined} undefined if the message is invalid or unknown
 */
export function decodeControl(bytes) {
  try {
    const { cols, rows, seen, ping } = JSON.parse(new TextDecoder().decode(bytes.subarray(1)));
    if ([cols, rows].every((size) => Number.isInteger(size) && size >= 1 && size <= DIMENSION_MAX)) {
      return { cols, rows };
    }
    if (Number.isSafeInteger(seen) && seen >= 0) return { seen };
    return Number.isFinite(ping) ? { ping } : undefined;
  } catch {
    return undefined;
  }
}
