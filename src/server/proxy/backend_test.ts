import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { gzipSync } from "node:zlib";
import { makeCertificates } from "../../../tools/local_cluster/certificates.ts";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { TLS_PORT, webProxyFixture } from "../../../tests/support/in_process/web_proxy_fixture.ts";

async function publicPort(...args: Parameters<typeof webProxyFixture>) {
  const fixture = await webProxyFixture(...args);
  await fixture.updateSpace({ port_visibility: { 8080: "public", [TLS_PORT]: "public" } });
  const idle = () => until("no request is active", 30_000, () => fixture.proxy.stats.active === 0);
  return { ...fixture, idle };
}

async function certificate(): Promise<Deno.TlsCertifiedKeyPem> {
  const directory = await Deno.makeTempDir();
  const { certFile, keyFile } = await makeCertificates(directory);
  const tls = { cert: await Deno.readTextFile(certFile), key: await Deno.readTextFile(keyFile) };
  await Deno.remove(directory, { recursive: true });
  return tls;
}

/** Starts a server that responds to `/NAME` with the raw bytes of that name, and then closes the connection. */
async function rawServer(responses: Readonly<Record<string, string>>) {
  const server = createServer((socket) => {
    socket.on("error", () => {});
    socket.once("data", (head) => socket.end(Buffer.from(responses[/\/(\w+)/.exec(String(head))![1]], "latin1")));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { port: (server.address() as AddressInfo).port, [Symbol.dispose]: () => void server.close() };
}

Deno.test("a body is complete if the application closes the connection right after it", async () => {
  const sizes = [1, 262_144, 300_000, 6_000_000];
  const responses = Object.fromEntries(sizes.flatMap((size) => [
    [`eof_${size}`, `HTTP/1.0 200 OK\r\n\r\n${"x".repeat(size)}`],
    [`length_${size}`, `HTTP/1.0 200 OK\r\nContent-Length: ${size}\r\n\r\n${"x".repeat(size)}`],
    [`alive_${size}`, `HTTP/1.1 200 OK\r\nContent-Length: ${size}\r\n\r\n${"x".repeat(size)}`],
  ]));
  using app = await rawServer(responses);
  await using f = await publicPort(app);
  // No body is read until all have begun, so the larger ones are paused when their connections close.
  const started = await Promise.all(
    Object.keys(responses).map((name) => f.proxy.handle(new Request(`${f.origin()}/${name}`), "")!),
  );
  await (await f.fetch(`${f.origin()}/eof_6000000`)).bytes();
  for (const [index, name] of Object.keys(responses).entries()) {
    assert.equal((await started[index].bytes()).length, Number(name.split("_")[1]), name);
  }
  await f.idle();
});

Deno.test("a malformed response fails only its own request", async () => {
  const malformed = {
    empty: "",
    garbage: "SSH-2.0-OpenSSH\r\n",
    status: "HTTP/1.1 999 Odd\r\nContent-Length: 0\r\n\r\n",
    streamedStatus: "HTTP/1.1 999 Odd\r\n\r\nbody",
    lowStatus: "HTTP/1.1 099 Odd\r\n\r\n",
    upgrade: "HTTP/1.1 101 Switching\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n",
    short: "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nabc",
    shortAndClosed: "HTTP/1.0 200 OK\r\nContent-Length: 9\r\n\r\nabc",
    hugeHeader: `HTTP/1.1 200 OK\r\nX: ${"x".repeat(100_000)}\r\n\r\n`,
  };
  const name = Buffer.from("日本.txt").toString("latin1");
  using app = await rawServer({
    ...malformed,
    cut: "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n",
    valid: `HTTP/1.1 103 Hints\r\n\r\nHTTP/1.0 200 OK\r\nX-Name: ${name}\r\nConstructor: x\r\n\r\nok`,
  });
  await using f = await publicPort(app);
  for (const path of Object.keys(malformed)) {
    assert.match(await (await f.fetch(`${f.origin()}/${path}`)).text(), /^No valid HTTP response/, path);
    await once(new WebSocket(`${f.origin()}/${path}`, { client: f.client }), "error");
  }
  await assert.rejects(async () => await (await f.fetch(`${f.origin()}/cut`)).text());
  const valid = await f.fetch(`${f.origin()}/valid`);
  assert.deepEqual([await valid.text(), valid.headers.get("x-name")], ["ok", name]);
  await f.idle();
});

Deno.test("a response without a body may state the length of its resource", async () => {
  using app = await rawServer({
    304: "HTTP/1.1 304 Not Modified\r\nContent-Length: 1000\r\n\r\n",
    204: "HTTP/1.1 204 No Content\r\nContent-Length: 2\r\n\r\n",
  });
  await using f = await publicPort(app);
  for (const status of [304, 204]) assert.equal((await f.fetch(`${f.origin()}/${status}`)).status, status);
  await f.idle();
});

Deno.test("header lines may end with a bare line feed, as those of shell scripts do", async () => {
  using app = await rawServer({ script: "HTTP/1.1 200 OK\nX-A: 1\r\nX-B: 2\n\na\n\nb\n" });
  await using f = await publicPort(app);
  const response = await f.fetch(`${f.origin()}/script`);
  assert.deepEqual([await response.text(), response.headers.get("x-b")], ["a\n\nb\n", "2"]);
});

Deno.test("a GET is repeated once if the application closes the connection instead of responding", async () => {
  const methods: string[] = [];
  await using server = createServer((socket) =>
    socket.once("data", (head) => {
      methods.push(String(head).split(" ")[0]);
      socket.end(methods.length === 2 ? "HTTP/1.0 200 OK\r\n\r\n" : "");
    })
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  await using f = await publicPort(server.address() as AddressInfo);
  for (const [method, status] of [["GET", 200], ["POST", 502], ["GET", 502]] as const) {
    const response = await f.fetch(f.origin(), { method });
    assert.equal(response.status, status, await response.text());
  }
  assert.deepEqual(methods, ["GET", "GET", "POST", "GET", "GET"]);
  await f.idle();
});

Deno.test("uploads arrive intact, with a length or chunked", async () => {
  await using f = await publicPort(async (request) => new Response(await request.bytes()));
  for (const size of [0, 10, 3_000_000]) {
    const bytes = randomBytes(size);
    for (const body of [bytes, new Blob([bytes]).stream()]) {
      assert.ok(bytes.equals(await (await f.fetch(f.origin(), { method: "POST", body })).bytes()));
    }
  }
  await f.idle();
});

Deno.test("status, path, encoding and cookies pass through, but cookies stay on their host", async () => {
  await using f = await publicPort((request) => {
    const status = Number(request.headers.get("status") ?? 200);
    const headers = new Headers({ "content-encoding": "gzip", etag: '"1"' });
    for (const cookie of ["a=1; Domain=knot.localhost; Path=/", "b=2", "__KNOT_EDITOR=x"]) {
      headers.append("set-cookie", cookie);
    }
    return new Response(status === 200 ? gzipSync(request.url) : null, { status, headers });
  });
  const url = `${f.origin()}//a%2Fb?q=%20+`;
  const response = await f.fetch(url);
  assert.equal(await response.text(), url);
  assert.deepEqual(response.headers.getSetCookie(), ["a=1; Path=/", "b=2"]);
  for (const [method, status] of [["HEAD", 200], ["GET", 304], ["DELETE", 204]] as const) {
    const empty = await f.fetch(url, { method, headers: { status: String(status) } });
    assert.deepEqual([empty.status, empty.headers.get("etag"), await empty.text()], [status, '"1"', ""]);
  }
});

Deno.test("events arrive as they are sent, and a client that leaves cancels the request", async () => {
  const cancelled = Promise.withResolvers<void>();
  const events = new ReadableStream({ start: (stream) => stream.enqueue("data: 1\n\n"), cancel: cancelled.resolve });
  const headers = { "content-type": "text/event-stream" };
  await using f = await publicPort(() => new Response(events.pipeThrough(new TextEncoderStream()), { headers }));
  const reader = (await f.fetch(f.origin())).body!.getReader();
  assert.equal(new TextDecoder().decode((await reader.read()).value), "data: 1\n\n");
  await reader.cancel();
  await cancelled.promise;
  await f.idle();
});

Deno.test("a client that leaves before the response begins cancels the request", async () => {
  const app = createServer();
  using stack = new DisposableStack();
  stack.defer(() => void app.close());
  await once(app.listen(0, "127.0.0.1"), "listening");
  await using f = await publicPort({ port: (app.address() as AddressInfo).port });
  const client = new AbortController();
  const request = assert.rejects(f.fetch(f.origin(), { signal: client.signal }), { name: "AbortError" });
  const [socket] = await once(app, "connection");
  await once(socket, "data");
  client.abort();
  await Promise.all([request, once(socket, "close"), f.idle()]);
});

for (const port of [8080, TLS_PORT]) {
  Deno.test(`a stalled reader on port ${port} pauses the sender and blocks no other request`, async () => {
    let sentMib = 0;
    const endless = () =>
      new ReadableStream({
        pull: (stream) => ++sentMib < 200 ? stream.enqueue(new Uint8Array(2 ** 20)) : stream.close(),
      });
    const released = Promise.withResolvers<void>();
    await using f = await publicPort(
      ({ url, body }) =>
        body
          ? released.promise.then(() => body.pipeTo(new WritableStream())).then(() => new Response())
          : new Response(url.endsWith("/big") ? endless() : "small"),
      port === TLS_PORT ? await certificate() : undefined,
    );
    const origin = f.origin(`ana--shop--${port}`);
    const upload = f.fetch(origin, { method: "PUT", body: endless() }).then(({ body }) => body?.cancel(), () => {});
    const download = await f.fetch(`${origin}/big`);
    for (let unchanged = 0, before = 0; unchanged < 50; before = sentMib) {
      assert.equal(await (await f.fetch(origin)).text(), "small");
      unchanged = sentMib === before ? unchanged + 1 : 0;
    }
    const stalledAtMib = sentMib;
    sentMib = Infinity; // Ends both streams.
    released.resolve();
    f.proxy.close();
    await Promise.allSettled([upload, download.body!.cancel()]);
    await f.idle();
    assert.ok(stalledAtMib < 150, `${stalledAtMib} MiB were sent`);
  });
}

Deno.test("a WebSocket keeps its subprotocol, message types and close code, and ends with its connection", async () => {
  await using f = await publicPort((request) => {
    if (request.url.endsWith("/declined")) return new Response("no", { status: 403 });
    const { socket, response } = Deno.upgradeWebSocket(request, { protocol: "second" });
    socket.onopen = () => socket.send("hello");
    socket.onmessage = ({ data }) => data === "bye" ? socket.close(4001, "done") : socket.send(data);
    return response;
  });
  const open = (path = "/") => new WebSocket(f.origin() + path, { protocols: ["first", "second"], client: f.client });
  const socket = open();
  assert.deepEqual([(await once(socket, "message"))[0].data, socket.protocol], ["hello", "second"]);
  const bytes = randomBytes(2_000_000);
  socket.send(bytes);
  assert.ok(bytes.equals(await (await once(socket, "message"))[0].data.bytes()));
  socket.send("bye");
  const [{ code, reason }] = await once(socket, "close");
  assert.deepEqual([code, reason], [4001, "done"]);
  assert.match((await once(open("/declined"), "error"))[0].message, /403/);
  await f.idle();
  const revoked = open();
  await once(revoked, "message");
  f.proxy.close();
  assert.equal((await once(revoked, "close"))[0].code, 1001);
});

Deno.test("a port is reached over TLS only if the template declares it as https", async () => {
  await using f = await publicPort(() => new Response("secure"), await certificate());
  assert.equal(await (await f.fetch(f.origin(`ana--shop--${TLS_PORT}`))).text(), "secure");
  assert.match(await (await f.fetch(f.origin())).text(), /^No valid HTTP response from port 8080/);
});
