import assert from "node:assert/strict";
import { serverCell, stateCell } from "./host_state.ts";
import type { AnySpace } from "./space.ts";

Deno.test("a list never shows a space on a lost host as running, and marks its server", () => {
  const cells = (fields: object) => {
    const space = { state: "running", node_hostname: "knot2", ...fields } as AnySpace;
    return `${stateCell(space)}, ${serverCell(space)}`;
  };
  assert.equal(cells({}), "running, knot2");
  assert.equal(cells({ host_state: "unreachable" }), "unreachable, knot2 (unreachable)");
  assert.equal(cells({ host_state: "removed", state: "stopped", node_hostname: "" }), "stopped, (removed)");
  assert.equal(cells({ host_state: "reachable", host_warning: "The disk is full" }), "running, knot2 (disk full)");
});
