import { z } from "zod";
import { formatRfc3339 } from "../../../base/mod.ts";
import type { NodeStatus } from "../../../cluster/node/mod.ts";
import { Egress } from "../../../model/resources/mod.ts";
import {
  currentReasonOf,
  DerivedStatus,
  detailsOf,
  devContainerOf,
  effectivePolicyOf,
  encodeSetup,
  formerHostnameOf,
  fullDiskWarning,
  HOST_STATES,
  hostStateOf,
  idleStatusOf,
  isUpdating,
  lastUseOf,
  qualifiedName,
  removedHostAdvice,
  servicesOf,
  ServiceStatus,
  setupOf,
  type Space,
  statusOf,
  statusReader,
} from "../../../model/spaces/mod.ts";
import type { ApiDeps } from "../deps.ts";
import { AccessFields, accessFields } from "./access_fields.ts";
import { VolumeLossBody, volumeLossBody } from "./volume_loss.ts";
import { SnapshotSummary } from "../../../runtime/snapshots/mod.ts";
import type { Immutable } from "../route.ts";

const text = z.string(), yesNo = z.boolean(), number = z.number();

/** A custom field of a template, with a space's value. */
export const CustomField = z.object({ name: text, value: text });

/** Fields of upstream's response for features that knot does not have. They are always empty. */
const UnusedFields = z.object({
  pool_id: text,
  pool_name: text,
  depends_on: z.array(text),
  has_http_vnc: yesNo,
  has_vscode_tunnel: yesNo,
  vscode_tunnel_name: text,
  stack: text,
  stack_prefix: text,
  resource_usage: z.null(),
  alt_names: z.array(text),
  is_deleting: yesNo,
});

const CommonBody = z.object({
  space_id: text,
  name: text,
  description: text,
  note: text,
  template_id: text,
  template_name: text,
  user_id: text,
  username: text,
  qualified_name: text.describe("OWNER--NAME, which addresses the space for any user, even if its owner was deleted"),
  zone: text,
  platform: text,
  icon_url: text,
  node_hostname: text,
  is_remote: yesNo,
  is_deployed: yesNo,
  is_pending: yesNo,
  has_terminal: yesNo,
  has_state: yesNo,
  healthy: yesNo.describe("The container runs, and neither its health check, its setup nor a service is failing"),
  health_known: yesNo,
  started_at: text,
  idle_stop_at: text.nullable(),
  last_used_at: text.nullable(),
  repo: text,
  branch: text,
  is_prebuild: yesNo.describe("A host manages this space as a prebuild of its template"),
  setup: z.object({
    status: text,
    step: text,
    devcontainer_step: text.optional(),
    error: text,
    first_error: text.optional().describe("The error of an earlier attempt, if it was another one"),
    directory: text,
  }),
  devcontainer: z.object({
    container_id: text,
    started_at: text,
    directory: text,
    ports: z.array(z.object({ port: number, name: text, protocol: text })),
    extensions: z.array(text),
  }).nullable(),
  custom_fields: z.array(CustomField),
  status: DerivedStatus.describe("Takes the setup, services, health check, operations and host into account"),
  state: text.describe("The state of the container alone"),
  reason: text,
  host_state: z.enum(HOST_STATES).describe('Unless it is "reachable", `state` is the last one that the host reported'),
  host_warning: text.describe("Names the host's disk if that is full"),
  update_available: yesNo,
  update_required: yesNo,
  is_updating: yesNo,
  update_failed: text.describe("Why the last update failed. The space keeps its previous container"),
  services: z.array(ServiceStatus),
  published_ports: z.array(z.object({ host_ip: text, host_port: number, container_port: number, protocol: text })),
  egress: Egress.describe("The owner's limit on outbound access, within the template's"),
  effective_egress: Egress.describe("What both the template and the space allow"),
  volume_loss: VolumeLossBody,
  quota_warning: text,
  ...AccessFields.shape,
  ...SnapshotSummary.shape,
  ...UnusedFields.shape,
});

/** A space in a list response. */
export const ListedSpaceBody = CommonBody.extend({
  template_has_ssh: yesNo,
  template_has_terminal: yesNo,
  template_has_code_server: yesNo,
  template_has_vscode_tunnel: yesNo,
});

/** A space in a detail response. */
export const SpaceBody = CommonBody.extend({
  shell: text,
  has_ever_started: yesNo,
  volume_data: z.record(text, z.object({ id: text, type: text })),
  created_at: text,
  created_at_formatted: text,
  startup_script_id: text,
  node_id: text,
});

/** The statuses of a running container that clients which read only `healthy` must not take for working. */
const BROKEN_STATUSES: readonly DerivedStatus["code"][] = ["setup_failed", "rebuild_failed", "degraded", "offline"];

/** Returns the flags from which upstream clients derive a space's state. */
function flagsOf(space: Space) {
  const status = statusOf(space);
  return {
    is_deployed: status === "running" || status === "stopping",
    is_pending: status === "starting" || status === "stopping" || status === "waiting",
    is_deleting: false,
  };
}

/** Serializes a space for a list response. The caller reads `clusterStatus` once for the whole list. */
export function listBody(
  deps: ApiDeps,
  space: Space,
  clusterStatus: NodeStatus,
): Immutable<z.output<typeof ListedSpaceBody>> {
  const template = deps.node.get("template", space.template_id)?.fields ?? {};
  return {
    ...commonBody(deps, space, clusterStatus),
    template_has_ssh: template.with_ssh === true,
    template_has_terminal: template.with_terminal === true,
    template_has_code_server: template.with_code_server === true,
    template_has_vscode_tunnel: template.with_vscode_tunnel === true,
  };
}

function commonBody(deps: ApiDeps, space: Space, clusterStatus: NodeStatus): Immutable<z.output<typeof CommonBody>> {
  const { node, resources, spaces, zone } = deps;
  const template = node.get("template", space.template_id)?.fields ?? {};
  const cluster = { status: () => clusterStatus };
  const member = clusterStatus.members.find(({ id }) => id === space.node_id);
  const hostState = hostStateOf(cluster, space), isReached = hostState === "reachable";
  const idleStopAtMs = idleStatusOf(node, space)?.stopAtMs;
  const lastUseMs = lastUseOf(space);
  const isRunning = statusOf(space) === "running", status = statusReader(node, clusterStatus)(space);
  const has = (feature: string) => template[feature] === true;
  return {
    space_id: space.space_id,
    name: space.name,
    description: space.description,
    note: space.note,
    template_name: String(template.name ?? ""),
    template_id: space.template_id,
    pool_id: "",
    pool_name: "",
    zone: space.zone,
    username: resources.users.nameOf(space.user_id) ?? "",
    qualified_name: qualifiedName(node, space),
    user_id: space.user_id,
    platform: String(template.platform ?? ""),
    ...accessFields(deps, space),
    depends_on: [],
    has_http_vnc: false,
    has_terminal: isRunning && has("with_terminal"),
    has_state: isRunning,
    ...flagsOf(space),
    update_available: spaces.service.isOutdated(space),
    is_remote: space.zone !== zone,
    has_vscode_tunnel: false,
    vscode_tunnel_name: "",
    started_at: formatRfc3339(space.state?.phase === "running" ? space.state.since_ms : 0),
    idle_stop_at: idleStopAtMs === undefined ? null : formatRfc3339(idleStopAtMs),
    icon_url: space.icon_url,
    healthy: isRunning && space.state?.health !== "unhealthy" && !BROKEN_STATUSES.includes(status.code),
    health_known: isRunning && ["healthy", "unhealthy"].includes(space.state?.health ?? ""),
    node_hostname: member?.metadata?.hostname ?? formerHostnameOf(node, space.node_id) ?? "",
    stack: "",
    stack_prefix: "",
    resource_usage: null,
    alt_names: [],
    repo: space.repo,
    branch: space.branch,
    is_prebuild: space.prebuild !== undefined,
    setup: encodeSetup(setupOf(node, space)),
    devcontainer: devContainerOf(space) ?? null,
    custom_fields: space.custom_fields,
    /** Extensions to upstream's response. */
    status,
    state: statusOf(space, isReached),
    reason: (!isReached && removedHostAdvice(cluster, space)) || currentReasonOf(node, space) ||
      (isReached ? "" : "The space's server is unreachable."),
    host_state: hostState,
    host_warning: fullDiskWarning(member),
    update_failed: space.state?.update_failed ?? "",
    update_required: spaces.service.isUpdateRequired(space),
    is_updating: isUpdating(space),
    last_used_at: lastUseMs === undefined ? null : formatRfc3339(lastUseMs),
    services: servicesOf(space),
    published_ports: (isRunning && detailsOf(space)?.ports) || [],
    ...spaces.snapshots.status.summary(space),
    egress: space.egress,
    effective_egress: effectivePolicyOf(node, space),
    volume_loss: volumeLossBody(space),
    quota_warning: spaces.service.quotaWarning(space.user_id) ?? "",
  };
}

/** Serializes a space for a detail response. */
export function spaceBody(deps: ApiDeps, space: Space): Immutable<z.output<typeof SpaceBody>> {
  return {
    ...commonBody(deps, space, deps.node.status()),
    shell: space.shell,
    has_ever_started: space.state?.has_started ?? false,
    volume_data: space.volume_data,
    created_at: formatRfc3339(space.created_at_ms),
    created_at_formatted: formatRfc3339(space.created_at_ms),
    startup_script_id: "",
    node_id: space.node_id,
  };
}
