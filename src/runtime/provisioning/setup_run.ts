import { isDeepStrictEqual } from "node:util";
import type { Clock, Logger } from "../../base/mod.ts";
import type { Node, Value } from "../../cluster/node/mod.ts";
import type { GitKeys } from "../../model/resources/mod.ts";
import {
  awaitsHandover,
  encodeSetup,
  isDevContainerSpace,
  SETUP_STEP_TITLES,
  setupInputs,
  setupOf,
  type SetupState,
  type SetupStep,
  type Space,
  startId,
} from "../../model/spaces/mod.ts";
import type { LocalSpace, LocalSpaces } from "../connect/mod.ts";
import type { Environments } from "./environments.ts";
import { type PlanInputs, planSetup } from "./plan.ts";
import { killStep, runStep } from "./run_step.ts";
import type { SetupLogs, StepOutput } from "./setup_logs.ts";
import {
  hasClone,
  inspectDevContainer,
  outerShell,
  removeFormerOwners,
  type Shell,
  shouldInstallGit,
} from "./shell.ts";
import { awaitServices } from "./await_services.ts";

/** The scripts depend on the clone and on each other, but can run after these steps have failed. */
const OPTIONAL_STEPS: readonly SetupStep[] = ["git", "dotfiles"];
/** In a dev container space, these steps produce the container that the others need. */
const BUILD_STEPS: readonly SetupStep[] = ["clone", "devcontainer", "rebuild"];
const RUNNER_STEPS: readonly SetupStep[] = [...BUILD_STEPS, "lifecycle"];
const DEFAULT_TIMEOUT_S = 30 * 60;

/** Dependencies of {@link SetupRun}. */
export interface SetupRunDeps {
  readonly node: Node;
  readonly localSpaces: LocalSpaces;
  readonly environments: Environments;
  readonly gitKeys: GitKeys;
  readonly clock: Clock;
  readonly log: Logger;
  readonly logs: SetupLogs;
  /** Writes registers of the space. */
  readonly store: (fields: Record<string, Value>) => Promise<void>;
  readonly signal: AbortSignal;
}

/** One run of a space's setup, after a start or a request. */
export class SetupRun {
  readonly #deps: SetupRunDeps;
  /** The space before this run. */
  readonly #space: Space;
  readonly #inputs: PlanInputs["inputs"];
  /** The tokens of the steps that this run has completed. */
  readonly #succeeded: Record<string, string> = {};
  #state: SetupState;

  constructor(space: Space, deps: SetupRunDeps) {
    this.#deps = deps;
    this.#space = space;
    this.#inputs = setupInputs(deps.node, space);
    this.#state = {
      ...space.setup,
      start: startId(space)!,
      request: space.setup_request,
      status: "running",
      step: "",
      error: "",
    };
  }

  /** Runs the due steps and returns the final state. */
  async run(): Promise<SetupState> {
    if (setupOf(this.#deps.node, this.#space).status === "none") {
      if (awaitsHandover(this.#space)) await this.#removeFormerOwners();
      const { completed } = planSetup(this.#space, { inputs: this.#inputs, isCloneMissing: false });
      return { ...this.#state, status: "none", completed };
    }
    try {
      await this.#runAll();
      return { ...this.#state, status: this.#state.error === "" ? "succeeded" : "failed" };
    } catch (error) {
      return {
        ...this.#state,
        status: "failed",
        error: `Cannot run the setup: ${error instanceof Error ? error.message : error}`,
      };
    }
  }

  /** Does now what the first command would do, because snapshots run none. A failure leaves it to that command. */
  async #removeFormerOwners(): Promise<void> {
    const { localSpaces, environments, signal } = this.#deps;
    await localSpaces.whenRunning(this.#space.space_id, signal).then((local) => environments.of(local)).catch(() => {});
  }

  async #runAll(): Promise<void> {
    const { localSpaces, environments, signal } = this.#deps, inputs = this.#inputs;
    const { space_id, setup: previous } = this.#space;
    const local = await localSpaces.whenRunning(space_id, signal);
    const { directory = "" } = await environments.of(local);
    if (inputs.clone !== "" && directory === "") {
      throw new Error(
        "the space has no writable volume for the repository. Update the space, or add a volume to its template",
      );
    }
    this.#state = { ...this.#state, directory: directory || previous.directory };
    if (previous.start === this.#state.start && previous.step !== "") await killStep(local, previous.step);
    const observed = {
      inputs,
      isCloneMissing: directory !== "" && !await hasClone(outerShell(local), directory, { signal }),
    };
    const isNested = isDevContainerSpace(this.#space);
    const containerId = isNested ? await this.#startDevContainer(local, observed) : local.instance.id;
    if (containerId === undefined) return;
    const installsGit = inputs.git !== "" && await shouldInstallGit(local.exec, { signal });
    await this.#runSteps({ ...observed, containerId, installsGit }, (step) => !isNested || !BUILD_STEPS.includes(step));
  }

  /** Runs the build steps and publishes the dev container. Returns its ID if they succeeded. */
  async #startDevContainer(local: LocalSpace, observed: PlanInputs): Promise<string | undefined> {
    const previous = this.#space.devcontainer;
    await this.#runSteps({ ...observed, containerId: previous?.container_id }, (step) => BUILD_STEPS.includes(step));
    if (this.#deps.signal.aborted && this.#state.error !== "") return undefined;
    const devcontainer = await inspectDevContainer(outerShell(local));
    if (!isDeepStrictEqual(devcontainer, previous)) await this.#deps.store({ devcontainer });
    if (this.#state.error !== "") return undefined;
    if (devcontainer === null) throw new Error("the dev container exited. Check that its command keeps running");
    await removeFormerOwners(local.exec, this.#space); // Its home directory may be a volume.
    return devcontainer.container_id;
  }

  /** Runs those of the due steps that `isSelected` accepts. */
  async #runSteps(observed: PlanInputs, isSelected: (step: SetupStep) => boolean): Promise<void> {
    const { environments, store, signal } = this.#deps;
    const plan = planSetup(this.#space, observed), steps = plan.steps.filter(({ step }) => isSelected(step));
    this.#state = { ...this.#state, completed: { ...plan.completed, ...this.#succeeded } };
    for (const { step, token } of steps) {
      await store({ setup: encodeSetup({ ...this.#state, step }) });
      const error = await this.#runStep(step), state = this.#state;
      if (step === "git") environments.forget(this.#space.space_id); // The configuration depends on Git's version.
      if (error === undefined) {
        this.#succeeded[step] = token;
        this.#state = { ...state, completed: { ...state.completed, [step]: token } };
        continue;
      }
      this.#state = { ...state, step, error: [state.error, error].filter(Boolean).join(". ") };
      if (!OPTIONAL_STEPS.includes(step) || signal.aborted) return;
    }
  }

  /** Runs and records one step. Returns its error message if it failed. */
  async #runStep(step: SetupStep): Promise<string | undefined> {
    const { node, localSpaces, logs, clock, log, signal } = this.#deps,
      { space_id: spaceId, template_id } = this.#space;
    const timeoutMs = 1_000 *
      (Number(node.get("template", template_id)?.fields.setup_timeout_seconds) || DEFAULT_TIMEOUT_S);
    const title = SETUP_STEP_TITLES[step], local = localSpaces.get(spaceId), shell = await this.#shellFor(local, step);
    return await logs.record(this.#space, step, async (output) => {
      output.add(`==> ${title}`);
      if (step === "create" || step === "start") {
        await awaitServices(this.#deps, this.#space, (line) => output.add(line));
      }
      const failure = await runStep(local, {
        step,
        input: this.#inputs[step],
        shell,
        output,
        clock,
        timeoutMs,
        signal,
      });
      if (failure === undefined) return undefined;
      log.info("Space setup step failed", { spaceId, step, failure });
      await this.#explainAuthentication(output);
      output.add(`==> ${title} ${failure}`);
      return `${title} ${failure}`;
    });
  }

  async #shellFor(local: LocalSpace, step: SetupStep): Promise<Shell> {
    if (!isDevContainerSpace(local.space) || !RUNNER_STEPS.includes(step)) return local.exec;
    return outerShell(local, (await this.#deps.environments.of(local)).variables);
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
