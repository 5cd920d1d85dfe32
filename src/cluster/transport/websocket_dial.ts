import type { ClusterUrl } from "./address.ts";
import { SUBPROTOCOL } from "./admission.ts";

/** One attempt to open a websocket. */
export interface WebsocketAttempt<S> {
  readonly url: ClusterUrl;
  readonly client: Deno.HttpClient;
  readonly signal: AbortSignal;
  readonly response: string;
  /** Takes over the socket as soon as it opens, before any message can arrive. */
  adopt(socket: WebSocket): S;
}

/**
 * Opens a WebSocket, sending the challenge response as a subprotocol. The runtime reveals little about a failure.
 *
 * @throws the signal's reason if it aborts
 */
export function openWebsocket<S>(
  { url, client, signal, response, adopt }: WebsocketAttempt<S>,
): Promise<{ kind: "opened"; stream: S } | { kind: "refused"; cause: string }> {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const socket = new WebSocket(url.websocket, { protocols: [SUBPROTOCOL, response], client });
    function giveUp(outcome: () => void) {
      signal.removeEventListener("abort", abort);
      socket.onopen = socket.onerror = socket.onclose = null;
      try {
        socket.close();
      } catch { // It never opened.
      }
      outcome();
    }
    function abort() {
      giveUp(() => reject(signal.reason));
    }
    function handshakeFailure(cause: string) {
      giveUp(() => resolve({ kind: "refused", cause }));
    }
    signal.addEventListener("abort", abort);
    socket.onerror = (event) => {
      const cause = (event as ErrorEvent).message || "no cause given";
      handshakeFailure(cause + (/certificate|NoApplicationProtocol/i.test(cause) ? "" : NO_UPGRADE_HINT));
    };
    socket.onclose = () => handshakeFailure("closed before it opened");
    socket.onopen = () => {
      if (socket.protocol !== SUBPROTOCOL) {
        return handshakeFailure(`it did not select the subprotocol "${SUBPROTOCOL}"`);
      }
      signal.removeEventListener("abort", abort);
      socket.onopen = null;
      resolve({ kind: "opened", stream: adopt(socket) });
    };
  });
}

/** The peer has just responded over HTTP, so a failed upgrade usually means that a proxy strips the headers. */
const NO_UPGRADE_HINT = "; a proxy in front of it must pass on the headers Upgrade and Connection";
