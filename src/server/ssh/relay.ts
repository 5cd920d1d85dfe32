/** The server's end of `runtime/agent/sessions/relay_protocol.ts`. It keeps no state that a resume needs. */
import { z } from "zod";
import { pause, withTimeout } from "../../base/mod.ts";
import { type ByteStream, chunksOf, messagesOf, sendBytes, sendJson, StreamError } from "../../channels/mod.ts";
import { findSpace, statusOf } from "../../model/spaces/mod.ts";
import {
  ACCESS_ENDED,
  CLIENT_EXITED,
  CLIENT_HEARTBEAT_MS,
  DETACH_TIMEOUT_MS,
  RELAY_HEARTBEAT_MS,
  type RelayMessage,
  type RelayRequest,
} from "../../runtime/agent/mod.ts";
import { ConnectError, type SpaceConnection } from "../../runtime/connect/mod.ts";
import { auditLogin } from "./audit.ts";
import { type ConnectionDeps, LOGIN_TIMEOUT_MS, watchSpace } from "./connection.ts";
import type { Login } from "./login.ts";
import { isReady, prepareSpace } from "./readiness.ts";
import { hostHasSessions, hostMetadata } from "./target.ts";

/** A window of the resumable stream, and its header. */
const MESSAGE_BYTES_MAX = 3 * 1024 * 1024;
/** Time for a client's last bytes, which end its session, to reach the agent. */
const LINGER_MS = 5_000;
/**
 * The longest silence before the end of a socket that still suggests a killed client. The operating system closes the
 * sockets of a killed process immediately. A sleeping laptop falls silent instead, and a timeout on this server or in a
 * proxy closes its socket much later.
 */
const EXIT_SILENCE_MS_MAX = 3 * CLIENT_HEARTBEAT_MS;

const Request: z.ZodType<RelayRequest> = z.object({
  id: z.uuid(),
  isNew: z.boolean(),
  key: z.string().max(100).optional(),
});

/** The authenticated client of a relay. */
export interface RelayClient extends Login {
  readonly ip: string;
  /** The port of a port forward. Without it, the session is for SSH. */
  readonly port?: number;
}

/** Dependencies of {@link SessionRelay}. */
export interface RelayDeps extends ConnectionDeps {
  /** Makes clients fall back to the server's SSH, which verifies their key itself. */
  readonly requiresServerSsh: boolean;
}

/** One WebSocket that carries a CLI's session. */
export class SessionRelay {
  readonly #socket: ByteStream;
  readonly #client: RelayClient;
  readonly #deps: RelayDeps;
  readonly #messages: ReturnType<typeof messagesOf>;
  readonly #ended = new AbortController();

  constructor(socket: ByteStream, client: RelayClient, deps: RelayDeps) {
    this.#socket = socket;
    this.#client = client;
    this.#deps = deps;
    this.#messages = messagesOf(socket, MESSAGE_BYTES_MAX);
    void socket.closed.then(() => this.#ended.abort());
  }

  /** Serves the client until the socket or the carrier ends, and sends the reason. Never rejects. */
  async serve(): Promise<void> {
    if (!this.#isSupported) return await this.#send({ type: "unsupported" });
    try {
      const request = await this.#greet();
      using connection = await this.#connect(request);
      await this.#relay(await this.#attach(connection, request));
    } catch (error) {
      const { code, message } = StreamError.from(error);
      await this.#send({ type: "error", code, message });
    }
    this.#ended.abort();
  }

  /** Only the CLI verifies the key, so the credential must be one that could add a key anyway. */
  get #isSupported(): boolean {
    const { principal: { credential }, space, port } = this.#client, host = hostMetadata(this.#deps.node, space);
    const needsServerSsh = this.#deps.requiresServerSsh || host?.services?.requiresServerSsh ||
      (credential.kind === "token" && credential.scopes.length > 0);
    return hostHasSessions(this.#deps, space) && (port !== undefined || !needsServerSsh);
  }

  async #greet(): Promise<RelayRequest> {
    const { node, accounts, clock } = this.#deps, { principal, space, ip, port } = this.#client;
    const keys = port === undefined ? accounts.sshKeys.list(principal.userId) : [];
    await this.#send({ type: "hello", spaceId: space.space_id, clientIp: ip, isReady: isReady(node, space), keys });
    void this.#sendHeartbeats();
    const first = await withTimeout(clock, LOGIN_TIMEOUT_MS, this.#messages.next());
    const { data: request } = Request.safeParse(first?.value?.value);
    if (!request) throw new ConnectError("rejected", first ? "The session request is invalid" : "The login timed out");
    return request;
  }

  /** Authorizes against the current records, because the request can arrive minutes after the handshake. */
  async #connect({ isNew, key = "" }: RelayRequest): Promise<SpaceConnection> {
    const { node, accounts, connector } = this.#deps, { port } = this.#client;
    const principal = accounts.authenticator.resume(this.#client.principal.credential);
    const space = findSpace(node, this.#client.space.space_id);
    const expired = accounts.signInAge.rejection(this.#client.principal.userId);
    if (!principal || !space) throw new ConnectError("forbidden", expired ?? ACCESS_ENDED);
    if (!isNew && statusOf(space) !== "running") throw this.#stopped();
    if (port !== undefined) return await connector.connect(principal, space, "forward");
    if (!accounts.sshKeys.authenticate(principal.userId, key)) {
      const cause = "The SSH key of this session is not in your account";
      throw new ConnectError("forbidden", isNew ? cause : `${ACCESS_ENDED}. ${cause}`);
    }
    return await connector.connect(principal, space, "ssh", { sshKey: key, isResume: !isNew });
  }

  async #attach(connection: SpaceConnection, { id, isNew, key = "" }: RelayRequest): Promise<ByteStream> {
    const { accounts, metrics } = this.#deps, { port } = this.#client;
    const create = isNew ? { detachTimeoutMs: DETACH_TIMEOUT_MS } : undefined;
    if (port !== undefined) return (await connection.session({ id, port, create })).stream;
    const signal = AbortSignal.any([this.#ended.signal, connection.closed]);
    const onProgress = (text: string) => void this.#send({ type: "progress", text });
    const warnings = isNew ? await prepareSpace(this.#deps, this.#client, { signal, onProgress }) : [];
    const { stream, warning } = await connection.session({ id, create, isClientSsh: true });
    const expiry = isNew ? accounts.signInAge.warning(this.#client.principal.userId) : undefined;
    for (const text of warnings.concat(warning ?? [], expiry ?? [])) void this.#send({ type: "warning", text });
    auditLogin(accounts.audit, {
      ...this.#client,
      fingerprint: key,
      sessionId: id,
      verifiedBy: "cli",
      isResume: !isNew,
    });
    if (isNew) metrics.logins.inc({ result: "accepted" });
    metrics.connections.inc();
    void stream.closed.then(() => metrics.connections.dec());
    return stream;
  }

  async #relay(carrier: ByteStream): Promise<void> {
    const { node, clock } = this.#deps;
    void carrier.closed.then(watchSpace(node, this.#client.space.space_id, {
      onStop: () => carrier.reset(this.#stopped()),
      onIdle: (text) => void this.#send({ type: "notice", text }),
      onSftpConflict: (reason) => void this.#send({ type: "sftp_conflict", reason }),
    }));
    let exit: StreamError | undefined;
    void this.#socket.closed.then(() => carrier.closed.then(clock.after(LINGER_MS, () => carrier.reset(exit))));
    const upload = async () => {
      let heardAtMs = clock.monotonicMs();
      for await (const message of this.#messages) {
        heardAtMs = clock.monotonicMs();
        if (message.kind === "bytes") await carrier.write(message.bytes);
      }
      // A client that ends its session in order has said so in its last bytes, so the agent closes the carrier first.
      if (clock.monotonicMs() - heardAtMs > EXIT_SILENCE_MS_MAX) await carrier.closeWrite();
      else exit = new StreamError(CLIENT_EXITED, "The client has exited without ending its session");
    };
    upload().catch((error) => carrier.reset(error));
    // A closed socket must not cut off the upload.
    for await (const chunk of chunksOf(carrier)) await sendBytes(this.#socket, chunk).catch(() => {});
  }

  async #sendHeartbeats(): Promise<void> {
    const { signal } = this.#ended;
    while (!signal.aborted) {
      await pause(this.#deps.clock, RELAY_HEARTBEAT_MS, signal);
      await this.#send({ type: "heartbeat" });
    }
  }

  #stopped(): ConnectError {
    return new ConnectError("not_running", `Space "${this.#client.space.name}" was stopped`);
  }

  /** Does nothing once the socket has closed. */
  #send(message: RelayMessage): Promise<void> {
    return sendJson(this.#socket, message).catch(() => {});
  }
}
