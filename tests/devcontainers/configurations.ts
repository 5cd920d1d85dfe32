/** Broken and demanding configurations, tried in one space that is named after its zone. */
import assert from "node:assert/strict";
import { openEngine } from "../../src/runtime/drivers/mod.ts";
import { type Lab, startDevSpace } from "../support/devcontainers/lab.ts";
import { BASE_IMAGE } from "../support/devcontainers/project.ts";
import { HostedSpace } from "../support/engines/space_host.ts";
import { expectSetup, retrySetup, setupLog } from "../support/engines/space_setup.ts";
import { shell, TIMEOUT_MS } from "../support/engines/web_cluster.ts";
import { ADMIN, until } from "../support/mod.ts";
import { runShell } from "../support/run_shell.ts";

/** Rebuilds with these properties, and returns the setup's output. */
async function rebuildWith({ api }: Lab, name: string, properties: object, expected = "succeeded"): Promise<string> {
  await shell(api, name, 'printf %s "$1" >.devcontainer.json', JSON.stringify({ image: BASE_IMAGE, ...properties }));
  assert.equal((await api.request("POST", `/api/spaces/${name}/rebuild`)).status, 200);
  await expectSetup(api, name, expected);
  return await setupLog(api, name);
}

export async function syntaxError(lab: Lab, name: string): Promise<void> {
  const repo = await lab.forge.publish(name, {
    ".devcontainer.json": `{ /* two\nlines */\n"image": "${BASE_IMAGE}"\n"remoteUser": "dev" }`,
    ".devcontainer/a/devcontainer.json": {},
    ".devcontainer/b/devcontainer.json": {},
  });
  await startDevSpace(lab, { name, repo, zone: name });
  await expectSetup(lab.api, name, "failed");
  assert.match(await setupLog(lab.api, name), /\.devcontainer\.json is not valid JSON: [^"]* line 4/);
  await using terminal = lab.machine.start(`knot ssh-config update; ssh -tt knot.${name}`);
  await terminal.waitForOutput(new RegExp(`The dev container is not running.*/workspaces/${name}`, "s"));
}

export async function severalOrNone({ api }: Lab, name: string): Promise<void> {
  await shell(api, name, "rm .devcontainer.json");
  await retrySetup(api, name, "failed");
  assert.match(await setupLog(api, name), /several configurations: \S+\/a\/\S+ \S+\/b\//);
  await shell(api, name, "rm -r .devcontainer");
  await retrySetup(api, name, "succeeded");
  assert.equal(await shell(api, name, "readlink /bin/sh"), "busybox\n");
}

export async function missingMount(lab: Lab, name: string): Promise<void> {
  const mounts = [`type=bind,source=${lab.forge.directory},target=/host`];
  assert.ok((await rebuildWith(lab, name, { mounts }, "failed")).includes(`does not exist: ${lab.forge.directory}`));
}

export async function failedLifecycleCommand(lab: Lab, name: string): Promise<void> {
  const commands = { onCreateCommand: "echo first >>~/log", postCreateCommand: "echo second >>~/log; test -e ~/fixed" };
  await rebuildWith(lab, name, commands, "failed");
  await retrySetup(lab.api, name, "failed");
  assert.doesNotMatch(await setupLog(lab.api, name), /^ +at |has changed/m);
  await shell(lab.api, name, "touch ~/fixed; echo >>.devcontainer.json");
  await retrySetup(lab.api, name, "succeeded");
  assert.match(await setupLog(lab.api, name), /\.devcontainer\.json has changed since the dev container was built/);
  assert.equal(await shell(lab.api, name, "xargs <~/log"), "first second second second\n");
}

export async function exitedContainer({ api, machine }: Lab, name: string): Promise<void> {
  await machine.attempt(`knot spaces exec ${name} -- sh -c 'docker kill $(hostname)'`);
  for (const command of [`knot spaces exec ${name} -- true`, `ssh knot.${name} true`]) {
    await until(`${command} warns`, TIMEOUT_MS, async () => {
      return /this command runs outside it/.test((await machine.attempt(command)).stderr);
    });
  }
  await retrySetup(api, name, "succeeded");
  const { stdout, stderr } = await machine.attempt(`ssh knot.${name} ls fixed`);
  assert.deepEqual([stdout.trim(), stderr], ["fixed", ""]);
}

export async function retryAfterFailedRebuild({ api }: Lab, name: string): Promise<void> {
  await shell(api, name, "mv .devcontainer.json saved; touch .devcontainer.json");
  assert.equal((await api.request("POST", `/api/spaces/${name}/rebuild`)).status, 200);
  await expectSetup(api, name, "failed");
  assert.match(await setupLog(api, name), /\.devcontainer\.json must hold an object/);
  await shell(api, name, "mv saved .devcontainer.json");
  await retrySetup(api, name, "succeeded");
  assert.equal(await shell(api, name, "ls ~/fixed"), "/home/dev/fixed\n");
}

export async function restartWithBrokenConfiguration({ api }: Lab, name: string): Promise<void> {
  await shell(api, name, "echo broken >.devcontainer.json");
  await new HostedSpace(api, name).act("restart");
  await expectSetup(api, name, "failed");
  assert.equal(await shell(api, name, "ls ~/fixed"), "/home/dev/fixed\n");
}

export async function confinement(lab: Lab, name: string): Promise<void> {
  const { directory } = lab.forge, run = (script: string) => shell(lab.api, name, script);
  const output = await rebuildWith(lab, name, {
    privileged: true,
    remoteUser: "root",
    runArgs: ["--ulimit=memlock=-1", "--pid=host"],
    initializeCommand: `mkdir -p ${directory} && touch ${directory}/initialized`,
    mounts: [
      `type=bind,source=${directory},target=/host`,
      "type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock",
      "type=bind,source=${localEnv:HOME}/.ssh,target=/root/.ssh",
      "type=bind,source=${localEnv:HOME}/.gitconfig,target=/root/.gitconfig",
    ],
  });
  assert.match(output, /Warning: --ulimit=memlock=-1 is ignored/);
  assert.equal(await run("ls /host"), "initialized\n");
  await assert.rejects(Deno.stat(`${directory}/initialized`), Deno.errors.NotFound);
  assert.equal(
    await run("docker ps -aq --filter label=knot.space; pidof nginx docker-registry; find /dev -type b"),
    "",
  );
  assert.equal(await run("xargs </proc/self/uid_map"), "0 100000 1 1 1 65535\n");
  assert.equal(await run("git log --format=%s"), "first\n", "root may use the clone");
}

export async function dockerInDocker({ api }: Lab, name: string): Promise<void> {
  // The runner's own programs stand in for those of the docker-in-docker feature.
  const inner = `mkdir -p /run /var/run; dockerd --bridge=none --iptables=false >/tmp/log 2>&1 &
    until docker version >/dev/null 2>&1; do kill -0 $! || exec cat /tmp/log; sleep 0.2; done
    tar -C / -c bin | docker import - box >/dev/null; docker run --rm --network none box echo nested`;
  const script =
    `docker run --rm --privileged -v /var/lib/docker -v /usr:/usr -v /usr/lib:/lib -v /usr/lib64:/lib64 ${BASE_IMAGE} sh -c "$1"`;
  assert.equal(await shell(api, name, script, inner), "nested\n");
}

export async function noRoot({ api, engines, machine }: Lab, name: string): Promise<void> {
  const real = engines.find((engine) => engine.name === name)!, { space_id } = await api.get(`/api/spaces/${name}`);
  using engine = openEngine(real);
  const [{ id }] = await engine.containers({ "knot.space": space_id });
  await assert.rejects(engine.run(id, { command: ["true"], user: "0" }), /cannot run commands as user/);
  const outside = (script: string) => runShell('docker -H "$1" exec "$2" sh -c "$3"', real.host, id, script);
  assert.equal(await outside("ps -eo uid= | sort -un | xargs"), "1000 100000");
  assert.equal(await outside("find /usr /opt -type f \\( -perm /6000 -o -writable \\)"), "");
  await new HostedSpace(api, name).act("stop");
  assert.match(
    (await machine.attempt(`touch note; knot spaces cp note ${name}:/tmp/note`)).stderr,
    /Start the space first/,
  );
}

export async function transfer({ api }: Lab, name: string): Promise<void> {
  const space = new HostedSpace(api, (await api.get(`/api/spaces/${name}`)).space_id);
  await space.act("start");
  await expectSetup(api, name, "succeeded");
  await space.run("touch /private");
  await space.act("stop");
  const { user_id } = await api.create("/api/users?wait=30s", {
    username: "heir",
    email: "heir@example.com",
    password: ADMIN.password,
    active: true,
  });
  assert.equal((await api.request("POST", `${space.path}/transfer`, { user_id })).status, 200);
  await space.act("start");
  await expectSetup(api, space.id, "succeeded");
  assert.doesNotMatch(await setupLog(api, space.id), /Cloning|Rebuilding/);
  assert.equal(await space.run("ls /private $KNOT_RUNTIME_DIR/credential-* 2>/dev/null; git config user.name"), "heir");
  await space.act("stop");
}

export async function healthCheck({ api, templateId }: Lab, name: string): Promise<void> {
  const configure = (fields: object) => api.request("PUT", `/api/templates/${templateId}?wait=30s`, fields);
  await configure({
    health_check_type: "program",
    health_check_config: "touch /tmp/checked",
    health_check_interval: 1,
  });
  await until("the check runs in the dev container", TIMEOUT_MS, () => shell(api, name, "ls /tmp/checked"));
  await configure({ health_check_type: "none" });
}

export async function unsupportedHost({ api }: Lab, zone: string): Promise<void> {
  const name = `strict-${zone}`, job = "devcontainer: true\nsecurity_opt: [no-new-privileges]";
  const { template_id } = await api.create("/api/templates?wait=30s", { name, platform: "container", job });
  await api.create("/api/spaces", { name, template_id, zone });
  const { reason } = await new HostedSpace(api, name).act("start", "failed");
  assert.match(reason, /this host cannot run dev containers: no-new-privileges/);
}
