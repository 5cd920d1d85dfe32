/** Reads and cancels a space's operations, also on a server that runs knot 0.4 and has no routes for them. */

import type { OperationReport } from "../../model/spaces/mod.ts";
import { hasCode, isUnknownRoute, type Remote, remoteOf, type ResponseOf } from "../client/remote.ts";
import { CommandFailure } from "../failure.ts";
import type { Io } from "../io/io.ts";
import { hasEnded } from "./progress.ts";
import { addressOf } from "./space.ts";

type SpaceState = ResponseOf<"GET /api/spaces/:id">;

/** A space and its operations. */
export interface SpaceActivity {
  readonly space: SpaceState;
  readonly operations: readonly OperationReport[];
}

/** The operations of one space. It keeps addressing that space if a recovery gives the name to another one. */
export class OperationsClient {
  readonly #remote: Remote;
  readonly #call: { readonly id: string; readonly errorPrefix: string };
  #isOldServer = false;

  private constructor(remote: Remote, id: string, errorPrefix: string) {
    this.#remote = remote;
    this.#call = { id, errorPrefix };
  }

  static async open(io: Io, name: string, errorPrefix: string): Promise<OperationsClient> {
    const remote = remoteOf(io), { space_id } = await remote.request("GET /api/spaces/:id", { id: name, errorPrefix });
    return new OperationsClient(remote, space_id, errorPrefix);
  }

  /**
   * Reads the operations before and after the space. One that ends can start the space, and a start begins a setup, so a
   * single read of each could miss both.
   */
  async read(): Promise<SpaceActivity> {
    const before = await this.#readOperations();
    const space = await this.#remote.request("GET /api/spaces/:id", this.#call);
    const operations = before.every(hasEnded) ? await this.#readOperations() : before;
    return { space, operations: [...operations, ...this.#isOldServer ? setupOnOldServer(space) : []] };
  }

  async cancel({ id: operation, kind }: OperationReport): Promise<void> {
    const errorPrefix = `Cannot cancel the ${kind}`;
    if (this.#isOldServer && kind !== "move") {
      throw new CommandFailure(`${errorPrefix}: the server needs knot 0.5 or later for that`);
    }
    const route = this.#isOldServer ? "move" : `operations/${encodeURIComponent(operation)}`;
    const response = await this.#remote.call({
      method: "DELETE",
      path: `${addressOf(this.#call.id)}/${route}`,
      errorPrefix,
    });
    await response.body?.cancel();
  }

  /** A failover can lead to a server of another release, so each read finds out again which routes exist. */
  async #readOperations(): Promise<readonly OperationReport[]> {
    const list = await this.#remote.request("GET /api/spaces/:id/operations", this.#call).catch((error) => {
      if (!isUnknownRoute(error)) throw error;
    });
    this.#isOldServer = !list;
    if (list) return list.operations;
    const reports = await Array.fromAsync(["move", "restore", "snapshot"] as const, async (kind) => {
      const report = await this.#remote.request(`GET /api/spaces/:id/${kind}`, this.#call).catch((error) => {
        if (!hasCode(error, "not_found", "operation_not_found", "route_not_found")) throw error;
      });
      if (!report) return [];
      const { reason, message, progress } = report, id = "move_id" in report ? report.move_id : kind;
      const phase = hasEnded(report) || report.phase === "pending" ? report.phase : "running";
      return [fromOldServer({ id, kind, phase, reason, message, step: progress?.step ?? "", progress })];
    });
    return reports.flat();
  }
}

function setupOnOldServer({ state, setup }: SpaceState): OperationReport[] {
  if (!setup || setup.status === "none" || state !== "running") return [];
  const { status, step, error: reason } = setup, phase = status === "succeeded" ? "done" : status;
  const message = `The setup ${
    phase === "done" ? "has finished" : phase === "failed" ? `failed. ${reason}` : "is running"
  }`;
  return [fromOldServer({ id: "setup", kind: "setup", phase, step, reason, message, progress: null, is_latest: true })];
}

function fromOldServer(fields: Partial<Record<keyof OperationReport, unknown>> & { phase: string }): OperationReport {
  const can_cancel = fields.kind === "move" && !hasEnded(fields);
  return { can_cancel, is_cancelling: false, is_latest: false, ...fields } as OperationReport;
}
