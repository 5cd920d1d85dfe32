/** Measures the time from the creation of a space to the end of its setup, with and without a prebuild. */
import { STARTER_TEMPLATES } from "../src/model/templates/mod.ts";
import { type Lab, startLab } from "../tests/support/devcontainers/lab.ts";
import { readyPrebuild } from "../tests/support/devcontainers/prebuild_lab.ts";
import { HostedSpace } from "../tests/support/engines/space_host.ts";
import { expectSetup, setupLog } from "../tests/support/engines/space_setup.ts";
import { shell } from "../tests/support/engines/web_cluster.ts";
import { timed } from "../tests/support/mod.ts";
import { runShell } from "../tests/support/run_shell.ts";
import { quantile, seconds } from "./membership/row.ts";
import { importToolsImage, projectFiles, TOOLS_IMAGE } from "./ready/project.ts";

const ROUNDS = 3;
const SIMULTANEOUS_SPACES = 4;
const COLD_RATIO_MAX = 0.25;
const EXTRA_MS_MAX = 5_000;

/** What a space is created from. */
interface SpaceSource {
  readonly template_id: string;
  readonly repo?: string;
  readonly no_prebuild?: boolean;
}

/** Prints the figures of a plain space, a dev container, or both. Exit code: 0 if the targets are met, otherwise 1. */
export async function benchReady(parts: readonly string[]): Promise<number> {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(stack, ["docker"]), repo = await lab.forge.publish("shop", await projectFiles());
  await importToolsImage(lab.forge, lab.engines[0]);
  const isWanted = (part: string): boolean => parts.length === 0 || parts.includes(part);
  const isMet = !isWanted("plain") || await benchPlainSpace(lab, repo);
  if (isWanted("devcontainer")) await benchDevContainer(lab, repo);
  return isMet ? 0 : 1;
}

async function benchPlainSpace(lab: Lab, repo: string): Promise<boolean> {
  const starter = STARTER_TEMPLATES.find(({ name }) => name === "Debian")!;
  const job = `${starter.job.replace("debian:13", TOOLS_IMAGE).replace("/root", "/home/dev")}user: dev\n`
    .replace("environment:\n", "$&  - GIT_SSL_CAINFO=/forge.pem\n")
    .replace("volumes:\n", `$&  - ${lab.forge.directory}/tls.pem:/forge.pem:ro\n`);
  const { template_id: emptyId } = await lab.api.create("/api/templates?wait=30s", { ...starter, name: "Empty", job });
  const on_create_script = "git diff --quiet knot/prebuild -- package-lock.json requirements.txt seed.sql || ./setup";
  const { template_id } = await lab.api.create("/api/templates?wait=30s", { ...starter, job, on_create_script });
  const source = { template_id, repo };

  const coldMs = await timeSpace(lab, "cold", { ...source, no_prebuild: true });
  console.log(
    `The setup writes ${await shell(lab.api, "cold", 'echo "$(du -sm ~ | cut -f1) MB in $(find ~ | wc -l)"')}`
      .trim(),
    "files",
  );
  await buildPrebuild(lab, source);
  const samples = { empty: [] as number[], copy: [] as number[], prebuilt: [] as number[] };
  for (let round = 1; round <= ROUNDS; round++) {
    samples.empty.push(await timeSpace(lab, `empty${round}`, { template_id: emptyId }));
    samples.copy.push(await timePlainCopy(lab, "cold"));
    samples.prebuilt.push(await timeSpace(lab, `prebuilt${round}`, source));
    console.log(`Round ${round}:`, ...Object.entries(samples).map(([name, all]) => `${name} ${seconds(all.at(-1)!)}`));
  }
  const [emptyMs, copyMs, prebuiltMs] = Object.values(samples).map((all) => quantile(all, 0.5));
  const ratio = prebuiltMs / coldMs, extraMs = prebuiltMs - copyMs - emptyMs;
  console.log(`Plain space: cold ${seconds(coldMs)}, prebuilt ${seconds(prebuiltMs)}, ratio ${ratio.toFixed(2)}`);
  console.log(
    `That is ${seconds(extraMs)} more than cp -a (${seconds(copyMs)}) and an empty space (${seconds(emptyMs)})`,
  );

  await runShell("sync");
  const together = await Promise.all(
    Array.from({ length: SIMULTANEOUS_SPACES }, (_, index) => timeSpace(lab, `together${index}`, source)),
  );
  console.log(`${SIMULTANEOUS_SPACES} spaces at once: ${together.sort((a, b) => a - b).map(seconds).join(", ")}`);
  return ratio <= COLD_RATIO_MAX && extraMs <= EXTRA_MS_MAX;
}

async function benchDevContainer(lab: Lab, repo: string): Promise<void> {
  const source = { template_id: lab.templateId, repo };
  await buildPrebuild(lab, source); // This also builds the runner's image, which is not part of a space's time.
  const coldMs = await timeSpace(lab, "dev-cold", { ...source, no_prebuild: true }), samples: number[] = [];
  await new HostedSpace(lab.api, "dev-cold").act("stop");
  for (let round = 1; round <= ROUNDS; round++) {
    samples.push(await timeSpace(lab, `dev${round}`, source));
    await new HostedSpace(lab.api, `dev${round}`).act("stop");
  }
  const prebuiltMs = quantile(samples, 0.5), ratio = (prebuiltMs / coldMs).toFixed(2);
  console.log(`Dev container: cold ${seconds(coldMs)}, prebuilt ${seconds(prebuiltMs)}, ratio ${ratio}`);
}

/** Adds a prebuild of the repository to the template, and waits until it is ready. */
async function buildPrebuild({ api }: Lab, { template_id, repo }: SpaceSource): Promise<void> {
  const path = `/api/templates/${template_id}`;
  const { status, body } = await api.request("PUT", path, {
    ...await api.get(path),
    prebuilds: [{ repo, user: "admin" }],
  });
  if (status !== 200) throw new Error(`Cannot add the prebuild: ${JSON.stringify(body)}`);
  await readyPrebuild({ admin: api }, template_id);
}

/** Creates and starts a space, and returns the time until its setup has ended. Checks that the project is set up. */
async function timeSpace({ api }: Lab, name: string, source: SpaceSource): Promise<number> {
  await runShell("sync"); // The files of the previous step would otherwise be written during this one.
  const { elapsedMs } = await timed(async () => {
    await api.create("/api/spaces", { ...source, name });
    await api.request("POST", `/api/spaces/${name}/start`);
    await expectSetup(api, name, source.repo ? "succeeded" : "none");
  });
  if (source.repo === undefined) return elapsedMs;
  const log = await setupLog(api, name);
  if (log.includes("Using the prebuild") === Boolean(source.no_prebuild)) {
    throw new Error(`Wrong setup of ${name}: ${log}`);
  }
  await shell(api, name, "test -d node_modules/next -a -x .venv/bin/django-admin -a -s .database/PG_VERSION");
  return elapsedMs;
}

/** Returns the time that `cp -a` needs for a space's volume on this machine, without flushing the copy to disk. */
async function timePlainCopy({ api, engines: [{ host }], forge }: Lab, name: string): Promise<number> {
  const { space_id } = await api.get(`/api/spaces/${name}`);
  const volume = await runShell('sync; docker -H "$1" volume inspect -f {{.Mountpoint}} "$2-home"', host, space_id);
  return (await timed(() => runShell('cp -a "$1" "$(mktemp -d -p "$2")"', volume, forge.directory))).elapsedMs;
}
