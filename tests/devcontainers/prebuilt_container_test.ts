/** A dev container whose images and stopped container come from a prebuild. */
import assert from "node:assert/strict";
import { importRunnerBase } from "../support/devcontainers/debian_root.ts";
import { BUILDER, GIT_IMAGE, push, readyPrebuild, startPrebuildLab } from "../support/devcontainers/prebuild_lab.ts";
import { expectSetup, setupLog } from "../support/engines/space_setup.ts";
import { shell, startSpace } from "../support/engines/web_cluster.ts";
import { runShell } from "../support/run_shell.ts";

const CONFIG = {
  build: { dockerfile: "Dockerfile" },
  remoteUser: "dev",
  ...Object.fromEntries(
    ["onCreate", "updateContent", "postCreate", "postStart"]
      .map((hook) => [`${hook}Command`, `echo ${hook}$KNOT_PREBUILD >>/tmp/hooks`]),
  ),
};

Deno.test("a prebuilt dev container", async (t) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startPrebuildLab(stack, ["docker"]), { forge, engines: [docker], admin, users: { ben, dan } } = lab;
  await importRunnerBase(docker);
  await runShell(`docker -H "$1" push ${GIT_IMAGE}`, docker.host);
  const repo = await forge.publish("shop", {
    ".devcontainer/devcontainer.json": CONFIG,
    ".devcontainer/Dockerfile": `FROM ${GIT_IMAGE}\nRUN echo image >/built\n`,
  });
  const { template_id } = await admin.create("/api/templates", {
    name: "dev",
    platform: "docker",
    job: JSON.stringify({
      devcontainer: { ca_certificates: forge.certificate },
      environment: ["OWNER=${{ .user.username }}"],
    }),
    on_create_script: "echo script >>/tmp/hooks",
    prebuilds: [{ repo, user: BUILDER }],
  });
  await readyPrebuild(lab, template_id);
  const start = async (branch: string, change: string) => {
    await push(forge, "shop", `git checkout -qb ${branch} main; ${change}; git add .; git commit -qm ${branch}`);
    const id = await startSpace(ben, { name: branch, repo, template_id, branch });
    await expectSetup(ben, branch, "succeeded");
    assert.match(await setupLog(ben, branch), /Using the prebuild/);
    return id;
  };

  await t.step(
    "continues on another user's branch with updateContentCommand, without the builder's values",
    async () => {
      const id = await start("next", "echo next >README");
      assert.equal(
        await shell(ben, "next", "echo $OWNER; touch README .git/config .git/index; cat README /tmp/hooks"),
        "ben\nnext\nonCreate1\nupdateContent1\nupdateContent\npostCreate\npostStart\nscript\n",
      );
      const search =
        `for path in $(docker -H "$1" volume inspect -f '{{.Mountpoint}}' $(docker -H "$1" volume ls -q --filter "label=$2")); do
      grep -rlF -D skip ${BUILDER} "$path" || true; echo searched; done`;
      assert.match(await runShell(search, docker.host, `knot.space=${id}`), /^(searched\n?){3,}$/);
    },
  );
  await t.step("is built again from its cache if the branch has another configuration", async () => {
    await start("other", "echo 'RUN echo other >>/built' >>.devcontainer/Dockerfile");
    assert.equal(
      await shell(ben, "other", "cat /built /tmp/hooks"),
      "image\nother\nonCreate\nupdateContent\npostCreate\npostStart\nscript\n",
    );
  });
  await t.step("is withheld from a user who cannot read the repository", async () => {
    await startSpace(dan, { name: "denied", repo, template_id });
    await expectSetup(dan, "denied", "failed");
    assert.match(await setupLog(dan, "denied"), /Not using a prebuild[^"]* cannot read/);
  });
});
