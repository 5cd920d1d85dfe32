import assert from "node:assert/strict";
import { freePorts } from "../../../tests/support/mod.ts";
import { yieldToEventLoop } from "../../base/mod.ts";
import type { Io } from "../io/io.ts";
import { runIn } from "../run_fixture.ts";

const listening = (...ports: number[]) =>
  Response.json({ ports: ports.map((port) => ({ port, name: "", listening: true, declared: false })) });

/** Runs `knot forward ports` against a server that gives these responses, and then no longer has the space. */
function watch(responses: Iterator<Response>, io: Partial<Io>, ...flags: string[]) {
  const next = () => responses.next().value ?? Response.json({ error: "Space not found" }, { status: 404 });
  const fetch = (url: string) => Promise.resolve(url.endsWith("/ports") ? next() : Response.json({ state: "running" }));
  const env = { KNOT_SERVER: "https://knot.test", KNOT_TOKEN: "knot_x" };
  return runIn({ io: { env, fetch, pause: () => yieldToEventLoop(), ...io } }, "forward", "ports", "shop", ...flags);
}

Deno.test("forward ports prompts once for each undeclared port, and skips them without a terminal", async () => {
  const [approved, declined] = freePorts(2), answers = ["y", ""];
  const polls = () => [1, 2, 3].map(() => listening(approved, declined)).values();
  const interactive = await watch(polls(), { stdinIsTerminal: true, readLine: () => Promise.resolve(answers.shift()) });
  assert.deepEqual(interactive.stdout.match(/localhost:\d+/g), [`localhost:${approved}`]);
  assert.equal(interactive.stderr.match(/Forward it\?/g)?.length, 2);
  const scripted = await watch(polls(), {});
  assert.doesNotMatch(scripted.stdout, /Forwarding/);
  assert.equal(scripted.stderr.match(/Add --all/g)?.length, 2);
});

Deno.test("forward ports reports a conflict once, survives an outage, and releases a closed port", async () => {
  using other = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = other.addr;
  function* polls() {
    yield* [listening(port), listening(port), Response.json({ error: "Starting" }, { status: 503 })];
    other.close();
    yield* [listening(port), listening(), listening(port)];
  }
  const { code, stdout, stderr } = await watch(polls(), {}, "--all");
  assert.match(stderr, /^.*in use on this machine.*\n.*Starting\. Retrying\n.*Space not found\n$/);
  assert.match(stdout, /\nForwarding .*\nPort \d+ has closed\nForwarding .*\n$/);
  assert.equal(code, 1);
});

Deno.test("forward ports leaves a server's port alone only if that server is on this machine", async () => {
  const [port] = freePorts(1);
  for (const [address, isForwarded] of [["127.0.0.1", false], ["192.0.2.1", true]] as const) {
    const env = { KNOT_SERVER: `http://knot.test:${port}`, KNOT_TOKEN: "knot_x" };
    const ran = await watch(
      [listening(port)].values(),
      { env, addressesOf: () => Promise.resolve([address]) },
      "--all",
    );
    assert.equal(ran.stdout.includes("Forwarding"), isForwarded);
    assert.equal(ran.stderr.includes("belongs to the knot server"), !isForwarded);
  }
});
