/** Spaces that Kubernetes holds up, through real servers. The test waits for real timeouts. */
import assert from "node:assert/strict";
import { untilService } from "../../support/engines/service_suite.ts";
import { DEADLINE_MS, HostedSpace } from "../../support/engines/space_host.ts";
import { untilState } from "../../support/engines/ssh_fixture.ts";
import { until } from "../../support/mod.ts";
import { IMAGE, SANDBOX_DIR, schedulerCli } from "../sandbox.ts";
import { Zone } from "../zone.ts";

const JOB = `services:
  space: { image: ${IMAGE}, user: "7", volumes: [/data] }
  unpulled: { image: localhost/absent:1, pull: never }
  hungry: { image: ${IMAGE}, command: [sh, -c, "tail /dev/zero; sleep 1; exit 4"], memory: 32M }`;

Deno.test("kubernetes: a space that is held up", async (t) => {
  const overlay = `${SANDBOX_DIR}/pool-overlay.yaml`;
  await Deno.writeTextFile(overlay, "spec: { nodeSelector: { pool: typo } }");
  await using zone = await Zone.start(["--kubernetes-pod-overlay", overlay]);
  await zone.createSpace("shop", { platform: "kubernetes", job: JOB });
  const space = new HostedSpace(zone.entry, "shop");
  const pod = `pod/knot-${(await space.act("start", "starting")).space_id}`;
  const untilReason = (expected: RegExp) =>
    until(
      `the reason matches ${expected}`,
      DEADLINE_MS,
      async () => expected.test((await zone.entry.get(space.path)).reason),
    );

  await t.step("starts with a writable volume once the overlay is corrected and a node fits", async () => {
    await untilReason(/^no suitable node/);
    await Deno.writeTextFile(overlay, "spec: { nodeSelector: { pool: spaces } }");
    await until(
      "the pod is replaced",
      DEADLINE_MS,
      async () => await schedulerCli(["get", pod, "-o", "jsonpath={..pool}"]) === "spaces",
    );
    // A reason that appears after a new start shows that the reconciler has taken over the wait.
    await space.act("stop");
    await space.act("start", "starting");
    await untilReason(/^no suitable node/);
    await schedulerCli(["label", "node", "node1", "pool=spaces"]);
    await untilState(zone.entry, "shop", "running");
    assert.equal(await space.run("touch /data/file && echo writable"), "writable");
  });

  await t.step("runs although its services fail", async () => {
    await untilService(space, "unpulled", /^failed: image pull failed/);
    await untilService(space, "hungry", /^failed: exited with code 4(: another process .*)?$/);
  });

  await t.step("names the remedy for a stop that is not confirmed", async () => {
    const setFinalizers = (finalizers: string[]) =>
      schedulerCli(["patch", pod, "--type=merge", "-p", JSON.stringify({ metadata: { finalizers } })]);
    await setFinalizers(["example.com/hold"]);
    await space.act("stop", "stopping");
    await untilReason(/finalizer.*kubectl delete pod/);
    await setFinalizers([]);
    await untilState(zone.entry, "shop", "stopped");
  });
});
