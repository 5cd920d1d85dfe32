import assert from "node:assert/strict";
import { MemoryNode } from "../../../tests/fakes/memory_node.ts";
import { VirtualClock } from "../../../tests/fakes/virtual_clock.ts";
import { awaitsHandover, findSpace, type Space } from "../../model/spaces/mod.ts";
import { SetupRun, type SetupRunDeps } from "./setup_run.ts";

Deno.test("a setup without steps prepares a transferred space once, which removes the former owner's files", async () => {
  const node = new MemoryNode(new VirtualClock());
  const state = { server: "host", request: "", phase: "running" };
  const former_owners = [{ user_id: "ann", dotfiles_repo: "" }];
  await node.write([{ op: "create", kind: "space", id: "shop", fields: { state, former_owners } }]);
  let preparations = 0;
  const deps = {
    node,
    localSpaces: { whenRunning: () => Promise.resolve({}) },
    environments: { of: () => preparations++ },
  } as unknown as SetupRunDeps;
  const space = findSpace(node, "shop")!, setup = await new SetupRun(space, deps).run();
  assert.deepEqual([awaitsHandover(space), awaitsHandover({ ...space, setup })], [true, false]);
  await new SetupRun({ ...space, setup }, deps).run();
  assert.equal(preparations, 1);
});

Deno.test("a failed rebuild does not report the failure of an earlier rebuild as its first attempt", async () => {
  const node = new MemoryNode(new VirtualClock());
  const state = { server: "host", request: "", phase: "running" };
  await node.write([{ op: "create", kind: "space", id: "shop", fields: { state } }]);
  const stored = findSpace(node, "shop")!, first_failure = { step: "rebuild", error: "A typo" } as const;
  const space = {
    ...stored,
    details: { is_runner: true },
    setup_request: "second",
    rebuild: { request: "second", no_cache: false },
    setup: { ...stored.setup, status: "failed", request: "first", first_failure },
  } as Space;
  const localSpaces = { whenRunning: () => Promise.reject(new Error("no engine")) };
  const deps = { node, localSpaces, signal: new AbortController().signal } as unknown as SetupRunDeps;
  assert.equal((await new SetupRun(space, deps).run()).first_failure?.error, "Cannot run the setup: no engine");
});
