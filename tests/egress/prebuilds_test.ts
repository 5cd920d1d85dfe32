/** Prebuilds of a restricted template. The check of a user's access runs in a worker, which gets its own gateway. */
import assert from "node:assert/strict";
import { FORGE_HOST } from "../support/devcontainers/forge.ts";
import { BUILDER, GIT_IMAGE, readyPrebuild, startPrebuildLab } from "../support/devcontainers/prebuild_lab.ts";
import { buildGatewayImage } from "../support/egress/lab.ts";
import { expectSetup, setupLog } from "../support/engines/space_setup.ts";
import { shell, startSpace } from "../support/engines/web_cluster.ts";
import { runShell } from "../support/run_shell.ts";

Deno.test("prebuilds of a restricted template", async (t) => {
  await using stack = new AsyncDisposableStack();
  const lab = await startPrebuildLab(stack, ["docker", "podman"]), { forge, admin, users: { ben } } = lab;
  const repo = await forge.publish("shop", { README: "main\n" });
  for (const engine of lab.engines) {
    await buildGatewayImage(engine);
    const { name } = engine;
    const { template_id } = await admin.create("/api/templates", {
      name,
      platform: name,
      job: JSON.stringify({
        image: GIT_IMAGE,
        command: ["sh", "-c", "trap 'exit 0' TERM; sleep 86400 & wait"],
        user: "dev",
        volumes: ["${{ .space.id }}-home:/home/dev", `${forge.directory}/tls.pem:/ca.pem:ro`],
        environment: ["GIT_SSL_CAINFO=/ca.pem"],
      }),
      egress: [`${FORGE_HOST}:443`, `${FORGE_HOST}:5432`],
      on_create_script: `[ -z "$KNOT_PREBUILD" ] || for port in 443 8443; do
        if nc -w 3 ${FORGE_HOST} $port </dev/null; then echo $port >>~/reached; fi; done`,
      prebuilds: [{ repo, user: BUILDER }],
    });

    await t.step(`${name}: a prebuild is confined, and a user's space gets its files`, async () => {
      await readyPrebuild(lab, template_id);
      await startSpace(ben, { name, repo, template_id });
      await expectSetup(ben, name, "succeeded");
      assert.match(await setupLog(ben, name), /Using the prebuild/);
      assert.equal(await shell(ben, name, "cat ~/reached"), "443\n");
    });

    await t.step(`${name}: the access check has no more network than the user's space`, async () => {
      const narrow = { name: `${name}-narrow`, repo, template_id, egress: [`${FORGE_HOST}:5432`] };
      await startSpace(ben, narrow);
      await expectSetup(ben, narrow.name, "failed");
      assert.doesNotMatch(await setupLog(ben, narrow.name), /Using the prebuild/);
      assert.equal(await shell(ben, narrow.name, "ls ~/reached 2>/dev/null; :"), "");
      const names = await runShell('docker -H "$1" ps -a --format "{{.Names}}"', engine.host);
      assert.deepEqual(names.match(/knot-(gateway|cable|access)/g), ["knot-gateway", "knot-gateway"]);
    });
  }
});
