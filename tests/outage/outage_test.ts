/** Real sessions across a long outage between two servers. Mostly waits, so both transports run concurrently. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { WebSocket } from "ws";
import { pause, systemClock } from "../../src/base/mod.ts";
import { APP_PORT, startAppSpace, WEB_PORT_FLAGS } from "../support/engines/app_space.ts";
import { startEngine, TEST_IMAGE } from "../support/engines/real_engine.ts";
import { DEADLINE_MS, Workstation } from "../support/engines/ssh_client.ts";
import { createSshSpace, untilState } from "../support/engines/ssh_fixture.ts";
import { shell } from "../support/engines/web_cluster.ts";
import { type ApiClient, type ClusterTransport, eachTransport, timed, until } from "../support/mod.ts";
import { NamespaceCluster } from "../support/netns/mod.ts";

const OUTAGE_MS = 60_000;
const SESSION_LIFETIME_MS = 600_000;
const ECHO_APP = `Deno.serve({ port: ${APP_PORT} }, (request) => {
  if (!request.headers.has("upgrade")) return new Response("ok");
  const { socket, response } = Deno.upgradeWebSocket(request, { idleTimeout: 0 });
  socket.onmessage = ({ data }) => socket.send(data);
  return response;
})`;
const SHELLS = ["ssh knot.box sh", "knot spaces exec -i box -- sh", "script -qec 'knot spaces shell box' /dev/null"];

/** Opens each kind of session. Returns a function that waits for a response from all of them. */
async function openSessions(stack: AsyncDisposableStack, machine: Workstation, entry: ApiClient, host: string) {
  const shells = SHELLS.map((command) => stack.use(machine.start(command, SESSION_LIFETIME_MS)));
  const headers = { host, authorization: `Bearer ${entry.token}` };
  const socket = new WebSocket(entry.url.replace("http", "ws"), { headers, rejectUnauthorized: false });
  stack.defer(() => socket.terminate());
  await once(socket, "open");
  let round = 0;
  return async () => {
    socket.send(String(++round));
    const [[echo]] = await Promise.all([
      once(socket, "message", { signal: AbortSignal.timeout(2 * DEADLINE_MS) }),
      // The counter shows that it is the same shell, and that no input was repeated.
      ...shells.map((one) =>
        one.type("echo round-$((n += 1))\n").then(() => one.waitForOutput(new RegExp(`round-${round}`)))
      ),
    ]);
    assert.equal(String(echo), String(round));
  };
}

/** Starts the space "cargo" with a file in its volume, and returns the file's checksum. */
async function startCargo(host: ApiClient): Promise<string> {
  await createSshSpace(host, "cargo", TEST_IMAGE, 'volumes: ["${{ .space.id }}-work:/work"]');
  await host.request("POST", "/api/spaces/cargo/start");
  await untilState(host, "cargo", "running");
  return await shell(host, "cargo", "head -c 20000000 /dev/urandom >/work/data; md5sum /work/data");
}

async function surviveOutage(transport: ClusterTransport): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const engines = [stack.use(await startEngine("docker")), stack.use(await startEngine("docker"))];
  const cluster = stack.use(
    await NamespaceCluster.start({ servers: 2, transport, engines, serverArgs: () => WEB_PORT_FLAGS }),
  );
  const { lab, admins: [entry, host], servers: [{ settings }] } = cluster;
  const [webHost, checksum] = [await startAppSpace(host, "box", ECHO_APP), await startCargo(host)];
  const machine = stack.use(await Workstation.create(entry, settings.certificates?.caFile));
  await machine.run("knot ssh-config update --yes");
  const allRespond = await openSessions(stack, machine, entry, webHost);
  const webStatus = () =>
    machine.run(
      `curl -sk --http1.1 -o /dev/null -w '%{http_code}' -H 'Host: ${webHost}' -H "Authorization: Bearer $KNOT_TOKEN" $KNOT_SERVER`,
    );
  await allRespond();
  assert.equal(await webStatus(), "200");

  await lab.throttle(1, { kilobitsPerSecond: 16_000 });
  const sentBytes = async () => (await lab.traffic())[1].sentBytes;
  const sentBefore = await sentBytes();
  const move = stack.use(machine.start(`knot spaces move cargo --zone ${settings.zone} --yes`, SESSION_LIFETIME_MS));
  await until("the move is copying", DEADLINE_MS, async () => await sentBytes() > sentBefore + 2e6);
  await lab.drop([{}]);
  const responses = allRespond();
  await pause(systemClock, OUTAGE_MS);
  assert.match((await machine.attempt("knot spaces exec box -- true")).stderr, /is down|unreachable|not reachable/);
  assert.equal(await webStatus(), "503");
  await lab.heal();
  console.log(`${transport}: all sessions responded ${(await timed(() => responses)).elapsedMs} ms after the outage`);

  await allRespond();
  await until("new requests work", DEADLINE_MS, async () => await webStatus() === "200");
  const { code, stderr } = await move.finished;
  assert.equal(code, 0, stderr);
  await untilState(entry, "cargo", "running");
  assert.equal((await entry.get("/api/spaces/cargo")).zone, settings.zone);
  assert.equal(await shell(entry, "cargo", "md5sum /work/data"), checksum);
}

Deno.test("SSH, exec, a terminal, a WebSocket and a move survive an outage of 60 s", async (t) => {
  const concurrent = { sanitizeOps: false, sanitizeResources: false, sanitizeExit: false };
  await Promise.all(eachTransport.map((name) => t.step({ ...concurrent, name, fn: () => surviveOutage(name) })));
});
