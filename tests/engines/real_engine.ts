import { type EngineName, openEngine } from "../../src/drivers/mod.ts";

/** Docker is up in two seconds on an idle machine. */
const START_MS_MAX = 60_000;
const POLL_MS = 50;
/** What tests run: busybox and nothing else. Podman gives what it imports this registry and this tag, whatever it is told. */
export const TEST_IMAGE = "localhost/knot-test:latest";

/** A container engine of its own for tests. Disposing of it ends every process and mount that it made. */
export interface RealEngine extends AsyncDisposable {
  readonly name: EngineName;
  /** For `server.docker.host` and `server.podman.host`. */
  readonly host: string;
  /** As after a power cut: every process of the engine and its containers dies at once, and the engine starts again with its data. */
  restart(): Promise<void>;
}

/**
 * Starts Docker or Podman with data, processes, mounts and network of its own. Has {@link TEST_IMAGE}. Needs root and Debian's packages
 * `docker.io`, or `podman` and `runc`, and `busybox-static`.
 */
export async function startEngine(
  name: EngineName,
  { volumeDiskBytes }: { volumeDiskBytes?: number } = {},
): Promise<RealEngine> {
  const folder = await Deno.makeTempDir({ prefix: `knot-${name}-` });
  const socket = `${folder}/engine.sock`;
  const mountDisk = volumeDiskBytes
    ? `mount --mkdir -t tmpfs -o size=${volumeDiskBytes} tmpfs ${folder}/data/volumes; `
    : "";
  const { command, files } = { docker, podman }[name](folder, socket);
  for (const [file, text] of Object.entries(files)) await Deno.writeTextFile(`${folder}/${file}`, text);
  // The inner shell is the first process of a world of its own. That world ends with the shell's input: with the test, or because it died. A line
  // ends it, too, and then another one begins.
  const inside =
    `ip link set lo up; mount -t tmpfs tmpfs /run; ${mountDisk}${command} >>${folder}/log 2>&1 & read line`;
  const world = `unshare --pid --fork --mount --mount-proc --net sh -c '${inside}'`;
  const process = new Deno.Command("sh", {
    args: ["-c", `trap : INT; while ${world}; do :; done; rm -rf ${folder}`],
    env: { CONTAINERS_CONF: `${folder}/containers.conf`, CONTAINERS_STORAGE_CONF: `${folder}/storage.conf` },
    stdin: "piped",
  }).spawn();
  const input = process.stdin.getWriter();
  const host = `unix://${socket}`;
  const stop = async () => {
    await removeContainers(name, host);
    await input.close();
    await process.status;
  };
  const restart = async () => {
    await Deno.remove(socket); // Nobody reaches the old engine any more.
    await input.write(new TextEncoder().encode("\n"));
    await untilItAnswers(name, host);
  };
  try {
    await untilItAnswers(name, host);
    await importImage(socket);
    return { name, host, restart, [Symbol.asyncDispose]: stop };
  } catch (cause) {
    const log = await Deno.readTextFile(`${folder}/log`).catch(() => "");
    await stop();
    throw new Error(`Cannot start ${name} for tests: ${log.slice(-2_000) || "is it installed?"}`, { cause });
  }
}

interface Recipe {
  readonly command: string;
  /** Names and contents. */
  readonly files: Readonly<Record<string, string>>;
}

function docker(folder: string, socket: string): Recipe {
  const options = [`--data-root=${folder}/data`, "--exec-root=/run/docker", "--pidfile=/run/docker.pid"];
  return {
    command: `dockerd --host=unix://${socket} ${options.join(" ")} --default-ulimit=nofile=1024:1024`,
    files: {},
  };
}

function podman(folder: string, socket: string): Recipe {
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
network_config_dir = "${folder}/networks"
`,
      "storage.conf": `[storage]\ndriver = "overlay"\ngraphroot = "${folder}/data"\nrunroot = "/run/containers"\n`,
    },
  };
}

/** Else their control groups would stay. */
async function removeContainers(name: EngineName, host: string): Promise<void> {
  using engine = openEngine({ name, host });
  const left = await engine.containers({}).catch(() => []); // It may never have started.
  await Promise.allSettled(left.map(({ id }) => engine.remove(id)));
}

async function untilItAnswers(name: EngineName, host: string): Promise<void> {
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

/** No registry is asked: the image is a folder with busybox and a link for each of its commands. */
async function importImage(socket: string): Promise<void> {
  const root = await Deno.makeTempDir();
  try {
    for (const folder of ["bin", "tmp", "etc", "root"]) await Deno.mkdir(`${root}/${folder}`);
    await Deno.copyFile("/bin/busybox", `${root}/bin/busybox`);
    const listed = await new Deno.Command("/bin/busybox", { args: ["--list"] }).output();
    const commands = new TextDecoder().decode(listed.stdout).trim().split("\n");
    for (const command of commands) if (command !== "busybox") await Deno.symlink("busybox", `${root}/bin/${command}`);
    const tar = new Deno.Command("tar", { args: ["-C", root, "-c", "."], stdout: "piped" }).spawn();
    using client = Deno.createHttpClient({ proxy: { transport: "unix", path: socket } });
    const url = `http://localhost/v1.41/images/create?fromSrc=-&repo=${encodeURIComponent(TEST_IMAGE)}`;
    const response = await fetch(url, { client, method: "POST", body: tar.stdout });
    const answer = await response.text();
    await tar.status;
    if (!response.ok || answer.includes('"error"')) throw new Error(`Cannot import ${TEST_IMAGE}: ${answer}`);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}
