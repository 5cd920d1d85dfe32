/** Files, Docker, ports and the network, as a developer uses them in the space "work". */
import assert from "node:assert/strict";
import { FORGE_HOST, GIT_TOKEN, HUB_MIRROR } from "../support/devcontainers/forge.ts";
import { type Lab, startDevSpace } from "../support/devcontainers/lab.ts";
import { BASE_IMAGE, POSTGRES_IMAGE } from "../support/devcontainers/project.ts";
import { NODE_IMAGE, pushNodeImage } from "../support/devcontainers/testcontainers.ts";
import { HostedSpace } from "../support/engines/space_host.ts";
import { expectSetup } from "../support/engines/space_setup.ts";
import { portUrl, shell } from "../support/engines/web_cluster.ts";
import { until } from "../support/mod.ts";

/** Nothing listens at the proxy's address, and no test needs it. */
export const TEMPLATE = {
  settings:
    `  registry_mirror: ${HUB_MIRROR}\n  registries: { docker.io: { username: git, password: '${GIT_TOKEN}' } }\n`,
  environment: [
    `FTP_PROXY=http://${FORGE_HOST}:3128`,
    `https_proxy=http://${FORGE_HOST}:3128`,
    `NO_PROXY=${FORGE_HOST}`,
  ],
};

const PORT_TIMEOUT_MS = 60_000;

const serve = (text: string, port: number) => `echo ${text} >/tmp/index.html; exec httpd -f -h /tmp -p ${port}`;
const server = (text: string) => ({ image: BASE_IMAGE, init: true, command: ["sh", "-c", serve(text, 8025)] });

const REPOSITORY = {
  ".devcontainer.json": {
    dockerComposeFile: "compose.yaml",
    service: "app",
    remoteUser: "dev",
    workspaceFolder: "/workspaces/work",
    forwardPorts: ["mail:8025", "search:8025", 8026],
    portsAttributes: { "mail:8025": { label: "Inbox" } },
    mounts: ["type=bind,source=${localEnv:HOME}/.ssh,target=/home/dev/.ssh"],
    initializeCommand: "docker pull acme/base",
  },
  "compose.yaml": {
    services: {
      app: { build: ".", command: "sleep 86400", init: true, volumes: [".:/workspaces/work"] },
      mail: server("mail"),
      search: { ...server("search"), ports: ["8026:8025"] },
    },
  },
  "Dockerfile": `FROM ${NODE_IMAGE}\nRUN echo "$HTTPS_PROXY $ftp_proxy $no_proxy" >/proxy\n`,
  // Only the image's name is set.
  "orders.cjs": `const { PostgreSqlContainer } = require("@testcontainers/postgresql"), { Client } = require("pg");
    new PostgreSqlContainer("${POSTGRES_IMAGE}").start().then(async (container) => {
      const client = new Client({ connectionString: container.getConnectionUri() });
      await client.connect();
      console.log((await client.query("select current_database() as name")).rows[0].name);
      await client.end();
      await container.stop();
    });`,
};

const run = ({ api }: Lab, script: string, ...args: string[]) =>
  shell(api, "work", `set -e; ${script}`, ...args).then((output) => output.trim());

function expectPage(lab: Lab, address: string, text: string): Promise<unknown> {
  return until(`${address} serves "${text}"`, PORT_TIMEOUT_MS, async () => {
    assert.equal(await run(lab, `timeout 5 wget -qO- http://${address}`), text);
    return true;
  });
}

async function expectWebPort(lab: Lab, port: number, text: string): Promise<void> {
  const { host } = new URL(await portUrl(lab.api, "work", port));
  const request =
    `curl -fsS --http1.1 --cacert "$KNOT_CA_FILE" -H "Authorization: Bearer $KNOT_TOKEN" -H 'Host: ${host}' $KNOT_SERVER`;
  assert.equal(await lab.machine.run(request), text);
}

/** Rebuilds with a configuration of one container. */
async function rebuildWith(lab: Lab, properties: object): Promise<void> {
  await run(lab, 'printf %s "$1" >.devcontainer.json', JSON.stringify(properties));
  assert.equal((await lab.api.request("POST", "/api/spaces/work/rebuild")).status, 200);
  await expectSetup(lab.api, "work", "succeeded");
}

export async function create(lab: Lab): Promise<void> {
  await pushNodeImage(lab);
  await startDevSpace(lab, { name: "work", repo: await lab.forge.publish("work", REPOSITORY), zone: "docker" });
  await expectSetup(lab.api, "work", "succeeded");
}

export async function proxy(lab: Lab): Promise<void> {
  const expected = `http://${FORGE_HOST}:3128 http://${FORGE_HOST}:3128 ${FORGE_HOST}`;
  assert.equal(await run(lab, "cat /proxy"), expected);
  const build = `sed 's,node$,base,' Dockerfile | docker build -qt own - >/dev/null; docker run --rm own cat /proxy`;
  assert.equal(await run(lab, build), expected);
}

export async function hubLogin(lab: Lab): Promise<void> {
  await run(lab, "docker pull acme/base");
  // Without the login, the mirror refuses, and Docker then waits for the real Docker Hub, which has no route.
  await assert.rejects(run(lab, "DOCKER_CONFIG=/tmp/anonymous timeout 3 docker pull acme/base"));
}

export async function subnets(lab: Lab): Promise<void> {
  const routes = await run(lab, `docker run --rm --network host ${BASE_IMAGE} ip route`);
  assert.match(routes, /docker0/);
  assert.doesNotMatch(routes, /(^| )(10|172|192\.168|100)\./m);
}

export async function publishedPorts(lab: Lab): Promise<void> {
  const start = `docker run -d --init --name $1 -p $2:80 ${BASE_IMAGE} sh -c "$3"`;
  await run(lab, start, "web", "8080", serve("web", 80));
  await run(lab, start, "local", "127.0.0.1:8081", serve("local", 80));
  const gateway = await run(lab, "docker network inspect bridge -f '{{(index .IPAM.Config 0).Gateway}}'");
  for (const host of ["localhost", "127.0.0.1", gateway]) await expectPage(lab, `${host}:8080`, "web");
  await expectPage(lab, "localhost:8081", "local");
  await expectWebPort(lab, 8080, "web");
  await run(lab, "docker rm -f local");
  await until(
    "the port is free again",
    PORT_TIMEOUT_MS,
    async () => !(await run(lab, "netstat -ltn")).includes(":8081"),
  );
}

export async function servicePorts(lab: Lab): Promise<void> {
  await expectWebPort(lab, 8025, "mail");
  await expectWebPort(lab, 8027, "search");
  const { ports } = await lab.api.get("/api/spaces/work/ports");
  const named = ports.filter(({ port }: { port: number }) => port > 8000 && port < 8030)
    .map(({ port, name, listening }: Record<string, unknown>) => [port, name, listening]);
  assert.deepEqual(named, [[8025, "Inbox", true], [8026, "", false], [8027, "search", true]]);
  // Another container takes the service's address while it is stopped.
  await run(
    lab,
    `docker stop work-mail-1; docker run -d --init --name other --network work_default ${BASE_IMAGE} sleep 86400
    docker start work-mail-1`,
  );
  await expectPage(lab, "localhost:8025", "mail");
}

/** The reaper, Ryuk, is disabled because the tests have no registry with its image. */
export async function testcontainers(lab: Lab): Promise<void> {
  assert.equal(await run(lab, "TESTCONTAINERS_RYUK_DISABLED=true node orders.cjs"), "test");
}

/** Returns a 32-bit x86 program that creates a TCP socket with socketcall(2), and exits with the error number. */
function socketcallProgram(): string {
  const base = 0x8048000, headerBytes = 84;
  // push 0, SOCK_STREAM, AF_INET; socketcall(SYS_SOCKET, esp); exit(-eax)
  const code = Uint8Array.fromHex("6a006a016a0289e1bb01000000b866000000cd80f7d889c3b801000000cd80");
  const size = headerBytes + code.length;
  const elf = [0x464c457f, 0x10101, 0, 0, 0x30002, 1, base + headerBytes, 52, 0, 0, 0x200034, 1, 0];
  const segment = [1, 0, base, base, size, size, 5, 0x1000];
  return new Uint8Array([...new Uint8Array(new Uint32Array([...elf, ...segment]).buffer), ...code]).toBase64();
}

export async function deniedSockets(lab: Lab): Promise<void> {
  // A privileged container has no filter but the runner's. The sockets are only created, never connected.
  const inside =
    `docker run --rm --privileged -v /usr:/usr -v /usr/lib:/lib -v /usr/lib64:/lib64 ${BASE_IMAGE} sh -c "$1"`;
  const script = `perl -e 'print join " ", map { syscall(${
    Deno.build.arch === "x86_64" ? 41 : 198
  }, $_, 1, 0) >= 0 ? "open"
    : $!{EPERM} || $!{ENOSYS} ? "denied" : $! } 2, 38, 40, (1 << 32) + 38, (1 << 32) + 40'`;
  assert.equal(await run(lab, inside, script), "open denied denied denied denied");
  if (Deno.build.arch !== "x86_64") return;
  const legacy = `echo ${socketcallProgram()} | base64 -d >/tmp/a; chmod +x /tmp/a; /tmp/a; echo $?`;
  assert.equal(await run(lab, inside, legacy), "97");
}

export async function files(lab: Lab): Promise<void> {
  const { api, machine } = lab;
  await run(lab, "git worktree add -q ../review; echo draft >../review/notes; echo key >~/.ssh/id");
  await machine.run("knot spaces snapshot work");
  for (const [path, text] of [["/workspaces/review/notes", "draft"], ["/home/dev/.ssh/id", "key"]]) {
    assert.equal(
      await machine.run(`knot spaces snapshots work --path ${path} --output ${text} >&2; cat ${text}`),
      text,
    );
  }
  await machine.run("knot spaces fork work copy");
  const copy = new HostedSpace(api, "copy");
  await copy.act("start"); // The paths are the same in its runner, so its setup need not finish.
  assert.match(await copy.run("cat /workspaces/review/notes /home/dev/.ssh/id"), /^draft\nkey$/m);
  await copy.act("stop");
  await machine.run("knot spaces update work");
  await expectSetup(api, "work", "succeeded");
  assert.equal(await run(lab, "cat ../review/notes ~/.ssh/id"), "draft\nkey");
  await expectPage(lab, "localhost:8025", "mail");
}

/**
 * The image stands in for the docker-in-docker feature, which cannot be downloaded here. Like that feature, it starts
 * dockerd from its entrypoint and waits for `docker info`. Its dockerd exits, as version 28 does.
 */
export async function dockerInDocker(lab: Lab): Promise<void> {
  await run(
    lab,
    'printf %s "$1" >Dockerfile; docker start web',
    `FROM ${BASE_IMAGE}
RUN printf '#!/bin/sh\\nexit 1\\n' >/usr/bin/dockerd && ln -s /.knot-runner/docker /usr/bin/docker && chmod +x /usr/bin/dockerd
RUN mkdir -p /workspaces/seed && echo image >/workspaces/seed/file
ENTRYPOINT ["sh", "-c", "dockerd >/tmp/dockerd.log 2>&1 & docker info && exec sleep 86400"]`,
  );
  await rebuildWith(lab, {
    build: { dockerfile: "Dockerfile" },
    overrideCommand: false,
    privileged: true,
    init: true,
    mounts: ["source=dind-var-lib-docker-${devcontainerId},target=/var/lib/docker,type=volume"],
  });
  const script = `docker run --rm -v "$PWD/..:/files" ${BASE_IMAGE} cat /files/review/notes; cat ../seed/file`;
  assert.equal(await run(lab, script), "draft\nimage");
  await expectPage(lab, "localhost:8080", "web");
  await new HostedSpace(lab.api, "work").act("restart");
  await expectSetup(lab.api, "work", "succeeded");
  assert.equal(await run(lab, script), "draft\nimage");
}

/** The mount and the link are those of the docker-outside-of-docker feature. */
export async function dockerOutsideOfDocker(lab: Lab): Promise<void> {
  const link = "RUN mkdir -p /var/run && ln -s /var/run/docker-host.sock /var/run/docker.sock";
  await run(lab, 'printf %s "$1" >Dockerfile', `FROM ${BASE_IMAGE}\n${link}`);
  await rebuildWith(lab, {
    build: { dockerfile: "Dockerfile" },
    securityOpt: ["label=disable"],
    mounts: ["source=/var/run/docker.sock,target=/var/run/docker-host.sock,type=bind"],
    // A repository that is mounted as /workspaces itself stays there.
    workspaceMount: "source=${localWorkspaceFolder},target=/workspaces,type=bind",
    workspaceFolder: "/workspaces",
  });
  assert.equal(
    await run(lab, `ls orders.cjs; docker exec -u 1234 $(hostname) docker ps -qf id=$(hostname) 2>/dev/null | wc -l`),
    "orders.cjs\n1",
  );
}
