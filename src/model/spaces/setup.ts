import type { Node } from "../../cluster/node/mod.ts";
import { readFields } from "../../cluster/records/mod.ts";
import type { SetupState, SetupStep, SetupSummary } from "./setup_state.ts";
import { isDevContainerSpace, type Space } from "./space.ts";
import { receivesTemplateValues } from "./template_access.ts";

/** Identifies the current start of a space's container. Undefined unless the container is running. */
export function startId({ state }: Pick<Space, "state">): string | undefined {
  return state?.phase === "running" ? `${state.container_id}@${state.since_ms}` : undefined;
}

/**
 * Returns the repository, script or runner command of each step; "" for the steps that do not apply. A prebuild skips
 * the steps that are personal or start programs. In a dev container it also skips the creation script, which follows
 * `postCreateCommand`.
 */
export function setupInputs(node: Pick<Node, "get">, space: Space): Readonly<Record<SetupStep, string>> {
  const absent = { fields: {} };
  const scripts = receivesTemplateValues(node, space) ? node.get("template", space.template_id) : undefined;
  const template = readFields(scripts ?? absent, {
    on_create_script: "",
    on_start_script: "",
  });
  const { dotfiles_repo } = readFields(node.get("user", space.user_id) ?? absent, { dotfiles_repo: "" });
  const isNested = isDevContainerSpace(space);
  const rebuilds = isSetupDue(space) ? isRebuildDue(space) : isNested && space.setup.rebuild === "replacing";
  return {
    git: isNested ? dotfiles_repo : space.repo || dotfiles_repo, // A runner clones with its own Git.
    clone: space.clone_url,
    devcontainer: isNested && !rebuilds ? "start" : "",
    rebuild: rebuilds ? "rebuild" : "",
    lifecycle: isNested ? "lifecycle" : "",
    dotfiles: dotfiles_repo,
    create: template.on_create_script.trim(),
    start: template.on_start_script.trim(),
    ...space.prebuild && { dotfiles: "", start: "", ...isNested && { create: "" } },
  };
}

/** Checks whether a running space has a start or a retry request that setup has not handled. */
export function isSetupDue(space: Space): boolean {
  const start = startId(space);
  return start !== undefined && (space.setup.start !== start || space.setup.request !== space.setup_request);
}

/** Checks whether the host has yet to begin a requested rebuild. */
export function isRebuildDue(space: Space): boolean {
  const { rebuild, setup, setup_request } = space;
  return isDevContainerSpace(space) && rebuild?.request === setup_request && setup.request !== setup_request;
}

/** Summarizes the setup of a space, on any server. */
export function setupOf(node: Pick<Node, "get">, space: Space): SetupSummary {
  const { status, step, error, directory, start, first_failure } = space.setup;
  const isDue = start === "" || isSetupDue(space);
  const first_error = status === "failed" && first_failure?.error;
  if (!isDue) return { status, step, error, directory, ...first_error && first_error !== error && { first_error } };
  const hasSteps = Object.values(setupInputs(node, space)).some((input) => input !== "");
  return { status: hasSteps ? "pending" : "none", step: "", error: "", directory };
}

/**
 * Checks whether the latest run left a space completely set up. A rebuild that was cancelled before its commit point
 * changes nothing, so the run before it counts.
 */
export function isSetUp({ status, cancelled, rebuild, was_ready }: SetupState): boolean {
  return status === "succeeded" || status === "none" || (cancelled && rebuild === "building" && was_ready);
}

/** Formats why a setup failed, together with the failure that preceded its retries. */
export function describeSetupFailure({ error, first_error }: SetupSummary): string {
  return first_error === undefined ? error : `${error}. The first attempt: ${first_error}`;
}
