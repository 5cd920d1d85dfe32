import { isDeepStrictEqual } from "node:util";
import { formatRfc3339, pause } from "../../base/mod.ts";
import { type LogLine, type LogOptions, scriptOutput } from "../drivers/mod.ts";
import type { Value } from "../../cluster/node/mod.ts";
import { maskRepositoryUrl, type PersonalSecrets } from "../../model/resources/mod.ts";
import {
  devContainerOf,
  encodeSetup,
  findSpace,
  isDevContainerSpace,
  isSetupDue,
  setupRunId,
  type Space,
  startId,
  statusOf,
} from "../../model/spaces/mod.ts";
import { inspectDevContainer, outerShell, readBackgroundOutput } from "./shell.ts";
import { SetupLogs } from "./setup_logs.ts";
import { INTERRUPTIONS, SetupRun, type SetupRunDeps } from "./setup_run.ts";

/** Shorter than the shortest idle timeout, so that a space is not stopped during its setup. */
const TOUCH_INTERVAL_MS = 20_000;
/** A dev container runs in a nested engine, which sends the host no event when it exits. */
const DEVCONTAINER_POLL_MS = 60_000;
const FOLLOW_INTERVAL_MS = 200;
/** Shorter than a page waits for the whole setup output. */
const BACKGROUND_TIMEOUT_MS = 1_500;
/** Longer lines of background output are cut off, after they have been masked. */
const BACKGROUND_LINE_LENGTH_MAX = 500;
/** Delay before another attempt to store a status, for example on a full disk. */
const WRITE_RETRY_MS = 5_000;

/** Dependencies of {@link Provisioner}. */
export interface ProvisionerDeps extends Omit<SetupRunDeps, "logs" | "store" | "signal" | "halt"> {
  readonly nodeId: string;
  readonly personalSecrets: Pick<PersonalSecrets, "onChange">;
  readonly idle: { touch(spaceId: string): void };
}

interface ActiveRun {
  readonly start: string | undefined;
  readonly request: string;
  /** Aborting one of these ends the run. After `halt` it does not clean up, because the space or the server stops. */
  readonly cancel: AbortController;
  readonly halt: AbortController;
  readonly finished: Promise<void>;
}

/**
 * Runs the setup of this server's spaces after each start, and after each request for a retry or a rebuild. It never
 * affects a space's phase.
 *
 * A step outlives its server, because it runs in the space. After a restart, the provisioner therefore kills the step of
 * an unfinished run before it reports that run as failed. Only a rebuild that has passed its commit point continues.
 */
export class Provisioner {
  readonly #deps: ProvisionerDeps;
  readonly #logs: SetupLogs;
  readonly #runs = new Map<string, ActiveRun>();
  readonly #closing = new AbortController();
  #unsubscribe: (() => void) | undefined;

  constructor(deps: ProvisionerDeps) {
    this.#deps = deps;
    this.#logs = new SetupLogs(deps);
  }

  start(): void {
    const { node, personalSecrets } = this.#deps;
    this.#closing.signal.addEventListener("abort", personalSecrets.onChange((userId) => this.#refreshSecrets(userId)));
    this.#unsubscribe = node.onChange(({ kind, id }) => {
      if (kind === "space") this.#check(id);
      if (kind === "user") this.#refreshGitFiles(id);
    });
    for (const { id } of [...node.list("space"), ...node.list("setup_log")]) this.#check(id);
    void this.#watchDevContainers();
  }

  /** Interrupts all runs. They stay `running` in their records, and the next start treats them as after a crash. */
  async close(): Promise<void> {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
    this.#closing.abort();
    for (const { halt } of this.#runs.values()) halt.abort(INTERRUPTIONS.restarted);
    await Promise.all(this.#runs.values().map(({ finished }) => finished));
  }

  /**
   * Yields the kept setup output of a space, and then that of the start commands which its setup has left running.
   * Following ends when no setup is running.
   */
  async *logs(spaceId: string, { tail = Infinity, follow, signal }: LogOptions): AsyncGenerator<LogLine> {
    const background = follow ? [] : await this.#backgroundOutput(spaceId, { tail, follow, signal });
    let last = this.#logs.read(spaceId).at(-1 - tail + background.length)?.sequence ?? 0;
    while (!signal?.aborted) {
      const isRunning = this.#runs.has(spaceId);
      for (const { sequence, time, text } of this.#logs.read(spaceId).filter((line) => line.sequence > last)) {
        last = sequence;
        yield { stream: "stdout", time, text: maskRepositoryUrl(text) };
      }
      if (!follow) return yield* background;
      if (!isRunning) return yield* await this.#backgroundOutput(spaceId, { tail, follow, signal });
      await pause(this.#deps.clock, FOLLOW_INTERVAL_MS, signal);
    }
  }

  /** Returns at most `tail` lines. A failure becomes a line, because the kept output is still worth showing. */
  async #backgroundOutput(spaceId: string, { tail = Infinity, follow, signal }: LogOptions): Promise<LogLine[]> {
    const { node, localSpaces, secrets, clock } = this.#deps, space = findSpace(node, spaceId);
    if (!space || !devContainerOf(space) || statusOf(space) !== "running" || this.#runs.has(spaceId)) return [];
    const limits = { signal, timeoutMs: follow ? undefined : BACKGROUND_TIMEOUT_MS };
    const lines = await Promise.try(() => readBackgroundOutput(outerShell(localSpaces.running(spaceId)), limits))
      .catch(({ message }: Error) => [{ time: formatRfc3339(clock.wallMs()), text: message }]);
    if (lines.length === 0 || tail === 0) return [];
    const mask = secrets.maskOf(spaceId);
    const shown = (text: string) =>
      maskRepositoryUrl(mask.apply(text)).slice(0, BACKGROUND_LINE_LENGTH_MAX).toWellFormed();
    return [{ time: lines[0].time, text: "==> Start commands in the background" }, ...lines].slice(-tail)
      .map(({ time, text }) => ({ stream: "stdout", time, text: shown(text) }));
  }

  #check(spaceId: string): void {
    const { node, nodeId, environments, secrets, log } = this.#deps;
    if (this.#unsubscribe === undefined) return;
    const space = findSpace(node, spaceId), active = this.#runs.get(spaceId);
    const start = space?.node_id === nodeId && statusOf(space) === "running" ? startId(space) : undefined;
    if (active !== undefined) return interruptIfDue(active, space, start);
    const report = (error: unknown) => log.error("Space setup failed unexpectedly", { spaceId, error });
    if (start === undefined) {
      environments.forget(spaceId);
      secrets.forget(spaceId);
    }
    if (space === undefined) return void this.#logs.delete(spaceId).catch(report);
    this.#logs.assignToOwner(space).catch(report);
    const isDue = start !== undefined && isSetupDue(space);
    if (!isDue && (space.node_id !== nodeId || space.setup.status !== "running")) return;
    const cancel = new AbortController(), halt = new AbortController();
    // Deferred, so that the run is registered before its first write triggers another check.
    const finished = Promise.resolve()
      .then(() => this.#run(space, { signal: AbortSignal.any([cancel.signal, halt.signal]), halt: halt.signal }))
      .finally(() => this.#runs.delete(spaceId))
      .then(() => this.#check(spaceId), report);
    const run = { start, request: space.setup_request, cancel, halt, finished };
    this.#runs.set(spaceId, run);
    if (start === undefined) return halt.abort(INTERRUPTIONS.restarted);
    interruptIfDue(run, space, start);
    if (!isDue && ["", "building"].includes(space.setup.rebuild)) cancel.abort(INTERRUPTIONS.restarted);
  }

  async #run(space: Space, { signal, halt }: Pick<SetupRunDeps, "signal" | "halt">): Promise<void> {
    const store: SetupRunDeps["store"] = (fields) => this.#store(space.space_id, fields, halt);
    const ended = new AbortController();
    void this.#keepAwake(space.space_id, ended.signal);
    const setup = await new SetupRun(space, { ...this.#deps, logs: this.#logs, store, signal, halt }).run()
      .finally(() => ended.abort());
    const isShuttingDown = this.#unsubscribe === undefined;
    if (setup.status !== "failed" || !isShuttingDown) await store({ setup: encodeSetup(setup) });
  }

  /** Publishes dev containers that have exited or been started again outside a setup. Never rejects. */
  async #watchDevContainers(): Promise<void> {
    const { node, nodeId, localSpaces, clock, log } = this.#deps, { signal } = this.#closing;
    while (await pause(clock, DEVCONTAINER_POLL_MS, signal).then(() => !signal.aborted)) {
      for (const { id } of node.list("space").filter(({ fields }) => fields.node_id === nodeId)) {
        const space = findSpace(node, id);
        if (!space || !isDevContainerSpace(space) || statusOf(space) !== "running" || this.#runs.has(id)) continue;
        try {
          const devcontainer = await inspectDevContainer(outerShell(localSpaces.running(id)));
          if (signal.aborted) return;
          if (isDeepStrictEqual(devcontainer, space.devcontainer)) continue;
          // The version keeps this from overwriting the result of a setup that has begun since.
          await node.write([{ op: "update", kind: "space", id, version: space.version, fields: { devcontainer } }]);
        } catch (error) {
          log.debug("Cannot inspect a dev container", { spaceId: id, error });
        }
      }
    }
  }

  /** Updates the Git files in a user's running spaces, so that open terminals gain and lose credentials immediately. */
  #refreshGitFiles(userId: string): void {
    const { node, environments, localSpaces, log } = this.#deps;
    for (const spaceId of environments.preparedSpaces()) {
      if (findSpace(node, spaceId)?.user_id !== userId) continue;
      Promise.try(() => environments.of(localSpaces.running(spaceId)))
        .then(({ error }) => error && Promise.reject(new Error(error)))
        .catch((error) => log.warn("Cannot update the Git credentials in a space", { spaceId, error }));
    }
  }

  /** Starts an empty command in a user's running spaces, so that open terminals gain and lose file secrets immediately. */
  #refreshSecrets(userId: string): void {
    const { node, nodeId, localSpaces, log } = this.#deps, { signal } = this.#closing;
    for (const { id: spaceId, fields } of node.list("space")) {
      const space = fields.user_id === userId && fields.node_id === nodeId ? findSpace(node, spaceId) : undefined;
      if (space === undefined || statusOf(space) !== "running") continue;
      localSpaces.whenRunning(spaceId, signal)
        .then((local) => scriptOutput(local.exec, ":", { operation: "link the secrets", signal }))
        .catch((error) => signal.aborted || log.warn("Cannot update the secrets in a space", { spaceId, error }));
    }
  }

  async #keepAwake(spaceId: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#deps.idle.touch(spaceId);
      await pause(this.#deps.clock, TOUCH_INTERVAL_MS, signal);
    }
  }

  async #store(id: string, fields: Record<string, Value>, signal: AbortSignal): Promise<void> {
    const { node, nodeId, clock } = this.#deps;
    while (findSpace(node, id)?.node_id === nodeId) {
      const outcome = await node.write([{ op: "update", kind: "space", id, fields }]);
      if (outcome.kind === "committed") return;
      if (signal.aborted) throw new Error(`Cannot store the setup status: ${outcome.kind}`);
      await pause(clock, WRITE_RETRY_MS, signal);
    }
  }
}

/** Ends a run whose space has stopped, or that a user has cancelled or superseded. */
function interruptIfDue(run: ActiveRun, space: Space | undefined, start: string | undefined): void {
  if (space === undefined || start !== run.start) return run.halt.abort(INTERRUPTIONS.stopped);
  const { status, rebuild, request } = space.setup;
  if (status === "running" && rebuild === "replacing" && request === run.request) return;
  if (space.setup_request !== run.request) run.cancel.abort(INTERRUPTIONS.superseded);
  else if (space.setup_cancelled === setupRunId(space)) run.cancel.abort(INTERRUPTIONS.cancelled);
}
