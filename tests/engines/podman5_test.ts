import assert from "node:assert/strict";
import { outputOf } from "./engine_suite.ts";
import { testRealEngine } from "./real_suite.ts";

const test = testRealEngine("podman5");

test("keeps containers of the default network out of a private one", async ({ engine, started, name, labels }) => {
  await engine.createNetwork({ name, subnet: "10.99.0.0/26", labels });
  const run = async (id: string, script: string) =>
    (await outputOf(await engine.run(id, { command: ["sh", "-c", script] }))).stdout.trim();
  const server = await started({ network: name });
  const address = await run(server, "echo hello >/tmp/index.html; httpd -h /tmp; hostname -i");
  const fetchFrom = async (network: string, host: string) =>
    await run(await started({ name: `${name}-from-${network}`, network }), `timeout 2 wget -qO- http://${host}/`);
  assert.equal(await fetchFrom(name, name), "hello");
  assert.match(address, /^10\.99\.0\.\d+$/);
  assert.equal(await fetchFrom("bridge", address), "");
});
