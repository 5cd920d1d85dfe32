import assert from "node:assert/strict";
import { type ClusterTransport, timed, until } from "../support/mod.ts";
import { type LinkRule, NamespaceCluster, type NamespaceServer, throughout } from "../support/netns/mod.ts";
import { recordTiming } from "../support/timings.ts";

/** Deadline for anything that must happen eventually. */
const TIMEOUT_MS = 30_000;

const WATCH_MS = 20_000;
const PAUSE_MS = 30_000;
const LOSS_MS = 60_000;
const LOSS_PERCENT = 20;

/** Clusters start sequentially so that they do not starve each other. The scenarios then run concurrently. */
let lastStart: Promise<unknown> = Promise.resolve();

interface Scenario {
  readonly name: string;
  readonly servers: number;
  readonly transport: ClusterTransport;
  readonly run: (cluster: NamespaceCluster) => Promise<void>;
}

async function play({ servers, transport, run }: Scenario): Promise<void> {
  const starting = lastStart.then(() => NamespaceCluster.start({ servers, transport }));
  lastStart = starting.catch(() => undefined);
  await using cluster = await starting;
  try {
    await run(cluster);
  } catch (error) {
    cluster.report();
    throw error;
  }
}

/** Both directions between the servers at `a` and `b`. */
function between(cluster: NamespaceCluster, a: number, b: number): LinkRule[] {
  const address = (index: number) => cluster.lab.hosts[index].address;
  return [{ from: address(a), to: address(b) }, { from: address(b), to: address(a) }];
}

/** Waits until the server at `observer` shows `value` for the server at `subject`. */
async function untilShown(
  cluster: NamespaceCluster,
  { observer, subject, key, value }: { observer: number; subject: number; key: string; value: string },
): Promise<void> {
  const [by, zone] = [observer, subject].map((index) => cluster.servers[index].settings.zone);
  await until(`${by} shows ${key} "${value}" for ${zone}`, TIMEOUT_MS, async () => {
    const seen = (await cluster.membersSeenBy(observer)).get(zone);
    if (seen?.metadata[key] !== value) throw new Error(JSON.stringify(seen));
    return true;
  });
}

/** Writes on one server, and returns the time from the acknowledgement until the other has the record. */
async function writeSeenAfterMs(cluster: NamespaceCluster, name: string, from: number, at: number): Promise<number> {
  const { templatevar_id: id } = await cluster.admins[from].create("/api/templatevars", { name, value: name });
  const arrived = () =>
    until(`${name} has replicated`, TIMEOUT_MS, () => cluster.admins[at].get(`/api/templatevars/${id}`));
  return (await timed(arrived)).elapsedMs;
}

async function assertWriteIsRelayed(cluster: NamespaceCluster, name: string, from: number, at: number): Promise<void> {
  const elapsedMs = await writeSeenAfterMs(cluster, name, from, at);
  console.log(`${name} was on the other side of the broken link ${elapsedMs} ms after its acknowledgement`);
  recordTiming("replicate around a broken link", elapsedMs);
}

/** Like `Promise.all`, but waits for all promises before it rejects. */
async function allOrFirstFailure(tasks: ReadonlyArray<Promise<unknown>>): Promise<void> {
  for (const result of await Promise.allSettled(tasks)) if (result.status === "rejected") throw result.reason;
}

/** Cuts the link between the first and the last of three servers. */
async function brokenLink(cluster: NamespaceCluster): Promise<void> {
  const logPositions = cluster.logPositions();
  const { transport } = cluster.servers[0].settings.cluster!;
  await cluster.lab.drop(between(cluster, 0, 2));
  const watch = throughout("All are alive everywhere", WATCH_MS, () => cluster.assertAllAlive());
  const rest = async () => {
    await assertWriteIsRelayed(cluster, `${transport}_at_once`, 0, 2);
    await untilShown(cluster, { observer: 0, subject: 2, key: "relayed", value: "true" });
    await untilShown(cluster, { observer: 2, subject: 0, key: "relayed", value: "true" });
    await assertWriteIsRelayed(cluster, `${transport}_there`, 0, 2);
    await assertWriteIsRelayed(cluster, `${transport}_back`, 2, 0);
  };
  await allOrFirstFailure([watch, rest()]);
  await cluster.lab.heal();
  await untilShown(cluster, { observer: 0, subject: 2, key: "relayed", value: "false" });
  await untilShown(cluster, { observer: 2, subject: 0, key: "relayed", value: "false" });
  await cluster.assertAllAlive();
  assert.deepEqual(cluster.changesSince(logPositions), []);
}

async function blockedPackets(cluster: NamespaceCluster): Promise<void> {
  const logPositions = cluster.logPositions();
  const [{ address: a }, { address: b }] = cluster.lab.hosts;
  const blocked = (observer: number, subject: number, value: string) =>
    untilShown(cluster, { observer, subject, key: "packets_blocked", value });

  await cluster.lab.drop([{ from: b, protocol: "udp" }, { to: b, protocol: "udp" }]);
  await Promise.all([blocked(0, 1, "true"), blocked(2, 1, "true"), blocked(1, 0, "true"), blocked(1, 2, "true")]);
  await assertWriteIsRelayed(cluster, "over_tcp", 1, 0);
  await throughout("All are alive over TCP", 5_000, () => cluster.assertAllAlive());
  await blocked(0, 2, "false");
  await cluster.lab.heal();
  await Promise.all([blocked(0, 1, "false"), blocked(2, 1, "false"), blocked(1, 0, "false"), blocked(1, 2, "false")]);

  // One way only: A's pings and A's acks are lost.
  await cluster.lab.drop([{ from: a, to: b, protocol: "udp" }]);
  await Promise.all([blocked(0, 1, "true"), blocked(1, 0, "true")]);
  await throughout("All are alive with packets one way", 5_000, () => cluster.assertAllAlive());
  await assertWriteIsRelayed(cluster, "against_the_one_way", 0, 1);
  await blocked(2, 1, "false");
  await cluster.lab.heal();
  await Promise.all([blocked(0, 1, "false"), blocked(1, 0, "false")]);
  assert.deepEqual(cluster.changesSince(logPositions), []);
}

async function blockedStreams(cluster: NamespaceCluster): Promise<void> {
  const streamsBlocked = async () => {
    const members: Array<{ metadata: Record<string, string> }> = await cluster.admins[0].get(
      "/api/cluster-info?opinions=1",
    );
    return members.find(({ metadata }) => metadata.self === "false")!.metadata.streams_blocked;
  };
  await cluster.lab.drop(between(cluster, 0, 1).map((rule) => ({ ...rule, protocol: "tcp" })));
  await until("The blocked port is shown", TIMEOUT_MS, async () => await streamsBlocked() === "true");
  await cluster.lab.heal();
  await until("The problem clears", TIMEOUT_MS, async () => await streamsBlocked() === "false");
}

/** Pauses the process during a probe, so that its deadline has passed when it resumes. */
async function pauseDuringProbe({ lab }: NamespaceCluster, { process, labHost: { address } }: NamespaceServer) {
  // It receives nothing, so its next datagram must be a probe.
  await lab.drop([{ from: address, protocol: "udp" }, { to: address }]);
  await until("It sends a probe", TIMEOUT_MS, async () => (await lab.dropped())[0] > 0);
  process.signal("SIGSTOP");
  await lab.heal();
}

async function pausedProcess(cluster: NamespaceCluster): Promise<void> {
  const sleeper = cluster.servers.at(-1)!;
  const { zone } = sleeper.settings;
  const others = cluster.servers.slice(0, -1);
  const logPositions = cluster.logPositions();
  await pauseDuringProbe(cluster, sleeper);
  const paused = performance.now();
  try {
    await Promise.all(
      others.map((other, index) =>
        until(
          `${other.settings.zone} marks the paused server dead`,
          PAUSE_MS,
          async () => (await cluster.membersSeenBy(index)).get(zone)?.state === "Dead",
        )
      ),
    );
    console.log(`The paused server was dead everywhere after ${Math.round(performance.now() - paused)} ms`);
    await throughout("The others stay as they are", PAUSE_MS - (performance.now() - paused), () => {});
  } finally {
    sleeper.process.signal("SIGCONT");
  }
  const { elapsedMs } = await timed(() => cluster.allAlive(TIMEOUT_MS));
  console.log(`All were alive everywhere ${elapsedMs} ms after the paused server woke`);
  recordTiming("rejoin after a pause", elapsedMs);
  await throughout("All stay alive", 5_000, () => cluster.assertAllAlive());
  const changes = cluster.changesSince(logPositions);
  assert.deepEqual(changes.filter((change) => change.zone !== zone), []);
  for (const { settings } of others) {
    assert.ok(changes.some(({ by, state }) => by === settings.zone && state === "dead"), "The logs report a death");
  }
}

async function lossyLinks(cluster: NamespaceCluster): Promise<void> {
  const logPositions = cluster.logPositions();
  await cluster.lab.drop([{ lossPercent: LOSS_PERCENT }]);
  await throughout("No member is declared dead", LOSS_MS, () => {
    const deaths = cluster.changesSince(logPositions).filter(({ state }) => state === "dead");
    assert.deepEqual(deaths, []);
  });
  const [lost] = await cluster.lab.dropped();
  assert.ok(lost > 0, "Packets must have been lost");
  const suspicions = cluster.changesSince(logPositions).filter(({ state }) => state === "suspect");
  console.log(`${LOSS_PERCENT} % loss for ${LOSS_MS / 1_000} s: ${suspicions.length} suspicions, no death`);
  await writeSeenAfterMs(cluster, "through_loss", 0, 3);
}

/** The longest first. */
const SCENARIOS: readonly Scenario[] = [
  { name: "20 % packet loss causes no false deaths", servers: 4, transport: "udp", run: lossyLinks },
  {
    name: "a process paused for 30 s causes no false deaths when it resumes",
    servers: 4,
    transport: "udp",
    run: pausedProcess,
  },
  { name: "a broken link is bypassed and reported (udp)", servers: 3, transport: "udp", run: brokenLink },
  { name: "a broken link is bypassed and reported (wss)", servers: 3, transport: "wss", run: brokenLink },
  { name: "blocked datagrams are shown and worked around", servers: 3, transport: "udp", run: blockedPackets },
  { name: "TCP that is blocked while idle is shown on demand", servers: 2, transport: "udp", run: blockedStreams },
];

Deno.test({
  name: "servers in network namespaces withstand bad networks",
  // The scenarios run concurrently.
  sanitizeOps: false,
  sanitizeResources: false,
  sanitizeExit: false,
  async fn(test) {
    const settings = { sanitizeOps: false, sanitizeResources: false, sanitizeExit: false };
    await Promise.all(
      SCENARIOS.map((scenario) => test.step({ ...settings, name: scenario.name, fn: () => play(scenario) })),
    );
  },
});
