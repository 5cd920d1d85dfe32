import assert from "node:assert/strict";
import { releaseBinary, until } from "../support/mod.ts";
import { TEST_IMAGE } from "../support/engines/real_engine.ts";
import { DEADLINE_MS, WEB_JOB, withSpaceHost } from "../support/engines/space_host.ts";
import { loadImage } from "../support/engines/test_images.ts";

const MOUNTS = ["${{ .user.username }}-home:/home", "${{ .user.username }}-${{ .space.name }}-work:/work"];

for (const name of ["docker", "podman"] as const) {
  Deno.test(`a space of knot 0.2 on ${name} keeps its container and files through an upgrade, renames and an update`, async () => {
    await withSpaceHost(name, async (host) => {
      const { server, api, engine } = host;
      const image = await loadImage(host.real, "database", { Volumes: { "/data": {} } });
      const template = await host.template([WEB_JOB.replace(TEST_IMAGE, image), 'ports: ["0:8000"]'], MOUNTS);
      const user_id = await host.user("ann");
      const space = await host.start(template, { name: "shop", user_id });
      await space.run("for dir in home work data root dev/shm; do echo $dir >/$dir/file; done");

      await server.stop();
      server.binary = undefined;
      await server.start();
      const upgraded = await until("the container is inspected", DEADLINE_MS, async () => {
        const body = await api.get(space.path);
        return body.published_ports.length === 1 && body;
      });
      assert.equal(upgraded.update_available, false);
      assert.equal(await space.run("cat /dev/shm/file"), "dev/shm", "the container was not restarted");

      assert.equal((await space.act("restart")).published_ports.length, 1);
      assert.equal(await space.run("cat /root/file"), "root", "the container was not recreated");
      const [{ id }] = await engine.containers({});
      assert.deepEqual((await engine.container(id))?.networks.map(({ name }) => name), [`knot-user-${user_id}`]);
      await until("its name resolves", DEADLINE_MS, async () => (await space.reachable(["shop"])).length === 1);

      await host.put(`/api/users/${user_id}`, { username: "anna" });
      await host.put(space.path, { name: "store" });
      await space.act("update");
      assert.equal(await space.run("cat /*/file"), "data\nhome\nwork");
      assert.equal(await (await host.start(template, { user_id })).run("cat /*/file"), "home");
      const namesake = await host.start(template, { name: "shop", user_id: await host.user("ann") });
      assert.equal(await namesake.run("cat /*/file 2>/dev/null"), "");
    }, { binary: await releaseBinary("0.2") });
  });
}
