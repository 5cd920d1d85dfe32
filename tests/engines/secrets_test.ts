/** Personal secrets on Docker and Podman, through a server that does not host the space. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { keyFlags, OLD_KEY } from "../support/encryption_keys.ts";
import { startEngine } from "../support/engines/real_engine.ts";
import { checkSecrets, NEEDLE, PRINT_SECRETS, PRINT_TOKEN } from "../support/engines/secrets_scenario.ts";
import { snapshotFlags } from "../support/engines/snapshots.ts";
import { IDLE } from "../support/engines/space_host.ts";
import { DEADLINE_MS, Workstation } from "../support/engines/ssh_client.ts";
import { loadImage } from "../support/engines/test_images.ts";
import { shell } from "../support/engines/web_cluster.ts";
import { Cluster, until } from "../support/mod.ts";

for (const name of ["docker", "podman"] as const) {
  Deno.test(`personal secrets reach a space on ${name}, and are stored nowhere`, async () => {
    await using engine = await startEngine(name);
    const runtimeDirectory = dirname(new URL(engine.host).pathname);
    const image = await loadImage(engine, "dev", { User: "dev" });
    const hostArgs = [`--${name}-host`, engine.host, ...snapshotFlags(`${runtimeDirectory}/snapshots`)];
    const serverArgs = (index: number) => [...keyFlags(OLD_KEY), ...index === 1 ? hostArgs : []];
    await using cluster = await Cluster.start({ servers: 2, transport: "udp", serverArgs });
    const [api] = await cluster.signIn();
    await using machine = await Workstation.create(api);
    const { template_id } = await api.create("/api/templates?wait=30s", {
      name: "box",
      platform: name,
      job: `image: ${image}\n${IDLE}\nvolumes: ["\${{ .space.id }}-home:/home/dev"]`,
      on_start_script: PRINT_SECRETS,
      with_ssh: true,
      with_terminal: true,
    });
    await until("the engine is found", DEADLINE_MS, () => api.create("/api/spaces", { name: "shop", template_id }));
    const more = async () => {
      const startTime = () => shell(api, "shop", "cut -d ' ' -f 22 /proc/1/stat"), before = await startTime();
      await api.request("POST", "/api/spaces/shop/run-command", { command: "kill", args: ["1"] });
      await until("the space has restarted after a crash", DEADLINE_MS, async () => await startTime() !== before);
      assert.match(await shell(api, "shop", PRINT_TOKEN), new RegExp(NEEDLE));
    };
    const { servers } = cluster;
    await checkSecrets({ api, machine, servers, space: "shop", volume: "/home/dev", runtimeDirectory, more });
  });
}
