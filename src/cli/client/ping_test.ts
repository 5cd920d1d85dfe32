import assert from "node:assert/strict";
import { makeCertificate } from "../../../tests/conformance/websocket_world.ts";
import type { Io } from "../io/io.ts";
import { runIn } from "../run_fixture.ts";

/** Fakes a server that responds by path, and records its requests. */
function network(responses: Record<string, () => Response>) {
  const requests: Array<{ url: string; authorization?: string; caCerts?: readonly string[] }> = [];
  const fetch: Io["fetch"] = (url, { headers, caCerts }) => {
    requests.push({ url, authorization: headers?.Authorization, caCerts });
    return Promise.resolve(responses[new URL(url).pathname]?.() ?? new Response(null, { status: 404 }));
  };
  return { requests, fetch };
}

const healthy = { "/healthz": () => new Response("OK") };

Deno.test("knot ping contacts the configured server", async () => {
  const { requests, fetch } = network(healthy);
  const ran = await runIn({ io: { fetch, env: { KNOT_URL: "https://knot.internal" } } }, "ping");
  assert.deepEqual(ran, { code: 0, stdout: "https://knot.internal is healthy\n", stderr: "" });
  assert.deepEqual(requests, [{ url: "https://knot.internal/healthz", authorization: undefined, caCerts: [] }]);
});

Deno.test("knot ping with a token shows version and zone", async () => {
  const details = () => Response.json({ status: true, version: "0.1.0", zone: "au\u001b[2J" });
  const { requests, fetch } = network({ ...healthy, "/api/ping": details });
  const ran = await runIn({ io: { fetch } }, "ping", "--server", "http://127.0.0.1:4000/", "--token", "t0ken");
  assert.equal(ran.stdout, "http://127.0.0.1:4000 is healthy\nVersion: 0.1.0\nZone: au?[2J\n");
  assert.equal(requests[1].authorization, "Bearer t0ken");
});

Deno.test("knot ping contacts an explicit server even if the configuration is unreadable", async () => {
  const { fetch } = network(healthy);
  const readFile = () => {
    throw new Deno.errors.PermissionDenied("Permission denied (os error 13): open '/etc/knot/knot.toml'");
  };
  const ping = (...args: string[]) => runIn({ io: { fetch, readFile } }, "ping", ...args);
  assert.equal((await ping("--server", "http://h")).stdout, "http://h is healthy\n");
  for (const args of [[], ["--server", "http://h", "--ca-file", "ca.pem"], ["--server", "http://h", "-c", "a.toml"]]) {
    const { code, stderr } = await ping(...args);
    assert.equal(code, 2, args.join(" "));
    assert.match(stderr, /Permission denied/);
  }
});

Deno.test("knot ping trusts the configured private CA", async () => {
  const pem = (await makeCertificate())!.ca;
  const { requests, fetch } = network(healthy);
  await runIn({ io: { fetch }, files: { "/work/ca.pem": pem } }, "ping", "--ca-file", "ca.pem");
  assert.deepEqual(requests[0].caCerts, [pem]);
});

Deno.test("knot ping reports the cause of a failure in one line", async () => {
  const ping = async (fetch: Io["fetch"], ...args: string[]) => {
    const { code, stdout, stderr } = await runIn({ io: { fetch } }, "ping", "--server", "http://h", ...args);
    assert.equal(code, 1);
    assert.equal(stdout, "");
    return stderr;
  };
  const refused = new TypeError("error sending request for url (http://h/): client error (Connect): refused");
  assert.equal(await ping(() => Promise.reject(refused)), "knot: Cannot reach http://h: refused\n");
  const wrapped = new TypeError("fetch failed", { cause: new Error(refused.message) });
  assert.equal(await ping(() => Promise.reject(wrapped)), "knot: Cannot reach http://h: refused\n");
  const tls = new TypeError("error sending request for url (http://h/): client error: invalid HTTP version parsed");
  assert.match(await ping(() => Promise.reject(tls)), /invalid HTTP version parsed \(did you mean https:\/\/\?\)\n$/);
  const selfSigned = new TypeError(
    "client error (Connect): invalid peer certificate: Other(OtherError(CaUsedAsEndEntity))",
  );
  assert.match(await ping(() => Promise.reject(selfSigned)), /issue a server certificate signed by that CA\n$/);
  const late = new DOMException("Signal timed out.", "TimeoutError");
  assert.equal(await ping(() => Promise.reject(late)), "knot: Cannot reach http://h: no response within 10 s\n");
  const { fetch: unhealthy } = network({ "/healthz": () => new Response(null, { status: 503 }) });
  assert.equal(await ping(unhealthy), "knot: http://h is unhealthy: /healthz returned 503\n");
  const { fetch: unauthorized } = network({ ...healthy, "/api/ping": () => new Response(null, { status: 401 }) });
  assert.equal(await ping(unauthorized, "--token", "t"), "knot: http://h rejected the token\n");
  const { fetch: other } = network({ ...healthy, "/api/ping": () => new Response("<html>") });
  assert.match(await ping(other, "--token", "t"), /is not JSON/);
});

Deno.test("knot ping treats an invalid server URL as a usage error", async () => {
  const { code, stderr } = await runIn({}, "ping", "--server", "knot1:3000");
  assert.equal(code, 2);
  assert.match(stderr, /^knot: Invalid server "knot1:3000": must be a URL/);
});

Deno.test("knot ping reports the address that a name resolved to", async () => {
  const io = { addressesOf: () => Promise.resolve(["127.0.1.1"]) };
  const { stderr } = await runIn({ io }, "ping", "--server", "http://knot1:3000");
  assert.equal(stderr, "knot: Cannot reach http://knot1:3000: no network (knot1 resolves to 127.0.1.1)\n");
});
