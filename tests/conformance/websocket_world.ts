import { Hono } from "hono";
import { type Admission, type WebsocketOptions, websocketTransport } from "../../src/cluster/transport/mod.ts";
import { makeCertificates } from "../../tools/local_cluster/certificates.ts";
import type { TransportWorld } from "./transport_suite.ts";

/** A certificate for `localhost` and 127.0.0.1, and its CA, in PEM. */
export interface Certificate {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Creates a fake admission whose response contains the key and challenge in plaintext. */
export function clearAdmission(key: string): Admission {
  let issued = 0;
  return {
    challenge: () => `challenge-${++issued}`,
    respond: (challenge) => `${key}.${challenge}`,
    check(response) {
      const match = /^([a-z-]+)\.challenge-(\d+)$/.exec(response);
      if (!match) return "garbage";
      if (match[1] !== key) return "other_key";
      return Number(match[2]) > issued ? "expired" : "accepted";
    },
  };
}

/** Creates transports on loopback HTTP servers, with TLS if a certificate is given. */
export function websocketWorld(
  certificate: Certificate | undefined,
  overrides: Partial<WebsocketOptions> = {},
): TransportWorld {
  const scheme = certificate ? "wss" : "ws";
  const host = certificate ? "localhost" : "127.0.0.1";
  return {
    async open(handlers, options) {
      const app = new Hono();
      const tls = certificate ? { cert: certificate.cert, key: certificate.key } : {};
      const server = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen() {}, ...tls },
        (request, info) => app.fetch(request, info),
      );
      const transport = websocketTransport({
        advertiseAddr: `${scheme}://${host}:${server.addr.port}/`,
        admission: clearAdmission("key"),
        caCerts: certificate ? [certificate.ca] : [],
        ...options,
        ...overrides,
      });
      app.get("/cluster", transport.clusterRoute);
      await transport.start(handlers);
      return {
        transport,
        address: transport.address,
        async [Symbol.asyncDispose]() {
          await transport[Symbol.asyncDispose]();
          await server.shutdown();
        },
      };
    },
    deadAddress() {
      using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
      return `${scheme}://${host}:${(listener.addr as Deno.NetAddr).port}`;
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

/** Creates a loopback certificate signed by a private CA. */
export async function makeCertificate(): Promise<Certificate> {
  const directory = await Deno.makeTempDir({ prefix: "knot-certificate-" });
  try {
    const { caFile, certFile, keyFile } = await makeCertificates(directory);
    const [ca, cert, key] = await Promise.all([caFile, certFile, keyFile].map((file) => Deno.readTextFile(file)));
    return { ca, cert, key };
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}
