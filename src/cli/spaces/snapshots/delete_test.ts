import assert from "node:assert/strict";
import { cliFixture } from "../../../../tests/support/in_process/cli_records_fixture.ts";

const SNAPSHOT = {
  snapshot_id: "3fa85f64",
  created_at: "2027-01-31T12:00:30Z",
  space_name: "old",
  is_space_deleted: true,
  bytes: 1,
  directories: ["/home"],
};

Deno.test("a deletion on a terminal asks first, and only deletes the snapshots that it has shown", async () => {
  await using ann = await cliFixture();
  const run = async (answer: string) => {
    const bodies: unknown[] = [];
    const { code, stderr } = await ann.run(
      ["spaces", "snapshots", "web", "--containing", "/home/key", "--delete"],
      "",
      {
        stdinIsTerminal: true,
        readLine: () => Promise.resolve(answer),
        fetch: (_url, { body }) => {
          bodies.push(JSON.parse(body as string));
          const report = { is_purged: true, snapshots: [SNAPSHOT], freed_bytes: 1, not_purged: [], warnings: [] };
          return Promise.resolve(Response.json(report));
        },
      },
    );
    assert.match(stderr, /3fa85f64 .* old \(deleted\).*Permanently delete 1 snapshot/s);
    return { code, bodies };
  };
  const preview = { containing: "/home/key", dry_run: true };
  assert.deepEqual(await run("n"), { code: 1, bodies: [preview] });
  const deletion = { ...preview, snapshot_ids: ["3fa85f64"], dry_run: false };
  assert.deepEqual(await run("y"), { code: 0, bodies: [preview, deletion] });
});

Deno.test("exclusions are added, listed and removed, and bad arguments change nothing", async () => {
  await using ann = await cliFixture();
  const { node } = ann.server, user_id = node.findByName("user", "username", "ann")!.id;
  await node.write([{ op: "create", kind: "space", id: "s1", fields: { name: "web", user_id } }]);
  const run = (args: string) => ann.run(["spaces", "snapshots", "web", ...args.split(" ")]);
  assert.equal((await run("--exclude /b /a/")).stdout, "/a\n/b\n");
  assert.equal((await run("--include /a/")).stdout, "/b\n");
  assert.match((await run("--include /c")).stderr, /"\/c" is not among them: \/b/);
  assert.match((await run("--exclude /*.log")).stderr, /without wildcards/);
  assert.match((await run("--delete --yes")).stderr, /specify either --delete ID/);
  assert.match((await run("--delete 3fa85f64")).stderr, /confirm with --yes/);
  assert.match((await run("--delete 3fa85f64 --yes")).stderr, /no snapshot "3fa85f64"/);
  assert.equal((await run("--containing /a")).stdout, "No snapshot contains /a\n");
  assert.equal((await run("--exclusions")).stdout, "/b\n");
});
