import { Buffer } from "node:buffer";
import {
  AttemptLimiter,
  type AuditService,
  created,
  type CreateOutcome,
  deleted,
  type DeleteOutcome,
  eventOf,
  OPERATOR,
  Permission,
  type Principal,
  type Refusal,
  updated,
  type UpdateOutcome,
} from "../accounts/mod.ts";
import { check, type Clock, type Entropy } from "../base/mod.ts";
import type { Value, WriteOptions } from "../node/mod.ts";
import { recordId, type RecordView } from "../records/mod.ts";
import type { CreateOptions } from "../resources/mod.ts";
import type { Builder } from "./builder.ts";
import type { KeptVolumes, VolumeKeeper } from "./kept_volumes.ts";
import { amountsOf, type Holdings, LimitTurns, spacesOf, usedBy } from "./quota.ts";
import { type Host, hostIn, hostsFor } from "./placement.ts";
import {
  actionRefusal,
  exchangeRefusal,
  hostRefusal,
  invalid,
  roomRefusal,
  templateRefusal,
  unknownFields,
} from "./admission.ts";
import {
  type DesiredState,
  hasNewTemplate,
  NEVER_STARTED,
  type ObservedState,
  type Space,
  spaceOf,
  statusOf,
} from "./space.ts";
import { NewSpace, SpaceChange } from "./space_input.ts";

/** What people do with a space. `update` starts or restarts it with a new container, from the template as it is now. */
export type LifecycleAction = "start" | "stop" | "restart" | "update";

const DONE = { start: "Start", stop: "Stop", restart: "Restart", update: "Restart" } satisfies Record<
  LifecycleAction,
  string
>;

/** Spaces that one user may make: 500 at once, then one each 3 minutes. A deleted one is remembered by every server. */
const MADE_LIMITS = { burst: 500, refillMs: 180_000 };

const USER_TEXTS = ["name", "description", "note", "shell", "icon_url"] as const;

/** What the service is built of. */
export interface SpaceServiceParts extends Holdings {
  readonly builder: Builder;
  readonly volumes: VolumeKeeper;
  readonly audit: AuditService;
  readonly clock: Clock;
  readonly entropy: Entropy;
  /** Of this server: spaces run here unless somebody chooses another place. */
  readonly zone: string;
}

/**
 * Spaces, for people: their own with Use Spaces, everybody's with Manage Spaces. Works on any server: starting and stopping write what is wanted,
 * and the space's server makes it so.
 */
export class SpaceService {
  readonly #parts: SpaceServiceParts;
  readonly #made: AttemptLimiter;
  readonly #turns = new LimitTurns();

  constructor(parts: SpaceServiceParts) {
    this.#parts = parts;
    this.#made = new AttemptLimiter(MADE_LIMITS, () => parts.clock.monotonicMs());
  }

  /** In the order of their names. Everybody's where no user is named, for those who may see them. */
  list(principal: Principal, userId?: string): Space[] {
    const { node } = this.#parts;
    const managesAll = principal.can(Permission.ManageSpaces);
    if (!managesAll && (!principal.can(Permission.UseSpaces) || (userId ?? principal.userId) !== principal.userId)) {
      return [];
    }
    const spaces = userId === undefined && managesAll
      ? node.list("space").map((record) => spaceOf(node, record))
      : spacesOf(this.#parts, userId ?? principal.userId);
    return spaces.sort((a, b) => a.name.localeCompare(b.name));
  }

  /** By id, or by name for one's own; undefined also for those who may not see it. */
  get(principal: Principal, idOrName: string): Space | undefined {
    const { node } = this.#parts;
    const record = this.#find(principal, idOrName);
    return record && spaceOf(node, record);
  }

  /** What a user may have, and has. */
  amountsOf(userId: string): ReturnType<typeof amountsOf> {
    return amountsOf(this.#parts, userId);
  }

  /** How many spaces a user has. */
  countOf(userId: string): number {
    return this.#parts.owned.countOf(userId);
  }

  /** What a user has, and how many of their spaces run in this zone. */
  usageOf(userId: string): ReturnType<typeof usedBy> & { readonly runningHere: number } {
    const own = spacesOf(this.#parts, userId);
    const here = own.filter((space) => space.zone === this.#parts.zone && statusOf(space) === "running");
    return { ...usedBy(this.#parts.resources, own), runningHere: here.length };
  }

  /** Servers on which somebody can start a template, the best one first. */
  hostsFor(principal: Principal, templateId: string): Host[] {
    const template = this.#parts.resources.templates.get(principal, templateId);
    return template === undefined ? [] : hostsFor(this.#parts.node, template);
  }

  /** Whether a restart would bring something new. */
  isOutdated(space: Space): boolean {
    const { state } = space;
    return state !== undefined && state.made_from !== "" && state.made_from !== this.#parts.builder.madeFrom(space);
  }

  /** `input`: {@link NewSpace}. The space is stopped at first. */
  async create(
    principal: Principal,
    input: unknown,
    { key = "", isKeyStrict, write }: CreateOptions = {},
  ): Promise<CreateOutcome> {
    return await this.#parts.resources.creations.make(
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
    const { node, resources, clock, entropy } = this.#parts;
    if (!principal.can(Permission.UseSpaces) && !principal.can(Permission.ManageSpaces)) return NO_PERMISSION;
    const checked = check(NewSpace, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { user_id: owner = principal.userId, template_id, selected_node_id, zone, custom_fields = [], ...given } =
      checked.value;
    const user = node.get("user", owner) ?? node.findByName("user", "username", owner) ??
      node.findByName("user", "email", owner);
    if (user === undefined) return invalid("user_id", "is no user");
    if (user.id !== principal.userId && !principal.can(Permission.ManageSpaces)) {
      return { kind: "forbidden", reason: "Making spaces for others needs the permission Manage Spaces" };
    }
    using _turn = await this.#turns.of(user.id);
    const template = resources.templates.get(principal, template_id);
    const refused = templateRefusal(template, user) ?? unknownFields(template!, custom_fields);
    if (refused !== undefined) return refused;
    const hosts = hostsFor(node, template!);
    const host = hostIn(hosts, { nodeId: selected_node_id, zone, ownZone: this.#parts.zone });
    if (host === undefined) return hostRefusal(hosts, template!, { nodeId: selected_node_id });
    if (node.findByName("space", "name", given.name, user.id) !== undefined) {
      return { kind: "name_taken", fields: { name: "is taken by another of the owner's spaces" } };
    }
    const overLimit = roomRefusal(this.#parts, user.id, template!);
    if (overLimit !== undefined) return overLimit;
    const retryAfterSeconds = this.#made.take(principal.userId);
    if (retryAfterSeconds > 0) {
      return { kind: "rate_limited", reason: "You have made too many spaces", retryAfterSeconds };
    }
    const id = wantedId ?? recordId(clock.wallMs(), entropy(16));
    const fields: Record<string, Value> = {
      ...Object.fromEntries(USER_TEXTS.map((name) => [name, given[name] ?? ""])),
      user_id: user.id,
      template_id: template!.id,
      zone: host.zone,
      node_id: host.node_id,
      custom_fields,
      wanted: { ...NEVER_STARTED },
    };
    const outcome = created(id, await node.write([{ op: "create", kind: "space", id, fields }], write));
    if (outcome.kind === "created") this.#note(principal, "Create", { space_id: id, name: given.name });
    else this.#made.giveBack(principal.userId);
    return outcome;
  }

  /** `input`: {@link SpaceChange}. Changes of the template and of its fields count from the next new container on. */
  async update(
    principal: Principal,
    idOrName: string,
    input: unknown,
    { version, write }: { version?: string; write?: WriteOptions } = {},
  ): Promise<UpdateOutcome> {
    const { node, resources } = this.#parts;
    using _turn = await this.#turnFor(this.get(principal, idOrName));
    const space = this.get(principal, idOrName);
    if (space === undefined) return { kind: "not_found" };
    const checked = check(SpaceChange, input);
    if (!checked.ok) return { kind: "invalid", fields: checked.fields };
    const { selected_node_id, ...given } = checked.value;
    const template = resources.templates.get(
      given.template_id === undefined || given.template_id === space.template_id ? OPERATOR : principal,
      given.template_id ?? space.template_id,
    );
    const node_id = selected_node_id ?? space.node_id;
    if (given.template_id !== undefined && given.template_id !== space.template_id) {
      const refused = templateRefusal(template, node.get("user", space.user_id)) ??
        exchangeRefusal(this.#parts, { ...space, node_id }, template!);
      if (refused !== undefined) return refused;
      given.template_id = template!.id;
    }
    // Clients send back all that they have read: also answers to questions that the template asks no more.
    const answered = new Set(space.custom_fields.map(({ name }) => name));
    const added = given.custom_fields?.filter(({ name }) => !answered.has(name)) ?? [];
    const unknown = template && unknownFields(template, added);
    if (unknown !== undefined) return unknown;
    const fields: Record<string, Value> = {};
    for (const [name, value] of Object.entries(given)) if (value !== undefined) fields[name] = value;
    if (selected_node_id !== undefined && selected_node_id !== space.node_id) {
      const host = template && hostsFor(node, template).find(({ node_id }) => node_id === selected_node_id);
      if (host === undefined) return invalid("selected_node_id", "is no server that can run this template now");
      if (statusOf(space) === "running") {
        return { kind: "wrong_state", reason: "The space runs: stop it before it moves" };
      }
      // It begins there stopped, with empty volumes.
      const wanted = { ...NEVER_STARTED, request: this.#newRequest() };
      Object.assign(fields, { node_id: host.node_id, zone: host.zone, wanted });
    }
    const change = { op: "update", kind: "space", id: space.space_id, fields, version } as const;
    const outcome = updated(await node.write([change], write));
    if (outcome.kind === "updated" && outcome.version !== space.version) this.#note(principal, "Update", space);
    return outcome;
  }

  /** Writes down what is wanted. Its server makes it so, as soon as it hears of it. */
  async act(
    principal: Principal,
    idOrName: string,
    action: LifecycleAction,
    write?: WriteOptions,
  ): Promise<UpdateOutcome> {
    // A stop takes nothing: it waits for nobody.
    using _turn = action === "stop" ? null : await this.#turnFor(this.get(principal, idOrName));
    const space = this.get(principal, idOrName);
    return space === undefined ? { kind: "not_found" } : await this.#want(principal, space, action, write);
  }

  /** Stops all that a user has running in this zone. `userId`: undefined where there is no such user. */
  async stopAll(
    principal: Principal,
    userId: string | undefined,
    write?: WriteOptions,
  ): Promise<Refusal | undefined> {
    if (userId !== principal.userId && !principal.can(Permission.ManageUsers)) {
      return { kind: "forbidden", reason: "Stopping the spaces of others needs the permission Manage Users" };
    }
    if (userId === undefined) return { kind: "not_found" };
    const { zone } = this.#parts;
    for (const space of spacesOf(this.#parts, userId).filter((space) => space.zone === zone)) {
      const outcome = await this.#want(principal, space, "stop", write);
      if (outcome.kind !== "updated" && outcome.kind !== "wrong_state") return outcome;
    }
  }

  /** What was answered to each question of the template. */
  answersOf({ template_id, custom_fields }: Space): Space["custom_fields"] {
    const answers = new Map(custom_fields.map(({ name, value }) => [name, value]));
    const asked = this.#parts.resources.templates.get(OPERATOR, template_id)?.custom_fields ?? [];
    return asked.map(({ name }) => ({ name, value: answers.get(name) ?? "" }));
  }

  async #want(
    principal: Principal,
    space: Space,
    action: LifecycleAction,
    write?: WriteOptions,
  ): Promise<UpdateOutcome> {
    const refused = actionRefusal(this.#parts, space, action);
    if (refused !== undefined) return refused;
    const wanted: DesiredState = {
      run: action !== "stop",
      request: this.#newRequest(),
      restart: action === "restart" || action === "update",
      renew: action === "update" || (action !== "stop" && hasNewTemplate(space)),
    };
    const change = { op: "update", kind: "space", id: space.space_id, fields: { wanted: { ...wanted } } } as const;
    const outcome = updated(await this.#parts.node.write([change], write));
    if (outcome.kind === "updated") this.#note(principal, DONE[action], space);
    return outcome;
  }

  /** The container goes at once; its volumes stay for a week. `force`: also while it runs. */
  async delete(
    principal: Principal,
    idOrName: string,
    { force = false, write }: { force?: boolean; write?: WriteOptions } = {},
  ): Promise<DeleteOutcome> {
    const space = this.get(principal, idOrName);
    if (space === undefined) return { kind: "not_found" };
    if (!force && ["running", "starting"].includes(statusOf(space))) {
      return { kind: "wrong_state", reason: "The space runs: stop it first" };
    }
    const outcome = deleted(await this.#parts.node.write([{ op: "delete", kind: "space", id: space.space_id }], write));
    if (outcome.kind === "deleted") this.#note(principal, "Delete", space);
    return outcome;
  }

  /** Deleted spaces whose volumes are still on this server, for {@link undelete}. Everybody's for those who manage them. */
  deletedSpaces(principal: Principal): KeptVolumes[] {
    return this.#parts.volumes.deleted().filter(({ space }) => mayUse(principal, space.user_id))
      .sort((a, b) => a.space.name.localeCompare(b.space.name));
  }

  /** A new space, stopped, with the volumes of the deleted one. Only on the server where they are. */
  async undelete(principal: Principal, id: string, write?: WriteOptions): Promise<CreateOutcome> {
    const { node, resources, volumes, clock, entropy, zone } = this.#parts;
    const find = () => this.deletedSpaces(principal).find(({ space_id }) => space_id === id);
    using _turn = await this.#turnFor(find()?.space);
    const kept = find();
    if (kept === undefined) return { kind: "not_found" };
    const { user_id, name, template_id } = kept.space;
    if (node.findByName("space", "name", name, user_id) !== undefined) {
      return { kind: "name_taken", fields: { name: `"${name}" is taken by a newer space: rename that one first` } };
    }
    const template = resources.templates.get(OPERATOR, template_id);
    const overLimit = template && roomRefusal(this.#parts, user_id, template);
    if (overLimit !== undefined) return overLimit;
    const newId = recordId(clock.wallMs(), entropy(16));
    const { writes, volume_data } = volumes.handOver(kept, newId);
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
      state: { ...state },
    };
    const outcome = created(
      newId,
      await node.write([{ op: "create", kind: "space", id: newId, fields }, ...writes], write),
    );
    if (outcome.kind === "created") this.#note(principal, "Undelete", { space_id: newId, name });
    return outcome;
  }

  /** What is weighed next is read anew after it. */
  #turnFor(space: Pick<Space, "user_id"> | undefined): Promise<Disposable> {
    return this.#turns.of(space?.user_id ?? "");
  }

  /** Of a click, see {@link DesiredState}. */
  #newRequest(): string {
    return Buffer.from(this.#parts.entropy(8)).toString("hex");
  }

  /** In the original's words: "Space Start". */
  #note(principal: Principal, task: string, { space_id: id, name }: Pick<Space, "space_id" | "name">): void {
    const details = `${task} of space ${name}`;
    this.#parts.audit.record(eventOf(principal, { event: `Space ${task}`, details, properties: { id } }));
  }

  #find(principal: Principal, idOrName: string): RecordView | undefined {
    const { node } = this.#parts;
    const record = node.get("space", idOrName) ?? node.findByName("space", "name", idOrName, principal.userId);
    return mayUse(principal, record?.fields.user_id) ? record : undefined;
  }
}

const NO_PERMISSION: Refusal = { kind: "forbidden", reason: "This needs the permission Use Spaces" };

/** What is one's own, with Use Spaces, and everybody's with Manage Spaces. */
export function mayUse(principal: Principal, owner: unknown): boolean {
  return principal.can(Permission.ManageSpaces) || (owner === principal.userId && principal.can(Permission.UseSpaces));
}
