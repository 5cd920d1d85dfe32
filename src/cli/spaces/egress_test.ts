import assert from "node:assert/strict";
import { gatewayDenials } from "../../../tests/fakes/gateway_denials.ts";
import { callMcpTool, fleetFixture } from "../../../tests/support/in_process/fleet_fixture.ts";
import { DriverError } from "../../runtime/drivers/mod.ts";

Deno.test("the CLI shows denials, and lets each user allow what they may", async () => {
  await using fleet = await fleetFixture({ egress: ["a.org", "b.org"] });
  fleet.engine.interpret = gatewayDenials(["dns 0 internet", "tcp 443 b.org", "dns 0 c.org"], [[
    "10.1.2.3",
    "tcp",
    5432,
  ]]);
  assert.equal((await fleet.knot("ann", "spaces create web --template box --egress a.org --start")).code, 0);
  const shown = await fleet.knot("ann", "spaces egress web");
  assert.match(shown.stdout, /effective: +a\.org\ntemplate: +a\.org, b\.org\n/);
  assert.match(shown.stdout, /c\.org +lookup +1 +template +c\.org\nb\.org +443\/tcp +1 +space +b\.org\n/);
  assert.match(shown.stderr, /--allow ENTRY\nFor what the template denies, ask a user with the Manage Templates/);
  const allowable = async (user: string) =>
    JSON.parse((await fleet.knot(user, "spaces egress ann--web --json")).stdout).denials
      .flatMap(({ can_allow, entry }: never) => can_allow ? [entry] : []);
  assert.deepEqual(await allowable("ann"), ["b.org"]);
  assert.deepEqual(await allowable("root"), ["c.org", "b.org", "10.1.2.3:5432"]);
  assert.notEqual((await fleet.knot("ben", "spaces egress ann--web")).code, 0);

  assert.match((await fleet.knot("ann", "spaces egress web --allow b.org")).stdout, /effective: +a\.org, b\.org\n/);
  assert.match((await fleet.knot("ann", "spaces egress web --allow c.org --for-template")).stderr, /Manage Templates/);
  assert.match((await fleet.knot("root", "spaces egress ann--web --allow c.org")).stderr, /template does not allow/);
  const allowed = await fleet.knot("root", "spaces egress ann--web --allow c.org --for-template");
  assert.match(allowed.stdout, /effective: +a\.org, b\.org, c\.org\n/);
  assert.equal((await fleet.knot("root", "templates edit box --set egress=a.org,d.org:22")).code, 0);
  assert.match(
    (await fleet.knot("ann", "spaces edit web --egress d.org:22 --egress a.org")).stdout,
    /^Updated space "web"\n/,
  );
  assert.match((await fleet.knot("ann", "spaces show web")).stdout, /egress: +a\.org, d\.org:22\n/);
});

Deno.test("--egress asks before it stops an open space, and is not sent to a server that would ignore it", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { web: "running" });
  await fleet.knot("ann", "spaces edit web --egress none", { answer: "n" });
  assert.equal(fleet.space("web").egress, "open");
  assert.match((await fleet.knot("ann", "spaces edit web --egress none")).stdout, /update web, which discards files/);

  const fetch = (_url: unknown, { method = "GET" }) => {
    assert.equal(method, "GET");
    const templates = [{ template_id: "t", name: "box" }];
    return Promise.resolve(Response.json({ ...templates[0], templates, custom_fields: [] }));
  };
  for (const line of ["create new --template box --zone au", "edit web"]) {
    const { stderr } = await fleet.knot("ann", `spaces ${line} --egress none`, { io: { fetch } });
    assert.match(stderr, /the server cannot restrict outbound access/);
  }
});

Deno.test("--allow returns once the new gateway runs", async () => {
  await using fleet = await fleetFixture();
  fleet.engine.interpret = gatewayDenials([]);
  await fleet.knot("ann", "spaces create web --template box --egress a.org --start");
  fleet.engine.delayMs = ({ method }) => method === "create" ? 2_000 : 0;
  await fleet.knot("ann", "spaces egress web --allow b.org");
  assert.match(JSON.stringify(fleet.engine.runningSpecs()), /b\.org/);
});

Deno.test("a read of the denials that a changed list interrupts is repeated, and any other failure is reported", async () => {
  await using fleet = await fleetFixture({ egress: ["a.org"] });
  fleet.engine.interpret = gatewayDenials(["dns 0 c.org"]);
  await fleet.addSpaces("ann", { web: "running" });
  const { gateways } = fleet.spaces.drivers.require(fleet.space("web").state!.engine as "docker");
  const failOnce = (before = () => Promise.resolve()) => {
    gateways!.denials = async () => {
      Reflect.deleteProperty(gateways!, "denials");
      await before();
      throw new DriverError("transient", "the process was killed");
    };
  };
  failOnce(() => fleet.editTemplate({ egress: ["b.org"] }));
  assert.match((await fleet.knot("ann", "spaces egress web")).stdout, /c\.org +lookup/);
  failOnce();
  assert.match((await fleet.knot("ann", "spaces egress web")).stderr, /the process was killed/);
});

Deno.test("templates edit asks or warns before it stops the template's open spaces", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { web: "running", old: "stopped" });
  const edit = (rest: string, answer?: string) => fleet.knot("root", `templates edit box --set ${rest}`, { answer });
  assert.match((await edit("egress=internet", "n")).stderr, /spaces: 2, running: 1.*\[y\/N\].*Nothing was changed/s);
  assert.equal((await edit("description=new", "n")).code, 0);
  assert.match((await edit("egress=internet --yes", "n")).stderr, /^Warning: Restricting the template stops/);
  assert.deepEqual(await edit("egress=a.org", "n").then(({ code, stderr }) => [code, stderr]), [0, ""]);
});

Deno.test("MCP creates a restricted space, and reports its denials", async () => {
  await using fleet = await fleetFixture();
  fleet.engine.interpret = gatewayDenials(["dns 0 c.org"]);
  const call = (name: string, input: object) => callMcpTool(fleet, "ann", { name, arguments: input });
  await call("create_space", { name: "web", template: "box", egress: ["a.org"] });
  const { egress } = JSON.parse(JSON.parse(await call("get_space", { space: "web" })).content[0].text);
  assert.deepEqual([egress.allowed, egress.denied], [["a.org"], [{
    host: "c.org",
    protocol: "dns",
    port: null,
    count: 1,
  }]]);
});

Deno.test("a template's restriction is not sent to a server that would ignore it", async () => {
  await using fleet = await fleetFixture();
  const fetch = (url: unknown, { method = "GET" }) => {
    assert.equal(method, "GET");
    const isInfo = String(url).endsWith("/api/server-info");
    return Promise.resolve(Response.json(isInfo ? { version: "0.4.0" } : { template_id: "t", name: "box" }));
  };
  const io = { fetch, readInput: () => Promise.resolve("name: box\negress: [a.org]\n") };
  for (const line of ["create new --set egress=none", "edit box --set egress=internet", "import -"]) {
    const { stderr } = await fleet.knot("root", `templates ${line}`, { io });
    assert.match(stderr, /the server cannot restrict outbound access/);
  }
});
