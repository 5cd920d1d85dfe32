import { directClient } from "../../base/mod.ts";

/** Docker's own port without TLS. */
const TCP_PORT = 2375;

/** The two ways to an engine: requests, and raw connections for what runs in a terminal. */
export interface EngineAddress extends Disposable {
  /** What paths are appended to. */
  readonly url: string;
  readonly client: Deno.HttpClient;
  connect(signal: AbortSignal): Promise<Deno.Conn>;
}

/**
 * Reads `unix:///path`, `tcp://host:port`, `http://…` and `https://…`. Opens nothing yet.
 *
 * @throws {TypeError} for anything else
 */
export function engineAddress(host: string): EngineAddress {
  // A kept connection may have died with the engine's last restart. New ones cost next to nothing on one machine.
  const options = { poolMaxIdlePerHost: 0 };
  const path = /^unix:\/\/(\/.+)$/.exec(host)?.[1];
  if (path !== undefined) {
    const client = directClient({ ...options, proxy: { transport: "unix", path } });
    return {
      url: "http://localhost",
      client,
      connect: () => Deno.connect({ transport: "unix", path }),
      [Symbol.dispose]: () => client.close(),
    };
  }
  const url = new URL(host.replace(/^tcp:/, "http:"));
  if (host.startsWith("tcp:") && url.port === "") url.port = String(TCP_PORT);
  const client = directClient(options);
  const hostname = url.hostname.replace(/^\[|\]$/g, "");
  const isSecure = url.protocol === "https:";
  const port = Number(url.port) || (isSecure ? 443 : 80);
  return {
    url: url.href.replace(/\/+$/, ""),
    client,
    async connect(signal) {
      const connection = await Deno.connect({ hostname, port, signal });
      return isSecure ? await Deno.startTls(connection, { hostname }) : connection;
    },
    [Symbol.dispose]: () => client.close(),
  };
}
