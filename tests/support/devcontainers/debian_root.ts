/** Debian root file systems, which are built once with mmdebstrap and then cached. */
import { homedir } from "node:os";
import dockerfile from "../../../deploy/runner/Dockerfile" with { type: "text" };
import { runShell } from "../run_shell.ts";
import type { RealEngine } from "../engines/real_engine.ts";

const CACHE = `${homedir()}/.cache/knot-tools/rootfs`;

/** The image that the runner's Dockerfile starts from. */
export const RUNNER_BASE_IMAGE = /^FROM (\S+)/m.exec(dockerfile)![1];

/** Returns the directory of a Debian 13 with `packages`. A cached one that lacks any of them is built again. */
export async function debianRoot(name: string, packages: readonly string[]): Promise<string> {
  const root = `${CACHE}/${name}`;
  await runShell(
    `mkdir -p "$(dirname "$1")"; exec 9>"$1.lock"; flock 9 # Test files run concurrently.
    ! dpkg-query --admindir="$1/var/lib/dpkg" --status $(tr , ' ' <<<"$2") &>/dev/null || exit 0
    rm -rf --one-file-system "$1" "$1.partial"; mkdir -p "$1.partial"
    mmdebstrap --variant=minbase --dpkgopt={force-unsafe-io,path-exclude=/usr/share/{doc,locale,man}/\\*} \\
      --include="$2" trixie "$1.partial"
    mv "$1.partial" "$1"`,
    root,
    packages.join(),
  );
  return root;
}

/**
 * Imports a stand-in for {@link RUNNER_BASE_IMAGE} on which the unchanged Dockerfile builds offline: it has the packages,
 * the CLI's archive, and a feature blocklist that the CLI considers fresh.
 */
export async function importRunnerBase({ host }: RealEngine): Promise<void> {
  const packages = /--no-install-recommends([^&]*)/.exec(dockerfile)![1].match(/[\w.-]+/g)!;
  const root = await debianRoot("runner", packages);
  await runShell(
    `exec 9>"$1.lock"; flock 9; cd "$1"; : >etc/apt/sources.list
    for user in dev root; do
      install -d -o 1000 tmp/devcontainercli-$user
      echo {} >tmp/devcontainercli-$user/control-manifest.json
      touch -d '1 year' tmp/devcontainercli-$user/control-manifest.json
    done
    mkdir -p opt/npm/@devcontainers/cli/-; cd opt/npm/@devcontainers/cli/-
    [ -e "cli-$2.tgz" ] || mv "$(npm pack --silent "@devcontainers/cli@$2")" "cli-$2.tgz"
    tar -C "$1" --exclude='./dev/*' -c . |
      docker -H "$3" import -c 'ENV NPM_CONFIG_REGISTRY=file:///opt/npm' - ${RUNNER_BASE_IMAGE}`,
    root,
    /cli-([\d.]+)\.tgz/.exec(dockerfile)![1],
    host,
  );
}
