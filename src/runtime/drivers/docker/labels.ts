/** Labels that identify knot's containers, volumes and networks. Their names and values are stable across releases. */
export const LABELS = {
  space: "knot.space",
  server: "knot.server",
  request: "knot.request",
  specHash: "knot.made-from",
  template: "knot.template",
  /** JSON array: the mount points of the container's volumes. */
  directories: "knot.folders",
  /** JSON array: the names of the volumes that the template declares. */
  volumes: "knot.volumes",
  /** The ID of the owner of a container or private network. */
  user: "knot.user",
  /** "private", "job" if the job names a network, or "none" for a restricted container. */
  network: "knot.network",
  /** The job's stop grace period in ms, if it sets one. */
  gracePeriod: "knot.stop-grace-ms",
  /** Present on the runner of a dev container. */
  runner: "knot.runner",
  /** JSON arrays: the definitions of a container's services, and the volumes that only they mount. */
  services: "knot.services",
  serviceMounts: "knot.service-mounts",
  /** On the container of a service: its name, and the ID of the space's container. A gateway has the latter too. */
  service: "knot.service",
  parent: "knot.parent",
  /** Present on a container with an egress list. JSON: the published ports and nameservers of its job. */
  restricted: "knot.restricted",
  /** On a gateway and on its cable: the ID of the restricted container that they connect. */
  gateway: "knot.gateway",
  cable: "knot.cable",
  /** On a gateway: the hash of its rules, and the public ranges of the host and the cluster that it treats as private. */
  rulesHash: "knot.rules-hash",
  hostRanges: "knot.host-ranges",
  /** On the marker of a volume that has not received all of its files: the name of that volume. */
  partial: "knot.partial",
} as const;

/** Labels by name. */
export type Labels = Readonly<Record<string, string>>;

/** This server's identity, which decides what it may touch in an engine that it shares with other servers. */
export interface Ownership {
  readonly serverId: string;
  /** Checks whether a server is a member of this cluster. */
  readonly isMember: (serverId: string) => boolean;
}

/** Checks whether this server created an object, or a server that is no longer a member. */
export function isManaged({ serverId, isMember }: Ownership, labels: Labels): boolean {
  const creator = labels[LABELS.server];
  return labels[LABELS.space] !== undefined && creator !== undefined && (creator === serverId || !isMember(creator));
}

/** Returns the labels that assign an object to a space of this server. */
export function spaceLabels({ serverId }: Ownership, spaceId: string): Labels {
  return { [LABELS.space]: spaceId, [LABELS.server]: serverId };
}
