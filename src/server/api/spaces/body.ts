import { formatRfc3339 } from "../../../base/mod.ts";
import {
  detailsOf,
  devContainerOf,
  encodeSetup,
  formerHostnameOf,
  fullDiskWarning,
  hostStateOf,
  idleStatusOf,
  isUpdating,
  lastUseOf,
  reasonOf,
  removedHostAdvice,
  servicesOf,
  setupOf,
  type Space,
  statusOf,
} from "../../../model/spaces/mod.ts";
import type { ApiDeps } from "../deps.ts";
import { accessFields } from "./access_fields.ts";
import { volumeLossBody } from "./volume_loss.ts";

/** Returns the flags from which upstream clients derive a space's state. */
function flagsOf(space: Space) {
  const status = statusOf(space);
  return {
    is_deployed: status === "running" || status === "stopping",
    is_pending: status === "starting" || status === "stopping" || status === "waiting",
    is_deleting: false,
  };
}

/** Serializes a space for a list response. */
export function listBody(deps: ApiDeps, space: Space) {
  const template = deps.node.get("template", space.template_id)?.fields ?? {};
  const features = ["ssh", "terminal", "code_server", "vscode_tunnel"];
  return {
    ...commonBody(deps, space),
    ...Object.fromEntries(features.map((feature) => [`template_has_${feature}`, template[`with_${feature}`] === true])),
  };
}

function commonBody(deps: ApiDeps, space: Space) {
  const { node, resources, spaces, zone } = deps;
  const template = node.get("template", space.template_id)?.fields ?? {};
  const member = node.status().members.find(({ id }) => id === space.node_id);
  const hostState = hostStateOf(node, space), isReached = hostState === "reachable";
  const idleStopAtMs = idleStatusOf(node, space)?.stopAtMs;
  const lastUseMs = lastUseOf(space);
  const isRunning = statusOf(space) === "running";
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
    healthy: isRunning && space.state?.health !== "unhealthy",
    health_known: isRunning && ["healthy", "unhealthy"].includes(space.state?.health ?? ""),
    node_hostname: member?.metadata?.hostname ?? formerHostnameOf(node, space.node_id) ?? "",
    stack: "",
    stack_prefix: "",
    resource_usage: null,
    alt_names: [],
    repo: space.repo,
    branch: space.branch,
    setup: encodeSetup(setupOf(node, space)),
    devcontainer: devContainerOf(space) ?? null,
    custom_fields: space.custom_fields,
    /** Extensions to upstream's response. */
    state: statusOf(space, isReached),
    reason: (!isReached && removedHostAdvice(node, space)) || reasonOf(space) ||
      (isReached ? "" : "The space's server is unreachable."),
    /** Unless it is `reachable`, `state` is the last one that the host reported. */
    host_state: hostState,
    host_warning: fullDiskWarning(member),
    /** Why the last update failed. The space keeps its previous container. */
    update_failed: space.state?.update_failed ?? "",
    update_required: spaces.service.isUpdateRequired(space),
    is_updating: isUpdating(space),
    last_used_at: lastUseMs === undefined ? null : formatRfc3339(lastUseMs),
    services: servicesOf(space),
    published_ports: (isRunning && detailsOf(space)?.ports) || [],
    ...spaces.snapshots.status.summary(space),
    volume_loss: volumeLossBody(space),
    quota_warning: spaces.service.quotaWarning(space.user_id) ?? "",
  };
}

/** Serializes a space for a detail response. */
export function spaceBody(deps: ApiDeps, space: Space) {
  return {
    ...commonBody(deps, space),
    shell: space.shell,
    has_ever_started: space.state?.has_started ?? false,
    volume_data: space.volume_data,
    created_at: formatRfc3339(space.created_at_ms),
    created_at_formatted: formatRfc3339(space.created_at_ms),
    startup_script_id: "",
    node_id: space.node_id,
  };
}
