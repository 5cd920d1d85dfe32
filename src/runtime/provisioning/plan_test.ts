import assert from "node:assert/strict";
import { type ObservedState, type SetupState, startId } from "../../model/spaces/mod.ts";
import { NEVER_RUN as NEW } from "../../model/spaces/setup_state.ts";
import { type PlanInputs, planSetup } from "./plan.ts";

const ALL: PlanInputs = {
  inputs: {
    git: "repo",
    clone: "repo",
    dotfiles: "dots",
    create: "a",
    start: "b",
    devcontainer: "",
    rebuild: "",
    lifecycle: "",
  },
  isCloneMissing: false,
};
const running = (container_id: string, since_ms: number) =>
  ({ phase: "running", container_id, since_ms }) as ObservedState;
const FIRST = running("one", 1);

/** Returns the state after a first run in which only `failed` did not complete. */
function after(inputs: PlanInputs, failed?: string): SetupState {
  const { steps, completed } = planSetup({ setup: NEW, state: FIRST }, inputs);
  const done = steps.filter(({ step }) => step !== failed).map(({ step, token }) => [step, token]);
  return {
    ...NEW,
    start: startId({ state: FIRST })!,
    status: failed ? "failed" : "succeeded",
    completed: { ...completed, ...Object.fromEntries(done) },
  };
}

Deno.test("each setup step runs once per space, container or start", () => {
  const steps = (setup: SetupState, state: ObservedState, inputs = ALL) =>
    planSetup({ setup, state }, inputs).steps.map(({ step }) => step).join();
  assert.equal(steps(NEW, FIRST), "clone,dotfiles,create,start");
  assert.equal(steps(after(ALL), running("one", 2)), "start", "restart");
  assert.equal(steps(after(ALL), running("two", 2)), "dotfiles,start", "update");
  assert.equal(steps(after(ALL), running("two", 2), { ...ALL, installsGit: true }), "git,dotfiles,start");
  assert.equal(steps(after(ALL), FIRST), "dotfiles,start", "retry after a success");
  assert.equal(steps(after(ALL, "dotfiles"), FIRST), "dotfiles", "retry after a failure");
  assert.equal(steps(after(ALL), running("one", 2), { ...ALL, isCloneMissing: true }), "clone,create,start");
  assert.equal(
    steps(after({ ...ALL, inputs: { ...ALL.inputs, create: "" } }), running("one", 2)),
    "start",
    "script added later",
  );
});

Deno.test("a new dev container repeats dotfiles and the start script", () => {
  const first = { ...ALL, inputs: { ...ALL.inputs, devcontainer: "start", lifecycle: "lifecycle" }, containerId: "a" };
  const steps = (containerId: string) =>
    planSetup({ setup: after(first, "devcontainer"), state: FIRST }, { ...first, containerId }).steps.map(({ step }) =>
      step
    );
  assert.deepEqual(steps("a"), ["devcontainer", "lifecycle"]);
  assert.deepEqual(steps("b"), ["devcontainer", "dotfiles", "lifecycle", "start"]);
});
