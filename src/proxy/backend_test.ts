import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { gzipSync } from "node:zlib";
import { makeCertificates } from "../../tests/e2e/certificates.ts";
import { until } from "../../tests/e2e/deadline.ts";
import { TLS_PORT, webProxyFixture } from "../../tests/fakes/web_proxy_fixture.ts";

async function publicPort(...args: Parameters<typeof webProxyFixture>) {
  const fixture = await webProxyFixture(...args);
  await fixture.updateSpace({ port_visibility: { 8080: "public", [TLS_PORT]: "public" } });
  const idle = () => until("no request is active", 30_000, () => fixture.proxy.stats.active === 0);
  return { ...fixture, idle };
}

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

Deno.test("a stalled download pauses the application and blocks no other request", async () => {
  let sentMib = 0;
  const endless = new ReadableStream({
    pull: (stream) => void (++sentMib < 200 && stream.enqueue(new Uint8Array(2 ** 20))),
  });
  await using f = await publicPort(({ url }) => new Response(url.endsWith("/big") ? endless : "small"));
  const stalled = await f.fetch(`${f.origin()}/big`);
  for (let unchanged = 0, before = 0; unchanged < 50; before = sentMib) {
    assert.equal(await (await f.fetch(f.origin())).text(), "small");
    unchanged = sentMib === before ? unchanged + 1 : 0;
  }
  assert.ok(sentMib < 100, `${sentMib} MiB were sent`);
  await stalled.body!.cancel();
});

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
  const directory = await Deno.makeTempDir();
  const { certFile, keyFile } = await makeCertificates(directory);
  const tls = { cert: await Deno.readTextFile(certFile), key: await Deno.readTextFile(keyFile) };
  await Deno.remove(directory, { recursive: true });
  await using f = await publicPort(() => new Response("secure"), tls);
  assert.equal(await (await f.fetch(f.origin(`ana--shop--${TLS_PORT}`))).text(), "secure");
  assert.match(await (await f.fetch(f.origin())).text(), /^No valid HTTP response from port 8080/);
});
