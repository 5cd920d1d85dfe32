import assert from "node:assert/strict";
import type { Denial } from "../../src/model/spaces/mod.ts";
import { ALLOWED, EVERYTHING, INTERNAL, isListed, LIST, UNLISTED } from "../support/egress/confinement.ts";
import { linkedGateway, probeScript, reached, startEgressLab, startRestricted } from "../support/egress/lab.ts";
import { ADDRESSES } from "../support/egress/outside.ts";
import { DEADLINE_MS } from "../support/engines/space_host.ts";
import { until } from "../support/mod.ts";
import { runShell } from "../support/run_shell.ts";

for (const variant of ["docker", "podman"] as const) {
  Deno.test(`${variant}: a restricted space`, async (t) => {
    await using stack = new AsyncDisposableStack();
    const { hosts: [host], outside, job, cluster } = await startEgressLab(stack, [variant]);
    const { api, engine, real, server } = host, { address } = cluster.lab.hosts[0];
    const serviceOf = (name: string, lines: readonly string[]) => [`  ${name}:`, ...lines.map((line) => `    ${line}`)];
    const compose = [
      "services:",
      ...serviceOf("box", [...job, "x-knot-space: true", 'ports: ["18000:8000"]']),
      ...serviceOf("db", job.map((line) => line.replace("8000", "5432"))),
    ];
    const space = await startRestricted(host, compose, { name: "box", egress: LIST });
    const knot = `${server.url}/healthz`, everything = [...EVERYTHING, knot];
    const setEgress = (egress: string | string[]) => host.put(space.path, { egress });
    let gateway = await linkedGateway(host, space);

    await t.step("reaches only listed destinations, as root and in a service", async () => {
      assert.equal(await space.run("id -u"), "0");
      assert.deepEqual(await reached(space, everything), ALLOWED);
      assert.equal(await space.run("curl -s --retry 20 --retry-all-errors --retry-delay 1 http://db:5432"), "space");
      const [db] = await engine.containers({ "knot.service": "db" });
      const output = await runShell('docker -H "$1" exec "$2" sh -c "$3"', real.host, db.id, probeScript(everything));
      assert.deepEqual(output.split("\n").sort(), ALLOWED.toSorted());
    });

    await t.step("cannot reach another site on a listed name's address", async () => {
      const get = (url: string) => `curl -sm 20 --connect-to ::shop.test: ${url} || echo refused`;
      assert.equal(await space.run(get("https://neighbor.test")), "refused");
      assert.match(await space.run(get("http://neighbor.test")), /does not allow that host/);
    });

    await t.step("sends no unlisted name to the upstream resolver", async () => {
      await space.run(`for type in A AAAA TXT MX NS SRV ANY; do for name in leak.test leak.shop.test; do
        nslookup -type=$type $name & nslookup -type=$type $name ${ADDRESSES.resolver} & done; done; wait`);
      await space.run("RES_OPTIONS=use-vc curl -sm 20 http://tcp.leak.test; :");
      const queries = await outside.queries();
      assert.ok(queries.includes("shop.test"));
      assert.deepEqual(queries.filter((name) => !isListed(name)), []);
    });

    await t.step("shows what was denied", async () => {
      const { denials }: { denials: Denial[] } = await api.get(`${space.path}/egress`);
      const shown = denials.map(({ host, protocol, port }) => `${protocol} ${host} ${port ?? ""}`.trim());
      const expected = ["dns elsewhere.test", "dns tcp.leak.test", "tcp neighbor.test 443", "tcp neighbor.test 80"];
      for (const denial of [...expected, `tcp ${ADDRESSES.linkLocal} 80`, `tcp ${ADDRESSES.shared} 80`]) {
        assert.ok(shown.includes(denial), `${denial} is missing from ${shown.join(", ")}`);
      }
      assert.deepEqual(shown.filter((denial) => /^dns (shop\.test|box)/.test(denial)), []);
    });

    await t.step("keeps its published port and its name in the owner's network", async () => {
      assert.equal(await outside.run(`curl -sm 20 http://${address}:18000`), "space");
      const open = await startRestricted(host, job, { name: "open", egress: "open" });
      assert.equal(await open.run("curl -sm 20 http://box:8000"), "space");
      // The same probes all succeed in an open space, so their failures were the gateway's work.
      assert.deepEqual(await reached(open, everything), everything);
    });

    await t.step("is reconnected after its gateway is killed", async () => {
      await runShell('docker -H "$1" kill "$2"', real.host, gateway.id);
      gateway = await linkedGateway(host, space, gateway);
      assert.deepEqual(await reached(space, everything), ALLOWED);
    });

    await t.step("follows changes of its list in the same container", async () => {
      await space.run("touch /same");
      await host.put(`/api/templates/${(await api.get(space.path)).template_id}`, { egress: ["internet"] });
      gateway = await linkedGateway(host, space, gateway);
      assert.deepEqual(await reached(space, [...UNLISTED, ...INTERNAL, knot]), UNLISTED);
      await setEgress("none");
      await until("the gateway is gone", DEADLINE_MS, async () => await engine.container(gateway.id) === undefined);
      assert.deepEqual(await reached(space, everything), []);
      await setEgress(["shop.test:80"]);
      await linkedGateway(host, space);
      assert.deepEqual(await reached(space, everything), ["http://shop.test"]);
      await space.run("test -e /same");
    });

    await t.step("leaves no container or network behind", async () => {
      await space.act("stop");
      assert.deepEqual((await engine.containers({})).filter(({ name }) => /gateway|cable/.test(name)), []);
      await space.act("start");
      assert.deepEqual(await reached(space, everything), ["http://shop.test"]);
      const open = host.space(
        (await api.get("/api/spaces")).spaces.find(({ name }: { name: string }) => name === "open").space_id,
      );
      for (const each of [open, space]) {
        await each.act("stop");
        assert.equal((await api.request("DELETE", each.path)).status, 200);
      }
      await until("the engine is empty", DEADLINE_MS, async () => {
        assert.deepEqual(await engine.containers({}), []);
        return (await engine.networks()).every(({ name }) => !name.startsWith("knot-"));
      });
    });
  });
}
