import assert from "node:assert/strict";
import { type ApiBench, apiBench } from "../../tests/fakes/api_bench.ts";

/** Creates the admin's spaces, with their names as IDs, and returns the admin's token. */
async function createSpaces(bench: ApiBench, names: readonly string[]): Promise<string> {
  const token = await bench.admin(), user_id = bench.resources.users.idOf("root")!;
  await bench.node.write(names.map((name) => ({ op: "create", kind: "space", id: name, fields: { name, user_id } })));
  return token;
}

const namesIn = ({ spaces }: { spaces: Array<{ name: string }> }) => spaces.map(({ name }) => name);

Deno.test("spaces can be searched and paginated, even if the cursor's space is deleted", async () => {
  await using bench = await apiBench();
  const as = await createSpaces(bench, ["web-c", "web-a", "db", "web-b"]);
  const list = (query: string) => bench.send("GET", `/api/spaces?all_zones=true&q=WEB&limit=2${query}`, { as });
  const { body: first } = await list("");
  assert.deepEqual([first.count, namesIn(first)], [3, ["web-a", "web-b"]]);
  await bench.send("DELETE", "/api/spaces/web-b", { as });
  const { body: second } = await list(`&cursor=${first.next_cursor}`);
  assert.deepEqual([second.next_cursor, namesIn(second)], [undefined, ["web-c"]]);
  assert.equal((await list("&cursor=x")).status, 400);
  assert.deepEqual(namesIn((await bench.send("GET", "/api/search?q=db", { as })).body), ["db"]);
});

Deno.test("If-Match merges edits of different fields of a space, and rejects edits of the same field", async () => {
  await using bench = await apiBench();
  const as = await createSpaces(bench, ["web"]), path = "/api/spaces/web";
  const { body: read, headers } = await bench.send("GET", path, { as });
  const put = async (changes: object, version = headers.get("ETag")!) =>
    (await bench.send("PUT", path, { as, body: { ...read, ...changes }, headers: { "If-Match": version } })).status;
  assert.deepEqual([await put({ note: "one" }), await put({ description: "two" })], [200, 200]);
  assert.deepEqual([await put({ note: "three" }), await put({ note: "four" }, '"0000000000000000"')], [412, 412]);
  const { note, description } = (await bench.send("GET", path, { as })).body;
  assert.deepEqual([note, description], ["one", "two"]);
});
