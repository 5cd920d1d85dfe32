/** Compares the first build and the restart of a dev container space with the reference CLI on plain Docker. */
import { RUNNER_IMAGE } from "../src/model/templates/mod.ts";
import { openEngine } from "../src/runtime/drivers/mod.ts";
import { type Lab, startDevSpace, startLab } from "../tests/support/devcontainers/lab.ts";
import { SHOP } from "../tests/support/devcontainers/project.ts";
import { HostedSpace } from "../tests/support/engines/space_host.ts";
import { expectSetup } from "../tests/support/engines/space_setup.ts";
import { timed } from "../tests/support/mod.ts";
import { runShell } from "../tests/support/run_shell.ts";
import { quantile, seconds } from "./membership/row.ts";

const ROUNDS = 3;
const BUILD_RATIO_MAX = 1.5;
const RESTART_EXTRA_MS_MAX = 10_000;
/** `--privileged` fails on a machine that itself lacks a capability. */
const NESTED_DOCKER_FLAGS = "--cap-add SYS_ADMIN --cap-add NET_ADMIN --cap-add SYS_PTRACE --cgroupns host " +
  "--security-opt seccomp=unconfined --security-opt systempaths=unconfined -v /sys/fs/cgroup:/sys/fs/cgroup";

interface Sample {
  readonly buildMs: number;
  readonly restartMs: number;
}

/** Prints the medians of alternating rounds. Exit code: 0 if both targets are met, otherwise 1. */
export async function benchDevContainer(): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(stack, ["docker"]), repo = await lab.forge.publish("shop", SHOP);
  await stack.use(openEngine(lab.engines[0])).pull(RUNNER_IMAGE, {});
  const references: Sample[] = [], spaces: Sample[] = [];
  for (let round = 1; round <= ROUNDS; round++) {
    references.push(await measureReference(lab));
    spaces.push(await measureSpace(lab, { name: `shop${round}`, repo }));
    console.log(`Round ${round}: CLI`, references.at(-1), "knot", spaces.at(-1));
  }
  const reference = medianOf(references), space = medianOf(spaces), ratio = space.buildMs / reference.buildMs;
  console.log(
    `First build: knot ${seconds(space.buildMs)}, CLI ${seconds(reference.buildMs)}, ratio ${ratio.toFixed(2)}`,
  );
  console.log(`Restart: knot ${seconds(space.restartMs)}, CLI ${seconds(reference.restartMs)}`);
  return ratio <= BUILD_RATIO_MAX && space.restartMs - reference.restartMs <= RESTART_EXTRA_MS_MAX ? 0 : 1;
}

function medianOf(samples: readonly Sample[]): Sample {
  const median = (key: keyof Sample) => quantile(samples.map((sample) => sample[key]), 0.5);
  return { buildMs: median("buildMs"), restartMs: median("restartMs") };
}

async function measureSpace(lab: Lab, { name, repo }: { name: string; repo: string }): Promise<Sample> {
  const { api } = lab, space = new HostedSpace(api, name);
  const untilReady = async (request: Promise<unknown>) => {
    await request;
    await expectSetup(api, name, "succeeded");
  };
  const build = await timed(() => untilReady(startDevSpace(lab, { name, repo, zone: "docker" })));
  const restart = await timed(() => untilReady(space.act("restart")));
  await space.act("stop");
  return { buildMs: build.elapsedMs, restartMs: restart.elapsedMs };
}

/**
 * Runs the runner's CLI on an existing clone, against an empty rootful Docker that is already up. That Docker is the
 * runner's version, because with Docker 20.10 the CLI would fetch a Dockerfile frontend from Docker Hub.
 */
async function measureReference({ forge: { directory }, engines: [{ host }] }: Lab): Promise<Sample> {
  const run = (script: string) => runShell(`export DOCKER_HOST=$1\n${script}`, host, directory);
  await run(`chown -R 1000 "$2"
    docker run -d --name cli ${NESTED_DOCKER_FLAGS} --user 0 -v /var/lib/docker -v "$2:$2" -w "$2/work/shop" \\
      -e NODE_EXTRA_CA_CERTS="$2/tls.pem" -e SSL_CERT_FILE="$2/tls.pem" --entrypoint dockerd \\
      ${RUNNER_IMAGE} --group=dev --default-ulimit=nofile=1024:1024
    docker exec cli timeout 60 sh -c 'until docker info; do sleep 0.1; done' >/dev/null 2>&1 || { docker logs cli; exit 1; }`);
  const up = "docker exec --user dev cli devcontainer up --workspace-folder . --no-lockfile --skip-post-attach";
  const compose = "docker exec cli docker compose --project-name shop_devcontainer";
  const build = await timed(() => run(up));
  const restart = await timed(() => run(`${compose} stop; ${up}`));
  await run("docker rm --force --volumes cli");
  return { buildMs: build.elapsedMs, restartMs: restart.elapsedMs };
}
