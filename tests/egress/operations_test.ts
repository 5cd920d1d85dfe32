/** What knot does for a space needs no network in that space, and never widens its list. */
import assert from "node:assert/strict";
import { ALLOWED, EVERYTHING, LIST } from "../support/egress/confinement.ts";
import { reached, startEgressLab, startRestricted } from "../support/egress/lab.ts";
import { WEB_PORT_FLAGS } from "../support/engines/app_space.ts";
import { restoreSnapshot, snapshotFlags, takeSnapshot } from "../support/engines/snapshots.ts";
import { DEADLINE_MS, type HostedSpace } from "../support/engines/space_host.ts";
import { Workstation } from "../support/engines/ssh_client.ts";
import { portUrl } from "../support/engines/web_cluster.ts";
import { until } from "../support/mod.ts";

Deno.test("operations on a restricted space", async (t) => {
  await using stack = new AsyncDisposableStack();
  const moreArgs = (
    directory: string,
    index: number,
  ) => [...WEB_PORT_FLAGS, ...snapshotFlags(index === 0 ? `${directory}/snapshots` : undefined)];
  const { hosts, job } = await startEgressLab(stack, ["docker", "podman"], moreArgs), [{ api }] = hosts;
  const machine = stack.use(await Workstation.create(api));
  const lines = [...job, "  - ${{ .space.id }}-work:/work"], volumes = "volumes:\n  ${{ .space.id }}-work:";
  const space = await startRestricted(hosts[0], lines, { name: "box", egress: ["internet", "10.0.0.0/8"], volumes });
  await hosts[0].put(space.path, { egress: LIST });
  await space.run("echo saved >/work/file");
  await machine.run("knot ssh-config update --key .ssh/id_ed25519.pub");
  const assertIntact = (space: HostedSpace) =>
    until("the space runs", DEADLINE_MS, () => space.run("cat /work/file")).then(async (text) => {
      assert.equal(text, "saved");
      assert.deepEqual(await reached(space, EVERYTHING), ALLOWED);
    });

  for (const [index, { real: { name } }] of hosts.entries()) {
    await t.step(`${name}: SSH and web ports`, async () => {
      assert.equal(await machine.run("ssh knot.box cat /work/file"), "saved");
      const { host } = new URL(await portUrl(api, "box", 8000));
      assert.equal(
        await machine.run(`curl -s -H 'Host: ${host}' -H "Authorization: Bearer $KNOT_TOKEN" ${api.url}`),
        "space",
      );
    });
    await t.step(`${name}: a snapshot is restored`, async () => {
      const snapshot_id = await takeSnapshot(api, "box");
      await space.run("echo changed >/work/file");
      await restoreSnapshot(api, "box", { snapshot_id });
      await assertIntact(space);
    });
    await t.step(`${name}: a fork inherits the list`, async () => {
      await machine.run(`knot spaces fork box ${name}`);
      const fork = hosts[0].space(name);
      await fork.act("start");
      await assertIntact(fork);
      await fork.act("stop");
    });
    await t.step(`${name}: a move keeps the list, and leaves no gateway behind`, async () => {
      await machine.run(`knot spaces move box --yes --zone ${hosts[1 - index].server.settings.zone}`);
      await assertIntact(space);
      await until("the old host is empty", DEADLINE_MS, async () => {
        return (await hosts[index].engine.containers({ "knot.space": space.id })).length === 0;
      });
    });
  }
});
