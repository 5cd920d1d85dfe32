import assert from "node:assert/strict";
import { collectStdout } from "../../support/collect_stdout.ts";
import { renderWorkload } from "../../fakes/rendered_workload.ts";
import { IMAGE, openDriver, SANDBOX_DIR, schedulerCli } from "../sandbox.ts";
import { TestSpace } from "../test_space.ts";

Deno.test("kubernetes: a claim that no volume satisfies is reported as an unbound volume", async () => {
  using driver = openDriver();
  const template = { job: `image: ${IMAGE}\nvolumes: ["huge:/data"]`, volumes: "volumes:\n  huge:\n    size: 9T" };
  await using space = await TestSpace.create(driver, template);
  assert.equal((await space.reaches(/^unbound volume/)).state, "pending");
});

Deno.test("kubernetes: a pod has no API token, owns its pull secret, and reports its eviction", async () => {
  using driver = openDriver();
  const job =
    `image: ${IMAGE}\ncommand: [sh, -c, "until [ -e /tmp/exit ]; do sleep 1; done"]\nstop_grace_period: 60s\nauth: { username: a, password: b }`;
  await using space = await TestSpace.create(driver, { job });
  assert.equal(await space.run("ls /var/run/secrets || echo none"), "none\n");
  const name = `knot-${space.workload.spaceId}`;
  assert.equal(await schedulerCli(["get", "secrets", "-o", "jsonpath={..ownerReferences[0].name}"]), name);
  const eviction = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name } });
  await schedulerCli(["create", "--raw", `/api/v1/namespaces/knot/pods/${name}/eviction`, "-f", "-"], eviction);
  await collectStdout(await driver.exec(await space.reaches(/^evicted/), { command: ["touch", "/tmp/exit"] }));
});

Deno.test("kubernetes: a client certificate from a credential plugin authenticates requests and exec", async () => {
  const read = (file: string) => Deno.readTextFileSync(`${SANDBOX_DIR}/${file}`);
  const apiVersion = "client.authentication.k8s.io/v1";
  const status = { clientCertificateData: read("admin.crt"), clientKeyData: read("admin.key") };
  const args = ["%s", JSON.stringify({ apiVersion, kind: "ExecCredential", status })];
  const exec = JSON.stringify({ apiVersion, command: "printf", args, interactiveMode: "Never" });
  const kubeconfig = `${SANDBOX_DIR}/plugin-kubeconfig`;
  await Deno.writeTextFile(kubeconfig, read("kubeconfig").replace(/token: "[^"]*"/, `exec: ${exec}`));
  await schedulerCli(["--kubeconfig", kubeconfig, "get", "pods"]); // kubectl accepts the same plugin.
  using driver = openDriver({ kubeconfig });
  await using space = await TestSpace.create(driver, { job: `image: ${IMAGE}` });
  assert.equal(await space.run("echo hello"), "hello\n");
});

Deno.test("kubernetes: an update that admission control forbids leaves the running pod alone", async () => {
  using driver = openDriver();
  await using space = await TestSpace.create(driver, { job: `image: ${IMAGE}` });
  const replaces = await space.reaches("running");
  const { job } = await renderWorkload({ job: `image: ${IMAGE}\nruntime: missing` });
  const options = { replaces, signal: new AbortController().signal, onProgress() {}, reserveImageVolume: assert.fail };
  await assert.rejects(driver.create({ ...space.workload, job }, options), /RuntimeClass "missing" not found/);
  assert.deepEqual(await driver.instances(replaces.spaceId), [replaces]);
});
