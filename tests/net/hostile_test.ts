import assert from "node:assert/strict";
import { HELLO_BYTES, HELLO_RESPONSE_BYTES } from "../../src/cluster/wire/handshake.ts";
import { HEADER_BYTES, headerOf, type MessageType } from "../../src/cluster/wire/header.ts";
import { type ApiClient, type Cluster, clusterTest, knot, Server, until } from "../support/mod.ts";
import { recordTiming } from "../support/timings.ts";

const RANDOM_PACKETS = 10_000;
const PACKET_BYTES_MAX = 1_400;
const STREAMS = 200;

/** Maximum memory growth after the attack. */
const GROWTH_BYTES_MAX = 20 * 2 ** 20;

/** Maximum log lines, so that an attack cannot fill the disk. */
const LOG_LINES_MAX = 60;

const TIMEOUT_MS = 20_000;

const FORGED_PER_SECOND = 5_000;
const FLOOD_MS = 6_000;

/** Initial bytes from broken or hostile peers. */
const OPENINGS: readonly Uint8Array<ArrayBuffer>[] = [
  new Uint8Array(0), // Connects, and is silent.
  Uint8Array.of(0x6b), // A partial header.
  Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0), // A length of 4 GiB.
  Uint8Array.of(0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff),
  new TextEncoder().encode("GET /cluster HTTP/1.1\r\nHost: knot\r\n\r\n"),
  crypto.getRandomValues(new Uint8Array(40)),
  crypto.getRandomValues(new Uint8Array(4_096)),
];

/** Headers of unauthenticated upgrade requests. */
const BAD_UPGRADES: ReadonlyArray<Record<string, string>> = [
  {},
  { "sec-websocket-protocol": "knot1, garbage" },
  { upgrade: "nonsense", connection: "upgrade" },
];

/** Random packets of random lengths, as fast as one socket takes them. */
async function sendRandomPackets(port: number): Promise<void> {
  const socket = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 0 });
  try {
    for (let sent = 0; sent < RANDOM_PACKETS; sent++) {
      const packet = crypto.getRandomValues(new Uint8Array(1 + Math.floor(Math.random() * PACKET_BYTES_MAX)));
      await socket.send(packet, { transport: "udp", hostname: "127.0.0.1", port });
    }
  } finally {
    socket.close();
  }
}

/** Opens streams with each invalid opening, then closes them. Refused and reset connections are acceptable. */
async function openBadStreams(port: number): Promise<void> {
  const streams: Deno.TcpConn[] = [];
  for (let index = 0; index < STREAMS; index++) {
    const stream = await Deno.connect({ hostname: "127.0.0.1", port }).catch(() => undefined);
    if (stream === undefined) continue;
    streams.push(stream);
    const opening = OPENINGS[index % OPENINGS.length];
    if (opening.length > 0) await stream.write(opening).catch(() => {});
  }
  for (const stream of streams) stream.close();
}

/** Asserts that all servers see each other as alive. */
async function undisturbed(admins: readonly ApiClient[], count: number): Promise<void> {
  for (const admin of admins) {
    const members: Array<{ state: string }> = await admin.get("/api/cluster-info");
    assert.deepEqual(members.map(({ state }) => state), Array(count).fill("Alive"), admin.url);
  }
}

async function warmUp(admin: ApiClient): Promise<void> {
  for (let request = 0; request < 300; request++) await admin.get("/api/users");
}

async function attack(
  cluster: Cluster,
  { port, attacks }: { port: number; attacks: ReadonlyArray<(port: number) => Promise<void>> },
): Promise<void> {
  const admins = await cluster.signIn();
  await cluster.allAlive(admins);
  await warmUp(admins[0]);
  const { process } = cluster.servers[0];
  const bytesBefore = await process.residentBytes();
  const linesBefore = process.lineCount;

  for (const run of attacks) {
    await run(port);
    await undisturbed(admins, cluster.servers.length);
  }

  const name = `after-${port}`;
  await admins[0].create("/api/groups", { name });
  await until("The cluster still replicates", TIMEOUT_MS, () => admins[1].get(`/api/groups/${name}`));
  const grown = () => process.residentBytes().then((bytes) => bytes - bytesBefore);
  await until("Memory returns to its baseline", TIMEOUT_MS, async () => {
    const bytes = await grown();
    if (bytes > GROWTH_BYTES_MAX) throw new Error(`${Math.round(bytes / 2 ** 20)} MiB above before`);
    return true;
  });
  const lines = process.lineCount - linesBefore;
  console.log(`Memory ${Math.round(await grown() / 2 ** 20)} MiB above before, ${lines} log lines`);
  assert.ok(lines > 0, "the attack is logged");
  assert.ok(lines <= LOG_LINES_MAX, `${lines} log lines:\n${process.lines.slice(-lines).join("\n")}`);
}

clusterTest(
  "garbage on the UDP and TCP ports leaves the cluster undisturbed",
  { servers: 3, transport: "udp" },
  (cluster) =>
    attack(cluster, {
      port: cluster.servers[0].settings.cluster!.clusterPort,
      attacks: [sendRandomPackets, openBadStreams],
    }),
);

/** Builds packets of every type with valid headers and random contents. */
function forgedPackets(): Uint8Array[] {
  const lengths: ReadonlyArray<readonly [form: MessageType, bytes: number]> = [
    ["hello", HELLO_BYTES],
    ["response", HELLO_RESPONSE_BYTES],
    ["response_to_new", HELLO_RESPONSE_BYTES],
    ["sealed", 200],
    ["lost", HEADER_BYTES + 4],
  ];
  return Array.from({ length: 500 }, (_, at) => {
    const [form, bytes] = lengths[at % lengths.length];
    const packet = crypto.getRandomValues(new Uint8Array(bytes));
    packet.set(headerOf("datagram", form));
    return packet;
  });
}

/** Sends packets at `perSecond` until stopped, and returns the achieved rate. */
function flood(port: number, { packets, perSecond }: { packets: Uint8Array[]; perSecond: number }) {
  const socket = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 0 });
  const startedMs = performance.now();
  let sent = 0;
  let isOver = false;
  const done = (async () => {
    while (!isOver) {
      const due = (performance.now() - startedMs) / 1_000 * perSecond;
      for (; sent < due; sent++) {
        await socket.send(packets[sent % packets.length], { transport: "udp", hostname: "127.0.0.1", port });
      }
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    socket.close();
    return sent / (performance.now() - startedMs) * 1_000;
  })();
  return () => {
    isOver = true;
    return done;
  };
}

/** Measures the median read latency and the server's median probe round-trip time. */
async function timesOf(admin: ApiClient): Promise<{ readMs: number; probeMs: number }> {
  const reads: number[] = [], probes: number[] = [];
  for (const untilMs = performance.now() + FLOOD_MS; performance.now() < untilMs;) {
    const startedMs = performance.now();
    const members: Array<{ metadata: { round_trip_ms?: string; self: string } }> = await admin.get("/api/cluster-info");
    reads.push(performance.now() - startedMs);
    for (const { metadata } of members) if (metadata.self !== "true") probes.push(Number(metadata.round_trip_ms));
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  const middle = (times: number[]) => times.sort((a, b) => a - b)[times.length >> 1];
  return { readMs: middle(reads), probeMs: middle(probes) };
}

clusterTest(
  `${FORGED_PER_SECOND} forged packets a second interrupt neither reads nor probes`,
  { servers: 3, transport: "udp" },
  async (cluster) => {
    const admins = await cluster.signIn();
    await cluster.allAlive(admins);
    await warmUp(admins[0]);
    const quiet = await timesOf(admins[0]);
    const { clusterPort } = cluster.servers[0].settings.cluster!;
    const stop = flood(clusterPort, { packets: forgedPackets(), perSecond: FORGED_PER_SECOND });
    const busy = await timesOf(admins[0]);
    const perSecond = Math.round(await stop());
    const shown = (times: typeof quiet) => `read ${times.readMs.toFixed(1)} ms, probe ${times.probeMs.toFixed(1)} ms`;
    console.log(`Quiet: ${shown(quiet)}. With ${perSecond} forged packets a second: ${shown(busy)}`);
    recordTiming("forged packets, planned over sent (ratio)", FORGED_PER_SECOND / perSecond);
    recordTiming("slowdown under forged packets (ratio)", (busy.readMs - 1) / quiet.readMs);
    recordTiming("slowdown under forged packets (ratio)", (busy.probeMs - 1) / quiet.probeMs);
    await undisturbed(admins, 3);
  },
);

clusterTest("garbage on the HTTP port does not disrupt the server", {
  servers: 2,
  transport: "wss",
}, async (cluster) => {
  const admins = await cluster.signIn();
  await cluster.allAlive(admins);
  const { port } = cluster.servers[0].settings;
  await openBadStreams(port);
  for (const headers of BAD_UPGRADES) {
    const response = await cluster.servers[0].api.request("GET", "/cluster", undefined, headers);
    assert.ok(response.status < 500, `/cluster returned ${response.status}`);
  }
  await undisturbed(admins, 2);
});

clusterTest("a server with a different key cannot join, and both sides log the reason", {
  servers: 2,
  transport: "udp",
}, async (
  cluster,
) => {
  const admins = await cluster.signIn();
  await cluster.allAlive(admins);
  const [known, other] = cluster.servers;
  await other.stop();
  const linesBefore = known.process.lineCount;
  const key = (await knot(["genkey"])).stdout.trim();
  const outsider = new Server({
    ...other.settings,
    directory: `${other.settings.directory}-outsider`,
    zone: "outsider",
    cluster: { ...other.settings.cluster!, key },
  });
  try {
    await outsider.start();
    for (const { process, settings } of [known, outsider]) {
      const lines = () => process.lines.filter((line) => /cluster key/i.test(line));
      await until(`${settings.zone} logs the key mismatch`, TIMEOUT_MS, () => lines().length > 0);
      assert.ok(
        lines().every((line) => !line.includes(key) && !line.includes(cluster.key)),
        "keys stay out of the log",
      );
    }
    const zones = (await admins[0].get("/api/cluster-info"))
      .map(({ metadata }: { metadata: { zone: string } }) => metadata.zone);
    assert.ok(!zones.includes("outsider"), `members: ${zones.join(", ")}`);
    assert.ok(known.process.lineCount - linesBefore <= LOG_LINES_MAX);
  } finally {
    await outsider.kill();
  }
  await other.start();
  await cluster.allAlive(admins);
});
