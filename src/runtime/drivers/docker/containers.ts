import { posix } from "node:path";
import { z } from "zod";
import type { ContainerSpec, PublishedPort } from "../container_spec.ts";
import { type EngineClient, ignoreStatus, isAtLeast } from "./client.ts";
import { createBody } from "./create_body.ts";
import type { Container, ContainerDetails, CreateSettings, Engine } from "./engine.ts";
import { localName } from "./images.ts";

/** Time beyond the grace period for killing and unmounting. */
const STOP_MS_MAX = 60_000;

const LABELS = z.record(z.string(), z.string()).nullish().transform((labels) => labels ?? {});
const MOUNTS = z.array(
  z.object({ Type: z.string(), Name: z.string().nullish(), Destination: z.string(), RW: z.boolean().optional() }),
).nullish();
const PORT = z.object({
  IP: z.string().nullish(),
  PrivatePort: z.number(),
  PublicPort: z.number().nullish(),
  Type: z.string(),
});
/** Converts the ports of an inspection to the format of the list. */
const PORT_BINDINGS = z.record(z.string(), z.array(z.object({ HostIp: z.string(), HostPort: z.string() })).nullish())
  .transform((ports) =>
    Object.entries(ports).flatMap(([key, bindings]) => {
      const [port, Type] = key.split("/");
      return (bindings ?? []).map(({ HostIp, HostPort }) => ({
        IP: HostIp,
        PrivatePort: Number(port),
        PublicPort: Number(HostPort),
        Type,
      }));
    })
  );
const LISTED = z.array(z.object({
  Id: z.string(),
  Names: z.array(z.string()).nullish(),
  Labels: LABELS,
  State: z.string(),
  Status: z.string(),
  Mounts: MOUNTS,
  Ports: z.array(PORT).nullish(),
}));
/** The engines' timestamp for an event that has not happened. */
const NEVER = "0001-01-01T00:00:00Z";
const INSPECTED = z.object({
  Id: z.string(),
  Name: z.string(),
  Image: z.string().default(""),
  State: z.object({
    Status: z.string(),
    ExitCode: z.number(),
    StartedAt: z.string().default(NEVER),
    OOMKilled: z.boolean().default(false),
  }),
  Config: z.object({
    Labels: LABELS,
    Cmd: z.array(z.string()).nullish(),
    User: z.string().default(""),
    Image: z.string().optional(),
  }),
  HostConfig: z.object({ NetworkMode: z.string().default(""), Memory: z.number().default(0) }).prefault({}),
  NetworkSettings: z.object({
    Ports: PORT_BINDINGS.nullish(),
    Networks: z.record(
      z.string(),
      z.object({ NetworkID: z.string().default(""), Aliases: z.array(z.string()).nullish() }),
    ).nullish(),
  }).nullish(),
  Mounts: MOUNTS,
});
const CREATED = z.object({ Id: z.string() });
const EXITED = z.object({ StatusCode: z.number() });
const COMPONENTS = z.object({ Components: z.array(z.object({ Name: z.string() })).nullish() });
/** Podman's error if `catatonit` is not installed. */
const INIT_MISSING = /container-init|catatonit/;
const PROCESS = z.object({
  Config: z.object({ Env: z.array(z.string()).nullish(), WorkingDir: z.string().default("") }),
});
const DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const LOGGING = z.object({ LoggingDriver: z.string().nullish() });

type ContainerCalls = Pick<
  Engine,
  "containers" | "container" | "create" | "rename" | "start" | "wait" | "stop" | "remove"
>;

/** Implements the engine's container endpoints. */
export function containerCalls(client: EngineClient): ContainerCalls {
  const container = (id: string) => inspectContainer(client, id);
  /** On a full disk, Docker cannot record a container's exit and keeps listing it as running. Inspection is accurate. */
  const stopped = new Set<string>();
  const recheck = async (listed: Container): Promise<Container> => {
    if (listed.state !== "running") stopped.delete(listed.id);
    return stopped.has(listed.id) ? await container(listed.id) ?? listed : listed;
  };
  return {
    container,

    async containers(labels) {
      const query = { all: "true", filters: JSON.stringify({ label: labelFilter(labels) }) };
      const listed = await client.json(LISTED, { operation: "list containers", path: "/containers/json", query });
      const found = listed.map(({ Id, Names, Labels, State, Status, Mounts, Ports }): Container => ({
        id: Id,
        name: plainName(Names?.[0] ?? ""),
        labels: Labels,
        volumes: volumesOf(Mounts),
        ports: State === "running" ? publishedPorts(Ports ?? []) : [],
        ...stateOf(State, Number(/^Exited \((\d+)\)/.exec(Status)?.[1] ?? 0)),
      }));
      if (client.name !== "podman") return await Promise.all(found.map(recheck));
      // Podman's list has only the first port of a range, and after a power loss shows used containers as created.
      return await Promise.all(found.map(async (listed) => {
        if (listed.state !== "created" && listed.ports.length === 0) return listed;
        const fallback = listed.state === "created" ? { ...listed, state: "stopped" as const } : listed;
        return await container(listed.id).catch(() => fallback) ?? listed;
      }));
    },

    create: (spec, settings = {}) => createContainer(client, spec, settings),

    async rename(id, name) {
      const operation = `rename the container to "${name}"`;
      await client.done({ operation, method: "POST", path: `/containers/${id}/rename`, query: { name } });
    },

    async start(id) {
      const call = {
        operation: "start the container",
        method: "POST",
        path: `/containers/${id}/start`,
      } as const;
      await ignoreStatus([304], client.done(call));
      stopped.delete(id);
    },

    async wait(id) {
      const call = { operation: "wait for the container", method: "POST", path: `/containers/${id}/wait` } as const;
      return (await client.json(EXITED, call)).StatusCode;
    },

    async stop(id, { graceSeconds }) {
      if (client.name === "podman") { // Podman cannot stop a paused container. For any other, unpausing fails harmlessly.
        const path = `/containers/${id}/unpause`;
        await client.done({ operation: "unpause the container", method: "POST", path }).catch(() => {});
      }
      await ignoreStatus(
        [304, 404],
        client.done({
          operation: "stop the container",
          method: "POST",
          path: `/containers/${id}/stop`,
          query: { t: String(graceSeconds) },
          timeoutMs: graceSeconds * 1000 + STOP_MS_MAX,
        }),
      );
      if (client.name === "docker") stopped.add(id);
    },

    async remove(id, { keepVolumes = false } = {}) {
      const operation = "remove the container", path = `/containers/${id}`;
      if (client.name === "podman" && isAtLeast(client.version, "4")) {
        // Podman would wait ten seconds for a container that ignores its stop signal. A stopped one rejects the kill.
        await client.done({ operation, method: "POST", path: `${path}/kill` }).catch(() => {});
      }
      const query = { force: "true", v: String(!keepVolumes) };
      await ignoreStatus([404], client.done({ operation, method: "DELETE", path, query }));
      stopped.delete(id);
    },
  };
}

async function inspectContainer(client: EngineClient, id: string): Promise<ContainerDetails | undefined> {
  const call = { operation: "inspect the container", path: `/containers/${encodeURIComponent(id)}/json` };
  const found = await ignoreStatus([404], client.json(INSPECTED, call));
  // Engines also match ID prefixes, and a name can look like one.
  if (found === undefined || (found.Id !== id && plainName(found.Name) !== id)) return undefined;
  const { Status, ExitCode, StartedAt, OOMKilled } = found.State;
  const { state, exitCode } = stateOf(Status, ExitCode);
  return {
    id: found.Id,
    name: plainName(found.Name),
    labels: found.Config.Labels,
    state: state === "created" && StartedAt !== NEVER ? "stopped" : state,
    exitCode,
    volumes: volumesOf(found.Mounts),
    bindTargets: found.Mounts?.filter(({ Type }) => Type === "bind").map(({ Destination }) => Destination) ?? [],
    ports: state === "running" ? publishedPorts(found.NetworkSettings?.Ports ?? []) : [],
    user: found.Config.User,
    program: found.Config.Cmd?.[0] ?? "",
    readOnlyTargets: found.Mounts?.filter(({ RW }) => RW === false).map(({ Destination }) => Destination),
    imageId: found.Image,
    startedAt: StartedAt,
    imageName: found.Config.Image,
    networkMode: found.HostConfig.NetworkMode,
    networks: Object.entries(found.NetworkSettings?.Networks ?? {}).map(([name, { NetworkID, Aliases }]) => ({
      id: NetworkID,
      name,
      aliases: Aliases ?? [],
    })),
    isOomKilled: OOMKilled,
    memoryLimitBytes: found.HostConfig.Memory,
  };
}

async function createContainer(
  client: EngineClient,
  spec: ContainerSpec,
  { prefersInit, openStdin, aliases }: CreateSettings,
): Promise<string> {
  const operation = `create container "${spec.name}"`;
  const isDocker = client.name === "docker";
  const hasDockerInit = async () =>
    (await client.json(COMPONENTS, { operation, path: "/version" })).Components?.some(({ Name }) =>
      Name.endsWith("init")
    );
  const [image = spec.image, logging, triesInit] = await Promise.all([
    localName(client, spec.image),
    // Podman's /info is slow and does not name the log driver.
    isDocker ? client.json(LOGGING, { operation, path: "/info" }) : undefined,
    spec.init === undefined && prefersInit && (!isDocker || hasDockerInit()),
  ]);
  const create = async (init: boolean | undefined) => {
    const body = {
      ...createBody({ ...spec, image, init }, { hasLogFile: logging?.LoggingDriver === "json-file" }),
      OpenStdin: openStdin,
      NetworkingConfig: aliases && { EndpointsConfig: { [spec.network]: { Aliases: aliases } } },
    };
    return (await client.json(CREATED, {
      operation,
      method: "POST",
      path: "/containers/create",
      query: { name: spec.name },
      body,
    })).Id;
  };
  if (!triesInit) return await create(spec.init);
  const id = await create(true).catch((error) => INIT_MISSING.test(error.message) ? undefined : Promise.reject(error));
  if (id !== undefined) {
    if (await hasProgram(client, id, spec.command[0]).catch(() => true)) return id;
    // Under an init process, a mistyped command would start and then crash. Without one, the start fails immediately.
    await client.done({ operation, method: "DELETE", path: `/containers/${id}` });
  }
  return await create(undefined);
}

/** Looks a job's program up in a container that has not started. The image's own command and `sh` are assumed to exist. */
async function hasProgram(client: EngineClient, id: string, program: string | undefined): Promise<boolean> {
  if (program === undefined || ["sh", "/bin/sh"].includes(program)) return true;
  const operation = `find "${program}"`;
  const { Config: { Env, WorkingDir } } = await client.json(PROCESS, { operation, path: `/containers/${id}/json` });
  const searchPath = Env?.findLast((entry) => entry.startsWith("PATH="))?.slice("PATH=".length) ?? DEFAULT_PATH;
  // Most programs are in the last directory, and each lookup mounts the container.
  for (const directory of program.includes("/") ? [""] : searchPath.split(":").reverse()) {
    const query = { path: posix.resolve("/", WorkingDir, directory, program) };
    if (
      await ignoreStatus([404], client.head({ operation, method: "HEAD", path: `/containers/${id}/archive`, query }))
    ) {
      return true;
    }
  }
  return false;
}

/** Formats labels for a filter parameter. */
export function labelFilter(labels: Readonly<Record<string, string>>): string[] {
  return Object.entries(labels).map(([name, value]) => `${name}=${value}`);
}

function volumesOf(mounts: z.output<typeof MOUNTS>): Container["volumes"] {
  return (mounts ?? [])
    .flatMap(({ Type, Name, Destination }) => Type === "volume" && Name ? [{ name: Name, target: Destination }] : [])
    .sort((a, b) => a.target < b.target ? -1 : 1);
}

/** Docker lists a port that is bound to all addresses twice, for IPv4 and IPv6. */
function publishedPorts(listed: ReadonlyArray<z.output<typeof PORT>>): PublishedPort[] {
  return listed.flatMap(({ IP, PrivatePort, PublicPort, Type }) => {
    const isTwin = IP === "::" && listed.some((other) => other.IP === "0.0.0.0" && other.PrivatePort === PrivatePort);
    if (!PublicPort || isTwin) return [];
    const port = {
      hostPort: PublicPort,
      containerPort: PrivatePort,
      protocol: Type === "udp" ? "udp" : "tcp",
    } as const;
    return [IP && IP !== "0.0.0.0" ? { ...port, hostIp: IP } : port];
  });
}

function plainName(name: string): string {
  return name.replace(/^\//, "");
}

/** Normalizes the states of both engines. A paused container counts as running. */
function stateOf(status: string, exitCode: number): Pick<Container, "state" | "exitCode"> {
  switch (status.toLowerCase()) {
    case "created":
    case "configured":
    case "initialized":
      return { state: "created", exitCode: 0 };
    case "running":
    case "paused":
    case "restarting":
      return { state: "running", exitCode: 0 };
    case "stopping":
      return { state: "stopping", exitCode: 0 };
    case "removing":
    case "dead":
      return { state: "removing", exitCode: 0 };
    default:
      return { state: "stopped", exitCode };
  }
}
