import assert from "node:assert/strict";
import { fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";

Deno.test("open prints the URL of a page, and explains what cannot be opened", async () => {
  await using fleet = await fleetFixture({ with_terminal: true });
  await fleet.addSpaces("ann", { web: "running", old: "stopped" });
  const open = (line: string) => fleet.knot("ann", `spaces open ${line}`);
  const page = `http://127.0.0.1:3000/spaces/${fleet.space("web").space_id}`;
  assert.equal((await open("web")).stdout, `${page}\n`);
  assert.deepEqual(JSON.parse((await open("web --terminal --json")).stdout), { url: `${page}/terminal` });
  assert.match((await open("old --terminal")).stderr, /not running\. Start it with/);
  assert.match((await open("web --editor")).stderr, /requires a template that enables it/);
  assert.match((await open("web 9")).stderr, /has no port "9"/);
  assert.equal((await open("web 80 --editor")).code, 2);
});

Deno.test("show gives the owner, the ports, and the SSH command for the caller", async () => {
  await using fleet = await fleetFixture({ with_ssh: true, ports: [{ name: "app", port: 8080, protocol: "http" }] });
  await fleet.addSpaces("root", { web: "running" });
  await fleet.addSpaces("ann", { api: "running" });
  const show = async (name: string) => (await fleet.knot("root", `spaces show ${name}`)).stdout;
  assert.match(await show("web"), /^owner: +root\n.*^ssh: +ssh knot\.web\n.*^port: +8080 app/ms);
  assert.match(await show("ann--api"), /^owner: +ann\n.*^ssh: +ssh knot\.ann--api\n/ms);
});
