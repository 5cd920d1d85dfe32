import assert from "node:assert/strict";
import { EXITED_CLIENT_TIMEOUT_MS } from "../../src/runtime/agent/protocol.ts";
import { DEADLINE_MS } from "../support/engines/ssh_client.ts";
import { createSshSpace, startSshFixture } from "../support/engines/ssh_fixture.ts";
import { until } from "../support/mod.ts";

const TEST_DURATION_MS_MAX = 15 * 60_000;
const [KILLED_PORT, SLEEPING_PORT] = [7101, 7102];

Deno.test("a killed CLI's shell and remote forward end within minutes, while a sleeping one resumes", async () => {
  await using fixture = await startSshFixture("docker", "wss");
  const { engine, entry, machine } = fixture;
  await createSshSpace(entry, "dev");
  await machine.run("knot ssh-config update --yes && ssh knot.dev true");
  const inSpace = `docker -H ${engine.host} exec ${await machine.run(`docker -H ${engine.host} ps -q`)}`;
  /** Opens a shell with a remote forward, and finds the process ID of its CLI. */
  const connect = async (port: number) => {
    const proxy = `-o ProxyCommand="sh -c 'echo \\$\\$ >${port}.pid; exec knot forward ssh --resumable dev'"`;
    const command = `ssh -tt ${proxy} -R ${port}:localhost:1 knot.dev 'echo shell $$; exec cat'`;
    const session = machine.start(command, TEST_DURATION_MS_MAX);
    const [, shellId] = await session.waitForOutput(/shell (\d+)\s/);
    return Object.assign(session, { shellId, cliId: Number(await machine.run(`cat ${port}.pid`)) });
  };
  await using sleeping = await connect(SLEEPING_PORT);
  await using killed = await connect(KILLED_PORT);
  const relays = async () => Number(/^knot_ssh_connections\S* (\d+)/m.exec(await entry.get("/metrics"))?.[1]);

  Deno.kill(sleeping.cliId, "SIGSTOP");
  try {
    // A sleeping client that was mistaken for a killed one would expire before the one that is killed afterwards.
    await until("the server closes the silent connection", 2 * DEADLINE_MS, async () => await relays() === 1);
    Deno.kill(killed.cliId, "SIGKILL");
    await using ended = machine.start(
      `${inSpace} sh -c 'while [ -e /proc/${killed.shellId} ]; do sleep 1; done; netstat -ltn'`,
      EXITED_CLIENT_TIMEOUT_MS + DEADLINE_MS,
    );
    const { stdout: listeners } = await ended.finished;
    assert.deepEqual([KILLED_PORT, SLEEPING_PORT].filter((port) => listeners.includes(`:${port} `)), [SLEEPING_PORT]);
  } finally {
    Deno.kill(sleeping.cliId, "SIGCONT");
  }
  await sleeping.type("awake\n");
  await sleeping.waitForOutput(/awake\s+[^]*awake/);
});
