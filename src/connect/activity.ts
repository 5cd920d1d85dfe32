import type { ByteStream } from "../channels/mod.ts";
import type { SpaceOperations } from "./connection.ts";

/** The receiver of traffic reports, which postpone a space's idle stop. */
export interface ActivitySink {
  touch(spaceId: string): void;
}

/**
 * Wraps operations so that `touch` is called whenever they carry data. Keepalives end at the entry server and never
 * get here. Logs, usage and port discovery do not count, because an open page polls them. Terminal sessions
 * report their own activity, since their output includes the idle warning.
 */
export function withActivity(inner: SpaceOperations, touch: () => void): SpaceOperations {
  const seen = <T>(value: T): T => {
    touch();
    return value;
  };
  const archive = (source: ReadableStream<Uint8Array>) =>
    source.pipeThrough(
      new TransformStream<Uint8Array, Uint8Array>({ transform: (chunk, output) => output.enqueue(seen(chunk)) }),
    );
  const stream = (source: ByteStream): ByteStream => ({
    read: () => source.read().then((chunk) => chunk && seen(chunk)),
    write: (chunk) => source.write(seen(chunk)),
    closeWrite: () => source.closeWrite(),
    reset: (reason) => source.reset(reason),
    closed: source.closed,
  });
  return {
    ...inner,
    async exec(request) {
      const process = seen(await inner.exec(request));
      return {
        output: mapItems(process.output, seen),
        write: (bytes) => process.write(seen(bytes)),
        closeInput: () => process.closeInput(),
        resize: (size) => process.resize(size),
        exitCode: () => process.exitCode(),
        close: () => process.close(),
      };
    },
    async listen(address) {
      const listener = await inner.listen(address);
      return { ...listener, connections: mapItems(listener.connections, stream) };
    },
    dial: async (address) => stream(await inner.dial(address)),
    sftp: async () => stream(await inner.sftp()),
    readFiles: async (path) => archive(await inner.readFiles(path)),
    writeFiles: (target, source) => inner.writeFiles(target, archive(source)),
    exportVolumes: async () => archive(await inner.exportVolumes()),
  };
}

async function* mapItems<T>(items: AsyncIterable<T>, map: (item: T) => T): AsyncGenerator<T> {
  for await (const item of items) yield map(item);
}
