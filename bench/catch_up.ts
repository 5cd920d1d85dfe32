/**
 * Measures how a restarted server catches up over a slow link, and beside a peer that is reachable by UDP only.
 * Needs root, nftables and iproute2. Usage: `deno task bench catch-up [slow-link|udp-only]`.
 */
import { Buffer } from "node:buffer";
import { deflateSync } from "node:zlib";
import { pause, systemClock } from "../src/base/mod.ts";
import { loadRecords, timed, until } from "../tests/support/mod.ts";
import { NamespaceCluster, namespacesUnavailableReason } from "../tests/support/netns/mod.ts";
import { type Row, seconds } from "./membership/row.ts";

const SERVERS = 4;
const MISSED_RECORDS = 15_000;
const COPIES_MAX = 1.3;
const RESTARTS = 12;
const CATCH_UP_MS_MAX = 3_000;
const DEADLINE_MS = 180_000;
/** Duplicates that are still in flight after the catch-up count too. */
const DRAIN_MS = 5_000;

const SCENARIOS = { "slow-link": slowLink, "udp-only": udpOnlyPeer };

/** Runs the named scenarios, or all. Returns the exit code: 1 if a target is missed. */
export async function benchCatchUp(names: readonly string[]): Promise<number> {
  const unknown = names.find((name) => !Object.hasOwn(SCENARIOS, name));
  const obstacle = unknown === undefined ? await namespacesUnavailableReason() : `has no scenario "${unknown}"`;
  if (obstacle !== undefined) {
    console.error(`The catch-up benchmark ${obstacle}`);
    return 2;
  }
  let exitCode = 0;
  for (const [name, measure] of Object.entries(SCENARIOS)) {
    if (names.length > 0 && !names.includes(name)) continue;
    const { what, measured, must, passed, from } = await measure();
    console.log(`${passed ? "ok  " : "FAIL"} ${what}: ${measured} (target: ${must})\n     ${from}`);
    if (!passed) exitCode = 1;
  }
  return exitCode;
}

async function slowLink(): Promise<Row> {
  await using cluster = await NamespaceCluster.start({ servers: SERVERS, transport: "wss" });
  const [returning, ...peers] = cluster.servers;
  await returning.stop();
  const { records } = await loadRecords(peers, { count: MISSED_RECORDS });
  const copyBytes = deflateSync(Buffer.concat(records.map(({ packed }) => packed))).length;
  await cluster.lab.throttle(0, { kilobitsPerSecond: 2_000 });
  const [before] = await cluster.lab.traffic();
  const logPositions = cluster.logPositions().with(0, 0);

  await returning.start();
  const { elapsedMs } = await timed(() =>
    // Polled through a peer, to keep the requests off the measured link.
    until("The server catches up", DEADLINE_MS, async () =>
      (await cluster.membersSeenBy(1)).get(returning.settings.zone)?.metadata.in_sync === "true")
  );
  await pause(systemClock, DRAIN_MS);

  const [after] = await cluster.lab.traffic();
  const copies = (after.receivedBytes - before.receivedBytes) / copyBytes;
  const count = (state: string) => cluster.changesSince(logPositions).filter((change) => change.state === state).length;
  return {
    what: "catch-up over wss at 2 Mbit/s",
    must: `at most ${COPIES_MAX} copies, nobody declared dead`,
    measured: `${copies.toFixed(2)} copies, ${count("dead")} declared dead, ${count("suspect")} suspected`,
    passed: copies <= COPIES_MAX && count("dead") === 0,
    from: `${MISSED_RECORDS} records in ${seconds(elapsedMs)}; one deflated copy is ${copyBytes} bytes`,
  };
}

async function udpOnlyPeer(): Promise<Row> {
  await using cluster = await NamespaceCluster.start({ servers: SERVERS, transport: "udp" });
  const [restarted, , { labHost: { address } }] = cluster.servers;
  const [reader, writer] = cluster.admins;
  await cluster.lab.drop([{ from: address, protocol: "tcp" }, { to: address, protocol: "tcp" }]);
  const durationsMs: number[] = [];
  for (let attempt = 0; attempt < RESTARTS; attempt++) {
    await restarted.stop();
    const { group_id } = await writer.create("/api/groups", { name: `missed-${attempt}` });
    await restarted.start();
    const arrival = () => until("The group arrives", DEADLINE_MS, () => reader.get(`/api/groups/${group_id}`));
    durationsMs.push((await timed(arrival)).elapsedMs);
  }
  const inTime = durationsMs.filter((ms) => ms < CATCH_UP_MS_MAX).length;
  return {
    what: "catch-up beside a UDP-only peer",
    must: `always under ${seconds(CATCH_UP_MS_MAX)}`,
    measured: `${inTime} of ${RESTARTS}, slowest ${seconds(Math.max(...durationsMs))}`,
    passed: inTime === RESTARTS,
    from: `milliseconds after the server's first HTTP response: ${durationsMs.join(", ")}`,
  };
}
