import type { Clock } from "../../base/mod.ts";
import type { LocalSpace } from "../connect/mod.ts";
import {
  awaitExit,
  describeExit,
  devContainerScript,
  feedInput,
  NoAnswerError,
  scriptOutput,
  wasKilled,
} from "../drivers/mod.ts";
import { isDevContainerSpace, type SetupStep } from "../../model/spaces/mod.ts";
import { splitRepositoryUrl } from "../../model/resources/mod.ts";
import { CLONE_REPOSITORY, INSTALL_DOTFILES, INSTALL_GIT, KILL_STEP, RUN_STEP } from "./scripts.ts";
import type { SecretMask } from "./secret_mask.ts";
import type { StepOutput } from "./setup_logs.ts";
import { HELPER_TIMEOUT_MS, manageDevContainer, outerShell, type Shell } from "./shell.ts";

/** In a dev container space, these steps produce the container that the others need. */
export const BUILD_STEPS: readonly SetupStep[] = ["clone", "devcontainer", "rebuild"];

/** Removes the staging directories of `clone_library.sh`. */
const REMOVE_PARTIAL_CLONES = 'rm -rf "${KNOT_REPO_DIR%/*}/.knot-clone-$KNOT_SPACE_ID" ~/".knot-clone-$KNOT_SPACE_ID"';

/** One execution of a setup step. */
export interface StepRun {
  readonly step: SetupStep;
  /** The step's repository or script, or its arguments for `devcontainer.sh`. */
  readonly input: string;
  readonly shell: Shell;
  readonly output: StepOutput;
  readonly mask: SecretMask;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * Runs a step as the space's user, and returns its exit code.
 *
 * @throws {ConnectError | DriverError} unless the step exited. It may then still be running; see {@link cleanUpStep}
 */
export async function runStep(
  local: LocalSpace,
  { step, input, shell, output, mask, clock, timeoutMs, signal }: StepRun,
): Promise<number> {
  signal.throwIfAborted();
  const script = scriptOf(step, input);
  const environment = [
    markerOf(local, step),
    `KNOT_OWNER_ID=${local.space.user_id}`,
    "GIT_TERMINAL_PROMPT=0",
    ...(step === "dotfiles" ? [`KNOT_DOTFILES=${splitRepositoryUrl(input).url}`] : []),
  ];
  const process = await shell({ command: ["sh", "-c", RUN_STEP, "knot-setup", step], environment });
  void feedInput(process, [new TextEncoder().encode(`${script}\n`)]);
  const exitCode = await awaitExit(process, { clock, timeoutMs, signal }, (chunks) => output.capture(chunks, mask));
  if (wasKilled(exitCode)) throw new NoAnswerError("killed", describeExit(exitCode));
  return exitCode;
}

/**
 * Removes what is left of a step that did not finish: its processes, even those that ignore SIGHUP or have left their
 * process group, and a partial clone or dev container. Idempotent.
 *
 * @param shell the one in which the step ran
 */
export async function cleanUpStep(local: LocalSpace, step: SetupStep, shell: Shell): Promise<void> {
  const options = { operation: "clean up after the step", args: [markerOf(local, step)], timeoutMs: HELPER_TIMEOUT_MS };
  // The runner's user cannot signal the processes of a dev container that has another user.
  const isNested = isDevContainerSpace(local.space), entersContainer = !isNested || !BUILD_STEPS.includes(step);
  if (isNested) await scriptOutput(outerShell(local), KILL_STEP, options);
  if (entersContainer) await scriptOutput(local.exec, KILL_STEP, options);
  if (step === "clone" || step === "dotfiles") await scriptOutput(shell, REMOVE_PARTIAL_CLONES, options);
  if (step === "devcontainer" || step === "rebuild") await manageDevContainer(shell, "discard");
}

function scriptOf(step: SetupStep, input: string): string {
  switch (step) {
    case "git":
      return INSTALL_GIT;
    case "clone":
      return CLONE_REPOSITORY;
    case "dotfiles":
      return INSTALL_DOTFILES;
    case "devcontainer":
    case "rebuild":
    case "lifecycle":
      return devContainerScript(input);
    case "create":
    case "start":
      return input.replaceAll("\r\n", "\n");
  }
}

function markerOf({ instance }: LocalSpace, step: SetupStep): string {
  return `KNOT_SETUP_STEP=${step}:${instance.spaceId}`;
}
