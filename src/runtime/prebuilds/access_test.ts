import assert from "node:assert/strict";
import { containerSpec } from "../../../tests/fakes/container_spec.ts";
import { EchoShell } from "../../../tests/fakes/echo_shell.ts";
import { accountsFixture } from "../../../tests/support/in_process/accounts_fixture.ts";
import type { Space } from "../../model/spaces/mod.ts";
import type { ContainerJob, WorkerSpec } from "../drivers/mod.ts";
import { assertCanRead } from "./access.ts";
import type { SpaceJob } from "./inputs.ts";

/** Runs Ben's check of Ann's prebuild with a worker that runs `script`, and returns the workers that it started. */
async function check(remote: string, script = "echo readable 1"): Promise<WorkerSpec[]> {
  await using all = await accountsFixture();
  const workers: WorkerSpec[] = [];
  const startWorker = (spec: WorkerSpec) => (workers.push(spec), { [Symbol.asyncDispose]: () => Promise.resolve() });
  const driver = { volumes: { startWorker }, exec: () => new EchoShell([script]) };
  const jobOf = (userId: string) => {
    const mounts = ["/etc/ssl", `/keys/${userId}`].map((source) => ({ source, target: source, modes: [] }));
    const container = { ...containerSpec(userId), environment: ["HTTPS_PROXY=proxy", `TOKEN=${userId}`], mounts };
    return {
      driver,
      workload: { userId, egress: [{ text: `${userId}.org` }], job: { container } },
    } as unknown as SpaceJob;
  };
  await assertCanRead({ ...all, ...all.resources }, {
    space: { space_id: "web", user_id: "ben", clone_url: remote } as Space,
    spaceJob: jobOf("ben"),
    prebuildJob: jobOf("ann"),
    remotes: [remote],
    signal: new AbortController().signal,
  });
  return workers;
}

Deno.test("the check runs in the user's network, without either user's own variables and host paths", async () => {
  const [{ workload, volumes }, ...others] = await check("https://git.example.com/shop.git");
  const { environment, mounts } = (workload.job as ContainerJob).container;
  assert.deepEqual([workload.userId, volumes, others], ["ben", {}, []]);
  assert.deepEqual(workload.egress, [{ text: "ben.org" }], "the user's own restriction applies");
  assert.deepEqual([environment, mounts.map(({ source }) => source)], [["HTTPS_PROXY=proxy"], ["/etc/ssl"]]);
});

Deno.test("a host name that one of the user's spaces could have is also checked in the builder's network", async () => {
  const networks = async (url: string) => (await check(url)).map(({ workload }) => workload.userId).join();
  for (const url of ["https://git/shop.git", "ssh://dev@git:2222/shop.git", "dev@git:shop.git", "git:shop.git"]) {
    assert.equal(await networks(url), "ben,ann", url);
  }
  for (const url of ["git@github.com:acme/shop.git", "ssh://10.0.0.1:22/shop.git", "/srv/shop.git"]) {
    assert.equal(await networks(url), "ben", url);
  }
});

Deno.test("a check that ends without confirming every remote grants nothing", async () => {
  for (const script of ["exit 0", "echo readable 0", "echo readable 1; exit 1", "exit 137"]) {
    await assert.rejects(check("https://git.example.com/shop.git", script), Error, script);
  }
});
