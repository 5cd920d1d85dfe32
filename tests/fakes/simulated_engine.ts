import { createHash } from "node:crypto";
import type { Clock } from "../../src/base/mod.ts";
import type { ContainerSpec } from "../../src/runtime/drivers/container_spec.ts";
import {
  DriverError,
  type LogLine,
  type LogOptions,
  type PullProgress,
  TOOLS_VOLUME,
  type Usage,
} from "../../src/runtime/drivers/driver.ts";
import type { Command, Process } from "../../src/runtime/drivers/process.ts";
import { EchoShell, scriptOf } from "./echo_shell.ts";
import { EventFeed } from "./event_feed.ts";
import type {
  Container,
  ContainerDetails,
  ContainerEvent,
  CreateSettings,
  Engine,
  EngineInfo,
  EngineName,
  HelperSpec,
  Image,
  Network,
  Volume,
} from "../../src/runtime/drivers/docker/engine.ts";

/** The real client's request timeout. */
const TIMEOUT_MS = 60_000;
const PODMAN_ID_OFFSET = 0x1000_0000;
const EMPTY_ARCHIVE = new Uint8Array(1024);
const IMAGE_BYTES = 100 * 1024 * 1024;

/** A call as it reaches the engine. */
export interface SimulatedCall {
  readonly method: Exclude<keyof Engine, "name">;
  /** The ID, name or image that the call concerns, or "". */
  readonly subject: string;
}

/** `hang` times out without effect. `lose_response` fails after taking effect, a removal only partly. An error is thrown. */
export type Fault = "hang" | "lose_response" | DriverError;

interface SimulatedContainer {
  spec: ContainerSpec;
  readonly id: string;
  state: Container["state"];
  exitCode: number;
  starts: number;
  readonly log: LogLine[];
  /** Aliases by network. */
  readonly networks: Map<string, readonly string[]>;
  readonly archives: Map<string, Uint8Array<ArrayBuffer>>;
  readonly shells: Set<EchoShell>;
}

/**
 * An engine in memory, for tests and simulations. Understands the commands of {@link scriptOf}. Every image can be pulled.
 *
 * @example
 * ```ts
 * const engine = new SimulatedEngine({ clock });
 * engine.fault = ({ method }) => method === "start" ? new DriverError("transient", "no space left on device") : undefined;
 * ```
 */
export class SimulatedEngine implements Engine {
  readonly name: EngineName;
  /** Chooses the fault of each call. May also change the engine's state. */
  fault: (call: SimulatedCall) => Fault | undefined = () => undefined;
  /** Starts the commands that {@link scriptOf} does not understand. */
  interpret: (command: Command) => EchoShell | undefined = () => undefined;
  /** The contents of volumes as tar archives, by name. A volume without an entry is empty. */
  readonly volumeContents = new Map<string, Uint8Array>();
  /** The free space that `df` reports of a 20 KiB disk. By default, the engine does not reveal its disk. */
  freeKib: number | undefined;
  /** Whether the images have the `cp` that local copies need. */
  hasGnuCp = true;
  /** The ID of every image. */
  imageId = "sha256:first";
  /** Returns the latency of a call. */
  delayMs: (call: SimulatedCall) => number;
  readonly #clock: Clock;
  readonly #images: Set<string>;
  readonly #volumes = new Map<string, Volume>();
  readonly #containers = new Map<string, SimulatedContainer>();
  readonly #networks = new Map<string, Network>();
  readonly #events = new EventFeed();
  #created: number;

  constructor({ clock, name = "docker", images = [], delayMs = () => 0 }: {
    clock: Clock;
    name?: EngineName;
    /** Images that need no pull. */
    images?: readonly string[];
    /** How long a call takes. */
    delayMs?: (call: SimulatedCall) => number;
  }) {
    this.name = name;
    this.#clock = clock;
    this.delayMs = delayMs;
    this.#images = new Set(images);
    this.#created = name === "docker" ? 0 : PODMAN_ID_OFFSET; // Keeps IDs unique across engines.
  }

  /** Restarts the engine, which drops its connections. Docker's containers stop; Podman's keep running. */
  restart(): void {
    this.#events.disconnect();
    for (const { shells } of this.#containers.values()) for (const shell of shells) shell.close();
    if (this.name === "podman") return;
    for (const container of this.#containers.values()) this.#end(container, 137);
  }

  /** Removes a container, as an operator would outside knot. */
  removeExternally(id: string): void {
    const container = this.#find(id);
    if (container === undefined) return;
    this.#end(container, 137);
    this.#containers.delete(container.id);
    this.#events.emit(event(container));
  }

  /** Deletes all containers, volumes and images. */
  wipe(): void {
    for (const id of [...this.#containers.keys()]) this.removeExternally(id);
    this.#volumes.clear();
    this.volumeContents.clear();
    this.#images.clear();
  }

  /** Makes a container's main process exit. */
  exit(id: string, exitCode: number): void {
    const container = this.#find(id);
    if (container !== undefined) this.#end(container, exitCode);
  }

  /** Lists the running containers without a call, for checking invariants. */
  runningSpecs(): ContainerSpec[] {
    return [...this.#containers.values()].filter(({ state }) => state === "running").map(({ spec }) => spec);
  }

  info(): Promise<EngineInfo> {
    return this.#call(
      "info",
      "",
      () => ({
        version: "0.0.0",
        cpus: 4,
        memoryBytes: 8 * 1024 ** 3,
        identity: this.name,
        ...this.freeKib !== undefined && { storage: { directory: "/volumes", isLocal: false } },
      }),
    );
  }

  containers(labels: Readonly<Record<string, string>>): Promise<Container[]> {
    return this.#call(
      "containers",
      "",
      () => [...this.#containers.values()].filter(({ spec }) => hasLabels(spec.labels, labels)).map(toContainer),
    );
  }

  container(id: string): Promise<ContainerDetails | undefined> {
    return this.#call("container", id, () => {
      const container = this.#find(id);
      return container && {
        ...toContainer(container),
        user: "",
        bindTargets: [],
        imageId: container.spec.image,
        startedAt: String(container.starts),
        program: container.spec.command[0] ?? "",
        networkMode: container.spec.network,
        networks: [...container.networks].map(([name, aliases]) => ({ id: name, name, aliases })),
        isOomKilled: false,
        memoryLimitBytes: container.spec.memoryBytes,
      };
    });
  }

  image(name: string): Promise<Image> {
    return this.#call("image", name, () => ({ id: this.imageId, entrypoint: [], command: ["serve"], volumes: [] }));
  }

  networks(): Promise<Network[]> {
    return this.#call("networks", "", () => [...this.#networks.values()]);
  }

  createNetwork({ name, subnet }: { name: string; subnet: string }): Promise<void> {
    return this.#call(
      "createNetwork",
      name,
      () => void this.#networks.set(name, { id: name, name, subnets: [subnet] }),
    );
  }

  holdNetwork(name: string): Promise<void> {
    return this.#call("holdNetwork", name, () => {});
  }

  removeNetwork(name: string): Promise<void> {
    return this.#call("removeNetwork", name, () => void this.#networks.delete(name));
  }

  connectNetwork(id: string, network: string, aliases: readonly string[]): Promise<void> {
    return this.#call("connectNetwork", id, () => void this.#require(id).networks.set(network, aliases));
  }

  disconnectNetwork(id: string, network: string): Promise<void> {
    return this.#call("disconnectNetwork", id, () => void this.#require(id).networks.delete(network));
  }

  hasImage(image: string): Promise<boolean> {
    return this.#call("hasImage", image, () => this.#images.has(image));
  }

  async pull(
    image: string,
    { onProgress, signal }: { onProgress?: (progress: PullProgress) => void; signal?: AbortSignal },
  ): Promise<void> {
    await this.#call("pull", image, () => {
      onProgress?.({ doneBytes: IMAGE_BYTES / 2, totalBytes: IMAGE_BYTES });
      onProgress?.({ doneBytes: IMAGE_BYTES, totalBytes: IMAGE_BYTES });
      this.#images.add(image);
    }, signal);
  }

  create(spec: ContainerSpec, { aliases = [] }: CreateSettings = {}): Promise<string> {
    return this.#call("create", spec.name, () => {
      if (!this.#images.has(spec.image)) throw new DriverError("rejected", `No such image: ${spec.image}`);
      if (this.#find(spec.name)) throw new DriverError("transient", `The name "${spec.name}" is in use`);
      const id = (++this.#created).toString(16).padStart(64, "0");
      const networks = new Map([[spec.network || "bridge", aliases]]);
      const parts = { networks, log: [], archives: new Map(), shells: new Set<EchoShell>() };
      this.#containers.set(id, { id, spec, state: "created", exitCode: 0, starts: 0, ...parts });
      for (const { source } of spec.mounts.filter(isVolume)) this.#addVolume({ name: source, labels: {} });
      return id;
    });
  }

  rename(id: string, name: string): Promise<void> {
    return this.#call("rename", id, () => {
      const container = this.#require(id);
      if ((this.#find(name) ?? container) !== container) {
        throw new DriverError("transient", `The name "${name}" is in use`);
      }
      container.spec = { ...container.spec, name };
    });
  }

  start(id: string): Promise<void> {
    return this.#call("start", id, () => {
      const container = this.#require(id);
      if (container.state === "running") return;
      if (container.state === "removing") throw new DriverError("transient", `Container ${id} is marked for removal`);
      const taken = this.#takenPort(container.spec);
      if (taken !== undefined) throw new DriverError("transient", `Port ${taken} is already allocated`);
      container.state = "running";
      container.starts++;
      this.#events.emit(event(container));
      const { output, exitCode } = scriptOf(container.spec.command);
      const time = new Date(this.#clock.wallMs()).toISOString();
      for (const { stream, bytes } of output) {
        container.log.push({ stream, time, text: new TextDecoder().decode(bytes).trimEnd() });
      }
      if (exitCode !== undefined && container.spec.command.length > 0) this.#end(container, exitCode);
    });
  }

  /** The container exits successfully as soon as it is waited for. */
  wait(id: string): Promise<number> {
    return this.#call("wait", id, () => {
      this.exit(id, 0);
      return this.#require(id).exitCode;
    });
  }

  stop(id: string): Promise<void> {
    return this.#call("stop", id, () => this.exit(id, 143));
  }

  remove(id: string): Promise<void> {
    return this.#call("remove", id, ({ isInterrupted }) => {
      const container = this.#find(id);
      if (isInterrupted && container !== undefined) {
        this.#end(container, 137);
        container.state = "removing";
      } else this.removeExternally(id);
    });
  }

  volumes(labels: Readonly<Record<string, string>>): Promise<Volume[]> {
    return this.#call(
      "volumes",
      "",
      () => [...this.#volumes.values()].filter((volume) => hasLabels(volume.labels, labels)),
    );
  }

  createVolume(volume: Volume): Promise<void> {
    return this.#call("createVolume", volume.name, () => this.#addVolume(volume));
  }

  removeVolume(name: string): Promise<void> {
    return this.#call("removeVolume", name, () => {
      const user = [...this.#containers.values()].find(({ spec }) => spec.mounts.some(({ source }) => source === name));
      if (user) throw new DriverError("transient", `Volume "${name}" is in use by container "${user.spec.name}"`);
      this.#volumes.delete(name);
      this.volumeContents.delete(name);
    });
  }

  readVolume({ name, signal }: HelperSpec): Promise<ReadableStream<Uint8Array>> {
    return this.#call("readVolume", name, () => {
      if (!this.#volumes.has(name)) throw new DriverError("rejected", `No such volume: ${name}`);
      const archive = this.volumeContents.get(name) ?? EMPTY_ARCHIVE;
      const half = archive.length >> 1;
      return ReadableStream.from([archive.slice(0, half), archive.slice(half)]);
    }, signal);
  }

  /** Each chunk is a separate call, so that a fault can leave a partial copy. */
  async writeVolume({ name, signal }: HelperSpec, archive: ReadableStream<Uint8Array>): Promise<void> {
    let contents = new Uint8Array();
    for await (const chunk of archive) {
      contents = new Uint8Array([...contents, ...chunk]);
      await this.#call(
        "writeVolume",
        name,
        () => this.#volumes.has(name) && this.volumeContents.set(name, contents),
        signal,
      );
    }
  }

  installTool(): Promise<void> {
    return Promise.reject(new DriverError("rejected", "The simulated engine cannot run tools"));
  }

  volumeSizes(): Promise<ReadonlyMap<string, number>> {
    return this.#call("volumeSizes", "", () => new Map([...this.#volumes.keys()].map((name) => [name, 4096])));
  }

  run(id: string, request: Command): Promise<Process> {
    const { command, terminal } = request;
    return this.#call("run", id, () => {
      const { shells, spec } = this.#running(id);
      const script = "knot.gateway" in spec.labels
        ? ['echo 0; echo {"nftables":[]}'] // Nothing was denied.
        : command[3] === "knot-list"
        ? [this.#listingOf(spec.mounts[0].source)]
        : command[2]?.startsWith("df ")
        ? [`echo disk 20 0 ${this.freeKib} 0% /volumes`]
        : /^knot-(copy|size)-/.test(spec.name)
        ? [this.#runCopyScript(spec, command[2])]
        : command;
      const shell = this.interpret(request) ?? new EchoShell(script, { isTerminal: terminal !== undefined });
      shells.add(shell);
      return shell;
    });
  }

  async *logs(id: string, { tail, follow = false, signal }: LogOptions = {}): AsyncIterable<LogLine> {
    const { log, state } = await this.#call("logs", id, () => this.#require(id));
    yield* tail === 0 ? [] : log.slice(-(tail ?? log.length));
    // Containers only log at their start, so following just waits for the exit.
    if (!follow || state !== "running") return;
    for await (const _ of this.#events.listen(signal)) if (this.#find(id)?.state !== "running") return;
  }

  usage(id: string): Promise<Usage> {
    return this.#call("usage", id, () => {
      const { spec } = this.#running(id);
      return { cpuPercent: 1, memoryBytes: 16 * 1024 ** 2, memoryLimitBytes: spec.memoryBytes };
    });
  }

  readFiles(id: string, path: string): Promise<ReadableStream<Uint8Array>> {
    return this.#call("readFiles", id, () => {
      const { archives } = this.#require(id);
      const found = [...archives].find(([directory]) => `${path}/`.startsWith(`${directory}/`));
      if (found === undefined) throw new DriverError("rejected", `No such file or directory: ${path}`);
      return new Blob([found[1]]).stream();
    });
  }

  isDirectory(id: string, path: string): Promise<boolean> {
    return this.#call("isDirectory", id, () => this.#require(id).archives.has(path));
  }

  async writeFiles(id: string, directory: string, archive: ReadableStream<Uint8Array<ArrayBuffer>>): Promise<void> {
    const bytes = new Uint8Array(await new Response(archive).arrayBuffer());
    await this.#call("writeFiles", id, () => {
      this.#require(id).archives.set(directory, bytes);
    });
  }

  async *events(labels: Readonly<Record<string, string>>, signal: AbortSignal): AsyncIterable<ContainerEvent> {
    const events = await this.#call("events", "", () => this.#events.listen(signal));
    for await (const event of events) if (hasLabels(event.labels, labels)) yield event;
  }

  async #call<T>(
    method: SimulatedCall["method"],
    subject: string,
    task: (how: { isInterrupted: boolean }) => T,
    signal?: AbortSignal,
  ): Promise<T> {
    const call = { method, subject };
    const fault = this.fault(call);
    await this.#delay(fault === "hang" ? TIMEOUT_MS : this.delayMs(call), signal);
    if (fault instanceof DriverError) throw fault;
    const result = fault === "hang" ? undefined : task({ isInterrupted: fault !== undefined });
    if (fault !== undefined) throw new DriverError("unavailable", `The engine is unreachable during ${method}`);
    return result as T;
  }

  #delay(ms: number, signal?: AbortSignal): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const onAbort = () => reject(new DriverError("transient", "The request was cancelled"));
    const cancel = ms > 0 ? this.#clock.after(ms, resolve) : undefined;
    if (signal?.aborted) onAbort();
    else if (cancel === undefined) resolve();
    signal?.addEventListener("abort", onAbort);
    return promise.finally(() => {
      cancel?.();
      signal?.removeEventListener("abort", onAbort);
    });
  }

  #find(id: string): SimulatedContainer | undefined {
    return this.#containers.get(id) ?? [...this.#containers.values()].find(({ spec }) => spec.name === id);
  }

  #require(id: string): SimulatedContainer {
    const container = this.#find(id);
    if (container === undefined) throw new DriverError("rejected", `No such container: ${id}`);
    return container;
  }

  #running(id: string): SimulatedContainer {
    const container = this.#require(id);
    if (container.state !== "running") throw new DriverError("transient", `Container ${id} is not running`);
    return container;
  }

  #end(container: SimulatedContainer, exitCode: number): void {
    if (container.state !== "running") return;
    container.state = "stopped";
    container.exitCode = exitCode;
    for (const shell of container.shells) shell.end(137);
    container.shells.clear();
    this.#events.emit(event(container));
  }

  /** Carries out a script of a local copy, in which each volume takes 1 KiB. Returns a script that prints its output. */
  #runCopyScript({ mounts }: ContainerSpec, script: string): string {
    if (script.includes("--version")) return `echo ${this.hasGnuCp ? "yes" : "no"}`;
    if (script.startsWith("du ")) return `echo ${mounts.filter(({ target }) => target.includes("/from/")).length}`;
    for (const { source, target } of mounts.filter(({ target }) => target.includes("/to/"))) {
      const contents = this.volumeContents.get(target.split("/to/")[1]);
      if (contents !== undefined) this.volumeContents.set(source, contents);
    }
    return "exit 0";
  }

  /** Returns a script that lists a volume as one file. */
  #listingOf(name: string): string {
    const contents = this.volumeContents.get(name) ?? EMPTY_ARCHIVE;
    if (contents.every((byte) => byte === 0)) return "echo end";
    return `echo m 81a4 0:0 ./file; echo ${createHash("md5").update(contents).digest("hex")}  ./file; echo end`;
  }

  #addVolume(volume: Volume): void {
    if (!this.#volumes.has(volume.name)) this.#volumes.set(volume.name, volume);
  }

  #takenPort({ ports }: ContainerSpec): number | undefined {
    const running = [...this.#containers.values()].filter(({ state }) => state === "running");
    const taken = new Set(running.flatMap(({ spec }) => spec.ports).map((port) => `${port.hostPort}/${port.protocol}`));
    return ports.find(({ hostPort, protocol }) => hostPort > 0 && taken.has(`${hostPort}/${protocol}`))?.hostPort;
  }
}

function hasLabels(labels: Readonly<Record<string, string>>, wanted: Readonly<Record<string, string>>): boolean {
  return Object.entries(wanted).every(([name, value]) => labels[name] === value);
}

function event({ id, spec }: SimulatedContainer): ContainerEvent {
  return { containerId: id, labels: spec.labels };
}

function toContainer({ id, spec, state, exitCode }: SimulatedContainer): Container {
  const volumes = spec.mounts.filter(isVolume).map(({ source, target }) => ({ name: source, target }));
  return {
    id,
    name: spec.name,
    labels: spec.labels,
    state,
    exitCode,
    volumes,
    ports: state === "running" ? spec.ports : [],
  };
}

/** Tools are not simulated. */
function isVolume({ source }: { readonly source: string }): boolean {
  return !source.startsWith("/") && source !== TOOLS_VOLUME;
}
