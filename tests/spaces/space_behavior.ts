/** What developers expect of a container, on real engines. */
import assert from "node:assert/strict";
import { packTar, unpackTar } from "modern-tar";
import { ADMIN, until } from "../support/mod.ts";
import { outputOf } from "../engines/engine_suite.ts";
import { type EngineVariant, TEST_IMAGE } from "../support/engines/real_engine.ts";
import {
  DEADLINE_MS,
  type HostedSpace,
  IDLE,
  type SpaceHost,
  WEB_JOB,
  withSpaceHost,
} from "../support/engines/space_host.ts";
import { loadImage } from "../support/engines/test_images.ts";

/** Users in the isolation test. Set KNOT_TEST_USERS=50 to exceed Docker's default address pools. */
const USERS = Number(Deno.env.get("KNOT_TEST_USERS") ?? 2);
const ANCHOR = "knot-network-anchor";
const BUSYBOX = `image: ${TEST_IMAGE}`;

async function authorization({ server }: SpaceHost): Promise<Record<string, string>> {
  const { body } = await server.api.request("POST", "/api/auth", { email: ADMIN.email, password: ADMIN.password });
  return { Authorization: `Bearer ${body.token}` };
}

/** Types a line into a new terminal, and waits for the output to match. */
async function type(host: SpaceHost, space: HostedSpace, line: string, expected: RegExp): Promise<Disposable> {
  const url = `${host.server.url.replace("http", "ws")}/proxy/spaces/${space.id}/terminal/auto`;
  const socket = new WebSocket(url, { headers: await authorization(host) });
  let screen = "";
  socket.binaryType = "arraybuffer";
  socket.onopen = () => socket.send(`${line}\n`);
  socket.onmessage = ({ data }) => screen += typeof data === "string" ? data : new TextDecoder().decode(data);
  await until("the terminal responds", DEADLINE_MS, () => (assert.match(screen, expected), true));
  return { [Symbol.dispose]: () => socket.close() };
}

const CASES: Readonly<Record<string, (host: SpaceHost) => Promise<void>>> = {
  async "a deleted space's volume is listed as unused until an undelete restores its files"(host) {
    const space = await host.start(await host.template([BUSYBOX, IDLE], ["${{ .space.id }}-home:/home"]), {
      name: "old",
    });
    await space.run("echo kept >/home/note");
    await space.act("stop");
    await host.api.remove(space.path);
    const { count, volumes: [volume] } = await until("the volume is listed with its size", DEADLINE_MS, async () => {
      const unused = await host.api.get("/api/volumes/unused");
      return unused.volumes[0]?.size_bytes > 0 && unused;
    });
    assert.deepEqual([count, volume.name, volume.space_name], [1, `${space.id}-home`, "old"]);
    const restored = host.space((await host.api.create(`${space.path}/undelete`, {})).space_id);
    await restored.act("start");
    assert.equal(await restored.run("cat /home/note"), "kept");
    assert.equal((await host.api.get("/api/volumes/unused")).count, 0);
  },

  async "updating a stopped space keeps it stopped, keeps its volumes and discards its other files"(host) {
    const mounts = ["${{ .space.id }}-work:/work"];
    const template = await host.template([BUSYBOX, IDLE], mounts), space = await host.start(template);
    const image = await loadImage(host.real, "rollout", { Env: ["PATH=/bin", "RELEASE=2"] });
    await space.run("echo kept >/work/file; echo lost >/file");
    await space.act("stop");
    const job = [`image: ${image}`, IDLE, "volumes:", `  - ${mounts[0]}`].join("\n");
    await host.put(`/api/templates/${template}`, { job, require_update: true });
    assert.equal((await host.api.get(space.path)).update_available, true);
    assert.equal((await host.api.request("POST", `${space.path}/start`)).status, 423);
    const { body } = await host.api.request("POST", "/api/spaces/bulk", { action: "update", filter: { template } });
    assert.deepEqual([body.count, body.results[0].result], [1, "requested"]);
    await until("the update ends", DEADLINE_MS, async () => !(await host.api.get(space.path)).is_updating);
    const { state, update_available, update_failed } = await host.api.get(space.path);
    assert.deepEqual([state, update_available, update_failed], ["stopped", false, ""]);
    const saved = await fetch(`${host.server.url}${space.path}/volumes`, { headers: await authorization(host) });
    assert.ok((await unpackTar(await saved.bytes())).some(({ header }) => header.name === "work/file"));
    await space.act("start");
    assert.equal(await space.run("echo $RELEASE; cat /work/file /file 2>/dev/null"), "2\nkept");
  },

  async "an update that cannot start, or crashes, rolls back to the previous container"(host) {
    const template = await host.template([BUSYBOX, IDLE]), space = await host.start(template);
    const update = async (line: string) => {
      await host.put(`/api/templates/${template}`, { job: `${BUSYBOX}\n${line}` });
      return (await space.act("update")).update_failed;
    };
    await space.run("echo installed >/program");
    assert.match(await update("command: [no-such-program]"), /no-such-program/);
    assert.match(await update(`${IDLE}\nruntime: missing`), /runtime/);
    await update("command: [sh, -c, exit 3]");
    await until("the update is rolled back", DEADLINE_MS, async () => {
      const { state, update_failed } = await host.api.get(space.path);
      return state === "running" && /code 3, 3 times/.test(update_failed);
    });
    assert.equal(await space.run("cat /program"), "installed");
    assert.equal(await update(IDLE), "");
    assert.match(await space.run("cat /program"), /No such file/);
  },

  async "a volume that the image declares survives an update and an undelete, and is exported"(host) {
    const image = await loadImage(host.real, "database", { Volumes: { "/data/": {} } });
    const template = await host.template([`image: ${image}`, IDLE]), space = await host.start(template);
    await space.run("echo rows >/data/table; chown 12:34 /data/table");
    await space.act("update");
    assert.equal(await space.run("cat /data/table"), "rows");
    const headers = await authorization(host);
    const body = await (await fetch(`${host.server.url}${space.path}/volumes`, { headers })).bytes();
    assert.ok((await unpackTar(body)).some(({ header }) => header.name === "data/table"));
    await space.run("rm /data/table");
    await (await fetch(`${host.server.url}${space.path}/files?path=/`, { method: "PUT", headers, body })).text();
    await space.act("stop");
    await host.api.request("DELETE", space.path);
    const restored = host.space((await host.api.create(`${space.path}/undelete`, {})).space_id);
    await restored.act("start");
    assert.equal(await restored.run("stat -c %u:%g /data/table"), "12:34");
    await host.put(`/api/templates/${template}`, { job: `image: ${image}\n${IDLE}\nvolumes: [/data]` });
    await restored.act("update");
    assert.equal(await restored.run("cat /data/table"), "rows", "the job declares the volume now");
  },

  async "volumes, copied files and shells respect the image's user and environment"(host) {
    const image = await loadImage(host.real, "developer", {
      User: "dev",
      WorkingDir: "/app",
      Env: ["PATH=/opt/go/bin:/bin"],
    });
    const mounts = [
      "${{ .space.id }}-work:/workspace",
      "${{ .space.id }}-app:/app",
      "${{ .space.id }}-cache:/workspace/cache",
      "${{ .space.id }}-pip:/home/dev/.cache/pip",
    ];
    const space = await host.start(await host.template([`image: ${image}`, IDLE], mounts));
    assert.equal(
      await space.run("touch /workspace/a /workspace/cache/a /app/a .cache/a; mkdir shop; echo $USER $LOGNAME $PWD"),
      "dev dev /home/dev",
    );
    assert.equal(await space.run("pwd", "shop"), "/home/dev/shop");
    assert.match(await space.run("pwd", "missing"), /^knot: cannot change to working directory "missing"/);
    const url = `${host.server.url}${space.path}/files?path=/tmp&owner=folder`;
    for (const action of ["stop", "start"]) {
      const body = (await packTar([{ header: { name: `before-${action}`, size: 1, uid: 501 }, body: "x" }])).slice();
      await (await fetch(url, { method: "PUT", headers: await authorization(host), body })).text();
      await space.act(action);
    }
    assert.equal(await space.run("stat -c %u:%g /tmp/before-*"), "1000:1001\n1000:1001");
    using _ = await type(host, space, "echo $USER,$PWD,$FROM_PROFILE,$PATH", /dev,\/app,yes,\/opt\/go\/bin:/);
  },

  async "a restart signals terminal and background programs and waits for them"(host) {
    const space = await host.start(await host.template([BUSYBOX, IDLE]));
    const saveOn = (signal: string) =>
      `sh -c 'trap "trap \\"\\" HUP; sleep 0.3; echo ${signal} >/${signal}; exit" ${signal}; echo ready$((6*7)); while :; do sleep 9 & wait; done'`;
    await space.run(`${saveOn("TERM")} >/dev/null 2>&1 &`);
    using _ = await type(host, space, saveOn("HUP"), /ready42/);
    await space.act("restart");
    assert.equal(await space.run("cat /HUP /TERM"), "HUP\nTERM");
  },

  async "an image without a long-running command stays up under an init process"(host) {
    const image = await loadImage(host.real, "base", { Cmd: ["sh"] });
    const jobs = [[[`image: ${image}`], /init/], [[BUSYBOX, "command: [sh]", "init: false"], /^sh$/]] as const;
    for (const [job, firstProcess] of jobs) {
      const space = await host.start(await host.template(job));
      assert.match(await space.run("cat /proc/1/comm"), firstProcess);
    }
  },

  async "running out of memory is reported with the limit"(host) {
    const space = await host.create(
      await host.template([BUSYBOX, "memory: 32M", "command: [dd, if=/dev/zero, of=/dev/null, bs=200M]"]),
    );
    assert.match((await space.act("start", "failed")).reason, /out of memory \(limit 3\d.*B\)/);
  },

  async "the assigned host port and the CPU usage are reported"(host) {
    const space = await host.create(await host.template([BUSYBOX, IDLE, "cpus: 0.2", 'ports: ["0:3000"]']));
    const { published_ports: [port, ...others] } = await space.act("start");
    assert.deepEqual([port.container_port, port.host_port > 1023, others], [3000, true, []]);
    await space.run("yes >/dev/null 2>&1 &");
    await until("usage approaches the limit", DEADLINE_MS, async () => {
      const { cpu_percent } = await host.api.get(`${space.path}/usage/current`);
      return cpu_percent > 5 && cpu_percent < 40;
    });
    await space.act("stop");
  },

  async "a space starts under its new name after its network was pruned"(host) {
    const user_id = await host.user("pruned");
    const space = await host.start(await host.template([WEB_JOB]), { user_id });
    await space.act("stop");
    // Podman keeps a network that a stopped container uses.
    if (host.engine.name === "docker") await host.engine.removeNetwork(`knot-user-${user_id}`);
    await host.put(space.path, { name: "renamed" });
    await space.act("start");
    await until("the name resolves", DEADLINE_MS, async () => (await space.reachable(["renamed"])).length === 1);
    await space.act("stop");
    await host.api.request("DELETE", space.path);
    await until(
      "the network is removed",
      DEADLINE_MS,
      async () => (await host.engine.networks()).every(({ name }) => !name.includes(user_id)),
    );
  },

  async "a user's spaces reach each other by name, and no other user's by name or address"(host) {
    const template = await host.template([WEB_JOB]);
    const all = [];
    for (let index = 0; index < USERS; index++) {
      const fields = { name: `web${index}`, user_id: await host.user(`user${index}`) };
      const space = await host.start(template, fields);
      all.push({ ...fields, space, address: await space.address() });
    }
    const targets = all.flatMap(({ name, address }) => [name, address]);
    for (const { user_id, name, address } of [all[0], all.at(-1)!]) {
      const sibling = await host.start(template, { user_id });
      await until(
        "the sibling responds",
        DEADLINE_MS,
        async () => (await sibling.reachable([name, address])).length === 2,
      );
      assert.deepEqual(await sibling.reachable(targets.filter((target) => target !== name && target !== address)), []);
    }
    // Podman drops the isolation of all networks when one of them goes down. knot is not running to repair that.
    const leaver = await host.start(template, { user_id: await host.user("leaver") });
    const [first, second] = all, { engine, server } = host;
    const containerOf = async ({ id }: HostedSpace) => (await engine.containers({ "knot.space": id }))[0].id;
    await server.kill();
    try {
      await engine.remove(await containerOf(leaver));
      const command = ["timeout", "2", "wget", "-qO-", `http://${second.address}:8000/hosts`];
      assert.equal((await outputOf(await engine.run(await containerOf(first.space), { command }))).stdout, "");
    } finally {
      await server.start();
      await server.ready();
    }
    if (engine.name !== "podman") return;
    await until("the space is recreated", DEADLINE_MS, () => leaver.address());
    await leaver.act("stop");
    await engine.remove(ANCHOR);
    await until("the anchor is recreated", DEADLINE_MS, () => engine.container(ANCHOR));
    await until(
      "isolation holds",
      DEADLINE_MS,
      async () => (await first.space.reachable([second.address])).length === 0,
    );
  },
};

/** Declares the test for an engine. The cases about limits apply only if the engine enforces them. */
export function testSpaceBehavior(name: EngineVariant): void {
  Deno.test(`space behavior on ${name}`, (t) =>
    withSpaceHost(name, async (host) => {
      const hasLimits = (await host.engine.info()).ignoredLimits === undefined;
      for (const [title, run] of Object.entries(CASES)) {
        if (hasLimits || !/out of memory|CPU usage/.test(title)) await t.step(title, () => run(host));
      }
      if (!hasLimits) {
        assert.match(host.server.process.lines.join("\n"), /ignores resource limits.*memory, cpus, pids_limit/);
      }
    }));
}
