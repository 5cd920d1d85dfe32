import type { ContainerSpec, PublishedPort, RegistryLogin } from "../container_spec.ts";
import type { LogLine, LogOptions, MountedVolume, PullProgress, ToolArchive, Usage } from "../driver.ts";
import type { Command, Process } from "../process.ts";

/** The engines that implement Docker's API. */
export type EngineName = "docker" | "podman";

/** An engine's description of itself. */
export interface EngineInfo {
  readonly version: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  /** Host name and data directory, which reveal two addresses of one engine. "" if unknown. */
  readonly identity: string;
  readonly storage?: {
    /** Its data directory, which holds the volumes. */
    readonly directory: string;
    /** The directory with images and containers' own files, if it is another one. */
    readonly layerDirectory?: string;
    /** The directories are on this machine. */
    readonly isLocal: boolean;
  };
  /** The job keys whose limits the engine does not enforce, such as `memory`. */
  readonly ignoredLimits?: readonly string[];
  /** For rootless Podman, a sentence that names the user and group IDs that its containers can use. */
  readonly idRange?: string;
}

/** A container as the engine lists it. */
export interface Container {
  readonly id: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** `removing`: removal has begun or was interrupted. The container never runs again. */
  readonly state: "created" | "running" | "stopping" | "stopped" | "removing";
  /** 0 unless it ran and has stopped. */
  readonly exitCode: number;
  readonly volumes: readonly MountedVolume[];
  /** Empty unless it is running. */
  readonly ports: readonly PublishedPort[];
}

/** A volume to read or write, and a local image with a shell for the helper container. */
export interface HelperSpec {
  readonly name: string;
  readonly image: string;
  readonly signal: AbortSignal;
}

/** A container with the fields that only an inspection returns. */
export interface ContainerDetails extends Container {
  /** `USER[:GROUP]`, or "" for root. */
  readonly user: string;
  /** The first word of its command. */
  readonly program: string;
  readonly imageId: string;
  /** The engine's timestamp of its latest start. */
  readonly startedAt: string;
  /** The name by which it was created. With the containerd image store, the ID is gone once that name is rebuilt. */
  readonly imageName?: string;
  readonly readOnlyTargets?: readonly string[];
  /** The mount points of host directories. */
  readonly bindTargets: readonly string[];
  readonly networkMode: string;
  readonly networks: ReadonlyArray<{ readonly id: string; readonly name: string; readonly aliases: readonly string[] }>;
  readonly isOomKilled: boolean;
  /** 0 for no limit. */
  readonly memoryLimitBytes: number;
}

/** Settings that the driver adds to a job's container. */
export interface CreateSettings {
  /** Adds an init process if the engine has one, unless the spec sets `init`. */
  readonly prefersInit?: boolean;
  readonly openStdin?: boolean;
  /** DNS names in the spec's network. */
  readonly aliases?: readonly string[];
}

/** The defaults that an image declares. */
export interface Image {
  readonly id?: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  /** The directories of its `VOLUME` instructions. */
  readonly volumes: readonly string[];
}

/** A container network. */
export interface Network {
  readonly id: string;
  readonly name: string;
  readonly subnets: readonly string[];
  /** Only reported for Podman. */
  readonly gateway?: string;
}

/** A named volume. */
export interface Volume {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Settings of a new volume. */
export interface VolumeSettings {
  /** The volume will receive a copy of another, so the engine must not derive its owner from an image. */
  readonly isCopy?: boolean;
}

/** A notification that a container started, stopped or was removed. */
export interface ContainerEvent {
  readonly containerId: string;
  /** Podman has torn down the container's network. */
  readonly isCleanup?: boolean;
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * The part of Docker's API that the driver uses. Every call ends in bounded time or by its signal, and fails with a
 * `DriverError`. Starting, stopping and removing are idempotent.
 */
export interface Engine {
  readonly name: EngineName;
  info(): Promise<EngineInfo>;
  /** Lists the containers that have all of these labels, running or not. */
  containers(labels: Readonly<Record<string, string>>): Promise<Container[]>;
  /** Inspects a container by its full ID or name. */
  container(id: string): Promise<ContainerDetails | undefined>;
  /** Inspects a local image. */
  image(name: string): Promise<Image>;
  hasImage(image: string): Promise<boolean>;
  pull(
    image: string,
    options: { login?: RegistryLogin; onProgress?: (progress: PullProgress) => void; signal?: AbortSignal },
  ): Promise<void>;
  /** Returns the container's ID. */
  create(spec: ContainerSpec, settings?: CreateSettings): Promise<string>;
  rename(id: string, name: string): Promise<void>;
  start(id: string): Promise<void>;
  /** Waits up to a minute for a started container to exit, and returns its exit code. */
  wait(id: string): Promise<number>;
  /** Sends the stop signal, then SIGKILL after `graceSeconds`. */
  stop(id: string, options: { graceSeconds: number }): Promise<void>;
  /** Removes a container, even a running one. Its anonymous volumes are deleted unless `keepVolumes` is set. */
  remove(id: string, options?: { keepVolumes?: boolean }): Promise<void>;
  /**
   * Keeps the home directory of a space's stopped runner for its successor, unless it is on a volume. Creating that
   * successor does the same. `image` is any local image.
   */
  saveRunnerHome?(spaceId: string, image: string): Promise<void>;
  /** Extracts a tool into the container's `/.knot`. */
  installTool(id: string, tool: ToolArchive): Promise<void>;
  volumes(labels: Readonly<Record<string, string>>): Promise<Volume[]>;
  /** Leaves an existing volume unchanged. */
  createVolume(volume: Volume, options?: VolumeSettings): Promise<void>;
  /** Checks whether the next container to mount this volume would reset its owner if it is empty, as on Podman 5. */
  resetsOwner?(name: string): Promise<boolean>;
  /** Deletes a volume and its contents. */
  removeVolume(name: string): Promise<void>;
  /** Archives a volume as tar. Entry names start with `volume/`. */
  readVolume(spec: HelperSpec): Promise<ReadableStream<Uint8Array>>;
  /** Extracts an archive from `readVolume` into an existing volume, and flushes it to disk. */
  writeVolume(spec: HelperSpec, archive: ReadableStream<Uint8Array>): Promise<void>;
  /** Measures volumes in bytes, omitting those of unknown size. Can take minutes. */
  volumeSizes(): Promise<ReadonlyMap<string, number>>;
  networks(): Promise<Network[]>;
  /** Creates a bridge network that is isolated from the others. */
  createNetwork(network: { name: string; subnet: string; labels: Readonly<Record<string, string>> }): Promise<void>;
  /** Sets up the networking of a container that runs no program, and creates it in `network` if missing. Podman only. */
  holdNetwork(network: string, containerName: string): Promise<void>;
  removeNetwork(name: string): Promise<void>;
  connectNetwork(id: string, network: string, aliases: readonly string[]): Promise<void>;
  disconnectNetwork(id: string, network: string): Promise<void>;
  /** Executes a command. A missing program exits with 126 or 127 and prints the reason. */
  run(id: string, command: Command): Promise<Process>;
  logs(id: string, options?: LogOptions): AsyncIterable<LogLine>;
  usage(id: string): Promise<Usage>;
  /** Archives a file or directory as tar. The container need not be running. */
  readFiles(id: string, path: string): Promise<ReadableStream<Uint8Array>>;
  /** Checks whether a path resolves to a directory. */
  isDirectory(id: string, path: string): Promise<boolean>;
  /**
   * Extracts a tar archive. Never replaces a directory with a file or the reverse. Rejects a directory with mounts that
   * the engine would skip, unless `ignoresMounts` says that the files are only meant for the root filesystem.
   */
  writeFiles(
    id: string,
    directory: string,
    archive: ReadableStream<Uint8Array>,
    options?: { ignoresMounts?: boolean },
  ): Promise<void>;
  /** Streams events until `signal` aborts or the connection drops. */
  events(labels: Readonly<Record<string, string>>, signal: AbortSignal): AsyncIterable<ContainerEvent>;
}
