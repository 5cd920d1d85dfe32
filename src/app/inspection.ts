import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { systemClock as clock, withTimeout } from "../base/mod.ts";
import type { ClusterNode } from "../cluster/node/mod.ts";
import type { KnotConfig } from "../config/mod.ts";
import { digestSettings, Inspection } from "../ops/admin/mod.ts";
import type { BackupSchedule } from "../ops/backup/mod.ts";
import { measureDisk } from "../runtime/disks/mod.ts";
import { type DriverRegistry, openEngine, usableBytes } from "../runtime/drivers/mod.ts";
import type { SnapshotBackend } from "../runtime/snapshots/mod.ts";

/** All tests run concurrently, and must end before the admin request times out after 30 s. */
const TEST_TIMEOUT_MS = 20_000;

/** The parts of a running server that {@link createInspector} tests. */
export interface InspectorDeps {
  readonly node: ClusterNode;
  readonly drivers: DriverRegistry;
  readonly snapshotBackend: SnapshotBackend;
  readonly backups: BackupSchedule | undefined;
  readonly probePath: string;
  /** The public URL, with the actual port. */
  readonly url: string;
}

/** Returns a function that inspects the running server. Concurrent calls share one run, and so its test files. */
export function createInspector(config: KnotConfig, deps: InspectorDeps): () => Promise<Inspection> {
  const { node, drivers: registry, backups, probePath, url } = deps, startedAtMs = clock.wallMs();
  const inspect = async (): Promise<Inspection> => {
    const drivers = ["docker", "podman", "nomad", "kubernetes"].flatMap((name) => registry.find(name) ?? []);
    const [probed, snapshotTest, backup] = await Promise.all([
      Promise.all(drivers.map((driver) => testDriver(config, driver.name, () => driver.probe()))),
      testSnapshots(deps),
      inspectBackups(config, { nodeId: node.status().nodeId }),
    ]);
    const engineDirectories = drivers.flatMap((driver) => [driver.storageDirectory ?? "", driver.layerDirectory ?? ""]);
    return {
      settings: { ...settingsOf(config), url },
      drivers: probed,
      disks: await measureDisks(config, engineDirectories),
      backup: { ...backup, error: backup.error ?? backups?.lastError },
      running: { startedAtMs, settingDigests: digestSettings(config), probePath, snapshotTest },
    };
  };
  let current: Promise<Inspection> | undefined;
  return () => current ??= inspect().finally(() => current = undefined);
}

/** Inspects the machine of a stopped server as the current user, without writing anything. */
export async function inspectOffline(config: KnotConfig): Promise<Inspection> {
  const engines = (["docker", "podman"] as const).filter((name) => config.server[name].host !== "");
  const drivers = await Promise.all(engines.map((name) =>
    testDriver(config, name, async () => {
      using engine = openEngine({ name, ...config.server[name] });
      await engine.info();
    })
  ));
  const disks = await measureDisks(config, []);
  return { settings: settingsOf(config), drivers, disks, backup: await inspectBackups(config) };
}

function settingsOf({ server }: KnotConfig): Inspection["settings"] {
  const absolute = (path: string) => path && resolve(path);
  const tls = { certFile: absolute(server.tls.certFile), caFile: absolute(server.tls.caFile) };
  return Inspection.shape.settings.parse({ ...server, tls }); // Parsing drops all other settings, and so the secrets.
}

async function testDriver({ server }: KnotConfig, name: string, probe: () => Promise<void>) {
  const isExplicit = (name !== "docker" && name !== "podman") || server[name].host !== "auto";
  return { name, isExplicit, ...await attempt(probe) };
}

/** Checks that restic can be run, which every host of a cluster with snapshots needs, and that the storage works. */
async function testSnapshots({ node, snapshotBackend: { store, workers } }: InspectorDeps) {
  const stores = node.status().members.filter(({ metadata }) => metadata?.services?.snapshotStorage);
  if (store !== undefined) {
    return stores.some(({ self }) => self) ? await attempt(() => store.test("write")) : undefined;
  }
  return stores.length > 0 ? await attempt(() => workers.prepare()) : undefined;
}

/** Finds the newest backup. A running server also tests a write, and ignores other servers' files. */
async function inspectBackups({ server: { backup: { dir } } }: KnotConfig, running?: { nodeId: string }) {
  let newestAtMs: number | undefined;
  const { error } = await attempt(async () => {
    if (dir === "" || !existsSync(dir)) return;
    const prefix = `knot-${running?.nodeId.slice(-12) ?? ""}`;
    for await (const { name } of Deno.readDir(dir)) {
      if (!name.startsWith(prefix) || !/\.backup(\.age)?$/.test(name)) continue;
      newestAtMs = Math.max(newestAtMs ?? 0, (await Deno.stat(join(dir, name))).mtime?.getTime() ?? 0);
    }
    if (running !== undefined) await Deno.remove(await Deno.makeTempFile({ dir, prefix: ".write-test-" }));
  });
  return { newestAtMs, error };
}

function measureDisks({ server }: KnotConfig, further: readonly string[]): Promise<Inspection["disks"]> {
  const paths = [server.dataDir, server.snapshots.dir, server.backup.dir, ...further].filter(Boolean);
  const nearestExisting = (path: string): string => existsSync(path) ? path : nearestExisting(dirname(path));
  return Promise.all([...new Set(paths.map((path) => resolve(path)))].map(async (path) => {
    const usage = await withTimeout(clock, TEST_TIMEOUT_MS / 4, measureDisk(nearestExisting(path)));
    return { path, usage: usage && { ...usage, isFull: usableBytes(usage) === 0 } };
  }));
}

async function attempt(test: () => Promise<void>): Promise<{ error?: string }> {
  const result = test().then(() => ({}), (cause: Error) => ({ error: cause.message }));
  return await withTimeout(clock, TEST_TIMEOUT_MS, result) ?? { error: `no result after ${TEST_TIMEOUT_MS / 1000} s` };
}
