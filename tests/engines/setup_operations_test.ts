/** Setups that hang, crash or get no answer, seen from a server that does not host the space. */
import assert from "node:assert/strict";
import { knot } from "../../tools/local_cluster/knot_process.ts";
import { TEST_IMAGE } from "../support/engines/real_engine.ts";
import { IDLE } from "../support/engines/space_host.ts";
import { expectStatus, retrySetup } from "../support/engines/space_setup.ts";
import { shell, startSpace, startWebCluster, TIMEOUT_MS } from "../support/engines/web_cluster.ts";
import { releaseBinary, until } from "../support/mod.ts";

/** While /hold exists, it hangs with a child that has neither its environment nor its process group. */
const START_SCRIPT = "trap '' HUP TERM; [ -e /hold ] || exit 0; setsid env -i /bin/sleep 7777 & sleep 7777";
/** The image has no Git. This one finds the clone in place. */
const FAKE_GIT = `printf '#!/bin/sh\\necho "$KNOT_REPO"' >/bin/git; chmod +x /bin/git; mkdir "$KNOT_REPO_DIR/.git"`;
/** Puts a shell on the PATH that dies once, like a victim of the OOM killer, when it is to look for the clone. */
const KILL_CLONE_PROBES = `mkdir -p /usr/local/bin; cat >/usr/local/bin/sh; chmod +x /usr/local/bin/sh`;
const DYING_SHELL =
  `#!/bin/sh\ncase "$*" in *'if [ -e "$1/.git" ]'*) rm "$0"; kill -KILL $$ ;; esac\nexec /bin/sh "$@"`;

Deno.test("setups on a real engine", async (test) => {
  await using web = await startWebCluster({ transport: "udp" });
  const { entry: api, cluster: { servers: [, host] } } = web, oldBinary = await releaseBinary("0.4");
  const cli = (line: string, binary?: string) =>
    knot(line.split(" "), { binary, env: { KNOT_SERVER: api.url, KNOT_TOKEN: api.token! } });
  const run = (script: string) =>
    until("the host is reachable", TIMEOUT_MS, () => shell(api, "shop", `${script}; echo`));
  const sleepers = async () => Number(await run("ps -o args | grep -c '^[/a-z]*sleep 7777'"));
  const restartHost = async (binary?: string) => {
    await host.kill();
    host.binary = binary;
    await host.start();
  };
  const hang = async () => {
    await run("touch /hold");
    assert.equal((await api.request("POST", "/api/spaces/shop/setup")).status, 200);
    await until("the script hangs", TIMEOUT_MS, async () => await sleepers() === 2);
    await expectStatus(api, "shop", "setting_up");
  };
  const template = async (name: string, fields: object) =>
    (await api.create("/api/templates?wait=30s", { name, platform: "docker", ...fields })).template_id;

  const step = async (title: string, body: () => Promise<void>) =>
    assert.ok(await test.step(title, body), `Later steps depend on: ${title}`);

  await restartHost(oldBinary);
  const template_id = await template("box", {
    job: `image: ${TEST_IMAGE}\n${IDLE}`,
    on_create_script: "echo created >>log",
    on_start_script: START_SCRIPT,
  });
  await startSpace(api, { name: "shop", template_id, repo: "https://git.test/shop.git" });

  await step("a host that runs knot 0.4 has a true status, and rejects a cancellation", async () => {
    assert.match(await expectStatus(api, "shop", "setup_failed"), /Cloning the repository failed/);
    await run(FAKE_GIT);
    await hang();
    const { code, stderr } = await cli("spaces cancel shop");
    assert.deepEqual([code, /requires knot 0\.5 or later on the space's host/.test(stderr)], [1, true], stderr);
  });

  await step("after a crash, the host kills the step before it reports the failure", async () => {
    await restartHost();
    assert.equal(await expectStatus(api, "shop", "setup_failed"), "Setup was interrupted by a server restart");
    assert.equal(await sleepers(), 0);
  });

  await step("a cancellation leaves no process, and fails the commands that follow the setup", async () => {
    await hang();
    const followers = [cli("spaces wait shop"), cli("spaces setup shop", oldBinary)];
    assert.equal((await cli("spaces cancel shop")).stdout, "The setup was cancelled\n");
    assert.equal(await sleepers(), 0);
    for (const { code, stderr } of await Promise.all(followers)) {
      assert.deepEqual([code, /was cancelled/.test(stderr)], [1, true], stderr);
    }
    assert.match((await cli("spaces list", oldBinary)).stdout, /^shop +running/m);
    await run("rm /hold");
    assert.equal((await cli("spaces setup shop --retry", oldBinary)).code, 0);
  });

  await step("a killed probe for the clone does not repeat the creation script", async () => {
    await shell(api, "shop", `printf %s "$1" | (${KILL_CLONE_PROBES})`, DYING_SHELL);
    assert.match(await retrySetup(api, "shop", "failed"), /check for the repository's clone: the process was killed/);
    await retrySetup(api, "shop", "succeeded");
    assert.equal(await run("cat log"), "created\n\n");
  });

  await step("a service in a crash loop is not green, also while it is up", async () => {
    const job = `services:\n  space: { image: ${TEST_IMAGE}, ${IDLE} }
  db: { image: ${TEST_IMAGE}, command: [sh, -c, "sleep 2; exit 3"] }`;
    await startSpace(api, { name: "loop", template_id: await template("loop", { job }) });
    await until("the service is up again", TIMEOUT_MS, async () => {
      const { status, services: [db] } = await api.get("/api/spaces/loop");
      return db.state === "running" && status.code === "degraded" && /at first: exited with code 3/.test(status.reason);
    });
    assert.match((await cli("spaces list --status problem")).stdout, /\nloop +degraded[^\n]*\n$/);
  });
});
