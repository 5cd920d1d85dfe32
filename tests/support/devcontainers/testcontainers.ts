/** An image with Node.js and Testcontainers from npm. */
import { homedir } from "node:os";
import { programRoot } from "../engines/postgres_image.ts";
import { runShell } from "../run_shell.ts";
import { FORGE_HOST } from "./forge.ts";
import type { Lab } from "./lab.ts";

export const NODE_IMAGE = `${FORGE_HOST}/acme/node`;

/** Version 12 needs Node.js 22. */
const PACKAGES = ["testcontainers@11.14.0", "@testcontainers/postgresql@11.14.0", "pg@8.16.3"];
const CACHE = `${homedir()}/.cache/knot-tools/testcontainers-11.14.0`;

/** Pushes {@link NODE_IMAGE}, which has Git, and the packages in `/node_modules`. */
export async function pushNodeImage({ forge, engines: [docker] }: Lab): Promise<void> {
  const root = `${forge.directory}/node`;
  await programRoot(root, ["/usr/bin/git", await runShell("node -p process.execPath")]);
  await runShell(
    `mkdir -p "$1"; cd "$1"; exec 9>lock; flock 9
    [ -e done ] || { npm install --prefix . --no-audit --no-fund --ignore-scripts ${PACKAGES.join(" ")}; touch done; }
    ln -sf "$(node -p process.execPath)" "$2/bin/node"
    export DOCKER_HOST=$3
    tar -c node_modules -C "$2" . | docker import - ${NODE_IMAGE}; docker push ${NODE_IMAGE}; docker rmi ${NODE_IMAGE}`,
    CACHE,
    root,
    docker.host,
  );
}
