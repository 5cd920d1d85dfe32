/** Starts conda-forge's Podman 5, which `.ci/run` installs outside the PATH so that it does not shadow Debian's. */
import { homedir } from "node:os";
import type { LaunchConfig } from "./real_engine.ts";

const CACHE = Deno.env.get("XDG_CACHE_HOME") ?? `${homedir()}/.cache`;
const INSTALLED = `${Deno.env.get("KNOT_TOOLS_DIR") ?? `${CACHE}/knot-tools`}-podman5`;
/** Where the engine's mount namespace has the installation. The test account cannot enter root's home. */
const PREFIX = "/mnt";
const ACCOUNT = "knot-rootless", ACCOUNT_ID = 61_000;

/**
 * Adapts the configuration of Debian's Podman. The rootless engine runs as an account with 65,536 subordinate IDs,
 * which exists only in the engine's mount namespace.
 */
export function podman5(
  { command, files }: LaunchConfig,
  { directory, isRootless }: { directory: string; isRootless: boolean },
): LaunchConfig {
  // conda-forge has neither aardvark-dns nor catatonit, so those are Debian's.
  const helpers = ["lib/podman", "libexec/podman", "bin"].map((path) => `${PREFIX}/${path}`)
    .concat("/usr/lib/podman", "/usr/libexec/podman", "/usr/bin");
  const configuration = files["containers.conf"]
    .replace("[containers]", `$&\nseccomp_profile = "${PREFIX}/share/containers/seccomp.json"`)
    .replace("[engine]", `$&\nhelper_binaries_dir = ${JSON.stringify(helpers)}\nconmon_path = ["${PREFIX}/bin/conmon"]`)
    .replace("[network]", `$&\nnetwork_backend = "netavark"\ndefault_rootless_network_cmd = "slirp4netns"`);
  const becomeAccount = `
    echo ${ACCOUNT}:x:${ACCOUNT_ID}:${ACCOUNT_ID}::${directory}:/bin/sh | cat /etc/passwd - >/run/passwd
    echo ${ACCOUNT}:1000000:65536 | tee /run/subuid >/run/subgid
    for file in passwd subuid subgid; do mount --bind /run/$file /etc/$file; done
    # A machine without udev has a tun device that only root can open.
    mount -t tmpfs tmpfs /dev/net; mknod -m 666 /dev/net/tun c 10 200
    mkdir /run/account
    chown -R ${ACCOUNT_ID}:${ACCOUNT_ID} /run/account ${directory}
    export HOME=${directory} USER=${ACCOUNT} XDG_RUNTIME_DIR=/run/account
    unset XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME
    set -- setpriv --reuid=${ACCOUNT_ID} --regid=${ACCOUNT_ID} --clear-groups`;
  const script = `
    mount --bind -o ro "${INSTALLED}" ${PREFIX}
    mount -t tmpfs tmpfs /dev/shm # Holds Podman's locks, whose format differs between versions.
    export PATH=${PREFIX}/bin:/usr/sbin:/usr/bin:/sbin:/bin
    ${isRootless ? becomeAccount : ""}
    exec "$@" ${command}`;
  // Rootless networking hides /run, except for the account's own directory.
  const relocate = (text: string) => isRootless ? text.replaceAll('"/run/', '"/run/account/') : text;
  return {
    command: `sh -e ${directory}/start.sh`,
    files: {
      "containers.conf": relocate(configuration),
      "storage.conf": relocate(files["storage.conf"]),
      "start.sh": script,
    },
  };
}
