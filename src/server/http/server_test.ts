import { notStrictEqual, strictEqual, throws } from "node:assert/strict";
import { lookup } from "node:dns/promises";
import { Hono } from "hono";
import { silentLog } from "../../../tests/fakes/silent_log.ts";
import { makeCertificates, renewCertificate, serialAt } from "../../../tools/local_cluster/certificates.ts";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { silentLogger, systemClock as clock } from "../../base/mod.ts";
import { serveWeb, type WebOptions } from "./mod.ts";

/** Responds with the client's address. */
const echoAddress = new Hono().get("/", (c) => c.text((c.env as { remoteAddr: Deno.NetAddr }).remoteAddr.hostname));

function serve({ host = "", port = 0, tls }: { host?: string; port?: number; tls?: WebOptions["tls"] } = {}) {
  const web = serveWeb(echoAddress, {
    listen: `${host}:${port}`,
    host,
    port,
    tls,
    trustedProxies: [],
    clock,
    log: silentLogger,
  });
  return { ...web, [Symbol.asyncDispose]: () => web.shutdown() };
}

const textAt = async (url: string) => await (await fetch(url)).text();

/** The suite also passes where each family needs a socket of its own, and where there is no IPv6. */
const hasIpv6 = (() => {
  try {
    Deno.listen({ hostname: "::1", port: 0 }).close();
    return true;
  } catch {
    return false;
  }
})();

Deno.test("serveWeb() on all interfaces accepts IPv4 and IPv6, and reports unmapped addresses", async () => {
  await using web = serve();
  notStrictEqual(web.port, 0);
  strictEqual(await textAt(`http://127.0.0.1:${web.port}/`), "127.0.0.1");
  if (hasIpv6) strictEqual(await textAt(`http://[::1]:${web.port}/`), "::1");
});

Deno.test("serveWeb() reports a port in use on IPv4, IPv6 or both", async () => {
  for (const hostname of hasIpv6 ? ["0.0.0.0", "127.0.0.1", "::1"] : ["0.0.0.0", "127.0.0.1"]) {
    using other = Deno.listen({ hostname, port: 0 });
    throws(() => serve({ port: other.addr.port }), { message: inUse(other.addr.port) }, hostname);
  }
  await using first = serve();
  throws(() => serve({ port: first.port }), { message: inUse(first.port) });
});

Deno.test("serveWeb() reports an address that is not local", () => {
  throws(() => serve({ host: "198.51.100.1" }), {
    message: 'Cannot listen on "198.51.100.1:0" (server.listen): the address is not assigned to this machine; use a ' +
      'local address, or ":0" for all interfaces',
  });
});

const inUse = (port: number) =>
  `Cannot listen on ":${port}" (server.listen): the port is already in use; stop the other process or choose ` +
  "another port";

Deno.test("serveWeb() reloads a certificate during a request, and ignores an invalid one", async () => {
  const directory = await Deno.makeTempDir();
  try {
    const tls = await makeCertificates(directory);
    await using web = serve({ tls });
    using client = Deno.createHttpClient({ caCerts: [Deno.readTextFileSync(tls.caFile)] });
    const slow = Promise.withResolvers<Response>();
    const arrived = Promise.withResolvers<void>();
    web.serve(new Hono().get("/", () => (arrived.resolve(), slow.promise)));
    const underWay = fetch(`https://127.0.0.1:${web.port}/`, { client });
    await arrived.promise;

    const before = await serialAt(web.port);
    strictEqual(web.renewCertificate(), false);
    await renewCertificate(directory);
    strictEqual(web.renewCertificate(), true);
    const after = await until("The new certificate is served", 5_000, async () => {
      const serial = await serialAt(web.port);
      return serial !== before && serial;
    });
    slow.resolve(new Response("whole"));
    strictEqual(await (await underWay).text(), "whole");

    await renewCertificate(directory, { notBefore: new Date("2020-01-01"), notAfter: new Date("2020-02-01") });
    throws(() => web.renewCertificate(), /expired on Feb/);
    await Deno.copyFile(`${directory}/ca.key`, tls.keyFile);
    throws(() => web.renewCertificate(), /KeyMismatch/);
    await Deno.writeTextFile(tls.certFile, "");
    throws(() => web.renewCertificate(), /No certificates found/);
    strictEqual(await serialAt(web.port), after);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("a host name that resolves only to loopback is reported", async () => {
  const { lines, ...log } = silentLog();
  const options = { port: 0, trustedProxies: [], clock, log };
  const name = Deno.hostname();
  const isAlone = await lookup(name, { all: true }).then(
    (found) => found.every(({ address }) => /^127\./.test(address)),
    () => false,
  );
  if (!isAlone) return; // Applies only where the host name resolves to loopback, as on Debian.
  await serveWeb(echoAddress, { ...options, listen: `${name}:0`, host: name }).shutdown();
  strictEqual(lines.length, 1);
  await serveWeb(echoAddress, { ...options, listen: "127.0.0.1:0", host: "127.0.0.1" }).shutdown();
  strictEqual(lines.length, 1);
});
