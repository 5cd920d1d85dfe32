import { createHash } from "node:crypto";

/** A download server on loopback, and a temporary directory to download into. */
export interface Mirror extends AsyncDisposable {
  /** Ends with a slash. */
  readonly url: string;
  readonly directory: string;
  /** Lists the names in `directory`. */
  savedFiles(): string[];
}

/** Serves responses by path, and status 404 for other paths. */
export async function startMirror(routes: Record<string, () => Response>): Promise<Mirror> {
  const directory = await Deno.makeTempDir();
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ url }) => routes[new URL(url).pathname]?.() ?? new Response(null, { status: 404 }),
  );
  return {
    url: `http://127.0.0.1:${server.addr.port}/`,
    directory,
    savedFiles: () => Array.from(Deno.readDirSync(directory), ({ name }) => name),
    async [Symbol.asyncDispose]() {
      await server.shutdown();
      await Deno.remove(directory, { recursive: true });
    },
  };
}

/** Returns the SHA-256 of `bytes` in hex. */
export function sha256Of(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
