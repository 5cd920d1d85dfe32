import { runProgram } from "../../tools/build/subprocess.ts";
import { until } from "../../tools/local_cluster/deadline.ts";

/** Installs a minimal Debian with systemd into `root`, from this machine's package sources. */
export async function bootstrapDebian(root: string, packages: readonly string[] = []): Promise<void> {
  const source = await runProgram("sh", [
    "-c",
    `. /etc/os-release && apt-get indextargets --format '$(RELEASE) $(REPO_URI)' "Release: $VERSION_CODENAME" | head -n 1`,
  ]);
  const [suite, mirror] = source.split(" ");
  const options = [
    "--quiet",
    "--variant=essential",
    `--include=${["systemd", "passwd", ...packages]}`,
    "--dpkgopt=force-unsafe-io",
  ];
  await runProgram("unshare", [
    "--mount",
    "mmdebstrap",
    ...options,
    suite || "stable",
    root,
    ...mirror ? [mirror] : [],
  ]);
}

/**
 * Boots `root` with systemd-nspawn. `shared` appears at /mnt.
 *
 * @param options without `networkNamespace` the machine has no network; `binds` are further `SOURCE:TARGET` mounts
 */
export async function bootMachine(
  root: string,
  shared: string,
  { networkNamespace, binds = [] }: { networkNamespace?: string; binds?: readonly string[] } = {},
) {
  const options = [
    "--boot",
    "--quiet",
    "--register=no",
    "--keep-unit",
    networkNamespace ? `--network-namespace-path=/run/netns/${networkNamespace}` : "--private-network",
    ...binds.map((bind) => `--bind=${bind}`),
    "--console=passive",
    "--link-journal=no",
  ];
  const nspawn = new Deno.Command("systemd-nspawn", {
    args: [...options, `--directory=${root}`, `--bind-ro=${shared}:/mnt`],
    stdin: "null",
  }).spawn();
  const initPid = () => Deno.readTextFileSync(`/proc/${nspawn.pid}/task/${nspawn.pid}/children`).trim();
  const machine = {
    /** Runs a shell script as the machine's root. */
    run: (script: string) =>
      runProgram("nsenter", [
        "--all",
        "--root",
        "--wd",
        `--target=${initPid()}`,
        "env",
        "-i",
        "PATH=/usr/sbin:/usr/bin",
        "sh",
        "-ec",
        script,
      ]),
    async [Symbol.asyncDispose]() {
      nspawn.kill("SIGTERM");
      await nspawn.status;
    },
  };
  await until(
    "systemd has booted",
    120_000,
    async () =>
      Deno.readTextFileSync(`/proc/${initPid()}/comm`) === "systemd\n" &&
      await machine.run("systemctl is-active multi-user.target"),
  )
    .catch(async (error) => {
      await machine[Symbol.asyncDispose]().catch(() => {});
      throw error;
    });
  return machine;
}
