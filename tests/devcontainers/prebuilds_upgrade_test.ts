import assert from "node:assert/strict";
import { BUILDER, GIT_IMAGE, readyPrebuild, startPrebuildLab } from "../support/devcontainers/prebuild_lab.ts";
import { expectSetup } from "../support/engines/space_setup.ts";
import { shell, startSpace } from "../support/engines/web_cluster.ts";

Deno.test("a host of knot 0.4 runs the whole setup, and its edit of the template keeps the prebuilds", async () => {
  await using stack = new AsyncDisposableStack();
  const lab = await startPrebuildLab(stack, ["docker", "docker"], { withOldHost: true });
  const { forge, cluster, admin, users: { ben } } = lab, repo = await forge.publish("shop", { lock: "1\n" });
  const template = {
    platform: "docker",
    job: JSON.stringify({
      image: GIT_IMAGE,
      command: ["sh", "-c", "trap 'exit 0' TERM; sleep 86400 & wait"],
      volumes: ["${{ .space.id }}-home:/root", `${forge.directory}/tls.pem:/ca.pem:ro`],
      environment: ["GIT_SSL_CAINFO=/ca.pem"],
    }),
    on_create_script: "git diff --quiet knot/prebuild -- lock 2>/dev/null || echo install$KNOT_PREBUILD >>~/installs",
    prebuilds: [{ repo, user: BUILDER }],
  };
  const { template_id } = await admin.create("/api/templates", { ...template, name: "shop" });
  await readyPrebuild(lab, template_id);
  await cluster.servers[1].start();
  await cluster.servers[1].ready();
  const [, oldAdmin] = await cluster.signIn(), path = `/api/templates/${template_id}`;
  await oldAdmin.update(`${path}?wait=30s`, { ...await oldAdmin.get(path), description: "Edited" });

  for (const [zone, installs] of [["gb", "install\n"], ["au", "install1\n"]]) {
    const fields = { name: `in-${zone}`, repo, template_id, zone };
    await startSpace(ben, fields);
    await expectSetup(ben, fields.name, "succeeded");
    assert.equal(await shell(ben, fields.name, "cat ~/installs"), installs);
  }
  const { prebuilds } = await admin.get(`${path}/prebuilds`);
  assert.match(prebuilds.map(({ error }: { error: string }) => error).join(""), /^Building requires knot 0.5.*knot2/);
  const rejected = await admin.request("POST", "/api/templates", { ...template, name: "second" });
  assert.equal(rejected.body.code, "upgrade_required");
});
