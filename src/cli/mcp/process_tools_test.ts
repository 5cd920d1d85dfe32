import assert from "node:assert/strict";
import { callMcpTool, fleetFixture, fleetJob } from "../../../tests/support/in_process/fleet_fixture.ts";

Deno.test("commands and logs reach a service, and a space that predates it is told to update", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("root", { web: "running" });
  const { job, volumes } = fleetJob(), own = job.replace(/^(?=.)/gm, "    ");
  await fleet.editTemplate({ job: `services:\n  space:\n${own}  db:\n    image: db:1\n`, volumes });
  await fleet.eventually("the host has compared the job", () => fleet.space("web").details!.update_available);
  const hint = /has no service .*db.*run knot spaces update web/;
  assert.match((await fleet.knot("root", "spaces logs web --service db")).stderr, hint);
  const call = (name: string, input = {}) =>
    callMcpTool(fleet, "root", { name, arguments: { space: "web", ...input } });
  assert.match(await call("run_command", { service: "db", command: "psql" }), hint);

  await fleet.act("root", "web", "update");
  await fleet.eventually("the service runs", () => fleet.space("web").services?.list[0].state === "running");
  assert.match(await call("get_space"), /services.*db:1/);
  const used: string[] = [];
  fleet.engine.fault = ({ method, subject }) => void (["run", "logs"].includes(method) && used.push(subject));
  assert.match(await call("get_logs", { service: "db" }), /"isError":false/);
  assert.match(await call("run_command", { service: "db", command: "echo rows" }), /rows/);
  const db = (await fleet.engine.containers({})).find(({ labels }) => Object.values(labels).includes("db"))!;
  assert.deepEqual(new Set(used), new Set([db.id]));
});
