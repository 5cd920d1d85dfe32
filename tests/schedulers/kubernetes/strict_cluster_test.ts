import assert from "node:assert/strict";
import { collectStdout } from "../../support/collect_stdout.ts";
import { until } from "../../support/mod.ts";
import { IMAGE, openDriver, SANDBOX_DIR, schedulerCli } from "../sandbox.ts";
import { TestSpace } from "../test_space.ts";

const DEADLINE_MS = 120_000;
const HOME_JOB = `image: ${IMAGE}-gnu\nvolumes: ["\${{ .space.id }}-home:/root"]`;
const WRITE_KEY = "cd /root && umask 077 && mkdir .ssh && echo secret >.ssh/id_rsa";
const signal = new AbortController().signal;

/** Creates a namespace with the shipped role, Pod Security `restricted` and a quota that requires limits. */
async function createStrictNamespace(name: string): Promise<void> {
  const rbac = await Deno.readTextFile(new URL("../../../deploy/kubernetes/rbac.yaml", import.meta.url));
  const objects = `apiVersion: v1
kind: Namespace
metadata: { name: ${name}, labels: { pod-security.kubernetes.io/enforce: restricted } }
---
apiVersion: v1
kind: ResourceQuota
metadata: { name: quota, namespace: ${name} }
spec: { hard: { pods: 2, requests.cpu: 1, limits.cpu: 4, limits.memory: 4Gi, persistentvolumeclaims: 30 } }
---${rbac.split("---").slice(2).join("---").replace(/^ {2}namespace: knot/gm, `  namespace: ${name}`)}`;
  await schedulerCli(["create", "--validate=false", "-f", "-"], objects);
  await schedulerCli(["wait", "--for=create", "-n", name, "serviceaccount/default"]);
}

Deno.test("kubernetes: modes survive a restart with a changed volume root, also when a new volume is added", async () => {
  using driver = openDriver();
  await using space = await TestSpace.create(driver, { job: HOME_JOB });
  const list = "stat -c '%a %u:%g %n' /root /root/.ssh /root/.ssh/id_rsa";
  const before = await space.run(`${WRITE_KEY} && chown -R 7:7 . && chmod go-w . && ${list}`);
  assert.match(before, /^600 7:7 .*id_rsa$/m);
  await driver.remove(await space.reaches("running"));

  const { job, volumes } = space.workload;
  assert.ok(job.kind === "container");
  const mounts = [...job.container.mounts, { source: "added", target: "/added", modes: [] }];
  const container = { ...job.container, user: "7:7", mounts };
  await new TestSpace(driver, { ...space.workload, volumes: [...volumes, "added"], job: { ...job, container } })
    .submit();
  assert.equal(await space.run(`touch /added/file && ${list}`), before);
});

Deno.test("kubernetes: a namespace with Pod Security restricted and a quota", async (t) => {
  const namespace = "strict", podOverlay = `${SANDBOX_DIR}/strict-overlay.yaml`;
  await createStrictNamespace(namespace);
  await Deno.writeTextFile(
    podOverlay,
    `metadata: { annotations: { example.com/server: eu } }
spec:
  nodeSelector: { kubernetes.io/os: linux }
  tolerations: [{ key: spaces, operator: Exists }]
  containers: [{ name: "*", resources: { requests: { cpu: 50m, memory: 600Mi }, limits: { cpu: 1 } } }]`,
  );
  using driver = openDriver({ namespace, podOverlay });
  const job = `${HOME_JOB}\nmemory: 1G\npod_overlay: { spec: { tolerations: [{ key: gpu, operator: Exists }] } }`;
  await using space = await TestSpace.create(driver, { job });
  const { workload } = space, [name] = workload.volumes;

  await t.step("runs a template that was written for root", async () => {
    assert.equal(await space.run(`${WRITE_KEY} && chmod g-s .ssh && echo $HOME $(id -u)`), "/root 1000\n");
  });

  await t.step("gives a worker the space's user and both overlays", async () => {
    const spec = { purpose: "test", workload, volumes: { "/data": name }, access: "read", signal } as const;
    await using worker = await driver.volumes.startWorker(spec);
    const command = ["sh", "-c", "touch /.knot/tool && cat /data/.ssh/id_rsa"];
    assert.equal(await collectStdout(await driver.exec(worker.instance, { command })), "secret\n");
    const { items } = JSON.parse(await schedulerCli(["get", "pods", "-n", namespace, "-o", "json"]));
    assert.equal(items.length, 2);
    for (const { metadata, spec: { nodeSelector, tolerations, containers } } of items) {
      assert.equal(metadata.annotations["example.com/server"], "eu");
      assert.deepEqual(nodeSelector, { "kubernetes.io/os": "linux" });
      assert.deepEqual([tolerations[0].key, tolerations[1].key], ["spaces", "gpu"]);
      assert.equal(containers[0].resources.requests.cpu, "50m");
    }
    const third = TestSpace.create(driver, { job: `image: ${IMAGE}\nmemory: 64M` });
    await assert.rejects(third, { kind: "transient", message: /exceeded quota/ });
  });

  await t.step("copies a volume with its modes", async () => {
    await driver.remove(await space.reaches("running"));
    await driver.volumes.write(
      { name: "copy", workload, signal },
      await driver.volumes.read({ name, workload, signal }),
    );
    const copy = await new Response(await driver.volumes.read({ name: "copy", workload, signal })).text();
    assert.match(copy, /\.ssh\/\0+0*700\0.*id_rsa\0+0*600\0.*secret/s);
  });

  await t.step("rejects a job's privileges by name", async () => {
    const privileged = TestSpace.create(driver, { job: `image: ${IMAGE}\nmemory: 64M\ncap_add: [NET_ADMIN]` });
    await assert.rejects(privileged, { kind: "rejected", message: /must not include "NET_ADMIN"/ });
  });
});

Deno.test("kubernetes: a failed mount is explained, and correcting the overlay replaces the pod", async () => {
  const podOverlay = `${SANDBOX_DIR}/broken-overlay.yaml`;
  await Deno.writeTextFile(
    podOverlay,
    `spec:
  volumes: [{ name: ca, configMap: { name: absent } }]
  containers: [{ name: space, volumeMounts: [{ name: ca, mountPath: /ca }] }]`,
  );
  using driver = openDriver({ podOverlay });
  await using space = await TestSpace.create(driver, { job: `image: ${IMAGE}\nstop_grace_period: 1s` });
  assert.equal((await space.reaches(/^mount failed .*configmap "absent" not found/)).state, "pending");
  await Deno.writeTextFile(podOverlay, "");
  await space.reaches("removing");
});

Deno.test("kubernetes: a missing storage class is named, and correcting it repairs the space", async () => {
  const clusterId = crypto.randomUUID();
  using broken = openDriver({ clusterId, storageClass: "typo" }), corrected = openDriver({ clusterId });
  const first = await TestSpace.create(broken, { job: `${HOME_JOB}\nuser: "7"` });
  await first.reaches(/^unbound volume .*"typo" not found/);
  await using space = new TestSpace(corrected, first.workload);
  await corrected.remove(await space.reaches("removing"));
  await until("the claim is replaced", DEADLINE_MS, () => space.submit().then(() => true));
  assert.equal(await space.run("touch /root/file && echo writable"), "writable\n");
});
