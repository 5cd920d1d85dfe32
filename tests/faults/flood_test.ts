import assert from "node:assert/strict";
import { clusterTest, runFloodTest } from "../support/mod.ts";
import { recordTiming } from "../support/timings.ts";

clusterTest(
  "one user's worst-case request bodies do not block other users",
  { servers: 3, transport: "udp" },
  async (cluster) => {
    const { waitsMs, suspicions, responses } = await runFloodTest(cluster, {
      seconds: 4,
      connections: 4,
      templates: 5,
    });
    for (const [name, { statuses }] of Object.entries(responses)) {
      assert.ok(Object.keys(statuses).every((status) => Number(status) < 500), `${name}: ${JSON.stringify(statuses)}`);
    }
    assert.ok(Object.keys(responses).length >= 15, "all routes were exercised");
    for (const waits of waitsMs) {
      assert.ok(waits.length > 0);
      recordTiming("request during a flood", Math.max(...waits));
    }
    assert.deepEqual(suspicions.filter((line) => line.includes("state=dead")), []);
  },
);
