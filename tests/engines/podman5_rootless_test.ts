import assert from "node:assert/strict";
import { assertDriverError } from "./engine_suite.ts";
import { testRealEngine } from "./real_suite.ts";

const test = testRealEngine("podman5-rootless");

test("names its ID range when a container's user is outside it", async ({ started }) => {
  await assertDriverError(started({ user: "3000000" }), "rejected", /user IDs 0 to 65536.*\/etc\/subuid/);
});

test("reports the limits that it ignores without a delegated cgroup", async ({ engine }) => {
  assert.deepEqual((await engine.info()).ignoredLimits, ["memory", "cpus", "pids_limit"]);
});
