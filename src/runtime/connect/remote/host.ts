/** The host server's end of a space connection. */

import { serveListener, serveTerminal } from "../../agent/mod.ts";
import { type Clock, pause } from "../../../base/mod.ts";
import {
  type ByteStream,
  chunksOf,
  closeStream,
  type IncomingChannel,
  pipe,
  sendValues,
  serveProcess,
  writeAll,
} from "../../../channels/mod.ts";
import { type LinkChannel, type Links, parseLinkRequest } from "../../../cluster/links/mod.ts";
import { ConnectError, type Connector, type ConnectRequest, type SpaceConnection } from "../connection.ts";
import {
  ARGUMENT_SCHEMAS,
  type ArgumentOf,
  CONNECT_SERVICE,
  connectRequest,
  OPERATION_SERVICE,
  type OperationName,
  type OperationRequest,
  operationRequest,
} from "./protocol.ts";

/** A request can overtake the replication of the sign-in session, share or space that it relies on. */
const REPLICATION_RETRY_DELAYS_MS = [20, 50, 100, 250, 500, 1000];
const RETRIED_CODES: readonly ConnectError["code"][] = ["not_found", "forbidden", "misdirected"];
/** Bounds the buffers of one user, and leaves most of a link's channels to the others. */
const CHANNELS_PER_CALLER_MAX = 1024;

type Accept = IncomingChannel["accept"];
type Handler<Name extends OperationName> = (
  space: SpaceConnection,
  argument: ArgumentOf<Name>,
  accept: Accept,
) => Promise<unknown>;

/** Each handler accepts the channel only once the operation has started, so that a failure rejects the open. */
const HANDLERS: { readonly [Name in OperationName]: Handler<Name> } = {
  usage: (space, _, accept) => space.usage().then(accept).then(closeStream),
  denials: (space, _, accept) => space.denials().then(accept).then(closeStream),
  pullProgress: (space, _, accept) => space.pullProgress().then(accept).then(closeStream),
  isDirectory: (space, path, accept) => space.isDirectory(path).then(accept).then(closeStream),
  editor: (space, _, accept) => space.editor().then(accept).then(closeStream),
  ports: (space, _, accept) => space.ports().then(accept).then(closeStream),
  dial: async (space, address, accept) => pipe(await space.dial(address), accept()),
  sftp: async (space, _, accept) => pipe(await space.sftp(), accept()),
  exec: (space, request, accept) => space.exec(request).then((process) => serveProcess(accept(), process)),
  terminal: (space, request, accept) => space.terminal(request).then((terminal) => serveTerminal(accept(), terminal)),
  terminals: (space, _, accept) => space.terminals().then(accept).then(closeStream),
  session: (space, request, accept) =>
    space.session(request).then(({ stream, warning }) => pipe(stream, accept(warning))),
  logs: (space, options, accept) => space.logs(options).then((lines) => sendValues(accept(), lines)),
  readFiles: (space, path, accept) => space.readFiles(path).then((archive) => writeAll(accept(), archive)),
  exportVolumes: (space, _, accept) => space.exportVolumes().then((archive) => writeAll(accept(), archive)),
  listen: (space, address, accept) =>
    space.listen(address).then((bound) => serveListener(accept(bound.address), bound)),
  async writeFiles(space, target, accept) {
    const stream = accept();
    await space.writeFiles(target, ReadableStream.from(chunksOf(stream)));
    await closeStream(stream);
  },
};

function isOperation(name: string): name is OperationName {
  return Object.hasOwn(HANDLERS, name);
}

function runOperation<Name extends OperationName>(
  name: Name,
  space: SpaceConnection,
  argument: unknown,
  accept: Accept,
): Promise<unknown> {
  return HANDLERS[name](space, parseLinkRequest<ArgumentOf<Name>>(name, ARGUMENT_SCHEMAS[name], argument), accept);
}

/** A connection that this host has opened for an entry server. */
interface ServedConnection {
  readonly connection: SpaceConnection;
  readonly entryServerId: string;
  /** The user, or the space for anonymous visitors. */
  readonly callerId: string;
  readonly streams: Set<ByteStream>;
}

/** The dependencies of {@link serveSpaceConnections}. */
export interface ConnectionHostDeps {
  readonly links: Pick<Links, "serve">;
  readonly connector: Pick<Connector, "accept">;
  readonly clock: Clock;
}

/** Lets other servers connect to this server's spaces. Every request is authorized again here. */
export function serveSpaceConnections(deps: ConnectionHostDeps): void {
  const host = new ConnectionHost(deps);
  deps.links.serve(CONNECT_SERVICE, connectRequest, (incoming, from) => host.serveConnection(incoming, from));
  deps.links.serve(OPERATION_SERVICE, operationRequest, (incoming, from) => host.serveOperation(incoming, from));
}

class ConnectionHost {
  readonly #deps: ConnectionHostDeps;
  readonly #connections = new Map<string, ServedConnection>();
  readonly #channelsByCaller = new Map<string, number>();

  constructor(deps: ConnectionHostDeps) {
    this.#deps = deps;
  }

  async serveConnection(incoming: LinkChannel<ConnectRequest>, entryServerId: string): Promise<void> {
    const { request } = incoming;
    const callerId = request.caller?.userId ?? request.spaceId;
    this.#countChannel(callerId, incoming);
    using connection = await this.#authorize(request);
    const { closed } = connection;
    closed.throwIfAborted();
    const connectionId = crypto.randomUUID();
    const streams = new Set([incoming.accept(connectionId)]);
    closed.addEventListener("abort", () => streams.forEach((stream) => stream.reset(closed.reason)));
    this.#connections.set(connectionId, { connection, entryServerId, callerId, streams });
    await incoming.closed;
    this.#connections.delete(connectionId);
    // The entry server resets the operations too, but their last data may still be on another lane of the link.
    await Promise.all([...streams].map((stream) => stream.closed));
  }

  async serveOperation(incoming: LinkChannel<OperationRequest>, entryServerId: string): Promise<void> {
    const { sessionId: connectionId, name, argument } = incoming.request;
    const served = this.#connections.get(connectionId);
    if (served?.entryServerId !== entryServerId) {
      throw new ConnectError("closed", "The connection to the space is closed");
    }
    if (!isOperation(name)) {
      throw new ConnectError("rejected", `The space's host does not support "${name}". Upgrade that server`);
    }
    const { connection, callerId, streams } = served;
    this.#countChannel(callerId, incoming);
    await runOperation(name, connection, argument, (response) => {
      const stream = incoming.accept(response);
      if (connection.closed.aborted) stream.reset(connection.closed.reason);
      streams.add(stream);
      void stream.closed.then(() => streams.delete(stream));
      return stream;
    });
  }

  async #authorize(request: ConnectRequest): Promise<SpaceConnection> {
    const { connector, clock } = this.#deps;
    for (const delayMs of REPLICATION_RETRY_DELAYS_MS) {
      try {
        return await connector.accept(request);
      } catch (error) {
        if (!(error instanceof ConnectError && RETRIED_CODES.includes(error.code))) throw error;
        await pause(clock, delayMs);
      }
    }
    return await connector.accept(request);
  }

  #countChannel(callerId: string, { closed }: IncomingChannel): void {
    const counts = this.#channelsByCaller;
    const count = counts.get(callerId) ?? 0;
    if (count >= CHANNELS_PER_CALLER_MAX) {
      throw new ConnectError(
        "unavailable",
        `The limit of ${count} open connections to the space's host is reached. Close some and retry`,
      );
    }
    counts.set(callerId, count + 1);
    void closed.then(() => {
      const remaining = counts.get(callerId)! - 1;
      if (remaining === 0) counts.delete(callerId);
      else counts.set(callerId, remaining);
    });
  }
}
