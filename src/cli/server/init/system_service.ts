import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { SYSTEM_FILE } from "../../../config/mod.ts";
import { CommandFailure, readable } from "../../failure.ts";

/** A container engine that the service can be given access to. */
export type Engine = "docker" | "podman";

/** The systemd service of the Debian package, which runs as the user `knot` in the sandbox of `deploy/knot.service`. */
export interface SystemService {
  readonly uid: number;
  readonly gid: number;
  /** Checks whether a path is visible inside the sandbox. */
  canSee(path: string): boolean;
  /** Checks whether the service can read a file, given its user and its sandbox. */
  canRead(path: string): Promise<boolean>;
  /** Opens the sandbox for writing to a directory. */
  allowWrites(directory: string): Promise<void>;
  /** Gives the service access to an engine's socket, which is equivalent to root. */
  allowEngine(engine: Engine): Promise<void>;
  stop(): Promise<void>;
  /** Enables and restarts the service. Returns false if systemd is not running, as while an image is built. */
  restart(): Promise<boolean>;
}

/** The working directory and the backup directory of the service, which its unit makes writable. */
export const SERVICE_DIRECTORIES = { data: "/var/lib/knot", backups: "/var/backups/knot" } as const;

const UNIT_FILES = ["/etc", "/usr/lib", "/lib"].map((root) => `${root}/systemd/system/knot.service`);

/** Checks whether a path is hidden from the service by `ProtectHome=` or `PrivateTmp=`. */
function isHiddenFromService(path: string): boolean {
  return /^\/(home|root|run\/user|tmp|var\/tmp)(\/|$)/.test(path);
}

/** Returns the service that reads a configuration file, or undefined if none does. */
export async function findSystemService(configFile: string): Promise<SystemService | undefined> {
  if (configFile !== SYSTEM_FILE || !UNIT_FILES.some((file) => existsSync(file))) return undefined;
  const account = await execute("getent", "passwd", "knot");
  if (!account.success) return undefined;
  const [uid, gid] = account.output.split(":").slice(2, 4).map(Number);
  const hasSystemd = existsSync("/run/systemd/system");
  const systemctl = async (...args: string[]) => void (hasSystemd && await run("systemctl", ...args));
  const writeDropIn = async (path: string, text: string) => {
    await Deno.mkdir(dirname(path), { recursive: true, mode: 0o755 });
    await Deno.writeTextFile(path, text, { mode: 0o644 });
    await systemctl("daemon-reload");
  };
  return {
    uid,
    gid,
    canSee: (path) => !isHiddenFromService(path),
    canRead: async (path) =>
      !isHiddenFromService(path) && !isHiddenFromService(await Deno.realPath(path)) &&
      (Deno.uid() !== 0 || (await execute("runuser", "-u", "knot", "--", "test", "-r", path)).success),
    async allowWrites(directory) {
      if (Object.values(SERVICE_DIRECTORIES).some((own) => `${directory}/`.startsWith(`${own}/`))) return;
      // The leading dash lets the service start while that disk is missing. "%" would start a systemd specifier.
      const quoted = JSON.stringify(`-${directory}`).replaceAll("%", "%%");
      const name = directory.slice(1).replace(/[^a-z0-9]/gi, (c) => c === "/" ? "-" : `_${c.charCodeAt(0)}_`);
      await writeDropIn(`/etc/systemd/system/knot.service.d/${name}.conf`, `[Service]\nReadWritePaths=${quoted}\n`);
    },
    async allowEngine(engine) {
      const isInstalled = engine === "docker"
        ? (await execute("getent", "group", "docker")).success
        : existsSync("/usr/bin/podman");
      if (!isInstalled) throw new CommandFailure(`Cannot give the service access to ${engine}: install it first`);
      if (engine === "docker") return await run("usermod", "-aG", "docker", "knot");
      const dropIn = await Deno.readTextFile("/usr/share/knot/podman/knot.conf");
      await writeDropIn("/etc/systemd/system/podman.socket.d/knot.conf", dropIn);
      await systemctl("enable", "podman.socket");
      await systemctl("restart", "podman.socket");
    },
    stop: () => systemctl("stop", "knot.service"),
    async restart() {
      await systemctl("enable", "knot.service");
      await systemctl("restart", "knot.service");
      return hasSystemd;
    },
  };
}

async function run(program: string, ...args: string[]): Promise<void> {
  const { success, output } = await execute(program, ...args);
  if (!success) throw new CommandFailure(`"${[program, ...args].join(" ")}" failed: ${readable(output)}`);
}

async function execute(program: string, ...args: string[]): Promise<{ success: boolean; output: string }> {
  const env = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" }; // After "su" without a dash, the PATH lacks sbin.
  const { success, stdout, stderr } = await new Deno.Command(program, { args, env }).output();
  return { success, output: new TextDecoder().decode(success ? stdout : stderr) };
}
