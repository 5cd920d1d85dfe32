import assert from "node:assert/strict";
import { fleetFixture, fleetJob } from "../../../tests/support/in_process/fleet_fixture.ts";
import { statusOf } from "../../model/spaces/mod.ts";
import { DriverError } from "../../runtime/drivers/mod.ts";

Deno.test("a new image rolls out to 50 spaces as the guide says, and each keeps its run state", async () => {
  await using fleet = await fleetFixture();
  const names = Array.from({ length: 50 }, (_, index) => `s${index}`);
  const stateOf = (index: number) => index % 5 < 3 ? "running" : "stopped";
  const states = names.map((name, index) => [name, stateOf(index)] as const);
  await fleet.addSpaces("ann", Object.fromEntries(states.slice(0, 25)));
  await fleet.addSpaces("ben", Object.fromEntries(states.slice(25)));
  await fleet.addSpaces("ben", { other: "running" }, await fleet.addTemplate("other"));
  const volumes = await fleet.engine.volumes({});
  const outdated = async () =>
    JSON.parse((await fleet.knot("root", "spaces list --all-users --template box --outdated --json")).stdout).length;
  assert.equal(await outdated(), 0);

  await fleet.editTemplate(fleetJob("box:2"));
  assert.equal(await outdated(), 50);
  const preview = await fleet.knot("root", "spaces update --template box --dry-run");
  assert.match(preview.stdout, /^s3 +ann +stopped +planned$[^]*^50 planned$/m);
  const unconfirmed = await fleet.knot("root", "spaces update --template box");
  assert.match(unconfirmed.stderr, /Files outside volumes are discarded[^]*Add --yes/);
  const declined = await fleet.knot("root", "spaces update --template box", { answer: "" });
  assert.deepEqual([preview.code, unconfirmed.code, declined.code, await outdated()], [0, 2, 1, 50]);

  const done = await fleet.knot("root", "spaces update --template box", { answer: "y" });
  assert.deepEqual([done.code, done.stdout.split("\n").at(-2), await outdated()], [0, "50 updated", 0]);
  assert.deepEqual(names.map((name) => [name, statusOf(fleet.space(name))]), states);
  await fleet.act("ann", "s3", "start");
  assert.deepEqual(fleet.running().sort(), ["box:1 SECRET=old", ...Array(31).fill("box:2 SECRET=old")]);
  assert.deepEqual(await fleet.engine.volumes({}), volumes);
  assert.match((await fleet.knot("root", "spaces update --template box")).stdout, /^50 skipped \(up to date\)\n$/);
});

Deno.test("a rollout of a missing image fails for each space, which keeps its container and state", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { up: "running", down: "stopped", fresh: "new" });
  const before = await fleet.engine.containers({});
  await fleet.editTemplate(fleetJob("box:typo"));
  fleet.engine.fault = ({ method }) => method === "pull" ? new DriverError("rejected", "no such image") : undefined;
  const { code, stdout, stderr } = await fleet.knot("ann", "spaces update --template box --yes");
  assert.match(
    stdout,
    /down +ann +stopped +failed +.*no such image\nup .* failed .*no such.*\n2 failed, 1 skipped \(up to date\)\n$/,
  );
  assert.deepEqual([code, await fleet.engine.containers({})], [1, before]);
  assert.match(stderr, /2 spaces could not be updated/);
  fleet.engine.fault = () => undefined;
  assert.match((await fleet.knot("ann", "spaces update up down --yes")).stdout, /^2 updated$/m);
});

Deno.test("updating one space asks nothing and starts it, as in 0.3, unless --keep-state is given", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { one: "stopped", two: "stopped" });
  await fleet.rotateSecret("two");
  assert.equal((await fleet.knot("ann", "spaces update one")).stdout, 'Space "one" is running\n');
  const [result] = JSON.parse((await fleet.knot("ann", "spaces update two --keep-state --yes --json")).stdout);
  assert.deepEqual([result.name, result.result, fleet.running()], ["two", "updated", ["box:1 SECRET=new"]]);
  assert.match((await fleet.knot("ann", "spaces update one --force --yes")).stdout, /^1 updated$/m);
});

Deno.test("a bulk stop affects only matching spaces that the caller manages", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { a1: "running", a2: "stopped" });
  await fleet.addSpaces("ben", { b1: "running" });
  await fleet.send("ben", "POST", "/api/spaces/b1/share", { shares: ["ann"] });
  for (const line of ["stop", "stop a1 --template box", "stop --template= --state running --yes", "stop --yes"]) {
    assert.equal((await fleet.knot("ann", `spaces ${line}`)).code, 2, line);
  }
  assert.match((await fleet.knot("ann", "spaces stop --template bix --yes")).stderr, /"bix" is not a known template/);
  assert.match(
    (await fleet.knot("ann", "spaces stop --all-users --yes")).stdout,
    /^1 stopped, 1 skipped \(already stopped\)$/m,
  );
  assert.equal(statusOf(fleet.space("b1")), "running");
  assert.match((await fleet.knot("root", "spaces list --state running")).stderr, /other users: 1\. Add --all-users/);
  assert.match((await fleet.knot("root", "spaces stop --user ben --yes")).stdout, /^1 stopped$/m);
});

Deno.test("filters and bulk actions fail on a server that would ignore them", async () => {
  await using fleet = await fleetFixture();
  const fetch = (url: string) =>
    Promise.resolve(
      url.endsWith("/bulk")
        ? Response.json({ error: "Method POST is not allowed" }, { status: 405 })
        : Response.json({ user_id: "ann", spaces: [{ name: "web" }] }),
    );
  for (const line of ["spaces list --outdated", "spaces stop --template box --yes"]) {
    assert.match((await fleet.knot("ann", line, { io: { fetch } })).stderr, /needs knot 0\.4 or later/);
  }
});

Deno.test("the audit log of a rollout names each owner, and tells an update from a restart", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { up: "running", down: "stopped" });
  await fleet.act("ann", "up", "restart");
  await fleet.knot("root", "spaces update --template box --force --yes");
  const entries = JSON.parse((await fleet.knot("root", "audit --limit 3 --event Space --json")).stdout);
  assert.deepEqual(entries.map(({ details }: { details: string }) => details).sort(), [
    "Restarted space up",
    "Restarted space up of ann, replacing its container",
    "Updated space down of ann, replacing its container",
  ]);
});

Deno.test("a rollout says why it waits while the registry is unreachable", async () => {
  await using fleet = await fleetFixture();
  await fleet.addSpaces("ann", { up: "running" });
  await fleet.editTemplate(fleetJob("box:2"));
  const readyMs = fleet.clock.wallMs() + 45_000;
  fleet.engine.fault = ({ method }) =>
    method === "pull" && fleet.clock.wallMs() < readyMs ? new DriverError("unavailable", "no registry") : undefined;
  const io = { nowMs: () => fleet.clock.wallMs() };
  const { stdout, stderr } = await fleet.knot("ann", "spaces update --template box --yes", { io });
  assert.match(stderr, /Waiting for 1 space\. ann--up: .*no registry/);
  assert.match(stdout, /^1 updated$/m);
});
