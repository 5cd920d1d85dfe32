import type { Node } from "../../cluster/node/mod.ts";
import type { AuditService, Principal, UpdateOutcome } from "../../model/accounts/mod.ts";
import {
  cancelOperation,
  hostStateOf,
  isOngoing,
  type Operation,
  type OperationReport,
  operationsOf,
  pendingSeedOf,
  SETUP_STEP_TITLES,
  type SetupStep,
  type Space,
} from "../../model/spaces/mod.ts";
import type { MoveProgress, MoveService } from "../moves/mod.ts";
import type { Snapshots } from "../snapshots/mod.ts";

const REQUEST_REGISTERS: Readonly<Record<Operation["kind"], keyof Space>> = {
  move: "move",
  snapshot: "snapshot_request",
  restore: "restore",
  fork: "restore",
  recovery: "restore",
  setup: "setup_request",
  rebuild: "setup_request",
};

/** Dependencies of {@link OperationService}. */
export interface OperationServiceDeps {
  readonly node: Node;
  readonly audit: Pick<AuditService, "record">;
  readonly moves: Pick<MoveService, "report">;
  readonly snapshots: Pick<Snapshots, "status">;
}

/** What the module that executes an operation reports about it. */
interface Activity {
  readonly message: string;
  readonly progress: (Omit<MoveProgress, "step"> & { readonly step: string }) | null;
}

/** Reports and cancels the operations of spaces. Works on any server. */
export class OperationService {
  readonly #deps: OperationServiceDeps;

  constructor(deps: OperationServiceDeps) {
    this.#deps = deps;
  }

  /** Lists a space's operations, with the live progress of the ongoing ones. The caller authorizes. */
  report(space: Space): Promise<OperationReport[]> {
    const { node } = this.#deps, operations = operationsOf(node, space), isLatest = latestOf(node, space, operations);
    return Promise.all(
      operations.map(async (operation): Promise<OperationReport> => {
        const { message, progress } = await this.#activityOf(space, operation), { kind } = operation;
        // Only the host knows that it has begun a snapshot. A pending fork shows the progress of its source's snapshot.
        const phase = kind === "snapshot" && progress ? "running" : operation.phase;
        return {
          ...operation,
          phase,
          step: progress?.step ?? operation.step,
          progress: progress && { done_bytes: progress.done_bytes, total_bytes: progress.total_bytes },
          is_latest: isLatest(operation),
          message: this.#describeInterruption(space, operation) ?? message,
        };
      }),
    );
  }

  /** Requests the cancellation of an operation; see `cancelOperation()`. */
  cancel(principal: Principal, space: Space, operationId: string): Promise<UpdateOutcome> {
    return cancelOperation(this.#deps, principal, space, operationId);
  }

  async #activityOf(space: Space, operation: Operation): Promise<Activity> {
    const { moves, snapshots: { status } } = this.#deps, { kind } = operation;
    if (kind === "setup" || kind === "rebuild") return { message: describeSetup(operation), progress: null };
    if (kind === "move") return (await moves.report(space))!;
    return (await (kind === "snapshot" ? status.snapshotReport(space) : status.restoreReport(space)))!;
  }

  /** Describes a cancellation or an unreachable host, in the same words for every kind. */
  #describeInterruption(space: Space, operation: Operation): string | undefined {
    const { kind, phase, reason, is_cancelling } = operation;
    if (phase === "cancelled") return `The ${kind} was cancelled${reason && `. ${reason}`}`;
    if (!isOngoing(operation)) return undefined;
    if (hostStateOf(this.#deps.node, space) === "reachable") {
      return is_cancelling ? `Cancelling the ${kind}` : undefined;
    }
    return `Waiting for the space's host, which is unreachable${is_cancelling ? `, to cancel the ${kind}` : ""}`;
  }
}

/** Returns a function that tells whether an operation is what a user requested last, going by the registers' timestamps. */
function latestOf(node: Node, space: Space, operations: readonly Operation[]): (operation: Operation) => boolean {
  const record = node.get("space", space.space_id), timeOf = (register: string) => record?.timestampOf(register) ?? "";
  // A move or restore that restarts the space is not a request of its own. The start of a fork waits for its files.
  const isUsers = !operations.some(({ id }) => id === space.wanted.request) && !pendingSeedOf(space);
  const startOrStop = isUsers ? timeOf("wanted") : "";
  const requestTime = ({ kind }: Operation): string => {
    const time = timeOf(REQUEST_REGISTERS[kind]);
    return kind === "setup" && space.wanted.run && startOrStop > time ? startOrStop : time;
  };
  const newest = [startOrStop, ...operations.map(requestTime)].sort().at(-1);
  return (operation) => requestTime(operation) === newest;
}

function describeSetup({ kind, phase, step, reason }: Operation): string {
  if (phase === "done") return `The ${kind} has finished`;
  if (phase === "failed") return `The ${kind} failed. ${reason}`;
  return SETUP_STEP_TITLES[step as SetupStep] ?? `Waiting for the ${kind} to begin`;
}
