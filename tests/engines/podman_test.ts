import assert from "node:assert/strict";
import { assertDriverError, tarOf } from "./engine_suite.ts";
import { TEST_IMAGE } from "./real_engine.ts";
import { testRealEngine } from "./real_suite.ts";

const test = testRealEngine("podman");

test("finds an image that was made here without its registry", async ({ engine, spec }) => {
  const image = TEST_IMAGE.replace("localhost/", "");
  assert.equal(await engine.hasImage(image), true);
  await engine.create(spec({ image }));
});

test("reaches no volume below a path while its container does not run, and says so", async ({ engine, name, spec }) => {
  const id = await engine.create(spec({ mounts: [{ source: name, target: "/srv/data", modes: [] }] }));
  const write = async (folder: string) => await engine.writeFiles(id, folder, await tarOf("file", "new"));
  await assertDriverError(write("/srv"), "rejected", /only while the space runs/);
  await assertDriverError(engine.readFiles(id, "/"), "rejected", /only while the space runs/);
  await write("/srv/data");
  await engine.start(id);
  await write("/");
});
