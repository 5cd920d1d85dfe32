import { addressMode, type ClusterMode } from "./address.ts";
import type { BackupConfig } from "./backup_keys.ts";
import type { EngineConfig } from "./engine_keys.ts";
import type { TemplateConfig } from "./template_keys.ts";
import type { AcmeConfig } from "./acme_keys.ts";
import type { OidcConfig } from "./oidc_keys.ts";
import type { LimitsConfig } from "./limit_keys.ts";
import type { SnapshotConfig } from "./snapshot_keys.ts";

/** The validated server configuration, with defaults applied. */
export interface KnotConfig {
  readonly server: {
    /** `host:port` or `:port`; port 0 takes a free one. */
    readonly listen: string;
    readonly url: string;
    /** Without the asterisk and with an optional port, such as `.spaces.example.net`; '' if not configured. */
    readonly wildcardDomain: string;
    /** Directory with the CLI for other platforms, or ''. */
    readonly cliDir: string;
    /** Sources of code-server for images without it; '' disables a source. */
    readonly codeServer: { readonly dir: string; readonly mirror: string };
    /** Sources of the agent's runtime for spaces on another OS or CPU; '' disables a source. */
    readonly agent: { readonly runtimeDir: string; readonly runtimeMirror: string };
    /** '' disables the SSH listener. */
    readonly ssh: { readonly listen: string; readonly resumable: boolean };
    readonly zone: string;
    readonly hostname: string;
    /** Encryption key for stored secrets: 32 characters, or empty to disable encryption. */
    readonly encrypt: string;
    /** Further keys that decrypt stored secrets, while `encrypt` is replaced. */
    readonly encryptPrevious: readonly string[];
    readonly timezone: string;
    readonly auditRetentionDays: number;
    readonly authIpRateLimiting: boolean;
    /** Addresses and CIDR ranges whose `X-Forwarded-For` is trusted. */
    readonly trustedProxies: readonly string[];
    readonly dataDir: string;
    readonly cluster: {
      readonly key: string;
      /** The cluster whose invitation this server has redeemed, or "". */
      readonly id: string;
      /** '' turns cluster mode off. */
      readonly advertiseAddr: string;
      /** The URL at which a `host:port` server also accepts WebSocket peers, or "". */
      readonly websocketAddr: string;
      readonly bindAddr: string;
      readonly peers: readonly string[];
      readonly compression: boolean;
      readonly tcpOnly: boolean;
      /** Whether WebSocket connections to peers use the environment's proxy. */
      readonly useProxy: boolean;
    };
    readonly tls: {
      readonly certFile: string;
      readonly keyFile: string;
      readonly caFile: string;
      readonly skipVerify: boolean;
    };
    readonly docker: EngineConfig;
    readonly podman: EngineConfig;
    /** Disabled while `addr` is empty. */
    readonly nomad: {
      readonly addr: string;
      readonly token: string;
      readonly tokenFile: string;
      readonly namespace: string;
      readonly dc: string;
      readonly region: string;
      readonly caFile: string;
      readonly certFile: string;
      readonly keyFile: string;
    };
    /** Disabled unless `kubeconfig` or `inCluster` is set. */
    readonly kubernetes: {
      readonly kubeconfig: string;
      readonly context: string;
      readonly inCluster: boolean;
      readonly namespace: string;
      readonly storageClass: string;
      readonly volumeSize: string;
      readonly podOverlay: string;
    };
    readonly defaultLimits: LimitsConfig;
    /** Settings shared by the Docker and Podman drivers. */
    readonly localContainers: {
      readonly runtimePref: ReadonlyArray<"docker" | "podman">;
      readonly networkRanges: readonly string[];
      readonly privateRanges: readonly string[];
      /** "" if each host builds the image. */
      readonly gatewayImage: string;
    };
    readonly totp: { readonly enabled: boolean; readonly window: number; readonly issuer: string };
    readonly backup: BackupConfig;
    readonly snapshots: SnapshotConfig;
    readonly templateValues: TemplateConfig;
    readonly acme: AcmeConfig;
    readonly oidc: OidcConfig;
  };
  readonly log: { readonly level: "trace" | "debug" | "info" | "warn" | "error"; readonly format: "text" | "json" };
}

/** Returns the transport implied by `advertise_addr`. */
export function clusterMode(config: KnotConfig): ClusterMode {
  return addressMode(config.server.cluster.advertiseAddr);
}
