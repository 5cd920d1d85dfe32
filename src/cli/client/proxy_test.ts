import assert from "node:assert/strict";
import { runIn } from "../run_fixture.ts";
import { systemIo } from "../io/system_io.ts";
import { testWithEnv } from "../../../tests/support/with_env.ts";

const PROXY = "http://127.0.0.1:9"; // Nothing listens there.

for (const variable of ["HTTP_PROXY", "http_proxy", "ALL_PROXY"]) {
  const env = { [variable]: PROXY, NO_PROXY: "example.com" };
  testWithEnv(`knot ping bypasses ${variable} for a local server`, { url: import.meta.url, env }, async () => {
    await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, () => new Response("OK"));
    const { fetch } = systemIo();
    const ran = await runIn({ io: { fetch } }, "ping", "--server", `http://127.0.0.1:${server.addr.port}`);
    assert.deepEqual([ran.code, ran.stderr], [0, ""]);
  });
}

Deno.test("knot ping mentions the proxy that it used", async () => {
  const ping = async (env: Record<string, string>, response: () => Promise<Response>) =>
    (await runIn({ io: { env, fetch: response } }, "ping", "--server", "https://knot1.internal")).stderr;
  const badGateway = () => Promise.resolve(new Response(null, { status: 502 }));
  const through = /via proxy proxy:3128 from HTTPS_PROXY; to bypass it, set NO_PROXY=knot1\.internal/;
  assert.match(await ping({ HTTPS_PROXY: "http://ann:secret@proxy:3128" }, badGateway), through);
  assert.match(await ping({ HTTPS_PROXY: "proxy:3128" }, () => Promise.reject(new TypeError("x: refused"))), through);
  assert.doesNotMatch(await ping({ HTTPS_PROXY: "http://proxy", NO_PROXY: ".internal" }, badGateway), /proxy/);
  assert.doesNotMatch(await ping({ HTTP_PROXY: "http://proxy" }, badGateway), /proxy/);
});
