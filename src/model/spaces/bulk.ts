/** Stops or updates many spaces, each with the checks and the audit entry of a single request. */
import { z } from "zod";
import { errorCodeOf, OPERATOR, type Principal, type Rejection, type UpdateOutcome } from "../accounts/mod.ts";
import { check, forEachYielding } from "../../base/mod.ts";
import type { WriteOptions } from "../../cluster/node/mod.ts";
import { checkAction, invalid } from "./admission.ts";
import { authorize, canManageFor } from "./authorize.ts";
import { filterSpaces, shownStatusOf, SPACE_STATUSES, SpaceFilter } from "./filter.ts";
import { hostStateOf } from "./host_state.ts";
import { findUser } from "./lookup.ts";
import type { ChangeDeps } from "./change.ts";
import { findSpace, type Space, statusOf } from "./space.ts";
import { isComparisonPending } from "./spec_hash.ts";
import { checkStoppedUpdate, isOutdated, isUpdating } from "./updates.ts";
import { waitUntil } from "./wait.ts";

/** This many IDs fit into a request body. A filter has no limit. */
export const BULK_IDS_MAX = 1_000;
/** Concurrent requests, whose writes share commits. */
const BATCH_SIZE = 16;
/** Hosts compare their containers with a changed template within about a second. */
const COMPARISON_TIMEOUT_MS = 10_000;

/** An action and the spaces that it applies to. Unknown keys are errors, because they would widen the selection. */
export const BulkRequest = z.strictObject({
  action: z.enum(["stop", "update"]).describe("An update keeps run states, and discards files outside volumes"),
  space_ids: z.array(z.string().max(256)).max(BULK_IDS_MAX).optional().describe("IDs or names; replaces filter"),
  filter: z.strictObject({
    ...SpaceFilter.shape,
    user: z.string().min(1).max(256).optional().describe("Username, email or ID of the owner"),
    all_users: z.literal(true).optional().describe("Confirms a filter without any other condition"),
  }).optional().describe("Selects among the spaces that the caller manages, in all zones"),
  dry_run: z.boolean().default(false).describe("Report the results without changing anything"),
  force: z.boolean().default(false).describe("Also update spaces that are not outdated, to pull a tag again"),
});

/** The result of a bulk action for one space, in the names of the REST API. */
export const BulkResult = z.object({
  space_id: z.string(),
  name: z.string(),
  username: z.string(),
  state: z.enum([...SPACE_STATUSES, ""]).describe("The state before the action"),
  result: z.enum(["planned", "requested", "skipped", "failed"]),
  reason: z.string().describe("Why the space was skipped or the request failed"),
  code: z.string().optional().describe("The error code, if the request failed"),
});

/** The result of a bulk action for one space. */
export type BulkResult = z.output<typeof BulkResult>;

/** The results of a {@link BulkRequest}, or why all of it was rejected. */
export type BulkOutcome = { readonly kind: "done"; readonly results: BulkResult[] } | Rejection;

type Request = z.output<typeof BulkRequest>;
type Verdict = Pick<BulkResult, "result" | "reason" | "code">;

/** The methods of `SpaceService` that a bulk action is made of. */
interface SingleActions {
  list(principal: Principal, userId?: string): Space[];
  get(principal: Principal, idOrName: string): Space | undefined;
  act(principal: Principal, id: string, action: "stop", write?: WriteOptions): Promise<UpdateOutcome>;
  updateInPlace(principal: Principal, id: string, write?: WriteOptions): Promise<UpdateOutcome>;
}

const NOT_FOUND = "No space found with this ID or name";

/** One bulk request of one caller. */
export class BulkAction {
  readonly #deps: ChangeDeps;
  readonly #service: SingleActions;
  readonly #principal: Principal;

  constructor(deps: ChangeDeps, service: SingleActions, principal: Principal) {
    this.#deps = deps;
    this.#service = service;
    this.#principal = principal;
  }

  /** Writes the desired states of a {@link BulkRequest}. A rejected space does not affect the others. */
  async run(input: unknown, write?: WriteOptions): Promise<BulkOutcome> {
    const checked = check(BulkRequest, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const request = checked.value, candidates = this.#select(request);
    if (!Array.isArray(candidates)) return candidates;
    if (request.action === "update") await this.#awaitComparisons(candidates);
    const ids = request.action === "update" ? this.#select(request) : candidates; // `outdated` may match fewer now.
    if (!Array.isArray(ids)) return ids;
    const results: BulkResult[] = [];
    if (request.dry_run) await forEachYielding(ids, (id) => results.push(this.#plan(id, request)));
    for (let start = 0; !request.dry_run && start < ids.length; start += BATCH_SIZE) {
      results.push(
        ...await Promise.all(ids.slice(start, start + BATCH_SIZE).map((id) => this.#apply(id, request, write))),
      );
    }
    return { kind: "done", results };
  }

  /** Returns IDs, and any given name that matches no space. */
  #select({ space_ids, filter }: Request): string[] | Rejection {
    const principal = this.#principal, service = this.#service;
    if (space_ids !== undefined) {
      if (filter !== undefined) return invalid("filter", "cannot be combined with space_ids");
      return [...new Set(space_ids.map((name) => service.get(principal, name)?.space_id ?? name))];
    }
    if (!Object.values(filter ?? {}).some((value) => value !== undefined)) {
      return invalid("filter", "needs a condition or all_users, unless space_ids names the spaces");
    }
    const { user } = filter!, owner = user === undefined ? undefined : findUser(this.#deps.node, user);
    if (user !== undefined && (owner === undefined || !canManageFor(principal, owner.id))) {
      return invalid("user", `"${user}" is not a user whose spaces you manage`);
    }
    const managed = service.list(principal, owner?.id)
      .filter(({ user_id }) => owner === undefined ? canManageFor(principal, user_id) : user_id === owner.id);
    const matching = filterSpaces(this.#deps, principal, managed, filter);
    return Array.isArray(matching) ? matching.map(({ space_id }) => space_id) : matching;
  }

  /** Right after an edit of a template, only the hosts can tell whether it changed any job. */
  async #awaitComparisons(ids: readonly string[]): Promise<void> {
    const { node, clock } = this.#deps;
    const isAwaited = (id: string) => {
      const space = findSpace(node, id);
      return space !== undefined && this.#isUncompared(space) && !isUpdating(space) &&
        hostStateOf(node, space) === "reachable";
    };
    await waitUntil(node, ids, () => !ids.some(isAwaited), { clock, timeoutMs: COMPARISON_TIMEOUT_MS });
  }

  #isUncompared(space: Space): boolean {
    return isComparisonPending(space, this.#deps.resources.templates.get(OPERATOR, space.template_id));
  }

  #plan(id: string, request: Request): BulkResult {
    const { node, resources } = this.#deps, space = this.#service.get(this.#principal, id);
    if (space === undefined) {
      return { space_id: id, name: id, username: "", state: "", ...failed({ kind: "not_found" }) };
    }
    return {
      space_id: space.space_id,
      name: space.name,
      username: resources.users.nameOf(space.user_id) ?? "",
      state: shownStatusOf(node, space),
      ...this.#evaluate(space, request),
    };
  }

  #evaluate(space: Space, { action, force }: Request): Verdict {
    const deps = this.#deps, status = statusOf(space);
    const access = authorize(deps.node, this.#principal, space, action === "stop" ? "operate" : "manage");
    if (access.kind !== "allowed") return failed(access);
    const planned = { result: "planned", reason: "" } as const;
    const skipped = (reason: string) => ({ result: "skipped", reason }) as const;
    if (action === "stop") return ["stopped", "stopping"].includes(status) ? skipped(`Already ${status}`) : planned;
    if (isUpdating(space)) return skipped("Already being updated");
    if (force ? !space.state?.container_id : !isOutdated(deps, space)) return skipped("Up to date");
    if (!force && this.#isUncompared(space)) {
      const reason = "The space's server has not compared it with the changed template yet. Try again later";
      return failed({ kind: "unavailable", reason });
    }
    const isActive = status === "running" || status === "starting";
    const rejection = isActive ? checkAction(deps, space, "update") : checkStoppedUpdate(deps, space);
    return rejection === undefined ? planned : failed(rejection);
  }

  async #apply(id: string, request: Request, write?: WriteOptions): Promise<BulkResult> {
    const plan = this.#plan(id, request);
    if (plan.result !== "planned") return plan;
    const outcome: UpdateOutcome = request.action === "stop"
      ? await this.#service.act(this.#principal, id, "stop", write)
      : await this.#service.updateInPlace(this.#principal, id, write);
    return { ...plan, ...outcome.kind === "updated" ? { result: "requested" } : failed(outcome) };
  }
}

function failed(rejection: Rejection): Verdict {
  const fallback = rejection.kind === "not_found" ? NOT_FOUND : "The request was not saved. Try again";
  return {
    result: "failed",
    code: errorCodeOf(rejection),
    reason: "reason" in rejection ? rejection.reason : fallback,
  };
}
