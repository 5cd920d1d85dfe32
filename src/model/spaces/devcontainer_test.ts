import assert from "node:assert/strict";
import { DevContainerRegister } from "./devcontainer.ts";
import { encodeSetup, SetupRegister } from "./setup_state.ts";

Deno.test("a dev container's report keeps only valid ports, extensions and directories", () => {
  const identity = { container_id: "a1", started_at: "now", start_error: "", directory: "/app" };
  const report = {
    ...identity,
    ports: [{ port: 0 }, { port: 80, name: 7 }],
    extensions: ["golang.go", "--force", "a.b c"],
  };
  assert.deepEqual(DevContainerRegister.parse(report), {
    ...identity,
    ports: [{ port: 80, name: "", protocol: "http" }],
    extensions: ["golang.go"],
  });
  assert.equal(DevContainerRegister.parse({ ...report, directory: "/a\nb" }), null);
});

Deno.test("a dev container step is stored as a step that earlier releases know", () => {
  const setup = { ...SetupRegister.parse(undefined), step: "rebuild" as const };
  assert.equal(encodeSetup(setup).step, "create");
  assert.deepEqual(SetupRegister.parse(encodeSetup(setup)), setup);
});
