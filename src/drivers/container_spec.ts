/** A folder or a named volume inside a container. */
export interface Mount {
  /** Name of a volume, or an absolute path on the server. */
  readonly source: string;
  readonly target: string;
  /** Docker's modes: `ro`, `rw`, `z`, `Z`, `nocopy`. */
  readonly modes: readonly string[];
}

/** A port of the server that leads into a container. */
export interface PublishedPort {
  /** 0 lets the engine choose a free one. */
  readonly hostPort: number;
  readonly containerPort: number;
  readonly protocol: "tcp" | "udp";
}

/** Who may pull from a registry. */
export interface RegistryLogin {
  readonly username: string;
  readonly password: string;
}

/** A container to be made. */
export interface ContainerSpec {
  readonly name: string;
  readonly image: string;
  readonly hostname: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The image's own where it is empty. */
  readonly command: readonly string[];
  /** `KEY=value`. */
  readonly environment: readonly string[];
  readonly mounts: readonly Mount[];
  readonly ports: readonly PublishedPort[];
  readonly privileged: boolean;
  /** `bridge`, `host`, `none`, `container:NAME`, or a network's name; "" for the engine's own. */
  readonly network: string;
  readonly capAdd: readonly string[];
  readonly capDrop: readonly string[];
  readonly devices: ReadonlyArray<{ readonly host: string; readonly container: string }>;
  readonly dns: readonly string[];
  readonly dnsSearch: readonly string[];
  /** `NAME:IP`. */
  readonly extraHosts: readonly string[];
  /** 0 for no limit. */
  readonly memoryBytes: number;
  /** 0 for no limit. */
  readonly cpus: number;
}
