/** The individual measurements, each on one route. */
import assert from "node:assert/strict";
import { connect } from "node:http2";
import { buffer } from "node:stream/consumers";
import { pause, systemClock } from "../../src/base/mod.ts";
import { ADMIN, timed } from "../../tests/support/mod.ts";
import type { NamespaceCluster } from "../../tests/support/netns/mod.ts";
import { echoMs } from "../access/ssh.ts";
import { quantile } from "../membership/row.ts";
import { MODULE_BYTES, type Route } from "./fixture.ts";

const KEYSTROKES = 21;
const MODULES = 300;
const IDLE_MS = 30_000;
const SLOW_START_MS = 3_000;
const SAMPLE_MS = 6_000;

async function medianMs(run: () => Promise<unknown>): Promise<number> {
  const samples: number[] = [];
  while (samples.length < 3) samples.push((await timed(run)).elapsedMs);
  return quantile(samples, 0.5);
}

/** Times `ssh HOST true`. */
export function loginMs({ machine, sshHost }: Route): Promise<number> {
  return medianMs(() => machine.run(`ssh ${sshHost} true`));
}

/** Returns the MB/s of one upload and one download, including the logins. */
export async function scpRates({ machine, sshHost, file }: Route, megabytes: number): Promise<number[]> {
  const rate = async (paths: string) => megabytes * 1_000 / (await timed(() => machine.run(`scp ${paths}`))).elapsedMs;
  const [original, copy] = [`${sshHost}.original`, `${sshHost}.copy`];
  await machine.run(`head -c ${megabytes * 1e6} /dev/urandom >${original}`);
  const rates = [await rate(`${original} ${sshHost}:${file}`), await rate(`${sshHost}:${file} ${copy}`)];
  await machine.run(`cmp ${original} ${copy}`);
  return rates;
}

/** Starts endless downloads, each on its own SSH connection. Returns a function that reads their total bytes. */
async function startDownloads(
  stack: AsyncDisposableStack,
  { machine, sshHost }: Route,
  count: number,
): Promise<() => number> {
  let bytes = 0;
  await Promise.all(Array.from({ length: count }, async () => {
    const { stdout } = stack.use(machine.spawn(`ssh ${sshHost} dd if=/dev/zero bs=64k`));
    for await (const _first of stdout.values({ preventCancel: true })) break;
    void stdout.pipeTo(new WritableStream({ write: (chunk) => void (bytes += chunk.length) }));
  }));
  await pause(systemClock, SLOW_START_MS);
  return () => bytes;
}

/** Returns the median keystroke echo while another connection downloads. */
export async function echoBesideDownloadMs(route: Route): Promise<number> {
  await using stack = new AsyncDisposableStack();
  await startDownloads(stack, route, 1);
  return await echoMs(route.machine, route.sshHost, KEYSTROKES);
}

/** Returns the total MB/s of six concurrent downloads. */
export async function sixDownloadsRate(route: Route): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const bytes = await startDownloads(stack, route, 6);
  const before = bytes();
  const { elapsedMs } = await timed(() => pause(systemClock, SAMPLE_MS));
  return (bytes() - before) / elapsedMs / 1_000;
}

/** Times a document followed by its modules on one HTTP/2 connection: reloaded, and after a pause. */
export async function pageLoadMs({ url, headers }: Route): Promise<number[]> {
  const session = connect(url, { rejectUnauthorized: false, settings: { initialWindowSize: 6 << 20 } });
  session.once("connect", () => session.setLocalWindowSize(15 << 20)); // Chromium's windows.
  const get = async (path: string) =>
    assert.equal((await buffer(session.request({ ...headers, ":path": path }))).length, MODULE_BYTES);
  const load = () =>
    get("/").then(() => Promise.all(Array.from({ length: MODULES }, (_, index) => get(`/${index}.js`))));
  try {
    await load();
    const reloadMs = await medianMs(load);
    await pause(systemClock, IDLE_MS);
    return [reloadMs, (await timed(load)).elapsedMs];
  } finally {
    session.destroy();
  }
}

/**
 * Makes the configured server drop the client's packets. Returns the extra time of the first `spaces list`, and of
 * later ones, over a client that is pinned to the remaining server.
 */
export async function failoverMs(
  { servers: [near, distant] }: NamespaceCluster,
  { machine }: Route,
): Promise<number[]> {
  const unpinned = (command: string) => machine.run(`unset KNOT_SERVER KNOT_TOKEN; ${command}`);
  const nft = (command: string) => machine.run(`ip netns exec ${near.labHost.namespace} nft '${command}'`);
  const list = () => unpinned("knot spaces list");
  const baselineMs = await medianMs(() => machine.run(`KNOT_SERVER=${distant.url} knot spaces list`));
  await unpinned(`echo ${ADMIN.password} | knot connect ${near.url} --email ${ADMIN.email}; knot spaces list`);
  await nft(
    `table inet down { chain input { type filter hook input priority 0; tcp dport ${near.settings.port} drop; }; }`,
  );
  try {
    return [(await timed(list)).elapsedMs - baselineMs, await medianMs(list) - baselineMs];
  } finally {
    await nft("delete table inet down");
  }
}
