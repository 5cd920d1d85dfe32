/** The entry server's end of a space connection. */

import { remoteListener, RemoteTerminal } from "../../agent/mod.ts";
import {
  type ByteStream,
  type OpenedChannel,
  receiveValues,
  remoteProcess,
  toReadableStream,
  writeAll,
} from "../../../channels/mod.ts";
import type { Links } from "../../../cluster/links/mod.ts";
import {
  ConnectError,
  type RemoteConnect,
  type SocketAddress,
  type SpaceConnection,
  type SpaceOperations,
} from "../connection.ts";
import {
  type ArgumentOf,
  CONNECT_SERVICE,
  fromLinkError,
  OPERATION_SERVICE,
  type OperationName,
  throwLinkError,
} from "./protocol.ts";

type OpenOperation = <Name extends OperationName>(name: Name, argument?: ArgumentOf<Name>) => Promise<OpenedChannel>;

/** Creates the function that connects to spaces on other servers. */
export function connectOverLinks(links: Pick<Links, "open">): RemoteConnect {
  return async (nodeId, request): Promise<SpaceConnection> => {
    const { stream: control, response: connectionId } = await links.open(nodeId, CONNECT_SERVICE, request).catch(
      throwLinkError,
    );
    const closing = new AbortController();
    const { signal } = closing;
    const streams = new Set([control]);
    signal.addEventListener("abort", () => streams.forEach((stream) => stream.reset(signal.reason)));
    void control.closed.then((reason) => closing.abort(fromLinkError(reason)));

    const open: OpenOperation = async (name, argument) => {
      const opened = await links.open(nodeId, OPERATION_SERVICE, { sessionId: connectionId, name, argument }, {
        signal,
      }).catch(
        throwLinkError,
      );
      if (signal.aborted) opened.stream.reset(signal.reason);
      streams.add(opened.stream);
      void opened.stream.closed.then(() => streams.delete(opened.stream));
      return opened;
    };
    const close = (): void => closing.abort(new ConnectError("closed", "The connection to the space is closed"));
    return { ...remoteOperations(open, signal), closed: signal, close, [Symbol.dispose]: close };
  };
}

function remoteOperations(open: OpenOperation, closed: AbortSignal): SpaceOperations {
  const stream = async (opening: Promise<OpenedChannel>): Promise<ByteStream> => (await opening).stream;
  // The host releases the channel after responding.
  const result = async <T>(opening: Promise<OpenedChannel>): Promise<T> => (await opening).response as T;
  return {
    usage: () => result(open("usage")),
    denials: () => result(open("denials")),
    pullProgress: () => result(open("pullProgress")),
    isDirectory: (path) => result(open("isDirectory", path)),
    editor: () => result(open("editor")),
    ports: () => result(open("ports")),
    dial: (address) => stream(open("dial", address)),
    sftp: () => stream(open("sftp")),
    exec: async (request) => remoteProcess(await stream(open("exec", request))),
    terminal: async (request) => new RemoteTerminal(await stream(open("terminal", request))),
    logs: async (options) => valuesUntil(closed, await stream(open("logs", options))),
    readFiles: async (path) => toReadableStream(await stream(open("readFiles", path))),
    exportVolumes: async () => toReadableStream(await stream(open("exportVolumes"))),
    writeFiles: async (target, archive) => upload(await stream(open("writeFiles", target)), archive),
    async listen(address) {
      const { stream, response } = await open("listen", address);
      return await remoteListener(stream, response as SocketAddress).catch(throwLinkError);
    },
    terminals: () => result(open("terminals")),
    async session(request) {
      const { stream, response } = await open("session", request);
      return { stream, warning: response as string | undefined };
    },
  };
}

async function* valuesUntil<T>(closed: AbortSignal, stream: ByteStream): AsyncGenerator<T> {
  try {
    yield* receiveValues<T>(stream);
  } catch (error) {
    const failure = fromLinkError(error);
    if (!closed.aborted || failure.code === "unavailable") throw failure;
  }
}

/** Sends an archive. The host confirms the extraction by ending its direction, possibly before the archive's padding. */
async function upload(stream: ByteStream, archive: ReadableStream<Uint8Array>): Promise<void> {
  // A failed write resets the stream, which the read reports.
  writeAll(stream, archive).catch(() => {});
  await stream.read().catch(throwLinkError);
}
