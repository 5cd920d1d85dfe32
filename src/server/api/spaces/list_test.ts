import assert from "node:assert/strict";
import { type ApiFixture, apiFixture } from "../../../../tests/support/in_process/api_fixture.ts";
import type { Value } from "../../../cluster/node/mod.ts";
import { findSpace } from "../../../model/spaces/mod.ts";

/** Creates the admin's spaces, with their names as IDs, and returns the admin's token. */
async function createSpaces(fixture: ApiFixture, names: readonly string[]): Promise<string> {
  const token = await fixture.admin(), user_id = fixture.resources.users.idOf("root")!;
  await fixture.node.write(names.map((name) => ({ op: "create", kind: "space", id: name, fields: { name, user_id } })));
  return token;
}

const namesIn = ({ spaces }: { spaces: Array<{ name: string }> }) => spaces.map(({ name }) => name);

Deno.test("spaces can be searched and paginated, even if the cursor's space is deleted", async () => {
  await using fixture = await apiFixture();
  const as = await createSpaces(fixture, ["web-c", "web-a", "db", "web-b"]);
  const list = (query: string) => fixture.send("GET", `/api/spaces?all_zones=true&q=WEB&limit=2${query}`, { as });
  const { body: first } = await list("");
  assert.deepEqual([first.count, namesIn(first)], [3, ["web-a", "web-b"]]);
  await fixture.send("DELETE", "/api/spaces/web-b", { as });
  const { body: second } = await list(`&cursor=${first.next_cursor}`);
  assert.deepEqual([second.next_cursor, namesIn(second)], [undefined, ["web-c"]]);
  assert.equal((await list("&cursor=x")).status, 400);
  assert.deepEqual(namesIn((await fixture.send("GET", "/api/search?q=db", { as })).body), ["db"]);
});

Deno.test("If-Match merges edits of different fields of a space, and rejects edits of the same field", async () => {
  await using fixture = await apiFixture();
  const as = await createSpaces(fixture, ["web"]), path = "/api/spaces/web";
  const { body: read, headers } = await fixture.send("GET", path, { as });
  const put = async (changes: object, version = headers.get("ETag")!) =>
    (await fixture.send("PUT", path, { as, body: { ...read, ...changes }, headers: { "If-Match": version } })).status;
  assert.deepEqual([await put({ note: "one" }), await put({ description: "two" })], [200, 200]);
  assert.deepEqual([await put({ note: "three" }), await put({ note: "four" }, '"0000000000000000"')], [412, 412]);
  const { note, description } = (await fixture.send("GET", path, { as })).body;
  assert.deepEqual([note, description], ["one", "two"]);
});

Deno.test("a running space whose setup has failed keeps its state, and is not healthy", async () => {
  await using fixture = await apiFixture();
  const as = await createSpaces(fixture, ["web"]), node_id = fixture.node.status().nodeId;
  const read = async (fields: Record<string, Value>) => {
    await fixture.node.write([{ op: "update", kind: "space", id: "web", fields }]);
    const { state, healthy, status } = (await fixture.send("GET", "/api/spaces/web", { as })).body;
    return [state, healthy, status.code];
  };
  const state = { server: node_id, request: "1", phase: "running", container_id: "c", since_ms: 1 };
  assert.deepEqual(await read({ node_id, wanted: { run: true, request: "1", restart: false, renew: false }, state }), [
    "running",
    true,
    "running",
  ]);
  const setup = { ...findSpace(fixture.node, "web")!.setup, status: "failed", error: "no image", start: "c@1" };
  assert.deepEqual(await read({ setup }), ["running", false, "setup_failed"]);
});
