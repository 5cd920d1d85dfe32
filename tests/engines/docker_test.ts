import { assertDriverError, tarOf } from "./engine_suite.ts";
import { testRealEngine } from "./real_suite.ts";

const test = testRealEngine("docker");

test("rejects a copy that would end up beneath a tmpfs", async ({ engine, started, name }) => {
  const id = await started({ tmpfs: { "/tmp": "" }, mounts: [{ source: name, target: "/tmp/data", modes: [] }] });
  const write = async (directory: string) => await engine.writeFiles(id, directory, await tarOf("file", "new"));
  for (const directory of ["/tmp/", "/dev/shm"]) await assertDriverError(write(directory), "rejected", /tmpfs/);
  await write("/tmp/data");
});
