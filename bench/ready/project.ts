/** A project whose setup writes about 1 GB in 80,000 files, and an image in which that setup runs offline. */
import { homedir } from "node:os";
import { type Files, type Forge, FORGE_HOST, writeFiles } from "../../tests/support/devcontainers/forge.ts";
import { postgresRoot, programRoot } from "../../tests/support/engines/postgres_image.ts";
import type { RealEngine } from "../../tests/support/engines/real_engine.ts";
import { runShell } from "../../tests/support/run_shell.ts";

/** Has Git, Node.js, Python and PostgreSQL from this machine, and the project's packages in `/opt/packages`. */
export const TOOLS_IMAGE = `${FORGE_HOST}/acme/tools`;

/** The downloaded packages. Delete this directory after changing the lists below. */
const PACKAGES = `${homedir()}/.cache/knot-tools/ready-packages`;

const NPM_PACKAGES: Readonly<Record<string, string>> = {
  "@emotion/react": "11.14.0",
  "@emotion/styled": "11.14.0",
  "@mui/icons-material": "5.16.14",
  "@mui/material": "5.16.14",
  "aws-sdk": "2.1692.0",
  "date-fns": "3.6.0",
  "eslint": "8.57.1",
  "jest": "29.7.0",
  "next": "14.2.25",
  "react": "18.3.1",
  "react-dom": "18.3.1",
  "typescript": "5.8.3",
};
const PYTHON_PACKAGES = ["django==5.1.7", "numpy==2.2.4", "pandas==2.2.3", "sqlalchemy==2.0.40"];

const SETUP_SCRIPT = `#!/bin/sh -e
npm ci --offline --cache /opt/packages/npm --logs-max 0 --no-audit --no-fund --no-update-notifier --ignore-scripts
python3 -m venv .venv
.venv/bin/pip install --quiet --no-index --find-links /opt/packages/wheels -r requirements.txt
bin=$(echo /usr/lib/postgresql/*/bin)
rm -rf .database
"$bin/initdb" --username=postgres --auth=trust .database
"$bin/postgres" --single -D .database -c jit=off -c exit_on_error=on postgres <seed.sql
`;

const SEED = `create table orders as select n as id, md5(n::text) as item from generate_series(1, 1200000) n
create index on orders (id)
`;

/** Returns the project's repository. Downloads its packages the first time. */
export async function projectFiles(): Promise<Files> {
  const manifests = {
    "package.json": { name: "shop", private: true, dependencies: NPM_PACKAGES },
    "requirements.txt": `${PYTHON_PACKAGES.join("\n")}\n`,
  };
  await writeFiles(PACKAGES, manifests);
  await runShell(
    `cd "$1"; [ ! -e complete ] || exit 0
    npm install --package-lock-only --omit-lockfile-registry-resolved=false --no-audit --no-fund
    npm ci --cache npm --no-audit --no-fund --ignore-scripts
    /usr/bin/python3 -m venv venv; venv/bin/pip download --quiet --only-binary :all: -d wheels -r requirements.txt
    rm -r node_modules venv; touch complete`,
    PACKAGES,
  );
  return {
    ...manifests,
    "package-lock.json": await Deno.readTextFile(`${PACKAGES}/package-lock.json`),
    ".gitignore": "node_modules\n.venv\n.database\n",
    ".devcontainer/devcontainer.json": { image: TOOLS_IMAGE, remoteUser: "dev", onCreateCommand: "./setup" },
    "setup": SETUP_SCRIPT,
    "seed.sql": SEED,
  };
}

/** Imports {@link TOOLS_IMAGE} into an engine, and pushes it to the forge's registry for dev containers. */
export async function importToolsImage({ directory }: Forge, { host }: RealEngine): Promise<void> {
  const root = `${directory}/tools`;
  const [node, npm] = (await runShell('readlink -f "$(command -v node)" "$(command -v npm)"')).split("\n");
  await postgresRoot(root);
  await programRoot(root, [
    ...["git", "dash", "cp", "du", "sync", "env", "python3"].map((name) => `/usr/bin/${name}`),
    ...["remote-https", "submodule", "sh-setup", "sh-i18n", "sh-i18n--envsubst"].map((name) =>
      `/usr/lib/git-core/git-${name}`
    ),
    "/usr/lib/python3.*/lib-dynload/*.so",
    "/usr/lib/python3.*",
    "/usr/share/python-wheels",
    node,
    npm.replace(/\/bin\/[^/]+$/, ""),
  ]);
  await runShell(
    `cd "$1"; export DOCKER_HOST=$2; ln -s "$4" usr/local/bin/node; ln -s "$5" usr/local/bin/npm
    ln -sf /usr/bin/dash bin/sh # The shell of BusyBox prefers its own cp.
    mkdir -p opt/packages; cp -r "$3/npm" "$3/wheels" opt/packages; chmod -R a+rX opt
    tar -c . | docker import - ${TOOLS_IMAGE}; docker push ${TOOLS_IMAGE}`,
    root,
    host,
    PACKAGES,
    node,
    npm,
  );
}
