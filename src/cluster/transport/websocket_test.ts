import assert from "node:assert/strict";
import { Hono } from "hono";
import { silentLogger, systemClock, withTimeout } from "../../base/mod.ts";
import { Acceptor, eventually, StreamRecorder } from "../../../tests/conformance/transport_suite.ts";
import { clearAdmission, makeCertificate, websocketWorld } from "../../../tests/conformance/websocket_world.ts";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { noWebsocketClusterBody } from "./admission.ts";
import { hostPortTransport } from "./host_port.ts";
import { UNAUTHENTICATED_PER_ADDRESS_MAX } from "./unauthenticated.ts";
import { websocketTransport } from "./websocket.ts";
import { WebsocketStream } from "./websocket_stream.ts";
import { recordTiming } from "../../../tests/support/timings.ts";
import { testWithEnv } from "../../../tests/support/with_env.ts";

const options = { clock: systemClock, log: silentLogger };
const world = websocketWorld(undefined);
const certificate = await makeCertificate();

/** Starts an HTTP server on loopback. */
function serveHttp(handler: (request: Request) => Response | Promise<Response>) {
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, handler);
  return { address: `ws://127.0.0.1:${server.addr.port}`, [Symbol.asyncDispose]: () => server.shutdown() };
}

Deno.test("clusterRoute serves a challenge, and returns 403 with a reason for an invalid proof", async () => {
  const transport = websocketTransport({ advertiseAddr: "wss://a/", admission: clearAdmission("key"), ...options });
  const app = new Hono().get("/cluster", transport.clusterRoute);
  assert.equal((await app.request("/cluster")).status, 503, "not started yet");
  await transport.start(new Acceptor());
  const challenged = await app.request("/cluster");
  assert.equal(challenged.status, 200);
  assert.equal(challenged.headers.get("cache-control"), "no-store");
  assert.deepEqual(await challenged.json(), { challenge: "challenge-1", protocol: "knot-cluster" });
  const upgrade = (protocols: string) =>
    app.request("/cluster", { headers: { upgrade: "websocket", "sec-websocket-protocol": protocols } });
  for (
    const [protocols, verdict] of [
      ["", "garbage"],
      ["knot1", "garbage"],
      ["knot1, nonsense", "garbage"],
      ["knot2, key.challenge-1", "garbage"],
      ["knot1, other.challenge-1", "other_key"],
      ["knot1, key.challenge-9", "expired"],
    ]
  ) {
    const rejected = await upgrade(protocols);
    assert.equal(rejected.status, 403, protocols);
    const body = await rejected.json();
    assert.equal(body.verdict, verdict, protocols);
    assert.equal(typeof body.error, "string");
  }
  assert.equal((await upgrade("knot1, key.challenge-1")).status, 400, "a good proof, but no websocket behind it");
  await transport[Symbol.asyncDispose]();
  assert.equal((await app.request("/cluster")).status, 503, "disposed of");
});

Deno.test("websocketTransport() describes an endpoint that is not a cluster peer", async () => {
  await using near = await world.open(new Acceptor(), options);
  const cases: Array<[string, (request: Request) => Response, RegExp, string]> = [
    ["a web page", () => new Response("<html>"), /is not a knot server in cluster mode/, "not_knot"],
    ["no such page", () => new Response("no", { status: 404 }), /\(HTTP 404\) is not a knot server/, "not_knot"],
    [
      "a proxy before a server that is down",
      () => new Response("<html>", { status: 502 }),
      /a proxy responds, but not the server behind it \(HTTP 502\)/,
      "unreachable",
    ],
    ["a redirect", () => Response.redirect("http://other/"), /redirects to http:\/\/other\//, "not_knot"],
    ["an endless page", () => new Response(endless()), /is not a knot server/, "not_knot"],
    [
      "a server without cluster mode",
      () => Response.json(noWebsocketClusterBody("none"), { status: 404 }),
      /a knot server without cluster mode/,
      "other_transport",
    ],
    [
      "a server of the other transport",
      () => Response.json(noWebsocketClusterBody("host_port"), { status: 404 }),
      /uses TCP and UDP.*websocket_addr/,
      "other_transport",
    ],
    [
      "a hostile challenge",
      () => Response.json({ protocol: "knot-cluster", challenge: "a b\r\nc" }),
      /is not a knot server/,
      "not_knot",
    ],
    [
      "a busy server",
      () => Response.json({ error: "come\nlater" }, { status: 503 }),
      /busy: come later/,
      "unreachable",
    ],
    [
      "a challenge, but no websocket",
      () => Response.json({ protocol: "knot-cluster", challenge: "abc" }),
      /the WebSocket handshake failed: .*; a proxy in front of it must pass on the headers Upgrade and Connection$/,
      "unreachable",
    ],
  ];
  for (const [description, handler, message, reason] of cases) {
    await using server = serveHttp(handler);
    await assert.rejects(
      near.transport.dial(server.address, new StreamRecorder()),
      (error: Error & { reason: string }) => {
        assert.match(error.message, message, description);
        assert.ok(error.message.includes(`"${server.address}"`), description);
        assert.equal(error.reason, reason, description);
        return true;
      },
    );
  }
});

function endless(): ReadableStream<Uint8Array> {
  return new ReadableStream({ pull: (controller) => controller.enqueue(new Uint8Array(1_000).fill(32)) });
}

Deno.test("websocketTransport() reports a cluster key mismatch", async () => {
  const other = websocketWorld(undefined, { admission: clearAdmission("other") });
  const acceptor = new Acceptor();
  await using far = await world.open(acceptor, options);
  await using near = await other.open(new Acceptor(), options);
  await assert.rejects(near.transport.dial(far.address, new StreamRecorder()), {
    message: /different cluster key; server\.cluster\.key must be the same/,
    reason: "other_key",
  });
  assert.equal(acceptor.streams.length, 0);
});

Deno.test("websocketTransport() reports a host:port address and a TCP peer", async () => {
  await using near = await world.open(new Acceptor(), options);
  await assert.rejects(near.transport.dial("knot1:3100", new StreamRecorder()), { reason: "bad_address" });
  const acceptor = new Acceptor();
  acceptor.accepted = (stream) => ({ data: () => stream.close(), closed() {} });
  await using tcp = hostPortTransport({ advertiseAddr: "127.0.0.1:0", bindAddr: "127.0.0.1:0", ...options });
  await tcp.start(acceptor);
  await assert.rejects(
    near.transport.dial(`ws://${tcp.address}/`, new StreamRecorder()),
    /does its cluster use TCP and UDP\?/,
  );
});

Deno.test("websocketTransport() rejects text messages and unknown subprotocols", async () => {
  const acceptor = new Acceptor();
  await using far = await world.open(acceptor, options);
  const socket = new WebSocket(`${far.address}cluster`, ["knot1", "key.challenge-0"]);
  const closed = new Promise<CloseEvent>((resolve) => socket.onclose = resolve);
  await new Promise((resolve) => socket.onopen = resolve);
  assert.equal(socket.protocol, "knot1");
  socket.send("text");
  assert.equal((await closed).code, 1003);
  await eventually("the end", () => acceptor.recorders[0].closeReasons.length === 1);
  assert.deepEqual(acceptor.recorders[0].closeReasons, ["the peer sent text"]);
});

Deno.test("an outbound stream closes immediately on a text message", async () => {
  const closed = Promise.withResolvers<number>();
  await using peer = serveHttp((request) => {
    const { socket, response } = Deno.upgradeWebSocket(request);
    socket.onopen = () => socket.send("text");
    socket.onclose = ({ code }) => closed.resolve(code);
    return response;
  });
  const clock = new VirtualClock(0); // Never advanced, so no timeout fires.
  const stream = {
    clock,
    log: silentLogger,
    remote: "",
    role: "dialled",
    released() {},
    markAuthenticated() {},
  } as const;
  new WebsocketStream(new WebSocket(peer.address), stream);
  assert.equal(await withTimeout(systemClock, 2_000, closed.promise), 1000);
});

Deno.test("websocketTransport() accepts at most 64 unauthenticated connections per address", async () => {
  const acceptor = new Acceptor({ prove: false });
  await using far = await world.open(acceptor, options);
  await using near = await world.open(new Acceptor(), options);
  const dials = Array.from(
    { length: UNAUTHENTICATED_PER_ADDRESS_MAX },
    () => near.transport.dial(far.address, new StreamRecorder()),
  );
  await Promise.all(dials);
  await assert.rejects(near.transport.dial(far.address, new StreamRecorder()), {
    name: "DialError",
    reason: "unreachable",
  });
  acceptor.streams[0].markAuthenticated();
  await near.transport.dial(far.address, new StreamRecorder());
});

Deno.test("an accepted stream responds to each message with an empty one, which avoids delayed ACKs", async () => {
  await using far = await world.open(new Acceptor(), options);
  const socket = new WebSocket(`${far.address}cluster`, ["knot1", "key.challenge-0"]);
  const sizes: number[] = [];
  socket.onmessage = ({ data }) => sizes.push(data.size);
  const closed = new Promise((resolve) => socket.onclose = resolve);
  await new Promise((resolve) => socket.onopen = resolve);
  for (let sent = 1; sent <= 3; sent++) {
    socket.send(new Uint8Array(100));
    await eventually("the empty message", () => sizes.length >= sent);
  }
  socket.close();
  await closed;
  assert.deepEqual(sizes, [0, 0, 0]);
});

Deno.test("websocketTransport() completes repeated write-write-read exchanges", async () => {
  const acceptor = new Acceptor();
  await using far = await world.open(acceptor, options);
  await using near = await world.open(new Acceptor(), options);
  const received = new StreamRecorder();
  const stream = await near.transport.dial(far.address, received);
  await eventually("the stream", () => acceptor.streams.length === 1);
  const elapsedMs: number[] = [];
  for (let round = 1; round <= 15; round++) {
    const startMs = performance.now();
    stream.write(new Uint8Array(100));
    await eventually("the first message to leave", () => stream.bufferedBytes === 0);
    stream.write(new Uint8Array(100));
    await eventually("both messages", () => acceptor.recorders[0].bytes === round * 200);
    // The OS delays ACKs only on a connection with traffic in both directions.
    acceptor.streams[0].write(new Uint8Array(100));
    await eventually("the response", () => received.bytes === round * 100);
    elapsedMs.push(performance.now() - startMs);
  }
  elapsedMs.sort((a, b) => a - b);
  // Use a low percentile: load may delay any round, whereas delayed ACKs slow nearly all.
  recordTiming("WebSocket write-write-read", elapsedMs[3]);
});

Deno.test({
  name: "websocketTransport() reports why a certificate is untrusted",
  async fn() {
    await using far = await websocketWorld(certificate).open(new Acceptor(), options);
    await using near = await world.open(new Acceptor(), options);
    const untrusted = near.transport.dial(far.address, new StreamRecorder());
    await assert.rejects(untrusted, { message: /not trusted.*server\.tls\.ca_file/, reason: "untrusted" });
    await using knowing = await websocketWorld(certificate).open(new Acceptor(), options);
    const plain = knowing.transport.dial(far.address.replace("wss:", "ws:"), new StreamRecorder());
    await assert.rejects(plain, { message: /does not speak plain HTTP/, reason: "not_knot" });
    await using web = serveHttp(() => new Response("hello"));
    const noTls = knowing.transport.dial(web.address.replace("ws:", "wss:"), new StreamRecorder());
    await assert.rejects(noTls, { message: /does not speak TLS/, reason: "not_knot" });
    const other = websocketWorld(certificate, { admission: clearAdmission("other") });
    await using outsider = await other.open(new Acceptor(), options);
    await assert.rejects(outsider.transport.dial(far.address, new StreamRecorder()), { reason: "other_key" });
  },
});

Deno.test({
  name: "websocketTransport() switches to a new CA without closing open connections",
  async fn() {
    const acceptor = new Acceptor();
    await using far = await websocketWorld(certificate).open(acceptor, options);
    await using near = websocketTransport({ advertiseAddr: "ws://a/", admission: clearAdmission("key"), ...options });
    await near.start(new Acceptor());
    await assert.rejects(near.dial(far.address, new StreamRecorder()), { reason: "untrusted" });
    near.trust([certificate.ca]);
    const stream = await near.dial(far.address, new StreamRecorder());
    near.trust([]);
    stream.write(new Uint8Array(100));
    await eventually("what is written later", () => acceptor.recorders[0]?.bytes === 100);
    await assert.rejects(near.dial(far.address, new StreamRecorder()), { reason: "untrusted" });
  },
});

testWithEnv("websocketTransport() bypasses HTTP_PROXY, and mentions it when a peer is not found", {
  url: import.meta.url,
  env: { HTTP_PROXY: "http://127.0.0.1:9" }, // Nothing listens there.
}, async () => {
  await using far = await world.open(new Acceptor(), options);
  await using near = await world.open(new Acceptor(), options);
  const stream = await near.transport.dial(far.address, new StreamRecorder());
  stream.close();
  await assert.rejects(near.transport.dial("ws://knot9.invalid", new StreamRecorder()), {
    message: /directly: the proxy of HTTP_PROXY is used only with server\.cluster\.use_proxy/,
  });
});
