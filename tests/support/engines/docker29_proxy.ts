/**
 * A proxy that makes an older Docker behave like Docker 29.7 in the calls that knot makes:
 *
 * - It rejects API versions before 1.44, as 29.0 does.
 * - An extraction skips the archive's entry for the destination itself, such as "/" or "./" (go-archive 0.3).
 * - An image ID no longer creates a container, as with the containerd image store once the image was rebuilt.
 * - `/info` reports the containerd image store, and from API 1.46 the address of containerd.
 */
import { Buffer } from "node:buffer";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import { posix } from "node:path";
import { pipeline } from "node:stream/promises";

const VERSION = "29.7.0", API_MINOR_MIN = 44, API_MINOR = 55;
const BLOCK_BYTES = 512;

/** Listens beside the socket of a real Docker. */
export function imitateDocker29(socketPath: string): Disposable & { readonly host: string } {
  const server = createServer((incoming, response) => {
    forward(socketPath, incoming, response).catch(() => response.destroy());
  });
  server.listen(`${socketPath}.http`);
  const listener = Deno.listen({ transport: "unix", path: `${socketPath}.29` });
  void (async () => {
    for await (const client of listener) relay(client, socketPath).catch(() => {});
  })();
  return {
    host: `unix://${socketPath}.29`,
    [Symbol.dispose]() {
      listener.close();
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Joins an exec's connection directly to the engine, because it is not HTTP for long, and any other to the proxy. */
async function relay(connection: Deno.Conn, socketPath: string): Promise<void> {
  using client = connection;
  const start = Buffer.alloc(4096), text = start.toString("latin1", 0, await client.read(start) ?? 0);
  const isUpgrade = /^upgrade:/im.test(text);
  using server = await Deno.connect({ transport: "unix", path: isUpgrade ? socketPath : `${socketPath}.http` });
  await server.write(Buffer.from(isUpgrade ? text.replace(/\/v1\.\d+/, "") : text, "latin1"));
  copy(client, server).then(() => server.closeWrite()).catch(() => {});
  await copy(server, client);
}

/** Unlike a pipe, this leaves the other direction open at the end. */
async function copy(from: Deno.Conn, to: Deno.Conn): Promise<void> {
  const buffer = new Uint8Array(64 * 1024);
  for (let length; (length = await from.read(buffer)) !== null;) {
    for (let written = 0; written < length;) written += await to.write(buffer.subarray(written, length));
  }
}

async function forward(socketPath: string, incoming: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, headers } = incoming, { pathname, search } = new URL(incoming.url!, "http://localhost");
  const url = pathname + search, path = url.replace(/^\/v1\.\d+/, "");
  const minor = Number(/^\/v1\.(\d+)/.exec(url)?.[1] ?? API_MINOR);
  if (minor < API_MINOR_MIN) {
    response.writeHead(400).end(JSON.stringify({ message: `client version 1.${minor} is too old` }));
    return;
  }
  const creation = path.startsWith("/containers/create") ? await Array.fromAsync(incoming) : undefined;
  if (creation && JSON.parse(Buffer.concat(creation).toString()).Image.startsWith("sha256:")) {
    response.writeHead(404).end(JSON.stringify({ message: "No such image: sha256:…" }));
    return;
  }
  const isExtraction = method === "PUT" && path.includes("/archive?");
  if (isExtraction) delete headers["content-length"];
  const outgoing = request({ socketPath, method, path, headers, agent: false });
  response.on("close", () => outgoing.destroy());
  const answered = new Promise<IncomingMessage>((resolve, reject) =>
    outgoing.on("response", resolve).on("error", reject)
  );
  pipeline(isExtraction ? withoutRootEntry(incoming) : creation ?? incoming, outgoing).catch(() => {});
  const answer = await answered;
  const changes = {
    "/version": { Version: VERSION, ApiVersion: `1.${API_MINOR}`, MinAPIVersion: `1.${API_MINOR_MIN}` },
    "/info": {
      ServerVersion: VERSION,
      Driver: "overlayfs",
      DriverStatus: [["driver-type", "io.containerd.snapshotter.v1"]],
      Containerd: minor >= 46 ? { Address: "/run/containerd/containerd.sock" } : undefined,
    },
  }[path];
  if (changes === undefined) {
    response.writeHead(answer.statusCode!, answer.headers).flushHeaders();
    return await pipeline(answer, response);
  }
  const body = JSON.parse(Buffer.concat(await Array.fromAsync(answer)).toString());
  response.end(JSON.stringify({ ...body, ...changes }));
}

/** Drops the first entry of a tar archive if it names the destination. Archivers write that entry first. */
async function* withoutRootEntry(archive: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let start: Buffer | undefined = Buffer.alloc(0);
  for await (const chunk of archive) {
    if (start === undefined) yield chunk;
    else if ((start = Buffer.concat([start, chunk])).length >= BLOCK_BYTES) {
      const [name] = start.toString("latin1", 0, 100).split("\0");
      yield name !== "" && posix.resolve("/", name) === "/" ? start.subarray(BLOCK_BYTES) : start;
      start = undefined;
    }
  }
  if (start !== undefined) yield start;
}
