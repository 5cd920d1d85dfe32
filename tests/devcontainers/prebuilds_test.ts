/** Prebuilds of plain spaces on real engines. The simulation in `tests/simulation/prebuilds` covers failures of the host. */
import assert from "node:assert/strict";
import {
  BUILDER,
  GIT_IMAGE,
  type PrebuildLab,
  push,
  readyPrebuild,
  startPrebuildLab,
} from "../support/devcontainers/prebuild_lab.ts";
import { expectSetup, retrySetup, setupLog } from "../support/engines/space_setup.ts";
import { shell, startSpace, TIMEOUT_MS } from "../support/engines/web_cluster.ts";
import { type ApiClient, until } from "../support/mod.ts";
import { runShell } from "../support/run_shell.ts";

/** Installs once, dirties a tracked file, generates one that a later commit tracks, and leaks what it is given. */
const CREATE_SCRIPT =
  `git diff --quiet knot/prebuild -- lock 2>/dev/null || echo "install\${KNOT_PREBUILD:+ in prebuild}" >>~/installs
touch /tmp/outside-volumes
[ -n "$KNOT_PREBUILD" ] || { echo personal >>~/installs; exit; }
echo dirty >>README; echo generated >generated; echo "$SERVICE_PASSWORD" >~/password`;

interface Scene extends PrebuildLab {
  readonly repo: string;
  readonly template_id: string;
}

async function publishRepositories({ forge }: PrebuildLab): Promise<string> {
  await forge.publish("vault", { secret: "first\n" });
  const repo = await forge.publish("shop", { README: "main\n", lock: "1\n" });
  await push(
    forge,
    "shop",
    `git -c protocol.file.allow=always submodule -q add "$1/git/vault.git" objects
    git config -f .gitmodules submodule.objects.url ../vault.git; git commit -qam submodule; git tag v1`,
  );
  return repo;
}

async function addTemplate(lab: PrebuildLab, repo: string, platform: string): Promise<Scene> {
  const job = JSON.stringify({
    image: GIT_IMAGE,
    command: ["sh", "-c", "trap 'exit 0' TERM; sleep 86400 & wait"],
    user: "dev",
    volumes: ["${{ .space.id }}-home:/home/dev", `${lab.forge.directory}/tls.pem:/ca.pem:ro`],
    environment: ["GIT_SSL_CAINFO=/ca.pem", "SERVICE_PASSWORD=${{ .user.service_password }}"],
  });
  const { template_id } = await lab.admin.create("/api/templates", {
    name: platform,
    platform,
    job,
    on_create_script: CREATE_SCRIPT,
    on_start_script: "echo started >>~/installs",
    prebuilds: [{ repo, user: BUILDER }],
  });
  return { ...lab, repo, template_id };
}

async function create({ repo, template_id }: Scene, api: ApiClient, fields: { name: string; branch?: string }) {
  return await startSpace(api, { ...fields, repo, template_id });
}

async function anotherUserAndBranch(scene: Scene, name: string): Promise<void> {
  const { forge, users: { ben } } = scene;
  await readyPrebuild(scene, scene.template_id);
  await push(forge, "vault", `echo ${name} >secret; git commit -qam ${name}`);
  await push(
    forge,
    "shop",
    `git checkout -qb ${name}; echo ${name} | tee README >generated; git -C objects pull -q origin main
    git add .; git commit -qm ${name}; git checkout -q main`,
  );
  await create(scene, ben, { name, branch: name });
  await expectSetup(ben, name, "succeeded");
  assert.match(await setupLog(ben, name), /^[^=]*"Using the prebuild of [\w ]+ ago \([\da-f]{7}\)/);
  assert.equal(
    await shell(ben, name, "git status -sb; git branch; cat README generated objects/secret; ls /tmp/outside-volumes"),
    `## ${name}...origin/${name}\n* ${name}\n${name}\n${name}\n${name}\n/tmp/outside-volumes\n`,
  );
  assert.equal(
    await shell(ben, name, "cat ~/installs ~/password"),
    "install in prebuild\npersonal\nstarted\nknot-prebuild\n",
  );
  const { user_id } = await scene.users[BUILDER].get("/api/users/whoami");
  const search = 'grep -rlF -e "$1" -e "$2" -e "PRIVATE KEY" ~ || true; find ~ ! -user dev; env | grep -F "$1" || true';
  assert.equal(await shell(ben, name, search, BUILDER, user_id), "");
}

async function noAccessNoFiles(scene: Scene): Promise<void> {
  for (const [name, unreadable] of [["dan", "shop"], ["cat", "vault"]] as const) {
    const api = scene.users[name];
    await create(scene, api, { name });
    await expectSetup(api, name, "failed");
    assert.match(await setupLog(api, name), new RegExp(`Not using a prebuild[^"]* cannot read \\S+/${unreadable}.git`));
    const prebuilt = "find ~ -name installs -o -name password -o -name secret -o -name generated";
    assert.equal(await shell(api, name, prebuilt), "");
  }
}

async function checksOutOnce(scene: Scene): Promise<void> {
  const { users: { ben } } = scene;
  await create(scene, ben, { name: "typo", branch: "v2" });
  await expectSetup(ben, "typo", "failed");
  assert.match(await setupLog(ben, "typo"), /The repository has no branch or tag \W+v2/);
  await ben.update("/api/spaces/typo", { branch: "v1" });
  await retrySetup(ben, "typo", "succeeded");
  assert.equal(await shell(ben, "typo", "git describe --tags; git status -s --untracked=no"), "v1\n");

  await push(scene.forge, "shop", "echo 2 >lock; git commit -qm lock lock");
  await create(scene, ben, { name: "default" });
  await expectSetup(ben, "default", "succeeded");
  assert.equal(
    await shell(ben, "default", "git branch --show-current; cat lock ~/installs"),
    "main\n2\ninstall in prebuild\ninstall\npersonal\nstarted\n",
  );
}

async function newImage(scene: Scene): Promise<void> {
  const { forge, engines: [{ host }], admin, users: { ben }, template_id } = scene;
  const outdated = await readyPrebuild(scene, template_id);
  await runShell(`tar -C "$1/root" -c . | docker -H "$2" import -c 'ENV NEW=1' - ${GIT_IMAGE}`, forge.directory, host);
  await create(scene, ben, { name: "newer" });
  await expectSetup(ben, "newer", "succeeded");
  assert.match(await setupLog(ben, "newer"), /Not using a prebuild/);
  assert.equal(await shell(ben, "newer", "cat ~/installs"), "install\npersonal\nstarted\n");
  await admin.request("POST", `/api/templates/${template_id}/prebuilds`); // Spares the wait for the next periodic check.
  await until(
    "the outdated prebuild's volume is deleted",
    TIMEOUT_MS,
    async () => !(await runShell('docker -H "$1" volume ls -q', host)).includes(outdated),
  );
  assert.equal(await shell(ben, "next", "cat README"), "next\n");
}

Deno.test("prebuilds of a private repository", async (t) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startPrebuildLab(stack, ["docker", "podman"]), repo = await publishRepositories(lab);
  const docker = await addTemplate(lab, repo, "docker");
  await t.step(
    "another user gets a ready space on a newer branch, with nothing of the builder's",
    () => anotherUserAndBranch(docker, "next"),
  );
  await t.step("a user who cannot read the repository or a submodule gets no file", () => noAccessNoFiles(docker));
  await t.step(
    "a tag or the default branch is checked out, and a wrong name can be corrected",
    () => checksOutOnce(docker),
  );
  await t.step("a new image ends a prebuild's use, and only that prebuild's volume is deleted", () => newImage(docker));
  await t.step("Podman gives another user a ready space too", async () => {
    await anotherUserAndBranch(await addTemplate(lab, repo, "podman"), "later");
  });
});
