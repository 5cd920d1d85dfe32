import { z } from "zod";
import type { NomadVolume } from "../../../model/templates/mod.ts";
import { DriverError, type SpaceVolume, type StoredClaim, type Workload } from "../driver.ts";
import { type ApiClient, ignoreStatus } from "../scheduler/api_client.ts";
import { objectName } from "../scheduler/scheduler.ts";
import type { JobSpec } from "./job.ts";
import { chooseNode } from "./node_choice.ts";
import { VariableStore } from "./variables.ts";

/** Lets a user's spaces share a volume. */
const SHARED_ACCESS = { AccessMode: "single-node-multi-writer", AttachmentMode: "file-system" };

const VolumeRecord = z.object({
  name: z.string(),
  spaceId: z.string(),
  type: z.enum(["host", "csi"]),
  namespace: z.string(),
  /** The name of a host volume, or the ID of a CSI volume. */
  source: z.string(),
  nodeId: z.string().optional(),
  /** The default access settings, for a job that specifies none. */
  access: z.object({ AccessMode: z.string(), AttachmentMode: z.string() }).optional(),
  /** The volume existed before knot needed it, and is never deleted. */
  isExternal: z.boolean(),
});
type VolumeRecord = z.output<typeof VolumeRecord>;

interface VolumeStub {
  readonly ID: string;
  readonly Name: string;
  readonly NodeID?: string;
}

/**
 * Dynamic host volumes and CSI volumes. Each is recorded in a variable before it is created, because volumes have no
 * labels, and because repeating a creation without a fixed node would create an empty twin on another node.
 */
export class NomadVolumes {
  readonly #api: ApiClient;
  readonly #clusterId: () => string;
  readonly #records: VariableStore;
  readonly #namespace: string;

  constructor(api: ApiClient, { clusterId, namespace }: { clusterId: () => string; namespace: string }) {
    this.#api = api;
    this.#clusterId = clusterId;
    this.#namespace = namespace;
    this.#records = new VariableStore(api, () => `knot/${clusterId()}/volumes/`);
  }

  /** Lists the recorded volumes. One that Nomad does not have is unbound. */
  async list(): Promise<SpaceVolume[]> {
    const records = (await this.#records.list()).map(parseRecord);
    const hostVolumes = new Map<string, readonly VolumeStub[]>();
    for (const { namespace } of records.filter(({ type }) => type === "host")) {
      if (hostVolumes.has(namespace)) continue;
      const request = { operation: "list volumes", path: "/volumes", query: { type: "host", namespace } };
      hostVolumes.set(namespace, await this.#api.json<VolumeStub[] | null>(request) ?? []);
    }
    return await Array.fromAsync(records, async (record): Promise<SpaceVolume> => {
      const { name, spaceId, type, namespace, source, nodeId } = record;
      const volume = type === "csi"
        ? await this.#find(record)
        : hostVolumes.get(namespace)!.find(({ Name, NodeID }) => Name === source && NodeID === (nodeId ?? NodeID));
      return { name, spaceId, ...volume ? { uid: volume.ID } : { isUnbound: true } };
    });
  }

  /** Creates a volume of a workload if it is missing, on a node where `job` can run. */
  async create(name: string, workload: Workload, job: JobSpec): Promise<void> {
    const declared = workload.job.kind === "nomad"
      ? workload.job.volumes.find((volume) => volume.name === name)
      : undefined;
    const record = await this.#read(name) ?? await this.#reserve(name, { workload, job, declared });
    if (await this.#find(record) !== undefined) return;
    const { type, source, namespace, nodeId } = record;
    const request = { operation: `create volume "${name}"`, method: "PUT", query: { namespace } } as const;
    if (type === "csi") {
      // Plugins identify a volume by its name, so it must be as unique as the ID.
      const Name = declared?.source === source ? declared.settings.Name : source;
      const body = { Volumes: [{ ...declared?.settings, ID: source, Name, Namespace: namespace }] };
      await this.#api.json({ ...request, path: `/volume/csi/${encodeURIComponent(source)}/create`, body });
    } else {
      const settings = declared?.settings ??
        { PluginID: "mkdir", Parameters: { mode: "0777" }, RequestedCapabilities: [SHARED_ACCESS] };
      const body = { Volume: { ...settings, Name: source, Namespace: namespace, NodeID: nodeId } };
      await this.#api.json({ ...request, path: "/volume/host/create", body });
    }
  }

  /** Replaces knot's volume names in a job with Nomad's. A job without a namespace runs in that of its volumes. */
  async attach(source: JobSpec, names: readonly string[]): Promise<JobSpec> {
    const job = structuredClone(source);
    for (const request of (job.TaskGroups ?? []).flatMap((group) => Object.values(group.Volumes ?? {}))) {
      const record = names.includes(request.Source) ? await this.#read(request.Source) : undefined;
      if (record === undefined) continue;
      Object.assign(request, { Source: record.source, Type: record.type }, request.AccessMode ? {} : record.access);
      job.Namespace ||= record.namespace;
    }
    return job;
  }

  async remove(name: string): Promise<void> {
    const stored = await this.#records.read(this.#keyOf(name));
    if (stored === undefined) return;
    const record = parseRecord(stored);
    const volume = record.isExternal ? undefined : await this.#find(record);
    if (volume !== undefined) {
      const path = `/volume/${record.type}/${encodeURIComponent(volume.ID)}${record.type === "csi" ? "/delete" : ""}`;
      await this.#api.json({
        operation: `delete volume "${name}"`,
        method: "DELETE",
        path,
        query: { namespace: record.namespace },
      });
    }
    await this.#records.swap(stored.key, stored.version, undefined);
  }

  async #reserve(
    name: string,
    { workload, job, declared }: { workload: Workload; job: JobSpec; declared?: NomadVolume },
  ): Promise<VolumeRecord> {
    const identity = {
      type: declared?.type ?? "host",
      namespace: declared?.namespace || job.Namespace || this.#namespace,
      source: declared ? name : this.#keyOf(name),
    };
    const existing = await this.#find(identity);
    const record: VolumeRecord = {
      ...identity,
      name,
      spaceId: workload.spaceId,
      nodeId: identity.type === "host" ? existing?.NodeID ?? await this.#nodeFor(workload, job) : undefined,
      access: declared ? declared.settings.RequestedCapabilities?.[0] : SHARED_ACCESS,
      isExternal: declared !== undefined && existing !== undefined,
    };
    if (await this.#records.swap(this.#keyOf(name), undefined, JSON.stringify(record))) return record;
    throw new DriverError("transient", `Volume "${name}" is being created for another space`);
  }

  /** All host volumes of a space must be on one node. */
  async #nodeFor({ volumes, spaceId }: Workload, job: JobSpec): Promise<string> {
    const records = (await this.#records.list()).map(parseRecord).filter(({ nodeId }) => nodeId !== undefined);
    const sibling = records.find(({ name }) => volumes.includes(name)) ??
      records.find((record) => record.spaceId === spaceId);
    const byNode = Map.groupBy(records, ({ nodeId }) => nodeId);
    return sibling?.nodeId ??
      await chooseNode(this.#api, job, { missingVolumes: volumes, load: (id) => byNode.get(id)?.length ?? 0 });
  }

  async #find(
    { type, source, namespace, nodeId }: Pick<VolumeRecord, "type" | "source" | "namespace" | "nodeId">,
  ): Promise<VolumeStub | undefined> {
    const operation = `look up volume "${source}"`;
    if (type === "csi") {
      const path = `/volume/csi/${encodeURIComponent(source)}`;
      return await ignoreStatus([404], this.#api.json<VolumeStub>({ operation, path, query: { namespace } }));
    }
    const volumes = await this.#api.json<VolumeStub[] | null>({
      operation,
      path: "/volumes",
      query: { type, namespace, node_id: nodeId },
    });
    return volumes?.find(({ Name }) => Name === source);
  }

  async #read(name: string): Promise<VolumeRecord | undefined> {
    const stored = await this.#records.read(this.#keyOf(name));
    return stored && parseRecord(stored);
  }

  #keyOf(name: string): string {
    return objectName(this.#clusterId(), name);
  }
}

function parseRecord({ key, value }: StoredClaim): VolumeRecord {
  try {
    return VolumeRecord.parse(JSON.parse(value));
  } catch (cause) {
    throw new DriverError("rejected", `The Nomad variable of volume ${key} is malformed. Restore or delete it`, {
      cause,
    });
  }
}
