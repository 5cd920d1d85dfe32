import { OPERATOR, type Refusal } from "../accounts/mod.ts";
import type { Clock } from "../base/mod.ts";
import type { RecordView } from "../records/mod.ts";
import type { Template } from "../resources/mod.ts";
import type { Builder } from "./builder.ts";
import { amountsOf, hasPower, type Holdings, takesPower } from "./quota.ts";
import { type Host, hostsFor } from "./placement.ts";
import { type Space, type SpaceStatus, statusOf } from "./space.ts";
import type { LifecycleAction } from "./space_service.ts";

/** Of a limit that is too low for one space alone. */
const ASK = "ask an admin for more";

/** What the rules are looked up in. */
interface Rules extends Holdings {
  readonly builder: Builder;
  readonly clock: Clock;
}

/** Why a space cannot do that now. */
export function actionRefusal(parts: Rules, space: Space, action: LifecycleAction): Refusal | undefined {
  const { builder, clock, node, resources } = parts;
  const standing: SpaceStatus = statusOf(space);
  const isOn = standing === "running" || standing === "starting";
  if (action === "stop") {
    return standing === "stopped" ? { kind: "wrong_state", reason: "The space does not run" } : undefined;
  }
  if (action === "restart" && !isOn) return { kind: "wrong_state", reason: "The space does not run: start it" };
  if (action === "start" && isOn) return { kind: "wrong_state", reason: "The space runs already" };
  const { barred, hours } = builder.rulesOf(space, clock.wallMs());
  if (barred !== "") return { kind: "wrong_state", reason: barred };
  if (!hours.isOpen && space.node_id === node.status().nodeId) { // Elsewhere it may be another time of the day.
    return { kind: "unavailable", reason: "The template's hours do not let this space run now" };
  }
  const template = resources.templates.get(OPERATOR, space.template_id);
  const amounts = amountsOf(parts, space.user_id);
  const more = takesPower(space) ? 0 : template?.compute_units ?? 0;
  if (hasPower(amounts, more)) return undefined;
  const { limits: { compute_units }, used } = amounts;
  const way = more > compute_units ? ASK : "stop another one";
  return {
    kind: "over_limit",
    reason: `This space needs ${more} compute units, and ${used.computeUnits} of ${compute_units} are in use: ${way}`,
  };
}

/** Why a user cannot have one more space of a template. */
export function roomRefusal(
  parts: Holdings,
  userId: string,
  template: Template,
): Refusal | undefined {
  const { limits, used } = amountsOf(parts, userId);
  if (limits.max_spaces > 0 && used.spaces >= limits.max_spaces) {
    return invalid("user_id", `has all of ${limits.max_spaces} spaces: delete one that is not needed`);
  }
  return storageRefusal({ limits, used }, template.storage_units);
}

/** Why a space cannot go over to another template. What its present one takes is free then. */
export function exchangeRefusal(parts: Rules, space: Space, template: Template): Refusal | undefined {
  const { node, resources } = parts;
  if (!hostsFor(node, template).some(({ node_id }) => node_id === space.node_id)) {
    return invalid("template_id", "cannot run now on the server of this space: choose another server, too");
  }
  const before = resources.templates.get(OPERATOR, space.template_id);
  const amounts = amountsOf(parts, space.user_id);
  const more = template.compute_units - (before?.compute_units ?? 0);
  if (takesPower(space) && more > 0 && !hasPower(amounts, more)) {
    return invalid("template_id", `needs ${more} more compute units than its owner has: stop a space`);
  }
  return storageRefusal(amounts, template.storage_units - (before?.storage_units ?? 0));
}

function storageRefusal(amounts: ReturnType<typeof amountsOf>, more: number): Refusal | undefined {
  const { limits: { storage_units }, used } = amounts;
  if (storage_units === 0 || more <= 0 || used.storageUnits + more <= storage_units) return undefined;
  const way = more > storage_units ? ASK : "delete a space";
  return invalid(
    "template_id",
    `needs ${more} storage units, and ${used.storageUnits} of ${storage_units} are in use: ${way}`,
  );
}

/** What is wrong with one field. */
export function invalid(field: string, why: string): Refusal {
  return { kind: "invalid", fields: { [field]: why } };
}

/** Why a space of a template cannot be its owner's. */
export function templateRefusal(template: Template | undefined, owner: RecordView | undefined): Refusal | undefined {
  if (template === undefined) return invalid("template_id", "is no template that you may use");
  if (!template.active) return invalid("template_id", "is a template that is not active");
  const groups = owner?.sets.groups ?? [];
  if (template.groups.length === 0 || template.groups.some((group) => groups.includes(group))) return undefined;
  return invalid("template_id", "is a template for groups that the owner is not in");
}

/** A field that the template does not ask for. */
export function unknownFields(template: Template, given: readonly { readonly name: string }[]): Refusal | undefined {
  const unknown = given.find(({ name }) => !template.custom_fields.some((field) => field.name === name));
  return unknown && invalid("custom_fields", `holds "${unknown.name}", which this template does not ask for`);
}

/** Why none of `hosts`, which can run a template, was taken. */
export function hostRefusal(hosts: readonly Host[], template: Template, { nodeId }: { nodeId?: string }): Refusal {
  if (hosts.length === 0) return invalid("template_id", `cannot run anywhere now. ${wayToHost(template)}`);
  if (nodeId !== undefined) return invalid("selected_node_id", "is no server that can run this template now");
  const zones = [...new Set(hosts.map(({ zone }) => zone))].join(", ");
  return invalid("zone", `has no server that can run this template now. Choose one of these: ${zones}`);
}

/** What runs a template's platform. The original runs others, too. */
const ENGINES: Readonly<Record<string, string>> = {
  container: "Docker or Podman",
  docker: "Docker",
  podman: "Podman",
};

/** What to do where no server can run a template, in sentences. */
export function wayToHost({ platform }: Template): string {
  const engine = ENGINES[platform];
  if (engine === undefined) return `knot does not run the platform "${platform}". Choose "container" in the template.`;
  return `A server of its zones needs ${engine}. Install it there: knot finds it by itself. ` +
    "If it is there, the server's log says why knot cannot use it.";
}
