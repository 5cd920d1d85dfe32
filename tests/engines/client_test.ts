import assert from "node:assert/strict";
import { tempDirectory } from "../fakes/temp_directory.ts";
import { snapshotFlags } from "../support/engines/snapshots.ts";
import { createSshSpace, startSshFixture } from "../support/engines/ssh_fixture.ts";
import { ADMIN, freePorts } from "../support/mod.ts";
import { agentWorksInSpace, flagsRestrictAgent } from "./client/mcp.ts";

Deno.test("the CLI with a saved connection to a server that does not host the space", async (t) => {
  using snapshots = tempDirectory();
  await using fixture = await startSshFixture("docker", "wss", { hostFlags: snapshotFlags(snapshots.path) });
  const { entry, machine, cluster: { servers: [server] } } = fixture;
  await createSshSpace(entry, "box");
  const { job } = await entry.get("/api/templates/box"), volume = "${{ .space.id }}-home";
  await entry.update("/api/templates/box", {
    job: `${job}volumes:\n  - ${volume}:/root`,
    volumes: `volumes:\n  ${volume}:`,
  });
  await machine.run("knot ssh-config update --yes; knot spaces start box");
  Object.assign(machine.env, { KNOT_SERVER: "", KNOT_TOKEN: "" });
  await machine.run(`echo ${ADMIN.password} | knot connect ${entry.url} --email ${ADMIN.email}`);

  await t.step("an MCP client creates a space, edits a file and runs a command", () => agentWorksInSpace(machine));
  await t.step("--read-only and --space restrict the MCP tools", () => flagsRestrictAgent(machine));

  await t.step("exec, cp and logs go straight to the host", async () => {
    await machine.run("knot spaces exec box true");
    server.process.signal("SIGSTOP");
    const script = "echo hi >a; knot spaces cp a box:/tmp; knot spaces exec box cat /tmp/a; knot spaces logs box";
    assert.deepEqual(await machine.attempt(script), { code: 0, stdout: "hi\nhello\n", stderr: "" });
  });

  await t.step("ssh and spaces list work while the server does not respond", async () => {
    server.process.signal("SIGSTOP");
    assert.match(await machine.run("ssh knot.box echo reached; knot spaces list"), /^reached\n.*\nbox +running/s);
  });

  await t.step("ssh and spaces list work while the server is stopped", async () => {
    await server.kill();
    assert.match(await machine.run("ssh knot.box echo reached; knot spaces list"), /^reached\n.*\nbox +running/s);
  });

  await t.step("spaces create does not change its default zone after a failover", async () => {
    assert.match((await machine.attempt("knot spaces create b --template box")).stderr, /zone "au".*--zone: gb/);
  });

  await t.step("forward ports mirrors a new port, but not the stopped server's", async () => {
    const [port] = freePorts(1), serverPort = server.settings.port;
    await using forward = machine.start("knot forward ports box --all");
    await forward.waitForOutput(/Watching/);
    await machine.run(`ssh knot.box 'echo hi >/tmp/index.html; httpd -p ${port} -h /tmp; httpd -p ${serverPort}'`);
    await forward.waitForOutput(new RegExp(`port ${serverPort}: it belongs to the knot server`));
    await forward.waitForOutput(new RegExp(`Forwarding localhost:${port}`));
    assert.equal(await (await fetch(`http://localhost:${port}/`)).text(), "hi\n");
  });
});
