/** Personal secrets in a dev container. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { startLab } from "../support/devcontainers/lab.ts";
import { BASE_IMAGE } from "../support/devcontainers/project.ts";
import { keyFlags, OLD_KEY } from "../support/encryption_keys.ts";
import { checkSecrets, NEEDLE, PRINT_SECRETS } from "../support/engines/secrets_scenario.ts";
import { snapshotFlags } from "../support/engines/snapshots.ts";
import { setupLog } from "../support/engines/space_setup.ts";
import { shell, TIMEOUT_MS } from "../support/engines/web_cluster.ts";
import { until } from "../support/mod.ts";

/** Tries to copy the secret into the image and the container's settings. The commands print it instead of storing it. */
const CONFIG = {
  build: { dockerfile: "Dockerfile", args: { COPY: "${localEnv:API_TOKEN}" } },
  containerEnv: { COPY: "${localEnv:API_TOKEN}" },
  remoteEnv: { API_TOKEN: "${localEnv:API_TOKEN}" },
  secrets: { API_TOKEN: {}, WANTED: { description: "For the mail service" }, "$(odd)": {} },
  initializeCommand: 'echo "initialize=$API_TOKEN."',
  postCreateCommand: { named: 'echo "create=$API_TOKEN."; cat ~/.config/tool/key' },
  postStartCommand: 'until rm go 2>/dev/null; do sleep 0.1; done; echo "background=$API_TOKEN."',
};

Deno.test("personal secrets reach a dev container and its commands, but not its build", async () => {
  await using stack = new AsyncDisposableStack();
  const serverArgs = (directory: string) => [...keyFlags(OLD_KEY), ...snapshotFlags(directory)];
  const { api, machine, forge, cluster: { servers }, engines, templateId } = await startLab(
    stack,
    ["docker"],
    serverArgs,
  );
  const repo = await forge.publish("shop", {
    ".devcontainer/devcontainer.json": CONFIG,
    ".devcontainer/Dockerfile": `FROM ${BASE_IMAGE}\nARG COPY\nRUN env >/built\n`,
  });
  assert.equal(
    (await api.request("PUT", `/api/templates/${templateId}`, { on_start_script: PRINT_SECRETS })).status,
    200,
  );
  const space = { name: "shop", repo, template_id: templateId };
  await until("the engine is found", TIMEOUT_MS, () => api.create("/api/spaces", space));
  const more = async () => {
    await shell(api, "shop", "touch go");
    const log = await until("the start command has printed", TIMEOUT_MS, async () => {
      const text = await setupLog(api, "shop");
      return text.includes("background=") && text;
    });
    for (const text of ["initialize=.", "[named] create=***.", "[named] ***", "background=***."]) {
      assert.ok(log.includes(text), `${text} in ${log}`);
    }
    assert.deepEqual(log.match(/knot secrets set \S+/g), ["knot secrets set WANTED"]);
    assert.doesNotMatch(await shell(api, "shop", "cat /built; docker inspect $(docker ps -q)"), new RegExp(NEEDLE));
  };
  const runtimeDirectory = dirname(new URL(engines[0].host).pathname);
  await checkSecrets({ api, machine, servers, space: "shop", volume: "/workspaces", runtimeDirectory, more });
});
