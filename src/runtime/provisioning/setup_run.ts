import { isDeepStrictEqual, stripVTControlCharacters } from "node:util";
import { type Clock, type Logger, pause } from "../../base/mod.ts";
import type { Node, Value } from "../../cluster/node/mod.ts";
import { type GitKeys, maskRepositoryUrl } from "../../model/resources/mod.ts";
import {
  awaitsHandover,
  type DevContainer,
  encodeSetup,
  findSpace,
  isDevContainerSpace,
  isSetUp,
  isSetupDue,
  SETUP_STEP_TITLES,
  SETUP_STEPS,
  setupInputs,
  setupOf,
  type SetupState,
  type SetupStep,
  type Space,
  startId,
} from "../../model/spaces/mod.ts";
import type { LocalSpace, LocalSpaces } from "../connect/mod.ts";
import { describeExit, DriverError, NoAnswerError } from "../drivers/mod.ts";
import type { Environments } from "./environments.ts";
import { type PlanInputs, planSetup } from "./plan.ts";
import { BUILD_STEPS, cleanUpStep, runStep } from "./run_step.ts";
import type { SecretDelivery } from "./secret_delivery.ts";
import type { SetupLogs, StepOutput } from "./setup_logs.ts";
import {
  hasClone,
  inspectDevContainer,
  manageDevContainer,
  outerShell,
  removeFormerOwners,
  type Shell,
  shouldInstallGit,
} from "./shell.ts";
import { awaitServices } from "./await_services.ts";

/** The scripts depend on the clone and on each other, but can run after these steps have failed. */
const OPTIONAL_STEPS: readonly SetupStep[] = ["git", "dotfiles"];
const RUNNER_STEPS: readonly SetupStep[] = [...BUILD_STEPS, "lifecycle"];
const DEFAULT_TIMEOUT_S = 30 * 60;
/** The repository controls the cause of a failure, which is replicated. */
const CAUSE_LENGTH_MAX = 400;
/** Attempts to clean up after a step. Those during an outage of the runtime do not count. */
const CLEANUP_ATTEMPTS = 3, CLEANUP_RETRY_MS = 2_000;

/** The reasons with which a run's signal aborts. Each completes a sentence about the run or its step. */
export const INTERRUPTIONS = {
  cancelled: "was cancelled",
  superseded: "was superseded by a newer request",
  stopped: "was interrupted because the space stopped",
  restarted: "was interrupted by a server restart",
} as const;

/** Dependencies of {@link SetupRun}. */
export interface SetupRunDeps {
  readonly node: Node;
  readonly localSpaces: LocalSpaces;
  readonly environments: Environments;
  readonly secrets: SecretDelivery;
  readonly gitKeys: GitKeys;
  readonly clock: Clock;
  readonly log: Logger;
  readonly logs: SetupLogs;
  /** Writes registers of the space. */
  readonly store: (fields: Record<string, Value>) => Promise<void>;
  /** Ends the run, which then cleans up. Its reason is one of {@link INTERRUPTIONS}. */
  readonly signal: AbortSignal;
  /** Aborts together with `signal` if the space or the server stops, which also ends the cleanup. */
  readonly halt: AbortSignal;
}

/**
 * One run of a space's setup, after a start or a request. If no run is due, it resumes the one that a server restart
 * interrupted; with an aborted signal, it only cleans up after that one.
 *
 * A run returns only when its processes have ended, so a setup that is reported as failed never continues in the space.
 */
export class SetupRun {
  readonly #deps: SetupRunDeps;
  /** The space before this run. */
  readonly #space: Space;
  readonly #inputs: PlanInputs["inputs"];
  /** The tokens of the steps that this run has completed. */
  readonly #succeeded: Record<string, string> = {};
  #state: SetupState;

  constructor(space: Space, deps: SetupRunDeps) {
    const { setup } = space, start = startId(space)!;
    this.#deps = deps;
    this.#space = space;
    this.#inputs = setupInputs(deps.node, space);
    this.#state = !isSetupDue(space) ? setup : {
      ...setup,
      start,
      request: space.setup_request,
      status: "running",
      step: "",
      error: "",
      cancelled: false,
      rebuild: this.#inputs.rebuild === "" ? "" : "building",
      was_ready: setup.start === start && isSetUp(setup),
      // A rebuild starts afresh from an edited configuration, so an earlier failure cannot be the cause of its own.
      first_failure: this.#inputs.rebuild === "" ? setup.first_failure : null,
    };
  }

  /** Runs the due steps and returns the final state. */
  async run(): Promise<SetupState> {
    const { node, signal } = this.#deps;
    if (setupOf(node, this.#space).status === "none") {
      if (awaitsHandover(this.#space)) await this.#removeFormerOwners();
      const { completed } = planSetup(this.#space, { inputs: this.#inputs, isCloneMissing: false });
      return { ...this.#state, status: "none", completed, first_failure: null };
    }
    try {
      await this.#runAll();
    } catch (error) {
      const isInterruption = error === signal.reason || (error instanceof NoAnswerError && signal.aborted);
      this.#addError(isInterruption ? `Setup ${signal.reason}` : `Cannot run the setup: ${messageOf(error)}`);
    }
    const { step, error, first_failure } = this.#state;
    if (error === "") return { ...this.#state, status: "succeeded", step: "", first_failure: null };
    return {
      ...this.#state,
      status: "failed",
      cancelled: signal.reason === INTERRUPTIONS.cancelled || signal.reason === INTERRUPTIONS.superseded,
      first_failure: first_failure ?? (signal.aborted ? null : { step, error }),
    };
  }

  /** Does now what the first command would do, because snapshots run none. A failure leaves it to that command. */
  async #removeFormerOwners(): Promise<void> {
    const { localSpaces, environments, signal } = this.#deps;
    await localSpaces.whenRunning(this.#space.space_id, signal).then((local) => environments.of(local)).catch(() => {});
  }

  async #runAll(): Promise<void> {
    const { localSpaces, environments, secrets, signal, halt } = this.#deps, inputs = this.#inputs;
    const { space_id, setup: previous } = this.#space;
    if (previous.start === this.#state.start && previous.step !== "") await this.#cleanUp(previous.step);
    const local = await localSpaces.whenRunning(space_id, halt), isNested = isDevContainerSpace(this.#space);
    if (signal.aborted && isNested) await this.#publishDevContainer(local);
    signal.throwIfAborted();
    const [environment, delivered] = await Promise.all([environments.of(local), secrets.of(local)]);
    const { directory = "", error = delivered.error } = environment;
    if (error !== undefined) return this.#addError(error);
    if (inputs.clone !== "" && directory === "") {
      throw new Error(
        "the space has no writable volume for the repository. Update the space, or add a volume to its template",
      );
    }
    this.#state = { ...this.#state, directory: directory || previous.directory };
    const isCloneMissing = directory !== "" && !await hasClone(outerShell(local), directory, { signal });
    const observed = { inputs, isCloneMissing };
    const containerId = isNested ? await this.#startDevContainer(local, observed) : local.instance.id;
    if (containerId === undefined) return;
    const installsGit = inputs.git !== "" && await shouldInstallGit(local.exec, { signal });
    await this.#runSteps({ ...observed, containerId, installsGit }, (step) => !isNested || !BUILD_STEPS.includes(step));
  }

  /** Runs the build steps and publishes the dev container. Returns its ID if they succeeded. */
  async #startDevContainer(local: LocalSpace, observed: PlanInputs): Promise<string | undefined> {
    const containerId = this.#space.devcontainer?.container_id;
    await this.#runSteps({ ...observed, containerId }, (step) => BUILD_STEPS.includes(step));
    if (this.#deps.halt.aborted && this.#state.error !== "") return undefined;
    const devcontainer = await this.#publishDevContainer(local);
    if (this.#state.error !== "") return undefined;
    if (devcontainer === null) throw new Error("the dev container exited. Check that its command keeps running");
    await removeFormerOwners(local.exec, this.#space); // Its home directory may be a volume.
    return devcontainer.container_id;
  }

  async #publishDevContainer(local: LocalSpace): Promise<DevContainer | null> {
    const { node, store } = this.#deps, devcontainer = await inspectDevContainer(outerShell(local));
    if (!isDeepStrictEqual(devcontainer, findSpace(node, local.space.space_id)?.devcontainer)) {
      await store({ devcontainer });
    }
    return devcontainer;
  }

  /** Runs those of the due steps that `isSelected` accepts. */
  async #runSteps(observed: PlanInputs, isSelected: (step: SetupStep) => boolean): Promise<void> {
    const { environments, signal } = this.#deps;
    const plan = planSetup(this.#space, observed), steps = plan.steps.filter(({ step }) => isSelected(step));
    this.#state = { ...this.#state, completed: { ...plan.completed, ...this.#succeeded } };
    for (const { step, token } of steps) {
      signal.throwIfAborted();
      await this.#storeProgress(step);
      const error = await this.#runStep(step), { completed, first_failure: first } = this.#state;
      if (step === "git") environments.forget(this.#space.space_id); // The configuration depends on Git's version.
      if (error === undefined) {
        const isPastFirst = first !== null &&
          SETUP_STEPS.indexOf(step) >= SETUP_STEPS.findIndex((s) => s === first.step);
        this.#succeeded[step] = token;
        this.#state = {
          ...this.#state,
          completed: { ...completed, [step]: token },
          first_failure: isPastFirst ? null : first,
        };
        continue;
      }
      this.#addError(error, step);
      if (!OPTIONAL_STEPS.includes(step) || signal.aborted) return;
    }
  }

  /** Runs and records one step. Returns its error message if it failed. */
  async #runStep(step: SetupStep): Promise<string | undefined> {
    const { logs, log, signal } = this.#deps, title = SETUP_STEP_TITLES[step];
    return await logs.record(this.#space, step, async (output) => {
      const { prebuild_notice, setup } = this.#space;
      const isFirstStep = !setup.completed.clone && Object.keys(this.#succeeded).length === 0;
      if (isFirstStep && prebuild_notice) output.add(prebuild_notice);
      output.add(`==> ${title}`);
      if (step === "create" || step === "start") {
        await awaitServices(this.#deps, this.#space, (line) => output.add(line));
      }
      const running = step === "rebuild" ? this.#rebuild(output) : this.#execute(step, this.#inputs[step], output);
      const failure = await running.then(
        (exitCode) => exitCode === 0 ? undefined : describeFailure(step, exitCode, output),
        (error) => this.#endStep(step, error),
      );
      output.outcome = failure === undefined ? "succeeded" : signal.aborted ? undefined : "failed";
      if (failure === undefined) return undefined;
      log.info("Space setup step failed", { spaceId: this.#space.space_id, step, failure });
      await this.#explainAuthentication(output);
      output.add(`==> ${title} ${failure}`);
      return `${title} ${failure}`;
    });
  }

  async #execute(step: SetupStep, input: string, output: StepOutput): Promise<number> {
    const { node, localSpaces, secrets, clock, signal } = this.#deps, { space_id, template_id } = this.#space;
    const timeoutMs = 1_000 *
      (Number(node.get("template", template_id)?.fields.setup_timeout_seconds) || DEFAULT_TIMEOUT_S);
    const local = localSpaces.get(space_id), shell = await this.#shellFor(local, step);
    return await runStep(local, {
      step,
      input,
      shell,
      output,
      mask: secrets.maskOf(space_id),
      clock,
      timeoutMs,
      signal,
    });
  }

  /**
   * Builds a new dev container, and then replaces the existing one. The write between the two is the commit point: the
   * provisioner does not interrupt the replacement, and resumes it after a server restart.
   */
  async #rebuild(output: StepOutput): Promise<number> {
    const { localSpaces, signal } = this.#deps, flags = this.#space.rebuild?.no_cache ? "--no-cache" : "";
    let command = "replace";
    if (this.#state.rebuild === "building") {
      const runner = outerShell(localSpaces.get(this.#space.space_id));
      if (await manageDevContainer(runner, "exists") === "no") command = `rebuild ${flags}`; // There is nothing to lose.
      else {
        const exitCode = await this.#execute("rebuild", `build ${flags}`, output);
        if (exitCode !== 0) return exitCode;
        await this.#storeProgress("rebuild", { ...this.#state, rebuild: "replacing" });
        signal.throwIfAborted();
        this.#state = { ...this.#state, rebuild: "replacing" };
      }
    }
    const exitCode = await this.#execute("rebuild", command, output);
    if (exitCode !== 0) return exitCode;
    // A cancellation that raced with the commit point must not skip the new container's lifecycle commands.
    const tooLate = this.#state.rebuild === "replacing" ? { setup_cancelled: "" } : undefined;
    this.#state = { ...this.#state, rebuild: "replaced" };
    await this.#deps.store({ setup: encodeSetup({ ...this.#state, step: "rebuild" }), ...tooLate });
    return 0;
  }

  /** Cleans up after a step that did not exit, and returns a phrase that completes its title. */
  async #endStep(step: SetupStep, error: unknown): Promise<string> {
    const { signal, halt } = this.#deps;
    const phrase = signal.reason ?? (error instanceof NoAnswerError ? error.phrase : `failed: ${messageOf(error)}`);
    return await this.#cleanUp(step).then(
      () => phrase,
      (failure) => halt.aborted ? phrase : `${phrase}. ${messageOf(failure)}. Restart the space to end its processes`,
    );
  }

  /** Waits for an unreachable runtime, because the step may be running there. */
  async #cleanUp(step: SetupStep): Promise<void> {
    const { localSpaces, clock, halt } = this.#deps;
    for (let attempts = 0;; await pause(clock, CLEANUP_RETRY_MS, halt)) {
      try {
        const local = await localSpaces.whenRunning(this.#space.space_id, halt);
        return await cleanUpStep(local, step, await this.#shellFor(local, step));
      } catch (error) {
        halt.throwIfAborted();
        const isOutage = error instanceof DriverError && error.kind === "unavailable";
        if (!isOutage && ++attempts === CLEANUP_ATTEMPTS) throw error;
      }
    }
  }

  #storeProgress(step: SetupStep, state: SetupState = this.#state): Promise<void> {
    return this.#deps.store({ setup: encodeSetup({ ...state, step }) });
  }

  #addError(message: string, step: SetupState["step"] = this.#state.step): void {
    this.#state = { ...this.#state, step, error: [this.#state.error, message].filter(Boolean).join(". ") };
  }

  async #shellFor(local: LocalSpace, step: SetupStep): Promise<Shell> {
    if (!isDevContainerSpace(local.space) || !RUNNER_STEPS.includes(step)) return local.exec;
    // The runner's steps do not load the secrets, which "localEnv" in a configuration could copy into an image.
    const { variables } = await this.#deps.environments.of(local);
    const { script = "", names } = await this.#deps.secrets.of(local);
    return outerShell(local, [
      ...variables,
      `KNOT_LIFECYCLE_SECRETS=${script}`,
      `KNOT_SECRET_NAMES=${names.join(" ")}`,
    ]);
  }

  async #explainAuthentication(output: StepOutput): Promise<void> {
    const mentions = (pattern: RegExp) => output.lines.some(({ text }) => pattern.test(text));
    if (mentions(/could not read (Username|Password)|Authentication failed for/)) {
      output.add('For a private repository, store a valid access token under "Git credentials" in My account, or run:');
      output.add("knot spaces git-credentials set HOST (with --all-spaces for a submodule on another host)");
    }
    if (mentions(/Permission denied \(.*publickey/)) {
      const key = await this.#deps.gitKeys.publicKey(this.#space.user_id);
      output.add("For a private repository, add this key to your account on the Git server:");
      output.add(key.kind === "key" ? key.publicKey : 'See "Git key" under My account.');
    }
  }
}

/** Completes a step's title. Git and `devcontainer.sh` mark the line that names the cause; users' scripts do not. */
function describeFailure(step: SetupStep, exitCode: number, { lines }: StepOutput): string {
  const prefix = step === "clone" ? "fatal: " : "Error: ";
  const line = RUNNER_STEPS.includes(step) ? lines.findLast(({ text }) => text.startsWith(prefix)) : undefined;
  if (line === undefined) return describeExit(exitCode);
  const cause = maskRepositoryUrl(stripVTControlCharacters(line.text.slice(prefix.length))).replace(/\p{C}|\.$/gu, "");
  return `failed: ${cause.length > CAUSE_LENGTH_MAX ? `${cause.slice(0, CAUSE_LENGTH_MAX).toWellFormed()}…` : cause}`;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
