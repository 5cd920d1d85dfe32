import type { RegistryLogin } from "../container_spec.ts";
import {
  type ClaimStore,
  DriverError,
  type Instance,
  type InstanceRef,
  type LogLine,
  type LogOptions,
  type SpaceVolume,
  type Workload,
} from "../driver.ts";
import { type ApiClient, ignoreStatus } from "../scheduler/api_client.ts";
import { jsonLines } from "../scheduler/lines.ts";
import {
  type ExecChannel,
  type ExecRequest,
  type Scheduler,
  type Submission,
  WATCH_RENEWAL_MS,
  workloadName,
} from "../scheduler/scheduler.ts";
import { withoutNetwork } from "../without_network.ts";
import { nomadApi, type NomadSettings } from "./api.ts";
import { containerJobSpec } from "./container_job.ts";
import { execChannel } from "./exec_channel.ts";
import { hclJobSpec } from "./hcl_job.ts";
import { type JobSpec, mainTask, managedJob, META, NS_PER_MS } from "./job.ts";
import {
  type Allocation,
  currentAllocation,
  jobInstance,
  type JobStub,
  type Placement,
  placementFailure,
} from "./job_status.ts";
import { taskLog, type TaskRef } from "./logs.ts";
import { rejectUnconfirmedStop } from "./lost_client.ts";
import { rejectRunningPredecessor } from "./predecessor.ts";
import { VariableStore } from "./variables.ts";
import { NomadVolumes } from "./volumes.ts";

const JOB_PREFIX = workloadName("");

interface EventBatch {
  readonly Index?: number;
  readonly Events?: ReadonlyArray<{ readonly Key: string; readonly FilterKeys?: readonly string[] | null }>;
}

/** Runs each space as a Nomad service job. */
export class Nomad implements Scheduler {
  readonly name = "nomad";
  readonly claims: ClaimStore;
  readonly #settings: NomadSettings;
  readonly #clusterId: () => string;
  readonly #api: ApiClient;
  readonly #volumes: NomadVolumes;

  constructor(settings: NomadSettings, { clusterId }: { clusterId: () => string }) {
    this.#settings = settings;
    this.#clusterId = clusterId;
    this.#api = nomadApi(settings);
    this.#volumes = new NomadVolumes(this.#api, { clusterId, namespace: settings.namespace });
    this.claims = new VariableStore(this.#api, () => `knot/${clusterId()}/claims/`);
  }

  async probe(): Promise<void> {
    this.#clusterId();
    const operation = `list the jobs of namespace "${this.#settings.namespace}"`;
    await this.#api.json({ operation, path: "/jobs", query: { prefix: JOB_PREFIX, per_page: "1" } });
  }

  async instances(spaceId?: string): Promise<Instance[]> {
    const jobs = await this.#jobs(spaceId);
    if (jobs.length === 0) return [];
    const allocations = spaceId === undefined ? await this.#allAllocations() : undefined;
    const instances: Instance[] = [];
    for (const job of jobs) {
      const allocation = allocations
        ? currentAllocation(job, allocations.get(job.ID) ?? [])
        : await this.#allocationWithPorts(job);
      const instance = jobInstance(job, allocation);
      if (instance !== undefined) {
        instances.push(allocation ? instance : { ...instance, reason: await this.#whyQueued(job) });
      }
    }
    return instances;
  }

  async *changes(signal: AbortSignal): AsyncIterable<string> {
    let index = 0;
    let renewal: AbortSignal;
    do {
      renewal = AbortSignal.timeout(WATCH_RENEWAL_MS);
      const batches = jsonLines<EventBatch>(this.#api.stream({
        operation: "stream events",
        path: "/event/stream",
        query: { namespace: "*", topic: ["Job", "Allocation", "Evaluation"], index: `${index}` },
        signal: AbortSignal.any([signal, renewal]),
      }));
      for await (const { Index, Events = [] } of batches) {
        index = Index ?? index;
        const keys = new Set(Events.flatMap(({ Key, FilterKeys }) => [Key, ...FilterKeys ?? []]));
        for (const key of keys) if (key.startsWith(JOB_PREFIX)) yield key.slice(JOB_PREFIX.length);
      }
    } while (renewal.aborted && !signal.aborted);
  }

  async translate(workload: Workload): Promise<Submission> {
    await rejectRunningPredecessor(this.#api, workload);
    const parse = (JobHCL: string) =>
      this.#api.json<JobSpec>({ operation: "parse the job", method: "PUT", path: "/jobs/parse", body: { JobHCL } });
    const source = workload.job.kind === "container"
      ? containerJobSpec(
        workload.egress ? { ...workload.job, container: withoutNetwork(workload.job.container) } : workload.job,
        this.#settings.dc,
        workload.defaultLimits,
      )
      : await hclJobSpec(workload.job, parse);
    const job = managedJob(source, workload, this.#clusterId());
    await this.#validate(job);
    const { image, auth } = mainTask(job).task.Config ?? {};
    return {
      image: typeof image === "string"
        ? { name: image, pull: "missing", login: (auth as RegistryLogin[] | undefined)?.[0] }
        : undefined,
      createVolumes: async (names) => {
        for (const name of names) await this.#volumes.create(name, workload, job);
      },
      submit: async () => await this.#register(await this.#volumes.attach(job, workload.volumes)),
    };
  }

  /** The grace period is the job's `kill_timeout`. The job is not purged: Nomad collects it, and purging can crash 1.11. */
  async terminate(instance: InstanceRef): Promise<void> {
    const job = await this.#jobOf(instance);
    if (job === undefined || job.Stop) return;
    await this.#api.json({
      operation: "stop the job",
      method: "DELETE",
      path: `/job/${job.ID}`,
      query: { namespace: job.Namespace },
    });
  }

  stopAdvice(): string {
    return "The stop completes when the container has exited, or when Nomad reports its client as disconnected";
  }

  async openExec(instance: InstanceRef, { argv, tty }: ExecRequest): Promise<ExecChannel> {
    const { allocationId, namespace, task } = await this.#taskOf(instance);
    const query = { namespace, task, tty: `${tty}`, command: JSON.stringify(argv) };
    return execChannel(
      await this.#api.socket({
        operation: "execute a command",
        path: `/client/allocation/${allocationId}/exec`,
        query,
      }),
    );
  }

  async *logs(instance: InstanceRef, options: LogOptions = {}): AsyncIterable<LogLine> {
    yield* taskLog(this.#api, await this.#taskOf(instance), options);
  }

  listVolumes(): Promise<SpaceVolume[]> {
    return this.#volumes.list();
  }

  removeVolume(name: string): Promise<void> {
    return this.#volumes.remove(name);
  }

  [Symbol.dispose](): void {
    this.#api[Symbol.dispose]();
  }

  async #validate(job: JobSpec): Promise<void> {
    const { region } = this.#settings;
    if (job.Region && job.Region !== "global" && job.Region !== region) {
      const regions = region
        ? [region]
        : await this.#api.json<string[]>({ operation: "list regions", path: "/regions" });
      if (regions.join() !== job.Region) {
        throw new DriverError(
          "rejected",
          `The job names the region "${job.Region}". Remove it, or set "server.nomad.region" to it`,
        );
      }
    }
    const { Error: problem } = await this.#api.json<{ Error?: string }>({
      operation: "validate the job",
      method: "PUT",
      path: "/validate/job",
      query: this.#scopeOf(job),
      body: { Job: job },
    });
    if (problem) throw new DriverError("rejected", `Nomad rejected the job: ${problem.replace(/\s+/g, " ").trim()}`);
  }

  async #register(job: JobSpec): Promise<void> {
    const request = { operation: "register the job", path: `/job/${job.ID}`, query: this.#scopeOf(job) };
    const previous = await ignoreStatus([404], this.#api.json<JobStub>(request));
    if (previous?.Stop === false) throw new DriverError("transient", `Nomad job ${job.ID} already exists`);
    if (previous && Object.keys(mainTask(job).group.Volumes ?? {}).length > 0) {
      await rejectUnconfirmedStop(this.#api, previous);
    }
    const body = { Job: job, EnforceIndex: true, JobModifyIndex: previous?.JobModifyIndex ?? 0 };
    await this.#api.json({ ...request, method: "PUT", body });
  }

  #scopeOf(job: Pick<JobSpec, "Namespace">): { namespace: string } {
    return { namespace: job.Namespace || this.#settings.namespace };
  }

  /** Lists the cluster's jobs in all namespaces that the token can read, since a template may name its own. */
  async #jobs(spaceId?: string): Promise<JobStub[]> {
    const prefix = workloadName(spaceId ?? "");
    const jobs = await this.#api.json<JobStub[]>({
      operation: "list jobs",
      path: "/jobs",
      query: { namespace: "*", meta: "true", prefix },
    });
    const clusterId = this.#clusterId();
    return jobs.filter(({ ID, Meta }) =>
      Meta?.[META.cluster] === clusterId && (spaceId === undefined || ID === prefix)
    );
  }

  async #jobOf({ spaceId, id }: InstanceRef): Promise<JobStub | undefined> {
    return (await this.#jobs(spaceId)).find(({ Meta }) => Meta?.[META.instance] === id);
  }

  async #allAllocations(): Promise<Map<string, Allocation[]>> {
    const query = { namespace: "*", resources: "true", filter: `JobID matches "^${JOB_PREFIX}"` };
    return Map.groupBy(
      await this.#api.json<Allocation[]>({ operation: "list allocations", path: "/allocations", query }),
      ({ JobID }) => JobID,
    );
  }

  async #allocationOf(job: JobStub): Promise<Allocation | undefined> {
    const request = { operation: "list allocations", path: `/job/${job.ID}/allocations`, query: this.#scopeOf(job) };
    return currentAllocation(job, await this.#api.json<Allocation[]>(request));
  }

  async #allocationWithPorts(job: JobStub): Promise<Allocation | undefined> {
    const stub = await this.#allocationOf(job);
    if (stub?.ClientStatus !== "running" || job.Stop) return stub;
    return await this.#api.json({
      operation: "read the allocation",
      path: `/allocation/${stub.ID}`,
      query: this.#scopeOf(job),
    });
  }

  async #taskOf(instance: InstanceRef): Promise<TaskRef> {
    const job = await this.#jobOf(instance);
    const allocation = job && await this.#allocationOf(job);
    if (!job || !allocation) throw new DriverError("rejected", "The space is not running. Start it first");
    return {
      namespace: job.Namespace,
      allocationId: allocation.ID,
      task: instance.service ?? job.Meta![META.task],
      createdAtMs: allocation.CreateTime / NS_PER_MS,
    };
  }

  async #whyQueued(job: JobStub): Promise<string | undefined> {
    const request = { operation: "list evaluations", path: `/job/${job.ID}/evaluations`, query: this.#scopeOf(job) };
    const evaluations = await this.#api.json<Array<Placement & { CreateIndex: number }>>(request);
    return evaluations.filter(({ CreateIndex }) => CreateIndex >= job.JobModifyIndex)
      .sort((a, b) => b.CreateIndex - a.CreateIndex).map(placementFailure).find((reason) => reason !== undefined);
  }
}
