import { type Accounts, auditEventOf, type Principal, updated, type UpdateOutcome } from "../accounts/mod.ts";
import type { Node } from "../../cluster/node/mod.ts";
import { readFields } from "../../cluster/records/mod.ts";
import { authorize } from "./authorize.ts";
import type { SetupStep, SetupSummary } from "./setup_state.ts";
import { isDevContainerSpace, type Space, statusOf } from "./space.ts";
import { RebuildRequest } from "./devcontainer.ts";
import { receivesTemplateValues } from "./template_access.ts";
import { check } from "../../base/mod.ts";

/** Identifies the current start of a space's container. Undefined unless the container is running. */
export function startId({ state }: Pick<Space, "state">): string | undefined {
  return state?.phase === "running" ? `${state.container_id}@${state.since_ms}` : undefined;
}

/** Returns the repository, script or runner command of each step; "" for the steps that do not apply. */
export function setupInputs(node: Pick<Node, "get">, space: Space): Readonly<Record<SetupStep, string>> {
  const absent = { fields: {} };
  const scripts = receivesTemplateValues(node, space) ? node.get("template", space.template_id) : undefined;
  const template = readFields(scripts ?? absent, {
    on_create_script: "",
    on_start_script: "",
  });
  const { dotfiles_repo } = readFields(node.get("user", space.user_id) ?? absent, { dotfiles_repo: "" });
  const isNested = isDevContainerSpace(space), { rebuild, setup, setup_request } = space;
  const rebuilds = isNested && rebuild?.request === setup_request && setup.request !== setup_request;
  return {
    git: isNested ? dotfiles_repo : space.repo || dotfiles_repo, // A runner clones with its own Git.
    clone: space.clone_url,
    devcontainer: isNested && !rebuilds ? "start" : "",
    rebuild: !rebuilds ? "" : rebuild.no_cache ? "rebuild --no-cache" : "rebuild",
    lifecycle: isNested ? "lifecycle" : "",
    dotfiles: dotfiles_repo,
    create: template.on_create_script.trim(),
    start: template.on_start_script.trim(),
  };
}

/** Checks whether a running space has a start or a retry request that setup has not handled. */
export function isSetupDue(space: Space): boolean {
  const start = startId(space);
  return start !== undefined && (space.setup.start !== start || space.setup.request !== space.setup_request);
}

/** Summarizes the setup of a space, on any server. */
export function setupOf(node: Pick<Node, "get">, space: Space): SetupSummary {
  const { status, step, error, directory, start } = space.setup;
  const isDue = start === "" || isSetupDue(space);
  if (!isDue) return { status, step, error, directory };
  const hasSteps = Object.values(setupInputs(node, space)).some((input) => input !== "");
  return { status: hasSteps ? "pending" : "none", step: "", error: "", directory };
}

interface SetupRequestDeps {
  readonly node: Node;
  readonly accounts: Pick<Accounts, "audit">;
}

/** Requests that the host of a running space rerun its setup. It never repeats a rebuild, which discards files. */
export function retrySetup(deps: SetupRequestDeps, principal: Principal, space: Space): Promise<UpdateOutcome> {
  return requestSetup(deps, principal, space, null);
}

/** Requests that the host of a running space rebuild its dev container, given a {@link RebuildRequest}. */
export async function rebuildDevContainer(
  deps: SetupRequestDeps,
  principal: Principal,
  space: Space,
  input: unknown,
): Promise<UpdateOutcome> {
  const checked = check(RebuildRequest, input);
  return checked.ok
    ? await requestSetup(deps, principal, space, checked.value)
    : { kind: "invalid", fields: checked.fields };
}

async function requestSetup(
  { node, accounts }: SetupRequestDeps,
  principal: Principal,
  space: Space,
  rebuild: { readonly no_cache: boolean } | null,
): Promise<UpdateOutcome> {
  // Like an update, a rebuild discards files.
  const authorization = authorize(node, principal, space, rebuild ? "manage" : "operate");
  if (authorization.kind !== "allowed") return authorization;
  const { space_id: id, name } = space;
  if (statusOf(space) !== "running") {
    const remedy = rebuild ? "Start it first" : "Starting it also retries its setup";
    return { kind: "wrong_state", reason: `Space "${name}" is not running. ${remedy}` };
  }
  if (rebuild && !isDevContainerSpace(space)) {
    return {
      kind: "wrong_state",
      reason: `Space "${name}" has no dev container. To recreate its container, update the space`,
    };
  }
  if (["pending", "running"].includes(setupOf(node, space).status)) {
    return { kind: "wrong_state", reason: `The setup of space "${name}" is still running` };
  }
  const request = crypto.randomUUID();
  const fields = { setup_request: request, ...rebuild && { rebuild: { ...rebuild, request } } };
  const outcome = updated(await node.write([{ op: "update", kind: "space", id, fields }]));
  if (outcome.kind === "updated") {
    accounts.audit.record(
      auditEventOf(principal, {
        event: rebuild ? "Space Rebuild" : "Space Setup",
        details: `${rebuild ? "Requested a rebuild" : "Retried the setup"} of space ${name}`,
        properties: { id },
      }),
    );
  }
  return outcome;
}
