import assert from "node:assert/strict";
import { uiFixture } from "../../../../tests/support/in_process/ui_fixture.ts";

const PATH = "/account/secrets";

Deno.test("the page stores and deletes a secret, and shows no value, even in a rejected form", async () => {
  await using fixture = await uiFixture({ config: { encrypt: "k".repeat(32) } });
  const root = await fixture.visitor("root"), text = async (path: string) => await (await root.get(path)).text();
  const rejected = await root.post(PATH, { name: "KEY", file: "~/key", value: "s3cret" }), form = await rejected.text();
  assert.equal(rejected.status, 422);
  assert.ok(form.includes('value="~/key"') && !form.includes("s3cret"));
  assert.equal(
    (await root.post(PATH, { name: "KEY", file: "~/key", value: "s3cret", all_spaces: "true" })).status,
    303,
  );
  const replacing = await text(`${PATH}?name=KEY`);
  assert.ok(
    replacing.includes('value="~/key"') && replacing.includes("for all spaces") && !replacing.includes("s3cret"),
  );
  assert.match(await text(`${PATH}/KEY/delete`), /Delete the secret KEY\?/);
  assert.equal((await root.post(`${PATH}/KEY/delete`, {})).status, 303);
  assert.match(await text(PATH), /You have no secrets yet/);
});

Deno.test("an empty value keeps the stored one, unless a rejection has just discarded a new value", async () => {
  await using fixture = await uiFixture({ config: { encrypt: "k".repeat(32) } });
  const root = await fixture.visitor("root"), secret = { name: "KEY", all_spaces: "true" };
  const offersToKeep = async (response: Response) => (await response.text()).includes("keep the stored value");
  assert.equal((await root.post(PATH, { ...secret, value: "" })).status, 422);
  await root.post(PATH, { ...secret, value: "s3cret" });
  assert.ok(await offersToKeep(await root.get(`${PATH}?name=KEY`)));
  assert.ok(!await offersToKeep(await root.post(PATH, { ...secret, file: "relative", value: "rotated" })));
  assert.equal((await root.post(PATH, { ...secret, file: "~/key", value: "" })).status, 303);
  assert.match(await (await root.get(PATH)).text(), /Kept the value of the secret KEY.*file ~\/key/s);
});

Deno.test("without server.encrypt, the page names the setting instead of offering a form", async () => {
  await using fixture = await uiFixture();
  const html = await (await (await fixture.visitor("root")).get(PATH)).text();
  assert.ok(html.includes("server.encrypt") && !html.includes("Save secret"));
});
