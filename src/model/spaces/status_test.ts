import assert from "node:assert/strict";
import { MemoryNode } from "../../../tests/fakes/memory_node.ts";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import type { Value } from "../../cluster/node/mod.ts";
import { NEVER_RUN } from "./setup_state.ts";
import { findSpace, statusReader } from "./mod.ts";

const STATE = { server: "host", request: "a", phase: "running", container_id: "c", since_ms: 1 };
const WANTED = { run: true, request: "a", restart: false, renew: false };
const DETAILS = { container_id: "c", user_id: "ann", spec_hash: "", update_available: false, has_user_volumes: false };

const state = (fields: Record<string, Value>) => ({ state: { ...STATE, ...fields } });
const stopped = (reason: string) => state({ phase: "stopped", reason });
const setup = (fields: Record<string, Value>) => ({ setup: { ...NEVER_RUN, start: "c@1", ...fields } });
const service = (state: string, reason: string) => ({
  services: { container_id: "c", list: [{ name: "db", image: "db", state, reason }] },
});
const cancelledRebuild = { status: "failed", error: "cancelled", cancelled: true, rebuild: "building" };

const CASES: ReadonlyArray<readonly [condition: string, fields: Record<string, Value>, expected: RegExp]> = [
  ["nothing wrong", {}, /^running: $/],
  ["a crash that it has recovered from", state({ reason: "Restarted automatically: oom." }), /^running: Restarted/],
  ["a failed build", setup({ status: "failed", error: "no image" }), /^setup_failed: no image/],
  ["a failed rebuild", setup({ status: "failed", error: "x", rebuild: "building" }), /^rebuild_failed/],
  ["a rebuild past its build", setup({ status: "running", step: "start", rebuild: "replaced" }), /^rebuilding/],
  ["a cancelled rebuild of a working container", setup({ ...cancelledRebuild, was_ready: true }), /^running: $/],
  ["a cancelled rebuild of a broken container", setup(cancelledRebuild), /^setup_cancelled/],
  [
    "a dev container that exited",
    { details: { ...DETAILS, is_runner: true, directories: [], ports: [] } },
    /^degraded/,
  ],
  ["a failed service", service("failed", "exited with code 1"), /^degraded: Service "db": exited/],
  ["a service between two crashes", service("running", "restarted after 2 exits"), /^degraded/],
  ["a failing health check", state({ health: "ill", reason: "The health check failed" }), /^unhealthy: The health/],
  ["a node that its scheduler has lost", state({ reason: "The node is lost" }), /^degraded: The node/],
  ["an update that was rolled back", state({ update_failed: "bad image" }), /^running: The update failed.*bad image/],
  ["a requested move", { move: { id: "m", from: "host", to: "other" } }, /^moving/],
  ["a host that has left", { node_id: "gone" }, /^unreachable: The space's server is not in the cluster/],
  [
    "a deactivated owner",
    { ...stopped("The owner's account is deactivated."), user_id: "left" },
    /^stopped: The owner/,
  ],
  ["an active owner after a deactivated one", stopped("The owner's account is deactivated."), /^stopped: $/],
  ["a move that has ended", stopped("The space is being moved to another server."), /^stopped: $/],
  ["a restore that has ended", stopped("The space is being restored from a snapshot."), /^stopped: $/],
  ["a schedule that was removed", stopped("The template's schedule does not allow a start now."), /^stopped: $/],
  ["a start after an idle stop", { ...stopped("Stopped"), wanted: { ...WANTED, request: "b" } }, /^starting: $/],
];

for (const [condition, fields, expected] of CASES) {
  Deno.test(`the status of a space with ${condition} matches ${expected}`, async () => {
    const node = new MemoryNode(new VirtualClock()), node_id = node.status().nodeId;
    const running = { node_id, user_id: "ann", wanted: WANTED, state: STATE, ...setup({ status: "succeeded" }) };
    await node.write([
      { op: "create", kind: "user", id: "ann", fields: { username: "ann", email: "ann@test", active: true } },
      { op: "create", kind: "user", id: "left", fields: { username: "left", email: "left@test", active: false } },
      { op: "create", kind: "space", id: "shop", fields: { ...running, ...fields } },
    ]);
    const { code, reason } = statusReader(node)(findSpace(node, "shop")!);
    assert.match(`${code}: ${reason}`, expected);
  });
}
