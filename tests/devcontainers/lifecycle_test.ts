/** Lifecycle commands, the checkout, secrets and failures, tried in the space "life". Each step continues from the last. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type Lab, startLab } from "../support/devcontainers/lab.ts";
import { BASE_IMAGE } from "../support/devcontainers/project.ts";
import { watchArguments } from "../support/engines/argument_watch.ts";
import { HostedSpace } from "../support/engines/space_host.ts";
import { expectSetup, expectStatus, retrySetup, setupLog } from "../support/engines/space_setup.ts";
import { shell, startSpace, TIMEOUT_MS } from "../support/engines/web_cluster.ts";
import { until } from "../support/mod.ts";

const SECRET = crypto.randomUUID();
const LARGE_FILE = "weights\n", OID = createHash("sha256").update(LARGE_FILE).digest("hex");
const CONFIG_PATH = "/workspaces/life/api/.devcontainer/devcontainer.json";

/** `vscode` has ID 1001, and `dev` has 1000. The build needs a file that `initializeCommand` generates. */
const CONFIG = {
  build: { dockerfile: "Dockerfile", args: { KEY: "${localEnv:API_KEY}" } },
  remoteUser: "vscode",
  runArgs: ["--name=fixed", "--env=RUN_KEY=${localEnv:API_KEY}"],
  containerEnv: { CONTAINER_KEY: "${localEnv:API_KEY}" },
  remoteEnv: { REMOTE_KEY: "${localEnv:API_KEY}", PATH: "${containerEnv:PATH}:/extra", ABSENT: null },
  mounts: [".aws", ".npmrc"].map((name) => `type=bind,source=\${localEnv:HOME}/${name},target=/mnt/${name}`),
  initializeCommand: "echo ${devcontainerId} >.devcontainer/generated; echo initialize >>hooks",
  onCreateCommand: ["sh", "-c", 'echo onCreate >>hooks; echo "export TOOL=installed" >~/.profile'],
  updateContentCommand: "echo updateContent >>hooks",
  postCreateCommand: {
    first: "until [ -e parallel ]; do sleep 0.1; done; echo postCreate >>hooks",
    second: "touch parallel; echo ${devcontainerId} | cmp - /generated",
  },
  postStartCommand: { server: "echo postStart >>hooks; sh ./serve" },
  postAttachCommand: "echo postAttach >>hooks",
};

const REPOSITORY = {
  "api/.devcontainer/devcontainer.json": CONFIG,
  "api/.devcontainer/Dockerfile": `FROM ${BASE_IMAGE}
ARG KEY
RUN echo vscode:x:1001:1001::/home/vscode:/bin/sh >>/etc/passwd; env | sed -n s/^KEY=//p >/key
RUN mkdir -p /home/vscode /opt/tool; chown 1001 /home/vscode /opt/tool
COPY generated /\n`,
  // Like Vite, this server would end with its input. It exits with the code in the file "exit".
  "api/serve": `echo "$API_KEY $REMOTE_KEY $DOCKER_KEY $UID $TOOL" >seen; exec 3<&0; (cat <&3; echo 9 >exit) &
    until [ -s exit ]; do sleep 0.1; done; kill $!; code=$(cat exit); rm exit; echo "leaving with $code"; exit $code`,
  ".gitattributes": "*.bin filter=lfs diff=lfs merge=lfs -text\n",
  "model.bin": `version https://git-lfs.github.com/spec/v1\noid sha256:${OID}\nsize ${LARGE_FILE.length}\n`,
  // A directory of the clone stands in for the LFS server.
  ".lfsconfig": "[lfs]\nurl = file:///workspaces/life/store.git\n",
  "store.git/HEAD": "ref: refs/heads/main\n",
  "store.git/objects/empty": "",
  "store.git/refs/empty": "",
  [`store.git/lfs/objects/${OID.slice(0, 2)}/${OID.slice(2, 4)}/${OID}`]: LARGE_FILE,
};

async function run({ api }: Lab, script: string, ...args: string[]): Promise<string> {
  return (await shell(api, "life", script, ...args)).trim();
}

/** Returns the hooks that have run since the last call. */
function hooks(lab: Lab): Promise<string> {
  return run(lab, "xargs <hooks; : >hooks");
}

async function setVariables({ api, templateId }: Lab, ...variables: string[]): Promise<void> {
  const path = `/api/templates/${templateId}`, { job } = await api.get(path);
  const environment = JSON.stringify([...variables, `DOCKER_KEY=${SECRET}`, "UID=7"]);
  const fields = { job: job.replace(/^environment:.*(\n .*)*/m, `environment: ${environment}`) };
  assert.equal((await api.request("PUT", `${path}?wait=30s`, fields)).status, 200);
}

/** Recreates the runner with other variables, and keeps its volumes. */
async function updateWith(lab: Lab, ...variables: string[]): Promise<void> {
  await setVariables(lab, ...variables);
  await lab.machine.attempt("knot spaces update life --yes");
  await expectSetup(lab.api, "life", "succeeded");
}

async function rebuildWith(lab: Lab, config: object, expected: string, path = CONFIG_PATH): Promise<string> {
  await run(lab, `printf %s "$1" >${path}`, JSON.stringify(config));
  assert.equal((await lab.api.request("POST", "/api/spaces/life/rebuild")).status, 200);
  return await expectSetup(lab.api, "life", expected);
}

async function prebuild(lab: Lab): Promise<void> {
  await setVariables(lab, `API_KEY=${SECRET}`, "KNOT_PREBUILD=1");
  const repo = await lab.forge.publish("life", REPOSITORY), custom_fields = [{ name: "configuration", value: "api" }];
  const fields = { name: "life", repo, template_id: lab.templateId, custom_fields };
  await startSpace(lab.api, fields);
  await expectSetup(lab.api, "life", "succeeded");
  assert.equal(await hooks(lab), "initialize onCreate updateContent");
  assert.doesNotMatch(await setupLog(lab.api, "life"), /Warning/);
}

async function checkout(lab: Lab): Promise<void> {
  assert.equal(
    await run(lab, "{ pwd; id -un; cat ../model.bin; touch ../model.bin /opt/tool/file; git status -suno; } | xargs"),
    "/workspaces/life/api vscode weights",
  );
  assert.equal(await run(lab, "git fetch && test -d /mnt/.aws -a -f /mnt/.npmrc && git lfs ls-files -n"), "model.bin");
}

async function adoption(lab: Lab): Promise<void> {
  await run(lab, "touch ~/built; git commit -q --allow-empty -m later");
  await updateWith(lab, `API_KEY=${SECRET}`, "UNNAMED=other");
  assert.equal(await hooks(lab), "initialize updateContent postCreate postStart");
  assert.equal(await run(lab, "ls ~/built"), "/home/vscode/built");
}

async function variables(lab: Lab): Promise<void> {
  assert.equal(await run(lab, "cat seen"), `${SECRET} ${SECRET} ${SECRET} 7 installed`);
  assert.equal(
    await run(lab, 'echo $(cat /key) $RUN_KEY $CONTAINER_KEY $DOCKER_KEY ${PATH##*:} $TOOL "${ABSENT-unset}"'),
    `${SECRET} ${SECRET} ${SECRET} ${SECRET} /extra installed unset`,
  );
  await Deno.writeTextFile(`${lab.forge.directory}/secret`, SECRET);
  const command = `OWN=$(cat ${lab.forge.directory}/secret) knot spaces exec -e OWN life sh -c 'sleep 1; echo $OWN'`;
  assert.equal(await lab.machine.run(command), SECRET);
  assert.ok(!(await setupLog(lab.api, "life")).includes(SECRET));
}

async function backgroundCommand(lab: Lab): Promise<void> {
  const { api, machine } = lab, output = () => machine.run("knot spaces setup life 2>&1");
  assert.match(await output(), /postStartCommand continues in the background/);
  await run(lab, "echo 3 >exit");
  assert.match(await expectStatus(api, "life", "degraded"), /postStartCommand "server" failed with exit code 3/);
  assert.match(await output(), /==> Start commands in the background\n\[server\] leaving with 3\n.*exit code 3/);
  await retrySetup(api, "life", "succeeded");
  await expectStatus(api, "life", "running");
  await retrySetup(api, "life", "succeeded");
  await run(lab, "echo 0 >exit");
  await until("the result is shown", TIMEOUT_MS, async () => /postAttachCommand succeeded/.test(await output()));
  assert.equal(await hooks(lab), "initialize postStart initialize postAttach");
}

async function failedRebuilds(lab: Lab): Promise<void> {
  const cases = [
    [{ initializeCommand: "exit 4" }, /failed: initializeCommand failed with exit code 4\. .* unchanged/],
    [{ mounts: ["type=bind,source=/missing,target=/m"] }, /failed: The source .* not exist: \/missing\..* unchanged/],
    [{ runArgs: ["--name=fixed", "--device=/dev/missing"] }, /failed: .*\/dev\/missing.* has been restarted/],
    [{ runArgs: ["--name=fixed", "--typo"] }, /failed: unknown flag: --typo\./],
  ] as const;
  for (const [properties, error] of cases) {
    assert.match(await rebuildWith(lab, { ...CONFIG, ...properties }, "failed"), error);
    assert.equal(await run(lab, "ls ~/built; docker ps -a --format {{.Names}}"), "/home/vscode/built\nfixed");
  }
  assert.ok(!(await setupLog(lab.api, "life")).includes(SECRET));
}

async function rebuild(lab: Lab): Promise<void> {
  await run(lab, "rm .devcontainer/generated; : >hooks; echo 5 >exit");
  const error = await rebuildWith(lab, { ...CONFIG, waitFor: "postStartCommand" }, "failed");
  assert.match(error, /failed: postStartCommand "server" failed with exit code 5/);
  assert.equal(await hooks(lab), "initialize onCreate updateContent postCreate postStart");
  assert.equal(await run(lab, "docker ps -a --format {{.Names}}"), "fixed");
}

async function unusableCheckout(lab: Lab): Promise<void> {
  await rebuildWith(lab, { image: BASE_IMAGE, runArgs: ["--rm"] }, "succeeded"); // It vanishes during the next rebuild.
  await rebuildWith(lab, { image: BASE_IMAGE, remoteUser: "1234", workspaceFolder: "/nowhere" }, "succeeded");
  assert.match(await setupLog(lab.api, "life"), /Warning: the user 1234 has ID 1234.*Warning: the workspace folder/);
  assert.equal(await run(lab, "pwd"), "/");
}

async function otherVariables(lab: Lab): Promise<void> {
  await new HostedSpace(lab.api, "life").act("stop");
  await setVariables(lab, "API_KEY=builder", "KNOT_PREBUILD=1");
  const service = { image: BASE_IMAGE, command: "sleep 86400", init: true, environment: ["API_KEY"] };
  const volumes = ["..:/app", { type: "bind", source: "~/.kube", target: "/kube" }];
  const repo = await lab.forge.publish("stack", {
    ".devcontainer/devcontainer.json": { dockerComposeFile: "compose.yaml", service: "app", workspaceFolder: "/app" },
    ".devcontainer/compose.yaml": { services: { app: { ...service, volumes }, worker: service } },
  });
  assert.equal((await lab.api.request("PUT", "/api/spaces/life", { name: "former" })).status, 200);
  await startSpace(lab.api, { name: "life", repo, template_id: lab.templateId });
  await expectSetup(lab.api, "life", "succeeded");
  await updateWith(lab, "API_KEY=user");
  assert.match(await setupLog(lab.api, "life"), /differs from the prebuild's/);
  assert.equal(
    await run(lab, "docker inspect $(docker ps -aq) | grep -o 'API_KEY=\\w*'"),
    "API_KEY=user\nAPI_KEY=user",
  );
}

async function failedComposeRebuilds(lab: Lab): Promise<void> {
  const config = { dockerComposeFile: "compose.yaml", service: "app", workspaceFolder: "/app" };
  const rebuildWithMount = (source: string, target: string, expected: string) => {
    const mounts = [`type=bind,source=${source},target=${target}`];
    return rebuildWith(lab, { ...config, mounts }, expected, ".devcontainer/devcontainer.json");
  };
  await run(lab, "touch ~/kept");
  assert.match(await rebuildWithMount("/missing", "/m", "failed"), /failed: The source .*: \/missing\..* unchanged/);
  await run(lab, "test -e ~/kept");
  await rebuildWithMount("${localEnv:HOME}/.npmrc", "/m", "succeeded");
  await run(lab, "test -f /m -a ! -e ~/kept");
  // Only starting the container shows that a file cannot be mounted on a directory.
  assert.match(await rebuildWithMount("${localEnv:HOME}/.npmrc", "/tmp", "failed"), /failed: .*error mounting/);
}

const STEPS = {
  "a prebuild stops after updateContentCommand": prebuild,
  "a user with ID 1001 works in a subdirectory, with Git LFS and created bind sources": checkout,
  "a space keeps a matching prebuild's container, and its setup does not wait for a server": adoption,
  "variables arrive, and stay out of the setup's output": variables,
  "a start command in the background shows its output and result, and a retry repeats it once": backgroundCommand,
  "a failed rebuild names its cause and keeps the container": failedRebuilds,
  "a rebuild runs initializeCommand once, before the build": rebuild,
  "setup warns if the user cannot work in the clone": unusableCheckout,
  "a prebuild's containers are replaced if a variable that they got differs": otherVariables,
  "a Compose rebuild checks the mounts of devcontainer.json first, and shows Compose's errors": failedComposeRebuilds,
};

Deno.test("the lifecycle of a dev container", async (test) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startLab(stack, ["docker"]), { found } = stack.use(watchArguments(SECRET));
  for (const [title, step] of Object.entries(STEPS)) if (!await test.step(title, () => step(lab))) return;
  await test.step("no value of a variable has been in a process's arguments", () => assert.deepEqual([...found], []));
});
