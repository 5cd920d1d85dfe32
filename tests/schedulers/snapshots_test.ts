import assert from "node:assert/strict";
import { createMovableSpace, manifest, shell, untilRunning } from "../engines/move/space.ts";
import { restoreSnapshot, snapshotFlags, takeSnapshot } from "../support/engines/snapshots.ts";
import { keyFlags, OLD_KEY } from "../support/encryption_keys.ts";
import { checkSecrets, PRINT_SECRETS } from "../support/engines/secrets_scenario.ts";
import { Workstation } from "../support/engines/ssh_client.ts";
import { ADMIN, withServer } from "../support/mod.ts";
import { IMAGE, SANDBOX_DIR, SCHEDULER, SERVER_FLAGS } from "./sandbox.ts";
import { WEB_TEMPLATE } from "./zone.ts";

Deno.test(`a running space on ${SCHEDULER} is saved and restored with its metadata`, (test) =>
  withServer(async (server) => {
    const api = await server.api.signIn(ADMIN.email, ADMIN.password);
    await createMovableSpace(api, { image: IMAGE, files: 100, withUserVolume: false });
    const files = await manifest(api), snapshot_id = await takeSnapshot(api, "shop");
    assert.equal(await manifest(api), files);
    await shell(api, "rm -r /work/bulk.d; echo edited >/work/zero");
    await restoreSnapshot(api, "shop", { snapshot_id });
    await untilRunning(api);
    assert.equal(await manifest(api), files);

    await test.step("personal secrets reach a space, and are neither in its snapshots nor stored elsewhere", async () => {
      await using machine = await Workstation.create(api);
      const template = {
        ...WEB_TEMPLATE,
        name: "web",
        with_ssh: true,
        with_terminal: true,
        on_start_script: PRINT_SECRETS,
      };
      const { template_id } = await api.create("/api/templates", template);
      await api.create("/api/spaces", { name: "web", template_id });
      await checkSecrets({
        api,
        machine,
        servers: [server],
        space: "web",
        volume: "/root",
        runtimeDirectory: SANDBOX_DIR,
      });
    });
  }, {
    args: [
      ...SERVER_FLAGS,
      ...keyFlags(OLD_KEY),
      "--agent-runtime-mirror",
      "",
      "--zone",
      "au",
      ...snapshotFlags(`${SANDBOX_DIR}/snapshots`),
    ],
  }));
