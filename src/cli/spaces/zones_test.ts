import assert from "node:assert/strict";
import { measureZones, nearestZone } from "../../../static/zone_latency.js";
import { memberStatus } from "../../../tests/support/in_process/ui_fixture.ts";
import { OPERATOR } from "../../model/accounts/mod.ts";
import type { Io } from "../io/io.ts";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";

/** A network on a virtual clock, where each probe takes its host's latency and unknown hosts are unreachable. */
function network(latencies: Readonly<Record<string, number>>) {
  let nowMs = 0;
  const pending: Array<{ atMs: number; resolve: (response: Response) => void }> = [];
  const deliverNext = () => {
    const next = pending.sort((a, b) => a.atMs - b.atMs).shift()!;
    nowMs = next.atMs;
    next.resolve(new Response());
  };
  const probe = (url: string) =>
    new Promise<Response>((resolve, reject) => {
      const latency = latencies[new URL(url).hostname];
      if (latency === undefined) return reject(new Error("unreachable"));
      pending.push({ atMs: nowMs + latency, resolve });
      setTimeout(deliverNext);
    });
  return { probe, nowMs: () => nowMs };
}

Deno.test("an unreachable zone is estimated through the connected server, and noise does not change the zone", async () => {
  const zones = ["au", "gb", "us"].map((zone) => ({ zone, url: `https://${zone}`, serverMs: 100 }));
  const measured = await measureZones(zones, { home: "https://au", ...network({ au: 30, gb: 25 }) });
  assert.deepEqual(measured.map(Object.values), [["gb", true, 25], ["au", true, 30], ["us", false, 130]]);
  assert.deepEqual([nearestZone(measured, "au").zone, nearestZone(measured, "us").zone], ["au", "gb"]);
});

Deno.test("create suggests the nearest zone that can run the template, and sends it no token", async () => {
  await using ann = await cliFixture();
  const { node, resources, api } = ann.server;
  const members = ["au", "gb", "us"].map((zone) => memberStatus(zone));
  node.setStatus({ members: members.map((one) => ({ ...one, metadata: { ...one.metadata!, runtimes: ["docker"] } })) });
  await resources.templates.create(OPERATOR, { name: "box", platform: "docker", job: "image: a", zones: ["!us"] });
  const { probe, nowMs } = network({ "127.0.0.1": 280, "au.example": 280, "gb.example": 80, "us.example": 5 });
  const fetch: Io["fetch"] = async (url, init) => {
    if (!url.endsWith("/healthz")) return await api.app.fetch(new Request(url, init));
    assert.equal(init.headers, undefined);
    return await probe(url);
  };
  const create = async (name: string, flags: string[], io: Partial<Io> = {}) => {
    const { stderr } = await ann.run(["spaces", "create", name, "--template", "box", ...flags], "", {
      fetch,
      nowMs,
      ...io,
    });
    assert.match(stderr, /The nearest zone is gb \(gb 80 ms, au 280 ms\)/);
    return node.list("space").find(({ fields }) => fields.name === name)?.fields.zone;
  };
  const typing = (line: string) => ({
    stdinIsTerminal: true,
    stdoutIsTerminal: true,
    readLine: () => Promise.resolve(line),
  });
  assert.equal(await create("script", []), "au");
  assert.equal(await create("flag", ["--zone", "nearest"]), "gb");
  assert.equal(await create("accepted", [], typing("")), "gb");
  assert.equal(await create("declined", [], typing("n")), "au");
  assert.match((await ann.run(["spaces", "zones", "--template", "box"], "", { fetch, nowMs })).stdout, /gb +80 ms\nau/);
});

Deno.test("move --zone nearest leaves the space's zone only for a significantly nearer one", async () => {
  await using ann = await cliFixture();
  const zones = ["au", "gb"].map((zone) => ({ zone, url: `https://${zone}`, is_default: zone === "au" }));
  const targetWith = async (latencies: Record<string, number>) => {
    const { probe, nowMs } = network(latencies);
    let target: string | null = null;
    const fetch: Io["fetch"] = async (url) => {
      if (url.endsWith("/healthz")) return await probe(url);
      if (url.endsWith("/templates/box/zones")) return Response.json(zones);
      if (url.endsWith("/spaces/web")) return Response.json({ template_id: "box", zone: "gb" });
      target = new URL(url).searchParams.get("zone");
      return Response.json({ error: "Rejected" }, { status: 400 });
    };
    await ann.run(["spaces", "move", "web", "--zone", "nearest"], "", { fetch, nowMs });
    return target;
  };
  assert.deepEqual([await targetWith({ au: 20, gb: 280 }), await targetWith({ au: 20, gb: 25 })], ["au", "gb"]);
});
