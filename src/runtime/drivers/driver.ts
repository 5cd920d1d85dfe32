import type { EgressEntry, HealthCheck, Job as ParsedJob, NomadJob } from "../../model/templates/mod.ts";
import type { PublishedPort } from "./container_spec.ts";
import type { DefaultLimits } from "./default_limits.ts";
import type { DiskUsage } from "./disk_usage.ts";
import type { Command, Process } from "./process.ts";

/** Driver names, as stored in records and announced to peers. */
export const DRIVER_NAMES = ["docker", "podman", "nomad", "kubernetes"] as const;

/** One of {@link DRIVER_NAMES}. */
export type DriverName = (typeof DRIVER_NAMES)[number];

/** Time between SIGTERM and SIGKILL unless the job sets its own. The same as Docker's default. */
export const STOP_GRACE_PERIOD_MS = 10_000;

/** The volume that holds knot's tools. No template may mount it. */
export const TOOLS_VOLUME = "knot-tools";

/** Product names for messages. */
export const DRIVER_TITLES: Readonly<Record<DriverName, string>> = {
  docker: "Docker",
  podman: "Podman",
  nomad: "Nomad",
  kubernetes: "Kubernetes",
};

/**
 * A runtime that runs spaces. Every call ends in bounded time or by its signal, and fails with {@link DriverError}.
 * A driver only lists and touches what this server may manage.
 */
export interface Driver {
  readonly name: DriverName;
  readonly capabilities: DriverCapabilities;
  /** The directory with the runtime's containers and volumes, if the last probe found it on this machine. */
  readonly storageDirectory?: string;
  /** The directory with images and containers' own files, if they are not in `storageDirectory`. */
  readonly layerDirectory?: string;
  /** The job keys whose limits the runtime does not enforce, such as `memory`. */
  readonly ignoredLimits?: readonly string[];
  /** If the runtime lacks some user and group IDs, a sentence that names those it has and how to get more. */
  readonly idRange?: string;
  /** Checks that the runtime is usable. Throws with the reason if it is not. */
  probe(): Promise<void>;
  /** Lists the instances of one space, or of all spaces in a single request. */
  instances(spaceId?: string): Promise<Instance[]>;
  /** Yields the IDs of spaces whose instances changed, until `signal` aborts or the connection drops. */
  changes(signal: AbortSignal): AsyncIterable<string>;
  /** Pulls the workload's image ahead of time. Absent if the runtime only pulls on demand. */
  prepare?(workload: Workload, options: PrepareOptions): Promise<void>;
  /** Returns the IDs that the images of a workload and its services have now, and "" for a missing one. Engines only. */
  imageIds?(workload: Workload): Promise<string[]>;
  /**
   * Creates an instance with its volumes, pulling the image if necessary. `instances()` lists it afterwards: as
   * `created` if it needs `start()`, otherwise as `pending` or `running`.
   */
  create(workload: Workload, options: CreateOptions): Promise<void>;
  /** Starts a `created` instance, or a `stopped` one if the driver keeps root filesystems. Idempotent. */
  start(instance: InstanceRef, space: SpaceIdentity): Promise<void>;
  /** Signals the instance's processes and kills them after the grace period. Keeps the volumes. Idempotent. */
  stop(instance: InstanceRef, options: { readonly gracePeriodMs: number }): Promise<void>;
  /** Removes an instance, even a running one. Keeps the volumes. Idempotent. */
  remove(instance: InstanceRef): Promise<void>;
  /** Executes a command. A missing program exits with 126 or 127. Closing the process does not end the command. */
  exec(instance: InstanceRef, command: Command): Promise<Process>;
  logs(instance: InstanceRef, options?: LogOptions): AsyncIterable<LogLine>;
  usage(instance: InstanceRef): Promise<Usage>;
  /** Extracts a tar archive into the instance's `/.knot`. Absent if the space's user can write there. */
  installTool?(instance: InstanceRef, tool: ToolArchive): Promise<void>;
  readonly files: DriverFiles;
  readonly volumes: DriverVolumes;
  /** Present if the runtime is shared. */
  readonly claims?: ClaimStore;
  /** Present if the driver enforces egress lists. */
  readonly gateways?: DriverGateways;
}

/**
 * Connects restricted instances to the network. Such an instance has no network of its own. Its only link leads to a
 * gateway, which passes what the space's egress list allows, so every failure leaves the space offline.
 *
 * `Driver.start()` connects the instance that it starts. These methods are for an instance that is already running.
 *
 * @example
 * ```ts
 * if ((await gateways.observe(instance, space)).kind !== "current") await gateways.connect(instance, space, options);
 * ```
 */
export interface DriverGateways {
  /** Compares the gateway of a running, restricted instance with `space.egress`. Changes nothing. */
  observe(instance: InstanceRef, space: Pick<SpaceIdentity, "egress">): Promise<GatewayStatus>;
  /**
   * Makes the gateway of a running, restricted instance enforce `space.egress`. Idempotent: a current gateway keeps its
   * connections. Any other is removed first, so the space is offline if this throws. May have to build the gateway's
   * image, which can take minutes and is announced through `onProgress`.
   */
  connect(instance: InstanceRef, space: SpaceIdentity, options: PrepareOptions): Promise<void>;
  /** Lists up to 100 destinations that the present gateway has denied, the latest first. Empty without a gateway. */
  denials(instance: InstanceRef): Promise<EgressDenial[]>;
}

/**
 * The state of a restricted instance's connection. `current`: the list is enforced, or it is empty and there is no
 * gateway. `outdated`: the gateway enforces other rules. `offline`: no gateway serves the instance, and `reason` is a
 * phrase such as "the gateway exited with code 137".
 */
export type GatewayStatus =
  | { readonly kind: "current" | "outdated" }
  | { readonly kind: "offline"; readonly reason: string };

/** A destination that a gateway has denied, such as `{ host: "pypi.org", protocol: "dns", count: 2 }`. */
export interface EgressDenial {
  /** A lowercase DNS name or an IPv4 address. The space chose it, but it has only letters, digits, `.`, `-` and `_`. */
  readonly host: string;
  /** `dns` is a denied lookup, which has no port. */
  readonly protocol: "dns" | "tcp" | "udp";
  readonly port?: number;
  readonly count: number;
}

/** Files to install under `/.knot`. */
export interface ToolArchive {
  /** The same for all versions of a tool, so that old ones can be removed. */
  readonly name: string;
  /** The directory of this version. */
  readonly id: string;
  /** Relative path of a directory that exists once the installation is complete. */
  readonly marker: string;
  /** Creates a tar archive whose entries are under the directory `prefix`. */
  readonly pack: (prefix: string) => ReadableStream<Uint8Array>;
}

/** Differences between runtimes that callers must respect. */
export interface DriverCapabilities {
  /** A stopped instance can start again with its files. Otherwise every start creates a new instance. */
  readonly keepsRootFilesystem: boolean;
  /** Several servers reach the same runtime, so a workload keeps running when its host server changes. */
  readonly shared: boolean;
  /**
   * The egress restrictions that `create()` accepts. `lists`: all of them. `none_only`: only the empty list, and only for
   * a job in the container format. `unsupported`: only open spaces.
   */
  readonly egress: "lists" | "none_only" | "unsupported";
}

/** Address of a space's container, allocation or pod. A space has two only during an update. */
export interface InstanceRef {
  readonly spaceId: string;
  readonly id: string;
  /** Makes `start()`, `exec()` and `logs()` address one of the instance's services. */
  readonly service?: string;
}

/** A container, allocation or pod, as the runtime reports it. */
export interface Instance extends InstanceRef {
  /**
   * `pending`: the runtime is starting it. `unknown`: its node does not respond. `removing`: it never runs again, and
   * has to be removed.
   */
  readonly state: "created" | "pending" | "running" | "stopping" | "stopped" | "removing" | "unknown";
  /** 0 unless the instance ran and has stopped. */
  readonly exitCode: number;
  /** Why it is pending, unknown or stopped, as a phrase: "out of memory (limit 32 MiB)". */
  readonly reason?: string;
  /** The three values of the {@link Workload} that it was created from. */
  readonly requestId: string;
  readonly specHash: string;
  readonly templateId: string;
  /** The server that created it. Only set by drivers that are not shared. */
  readonly serverId?: string;
  /** Its persistent volumes, those of services under their `servicePath()`; undefined if the driver cannot tell. */
  readonly volumes?: readonly MountedVolume[];
  /** It runs a dev container, which receives its commands and file copies. */
  readonly isRunner?: true;
  /** It was created with an egress list, and has no network of its own. Without this mark, it reaches everything. */
  readonly isRestricted?: true;
  /** Its published ports, with the host ports actually assigned. */
  readonly ports?: readonly PublishedPort[];
  /** Absent if its job has no services. */
  readonly services?: readonly ServiceInstance[];
}

/** A service as it was defined when its instance was created. */
export interface ServiceDefinition {
  readonly name: string;
  readonly image: string;
  readonly healthCheck?: HealthCheck;
}

/** A service as the runtime reports it. Schedulers restart a stopped one; on an engine, the caller does. */
export interface ServiceInstance extends ServiceDefinition, Pick<Instance, "exitCode" | "reason"> {
  readonly state: "pending" | "running" | "stopped";
}

/** A volume and its mount point. */
export interface MountedVolume {
  /** Name in the runtime. */
  readonly name: string;
  readonly target: string;
  /** Declared by the image's `VOLUME` rather than by the template. */
  readonly fromImage?: boolean;
}

/** The current name, owner and egress list of a space, which determine its network. */
export interface SpaceIdentity {
  readonly spaceId: string;
  readonly spaceName: string;
  readonly userId: string;
  /**
   * The only destinations that the space may reach: none if the list is empty, and all if it is absent. It is not part
   * of the job. One list can replace another in the same instance, but a change from or to open needs a new instance.
   */
  readonly egress?: readonly EgressEntry[];
  /** The container and volumes that the space had in upstream knot, which must not be in use at a start. */
  readonly predecessor?: { readonly containerId: string; readonly volumes: readonly string[] };
}

/** Everything needed to create an instance. */
export interface Workload extends SpaceIdentity {
  /** ID of the start or update request. */
  readonly requestId: string;
  readonly specHash: string;
  readonly templateId: string;
  /** Runtime names of the volumes to create if they are missing. The job's mounts already use these names. */
  readonly volumes: readonly string[];
  /** Sizes in bytes by runtime name, where the template sets them. */
  readonly volumeSizes?: Readonly<Record<string, number | undefined>>;
  readonly job: Job;
  /** Not part of the job, so changing them offers no update. */
  readonly defaultLimits?: DefaultLimits;
  /** For a temporary workload: the job of the space that it serves, and that space's ID if it must share its node. */
  readonly temporaryFor?: { readonly job: Job; readonly runningSpaceId?: string };
}

/** A rendered job. A driver rejects the kinds that it cannot run. */
export type Job = ContainerJob | NomadJob;

/** A job in the container format, which every driver runs. */
export interface ContainerJob extends ParsedJob {
  readonly kind: "container";
}

/** Options of {@link Driver.prepare}. */
export interface PrepareOptions {
  readonly signal: AbortSignal;
  readonly onProgress: (progress: PullProgress) => void;
}

/** Options of {@link Driver.create}. */
export interface CreateOptions extends PrepareOptions {
  /** The instance being updated. The driver stops it as late as possible, and keeps it for a rollback if it can. */
  readonly replaces?: InstanceRef;
  /** To be awaited right before `replaces` is stopped. Never rejects. */
  readonly beforeReplace?: () => Promise<void>;
  /** Durably records a volume for a directory that the image declares, and returns the volume's name. */
  readonly reserveImageVolume: (target: string) => Promise<string>;
}

/** File access as tar archives, by absolute path. A stopped instance is reachable if it keeps its root filesystem. */
export interface DriverFiles {
  /** Archives a file or directory. Entry names start with the path's base name. */
  read(instance: InstanceRef, path: string): Promise<ReadableStream<Uint8Array>>;
  /** Archives a mounted volume under one top-level directory. Present if `read()` may lose owners or see other mounts. */
  readVolume?(instance: InstanceRef, volume: MountedVolume): Promise<ReadableStream<Uint8Array>>;
  /** Extracts an archive into an existing directory. Never replaces a directory with a file or the reverse. */
  write(instance: InstanceRef, directory: string, archive: ReadableStream<Uint8Array>): Promise<void>;
  isDirectory(instance: InstanceRef, path: string): Promise<boolean>;
  /** Resolves the user of an instance without running anything in it. Undefined for root. */
  userOf?(instance: InstanceRef): Promise<{ readonly uid: number; readonly gid: number } | undefined>;
}

/** The persistent volumes that knot created in a runtime. */
export interface DriverVolumes {
  list(): Promise<SpaceVolume[]>;
  /** Deletes a volume and its contents. Idempotent. Fails while an instance uses it. */
  remove(name: string): Promise<void>;
  /** Measures volumes in bytes, omitting those of unknown size. Can take minutes. */
  sizes(): Promise<ReadonlyMap<string, number>>;
  /** Measures the disk that new volumes share, using the workload's image. Absent or undefined if that is unknown. */
  diskUsage?(access: Omit<VolumeAccess, "name">): Promise<DiskUsage | undefined>;
  /** Archives a volume of a stopped space as tar. Entry names start with `volume/`. */
  read(volume: VolumeAccess): Promise<ReadableStream<Uint8Array>>;
  /** Creates a volume if it is missing and extracts an archive from `read()`, preserving owners, modes and times. */
  write(volume: VolumeAccess, archive: ReadableStream<Uint8Array>): Promise<void>;
  /** Starts a temporary workload that mounts volumes of a space, which may be running. */
  startWorker(spec: WorkerSpec): Promise<VolumeWorker>;
  /**
   * Removes the temporary workloads that a crash has left behind: a space's workers with these purposes, and whatever
   * reads or writes these volumes. Returns the volumes that each worker mounted, by purpose. Absent on schedulers, where
   * such workloads have a deadline.
   */
  removeLeftovers?(spaceId: string, scope: LeftoverScope): Promise<Record<string, string[]>>;
  /**
   * Records in the runtime that a volume, which need not exist yet, has not received all of its files. The mark survives
   * a crash and does not depend on this server's database. Absent on schedulers.
   */
  markPartial?(name: string, spaceId: string): Promise<void>;
  /** Removes the mark of `markPartial()`. Idempotent. */
  markComplete?(name: string): Promise<void>;
}

/** The temporary workloads of one kind of operation. */
export interface LeftoverScope {
  readonly purposes: readonly string[];
  readonly volumes?: readonly string[];
}

/** A volume and the space that it was first created for. */
export interface SpaceVolume {
  readonly name: string;
  /** It has no storage yet, and so no files. The driver may replace it. */
  readonly isUnbound?: true;
  /** It has the mark of `DriverVolumes.markPartial()`. */
  readonly isPartial?: true;
  /** Distinguishes the volume from an earlier one of the same name. Absent if the runtime gives volumes no IDs. */
  readonly uid?: string;
  /** Undefined if the runtime created the volume implicitly. It may then belong to anyone. */
  readonly spaceId: string | undefined;
  /** The server that created it. Only set by drivers that are not shared. */
  readonly serverId?: string;
}

/** A volume to reach through a temporary workload. */
export interface VolumeAccess {
  readonly name: string;
  /** The space's workload, which supplies the image. */
  readonly workload: Workload;
  readonly signal: AbortSignal;
}

/** The volumes that a worker mounts, and the space that they belong to. */
export interface WorkerSpec {
  /** Up to 16 lowercase letters. A space has one worker per purpose, so a new one replaces what a crash left behind. */
  readonly purpose: string;
  /** The space's workload. The worker takes its image, and none of its privileges or devices. */
  readonly workload: Workload;
  /** Runtime names of volumes by mount point. */
  readonly volumes: Readonly<Record<string, string>>;
  /** `write` creates missing volumes. `read` requires them to exist. */
  readonly access: "read" | "write";
  /** Further volumes by mount point. They must exist, and are mounted read-only whatever `access` is. */
  readonly sources?: Readonly<Record<string, string>>;
  /**
   * Lets the worker reach what the workload's container would. It gets that container's user, environment, network,
   * egress list, DNS settings and extra hosts, and its host paths read-only. Only Docker and Podman support it.
   */
  readonly online?: boolean;
  readonly signal: AbortSignal;
}

/** A running worker, for `Driver.exec` and `Driver.installTool`. Disposing of it removes it, and never rejects. */
export interface VolumeWorker extends AsyncDisposable {
  readonly instance: InstanceRef;
}

/** Small documents stored in a shared runtime, with compare-and-swap. */
export interface ClaimStore {
  list(): Promise<StoredClaim[]>;
  read(key: string): Promise<StoredClaim | undefined>;
  /**
   * Writes `value` if the claim is still at `version`, and returns whether it was. An undefined version creates the
   * claim; an undefined value deletes it.
   */
  swap(key: string, version: string | undefined, value: string | undefined): Promise<boolean>;
}

/** An entry of a {@link ClaimStore}. */
export interface StoredClaim {
  readonly key: string;
  readonly version: string;
  readonly value: string;
}

/** Progress of an image pull, summed over all layers. */
export interface PullProgress {
  readonly doneBytes: number;
  /** Grows as the runtime discovers more layers. */
  readonly totalBytes: number;
}

/** A line of an instance's log. */
export interface LogLine {
  readonly stream: "stdout" | "stderr";
  /** RFC 3339 with nanoseconds. */
  readonly time: string;
  /** Without the line break. */
  readonly text: string;
  /** The line continues in the next entry. */
  readonly partial?: true;
}

/** Selection of log lines. */
export interface LogOptions {
  /** Number of lines from the end. Defaults to all. */
  readonly tail?: number;
  /** Keeps streaming new lines until `signal` aborts. */
  readonly follow?: boolean;
  readonly signal?: AbortSignal;
}

/** Current resource usage of an instance. */
export interface Usage {
  /** 100 is one full CPU. */
  readonly cpuPercent: number;
  readonly memoryBytes: number;
  /** 0 for no limit. */
  readonly memoryLimitBytes: number;
}

/** A failed driver operation. The message is shown to users. */
export class DriverError extends Error {
  override readonly name = "DriverError";
  /** `unavailable`: the runtime is unreachable. `transient`: a retry may succeed. `rejected`: a retry fails again. */
  readonly kind: "unavailable" | "transient" | "rejected";

  constructor(kind: DriverError["kind"], message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}
