import {
  closeStream,
  type IncomingChannel,
  Multiplexer,
  type OpenedChannel,
  type Process,
  remoteProcess,
  ResumableStream,
  StreamError,
} from "../../../channels/mod.ts";
import type { CommandRequest, SessionRequest } from "../protocol.ts";
import { SocketClient } from "../socket_requests.ts";
import { type Carrier, Reconnector, type ReconnectorOptions } from "./reconnector.ts";

/** Liveness checks that may wait at the same time. The agent decides how many it sends. */
const PENDING_PROBES_MAX = 64;

/** Options of {@link SessionClient}. */
export interface SessionClientOptions extends ReconnectorOptions {
  /** Resolves once the user's program has shown that it is alive. */
  readonly probe?: () => Promise<void>;
}

/**
 * The client's end of a session. Requests and streams wait while it reconnects. The agent is untrusted: it can send
 * data only to what the client has opened.
 */
export class SessionClient extends SocketClient {
  /** Resolves once the agent has confirmed the session. Requests need not wait for that. */
  readonly started: Promise<void>;
  /** Resolves with the reason when the session has ended. */
  readonly closed: Promise<StreamError>;
  readonly #channels: Multiplexer;
  readonly #probe: SessionClientOptions["probe"];
  #pendingProbes = 0;
  #lastProcessId = 0;

  /** Starts a session on its first carrier. */
  constructor(carrier: Carrier, options: SessionClientOptions) {
    super();
    const stream = new ResumableStream("client");
    this.#probe = options.probe;
    const onResume = () => {
      this.#channels.remeasure();
      options.onResume?.();
    };
    this.started = new Reconnector(stream, carrier, { ...options, onResume }).started;
    this.#channels = new Multiplexer(stream, {
      role: "client",
      isRelayed: true,
      onChannel: (incoming) => this.#answerProbe(incoming),
    });
    this.closed = this.#channels.closed;
  }

  /** Starts a shell or command. */
  async exec(request: CommandRequest): Promise<Process> {
    const id = ++this.#lastProcessId;
    const { stream } = await this.open({ ...request, kind: "exec", id });
    // These fail only if the session has ended, which the process's output reports.
    const send = (request: SessionRequest) => void this.open(request).then(({ stream }) => stream.reset(), () => {});
    return {
      ...remoteProcess(stream),
      signal: (name) => send({ kind: "signal", id, name }),
      closeOutput: () => send({ kind: "close_output", id }),
    };
  }

  /** Ends the session. If it is detached, the agent's end remains until it expires. */
  close(): void {
    this.#channels.close();
  }

  protected override open(request: SessionRequest): Promise<OpenedChannel> {
    return this.#channels.open(request);
  }

  async #answerProbe({ request, accept }: IncomingChannel): Promise<void> {
    if (Object(request).kind !== "probe" || !this.#probe || this.#pendingProbes >= PENDING_PROBES_MAX) {
      throw new StreamError("unsupported", "The client accepts no channels");
    }
    this.#pendingProbes++;
    await this.#probe().finally(() => this.#pendingProbes--);
    await closeStream(accept());
  }
}
