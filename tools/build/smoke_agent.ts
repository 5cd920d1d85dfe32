/** Checks what the agent needs from the runtime that a build contains: FFI, pseudo-terminals and forced GC. */
import assert from "node:assert/strict";
import { systemClock } from "../../src/base/mod.ts";
import type { OutputChunk, Process } from "../../src/channels/mod.ts";
import { merge } from "../../src/runtime/agent/merge.ts";
import { type CommandRequest, SessionClient } from "../../src/runtime/agent/mod.ts";
import { type AgentInstallation, openBridge } from "../../src/runtime/connect/agent/bridge.ts";
import { agentLogin } from "../../src/runtime/connect/launch.ts";
import { awaitExit, type Command } from "../../src/runtime/drivers/mod.ts";
import { isRunning } from "../local_cluster/knot_process.ts";

const TRANSFER_BYTES = 100_000_000;
/** Without forced GC, the transfer leaves more than 50 MB of dead buffers. */
const GROWTH_KB_MAX = 35_000;

/** Starts an agent on this machine as a host does in a space. A TCP port must be listening. @throws {Error} */
export async function smokeTestAgent(installation: AgentInstallation): Promise<void> {
  using stack = new DisposableStack();
  const id = crypto.randomUUID(), outcome = await openBridge(execLocally, id, installation);
  if (outcome.kind === "absent") assert.fail(`The agent does not start: ${outcome.diagnostic}`);
  const agent = stack.adopt(outcome.client, (client) => client.close());
  assert.ok((await agent.ports()).length > 0, "The agent finds no listening port");

  const create = { login: agentLogin({ spaceId: id, shell: "sh", environment: [] }), detachTimeoutMs: 0 };
  const session = new SessionClient(
    { stream: await agent.attachSession({ userId: id, id, create }) },
    { clock: systemClock, redial: () => assert.fail("The agent has exited"), overlapMs: 0, timeoutMs: 0 },
  );
  stack.defer(() => session.close());
  const run = async (request: CommandRequest) => {
    let stdout = "";
    await awaitExit(await session.exec(request), {}, async (output) => {
      for await (const { stream, bytes } of output) if (stream === "stdout") stdout += new TextDecoder().decode(bytes);
    });
    return stdout.trim();
  };
  const agentPid = Number(await run({ command: "echo $PPID" }));
  assert.ok(agentPid > 1, "The agent cannot run a command");
  stack.defer(() => isRunning(agentPid) && Deno.kill(agentPid, "SIGKILL")); // It would stay idle for minutes.
  const size = await run({ command: "stty size </dev/tty", terminal: { columns: 91, rows: 31 } });
  assert.equal(size, "31 91", "The agent's terminal does not work");

  const status = (field: string) => run({ command: `grep ${field} /proc/$PPID/status | tr -cd 0-9` }).then(Number);
  const beforeKb = await status("RssAnon");
  let received = 0;
  const transfer = await session.exec({ command: `head -c ${TRANSFER_BYTES} /dev/zero` });
  for await (const { bytes } of transfer.output) received += bytes.length;
  assert.equal(received, TRANSFER_BYTES);
  const growthKb = await status("VmHWM") - await status("RssFile") - await status("RssShmem") - beforeKb;
  assert.ok(growthKb < GROWTH_KB_MAX, `The agent grew by ${growthKb} kB during a transfer, so forced GC does not work`);
}

function execLocally({ command: [program, ...args] }: Command): Promise<Process> {
  const child = new Deno.Command(program, { args, stdin: "piped", stdout: "piped", stderr: "piped" }).spawn();
  const input = child.stdin.getWriter();
  async function* read(stream: OutputChunk["stream"]): AsyncGenerator<OutputChunk> {
    for await (const bytes of child[stream]) yield { stream, bytes };
  }
  return Promise.resolve({
    output: merge([read("stdout"), read("stderr")]),
    write: (bytes) => input.write(bytes),
    closeInput: () => input.close(),
    resize: () => Promise.resolve(),
    exitCode: async () => (await child.status).code,
    close: () => void input.close().catch(() => {}),
  });
}
