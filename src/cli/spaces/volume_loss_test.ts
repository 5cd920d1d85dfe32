import assert from "node:assert/strict";
import { cliFixture } from "../../../tests/support/in_process/cli_records_fixture.ts";

Deno.test("a lost volume is reported by list and show until it is dismissed", async () => {
  await using ann = await cliFixture();
  const { node } = ann.server, user_id = node.findByName("user", "username", "ann")!.id;
  const volume_loss = { id: "1", volumes: ["web-home"], detected_at_ms: 1_000 };
  await node.write([{ op: "create", kind: "space", id: "s1", fields: { name: "web", user_id, volume_loss } }]);
  for (const args of [["list"], ["show", "web"]]) {
    const { stderr } = await ann.run(["spaces", ...args]);
    assert.match(stderr, /"web" has lost files\. Volume "web-home" was removed.*no snapshots.*dismiss-loss/s);
  }
  assert.equal((await ann.run(["spaces", "dismiss-loss", "web"])).stdout, "Dismissed the loss of web-home\n");
  const { stdout, stderr } = await ann.run(["spaces", "show", "web", "--json"]);
  assert.deepEqual([JSON.parse(stdout).volume_loss, stderr], [null, ""]);
  assert.match((await ann.run(["spaces", "dismiss-loss", "web"])).stdout, /reports no lost volumes/);
});

Deno.test("the list of snapshots marks those taken after a volume was lost", async () => {
  await using ann = await cliFixture();
  const common = { consistency: "live", is_complete: true, trigger: "request", files: 1, bytes: 1, directories: [] };
  const snapshots = [
    { ...common, snapshot_id: "empty", created_at: "2027-01-31T12:00:30Z" },
    { ...common, snapshot_id: "intact", created_at: "2027-01-31T12:00:10Z" },
  ];
  const marked = async (volume_loss: unknown) => {
    const fetch = () => Promise.resolve(Response.json({ snapshots, warnings: [], volume_loss }));
    return (await ann.run(["spaces", "snapshots", "web"], "", { fetch })).stdout.match(/^\w+(?=.*after the loss)/gm);
  };
  assert.deepEqual(await marked({ detected_at: "2027-01-31T12:00:30.500Z" }), ["empty"]);
  assert.equal(await marked(null), null);
});
