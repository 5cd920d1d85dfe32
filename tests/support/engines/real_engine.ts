import { directClient } from "../../../src/base/mod.ts";
import { type EngineName, openEngine } from "../../../src/runtime/drivers/mod.ts";
import { imitateDocker29 } from "./docker29_proxy.ts";
import { podman5 } from "./podman5.ts";

/** Docker is up in two seconds on an idle machine. */
const START_MS_MAX = 60_000;
const POLL_MS = 50;
/** A busybox image. Podman gives every imported image this registry and tag. */
export const TEST_IMAGE = "localhost/knot-test:latest";

/**
 * An engine to test. `docker` and `podman` are the installed ones. `podman5` is conda-forge's, and `docker29` is the
 * installed Docker behind a proxy that imitates version 29.
 */
export type EngineVariant = EngineName | "podman5" | "podman5-rootless" | "docker29";

/** A temporary container engine. Disposing of it removes all its processes and mounts. */
export interface RealEngine extends AsyncDisposable {
  readonly name: EngineName;
  /** For `server.docker.host` and `server.podman.host`. */
  readonly host: string;
  /** Simulates a power loss: kills the engine and its containers, then starts the engine on the same data. */
  restart(): Promise<void>;
}

/**
 * Starts Docker or Podman in its own namespaces, with {@link TEST_IMAGE}. Requires root and Debian's packages
 * `busybox-static` and either `docker.io`, or `podman` and `runc`.
 *
 * @param options `prelude` is a shell command that runs in the namespaces before the engine; `networkNamespace` names an
 * existing namespace to use instead of an empty one
 */
export async function startEngine(
  variant: EngineVariant,
  { volumeDiskBytes, prelude = ":", networkNamespace }: {
    networkNamespace?: string;
    volumeDiskBytes?: number;
    prelude?: string;
  } = {},
): Promise<RealEngine> {
  const name = variant.startsWith("docker") ? "docker" : "podman";
  const directory = await Deno.makeTempDir({ prefix: `knot-${name}-` });
  const socket = `${directory}/engine.sock`;
  // Unless its data directory is a mount point, Docker mounts it over itself, which would hide the disk below it.
  const mountDisk = volumeDiskBytes
    ? `mkdir -p data/volumes; mount --bind data data; mount -t tmpfs -o size=${volumeDiskBytes} tmpfs data/volumes; `
    : "";
  const { command, files } = variant.startsWith("podman5")
    ? podman5(podman(directory, socket), { directory, isRootless: variant === "podman5-rootless" })
    : { docker, podman }[name](directory, socket);
  for (const [file, text] of Object.entries(files)) await Deno.writeTextFile(`${directory}/${file}`, text);
  // The inner shell is PID 1 of the namespaces. EOF on its stdin ends them, even if the test crashes; a line restarts them.
  const inside =
    `ip link set lo up; mount -t tmpfs tmpfs /run; ${prelude}; ${mountDisk}${command} >>${directory}/log 2>&1 & read line`;
  const network = networkNamespace ? `nsenter --net=/run/netns/${networkNamespace}` : "--net";
  const sandbox = `unshare --pid --fork --mount --mount-proc ${network} sh -c '${inside}'`;
  const process = new Deno.Command("sh", {
    args: ["-c", `trap : INT; while ${sandbox}; do :; done; rm -rf ${directory}`],
    cwd: directory, // Podman's conmon writes a file named "oom" there.
    env: { CONTAINERS_CONF: `${directory}/containers.conf`, CONTAINERS_STORAGE_CONF: `${directory}/storage.conf` },
    stdin: "piped",
  }).spawn();
  const input = process.stdin.getWriter();
  const host = `unix://${socket}`;
  const proxy = variant === "docker29" ? imitateDocker29(socket) : undefined;
  const stop = async () => {
    proxy?.[Symbol.dispose]();
    await removeContainers(name, host);
    await input.close();
    await process.status;
  };
  const restart = async () => {
    await Deno.remove(socket); // Prevents connections to the old engine.
    await input.write(new TextEncoder().encode("\n"));
    await waitUntilReady(name, host);
  };
  try {
    await waitUntilReady(name, host);
    await importImage(socket);
    return { name, host: proxy?.host ?? host, restart, [Symbol.asyncDispose]: stop };
  } catch (cause) {
    const log = await Deno.readTextFile(`${directory}/log`).catch(() => "");
    await stop();
    throw new Error(`Cannot start ${name} for tests: ${log.slice(-2_000) || "is it installed?"}`, { cause });
  }
}

/** How to start an engine. */
export interface LaunchConfig {
  readonly command: string;
  /** File contents by name. */
  readonly files: Readonly<Record<string, string>>;
}

function docker(directory: string, socket: string): LaunchConfig {
  const options = [`--data-root=${directory}/data`, "--exec-root=/run/docker", "--pidfile=/run/docker.pid"];
  return {
    command: `dockerd --host=unix://${socket} ${options.join(" ")} --default-ulimit=nofile=1024:1024`,
    files: {},
  };
}

function podman(directory: string, socket: string): LaunchConfig {
  return {
    command: `podman system service --time=0 unix://${socket}`,
    files: {
      "containers.conf": `
[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
tmp_dir = "/run/libpod"
[network]
network_config_dir = "${directory}/networks"
`,
      "storage.conf": `[storage]\ndriver = "overlay"\ngraphroot = "${directory}/data"\nrunroot = "/run/containers"\n`,
    },
  };
}

/** Removes all containers, whose cgroups would otherwise leak. */
async function removeContainers(name: EngineName, host: string): Promise<void> {
  using engine = openEngine({ name, host });
  const left = await engine.containers({}).catch(() => []); // It may never have started.
  await Promise.allSettled(left.map(({ id }) => engine.remove(id)));
}

async function waitUntilReady(name: EngineName, host: string): Promise<void> {
  using engine = openEngine({ name, host });
  const end = performance.now() + START_MS_MAX;
  while (true) {
    try {
      await engine.info();
      return;
    } catch (error) {
      if (performance.now() > end) throw error;
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }
}

/** Builds the test image from the local busybox, without a registry. */
async function importImage(socket: string): Promise<void> {
  const root = await Deno.makeTempDir();
  try {
    await Deno.chmod(root, 0o755);
    for (const directory of ["bin", "tmp", "etc", "root"]) await Deno.mkdir(`${root}/${directory}`);
    await Deno.copyFile("/bin/busybox", `${root}/bin/busybox`);
    const listed = await new Deno.Command("/bin/busybox", { args: ["--list"] }).output();
    const commands = new TextDecoder().decode(listed.stdout).trim().split("\n");
    for (const command of commands) if (command !== "busybox") await Deno.symlink("busybox", `${root}/bin/${command}`);
    const tar = new Deno.Command("tar", { args: ["-C", root, "-c", "."], stdout: "piped" }).spawn();
    using client = directClient({ proxy: { transport: "unix", path: socket } });
    const url = `http://localhost/images/create?fromSrc=-&repo=${encodeURIComponent(TEST_IMAGE)}`;
    const response = await fetch(url, { client, method: "POST", body: tar.stdout });
    const output = await response.text();
    await tar.status;
    if (!response.ok || output.includes('"error"')) throw new Error(`Cannot import ${TEST_IMAGE}: ${output}`);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}
