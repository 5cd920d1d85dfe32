import assert from "node:assert/strict";
import { JOB_VALUES } from "../../../../tests/fakes/job_values.ts";
import { VirtualClock } from "../../../../tests/fakes/virtual_clock.ts";
import { renderJob } from "../render_job.ts";
import { validateSpecification } from "../specification.ts";
import { isCacheVolume } from "../volume_identity.ts";
import { YamlReader } from "../yaml_reader.ts";
import { declaresDevContainer, RUNNER_IMAGE } from "./devcontainer.ts";

const yaml = new YamlReader(new VirtualClock());

Deno.test("a dev container job needs no image, and gets three volumes and a cache", async () => {
  const values = { ...JOB_VALUES, space: { ...JOB_VALUES.space, id: crypto.randomUUID() } };
  const job = await renderJob({ job: "devcontainer: true", volumes: "" }, values, yaml);
  assert.ok(job.kind === "ready");
  assert.equal(job.container.image, RUNNER_IMAGE);
  assert.deepEqual(job.volumes.map(({ name }) => isCacheVolume(name)), [false, false, true, false]);
});

Deno.test("a dev container job that mounts the runner's home itself gets no volume over it", async () => {
  for (const line of ["volumes: [/srv/homes:/home]", "volumes: [/srv/dev:/home/dev/]", "tmpfs: [/home/dev]"]) {
    const job = await renderJob({ job: `devcontainer: true\n${line}`, volumes: "" }, JOB_VALUES, yaml);
    assert.ok(job.kind === "ready");
    assert.equal(job.volumes.length, 3, line);
  }
});

Deno.test("a dev container job is rejected on schedulers, and with keys that would privilege its runner", async () => {
  const errorsOf = async (platform: string, job: string) =>
    JSON.stringify((await validateSpecification({ platform, job, volumes: "" }, { yaml, userId: "ana" })).errors);
  for (const platform of ["nomad", "kubernetes"]) {
    assert.match(await errorsOf(platform, "devcontainer: true"), /driver does not support devcontainer/);
  }
  for (const line of ["privileged: true", "user: root", "cap_add: [SYS_ADMIN]", "pid: host"]) {
    assert.match(await errorsOf("docker", `devcontainer: true\n${line}`), /set it in devcontainer.json/);
  }
});

Deno.test("declaresDevContainer() finds the key, but not comments or image names", () => {
  const declaring = ["devcontainer: true", "memory: 1G\ndevcontainer:\n  config: a", '{"devcontainer": true}'];
  const others = ["devcontainer: false", "# devcontainer: true", "image: devcontainer:1"];
  assert.deepEqual([...declaring, ...others].filter(declaresDevContainer), declaring);
});
