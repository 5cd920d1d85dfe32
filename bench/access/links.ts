/** Failure detection and link throughput while a link is saturated. */
import assert from "node:assert/strict";
import { pause, systemClock } from "../../src/base/mod.ts";
import { type ClusterTransport, freePorts, timed } from "../../tests/support/mod.ts";
import { memberChanges } from "../../tests/support/netns/member_changes.ts";
import { createSshSpace, startSshFixture } from "../../tests/support/engines/ssh_fixture.ts";
import type { Row } from "../membership/row.ts";

const CONNECTIONS = 200;
const DURATION_SECONDS = 15;

/** Measures the link rows of the access benchmark. */
export async function linkRows(): Promise<Row[]> {
  return [await saturationRow("udp"), await saturationRow("wss")];
}

async function saturationRow(transport: ClusterTransport): Promise<Row> {
  await using fixture = await startSshFixture("docker", transport);
  const { entry, machine, cluster, sshPorts } = fixture;
  await createSshSpace(entry, "box");
  await machine.run("knot ssh-config update --yes");
  await machine.addHost("two", { user: "box", port: sshPorts.entry });
  const [port] = freePorts(1);
  await using tunnel = machine.start(`ssh -L 127.0.0.1:${port}:127.0.0.1:7000 two 'echo ready; cat'`);
  await tunnel.waitForOutput(/ready/);
  using sockets = new DisposableStack();
  const connections: Deno.Conn[] = [];
  while (connections.length < CONNECTIONS) {
    connections.push(sockets.use(await Deno.connect({ port })));
    await echo(connections.at(-1)!);
  }
  const marks = cluster.servers.map(({ process }) => process.lineCount);
  const download = timed(() => machine.run(`ssh two timeout ${DURATION_SECONDS} dd if=/dev/zero bs=1M | wc -c`));
  for (let second = 0; second < DURATION_SECONDS; second++) {
    await Promise.all([pause(systemClock, 1000), ...connections.map(echo)]);
  }
  const { result: bytes, elapsedMs } = await download;
  const changes = cluster.servers.flatMap(({ process }, index) => memberChanges(process, marks[index]));
  return {
    what: `${CONNECTIONS} open connections and a saturating download (${transport})`,
    must: "no server suspected",
    measured: `${changes.length} member state changes`,
    passed: changes.length === 0,
    from: `${DURATION_SECONDS} s at ${
      Math.round(Number(bytes) / elapsedMs / 1000)
    } MB/s, with an echo on every connection each second`,
  };
}

async function echo(connection: Deno.Conn): Promise<void> {
  await connection.write(Uint8Array.of(1));
  assert.equal(await connection.read(new Uint8Array(1)), 1);
}
