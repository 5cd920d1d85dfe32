import { createHash } from "node:crypto";
import { type Clock, pause } from "../../../base/mod.ts";
import type { ClaimStore, Driver, Instance, InstanceRef, SpaceVolume, Workload } from "../driver.ts";
import type { Process } from "../process.ts";
import type { JobImage } from "../worker.ts";

/** The directory into which knot installs its agent and the browser editor. */
export const TOOLS_DIRECTORY = "/.knot";
/** Watches are reopened at this interval, which also recovers from a silently dropped connection. */
export const WATCH_RENEWAL_MS = 5 * 60_000;

/** The operations that differ between Nomad and Kubernetes. `SchedulerDriver` builds a full driver on them. */
export interface Scheduler extends Pick<Driver, "probe" | "instances" | "changes" | "logs">, Disposable {
  readonly name: "nomad" | "kubernetes";
  readonly claims: ClaimStore;
  /** Translates and validates a workload without changing anything. */
  translate(workload: Workload): Promise<Submission>;
  /** Requests that an instance stop and disappear, without waiting. Never affects a newer instance of the space. */
  terminate(instance: InstanceRef): Promise<void>;
  /** The remedy to show users for an instance that does not stop. */
  stopAdvice(instance: InstanceRef): string;
  openExec(instance: InstanceRef, request: ExecRequest): Promise<ExecChannel>;
  listVolumes(): Promise<SpaceVolume[]>;
  removeVolume(name: string): Promise<void>;
}

/** A workload in the scheduler's own format. */
export interface Submission {
  /** The image of the space's main container; undefined if it does not run in one. */
  readonly image: JobImage | undefined;
  /** Creates those of the named volumes that are missing, where the workload can mount them. */
  createVolumes(names: readonly string[]): Promise<void>;
  /** Creates the instance. Its volumes must exist, and the space must have no other instance. */
  submit(signal?: AbortSignal): Promise<void>;
}

/** A command for a scheduler's exec API, which takes no user, directory or environment. */
export interface ExecRequest {
  readonly argv: readonly string[];
  readonly tty: boolean;
}

/** A raw exec connection. Its output may be truncated and its exit code wrong, so only `exec.ts` uses it. */
export interface ExecChannel extends Omit<Process, "exitCode"> {
  /** The error that the scheduler reported, once `output` has ended. Empty if there was none. */
  failure(): string;
}

/** Returns the name of a space's job or pod. Being fixed, it rules out a second instance. */
export function workloadName(spaceId: string): string {
  return `knot-${spaceId}`;
}

/** Derives a DNS label from any name, unique per cluster and still recognizable. */
export function objectName(clusterId: string, name: string): string {
  const hash = createHash("sha256").update(`${clusterId}/${name}`).digest("hex").slice(0, 16);
  return `knot-${name.toLowerCase().replace(/[^a-z\d]+/g, "-").slice(-41)}-${hash}`;
}

/** Splits an entry such as `KEY=value` at the first separator. */
export function splitEntry(entry: string, separator: string): [string, string] {
  const [key, ...rest] = entry.split(separator);
  return [key, rest.join(separator)];
}

/** Yields a space's current instance at growing intervals of up to a second, while a caller waits for a change. */
export async function* pollInstance(
  scheduler: Pick<Scheduler, "instances">,
  spaceId: string,
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
): AsyncGenerator<Instance | undefined> {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  for (let delayMs = 100; clock.monotonicMs() < deadlineMs; delayMs = Math.min(delayMs * 1.2, 1_000)) {
    yield (await scheduler.instances(spaceId)).at(0);
    await pause(clock, delayMs);
  }
}
