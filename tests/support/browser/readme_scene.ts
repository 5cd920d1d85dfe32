import assert from "node:assert/strict";
import { VERSION } from "../../../src/cli/version.ts";
import { OPERATOR } from "../../../src/model/accounts/mod.ts";
import { addSnapshots } from "../in_process/snapshots_fixture.ts";
import { type SpaceScene, spaceScene } from "./space_scene.ts";

const LOG = [
  "> web-shop@2.4.0 dev",
  "VITE v6.4.1  ready in 412 ms",
  "➜  Local:   http://localhost:5173/",
  "[api] listening on :8080",
  "[api] GET /cart 200 11 ms",
  "[vite] hmr update /src/checkout/Payment.tsx",
];

/** Serves the picture of the README: the healthy, shared space `web-shop`, with made-up ports, usage and log. */
export async function readmeScene(): Promise<SpaceScene> {
  const scene = await spaceScene({
    version: VERSION,
    url: "https://knot.example.com",
    wildcardDomain: ".spaces.example.com",
  });
  const { node, clock, spaces, ana, ids, resources: { templates } } = scene;
  const space = () => spaces.service.get(ana, ids["web-shop"])!, [self] = node.status().members;
  const services = { sshAddress: "knot.example.com:22" };
  node.setStatus({ members: [{ ...self, metadata: { ...self.metadata!, services } }] });
  const { id, job } = templates.get(OPERATOR, "Node.js")!;
  await scene.user("chloe");
  const outcomes = [
    await templates.update(OPERATOR, id, { job: job.replace("node:24", "node:22") }),
    await spaces.sharing.share(ana, space(), { shares: ["chloe"] }),
    await spaces.sharing.configurePort(ana, space(), { port: "5173", input: { visibility: "authenticated" } }),
  ];
  for (const outcome of outcomes) assert.equal(outcome.kind, "updated", JSON.stringify(outcome));
  clock.advance(120_000);
  await addSnapshots(scene, space().space_id);
  const fields = { restore: null, last_used_ms: clock.wallMs() - 60_000 };
  await node.write([{ op: "update", kind: "space", id: space().space_id, fields }]);

  const connect = spaces.connector.connect.bind(spaces.connector), time = new Date(clock.wallMs()).toISOString();
  spaces.connector.connect = async (...request) =>
    Object.assign(await connect(...request), {
      ports: () => Promise.resolve([5173, 8080]),
      terminals: () => Promise.resolve([]),
      usage: () => Promise.resolve({ cpuPercent: 14, memoryBytes: 1.3 * 2 ** 30, memoryLimitBytes: 4 * 2 ** 30 }),
      logs: () => Promise.resolve(ReadableStream.from(LOG.map((text) => ({ stream: "stdout", time, text })))),
    });
  return scene;
}
