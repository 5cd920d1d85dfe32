/** Cancellations and crashes during the setups and rebuilds of the space "busy", seen from a server that does not host it. */
import assert from "node:assert/strict";
import { type Lab, startDevSpace, startLab } from "../support/devcontainers/lab.ts";
import { BASE_IMAGE } from "../support/devcontainers/project.ts";
import { expectSetup, expectStatus, retrySetup, setupLog } from "../support/engines/space_setup.ts";
import { shell, TIMEOUT_MS } from "../support/engines/web_cluster.ts";
import { type ApiClient, until } from "../support/mod.ts";
import { runShell } from "../support/run_shell.ts";

const PATH = "/api/spaces/busy";

/** The first server hosts the space, and `api` is signed in to another one. */
interface Scene {
  readonly lab: Lab;
  readonly api: ApiClient;
}

/** Returns a command that ignores signals, and waits while the clone has the file `name`. */
function waitWhile(name: string): string {
  return `trap '' HUP TERM; while [ -e /workspaces/busy/${name} ]; do sleep 0.31; done`;
}

const REPOSITORY = {
  ".devcontainer.json": {
    build: { dockerfile: "Dockerfile" },
    runArgs: ["--env-file=variables"],
    postCreateCommand: `${waitWhile("hold-lifecycle")}; echo created >~/log`,
  },
  "variables": "",
  "Dockerfile": `FROM ${BASE_IMAGE}\nRUN echo cause-$((6 * 7)); false\n`,
};

/** Counts the processes in the runner, and so also in its containers and builds, that the commands above start. */
async function sleepers({ lab: { engines: [{ host }] } }: Scene): Promise<number> {
  const script =
    `docker -H "$1" exec "$(docker -H "$1" ps -q --filter name=-busy)" ps -eo args | grep -cE 'sleep (0.31|3131)' || true`;
  return Number(await runShell(script, host));
}

async function rebuildUntilBusy(scene: Scene, preparation: string): Promise<void> {
  await shell(scene.api, "busy", preparation);
  assert.equal((await scene.api.request("POST", `${PATH}/rebuild`)).status, 200);
  await until("the command waits", TIMEOUT_MS, async () => await sleepers(scene) > 0);
}

async function operation({ api }: Scene) {
  return (await api.get(`${PATH}/operations`)).operations[0];
}

async function cancel(scene: Scene): Promise<number> {
  return (await scene.api.request("DELETE", `${PATH}/operations/${(await operation(scene)).id}`)).status;
}

async function crashHost({ lab: { cluster: { servers: [host] } } }: Scene): Promise<void> {
  await host.kill();
  await host.start();
}

function inSpace({ api }: Scene, script: string): Promise<string> {
  return until("the host is reachable", TIMEOUT_MS, () => shell(api, "busy", `${script}; echo`)).then((text) =>
    text.trim()
  );
}

async function failedBuild({ lab, api }: Scene): Promise<void> {
  await startDevSpace(lab, { name: "busy", repo: await lab.forge.publish("busy", REPOSITORY), zone: "docker" });
  assert.match(await expectStatus(api, "busy", "setup_failed"), /Starting the dev container failed/);
  assert.match(await setupLog(api, "busy"), /cause-42/);
  assert.equal((await api.get("/api/spaces?status=problem")).spaces[0].name, "busy");
}

async function supersededSetup(scene: Scene): Promise<void> {
  const { api } = scene;
  await shell(api, "busy", "sed -i '$d' Dockerfile; touch hold-lifecycle; echo work >file");
  assert.equal((await api.request("POST", `${PATH}/setup`)).status, 200);
  await until("the lifecycle command hangs", TIMEOUT_MS, async () => {
    return (await operation(scene)).step === "lifecycle" && await sleepers(scene) > 0;
  });
  await shell(api, "busy", "sed -i s/hold-lifecycle/hold-commands/ .devcontainer.json");
  assert.equal((await api.request("POST", `${PATH}/rebuild`)).status, 200);
  await expectStatus(api, "busy", "running");
  assert.deepEqual([await sleepers(scene), await inSpace(scene, "cat ~/log file; touch ~/old")], [0, "created\nwork"]);
}

async function cancelledBuild(scene: Scene): Promise<void> {
  await rebuildUntilBusy(scene, "echo 'RUN sleep 3131' >>Dockerfile");
  assert.equal(await expectStatus(scene.api, "busy", "rebuilding"), "Rebuilding the dev container");
  assert.equal(await cancel(scene), 200);
  await expectStatus(scene.api, "busy", "running");
  assert.equal((await operation(scene)).phase, "cancelled");
  await until("the build has ended", TIMEOUT_MS, async () => await sleepers(scene) === 0);
  assert.equal(await inSpace(scene, "ls ~/old; docker ps -aq | wc -l"), "/home/dev/old\n1");
}

async function crashDuringBuild(scene: Scene): Promise<void> {
  await rebuildUntilBusy(scene, "true");
  await crashHost(scene);
  assert.match(await expectStatus(scene.api, "busy", "rebuild_failed"), /interrupted by a server restart/);
  await until("the build has ended", TIMEOUT_MS, async () => await sleepers(scene) === 0);
  assert.equal(await inSpace(scene, "ls ~/old"), "/home/dev/old");
}

async function crashAfterCommit(scene: Scene): Promise<void> {
  // "docker run" waits for the pipe, after the previous container has been stopped.
  await shell(scene.api, "busy", "sed -i '$d' Dockerfile; rm variables; mkfifo variables");
  assert.equal((await scene.api.request("POST", `${PATH}/rebuild`)).status, 200);
  await until("the previous container is stopped", TIMEOUT_MS, () => shell(scene.api, "busy", "ls /opt/knot/enter.sh"));
  await until("the commit point is known", TIMEOUT_MS, async () => !(await operation(scene)).can_cancel);
  assert.notEqual(await cancel(scene), 200);
  await crashHost(scene);
  await inSpace(scene, "exec 3<>variables; rm variables; touch variables");
  await expectSetup(scene.api, "busy", "succeeded");
  const { kind, phase } = await operation(scene);
  assert.deepEqual([kind, phase, await inSpace(scene, "cat ~/log file; ls ~/old 2>/dev/null")], [
    "rebuild",
    "done",
    "created\nwork",
  ]);
}

async function cancelledLifecycle(scene: Scene): Promise<void> {
  await rebuildUntilBusy(scene, "touch hold-commands");
  await until(
    "the container is replaced",
    TIMEOUT_MS,
    async () => (await operation(scene)).step === "lifecycle" && await sleepers(scene) > 0,
  );
  assert.equal(await cancel(scene), 200);
  await expectStatus(scene.api, "busy", "setup_cancelled");
  assert.match((await operation(scene)).message, /has been replaced, but its setup is incomplete/);
  assert.deepEqual([await sleepers(scene), await inSpace(scene, "rm hold-commands; cat ~/log 2>/dev/null")], [0, ""]);
  await retrySetup(scene.api, "busy", "succeeded");
  assert.equal(await inSpace(scene, "cat ~/log"), "created");
}

async function exitedContainer({ api }: Scene): Promise<void> {
  await shell(api, "busy", "docker kill $(hostname)").catch(() => {});
  assert.match(await expectStatus(api, "busy", "degraded"), /The dev container is not running/);
  await retrySetup(api, "busy", "succeeded");
  await expectStatus(api, "busy", "running");
}

const STEPS = {
  "a failed build is not green": failedBuild,
  "a rebuild supersedes a hanging lifecycle command": supersededSetup,
  "a cancelled build ends, and keeps the container": cancelledBuild,
  "a crash during the build ends the rebuild, and keeps the container": crashDuringBuild,
  "after the commit point, a rebuild rejects a cancellation and survives a crash": crashAfterCommit,
  "the lifecycle commands of a rebuild can be cancelled and retried": cancelledLifecycle,
  "a dev container that exits is not green": exitedContainer,
};

Deno.test("setups and rebuilds of a dev container", async (test) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(stack, ["docker", "podman"]), [, api] = await lab.cluster.signIn();
  for (const [title, step] of Object.entries(STEPS)) if (!await test.step(title, () => step({ lab, api }))) return;
});
