import assert from "node:assert/strict";
import { memberStatus, uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";

Deno.test("name conflicts are shown to users who can fix them, and disambiguated in selectors", async () => {
  await using here = await uiFixture();
  await using there = await uiFixture();
  await here.group("devs");
  await here.user("ann");
  there.clock.advance(1_000);
  await there.group("devs");
  const [root, ann] = [await here.visitor("root"), await here.visitor("ann")];
  assert.match(await (await root.get("/")).text(), /Healthy[\s\S]*No name conflicts/);
  here.node.accept([...there.node.states.values()].filter(({ kind }) => kind === "group"));
  assert.match(
    await (await root.get("/")).text(),
    /Another group is also named devs[\s\S]*href="\/groups\/[^"]+\/edit#name">Rename</,
  );
  assert.ok(!(await (await ann.get("/")).text()).includes("named devs"));
  const form = await (await root.get("/users/create")).text();
  assert.match(form, />devs</);
  assert.match(form, />devs \(in conflict\)</);
});

Deno.test("the dashboard of a single server with a full disk names the problem and its remedy", async () => {
  await using fixture = await uiFixture();
  const root = await fixture.visitor("root");
  const self = memberStatus("au", { self: true });
  const metadata = { ...self.metadata!, services: { fullDisk: "/var/lib/docker" } };
  fixture.node.setStatus({ clustered: false, members: [{ ...self, metadata }] });
  const html = await (await root.get("/")).text();
  assert.match(html, /knot-au has a full disk.*The disk that holds \/var\/lib\/docker is full\. Delete files/s);
  assert.doesNotMatch(html, /Healthy/);
});
