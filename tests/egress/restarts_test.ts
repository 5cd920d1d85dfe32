/** A restricted space stays confined while it, its gateway, its engine and knot restart. */
import assert from "node:assert/strict";
import { ALLOWED, EVERYTHING, INTERNAL, isListed, LIST, UNLISTED } from "../support/egress/confinement.ts";
import { linkedGateway, reached, startEgressLab, startRestricted } from "../support/egress/lab.ts";
import { ADDRESSES } from "../support/egress/outside.ts";
import { DEADLINE_MS } from "../support/engines/space_host.ts";
import { until } from "../support/mod.ts";
import { runShell } from "../support/run_shell.ts";

/** The main process tries forbidden destinations from its first moment on, and notes every success in a volume. */
const WATCH = `trap exit TERM; while :; do echo >>/notes/rounds
  for url in ${UNLISTED[0]} ${UNLISTED.at(-1)} ${INTERNAL.slice(-3).join(" ")}; do
    timeout 2 wget -qO /dev/null $url 2>/dev/null && echo $url >>/notes/leaks
  done; sleep 0.1; done`;

for (const variant of ["docker", "podman", "podman5"] as const) {
  Deno.test(`${variant}: a restricted space is confined and reconnected`, async (t) => {
    await using stack = new AsyncDisposableStack();
    const { hosts: [host], outside, job } = await startEgressLab(stack, [variant]), { real, server, api } = host;
    const lines = [
      ...job.with(1, `command: ${JSON.stringify(["sh", "-c", WATCH])}`),
      "  - notes:/notes",
      "cap_add: [NET_ADMIN]",
    ];
    const space = await startRestricted(host, lines, { name: "box", egress: LIST, volumes: "volumes:\n  notes:" });
    const docker = (...args: string[]) => runShell('docker -H "$@"', real.host, ...args);
    const containerId = async () => (await host.engine.containers({ "knot.network": "none" }))[0].id;
    let gateway = await linkedGateway(host, space);
    const step = (title: string, disturb: () => Promise<unknown>) =>
      t.step(title, async () => {
        await disturb();
        gateway = await linkedGateway(host, space, gateway);
        await until("the space runs", DEADLINE_MS, async () => (await api.get(space.path)).state === "running");
        assert.deepEqual(await reached(space, EVERYTHING), ALLOWED);
        assert.equal(await space.run("test -s /notes/rounds && touch /notes/leaks && cat /notes/leaks"), "");
        assert.deepEqual((await outside.queries()).filter((name) => !isListed(name)), []);
      });

    await step("after a restart of its container outside knot", async () => docker("restart", await containerId()));
    await step("after its main process is killed", async () => docker("kill", await containerId()));
    // This restart also resets the crash counter, which the power loss would otherwise bring to its limit.
    await step("after a restart of the space", () => space.act("restart"));
    await step("after its gateway is removed", () => host.engine.remove(gateway.id));
    for (const program of ["dnsmasq", "haproxy"]) {
      // Only a process with the same user may send the signal, because the gateway's root lacks CAP_KILL.
      const script = `kill -9 $(grep -lx ${program} /proc/[0-9]*/comm | cut -d/ -f3)`;
      await step(`after ${program} crashes`, () => docker("exec", "-du", "65534", gateway.id, "bash", "-c", script));
    }
    await step("after its root changes its address and deletes its link", async () => {
      const get = `curl -fsm 3 http://${ADDRESSES.elsewhere} --interface`;
      assert.equal(
        await space.run(`ip address add 10.213.0.50/32 dev eth0; ${get} 10.213.0.50; ip link delete eth0`),
        "",
      );
    });
    await step("after a power loss of the engine", () => real.restart());
    await step("after its gateway dies while knot is down", async () => {
      await server.kill();
      await docker("kill", gateway.id);
      await assert.rejects(docker("exec", await containerId(), "curl", "-fsm", "3", ALLOWED.at(-1)!));
      await server.start();
    });

    await t.step("a download survives a crash of knot, which keeps the gateway", async () => {
      // The download cannot end before its reader continues, because it is larger than all buffers.
      await outside.run("truncate -s 200M www/large");
      const download =
        `{ curl -fs https://shop.test/large | { dd bs=1 count=1 >/tmp/first; until [ -e /tmp/go ]; do sleep 0.1; done
        wc -c; }; } >/tmp/rest`;
      await docker("exec", "-d", await containerId(), "sh", "-c", download);
      await until(
        "the download has begun",
        DEADLINE_MS,
        async () => await space.run("test -s /tmp/first && echo yes; :") === "yes",
      );
      await server.kill();
      await server.start();
      await until("the space is reachable", DEADLINE_MS, () => space.run("touch /tmp/go; echo done"));
      const rest = await until(
        "the download has ended",
        DEADLINE_MS,
        async () => await space.run("cat /tmp/rest") || undefined,
      );
      assert.equal(Number(rest) + 1, 200 * 2 ** 20);
      assert.equal((await linkedGateway(host, space)).id, gateway.id);
    });
  });
}
