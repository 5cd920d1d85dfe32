import assert from "node:assert/strict";
import { runProgram } from "../../tools/build/subprocess.ts";
import { type ApiClient, Cluster, freePorts, knot, Server, until } from "../support/mod.ts";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { UPSTREAM_BACKUP_FILE, UPSTREAM_BACKUP_KEY, UPSTREAM_SERVER_KEY } from "../fixtures/upstream_backup/mod.ts";
import { startEngine, TEST_IMAGE } from "../support/engines/real_engine.ts";

const TIMEOUT_MS = 90_000;
const TEMPLATE = {
  name: "box",
  platform: "container",
  job: `image: ${TEST_IMAGE}\nvolumes:\n  - \${{ .space.id }}-work:/work\n  - \${{ .user.username }}-home:/home\n`,
  volumes: "volumes:\n  ${{ .space.id }}-work:\n  ${{ .user.username }}-home:\n",
};

async function cli(server: Server, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await knot([...args, "--data-dir", server.dataDir]);
  assert.equal(code, 0, stderr);
  return stdout.trim();
}

async function act(api: ApiClient, name: string, action: string, expected: string) {
  await until(`${action} is accepted`, TIMEOUT_MS, async () => {
    const { status, body } = await api.request("POST", `/api/spaces/${name}/${action}`);
    assert.equal(status, 200, JSON.stringify(body));
    return true;
  });
  return await until(`${name} is ${expected}`, TIMEOUT_MS, async () => {
    const space = await api.get(`/api/spaces/${name}`);
    assert.equal(space.state, expected, JSON.stringify(space));
    return space;
  });
}

function run(api: ApiClient, name: string, script: string): Promise<string> {
  return until(`${name} runs a command`, TIMEOUT_MS, async () => {
    const { status, body } = await api.request("POST", `/api/spaces/${name}/run-command`, {
      command: "sh",
      args: ["-c", script],
    });
    assert.equal(status, 200, JSON.stringify(body));
    return body.output;
  });
}

Deno.test("restored spaces find their files", async (t) => {
  await using docker = await startEngine("docker");

  await t.step("after a rollback, spaces on two hosts keep their volumes, and so does a moved one", async () => {
    await using podman = await startEngine("podman");
    await using cluster = await Cluster.prepare({ servers: 2, transport: "udp" });
    const [first, second] = cluster.servers;
    await first.spawn(["--docker-host", docker.host]);
    await second.spawn(["--podman-host", podman.host]);
    await first.untilResponding();
    await cluster.setUp();
    const [oldApi] = await cluster.signIn();
    const { template_id } = await oldApi.create("/api/templates", TEMPLATE);
    const zones = ["au", "gb"];
    for (const zone of zones) {
      await until(
        "the engine is found",
        TIMEOUT_MS,
        () => oldApi.create("/api/spaces", { name: zone, zone, template_id }),
      );
      await act(oldApi, zone, "start", "running");
      await run(oldApi, zone, `echo ${zone} | tee /work/note /home/note`);
    }
    await act(oldApi, "gb", "stop", "stopped");
    await oldApi.update("/api/users/admin", { username: "renamed" });
    await oldApi.create("/api/spaces", { name: "moved", zone: "au", template_id });
    await act(oldApi, "moved", "start", "running");
    await oldApi.create("/api/spaces", { name: "unused", zone: "gb", template_id });
    const file = `${cluster.directory}/backup`;
    await cli(first, "admin", "backup", file);
    await oldApi.remove("/api/spaces/gb");
    await until(
      "the deleted space's container is gone",
      TIMEOUT_MS,
      async () =>
        await runProgram("curl", [
          "-sS",
          "--unix-socket",
          podman.host.slice("unix://".length),
          "http://localhost/containers/json?all=1",
        ]) === "[]",
    );
    const env = { KNOT_SERVER: oldApi.url, KNOT_TOKEN: oldApi.token! };
    assert.equal((await knot(["spaces", "move", "moved", "--zone", "gb", "--yes"], { env })).code, 0);
    await run(oldApi, "moved", "echo newer >/work/note");

    for (const server of cluster.servers) {
      await server.kill();
      await Deno.remove(server.dataDir, { recursive: true });
    }
    assert.match(await cli(first, "admin", "restore", file, "--new-cluster"), /Revocations after .* are undone/);
    await first.spawn(["--docker-host", docker.host]);
    await first.ready();
    assert.equal((await oldApi.request("GET", "/api/users/whoami")).status, 401);
    const key = await until("the admin socket is up", TIMEOUT_MS, () => cli(first, "cluster", "key"));
    assert.notEqual(key, cluster.key);
    await second.spawn(["--podman-host", podman.host, "--cluster-key", key]);
    const [api] = await cluster.signIn();
    assert.equal((await api.get("/api/cluster-info")).length, 2);
    await act(api, "gb", "start", "running");
    await act(api, "unused", "start", "running");
    for (const zone of zones) assert.equal(await run(api, zone, "cat /work/note /home/note"), `${zone}\n${zone}\n`);

    await act(api, "moved", "stop", "stopped");
    await api.update("/api/spaces/moved", { selected_node_id: (await api.get("/api/spaces/gb")).node_id });
    await act(api, "moved", "start", "running");
    assert.equal(await run(api, "moved", "cat /work/note"), "newer\n");
  });

  await t.step(
    "an imported upstream space starts on its old volume once upstream's container has stopped",
    async () => {
      const engine = (...args: string[]) => runProgram("docker", ["--host", docker.host, ...args]);
      const volume = "01a2aa96-bd85-72e2-a82c-74bba8737b5a-home";
      await engine(
        "run",
        "-d",
        "--name",
        "ann-web-shop",
        "-v",
        `${volume}:/home`,
        TEST_IMAGE,
        "sh",
        "-c",
        "echo old >/home/note; sleep 3600",
      );
      using directory = tempDirectory();
      const key = ["--encrypt", UPSTREAM_SERVER_KEY];
      const server = new Server({
        zone: "au",
        directory: directory.path,
        port: freePorts(1)[0],
        args: [...key, "--docker-host", docker.host],
      });
      await using _stop = { [Symbol.asyncDispose]: () => server.kill() };
      await cli(
        server,
        "admin",
        "restore",
        UPSTREAM_BACKUP_FILE,
        "--encrypt-key",
        UPSTREAM_BACKUP_KEY,
        "--zone",
        "au",
        ...key,
      );
      await server.start();
      await server.ready();
      const ann = await server.api.signIn("ann@example.com", "ann invented password");
      const space = await act(ann, "web-shop", "start", "failed");
      assert.match(JSON.stringify(space), /ann-web-shop/);
      assert.equal(await engine("ps", "--filter", `volume=${volume}`, "--format", "{{.Names}}"), "ann-web-shop");

      await engine("kill", "ann-web-shop");
      await act(ann, "web-shop", "start", "running");
      const bob = await server.api.signIn("bob@example.com", "bob invented password");
      assert.equal(await run(bob, space.space_id, "cat /home/note; echo $BRANCH"), "old\nmain\n");

      // Upstream started this space for the first time after the backup.
      const { space_id } = await bob.get("/api/spaces/scratch");
      await engine("run", "-d", "--name", "late", "-v", `${space_id}-home:/home`, TEST_IMAGE, "sleep", "3600");
      assert.match((await act(bob, "scratch", "start", "failed")).reason, /stop container "late"/);
    },
  );
});
