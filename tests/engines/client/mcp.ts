/** `knot mcp`, driven by the SDK's own client. */
import assert from "node:assert/strict";
import { Client } from "@modelcontextprotocol/client";
import { StdioClientTransport } from "@modelcontextprotocol/client/stdio";
import { MAX_OUTPUT_LENGTH } from "../../../src/cli/mcp/bounded_text.ts";
import { DEADLINE_MS, type Workstation } from "../../support/engines/ssh_client.ts";
import { until } from "../../support/mod.ts";

type Input = Record<string, unknown>;

async function connectAgent({ home, env }: Workstation, ...flags: string[]) {
  const client = new Client({ name: "test", version: "1" });
  await client.connect(new StdioClientTransport({ command: `${home}/bin/knot`, args: ["mcp", ...flags], env }));
  const expecting = (shouldFail: boolean) => async (name: string, input: Input = {}) => {
    const { content: [first], isError = false } = await client.callTool({ name, arguments: input });
    assert.ok(first.type === "text");
    assert.equal(isError, shouldFail, first.text);
    return first.text;
  };
  const { tools } = await client.listTools();
  return { tools, call: expecting(false), fail: expecting(true), [Symbol.asyncDispose]: () => client.close() };
}

/** Creates the space "agent" from the template "box", and works in it. */
export async function agentWorksInSpace(machine: Workstation): Promise<void> {
  await using agent = await connectAgent(machine);
  const space = "agent", file = { space, path: "/root/app/hello.sh" };
  const run = (command: string) => agent.call("run_command", { space, command });
  assert.match(await agent.call("list_templates"), /"name":"box"/);
  assert.match(await agent.call("create_space", { name: space, template: "box" }), /"state":"running"/);
  await agent.call("write_file", { ...file, content: "echo one\necho two\n" });
  await Promise.all([
    agent.call("edit_file", { ...file, old_text: "one", new_text: "'$& é'" }),
    agent.call("edit_file", { ...file, old_text: "two", new_text: "2" }),
  ]);
  assert.equal(await run("sh /root/app/hello.sh"), "$& é\n2\nExit code 0");
  assert.match(await agent.fail("edit_file", { ...file, old_text: "echo", new_text: "" }), /occurs 2 times/);
  assert.match(await agent.fail("read_file", { space, path: "missing" }), /No such file/);
  assert.match(await agent.fail("read_file", { space, path: "/bin/busybox" }), /binary/);
  assert.equal(await agent.fail("run_command", { space, command: "echo no >&2; exit 3" }), "no\nExit code 3");
  assert.match(await agent.call("get_logs", { space }), /hello/);
  assert.match(await agent.call("list_ports", { space }), /"port":7000/);
  assert.match(await run("echo $KNOT_PORT_URL"), /^https:\/\/admin--agent--\{port\}\./);

  const long = await run("seq 300000 | tee numbers");
  assert.match(long, /^1\n2\n.*characters omitted.*\n300000\nExit code 0$/s);
  assert.ok(long.length < MAX_OUTPUT_LENGTH + 100);
  const page = await agent.call("read_file", { space, path: "numbers", limit: 100_000 });
  const [, last, next] = /(\d+)\n\[.* offset (\d+)\]$/.exec(page)!;
  assert.equal(Number(next), Number(last) + 1);
  assert.match(
    await agent.fail("run_command", { space, command: "sleep 987", timeout_seconds: 1 }),
    /timed out after 1 s and was sent SIGHUP/,
  );
  await until("the command has ended", DEADLINE_MS, async () => !(await run("ps")).includes("sleep 987"));

  await agent.call("fork_space", { space, name: "copy" });
  await until(
    "the fork runs",
    DEADLINE_MS,
    async () => /"running"/.test(await agent.call("get_space", { space: "copy" })),
  );
  assert.equal(await agent.call("read_file", { ...file, space: "copy", offset: 2 }), "echo 2");
  assert.match(await agent.call("stop_space", { space }), /"state":"stopped"/);
  await agent.call("delete_space", { space });
  await until("the space is gone", DEADLINE_MS, async () => !(await agent.call("list_spaces")).includes('"agent"'));
  assert.deepEqual(
    agent.tools.filter(({ annotations }) => annotations?.destructiveHint).map(({ name }) => name).sort(),
    ["cancel_operation", "delete_space", "edit_file", "run_command", "stop_space", "write_file"],
  );
}

/** Checks `--read-only` and `--space` on the space "box". */
export async function flagsRestrictAgent(machine: Workstation): Promise<void> {
  await using agent = await connectAgent(machine, "--read-only", "--space", "box");
  assert.deepEqual(agent.tools.map(({ name }) => name).sort(), ["get_logs", "get_space", "list_ports", "read_file"]);
  assert.match(await agent.call("get_space"), /"name":"box"/);
  assert.match(await agent.fail("get_space", { space: "other" }), /Unrecognized key/);
  await assert.rejects(agent.call("run_command", { command: "true" }), /not found/);
  assert.equal(await machine.run("knot mcp"), "", "the server exits when its input ends");
}
