import type { ContainerSpec, PublishedPort, RegistryLogin } from "../container_spec.ts";
import type { LogLine, LogOptions, MountedVolume, PullProgress, ToolArchive, Usage } from "../driver.ts";
import type { Command, Process } from "../process.ts";
/** The engines whose API we speak. Both speak Docker's. */
export type EngineName = "docker" | "podman";

/** As people write them. */
export const ENGINE_TITLES: Readonly<Record<EngineName, string>> = { docker: "Docker", podman: "Podman" };

/** What an engine says of itself. */
export interface EngineInfo {
  readonly version: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  /** Its server and folder: two addresses may lead to one engine. "" where it does not say. */
  readonly place: string;
}

/** A container as the engine has it. */
export interface Container {
  readonly id: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** `removing`: that has begun, or was broken off when the engine died. It never runs again. */
  readonly state: "created" | "running" | "stopping" | "stopped" | "removing";
  /** Of a stopped one that ran; else 0. */
  readonly exitCode: number;
  readonly volumes: readonly MountedVolume[];
  /** Empty unless it is running. */
  readonly ports: readonly PublishedPort[];
}

/** A volume to read or write, and a local image with a shell for the helper container. */
export interface VolumeTransfer {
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
}

/** A named volume. */
export interface Volume {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** A container has started, stopped or gone. */
export interface ContainerEvent {
  readonly containerId: string;
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * A container engine on this server. Each call ends in bounded time, or by its `signal`, and rejects with {@link DriverError}. Whatever is already
 * as it should be is no error: a container that is gone has been removed.
 */
export interface Engine {
  readonly name: EngineName;
  info(): Promise<EngineInfo>;
  /** All that carry these labels, whether they run or not. */
  containers(labels: Readonly<Record<string, string>>): Promise<Container[]>;
  /** By id or name. */
  container(id: string): Promise<ContainerDetails | undefined>;
  /** Inspects a local image. */
  image(name: string): Promise<Image>;
  hasImage(image: string): Promise<boolean>;
  pull(
    image: string,
    options: { login?: RegistryLogin; onProgress?: (progress: PullProgress) => void; signal?: AbortSignal },
  ): Promise<void>;
  /** Gives the container's id. */
  create(spec: ContainerSpec, settings?: CreateSettings): Promise<string>;
  /** Also one that runs. */
  rename(id: string, name: string): Promise<void>;
  start(id: string): Promise<void>;
  /** Asks the container to end, and makes it end after `graceSeconds`. */
  stop(id: string, options: { graceSeconds: number }): Promise<void>;
  /** Also one that runs. Its named volumes stay; those that only the image asked for go with it. */
  remove(id: string, options?: { keepVolumes?: boolean }): Promise<void>;
  /** Extracts a tool into the container's `/.knot`. */
  installTool(id: string, tool: ToolArchive): Promise<void>;
  volumes(labels: Readonly<Record<string, string>>): Promise<Volume[]>;
  /** Leaves one that exists as it is. */
  createVolume(volume: Volume): Promise<void>;
  /** With all that it holds. */
  removeVolume(name: string): Promise<void>;
  /** Archives a volume as tar. Entry names start with `volume/`. */
  readVolume(transfer: VolumeTransfer): Promise<ReadableStream<Uint8Array>>;
  /** Extracts an archive from `readVolume` into an existing volume, and flushes it to disk. */
  writeVolume(transfer: VolumeTransfer, archive: ReadableStream<Uint8Array>): Promise<void>;
  /** Bytes on the disk by volume; volumes whose size the engine does not know are missing. Takes long with much data. */
  volumeSizes(): Promise<ReadonlyMap<string, number>>;
  networks(): Promise<Network[]>;
  /** Creates a bridge network that is isolated from the others. */
  createNetwork(network: { name: string; subnet: string; labels: Readonly<Record<string, string>> }): Promise<void>;
  removeNetwork(name: string): Promise<void>;
  connectNetwork(id: string, network: string, aliases: readonly string[]): Promise<void>;
  disconnectNetwork(id: string, network: string): Promise<void>;
  /** A program that does not exist ends with 126 or 127. The reason is in its output. */
  run(id: string, command: Command): Promise<Process>;
  logs(id: string, options?: LogOptions): AsyncIterable<LogLine>;
  usage(id: string): Promise<Usage>;
  /** A tar archive of a file or folder in a container, which need not run. */
  readFiles(id: string, path: string): Promise<ReadableStream<Uint8Array>>;
  /** Whether a path in a container leads to a folder. The container need not run. */
  isFolder(id: string, path: string): Promise<boolean>;
  /** Unpacks a tar archive in a folder of a container, which need not run. Never puts a file in place of a folder, nor a folder in place of a file. */
  writeFiles(id: string, folder: string, archive: ReadableStream<Uint8Array>): Promise<void>;
  /** Until `signal`, or until the line to the engine breaks. */
  events(labels: Readonly<Record<string, string>>, signal: AbortSignal): AsyncIterable<ContainerEvent>;
}
