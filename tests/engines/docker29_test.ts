import assert from "node:assert/strict";
import { packTar } from "modern-tar";
import { TOOLS_MOUNT } from "../../src/runtime/drivers/docker/tools.ts";
import { testRealEngine } from "./real_suite.ts";

const test = testRealEngine("docker29");

test("reports containerd's directory beside its own", async ({ engine }) => {
  assert.match((await engine.info()).storage?.layerDirectory ?? "", /containerd/);
});

test("installs a tool in a container whose image was rebuilt", async ({ engine, started }) => {
  const id = await started({ mounts: [TOOLS_MOUNT] });
  const archive = await packTar([{ header: { name: "v1/done/", type: "directory", size: 0 } }]);
  await engine.installTool(id, {
    name: "tool",
    id: "v1",
    marker: "v1/done",
    pack: () => ReadableStream.from([archive]),
  });
  assert.equal(await engine.isDirectory(id, "/.knot/v1/done"), true);
});
