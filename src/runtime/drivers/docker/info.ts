import { hostname } from "node:os";
import { parse as parseToml } from "smol-toml";
import { z } from "zod";
import type { Call, EngineClient } from "./client.ts";
import type { Engine, EngineInfo } from "./engine.ts";

/** `info` serves as the availability probe. */
const TIMEOUT_MS = 10_000;
/** Podman spends up to a second of CPU time on `/info`, so only `/_ping` is sent while the last response is recent. */
const INFO_AGE_MS_MAX = 5 * 60_000;
const CONTAINERD_CONFIG = "/etc/containerd/config.toml", CONTAINERD_DEFAULT_ROOT = "/var/lib/containerd";

const INFO = z.object({
  ServerVersion: z.string(),
  NCPU: z.number(),
  MemTotal: z.number(),
  Name: z.string().optional(),
  DockerRootDir: z.string().optional(),
  DriverStatus: z.array(z.array(z.string())).nullish(),
  CgroupDriver: z.string().optional(),
  MemoryLimit: z.boolean().optional(),
  CpuCfsQuota: z.boolean().optional(),
  PidsLimit: z.boolean().optional(),
  /** Only Podman has this field. */
  Rootless: z.boolean().optional(),
});
/** Reported from API 1.46. */
const CONTAINERD = z.object({ Containerd: z.object({ Address: z.string().default("") }).nullish() });
const ID_MAP = z.array(z.object({ container_id: z.number(), size: z.number() })).nullish();
const ROOTLESS = z.object({
  host: z.object({
    cgroupVersion: z.string(),
    cgroupControllers: z.array(z.string()).nullish(),
    idMappings: z.object({ uidmap: ID_MAP, gidmap: ID_MAP }),
  }),
});

/** Implements {@link Engine.info}. An engine that was unavailable is read again, because it may have been replaced. */
export function infoCalls(client: EngineClient): Pick<Engine, "info"> {
  const call = { operation: "report its status", timeoutMs: TIMEOUT_MS };
  let cached: { readonly info: EngineInfo; readonly atMs: number } | undefined;
  return {
    async info() {
      try {
        if (cached && performance.now() - cached.atMs < INFO_AGE_MS_MAX) {
          const { info } = cached;
          await client.done({ ...call, path: "/_ping" });
          return info;
        }
        cached = { info: await readInfo(client, call), atMs: performance.now() };
        client.idRange = cached.info.idRange;
        return cached.info;
      } catch (error) {
        cached = undefined;
        throw error;
      }
    },
  };
}

async function readInfo(client: EngineClient, call: Omit<Call, "path">): Promise<EngineInfo> {
  const info = await client.json(INFO, { ...call, path: "/info" }), { Name = "", DockerRootDir = "" } = info;
  const usesContainerd = info.DriverStatus?.some(([, value]) => value === "io.containerd.snapshotter.v1");
  const layerDirectory = usesContainerd ? await findContainerdRoot(client, call) : undefined;
  const rootless = info.Rootless ? (await client.json(ROOTLESS, { ...call, path: "/libpod/info" })).host : undefined;
  // Without cgroup v2 and controllers that are delegated to its account, a rootless engine can set no limit.
  const lacks = (controller: string) =>
    info.CgroupDriver === "none" ||
    (rootless !== undefined && (rootless.cgroupVersion !== "v2" || !rootless.cgroupControllers?.includes(controller)));
  // Podman's flags describe cgroup v1 only.
  const isOff = (flag: boolean | undefined) => client.name === "docker" && flag === false;
  const ignoredLimits = [
    ...lacks("memory") || isOff(info.MemoryLimit) ? ["memory"] : [],
    ...lacks("cpu") || isOff(info.CpuCfsQuota) ? ["cpus"] : [],
    ...lacks("pids") || isOff(info.PidsLimit) ? ["pids_limit"] : [],
  ];
  const storage = { directory: DockerRootDir, isLocal: Name === hostname(), ...layerDirectory && { layerDirectory } };
  return {
    version: info.ServerVersion,
    cpus: info.NCPU,
    memoryBytes: info.MemTotal,
    identity: DockerRootDir && `${Name}:${DockerRootDir}`,
    ...DockerRootDir && { storage },
    ...ignoredLimits.length > 0 && { ignoredLimits },
    ...rootless && { idRange: describeIdRange(rootless.idMappings) },
  };
}

/**
 * Finds where the containerd image store, the default since Docker 29, keeps images and containers' own files. No API
 * reports that directory. Returns undefined if Docker runs its own containerd, which uses Docker's data directory.
 */
async function findContainerdRoot(client: EngineClient, call: Omit<Call, "path">): Promise<string | undefined> {
  const { Containerd } = await client.json(CONTAINERD, { ...call, path: "/info", isUnversioned: true });
  if (Containerd?.Address.includes("/docker/containerd/")) return undefined;
  const configured = await Deno.readTextFile(CONTAINERD_CONFIG).then((text) => parseToml(text).root)
    .catch(() => undefined); // The file is optional.
  return typeof configured === "string" && configured !== "" ? configured : CONTAINERD_DEFAULT_ROOT;
}

function describeIdRange({ uidmap, gidmap }: z.output<typeof ROOTLESS>["host"]["idMappings"]): string {
  const highest = (map: z.output<typeof ID_MAP>) =>
    Math.max(0, ...(map ?? []).map((ids) => ids.container_id + ids.size - 1));
  return `Rootless Podman on this host only has the user IDs 0 to ${highest(uidmap)} and the group IDs 0 to ` +
    `${highest(gidmap)}. Use lower IDs, or extend its account's ranges in /etc/subuid and /etc/subgid`;
}
