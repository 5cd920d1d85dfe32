/** The one status of a space that lists, pages, filters, the CLI and metrics show. It is derived, and never stored. */
import { z } from "zod";
import type { Node } from "../../cluster/node/mod.ts";
import { offlineReasonOf } from "./egress.ts";
import { fullDiskWarning, hostStateOf } from "./host_state.ts";
import { isOngoing, OPERATION_LABELS, type RecordedOperation } from "./operation.ts";
import { recordedOperations } from "./operations.ts";
import { currentReasonOf, RESTART_NOTICE } from "./reason.ts";
import { servicesOf } from "./services.ts";
import { describeSetupFailure, isSetUp, setupOf } from "./setup.ts";
import { SETUP_STEP_TITLES, type SetupStep } from "./setup_state.ts";
import { blockedByRestore } from "./snapshot_state.ts";
import { isDevContainerSpace, type Space, type SpaceStatus, statusOf } from "./space.ts";
import { removedHostAdvice } from "./stranded.ts";
import { isUpdating } from "./updates.ts";
import { describeVolumeLoss, volumeLossOf } from "./volume_state.ts";

const Severity = z.enum(["ok", "busy", "off", "warning", "error"]);

/** The label and severity of each status. Only `running` means that nothing is known to be wrong. */
export const STATUSES = {
  running: { label: "Running", severity: "ok" },
  stopped: { label: "Stopped", severity: "off" },
  starting: { label: "Starting", severity: "busy" },
  stopping: { label: "Stopping", severity: "busy" },
  updating: { label: "Updating", severity: "busy" },
  setting_up: { label: OPERATION_LABELS.setup, severity: "busy" },
  rebuilding: { label: OPERATION_LABELS.rebuild, severity: "busy" },
  moving: { label: OPERATION_LABELS.move, severity: "busy" },
  restoring: { label: OPERATION_LABELS.restore, severity: "busy" },
  forking: { label: OPERATION_LABELS.fork, severity: "busy" },
  recovering: { label: OPERATION_LABELS.recovery, severity: "busy" },
  waiting: { label: "Waiting", severity: "warning" },
  unreachable: { label: "Unreachable", severity: "warning" },
  offline: { label: "Offline", severity: "warning" },
  unhealthy: { label: "Unhealthy", severity: "warning" },
  degraded: { label: "Degraded", severity: "warning" },
  setup_cancelled: { label: "Setup cancelled", severity: "warning" },
  setup_failed: { label: "Setup failed", severity: "error" },
  rebuild_failed: { label: "Rebuild failed", severity: "error" },
  failed: { label: "Failed", severity: "error" },
} as const satisfies Record<string, { label: string; severity: z.output<typeof Severity> }>;

/** A key of {@link STATUSES}. */
export type StatusCode = keyof typeof STATUSES;

/**
 * What a user needs to know about a space at a glance.
 *
 * A space's `state` only describes its container, so it is `running` even if the dev container could not be built or the
 * database keeps crashing. The status also takes the setup, services, health check, operations and host into account. If
 * several things are wrong, it names the most fundamental one.
 *
 * @example A running container whose service exits
 * ```json
 * { "code": "degraded", "label": "Degraded", "severity": "warning", "reason": "Service \"db\": exited with code 1" }
 * ```
 */
export const DerivedStatus = z.object({
  code: z.string().describe(`One of ${Object.keys(STATUSES).join(", ")}. Later releases may add codes`),
  label: z.string(),
  severity: Severity,
  reason: z.string().describe('What is wrong or in progress, or ""'),
});
/** The derived status of a space. */
export type DerivedStatus = Readonly<z.output<typeof DerivedStatus> & { code: StatusCode }>;

type StatusNode = Pick<Node, "get" | "isKnown" | "status" | "agreedWallMs">;
type Finding = readonly [code: StatusCode, reason: string];

/** A snapshot does not affect the space. */
const OPERATION_CODES: Readonly<Partial<Record<RecordedOperation["kind"], StatusCode>>> = {
  move: "moving",
  restore: "restoring",
  fork: "forking",
  recovery: "recovering",
  setup: "setting_up",
  rebuild: "rebuilding",
};

/** Returns a function that derives the status of spaces. It reads the cluster's members once, so keep it only briefly. */
export function statusReader(node: StatusNode, clusterStatus = node.status()): (space: Space) => DerivedStatus {
  const cluster = { status: () => clusterStatus };
  return (space) => {
    const [code, reason] = findStatus(node, cluster, space);
    return { code, ...STATUSES[code], reason };
  };
}

/** Checks whether a status needs a user's attention. */
export function isProblem({ severity }: Pick<DerivedStatus, "severity">): boolean {
  return severity === "warning" || severity === "error";
}

function findStatus(node: StatusNode, cluster: Pick<Node, "status">, space: Space): Finding {
  const isReached = hostStateOf(cluster, space) === "reachable", state = statusOf(space, isReached);
  const operations = recordedOperations(node, space), reason = currentReasonOf(node, space);
  const ongoing = operations.find((operation) => isOngoing(operation) && operation.kind in OPERATION_CODES);
  if (!isReached) {
    const code = isActive(state) ? "unreachable" : ongoing ? "waiting" : state;
    const unreachable = "The space's server is unreachable.";
    return [code, removedHostAdvice(cluster, space) ?? (code === "failed" && reason || unreachable)];
  }
  const host = cluster.status().members.find(({ id }) => id === space.node_id);
  const drivers = host?.metadata?.services?.drivers, engine = space.state?.engine;
  if (isActive(state) && engine && drivers && !drivers.includes(engine)) {
    return ["unreachable", `The space's server cannot reach its runtime, ${engine}.`];
  }
  const offline = state === "running" && offlineReasonOf(space);
  if (offline) return ["offline", `The space has no network connection: ${offline}`];
  if (ongoing !== undefined) {
    const isSetup = ongoing.kind === "setup" || ongoing.kind === "rebuild";
    const step = isSetup ? SETUP_STEP_TITLES[ongoing.step as SetupStep] ?? "" : "";
    if (!isSetup || state === "running") return [OPERATION_CODES[ongoing.kind]!, step];
  }
  if (state === "running") return problemOf(node, space, operations) ?? hostProblemOf(space, host) ?? [state, reason];
  if (state !== "stopped") return [state, reason];
  const withoutFiles = blockedByRestore(space);
  return withoutFiles ? ["failed", withoutFiles] : [isUpdating(space) ? "updating" : "stopped", reason];
}

function isActive(state: SpaceStatus): boolean {
  return state === "running" || state === "starting" || state === "stopping";
}

/** Finds what is wrong inside a running space. */
function problemOf(node: StatusNode, space: Space, operations: readonly RecordedOperation[]): Finding | undefined {
  const { setup, state } = space, summary = setupOf(node, space), reason = currentReasonOf(node, space);
  if (summary.status === "failed" && !isSetUp(setup)) {
    const isRebuild = operations.some(({ kind }) => kind === "rebuild");
    const code = setup.cancelled ? "setup_cancelled" : isRebuild ? "rebuild_failed" : "setup_failed";
    return [code, describeSetupFailure(summary)];
  }
  if (isDevContainerSpace(space) && space.devcontainer === null) {
    return ["degraded", "The dev container is not running. Run the setup again to start it."];
  }
  const startError = isDevContainerSpace(space) && space.devcontainer?.start_error;
  if (startError) return ["degraded", `${startError}. See the setup's output, then run the setup again.`];
  if (state?.health === "unhealthy") return ["unhealthy", reason];
  const services = servicesOf(space).filter((service) => service.reason !== "");
  if (services.length > 0) {
    return ["degraded", services.map(({ name, reason }) => `Service "${name}": ${reason}`).join(". ")];
  }
  // Any other reason comes from a scheduler that has lost contact with the space's node.
  const isHarmless = !state?.reason || reason.startsWith(RESTART_NOTICE) || state.health === "unchecked";
  return isHarmless ? undefined : ["degraded", reason];
}

function hostProblemOf(space: Space, host: Parameters<typeof fullDiskWarning>[0]): Finding | undefined {
  const loss = volumeLossOf(space), reason = loss ? describeVolumeLoss(loss) : fullDiskWarning(host);
  return reason === "" ? undefined : ["degraded", reason];
}
