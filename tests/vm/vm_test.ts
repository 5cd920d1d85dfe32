/** Spaces on engines with cgroup v2 and AppArmor. The server runs outside the guest, which saves emulating it. */
import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { WebSocket } from "ws";
import {
  GUEST_TIMEOUT_MS,
  PREBUILT_GATEWAY,
  PREBUILT_RUNNER,
  startVirtualMachine,
} from "../support/devcontainers/virtual_machine.ts";
import { ADDRESSES } from "../support/egress/outside.ts";
import { HostedSpace, WEB_JOB } from "../support/engines/space_host.ts";
import { setupLog } from "../support/engines/space_setup.ts";
import {
  ADMIN,
  type ApiClient,
  FatalCheckError,
  ProgressWatch,
  type Server,
  until,
  withServer,
} from "../support/mod.ts";

/** Frequent requests would take CPU time from the guest. */
const POLL_INTERVAL_MS = 1_000;
const RUNNER_JOB = `image: ${PREBUILT_RUNNER}\ndevcontainer: true`;
const REPOSITORY = {
  "Dockerfile": "FROM box\nRUN echo built >/built\n",
  ".devcontainer.json": {
    initializeCommand: "docker import /opt/box.tar box",
    build: { dockerfile: "Dockerfile" },
    privileged: true,
    postCreateCommand: "echo created >>/built",
  },
};

/** Requests the start of a new space with its own template. */
async function launch(api: ApiClient, name: string, job: string, fields: object = {}): Promise<HostedSpace> {
  const { template_id } = await api.create("/api/templates", { name, platform: "container", job, with_terminal: true });
  const { space_id } = await until(
    "the engine is found",
    GUEST_TIMEOUT_MS,
    () => api.create("/api/spaces", { name, template_id, ...fields }),
  );
  await api.request("POST", `/api/spaces/${space_id}/start`);
  return new HostedSpace(api, space_id);
}

/** Waits until a space has failed or finished its setup, and returns it. */
function settled({ api, path }: HostedSpace) {
  return until("the space has settled", GUEST_TIMEOUT_MS, async () => {
    await delay(POLL_INTERVAL_MS);
    const space = await api.get(path), { state, setup } = space;
    return (state === "failed" || (state === "running" && !["pending", "running"].includes(setup.status))) && space;
  });
}

/** Types a line into the last detached terminal, or a new one, and returns the output once the line has run. */
async function typeLine({ api, id }: HostedSpace, line: string): Promise<string> {
  const url = `${api.url.replace("http", "ws")}/proxy/spaces/${id}/terminal/sh?name=`;
  const socket = new WebSocket(url, { headers: { authorization: `Bearer ${api.token}` } }),
    marker = crypto.randomUUID();
  let output = "";
  socket.on("message", (data) => output += data).on("error", (error) => output += error);
  const waitForOutput = (text: string) =>
    until(`the terminal prints ${text}`, GUEST_TIMEOUT_MS, () => {
      if (socket.readyState === WebSocket.CLOSED) throw new FatalCheckError(output);
      return output.includes(text);
    });
  await waitForOutput("# ");
  socket.send(`${line}; echo ${marker}-$((6 * 7))\n`);
  await waitForOutput(`${marker}-42`);
  socket.terminate();
  return output;
}

async function testSpaces(test: Deno.TestContext, server: Server, api: ApiClient): Promise<void> {
  const web = await launch(api, "web", `${WEB_JOB}\nmemory: 256M`);
  await test.step("a space runs under AppArmor, with a cgroup v2 memory limit", async () => {
    assert.equal((await settled(web)).reason, "");
    assert.match(
      await web.run("cat /proc/self/attr/current /sys/fs/cgroup/memory.max"),
      /default.* \(enforce\)\n268435456/,
    );
  });
  await test.step("a space reaches its owner's spaces, but not another user's", async () => {
    const { user_id } = await api.create("/api/users", {
      username: "bob",
      email: "bob@example.com",
      password: ADMIN.password,
      active: true,
    });
    const own = await launch(api, "own", WEB_JOB), foreign = await launch(api, "foreign", WEB_JOB, { user_id });
    await Promise.all([own, foreign].map(settled));
    const addresses = [await own.address(), await foreign.address()];
    assert.deepEqual(await web.reachable(addresses), [addresses[0]]);
    assert.deepEqual(await foreign.reachable(addresses), [addresses[1]]);
  });
  await test.step("the session daemon keeps a terminal through a crash of the server", async () => {
    // Under emulation the daemon's first start can time out, and a terminal would then fall back to the driver.
    await until("the daemon runs", GUEST_TIMEOUT_MS, async () => {
      await delay(POLL_INTERVAL_MS);
      return !(await api.get(`${web.path}/ports`)).discovery_error;
    });
    await typeLine(web, "kept=survived");
    await server.kill();
    await server.start();
    assert.match(await typeLine(web, "echo [$kept]"), /\[survived\]/);
  });
}

async function testRestrictedSpace(test: Deno.TestContext, api: ApiClient): Promise<void> {
  await test.step("a restricted space reaches only its list, and shows what was denied", async () => {
    const space = await launch(api, "restricted", WEB_JOB, { egress: ["shop.test"] });
    assert.equal((await settled(space)).reason, "");
    assert.match(await space.run("cat /proc/self/attr/current"), /default.* \(enforce\)/);
    const hosts = ["shop.test", "neighbor.test", ADDRESSES.shared, ADDRESSES.lan];
    const probe = `for host in ${
      hosts.join(" ")
    }; do ! wget -qO /dev/null http://$host 2>/dev/null || echo $host; done`;
    assert.equal(await space.run(probe), "shop.test");
    const { denials, denials_error } = await api.get(`${space.path}/egress`);
    assert.deepEqual(denials.map(({ host }: { host: string }) => host).sort(), hosts.slice(1).sort(), denials_error);
    await space.act("stop");
  });
}

async function testRunner(test: Deno.TestContext, api: ApiClient): Promise<void> {
  await test.step("a privileged dev container is built and runs under the knot-runner profile", async () => {
    const space = await launch(api, "dev", RUNNER_JOB, { repo: "/opt/sample" }),
      { setup, reason } = await settled(space);
    assert.equal(setup.status, "succeeded", `${reason} ${setup.error} ${await setupLog(api, "dev")}`);
    assert.equal(await space.run("cat /built /proc/self/attr/current"), "built\ncreated\nknot-runner (enforce)");
    await space.act("stop");
  });
  await test.step("a profile that is not loaded is named as the cause", async () => {
    const space = await launch(api, "unloaded", `${RUNNER_JOB}\nsecurity_opt: [apparmor=unloaded]`);
    assert.match((await settled(space)).reason, /until the AppArmor profile "knot-runner" is loaded/);
  });
}

Deno.test("engines on cgroup v2 with AppArmor", async (test) => {
  await using stack = new AsyncDisposableStack();
  for (const [name, host] of Object.entries(await startVirtualMachine(stack, REPOSITORY))) {
    await test.step(name, (test) =>
      withServer(async (server) => {
        const api = await server.api.signIn(ADMIN.email, ADMIN.password);
        await testSpaces(test, server, api);
        await testRestrictedSpace(test, api);
        await testRunner(test, api);
      }, {
        args: [`--${name}-host`, host, "--gateway-image", PREBUILT_GATEWAY],
        progress: new ProgressWatch({ stalledAfterMs: GUEST_TIMEOUT_MS }),
      }));
  }
});
