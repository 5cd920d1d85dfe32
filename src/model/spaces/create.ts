import type { z } from "zod";
import { type AttemptLimiter, created, type CreateOutcome, Permission, type Principal } from "../accounts/mod.ts";
import { check } from "../../base/mod.ts";
import { mixedVersionError, type Value, type Write, type WriteOptions } from "../../cluster/node/mod.ts";
import { egressRegisters, recordId, type RecordView } from "../../cluster/records/mod.ts";
import { checkSetupSupport } from "../resources/mod.ts";
import { checkCapacity, checkCustomFields, checkTemplate, invalid, placementError } from "./admission.ts";
import { checkEgress, whyHostCannotEnforce } from "./egress.ts";
import { findUser } from "./lookup.ts";
import { auditSpace, type ChangeDeps } from "./change.ts";
import { hostsFor, schedulerFor, selectHost } from "./placement.ts";
import { NEVER_STARTED } from "./space.ts";
import { NewSpace } from "./space_input.ts";

const TEXT_FIELDS = ["name", "description", "note", "shell", "icon_url", "repo", "branch"] as const;

/** Dependencies of {@link createSpace}. */
export interface CreateDeps extends ChangeDeps {
  readonly creationLimiter: AttemptLimiter;
}

interface Creation<Input> {
  readonly input: Input;
  /** Generated if omitted. */
  readonly id?: string;
  readonly write?: WriteOptions;
  /** Fields that override the input, and writes to commit with the space. */
  readonly extra?: { readonly fields: Record<string, Value>; readonly writes: readonly Write[] };
}

/** Creates a stopped space from {@link NewSpace} input, and chooses its host. */
export async function createSpace(
  deps: CreateDeps,
  principal: Principal,
  creation: Creation<unknown>,
): Promise<CreateOutcome> {
  if (!principal.can(Permission.UseSpaces) && !principal.can(Permission.ManageSpaces)) {
    return { kind: "forbidden", reason: "Creating a space requires the Use Spaces permission" };
  }
  const checked = check(NewSpace, creation.input);
  if (!checked.ok) return { kind: "invalid", fields: checked.fields };
  const user = findUser(deps.node, checked.value.user_id ?? principal.userId);
  if (user === undefined) return invalid("user_id", "is not a known user");
  if (user.id !== principal.userId && !principal.can(Permission.ManageSpaces)) {
    return { kind: "forbidden", reason: "Creating spaces for other users requires the Manage Spaces permission" };
  }
  return await deps.locks.run(user.id, () => admit(deps, principal, user, { ...creation, input: checked.value }));
}

async function admit(
  deps: CreateDeps,
  principal: Principal,
  user: RecordView,
  { input, id: requestedId, write, extra }: Creation<z.output<typeof NewSpace>>,
): Promise<CreateOutcome> {
  const { node, resources, clock, entropy } = deps;
  const { template_id, selected_node_id, zone, custom_fields = [], egress = "open", ...given } = input;
  const template = resources.templates.get(principal, template_id);
  const rejection = checkTemplate(node, template, user) ?? checkCustomFields(template!, custom_fields) ??
    checkSetupSupport(node, given.repo) ??
    (given.branch && !given.repo ? invalid("branch", "needs a repository") : undefined);
  if (rejection !== undefined) return rejection;
  const hosts = hostsFor(node, template!), wish = { nodeId: selected_node_id, zone, ownZone: deps.zone };
  const enforcing = hosts.filter((host) => !whyHostCannotEnforce(node, { template_id: template!.id, egress }, host));
  const host = selectHost(enforcing, wish) ?? selectHost(hosts, wish);
  if (host === undefined) return placementError(node, template!, { nodeId: selected_node_id, zone });
  const unenforced = await checkEgress(deps, { egress, template, host });
  if (unenforced !== undefined) return unenforced;
  const outdated = schedulerFor(node, host.node_id, template!.platform) &&
    mixedVersionError(node.status(), "schedulers", "Running spaces on a scheduler");
  if (outdated) return { kind: "wrong_state", code: "upgrade_required", reason: outdated };
  if (node.findByName("space", "name", given.name, user.id) !== undefined) {
    return { kind: "name_taken", fields: { name: "is taken by another of the owner's spaces" } };
  }
  const overLimit = checkCapacity(deps, user.id, template!);
  if (overLimit !== undefined) return overLimit;
  const retryAfterSeconds = deps.creationLimiter.take(principal.userId);
  if (retryAfterSeconds > 0) {
    return { kind: "rate_limited", reason: "You have created too many spaces recently", retryAfterSeconds };
  }
  const id = requestedId ?? recordId(clock.wallMs(), entropy(16));
  const fields: Record<string, Value> = {
    ...Object.fromEntries(TEXT_FIELDS.map((name) => [name, given[name] ?? ""])),
    user_id: user.id,
    template_id: template!.id,
    zone: host.zone,
    node_id: host.node_id,
    custom_fields,
    wanted: { ...NEVER_STARTED },
    ...given.no_prebuild && { no_prebuild: true },
    ...egressRegisters(undefined, egress),
    ...extra?.fields,
  };
  const outcome = created(
    id,
    await node.write([{ op: "create", kind: "space", id, fields }, ...extra?.writes ?? []], write),
  );
  if (outcome.kind === "created") auditSpace(deps, principal, "Create", { space_id: id, name: given.name });
  else deps.creationLimiter.refund(principal.userId);
  return outcome;
}
