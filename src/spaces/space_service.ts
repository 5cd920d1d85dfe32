import { Buffer } from "node:buffer";
import {
  AttemptLimiter,
  auditEventOf,
  type AuditService,
  created,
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
import { check, type Clock, type Entropy } from "../base/mod.ts";
import { mixedVersionError, type Value, type WriteOptions } from "../node/mod.ts";
import { recordId } from "../records/mod.ts";
import { checkSetupSupport, type CreateOptions } from "../resources/mod.ts";
import { authorize, canManageFor, type SpaceAction } from "./authorize.ts";
import type { DeletedSpace, DeletedSpaces } from "./deleted_spaces.ts";
import type { RunPolicies } from "./policy.ts";
import {
  describeExcess,
  limitsOf,
  type Quota,
  type QuotaDeps,
  QuotaLocks,
  quotaOf,
  spacesOf,
  usedBy,
} from "./quota.ts";
import { type Host, hostsFor, schedulerFor, selectHost } from "./placement.ts";
import {
  checkAction,
  checkCapacity,
  checkCustomFields,
  checkTemplate,
  checkTemplateChange,
  invalid,
  placementError,
} from "./admission.ts";
import { isSharedWith } from "./shares.ts";
import {
  type DesiredState,
  encodeState,
  hasNewTemplate,
  type LifecycleAction,
  NEVER_STARTED,
  type ObservedState,
  type Space,
  spaceOf,
  statusOf,
} from "./space.ts";
import { rejectWhileMoving } from "./move.ts";
import { NewSpace, SpaceChange } from "./space_input.ts";
import { isUpdateAvailable } from "./spec_hash.ts";
import { transferSpace } from "./transfer.ts";

const AUDIT_EVENTS = { start: "Start", stop: "Stop", restart: "Restart", update: "Restart" } satisfies Record<
  LifecycleAction,
  string
>;

/** Creations per user: a burst of 500, then one every 3 minutes. Each leaves a permanent tombstone on every server. */
const CREATION_LIMITS = { burst: 500, refillMs: 180_000 };

const TEXT_FIELDS = ["name", "description", "note", "shell", "icon_url", "repo", "branch"] as const;

/** Dependencies of {@link SpaceService}. */
export interface SpaceServiceDeps extends QuotaDeps {
  readonly policies: RunPolicies;
  readonly deletedSpaces: DeletedSpaces;
  readonly audit: AuditService;
  readonly clock: Clock;
  readonly entropy: Entropy;
  /** This server's zone, which is the default for new spaces. */
  readonly zone: string;
}

/** Creates, edits, starts, stops and deletes spaces. Works on any server, because it only writes the desired state. */
export class SpaceService {
  readonly #deps: SpaceServiceDeps;
  readonly #creations: AttemptLimiter;
  readonly #locks = new QuotaLocks();

  constructor(deps: SpaceServiceDeps) {
    this.#deps = deps;
    this.#creations = new AttemptLimiter(CREATION_LIMITS, () => deps.clock.monotonicMs());
  }

  /** Lists the visible spaces by name, optionally those of one user. The caller's own list includes shared spaces. */
  list(principal: Principal, userId?: string): Space[] {
    const { node } = this.#deps;
    const isOwnList = userId === undefined || userId === principal.userId;
    const candidates = isOwnList
      ? node.list("space").map((record) => spaceOf(node, record))
      : spacesOf(this.#deps, userId);
    return candidates
      .filter((space) => userId === undefined || space.user_id === userId || isSharedWith(space, principal)).filter((
        space,
      ) => this.#isVisible(principal, space)).sort((a, b) => a.name.localeCompare(b.name));
  }

  /** Finds a visible space by ID, name or `OWNER--NAME`. The caller's own spaces take precedence. */
  get(principal: Principal, idOrName: string): Space | undefined {
    const { node } = this.#deps;
    const record = node.get("space", idOrName) ?? node.findByName("space", "name", idOrName, principal.userId);
    const space = record === undefined ? this.#findShared(principal, idOrName) : spaceOf(node, record);
    return space !== undefined && this.#isVisible(principal, space) ? space : undefined;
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
    return isUpdateAvailable(space, this.#deps.resources.templates.get(OPERATOR, space.template_id));
  }

  /** Creates a stopped space from {@link NewSpace} input. */
  async create(
    principal: Principal,
    input: unknown,
    { key = "", isKeyStrict, write }: CreateOptions = {},
  ): Promise<CreateOutcome> {
    return await this.#deps.resources.creations.make(
      { principal, kinds: ["space"], key, input, isKeyStrict, write },
      { create: (id) => this.#create(principal, input, write, id) },
    );
  }

  async #create(
    principal: Principal,
    input: unknown,
    write?: WriteOptions,
    wantedId?: string,
  ): Promise<CreateOutcome> {
    const { node, resources, clock, entropy } = this.#deps;
    if (!principal.can(Permission.UseSpaces) && !principal.can(Permission.ManageSpaces)) return NO_PERMISSION;
    const checked = check(NewSpace, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { user_id: owner = principal.userId, template_id, selected_node_id, zone, custom_fields = [], ...given } =
      checked.value;
    const user = node.get("user", owner) ?? node.findByName("user", "username", owner) ??
      node.findByName("user", "email", owner);
    if (user === undefined) return invalid("user_id", "is not a known user");
    if (user.id !== principal.userId && !principal.can(Permission.ManageSpaces)) {
      return { kind: "forbidden", reason: "Creating spaces for other users requires the Manage Spaces permission" };
    }
    using _lock = await this.#locks.acquire(user.id);
    const template = resources.templates.get(principal, template_id);
    const rejection = checkTemplate(template, user) ?? checkCustomFields(template!, custom_fields) ??
      checkSetupSupport(node, given.repo) ??
      (given.branch && !given.repo ? invalid("branch", "needs a repository") : undefined);
    if (rejection !== undefined) return rejection;
    const hosts = hostsFor(node, template!);
    const host = selectHost(hosts, { nodeId: selected_node_id, zone, ownZone: this.#deps.zone });
    if (host === undefined) return placementError(hosts, template!, { nodeId: selected_node_id });
    const outdated = schedulerFor(node, host.node_id, template!.platform) &&
      mixedVersionError(node.status(), "Running spaces on a scheduler");
    if (outdated) return { kind: "wrong_state", reason: outdated };
    if (node.findByName("space", "name", given.name, user.id) !== undefined) {
      return { kind: "name_taken", fields: { name: "is taken by another of the owner's spaces" } };
    }
    const overLimit = checkCapacity(this.#deps, user.id, template!);
    if (overLimit !== undefined) return overLimit;
    const retryAfterSeconds = this.#creations.take(principal.userId);
    if (retryAfterSeconds > 0) {
      return { kind: "rate_limited", reason: "You have created too many spaces recently", retryAfterSeconds };
    }
    const id = wantedId ?? recordId(clock.wallMs(), entropy(16));
    const fields: Record<string, Value> = {
      ...Object.fromEntries(TEXT_FIELDS.map((name) => [name, given[name] ?? ""])),
      user_id: user.id,
      template_id: template!.id,
      zone: host.zone,
      node_id: host.node_id,
      custom_fields,
      wanted: { ...NEVER_STARTED },
    };
    const outcome = created(id, await node.write([{ op: "create", kind: "space", id, fields }], write));
    if (outcome.kind === "created") this.#audit(principal, "Create", { space_id: id, name: given.name });
    else this.#creations.refund(principal.userId);
    return outcome;
  }

  /** Applies {@link SpaceChange} input. Template and custom field changes take effect with the next container. */
  async update(
    principal: Principal,
    idOrName: string,
    input: unknown,
    { version, write }: { version?: string; write?: WriteOptions } = {},
  ): Promise<UpdateOutcome> {
    const { node, resources } = this.#deps;
    using _lock = await this.#lockOwner(this.get(principal, idOrName));
    const space = this.#authorized(principal, idOrName, "manage");
    if ("kind" in space) return space;
    const checked = check(SpaceChange, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { selected_node_id, ...given } = checked.value;
    const template = resources.templates.get(
      given.template_id === undefined || given.template_id === space.template_id ? OPERATOR : principal,
      given.template_id ?? space.template_id,
    );
    const node_id = selected_node_id ?? space.node_id;
    const moving = rejectWhileMoving(space);
    if (moving && (node_id !== space.node_id || (template && template.id !== space.template_id))) return moving;
    if (given.template_id !== undefined && given.template_id !== space.template_id) {
      const rejection = checkTemplate(template, node.get("user", space.user_id)) ??
        checkTemplateChange(this.#deps, { ...space, node_id }, template!);
      if (rejection !== undefined) return rejection;
      given.template_id = template!.id;
    }
    // Clients send back everything they read, including fields that the template no longer declares.
    const existing = new Set(space.custom_fields.map(({ name }) => name));
    const added = given.custom_fields?.filter(({ name }) => !existing.has(name)) ?? [];
    const rejection = (template && checkCustomFields(template, added)) ?? checkSetupSupport(node, given.repo);
    if (rejection !== undefined) return rejection;
    const fields: Record<string, Value> = {};
    for (const [name, value] of Object.entries(given)) if (value !== undefined) fields[name] = value;
    if (selected_node_id !== undefined && selected_node_id !== space.node_id) {
      const host = template && hostsFor(node, template).find(({ node_id }) => node_id === selected_node_id);
      if (host === undefined) return invalid("selected_node_id", "is not a server that can run this template now");
      if (statusOf(space) === "running") {
        return { kind: "wrong_state", reason: "The space is running. Stop it before changing its server" };
      }
      // The space arrives stopped, with empty volumes.
      const wanted = { ...NEVER_STARTED, request: this.#newRequest() };
      Object.assign(fields, { node_id: host.node_id, zone: host.zone, wanted });
    }
    const change = { op: "update", kind: "space", id: space.space_id, fields, version } as const;
    const outcome = updated(await node.write([change], write));
    if (outcome.kind === "updated" && outcome.version !== space.version) this.#audit(principal, "Update", space);
    return outcome;
  }

  /** Writes the desired state, which the space's host then reconciles. */
  async act(
    principal: Principal,
    idOrName: string,
    action: LifecycleAction,
    write?: WriteOptions,
  ): Promise<UpdateOutcome> {
    // A stop consumes no quota, so it needs no lock.
    using _lock = action === "stop" ? null : await this.#lockOwner(this.get(principal, idOrName));
    const space = this.#authorized(principal, idOrName, action === "update" ? "manage" : "operate");
    return "kind" in space ? space : await this.#request(principal, space, action, write);
  }

  /** Gives a stopped space to another user; see {@link transferSpace}. */
  transfer(principal: Principal, id: string, input: unknown, write?: WriteOptions): Promise<UpdateOutcome> {
    return transferSpace({ ...this.#deps, locks: this.#locks }, principal, { id, input, write });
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
      request: this.#newRequest(),
      restart: action === "restart" || action === "update",
      renew: action === "update" || (action !== "stop" && hasNewTemplate(space)),
    };
    const change = { op: "update", kind: "space", id: space.space_id, fields: { wanted: { ...wanted } } } as const;
    const outcome = updated(await this.#deps.node.write([change], write));
    if (outcome.kind === "updated") this.#audit(principal, AUDIT_EVENTS[action], space);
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
      return { kind: "wrong_state", reason: "The space is running. Stop it first" };
    }
    const outcome = deleted(await this.#deps.node.write([{ op: "delete", kind: "space", id: space.space_id }], write));
    if (outcome.kind === "deleted") this.#audit(principal, "Delete", space);
    return outcome;
  }

  /** Lists the deleted spaces that the caller can restore on this server. */
  deletedSpaces(principal: Principal): DeletedSpace[] {
    return this.#deps.deletedSpaces.deleted().filter(({ space }) => canManageFor(principal, space.user_id))
      .sort((a, b) => a.space.name.localeCompare(b.space.name));
  }

  /** Creates a stopped space with the volumes of a deleted one. Only works on the server that has the volumes. */
  async undelete(principal: Principal, id: string, write?: WriteOptions): Promise<CreateOutcome> {
    const { node, resources, deletedSpaces, clock, entropy, zone } = this.#deps;
    const find = () => this.deletedSpaces(principal).find(({ space_id }) => space_id === id);
    using _lock = await this.#lockOwner(find()?.space);
    const kept = find();
    if (kept === undefined) return { kind: "not_found" };
    const { user_id, name, template_id } = kept.space;
    if (node.findByName("space", "name", name, user_id) !== undefined) {
      return { kind: "name_taken", fields: { name: `"${name}" is taken by a newer space: rename that one first` } };
    }
    const template = resources.templates.get(OPERATOR, template_id);
    const overLimit = template && checkCapacity(this.#deps, user_id, template);
    if (overLimit !== undefined) return overLimit;
    const newId = recordId(clock.wallMs(), entropy(16));
    const { writes, volume_data } = deletedSpaces.handOver(id, newId);
    const { nodeId } = node.status();
    const state: ObservedState = {
      server: nodeId,
      request: "",
      phase: "stopped",
      reason: "",
      since_ms: clock.wallMs(),
      engine: "",
      container_id: "",
      made_from: "",
      template_id: "",
      has_started: true,
      health: "unknown",
      update_failed: "",
    };
    const fields = {
      ...kept.space,
      zone,
      node_id: nodeId,
      wanted: { ...NEVER_STARTED },
      volume_data,
      state: encodeState(state),
    };
    const outcome = created(
      newId,
      await node.write([{ op: "create", kind: "space", id: newId, fields }, ...writes], write),
    );
    if (outcome.kind === "created") this.#audit(principal, "Undelete", { space_id: newId, name });
    return outcome;
  }

  /** Acquires the owner's quota lock. Re-read the space afterwards, because it may have changed. */
  #lockOwner(space: Pick<Space, "user_id"> | undefined): Promise<Disposable> {
    return this.#locks.acquire(space?.user_id ?? "");
  }

  /** Generates a request ID. */
  #newRequest(): string {
    return Buffer.from(this.#deps.entropy(8)).toString("hex");
  }

  /** Records an audit event under upstream knot's name, such as "Space Start". */
  #audit(principal: Principal, task: string, { space_id: id, name }: Pick<Space, "space_id" | "name">): void {
    const details = `${task} of space ${name}`;
    this.#deps.audit.record(auditEventOf(principal, { event: `Space ${task}`, details, properties: { id } }));
  }

  #authorized(principal: Principal, idOrName: string, action: SpaceAction): Space | Rejection {
    const space = this.get(principal, idOrName);
    if (space === undefined) return { kind: "not_found" };
    const authorization = authorize(this.#deps.node, principal, space, action);
    return authorization.kind === "allowed" ? space : authorization;
  }

  /** A stale record stays visible, so that actions on it fail as unavailable rather than as not found. */
  #isVisible(principal: Principal, space: Space): boolean {
    const { node } = this.#deps;
    return authorize({ get: (kind, id) => node.get(kind, id), isStale: () => false }, principal, space, "view").kind ===
      "allowed";
  }

  /** Finds another user's space by `OWNER--NAME`, or by its name if only one such space is shared with the caller. */
  #findShared(principal: Principal, name: string): Space | undefined {
    const { node } = this.#deps;
    const [, ownerName, spaceName] = /^(.+)--(.+)$/.exec(name) ?? [];
    if (ownerName !== undefined) {
      const owner = node.findByName("user", "username", ownerName);
      const record = owner && node.findByName("space", "name", spaceName, owner.id);
      return record && spaceOf(node, record);
    }
    const matches = this.list(principal, principal.userId).filter((space) =>
      space.name.toLowerCase() === name.toLowerCase()
    );
    return matches.length === 1 ? matches[0] : undefined;
  }
}

const NO_PERMISSION: Rejection = { kind: "forbidden", reason: "Creating a space requires the Use Spaces permission" };
