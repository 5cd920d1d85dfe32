import assert from "node:assert/strict";
import { EchoShell } from "../../../tests/fakes/echo_shell.ts";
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

Deno.test("a silent command sends progress until it ends, but only to an agent that asks for it", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("root", { web: "running" });
  const call = { name: "run_command", arguments: { space: "web", command: "make" } };
  for (const _meta of [{ progressToken: "t" }, {}]) {
    const shell = new EchoShell(["sh", "-c", "", "knot", "wait"]), sent: Record<string, unknown>[] = [];
    fleet.engine.interpret = ({ command }) =>
      command.includes("make") ? Object.assign(shell, { closeInput: () => Promise.resolve() }) : undefined;
    fleet.clock.after(18_000, () => shell.end(0));
    assert.match(await callMcpTool(fleet, "root", { ...call, _meta }, sent), /Exit code 0/);
    assert.deepEqual(sent.map(({ progress }) => progress), "progressToken" in _meta ? [1, 2, 3] : []);
    for (const { message } of sent) assert.match(String(message), /^Still running \(\d+ s\)$/);
  }
});
