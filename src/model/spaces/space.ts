import { z } from "zod";
import type { Node, Value } from "../../cluster/node/mod.ts";
import type { RecordView } from "../../cluster/records/mod.ts";
import { SetupRegister } from "./setup_state.ts";
import { MoveFields } from "./move.ts";
import { PortVisibilities, type PortVisibility, readShares, type Share } from "./shares.ts";
import { type PortSettings, PortSettingsByPort } from "./port_settings.ts";
import { VolumeFields } from "./volume_state.ts";
import { PrebuildRegister, type PrebuildState, PrebuildUseFields } from "./prebuild_state.ts";
import { isPrebuildRecord, maskRepositoryUrl, StoredEgress } from "../resources/mod.ts";
import { type DevContainer, DevContainerRegister, RebuildRegister } from "./devcontainer.ts";
import { SnapshotFields } from "./snapshot_state.ts";
import { ServicesRegister } from "./services.ts";

/** The shells that a space can use, in order of preference. */
export const SHELLS = ["bash", "zsh", "fish", "sh"] as const;

/** A request to change a space's state. `update` starts or restarts it with a new container from the current template. */
export type LifecycleAction = "start" | "stop" | "restart" | "update";

/** Health values as they are stored, which earlier releases also read. */
const STORED_HEALTH = { unknown: "unknown", unchecked: "unchecked", healthy: "well", unhealthy: "ill" } as const;

const text = z.string().catch("");
const time = z.number().min(0).max(8e15).catch(0);

const DesiredFields = z.object({
  run: z.boolean(),
  /** Unique ID of the request, so that a restart or retry is a change. "" if the space was never started. */
  request: z.string(),
  /** A running instance is stopped first. */
  restart: z.boolean(),
  /** The container is recreated from the current template, or only removed without `run`. Files outside volumes are lost. */
  renew: z.boolean(),
});

/** The `wanted` register. Any server writes it, and the last request wins. */
export type DesiredState = Readonly<z.output<typeof DesiredFields>>;

/** The desired state of a new space. */
export const NEVER_STARTED: DesiredState = { run: false, request: "", restart: false, renew: false };

const StateFields = z.object({
  server: z.string(),
  /** ID of the request that this state responds to. */
  request: z.string(),
  /** `restarting` leads to `starting`, and `stopping` to `stopped`. */
  phase: z.enum(["starting", "running", "restarting", "stopping", "stopped", "failed"]),
  /** Why the space failed, is waiting or stopped unexpectedly; otherwise "". */
  reason: text,
  /** Start of this phase, in ms since the epoch. */
  since_ms: z.number().catch(0),
  engine: z.enum(["docker", "podman", "nomad", "kubernetes", ""]).catch(""),
  container_id: text,
  /** Spec hash of the container; see `specHash()`. */
  made_from: text,
  /** Template of the container; "" if unknown. */
  template_id: text,
  /** The space has run on this host before. */
  has_started: z.boolean().catch(false),
  /** `unknown`: no check is configured or has finished. `unchecked`: the image lacks a program that the check needs. */
  health: z.enum(["unknown", "unchecked", "well", "ill"]).catch("unknown")
    .transform((stored) => stored === "well" ? "healthy" : stored === "ill" ? "unhealthy" : stored),
  /** Why the requested update was rolled back; otherwise "". */
  update_failed: text,
});

/** The `state` register. Only the space's host writes it. */
export type ObservedState = Readonly<z.output<typeof StateFields>>;

/** Converts an observed state to the value of the `state` register. */
export function encodeState(state: ObservedState): Value {
  return { ...state, health: STORED_HEALTH[state.health] };
}

/** Returns the state of a new space that already has files on its host. */
export function stoppedWithFiles(nodeId: string, nowMs: number): ObservedState {
  return {
    server: nodeId,
    request: "",
    phase: "stopped",
    reason: "",
    since_ms: nowMs,
    engine: "",
    container_id: "",
    made_from: "",
    template_id: "",
    has_started: true,
    health: "unknown",
    update_failed: "",
  };
}

const DetailsFields = z.object({
  /** The instance that these details describe. */
  container_id: z.string(),
  /** The owner that it was created for. */
  user_id: z.string(),
  /** The spec that `update_available` was computed for. */
  spec_hash: z.string(),
  update_available: z.boolean(),
  /** The part of that spec that the job is rendered from. Hosts before 0.4 omit it. */
  source_hash: z.string().optional(),
  /** It mounts a volume that belongs to the user rather than to the space. */
  has_user_volumes: z.boolean(),
  /** The host's time zone, in which the template's schedule applies. */
  timezone: z.string().optional(),
  /** It is the runner of a dev container. */
  is_runner: z.boolean().optional(),
  /** It has no network of its own, and reaches only what its gateway allows. */
  is_restricted: z.boolean().optional(),
  /** The space's outbound access was restricted at the time of this report. Outlives a deletion of the template. */
  needs_restriction: z.boolean().optional(),
  /** Mount points of its persistent volumes. */
  directories: z.array(z.string()),
  /** Published ports. `host_ip` is "" for all addresses. */
  ports: z.array(
    z.object({ host_ip: z.string(), host_port: z.number(), container_port: z.number(), protocol: z.string() }),
  ),
});

/** What the host reports about a space's instance, in the `details` register. */
export type InstanceDetails = z.output<typeof DetailsFields>;

/** The `offline` register, in which the host explains why a restricted instance has no connection to its gateway. */
const OfflineRegister = z.object({ container_id: z.string(), reason: z.string() });

/** A stage of a space's lifecycle. */
export type Phase = ObservedState["phase"];

/** The result of a running space's health check. */
export interface Health {
  readonly kind: ObservedState["health"];
  /** "" if nothing is wrong. */
  readonly reason: string;
}

/** Schema of the fields that users write. Unreadable values from a newer version count as unset. */
export const SpaceFields = z.object({
  user_id: text,
  name: text,
  description: text,
  note: text,
  template_id: text,
  shell: text,
  icon_url: text,
  /** The Git repository to clone, with any token masked, and its branch or tag. */
  repo: text.transform(maskRepositoryUrl),
  branch: text,
  setup: SetupRegister,
  /** Changes with each request to retry the setup. */
  setup_request: text,
  /** The ID of the last setup or rebuild that a user cancelled. */
  setup_cancelled: z.string().optional().catch(undefined),
  rebuild: RebuildRegister,
  /** Outlives a change of template; see {@link devContainerOf}. */
  devcontainer: DevContainerRegister,
  /** The owners before a transfer, whose dotfiles the host removes. */
  former_owners: z.array(z.object({ user_id: z.string(), dotfiles_repo: z.string() })).catch([]),
  zone: text,
  /** The host server. */
  node_id: text,
  custom_fields: z.array(z.object({ name: z.string(), value: z.string() })).catch([]),
  /** Inherited volumes: runtime names by the names that the template renders. */
  volume_data: z.record(z.string(), z.object({ id: z.string(), type: z.string() })).catch({}),
  /** The directories that upstream knot resolved the template's `paths` to, with its own home and working directory. */
  upstream_paths: z.record(z.string(), z.string()).catch({}),
  /** Absolute paths that snapshots leave out. Forks, recoveries and undeletes inherit them. */
  snapshot_excludes: z.array(z.string()).optional().catch(undefined),
  /** The owner's limit on outbound access, within the template's. Forks, recoveries and undeletes inherit it. */
  egress: StoredEgress,
  /** The IDs that an undeleted space has had, the latest first. */
  former_ids: z.array(z.string()).catch([]),
  wanted: DesiredFields.catch(NEVER_STARTED),
});

/** A stored space. Field names match the REST API. */
export interface Space
  extends MoveFields, PrebuildUseFields, SnapshotFields, VolumeFields, Readonly<z.output<typeof SpaceFields>> {
  readonly space_id: string;
  /** `repo` as it is stored. Never display it. */
  readonly clone_url: string;
  readonly state: ObservedState | undefined;
  /** May describe an earlier instance; see {@link detailsOf}. */
  readonly details: InstanceDetails | undefined;
  /** May describe an earlier instance; see `servicesOf()`. */
  readonly services?: ServicesRegister;
  /** May describe an earlier instance; see `offlineReasonOf()`. */
  readonly offline?: z.output<typeof OfflineRegister>;
  /** Set if the space is a prebuild, which belongs to its host rather than to a user. */
  readonly prebuild?: PrebuildState;
  /** The container that a migrated space had in upstream knot; otherwise "". */
  readonly upstream_container_id: string;
  readonly shares: readonly Share[];
  /** Visibility that the owner chose, by port. `portVisibility()` applies the template's maximum. */
  readonly port_visibility: Readonly<Record<string, PortVisibility>>;
  readonly port_settings: Readonly<Record<string, PortSettings>>;
  readonly created_at_ms: number;
  /** 0 if none was recorded; see `lastUseOf()`. */
  readonly last_used_ms: number;
  /** A partition left the owner with another space of this name. */
  readonly in_conflict: boolean;
  readonly version: string;
}

/** Parsed spaces. A changed record has a new view. */
const known = new WeakMap<RecordView, Space>();

/** Parses a record as a space. */
export function spaceOf(node: Pick<Node, "inConflict">, record: RecordView): Space {
  const inConflict = node.inConflict("space", record.id);
  let space = known.get(record);
  if (space?.in_conflict !== inConflict) known.set(record, space = { ...readSpace(record), in_conflict: inConflict });
  return space;
}

/** Looks a space up by ID, without authorization. */
export function findSpace(node: Pick<Node, "get" | "inConflict">, id: string): Space | undefined {
  const record = node.get("space", id);
  return record && spaceOf(node, record);
}

/** Returns the details of a space's current instance. Hosts that run knot 0.2 report none. */
export function detailsOf({ details, state }: Pick<Space, "details" | "state">): InstanceDetails | undefined {
  return details?.container_id === state?.container_id ? details : undefined;
}

/** Checks whether a space's instance is the runner of a dev container. */
export function isDevContainerSpace(space: Space): boolean {
  return space.details?.is_runner ?? false;
}

/** Returns the dev container that a space started last, if any. */
export function devContainerOf(space: Space): DevContainer | undefined {
  return isDevContainerSpace(space) ? space.devcontainer ?? undefined : undefined;
}

/** Checks whether a space was transferred after its current instance was created. */
export function hasNewOwner(space: Space): boolean {
  return (detailsOf(space)?.user_id ?? space.user_id) !== space.user_id;
}

function readSpace(record: RecordView): Omit<Space, "in_conflict"> {
  return {
    space_id: record.id,
    ...SpaceFields.parse(record.fields),
    ...MoveFields.parse(record.fields),
    ...SnapshotFields.parse(record.fields),
    ...VolumeFields.parse(record.fields),
    ...PrebuildUseFields.parse(record.fields),
    ...isPrebuildRecord(record) && { prebuild: PrebuildRegister.safeParse(record.fields.prebuild).data },
    clone_url: text.parse(record.fields.repo),
    state: StateFields.safeParse(record.fields.state).data,
    details: DetailsFields.safeParse(record.fields.details).data,
    services: ServicesRegister.optional().safeParse(record.fields.services).data,
    offline: OfflineRegister.safeParse(record.fields.offline).data,
    upstream_container_id: text.parse(record.fields.upstream_container_id),
    shares: readShares(record),
    port_visibility: PortVisibilities.parse(record.fields.port_visibility),
    port_settings: PortSettingsByPort.parse(record.fields.port_settings),
    created_at_ms: record.createdAtMs,
    last_used_ms: time.parse(record.fields.last_used_ms),
    version: record.version,
  };
}

/** Checks whether the template was switched after the container was created. The next start then recreates it. */
export function hasNewTemplate({ template_id, state }: Pick<Space, "template_id" | "state">): boolean {
  return ![undefined, "", template_id].includes(state?.template_id);
}

/** The API's `state`, which describes the container alone; see `DerivedStatus`. `waiting`: the host is unreachable and has not accepted the last request. */
export type SpaceStatus = "stopped" | "starting" | "running" | "stopping" | "failed" | "waiting";

/** Derives the status from the desired and the observed state. */
export function statusOf({ wanted, state }: Pick<Space, "wanted" | "state">, isReached = true): SpaceStatus {
  const phase = state?.phase ?? "stopped";
  if (wanted.request !== (state?.request ?? "")) {
    if (!isReached) return "waiting";
    if (wanted.run) return "starting";
    return phase === "stopped" || phase === "failed" ? "stopped" : "stopping";
  }
  return phase === "restarting" ? "starting" : phase;
}
