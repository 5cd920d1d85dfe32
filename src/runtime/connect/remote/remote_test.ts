import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import { until } from "../../../../tools/local_cluster/deadline.ts";
import { NO_AGENTS } from "../../../../tests/fakes/idle_spaces.ts";
import { connectFixture } from "../../../../tests/support/in_process/connect_fixture.ts";
import { LinkCluster } from "../../../../tests/support/in_process/link_cluster.ts";
import type { Principal } from "../../../model/accounts/mod.ts";
import { systemClock } from "../../../base/mod.ts";
import { type ByteStream, chunksOf, streamPair } from "../../../channels/mod.ts";
import type { ConnectAction } from "../../../model/spaces/mod.ts";
import {
  type AgentOperations,
  ConnectError,
  connectOverLinks,
  serveSpaceConnections,
  type SpaceConnection,
} from "../mod.ts";
import { remoteListener, serveListener } from "../../agent/listener.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const unsupported = (): Promise<never> =>
  Promise.reject(new ConnectError("connection_refused", "Nothing is listening"));
/** An agent with a silent server on port 3000. */
const AGENT: AgentOperations = {
  dial: (address) => "port" in address && address.port === 3000 ? Promise.resolve(streamPair()[0]) : unsupported(),
  ports: () => Promise.resolve([3000]),
  listen: unsupported,
  sftp: unsupported,
};

Deno.test("a space connection over a link", async (t) => {
  await using fixture = await connectFixture({ agents: { ...NO_AGENTS, of: () => AGENT } });
  await using cluster = new LinkCluster();
  const [entry, host, old] = [await cluster.add(), await cluster.add(), await cluster.add({ protocolMax: 2 })];
  const { ann, ben, spaceId } = fixture;
  const withoutDelays = { ...systemClock, after: (_: number, run: () => void) => systemClock.after(0, run) };
  serveSpaceConnections({ links: host.links, connector: fixture.spaces.connector, clock: withoutDelays });
  const connect = ({ userId, credential }: Principal, action: ConnectAction, to = host): Promise<SpaceConnection> =>
    connectOverLinks(entry.links)(to.id, { spaceId, action, caller: { userId, credential } });

  await t.step("carries results and the host's errors", async () => {
    using connection = await connect(ann, "forward");
    assert.deepEqual(await connection.ports(), [3000]);
    await assert.rejects(connection.dial({ port: 1 }), { name: "ConnectError", code: "connection_refused" });
  });

  await t.step("is authorized again on the host, for each operation", async () => {
    await assert.rejects(connect(ann, "ssh"), { code: "forbidden" });
    await assert.rejects(connect({ ...ann, credential: { kind: "session", id: "unknown" } }, "logs"), ConnectError);
    using connection = await connect(ann, "logs");
    await assert.rejects(connection.exec({ command: ["id"] }), { code: "forbidden" });
  });

  await t.step("counts terminal input and returns its output", async () => {
    using connection = await connect(ann, "terminal");
    const terminal = await connection.terminal({ name: "", writer: "tab", size: { columns: 80, rows: 24 } });
    let output = "";
    const reading = (async () => {
      for await (const event of terminal.events) {
        if (event instanceof Uint8Array) output += new TextDecoder().decode(event);
      }
    })();
    for (const input of ["one ", "two"]) terminal.write(bytes(input));
    assert.equal(await terminal.inputCount(), 2);
    await until("The input is echoed", 30_000, () => output.includes("one two"));
    terminal.close();
    await reading;
  });

  await t.step("closes with its streams when the host revokes access", async () => {
    using connection = await connect(ben, "forward");
    const revoked = assert.rejects((await connection.dial({ port: 3000 })).read(), { code: "forbidden" });
    await fixture.node.write([{ op: "update", kind: "space", id: spaceId, sets: { shares: [] } }]);
    fixture.clock.advance(1_000);
    await revoked;
    assert.equal(connection.closed.reason.code, "forbidden");
  });

  await t.step("is misdirected if the host runs knot 0.2", async () => {
    await assert.rejects(connect(ann, "logs", old), { code: "misdirected" });
  });

  await t.step("leaks no channel, and becomes unavailable with its link", async () => {
    await until(
      "All channels are released",
      30_000,
      () => host.links.stats().links.every(({ channels }) => channels === 0),
    );
    using connection = await connect(ann, "forward");
    host.links.close();
    await until("The connection closes", 30_000, () => connection.closed.aborted);
    await assert.rejects(connection.ports(), { code: "unavailable" });
  });
});

Deno.test("a connection accepted by a remote listener outlives the listener", async () => {
  const [[near, far], [client, accepted]] = [streamPair(), streamPair()];
  const closed = Promise.withResolvers<void>();
  async function* connections(): AsyncGenerator<ByteStream> {
    yield accepted;
    await closed.promise;
  }
  const serving = serveListener(far, { address: { port: 1 }, connections: connections(), close: closed.resolve });
  const listener = await remoteListener(near, { port: 1 });
  const { value: connection } = await listener.connections[Symbol.asyncIterator]().next();
  listener.close();
  await closed.promise;
  await Promise.all([connection.closeWrite(), client.write(bytes("late")), client.closeWrite()]);
  assert.equal(await text(chunksOf(connection)), "late");
  await serving;
});
