import assert from "node:assert/strict";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";

Deno.test("a retry prints only its own output, and succeeds without the permission to view logs", async () => {
  await using ann = await cliFixture();
  const log = [{ time: "2026-01-01T10:00:00.000Z", text: "cloned" }];
  let canViewLogs = true;
  const respond = (url: string, method?: string): Response => {
    if (method === "POST") log.push({ time: "2026-01-01T10:00:00.001Z", text: "started" });
    if (!url.includes("/logs")) return Response.json({ state: "running", setup: { status: "succeeded" } });
    if (!canViewLogs) return Response.json({ error: "Forbidden" }, { status: 403 });
    return new Response(log.map((line) => `${JSON.stringify(line)}\n`).join(""));
  };
  const setup = (...flags: string[]) =>
    ann.run(["spaces", "setup", "web", ...flags], "", {
      fetch: (url, { method }) => Promise.resolve(respond(url, method)),
    });
  assert.equal((await setup("--retry")).stdout, "started\n");
  assert.equal((await setup()).stdout, "cloned\nstarted\n");
  canViewLogs = false;
  assert.deepEqual([(await setup("--retry")).code, log.length], [0, 3]);
});

Deno.test("a failed setup names the remedy for its step", async () => {
  await using ann = await cliFixture();
  const cases = [
    [{ step: "clone" }, /--retry\n.*knot spaces edit web --repo URL\n$/],
    [{ step: "create" }, /knot spaces setup web --retry\n$/],
    [{ step: "create", devcontainer_step: "rebuild" }, /then run knot spaces rebuild web\n$/],
    [{ step: "create" }, /It failed\n.*The space is stopped. .* at its next start\n$/, "stopped"],
  ] as const;
  for (const [step, remedy, state = "running"] of cases) {
    const space = { state, setup: { ...step, status: "failed", error: "It failed" } };
    const fetch = (url: string) => Promise.resolve(url.includes("/logs") ? new Response("") : Response.json(space));
    assert.match((await ann.run(["spaces", "setup", "web"], "", { fetch })).stderr, remedy);
  }
});

Deno.test("a rebuild that was cancelled before it changed anything is not reported as a failed setup", async () => {
  await using ann = await cliFixture();
  const space = { state: "running", status: { code: "running" }, setup: { status: "failed", error: "Cancelled" } };
  const fetch = (url: string) => Promise.resolve(url.includes("/logs") ? new Response("") : Response.json(space));
  const { stderr } = await ann.run(["spaces", "setup", "web"], "", { fetch });
  assert.equal(stderr, 'knot: The rebuild of space "web" was cancelled. Its dev container is unchanged\n');
});

Deno.test("a failed setup points to the denials only if the space is restricted", async () => {
  await using ann = await cliFixture();
  for (const effective_egress of ["open", "none", ["a.org"]]) {
    const space = {
      state: "running",
      effective_egress,
      setup: { step: "clone", status: "failed", error: "It failed" },
    };
    const fetch = (url: string) => Promise.resolve(url.includes("/logs") ? new Response("") : Response.json(space));
    const { stderr } = await ann.run(["spaces", "setup", "web"], "", { fetch });
    assert.equal(stderr.includes("knot spaces egress web"), effective_egress !== "open", stderr);
  }
});
