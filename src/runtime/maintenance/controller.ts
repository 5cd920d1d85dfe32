/** This server's side of drains: it runs its own, and responds to other servers that look for a target. */

import { withTimeout } from "../../base/mod.ts";
import { cordonWrite, isCordoned } from "../../model/spaces/mod.ts";
import { Drain, type DrainDeps } from "./drain.ts";
import {
  DrainInput,
  type DrainReport,
  START_SERVICE,
  STATUS_SERVICE,
  StatusRequest,
  TARGET_SERVICE,
  TargetQuery,
} from "./protocol.ts";
import { answerTargetQuery, type TargetDeps } from "./targets.ts";
import { loadProgress } from "./progress.ts";

const CLOSE_TIMEOUT_MS = 1_000;

/** Runs one drain at a time, and keeps the report of the last one. */
export class DrainController {
  readonly #deps: DrainDeps & TargetDeps;
  #drain: Drain | undefined;
  #finished: Promise<void> = Promise.resolve();

  constructor(deps: DrainDeps & TargetDeps) {
    this.#deps = deps;
    deps.links.serveCall(START_SERVICE, DrainInput, (input) => this.start(input));
    deps.links.serveCall(STATUS_SERVICE, StatusRequest, (request) => this.status(request));
    deps.links.serveCall(TARGET_SERVICE, TargetQuery, (query) => answerTargetQuery(deps, query));
  }

  /** Loads the latest drain, and continues it if a restart of this server has interrupted it. */
  resume(): void {
    const progress = loadProgress(this.#deps.node);
    if (progress === undefined) return;
    this.#drain = new Drain(this.#deps, progress);
    if (this.#drain.isRunning) this.#finished = this.#drain.run({ isResumed: true });
  }

  /** Starts a drain, or reports the one that is running. */
  async start(input: DrainInput): Promise<DrainReport> {
    const { node, nodeId } = this.#deps;
    // The requester's cordon may not have been replicated yet.
    if (!isCordoned(node, nodeId)) {
      const { kind } = await node.write([cordonWrite(node, nodeId, { is_cordoned: true })]);
      if (!isCordoned(node, nodeId)) throw new Error(`The server cannot record its cordon (${kind})`);
    }
    if (!this.#drain?.isRunning) {
      this.#drain = Drain.create(this.#deps, input);
      this.#finished = this.#drain.run({ isResumed: false });
    }
    return this.#drain.report();
  }

  /** Returns the report of the latest drain, after cancelling it if requested. */
  async status({ cancel }: { readonly cancel: boolean }): Promise<DrainReport | null> {
    if (cancel) await this.#drain?.cancel();
    return this.#drain?.report() ?? null;
  }

  async close(): Promise<void> {
    this.#drain?.suspend();
    await withTimeout(this.#deps.clock, CLOSE_TIMEOUT_MS, this.#finished);
  }
}
