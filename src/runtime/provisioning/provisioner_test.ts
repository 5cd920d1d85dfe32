import assert from "node:assert/strict";
import { SingleHost } from "../../../tests/simulation/spaces/single_host.ts";
import { EchoShell } from "../../../tests/fakes/echo_shell.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import { operationsOf, retrySetup, statusReader } from "../../model/spaces/mod.ts";
import { CHOOSE_DIRECTORY, INSTALL_GIT_FILES } from "./scripts.ts";

/** Starts a space whose creation script is `script`. */
async function startWith(script: string) {
  const server = new SingleHost(), { cluster, host } = server, node = host.disk;
  await server.begin({ on_create_script: script, on_start_script: "" });
  const id = await server.create("shop", "home"), space = () => server.space(id)!;
  await server.run(id);
  const update = (kind: "space" | "template", id: string, fields: Record<string, string>) =>
    node.write([{ op: "update", kind, id, fields }]);
  const operation = () => operationsOf(node, space())[0];
  return {
    server,
    id,
    operation,
    status: () => statusReader(node)(space()),
    log() {
      const lines = node.get("setup_log", id)!.fields.create as { text: string }[];
      return lines.map(({ text }) => text).filter((text) => text.includes("script "));
    },
    async retry(script: string) {
      await update("template", "home", { on_create_script: script });
      const accounts = { audit: { record() {} } } as never;
      assert.equal((await retrySetup({ node, accounts }, OPERATOR, space())).kind, "updated");
      await cluster.pass(10_000);
    },
    async cancel() {
      await update("space", id, { setup_cancelled: operation().id });
      await cluster.pass(10_000);
    },
  };
}

Deno.test("a cancelled setup has its processes killed, is not green, and can be retried", async () => {
  const { server, id, operation, status, cancel, retry } = await startWith("sleep 1000");
  assert.deepEqual([status().code, status().reason], ["setting_up", "Running the creation script"]);
  await cancel();
  assert.deepEqual(server.cluster.scripts.kills, [`create:${id}`]);
  assert.deepEqual([operation().phase, status().code], ["cancelled", "setup_cancelled"]);
  await retry("true");
  assert.deepEqual([operation().phase, status().code], ["done", "running"]);
});

Deno.test("after a crash, a setup is reported as failed only once its processes have been killed", async () => {
  const { server: { cluster, host }, id, operation, status } = await startWith("sleep 1000");
  cluster.kill(host);
  host.unreachableEngines.add("docker");
  cluster.describe(host, { services: { drivers: [] } });
  cluster.revive(host);
  await cluster.pass(120_000);
  assert.deepEqual([operation().phase, status().code, cluster.scripts.kills], ["running", "unreachable", []]);
  cluster.describe(host, {});
  cluster.heal();
  await cluster.until(() => operation().phase === "failed");
  assert.deepEqual(cluster.scripts.kills, [`create:${id}`]);
  assert.deepEqual([status().code, status().reason], ["setup_failed", "Setup was interrupted by a server restart"]);
});

Deno.test("the error and the output of a first failure stay until its step succeeds", async () => {
  const { status, retry, log } = await startWith("exit 7"),
    failed = "Running the creation script failed with exit code";
  await retry("exit 8");
  await retry("exit 9");
  assert.equal(status().reason, `${failed} 9. The first attempt: ${failed} 7`);
  assert.deepEqual(log(), [`==> ${failed} 7`, `==> ${failed} 9`]);
  await retry("true");
  assert.deepEqual([status().code, status().reason, log()], ["running", "", []]);
});

Deno.test("a killed probe for the clone fails the setup, and the creation script does not run again", async () => {
  const { server: { cluster, host }, id, status, retry } = await startWith("true");
  await host.disk.write([{ op: "update", kind: "space", id, fields: { repo: "https://git.test/shop.git" } }]);
  await retry("true");
  const before = cluster.scripts.steps.length, [engine] = host.engines, { interpret } = engine;
  engine.interpret = (command) =>
    cluster.scripts.run(command, { isKilled: command.command.join().includes('-e "$1/.git"') });
  await retry("true");
  assert.match(status().reason, /Cannot check for the repository's clone: the process was killed/);
  engine.interpret = interpret;
  await retry("true");
  assert.deepEqual([status().code, cluster.scripts.steps.slice(before)], ["running", []]);
});

Deno.test("a failed probe for the repository's directory does not count as a volume that is not writable", async () => {
  const { server: { host }, id, status, retry } = await startWith("true");
  const [engine] = host.engines, { interpret } = engine;
  engine.interpret = (request) =>
    request.command.includes(CHOOSE_DIRECTORY)
      ? new EchoShell(["sh", "-c", "", "knot", "exit 126"])
      : interpret?.(request);
  await host.disk.write([{ op: "update", kind: "space", id, fields: { repo: "https://git.test/shop.git" } }]);
  await retry("true");
  assert.match(status().reason, /Cannot choose the repository's directory/);
});

Deno.test("a failure to write the Git files fails the setup with its cause, until a retry succeeds", async () => {
  const { server: { host }, status, retry } = await startWith("true");
  const [engine] = host.engines, { interpret } = engine;
  engine.interpret = (request) =>
    request.command.includes(INSTALL_GIT_FILES)
      ? new EchoShell(["sh", "-c", "", "knot", "echo No space left on device >&2; exit 1"])
      : interpret?.(request);
  await retry("true");
  assert.equal(status().reason, "Cannot install the Git configuration: No space left on device");
  engine.interpret = interpret;
  await retry("true");
  assert.equal(status().code, "running");
});
