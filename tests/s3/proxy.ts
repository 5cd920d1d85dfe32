/** An HTTPS proxy before a real S3 server, which injects faults and imitates the documented behavior of providers. */

import { createHash } from "node:crypto";
import { makeCertificates } from "../../tools/local_cluster/certificates.ts";
import type { S3Server } from "../support/engines/snapshots.ts";
import { tempDirectory } from "../fakes/temp_directory.ts";

/** A request that the proxy has received. A behavior may change its headers before it forwards it. */
export interface Exchange {
  readonly method: string;
  readonly url: URL;
  readonly headers: Headers;
  readonly body: Uint8Array<ArrayBuffer>;
  forward(): Promise<Response>;
  /** Sends a GET request with other query parameters, under a new signature. */
  forwardWith(query: Record<string, string>): Promise<Response>;
}

/** How the proxy responds. */
export type Behavior = (exchange: Exchange) => Response | Promise<Response>;

/** Forwards the request unchanged. */
export const TRANSPARENT: Behavior = ({ forward }) => forward();

/** Starts a proxy with a certificate of a private CA. The S3 server still checks every signature. */
export async function startProxy({ bucketUrl: target, client: signer }: S3Server) {
  await using stack = new AsyncDisposableStack();
  const { caFile, certFile, keyFile } = await makeCertificates(stack.use(tempDirectory()).path);
  const client = stack.use(Deno.createHttpClient({ allowHost: true }));
  const tls = { cert: Deno.readTextFileSync(certFile), key: Deno.readTextFileSync(keyFile) };
  const server = stack.use(
    Deno.serve({ hostname: "127.0.0.1", port: 0, ...tls, onListen() {} }, async (request): Promise<Response> => {
      const { method } = request, url = new URL(request.url), headers = new Headers(request.headers);
      const body = await request.bytes();
      headers.set("Host", url.host);
      const forward = async () => {
        const init = { method, headers, body: method === "PUT" ? body : undefined, client };
        const response = await fetch(new URL(url.pathname + url.search, target), init);
        return new Response(response.status === 204 ? null : await response.bytes(), response);
      };
      const forwardWith = (query: Record<string, string>) => {
        const pairs = Object.entries({ ...Object.fromEntries(url.searchParams), ...query }).filter(([, value]) =>
          value
        );
        return signer.fetch(`${target}?${pairs.map((pair) => pair.map(encodeURIComponent).join("=")).join("&")}`);
      };
      return await proxy.behavior({ method, url, headers, body, forward, forwardWith });
    }),
  );
  const resources = stack.move();
  const proxy = {
    url: `https://127.0.0.1:${server.addr.port}`,
    caFile,
    behavior: TRANSPARENT,
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
  return proxy;
}

/** Creates an error response of S3. */
export function s3Error(status: number, code: string, message: string, { more = "", headers = {} } = {}): Response {
  const xml = `<?xml version="1.0"?>\n<Error><Code>${code}</Code><Message>${message}</Message>${more}</Error>`;
  return new Response(xml, { status, headers: { "Content-Type": "application/xml", ...headers } });
}

/** Creates the response of a web server that knows nothing about S3. */
export function webPage(status: number, text: string): Response {
  return new Response(`<html><body><h1>${text}</h1></body></html>`, {
    status,
    headers: { "Content-Type": "text/html" },
  });
}

/** Applies a fault to the first `count` requests whose URL matches. `left` counts down. */
export function failing(count: number, fault: Behavior, pattern = /./): Behavior & { left: number } {
  const behavior = Object.assign((exchange: Exchange) => {
    if (behavior.left === 0 || !pattern.test(exchange.url.href)) return exchange.forward();
    behavior.left--;
    return fault(exchange);
  }, { left: count });
  return behavior;
}

/** Sends half of a response's body, and then breaks the connection. */
export const CUT_OFF: Behavior = async ({ forward }) => {
  const response = await forward(), bytes = await response.bytes();
  return new Response(ReadableStream.from([bytes.subarray(0, bytes.length / 2)]), response);
};

/** Returns a behavior for each provider. Each applies its quirks far more often than the provider does. */
export function providers(): Record<string, Behavior> {
  const counted = (every: number) => {
    let count = 0;
    return () => ++count % every === 0;
  };
  const isThrottled = counted(7), written = new Set<string>();
  const rejectChecksum = ({ method, headers, body }: Exchange) =>
    method === "PUT" && headers.get("Content-MD5") !== createHash("md5").update(body).digest("base64")
      ? s3Error(400, "InvalidRequest", "Content-MD5 HTTP header is required for Put Object requests with Object Lock")
      : undefined;
  return {
    "AWS S3 with Object Lock, which redirects to a new bucket's own endpoint": (exchange) => {
      const { url, forward } = exchange, Location = url.href.replace("127.0.0.1", "localhost");
      if (url.href !== Location) return s3Error(307, "TemporaryRedirect", "Please re-send", { headers: { Location } });
      return rejectChecksum(exchange) ?? (isThrottled() ? s3Error(503, "SlowDown", "Reduce your rate") : forward());
    },
    "Google Cloud Storage, which rewrites Accept-Encoding": ({ headers, forward }) => {
      headers.set("Accept-Encoding", `${headers.get("Accept-Encoding")},gzip(gfe)`);
      return isThrottled() ? s3Error(429, "SlowDown", "The object exceeded the rate limit") : forward();
    },
    "Cloudflare R2, which limits the writes to one key and may omit Content-Length": async (exchange) => {
      const { method, url: { pathname } } = exchange;
      if (method === "PUT" && written.delete(pathname)) return s3Error(429, "TooManyRequests", "Reduce your rate");
      if (method === "PUT") written.add(pathname);
      const response = await exchange.forward();
      if (method !== "GET") return response;
      response.headers.delete("Content-Length");
      return new Response(ReadableStream.from([await response.bytes()]), response);
    },
    "Backblaze B2, which expects clients to retry a 500": (exchange) =>
      rejectChecksum(exchange) ?? (isThrottled() ? s3Error(500, "InternalError", "Retry") : exchange.forward()),
    "MinIO, with short pages and opaque tokens that need escaping": async ({ url, forward, forwardWith }) => {
      if (!url.searchParams.has("list-type")) return await forward();
      const token = url.searchParams.get("continuation-token")?.replace("+&=", "") ?? "";
      const response = await forwardWith({ "max-keys": "1", "continuation-token": token });
      return new Response((await response.text()).replace("<NextContinuationToken>", "$&+&amp;="));
    },
  };
}
