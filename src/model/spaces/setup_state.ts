import { z } from "zod";

/** The steps that prepare a started space, in order. */
export const SETUP_STEPS = [
  "git",
  "clone",
  "devcontainer",
  "rebuild",
  "dotfiles",
  "lifecycle",
  "create",
  "start",
] as const;

/** One of {@link SETUP_STEPS}. */
export type SetupStep = (typeof SETUP_STEPS)[number];

/** Names of the steps in logs and messages. */
export const SETUP_STEP_TITLES: Readonly<Record<SetupStep, string>> = {
  git: "Installing Git",
  clone: "Cloning the repository",
  devcontainer: "Starting the dev container",
  rebuild: "Rebuilding the dev container",
  dotfiles: "Installing dotfiles",
  lifecycle: "Running the lifecycle commands",
  create: "Running the creation script",
  start: "Running the start script",
};

const DevContainerStep = z.enum(["devcontainer", "rebuild", "lifecycle"]).optional().catch(undefined);

const SetupFields = z.object({
  /** The {@link startId} and the retry request that this run belongs to. */
  start: z.string(),
  request: z.string(),
  /** `none`: there is nothing to set up. */
  status: z.enum(["none", "running", "succeeded", "failed"]),
  /** The step that is running, or the last that failed. */
  step: z.enum([...SETUP_STEPS, ""]).catch(""),
  error: z.string(),
  /** The repository's directory in the space. */
  directory: z.string(),
  /** For each completed step, a hash of the inputs with which it need not run again. */
  completed: z.record(z.string(), z.string()),
  /** The run failed because a user cancelled or superseded it. */
  cancelled: z.boolean().catch(false),
  /** How far a rebuild has come; "" for any other run. `replacing` begins at its commit point. */
  rebuild: z.enum(["", "building", "replacing", "replaced"]).catch(""),
  /** The space was completely set up when this run began. */
  was_ready: z.boolean().catch(false),
  /** The first of several failed runs, until a run gets past its step. A retry often fails only because of it. */
  first_failure: z.object({ step: z.enum([...SETUP_STEPS, ""]), error: z.string() }).nullable().catch(null),
});

/**
 * The `setup` register of a space, which describes its latest run. Only the host writes it.
 *
 * A run begins after each start of the space, and after each request for a retry or a rebuild. For example, a retry whose
 * creation script is running has `status: "running"`, `step: "create"`, and the clone in `completed`.
 */
export type SetupState = Readonly<z.output<typeof SetupFields>>;

/** Setup as users see it. `pending`: it runs as soon as the space and its host are ready. */
export interface SetupSummary extends Pick<SetupState, "step" | "error" | "directory"> {
  readonly status: SetupState["status"] | "pending";
  /** The error of an earlier attempt, if it differs from `error`. */
  readonly first_error?: string;
}

/** The register of a space whose setup has never run. */
export const NEVER_RUN: SetupState = {
  start: "",
  request: "",
  status: "none",
  step: "",
  error: "",
  directory: "",
  completed: {},
  cancelled: false,
  rebuild: "",
  was_ready: false,
  first_failure: null,
};

/** Parses the `setup` register. */
export const SetupRegister = SetupFields.extend({ devcontainer_step: DevContainerStep })
  .transform(({ devcontainer_step, ...state }): SetupState => ({ ...state, step: devcontainer_step ?? state.step }))
  .catch(NEVER_RUN);

/** Converts a setup for the register or the API, whose `step` is a closed set. Dev container steps count as `create`. */
export function encodeSetup<Setup extends Pick<SetupState, "step">>(setup: Setup): Setup {
  const devcontainer_step = DevContainerStep.parse(setup.step);
  return devcontainer_step === undefined ? setup : { ...setup, step: "create", devcontainer_step };
}
