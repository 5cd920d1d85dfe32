import assert from "node:assert/strict";
import { runIn } from "./run_fixture.ts";
import { systemIo } from "./system_io.ts";

/** Runs `body` with variables of the process: the runtime itself reads them. */
async function withVariables(variables: Record<string, string | undefined>, body: () => Promise<void>): Promise<void> {
  for (const [name, value] of Object.entries(variables)) Deno.env.set(name, value!);
  try {
    await body();
  } finally {
    for (const name of Object.keys(variables)) Deno.env.delete(name);
  }
}

const PROXY = "http://127.0.0.1:9"; // Nobody listens there.

Deno.test("knot ping finds a server on this machine whatever the proxy of the environment", async () => {
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, () => new Response("OK"));
  for (
    const variables of [{ HTTP_PROXY: PROXY }, { http_proxy: PROXY }, { ALL_PROXY: PROXY, NO_PROXY: "example.com" }]
  ) {
    await withVariables(variables, async () => {
      const { fetch } = systemIo();
      const ran = await runIn({ io: { fetch } }, "ping", "--server", `http://127.0.0.1:${server.addr.port}`);
      assert.deepEqual([ran.code, ran.stderr], [0, ""], JSON.stringify(variables));
    });
  }
});

Deno.test("knot ping says when a proxy stands between", async () => {
  const ping = async (env: Record<string, string>, answer: () => Promise<Response>) =>
    (await runIn({ io: { env, fetch: answer } }, "ping", "--server", "https://knot1.internal")).stderr;
  const refused = () => Promise.resolve(new Response(null, { status: 502 }));
  const through = /via proxy proxy:3128 from HTTPS_PROXY; to bypass it, set NO_PROXY=knot1\.internal/;
  assert.match(await ping({ HTTPS_PROXY: "http://ann:secret@proxy:3128" }, refused), through);
  assert.match(await ping({ HTTPS_PROXY: "proxy:3128" }, () => Promise.reject(new TypeError("x: refused"))), through);
  assert.doesNotMatch(await ping({ HTTPS_PROXY: "http://proxy", NO_PROXY: ".internal" }, refused), /proxy/);
  assert.doesNotMatch(await ping({ HTTP_PROXY: "http://proxy" }, refused), /proxy/);
});
