import { formatBytes, formatRfc3339 } from "../../../base/mod.ts";
import { failed, NEEDS_SERVER, ok, type Result, skipped, type Subject, warning } from "./result.ts";

const HOUR_MS = 3_600_000;
/** A disk with less than this share free, and less than {@link LOW_DISK_BYTES}, will be full soon. */
const LOW_DISK_SHARE = 0.05;
const LOW_DISK_BYTES = 10 * 1024 ** 3;
/** The errors of an engine that was only looked for. The packaged service may not enter /run/user at all. */
const NOT_INSTALLED = /No such file or directory|\(rootless\).*Permission denied/;

/** Checks that a runtime for spaces responds. One that was only looked for may be missing while another works. */
export function checkEngine({ drivers, running }: Subject): Result[] {
  if (drivers.length === 0) {
    return running === undefined ? [NEEDS_SERVER] : [warning(
      "Every container engine is disabled, so this server runs no spaces",
      'To run spaces here, set server.docker.host or server.podman.host to "auto".',
    )];
  }
  const hasWorking = drivers.some(({ error }) => error === undefined);
  const results = drivers.flatMap(({ name, isExplicit, error }) => {
    if (error === undefined) {
      return running ? ok(`${name} responds`) : skipped(`${name} responds to this user; the server's is not checked`);
    }
    if (!isExplicit && error.split("; ").every((attempt) => NOT_INSTALLED.test(attempt))) return [];
    const remedy = /permission denied/i.test(error) && ["docker", "podman"].includes(name)
      ? `Give the server's user access to the socket. With the package: sudo knot init --engine ${name} --yes`
      : `Start ${name}, or correct its address under [server.${name}].`;
    return (isExplicit || !hasWorking ? failed : warning)(error, remedy);
  });
  if (results.length > 0) return results;
  const remedy = "Install one. With the package, then run: sudo knot init --engine docker --yes (or podman)";
  return [failed("Neither Docker nor Podman was found", remedy)];
}

/** Checks the free space under each directory that the server or its engine writes to. */
export function checkDisks({ disks }: Subject): Result[] {
  return disks.map(({ path, usage }) => {
    if (usage === undefined) return skipped(`Cannot measure the disk of ${path}`);
    const { freeBytes, totalBytes, isFull } = usage;
    const message = `${path} has ${formatBytes(freeBytes)} of ${formatBytes(totalBytes)} free`;
    const remedy = "Delete files or unused volumes, or enlarge the disk.";
    if (isFull) return failed(message, remedy);
    return freeBytes < Math.min(totalBytes * LOW_DISK_SHARE, LOW_DISK_BYTES) ? warning(message, remedy) : ok(message);
  });
}

/** Checks that the backup directory is writable and has a recent backup. */
export function checkBackups({ settings: { backup: { dir, intervalHours } }, backup, running, io }: Subject): Result[] {
  if (dir === "") return [warning("This server takes no backups", "Run: knot init --backup-dir DIRECTORY")];
  const remedy = `Let the server's user write to ${dir}, then restart the server. With the package: ` +
    `sudo knot init --backup-dir ${dir} --yes`;
  if (backup.error !== undefined) return [failed(`Cannot write backups to ${dir}: ${backup.error}`, remedy)];
  if (backup.newestAtMs === undefined) return [skipped(`${dir} has no backup yet; the first follows the setup`)];
  const message = `The newest backup in ${dir} is from ${formatRfc3339(backup.newestAtMs)}`;
  if (io.nowMs() - backup.newestAtMs > (intervalHours + 1) * HOUR_MS) {
    return [failed(`${message}, but one is due every ${intervalHours} h`, "Start the server, and check its log.")];
  }
  return running === undefined ? [ok(message), skipped(`Writing to ${dir} is not checked`)] : [ok(message)];
}

/** Checks that the cluster stores snapshots, and that this server can take part. */
export function checkSnapshots({ settings: { snapshots: { dir } }, running, status }: Subject): Result[] {
  if (running === undefined || status === undefined) return [NEEDS_SERVER];
  const stores = status.members.filter(({ metadata }) => metadata?.services?.snapshotStorage);
  if (dir === "" && stores.length === 0) {
    return [warning("No server stores snapshots of spaces", "Run: knot init --snapshots-dir DIRECTORY")];
  }
  if (running.snapshotTest === undefined) return [skipped("The server has not opened its snapshot storage yet")];
  const { error } = running.snapshotTest;
  // The list of cluster problems reports a failure that the server has already noticed.
  if (error !== undefined && stores.some(({ self, metadata }) => self && metadata?.services?.snapshotStorageError)) {
    return [];
  }
  if (error !== undefined) return [failed(error, 'See "Troubleshooting" in docs/snapshot-storage.md.')];
  const storedOn = `snapshots are stored on ${stores.map(({ label }) => label).join(", ")}`;
  return [ok(`restic runs, ${dir === "" ? "" : "this server's storage is writable, "}and ${storedOn}`)];
}

/** Checks the clock against the peers' or, without any, asks systemd whether it is synchronized. */
export async function checkClock({ status }: Subject): Promise<Result[]> {
  if (status?.members.some(({ self, state, relayed }) => !self && state === "alive" && !relayed)) {
    return [ok("The clock agrees with the other servers'")];
  }
  const args = ["show", "--property=NTPSynchronized", "--value"];
  let answer = "";
  try {
    answer = new TextDecoder().decode((await new Deno.Command("timedatectl", { args }).output()).stdout).trim();
  } catch {
    // The machine has no systemd.
  }
  if (answer === "yes") return [ok("The clock is synchronized by NTP")];
  if (answer === "no") return [warning("The clock is not synchronized", "Run: sudo timedatectl set-ntp true")];
  return [skipped("There is no peer to compare the clock with, and timedatectl gave no answer")];
}
