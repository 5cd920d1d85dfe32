import assert from "node:assert/strict";
import { IMAGE, openDriver, schedulerCli } from "../sandbox.ts";
import { TestSpace } from "../test_space.ts";
import { UPSTREAM_TEMPLATE } from "./upstream_template.ts";

Deno.test("nomad: an upstream HCL template runs with its host volume, and values stay data", async () => {
  using driver = openDriver();
  const value = '" } privileged = true # \\n $(id) {{ env "HOME" }} $HOME\nEOF';
  await using space = await TestSpace.create(driver, { ...UPSTREAM_TEMPLATE, custom: { value, memory: "96" } });
  assert.equal(await space.run('printf %s "$VALUE"; echo kept >/home/file'), value);
  const instance = await space.reaches("running");
  assert.equal((await driver.usage(instance)).memoryLimitBytes, 96 * 2 ** 20);
  await driver.remove(instance);
  const { workload } = space, [name] = workload.volumes;
  const archive = await driver.volumes.read({ name, workload, signal: new AbortController().signal });
  assert.match(await new Response(archive).text(), /volume\/file.*kept/s);
  await driver.volumes.remove(name);
  assert.doesNotMatch(await schedulerCli(["operator", "api", "-X", "GET", "/v1/volumes?type=host"]), new RegExp(name));
});

Deno.test("nomad: a value that Nomad would interpret or alter is rejected by name", async () => {
  using driver = openDriver();
  const create = (custom: Record<string, string>, job = UPSTREAM_TEMPLATE.job) =>
    TestSpace.create(driver, { ...UPSTREAM_TEMPLATE, job, custom: { value: "a", memory: "96", ...custom } });
  for (const value of ["${node.unique.id}", "%{ if true }a%{ endif }"]) {
    await assert.rejects(create({ value }), /\.custom\.value .*Env\.VALUE: Nomad would interpret/);
  }
  await assert.rejects(create({ memory: "96 }" }), { kind: "rejected", message: /parse the job.*input\.hcl:\d+/ });
  const upper = UPSTREAM_TEMPLATE.job.replace('"${{ .custom.value }}"', "upper($&)");
  await assert.rejects(create({}, upper), /\.custom\.value to an HCL function/);
  assert.deepEqual(await driver.volumes.list(), []);
});

Deno.test("nomad: a job whose volume does not exist reports an unbound volume", async () => {
  using driver = openDriver();
  await using space = await TestSpace.create(driver, { job: UPSTREAM_TEMPLATE.job, custom: { memory: "96" } });
  assert.equal((await space.reaches(/^unbound volume/)).state, "pending");
});

Deno.test("nomad: spaces spread over the clients with their volumes, and a drain is reported as an eviction", async () => {
  using driver = openDriver();
  const job = `image: ${IMAGE}\nvolumes: ["\${{ .space.id }}-a:/a", "\${{ .space.id }}-b:/b"]`;
  await using first = await TestSpace.create(driver, { job }), second = await TestSpace.create(driver, { job });
  const nodeOf = async (space: TestSpace) => {
    const { spaceId } = await space.reaches("running");
    return JSON.parse(await schedulerCli(["job", "allocs", "-json", `knot-${spaceId}`]))[0].NodeID;
  };
  const node = await nodeOf(first);
  assert.notEqual(await nodeOf(second), node);
  await schedulerCli(["node", "drain", "-enable", "-force", "-detach", "-yes", node]);
  try {
    await first.reaches(/^evicted/);
  } finally {
    await schedulerCli(["node", "drain", "-disable", "-yes", node]);
  }
});
