import { SETUP_STEPS, type SetupStep, shortHash, type Space, startId } from "../../model/spaces/mod.ts";

/** A step that has to run. */
export interface PlannedStep {
  readonly step: SetupStep;
  /** To be stored in `completed` when the step succeeds. */
  readonly token: string;
}

/** The steps of one run, and the completed steps before it. */
export interface SetupPlan {
  readonly steps: readonly PlannedStep[];
  readonly completed: Readonly<Record<string, string>>;
}

/** Inputs of the plan besides the space. */
export interface PlanInputs {
  readonly inputs: Readonly<Record<SetupStep, string>>;
  /** The space has a repository, but no clone of it. */
  readonly isCloneMissing: boolean;
  /** The container lacks Git and can install it. */
  readonly installsGit?: boolean;
  /** The container that the user works in. Defaults to the space's instance. */
  readonly containerId?: string;
}

/**
 * Decides which steps run. The clone and the creation script run once, dotfiles once per container, and the start
 * script once per start. A retry runs what has not completed; after a success it repeats dotfiles and the start script.
 */
export function planSetup(
  space: Pick<Space, "setup" | "state">,
  { inputs, isCloneMissing, installsGit, containerId = space.state?.container_id }: PlanInputs,
): SetupPlan {
  const start = startId(space),
    isRepeat = space.setup.start === start && ["none", "succeeded"].includes(space.setup.status);
  const tokens = {
    git: "installed",
    clone: shortHash(inputs.clone),
    dotfiles: shortHash([inputs.dotfiles, containerId]),
    create: "once",
    start: shortHash(inputs.lifecycle === "" ? [start] : [start, containerId]),
    devcontainer: "started",
    rebuild: "built",
    lifecycle: shortHash([start, containerId]),
  };
  const isStale = {
    clone: isCloneMissing,
    dotfiles: isRepeat,
    create: isCloneMissing,
    start: isRepeat,
    // Only the runner knows whether its container exists, and whether that has been restarted.
    devcontainer: true,
    rebuild: true,
    lifecycle: true,
  };
  // An absent step counts as completed, so that a creation script added later does not run in existing spaces.
  const isCompleted = (step: SetupStep) =>
    step === "git"
      ? !installsGit
      : inputs[step] === "" || (space.setup.completed[step] === tokens[step] && !isStale[step]);
  return {
    steps: SETUP_STEPS.filter((step) => !isCompleted(step)).map((step) => ({ step, token: tokens[step] })),
    completed: Object.fromEntries(SETUP_STEPS.filter(isCompleted).map((step) => [step, tokens[step]])),
  };
}
