import assert from "node:assert/strict";
import { hangingSetup } from "../../../tests/fakes/echo_shell.ts";
import { callMcpTool, fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";
import { setupOf } from "../../model/spaces/mod.ts";

Deno.test("a setup in progress shows in the CLI and to an agent, which can cancel it", async () => {
  await using fleet = await fleetFixture();
  fleet.engine.interpret = hangingSetup;
  await fleet.editTemplate({ on_start_script: "sleep 1000" });
  await fleet.addSpaces("root", { web: "running" });
  await fleet.eventually("the script runs", () => setupOf(fleet.node, fleet.space("web")).step === "start");
  const call = async (name: string, input = {}) =>
    JSON.parse(await callMcpTool(fleet, "root", { name, arguments: { space: "web", ...input } })).content[0].text;
  const { status, operations: [{ kind, message, can_cancel }] } = JSON.parse(await call("get_space", { wait: false }));
  assert.deepEqual([status.code, kind, message, can_cancel], ["setting_up", "setup", "Running the start script", true]);
  assert.match(await call("cancel_operation", { kind: "move" }), /none is in progress/);

  const cancelled = JSON.parse(await call("cancel_operation", { kind: "setup" }));
  assert.deepEqual([cancelled.status.code, cancelled.operations[0].phase], ["setup_cancelled", "cancelled"]);
  assert.match((await fleet.knot("root", "spaces list --status problem")).stdout, /^web +setup_cancelled/m);
  assert.doesNotMatch((await fleet.knot("root", "spaces list --status running")).stdout, /web/);
  assert.match((await fleet.knot("root", "spaces show web")).stdout, /reason: +Running the start script was cancelled/);
});
