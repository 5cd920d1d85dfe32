import {
  AttemptLimiter,
  type CreateOutcome,
  deleted,
  type DeleteOutcome,
  OPERATOR,
  Permission,
  type Principal,
  type Rejection,
  updated,
  type UpdateOutcome,
} from "../accounts/mod.ts";
import type { WriteOptions } from "../../cluster/node/mod.ts";
import type { CreateOptions } from "../resources/mod.ts";
import { checkAction } from "./admission.ts";
import { authorize, canManageFor, type SpaceAction } from "./authorize.ts";
import { type CreateDeps, createSpace } from "./create.ts";
import type { DeletedSpace } from "./deleted_spaces.ts";
import { editSpace } from "./edit.ts";
import { lastUseOf } from "./last_use.ts";
import { findVisible, listVisible } from "./lookup.ts";
import { auditSpace, type ChangeDeps, newRequestId } from "./change.ts";
import { type Host, hostsFor } from "./placement.ts";
import { describeExcess, limitsOf, type Quota, QuotaLocks, quotaOf, spacesOf, usedBy, usesCompute } from "./quota.ts";
import { type DesiredState, hasNewTemplate, type LifecycleAction, type Space, statusOf } from "./space.ts";
import { BulkAction, type BulkOutcome } from "./bulk.ts";
import { filterSpaces } from "./filter.ts";
import { checkStoppedUpdate, isOutdated, isUpdateRequired } from "./updates.ts";
import { transferSpace } from "./transfer.ts";
import { undeleteSpace } from "./undelete.ts";
import { type Fork, forkSpace } from "./fork.ts";
import { PrebuildService } from "./prebuilds.ts";
import { replacementHost } from "./stranded.ts";

const AUDIT_EVENTS = { start: "Start", stop: "Stop", restart: "Restart", update: "Restart" } as const;

/** Creations per user: a burst of 500, then one every 3 minutes. Each leaves a permanent tombstone on every server. */
const CREATION_LIMITS = { burst: 500, refillMs: 180_000 };

/** Dependencies of {@link SpaceService}. */
export type SpaceServiceDeps = Omit<ChangeDeps, "locks">;

/** Creates, edits, starts, stops and deletes spaces. Works on any server, because it only writes the desired state. */
export class SpaceService {
  readonly prebuilds: PrebuildService;
  readonly #deps: CreateDeps;

  constructor(deps: SpaceServiceDeps) {
    const creationLimiter = new AttemptLimiter(CREATION_LIMITS, () => deps.clock.monotonicMs());
    this.#deps = { ...deps, creationLimiter, locks: new QuotaLocks() };
    this.prebuilds = new PrebuildService(this.#deps);
  }

  /** Lists the visible spaces by name, optionally those of one user. The caller's own list includes shared spaces. */
  list(principal: Principal, userId?: string): Space[] {
    return listVisible(this.#deps, principal, userId);
  }

  /** Keeps the spaces that match a `SpaceFilter`. */
  filter(principal: Principal, spaces: readonly Space[], input: unknown): Space[] | Rejection {
    return filterSpaces(this.#deps, principal, spaces, input);
  }

  /** Finds a visible space by ID, name or `OWNER--NAME`. The caller's own spaces take precedence. */
  get(principal: Principal, idOrName: string): Space | undefined {
    return findVisible(this.#deps, principal, idOrName);
  }

  /** Returns a user's limits and usage. */
  quotaOf(userId: string): Quota {
    return quotaOf(this.#deps, userId);
  }

  /** Describes the limits that a user exceeds; undefined if there are none. */
  quotaWarning(userId: string): string | undefined {
    const isLimited = Object.values(limitsOf(this.#deps.node, userId)).some((limit) => limit > 0);
    return isLimited ? describeExcess(this.quotaOf(userId)) : undefined;
  }

  /** Counts a user's spaces. */
  countOf(userId: string): number {
    return this.#deps.owned.countOf(userId);
  }

  /** Returns a user's usage and the number of their spaces running in this zone. */
  usageOf(userId: string): ReturnType<typeof usedBy> & { readonly runningHere: number } {
    const own = spacesOf(this.#deps, userId);
    const here = own.filter((space) => space.zone === this.#deps.zone && statusOf(space) === "running");
    return { ...usedBy(this.#deps.resources, own), runningHere: here.length };
  }

  /** Lists the servers that can run a template, best first. */
  hostsFor(principal: Principal, templateId: string): Host[] {
    const template = this.#deps.resources.templates.get(principal, templateId);
    return template === undefined ? [] : hostsFor(this.#deps.node, template);
  }

  /** Checks whether an update is available. */
  isOutdated(space: Space): boolean {
    return isOutdated(this.#deps, space);
  }

  /** Checks whether the template rejects a start until the space is updated. */
  isUpdateRequired(space: Space): boolean {
    return isUpdateRequired(this.#deps, space);
  }

  /** Creates a stopped space, at most once per idempotency key. */
  async create(
    principal: Principal,
    input: unknown,
    { key = "", isKeyStrict, write }: CreateOptions = {},
  ): Promise<CreateOutcome> {
    return await this.#deps.resources.creations.create(
      { principal, kinds: ["space"], key, input, isKeyStrict, write },
      { create: (id) => createSpace(this.#deps, principal, { input, id, write }) },
    );
  }

  /** Creates a stopped space that gets the files of another. The caller authorizes access to those. */
  fork(principal: Principal, fork: Fork): Promise<CreateOutcome> {
    return forkSpace(this.#deps, principal, fork);
  }

  /** Edits a space. Template and custom field changes take effect with the next container. */
  async update(
    principal: Principal,
    idOrName: string,
    input: unknown,
    { version, write }: { version?: string; write?: WriteOptions } = {},
  ): Promise<UpdateOutcome> {
    return await this.#withSpace(
      principal,
      idOrName,
      "manage",
      (space) => editSpace(this.#deps, principal, space, { input, version, write }),
    );
  }

  /** Writes the desired state, which the space's host then reconciles. */
  async act(
    principal: Principal,
    idOrName: string,
    action: LifecycleAction,
    write?: WriteOptions,
  ): Promise<UpdateOutcome> {
    if (action === "stop") { // Takes no quota, and the lock's holder may be waiting for an unreachable replica.
      const space = this.#authorized(principal, idOrName, "operate");
      return "kind" in space ? space : await this.#request(principal, space, action, write);
    }
    return await this.#withSpace(
      principal,
      idOrName,
      action === "update" ? "manage" : "operate",
      (space) => this.#request(principal, space, action, write),
    );
  }

  /** Updates a space and keeps its run state. A stopped space loses its container, and gets a new one when it starts. */
  updateInPlace(principal: Principal, idOrName: string, write?: WriteOptions): Promise<UpdateOutcome> {
    return this.#withSpace(principal, idOrName, "manage", async (space) => {
      if (["running", "starting"].includes(statusOf(space))) {
        return await this.#request(principal, space, "update", write);
      }
      const rejection = checkStoppedUpdate(this.#deps, space);
      if (rejection !== undefined) return rejection;
      const fields = { wanted: { run: false, request: newRequestId(this.#deps.entropy), restart: false, renew: true } };
      const outcome = updated(
        await this.#deps.node.write([{ op: "update", kind: "space", id: space.space_id, fields }], write),
      );
      if (outcome.kind === "updated") auditSpace(this.#deps, principal, "Update", space, { replacesContainer: true });
      return outcome;
    });
  }

  /** Stops or updates the spaces of a `BulkRequest`, and reports on each. */
  bulk(principal: Principal, input: unknown, write?: WriteOptions): Promise<BulkOutcome> {
    return new BulkAction(this.#deps, this, principal).run(input, write);
  }

  /** Gives a stopped space to another user; see {@link transferSpace}. */
  transfer(principal: Principal, id: string, input: unknown, write?: WriteOptions): Promise<UpdateOutcome> {
    return transferSpace(this.#deps, principal, { id, input, write });
  }

  /** Stops all of a user's spaces in this zone. `userId` is undefined for an unknown user. */
  async stopAll(
    principal: Principal,
    userId: string | undefined,
    write?: WriteOptions,
  ): Promise<Rejection | undefined> {
    if (userId !== principal.userId && !principal.can(Permission.ManageUsers)) {
      return { kind: "forbidden", reason: "Stopping another user's spaces requires the Manage Users permission" };
    }
    if (userId === undefined) return { kind: "not_found" };
    const { zone } = this.#deps;
    for (const space of spacesOf(this.#deps, userId).filter((space) => space.zone === zone)) {
      const outcome = await this.#request(principal, space, "stop", write);
      if (outcome.kind !== "updated" && outcome.kind !== "wrong_state") return outcome;
    }
  }

  /** Returns the value of each custom field that the template declares. */
  customFieldsOf({ template_id, custom_fields }: Space): Space["custom_fields"] {
    const values = new Map(custom_fields.map(({ name, value }) => [name, value]));
    const declared = this.#deps.resources.templates.get(OPERATOR, template_id)?.custom_fields ?? [];
    return declared.map(({ name }) => ({ name, value: values.get(name) ?? "" }));
  }

  async #request(
    principal: Principal,
    space: Space,
    action: LifecycleAction,
    write?: WriteOptions,
  ): Promise<UpdateOutcome> {
    const rejection = checkAction(this.#deps, space, action);
    if (rejection !== undefined) return rejection;
    const wanted: DesiredState = {
      run: action !== "stop",
      request: newRequestId(this.#deps.entropy),
      restart: action === "restart" || action === "update",
      renew: action === "update" || (action !== "stop" && hasNewTemplate(space)),
    };
    const host = replacementHost(
      this.#deps.node,
      space,
      this.#deps.resources.templates.get(OPERATOR, space.template_id),
    );
    // An update of a running space is often an admin's, so it keeps the time of the last use.
    const isUse = action !== "stop" && (action !== "update" || !usesCompute(space));
    const usedMs = isUse
      ? Math.round(this.#deps.node.agreedWallMs())
      : action === "update"
      ? lastUseOf(space)
      : undefined;
    const change = {
      op: "update",
      kind: "space",
      id: space.space_id,
      fields: {
        wanted: { ...wanted },
        ...host,
        ...usedMs !== undefined && usedMs !== space.last_used_ms && { last_used_ms: usedMs },
      },
    } as const;
    const outcome = updated(await this.#deps.node.write([change], write));
    if (outcome.kind === "updated") {
      auditSpace(this.#deps, principal, AUDIT_EVENTS[action], space, { replacesContainer: action === "update" });
    }
    return outcome;
  }

  /** Deletes a space and its container, and keeps its volumes for a week. `force` allows deleting a running space. */
  async delete(
    principal: Principal,
    idOrName: string,
    { force = false, write }: { force?: boolean; write?: WriteOptions } = {},
  ): Promise<DeleteOutcome> {
    const space = this.#authorized(principal, idOrName, "manage");
    if ("kind" in space) return space;
    if (!force && ["running", "starting"].includes(statusOf(space))) {
      return { kind: "wrong_state", code: "space_running", reason: "The space is running. Stop it first" };
    }
    const outcome = deleted(await this.#deps.node.write([{ op: "delete", kind: "space", id: space.space_id }], write));
    if (outcome.kind === "deleted") auditSpace(this.#deps, principal, "Delete", space);
    return outcome;
  }

  /** Lists the deleted spaces that the caller can restore on this server, optionally those of one user. */
  deletedSpaces(principal: Principal, userId?: string): DeletedSpace[] {
    return this.#deps.deletedSpaces.deleted(userId).filter(({ space }) => canManageFor(principal, space.user_id))
      .sort((a, b) => a.space.name.localeCompare(b.space.name));
  }

  /** Creates a stopped space with the volumes of a deleted one. Only works on the server that has the volumes. */
  async undelete(principal: Principal, id: string, write?: WriteOptions): Promise<CreateOutcome> {
    const find = () => this.deletedSpaces(principal).find(({ space_id }) => space_id === id);
    return await this.#deps.locks.run(find()?.space.user_id, async () => {
      const kept = find();
      return kept === undefined ? { kind: "not_found" } : await undeleteSpace(this.#deps, principal, kept, write);
    });
  }

  /** Runs an authorized operation under the owner's quota lock, with the space as it is once the lock is held. */
  #withSpace(
    principal: Principal,
    idOrName: string,
    action: SpaceAction,
    operation: (space: Space) => Promise<UpdateOutcome>,
  ): Promise<UpdateOutcome> {
    return this.#deps.locks.run(this.get(principal, idOrName)?.user_id, async () => {
      const space = this.#authorized(principal, idOrName, action);
      return "kind" in space ? space : await operation(space);
    });
  }

  #authorized(principal: Principal, idOrName: string, action: SpaceAction): Space | Rejection {
    const space = this.get(principal, idOrName);
    if (space === undefined) return { kind: "not_found" };
    const authorization = authorize(this.#deps.node, principal, space, action);
    return authorization.kind === "allowed" ? space : authorization;
  }
}
