import assert from "node:assert/strict";
import { until } from "../../../tools/local_cluster/deadline.ts";
import { tempDirectory } from "../../../tests/fakes/temp_directory.ts";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { silentLogger } from "../../base/mod.ts";
import { encodeArchive } from "./archive.ts";
import { BackupSchedule } from "./schedule.ts";

Deno.test("scheduled backups survive restarts and failures, and retention removes only this server's oldest", async () => {
  using directory = tempDirectory(), data = tempDirectory();
  const clock = new VirtualClock(Date.UTC(2026, 0, 5, 12));
  const foreign = ["knot-other-20200101T000000Z.backup", "knot-self-20990101T000000Z.backup", "notes.txt"];
  for (const name of foreign) Deno.writeTextFileSync(`${directory.path}/${name}`, "");
  let isFailing = false;
  const start = () =>
    new BackupSchedule({
      config: { dir: directory.path, intervalHours: 1, keep: 2, recipients: [] },
      nodeId: "self",
      createBackup: () =>
        isFailing
          ? ReadableStream.from([])
          : encodeArchive({ version: "", created_at: "", hostname: "", encrypt_check: "" }, []),
      isReady: () => true,
      listUrgent: () => [],
      onSaved: () => Promise.resolve(),
      diskFile: `${data.path}/backup-disk`,
      mountTables: { configured: `${data.path}/fstab`, mounted: `${data.path}/mounts` },
      clock,
      log: silentLogger,
    });
  const advance = async (minutes: number) => {
    clock.advance(minutes * 60_000);
    await until("the schedule is idle", 30_000, () => clock.timers === 1);
  };
  {
    await using _schedule = start();
    for (const minutes of [0, 60, 30]) await advance(minutes);
  }
  await using schedule = start();
  await advance(0);
  isFailing = true;
  await advance(30);
  assert.equal(schedule.lastSuccessMs, Date.UTC(2026, 0, 5, 13));
  isFailing = false;
  await advance(5);
  assert.equal(schedule.lastSuccessMs, Date.UTC(2026, 0, 5, 14, 5));
  assert.deepEqual(
    Array.from(Deno.readDirSync(directory.path), ({ name }) => name).sort(),
    [...foreign, "knot-self-20260105T130000Z.backup", "knot-self-20260105T140500Z.backup"].sort(),
  );
});

/** Starts a daily schedule that keeps one backup, in a directory whose disk is remembered as `mountPoint`. */
async function startDaily(directory: string, mountPoint?: string) {
  const clock = new VirtualClock(Date.UTC(2026, 0, 5, 12)), dir = `${directory}/disk/backups`;
  const state = { urgent: [] as string[], errors: [] as unknown[], isFailing: false };
  if (mountPoint) Deno.writeTextFileSync(`${directory}/backup-disk`, `${dir}\n${mountPoint}\n`);
  const schedule = new BackupSchedule({
    config: { dir, intervalHours: 24, keep: 1, recipients: [] },
    nodeId: "self",
    createBackup: () =>
      state.isFailing
        ? ReadableStream.from([])
        : encodeArchive({ version: "", created_at: "", hostname: "", encrypt_check: "" }, []),
    isReady: () => true,
    listUrgent: () => state.urgent,
    onSaved: () => Promise.resolve(void (state.urgent = [])),
    diskFile: `${directory}/backup-disk`,
    mountTables: { configured: `${directory}/fstab`, mounted: `${directory}/mounts` },
    clock,
    log: { ...silentLogger, error: (_message, fields) => state.errors.push(fields!.reason) },
  });
  const advance = async (delayMs: number) => {
    await new Promise((resolve) => setTimeout(resolve));
    clock.advance(delayMs);
    await until("the schedule is idle", 30_000, () => clock.timers === 1);
  };
  await advance(0);
  return { schedule, state, advance, dir, files: () => Array.from(Deno.readDirSync(dir), ({ name }) => name).sort() };
}

Deno.test("a new snapshot password gets an extra backup, which pushes out no regular one", async () => {
  using directory = tempDirectory();
  const { schedule, state, advance, files } = await startDaily(directory.path);
  await using _stop = schedule;
  for (const isFailing of [false, true, false]) {
    Object.assign(state, { urgent: ["repository"], isFailing });
    schedule.wake();
    await advance(3_000);
    assert.equal(state.urgent.length, isFailing ? 1 : 0);
  }
  assert.deepEqual(files(), ["knot-self-20260105T120000Z.backup", "knot-self-20260105T120009Z.extra.backup"]);
  await advance(24 * 3_600_000 - 9_000);
  assert.deepEqual(files(), ["knot-self-20260106T120000Z.backup"]);
});

Deno.test("no backup is written to the mount point of a disk that is not mounted", async () => {
  using directory = tempDirectory();
  const { schedule, state, advance, dir, files } = await startDaily(directory.path, `${directory.path}/disk`);
  await using _stop = schedule;
  assert.match(String(state.errors[0]), /The disk at .*\/disk is not mounted.*delete .*backup-disk/);
  assert.throws(() => Deno.statSync(dir), Deno.errors.NotFound);
  Deno.removeSync(`${directory.path}/backup-disk`);
  await advance(5 * 60_000);
  assert.equal(files().length, 1);
});
