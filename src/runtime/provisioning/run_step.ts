import type { Clock } from "../../base/mod.ts";
import type { LocalSpace } from "../connect/mod.ts";
import {
  awaitExit,
  describeExit,
  DEVCONTAINER_SCRIPT,
  feedInput,
  NoAnswerError,
  scriptOutput,
} from "../drivers/mod.ts";
import { isDevContainerSpace, type SetupStep } from "../../model/spaces/mod.ts";
import { splitRepositoryUrl } from "../../model/resources/mod.ts";
import { CLONE_REPOSITORY, INSTALL_DOTFILES, INSTALL_GIT, KILL_STEP, RUN_STEP } from "./scripts.ts";
import type { StepOutput } from "./setup_logs.ts";
import { HELPER_TIMEOUT_MS, outerShell, type Shell } from "./shell.ts";

/** One execution of a setup step. */
export interface StepRun {
  readonly step: SetupStep;
  /** The step's repository, script or runner command. */
  readonly input: string;
  readonly shell: Shell;
  readonly output: StepOutput;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/**
 * Runs a step as the space's user.
 *
 * @returns undefined on success, or a phrase that completes the step's title
 * @throws {ConnectError | DriverError}
 */
export async function runStep(
  local: LocalSpace,
  { step, input, shell, output, clock, timeoutMs, signal }: StepRun,
): Promise<string | undefined> {
  const script = scriptOf(step, input);
  const environment = [
    markerOf(local, step),
    `KNOT_OWNER_ID=${local.space.user_id}`,
    "GIT_TERMINAL_PROMPT=0",
    ...(step === "dotfiles" ? [`KNOT_DOTFILES=${splitRepositoryUrl(input).url}`] : []),
  ];
  const process = await shell({ command: ["sh", "-c", RUN_STEP, "knot-setup", step], environment });
  void feedInput(process, [new TextEncoder().encode(`${script}\n`)]);
  try {
    const exitCode = await awaitExit(process, { clock, timeoutMs, signal }, (chunks) => output.capture(chunks));
    return exitCode === 0 ? undefined : describeExit(exitCode);
  } catch (error) {
    if (!(error instanceof NoAnswerError)) throw error;
    if (error.ending === "cancelled") return "was interrupted because the space or its server stopped";
    await killStep(local, step);
    return error.phrase;
  }
}

/** Kills what is left of a step, including processes that ignore SIGHUP or have left their process group. */
export async function killStep(local: LocalSpace, step: SetupStep): Promise<void> {
  const shells = isDevContainerSpace(local.space) ? [outerShell(local), local.exec] : [local.exec];
  const options = {
    operation: "end the step's processes",
    args: [markerOf(local, step)],
    timeoutMs: HELPER_TIMEOUT_MS,
  };
  for (const shell of shells) await scriptOutput(shell, KILL_STEP, options);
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
      return `${DEVCONTAINER_SCRIPT} ${input}`;
    case "create":
    case "start":
      return input.replaceAll("\r\n", "\n");
  }
}

function markerOf({ instance }: LocalSpace, step: SetupStep): string {
  return `KNOT_SETUP_STEP=${step}:${instance.spaceId}`;
}
