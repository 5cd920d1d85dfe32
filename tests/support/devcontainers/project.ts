/** A sample project with a Dockerfile, two dependent features and PostgreSQL, and the images that it needs. */
import { postgresRoot, programRoot } from "../engines/postgres_image.ts";
import type { RealEngine } from "../engines/real_engine.ts";
import { runShell } from "../run_shell.ts";
import { RUNNER_BASE_IMAGE } from "./debian_root.ts";
import { type Files, type Forge, FORGE_HOST, writeFiles } from "./forge.ts";

/** Has Git, psql and glibc. Like the official images, it names its user in a label. */
export const BASE_IMAGE = `${FORGE_HOST}/acme/base`;
export const POSTGRES_IMAGE = `${FORGE_HOST}/acme/postgres`;
const FEATURES = `${FORGE_HOST}/acme/features`;

/** The repository. Its application serves the table `orders` on port 8000, at `/cgi-bin/orders`. */
export const SHOP: Files = {
  ".gitignore": "*.log\n",
  ".devcontainer/devcontainer.json": `// Comments and trailing commas are allowed.
{
  "dockerComposeFile": "compose.yaml", /* "quoted" */
  "service": "app",
  "workspaceFolder": "/srv/shop",
  "features": { "${FEATURES}/linter:1": {}, "${FEATURES}/toolchain:1": { "version": "7" } },
  "remoteEnv": { "DATABASE_URL": "postgres://postgres@db/postgres" },
  "forwardPorts": [8000, "db:5432"],
  "portsAttributes": { "8000": { "label": "Shop" } },
  "customizations": { "vscode": { "settings": { "editor.tabSize": 3 } } },
  "postCreateCommand": "echo created >>hooks.log; ./sql 'create table if not exists orders (item text)'",
  "postStartCommand": "echo started >>hooks.log",
  "postAttachCommand": "httpd -f -p 127.0.0.1:8000",
}`,
  ".devcontainer/compose.yaml": {
    services: {
      app: {
        build: ".",
        command: "sleep 86400",
        init: true,
        volumes: ["..:/srv/shop"],
        depends_on: { db: { condition: "service_healthy" } },
      },
      db: {
        image: POSTGRES_IMAGE,
        volumes: ["data:/var/lib/postgresql/data"],
        healthcheck: { test: "pg_isready -U postgres", interval: "1s", retries: 120 },
      },
    },
    volumes: { data: {} },
  },
  ".devcontainer/Dockerfile":
    `FROM ${BASE_IMAGE}\nRUN --mount=type=cache,target=/cache <<END\necho dockerfile >/built\nEND\n`,
  "sql": '#!/bin/sh\nexec /usr/lib/postgresql/*/bin/psql "$DATABASE_URL" -qAtc "$1"\n',
  "cgi-bin/orders": "#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\n../sql 'select item from orders'\n",
};

const FEATURE_SOURCES: Files = {
  "toolchain/devcontainer-feature.json": {
    id: "toolchain",
    name: "Toolchain",
    version: "1.0.0",
    options: { version: { type: "string", default: "1" } },
  },
  "toolchain/install.sh": '#!/bin/sh\necho "toolchain $VERSION" >>/built\n',
  "linter/devcontainer-feature.json": {
    id: "linter",
    name: "Linter",
    version: "1.0.0",
    installsAfter: [`${FEATURES}/toolchain`],
  },
  "linter/install.sh": "#!/bin/sh\necho linter >>/built\n",
};

/** Pushes the images and features through a Docker that has the runner's base image, and keeps no copy there. */
export async function fillRegistry({ directory }: Forge, docker: RealEngine): Promise<void> {
  await postgresRoot(`${directory}/postgres`);
  await programRoot(`${directory}/base`, [
    "/usr/bin/git",
    "/usr/lib/git-core/git-remote-https",
    "/usr/lib/postgresql/*/bin/psql",
    ...["dl", "m", "pthread", "rt", "util"].map((name) => `/lib/*-linux-gnu/lib${name}.so.?`),
  ]);
  await writeFiles(`${directory}/features`, FEATURE_SOURCES);
  await runShell(
    `cd "$1"; export DOCKER_HOST=$2
    push() { tar -C "\${1##*/}" -c . | docker import -c "$2" - "$1"; docker push "$1"; docker rmi "$1"; }
    push ${POSTGRES_IMAGE} 'CMD ["start-postgres"]'
    push ${BASE_IMAGE} 'LABEL devcontainer.metadata="[{\\"remoteUser\\":\\"dev\\"}]"'
    docker run --rm --network host -v "$1:/forge" -e NODE_EXTRA_CA_CERTS=/forge/tls.pem ${RUNNER_BASE_IMAGE} sh -ec '
      tar -xf /opt/npm/*/cli/-/*.tgz
      node package/devcontainer.js features publish --registry ${FORGE_HOST} --namespace acme/features /forge/features'`,
    directory,
    docker.host,
  );
}
