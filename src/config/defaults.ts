import { normalizeTimezone } from "../base/mod.ts";
import { parseHostPort } from "./address.ts";
import { ENGINE_DEFAULTS } from "./engine_keys.ts";
import type { Values } from "./keys.ts";
import { BACKUP_DEFAULTS } from "./backup_keys.ts";
import { TEMPLATE_DEFAULTS } from "./template_keys.ts";
import { ACME_DEFAULTS } from "./acme_keys.ts";
import { OIDC_DEFAULTS } from "./oidc_keys.ts";
import { acmeDomains } from "./check_acme.ts";
import { LIMIT_DEFAULTS } from "./limit_keys.ts";
import { SNAPSHOT_DEFAULTS } from "./snapshot_keys.ts";

/** Host properties used for defaults. */
export interface Machine {
  readonly hostname: string;
  /** IANA name. */
  readonly timezone: string;
}

/** Longest zone name; a longer hostname is cut when it becomes the zone. */
const ZONE_LENGTH_MAX = 64;

/** Default values. Empty strings may be filled in by {@link withDerivedDefaults}. */
export const DEFAULTS: Values = {
  "server.listen": ":3000",
  "server.url": "",
  "server.wildcard_domain": "",
  "server.cli_dir": "",
  "server.code_server_dir": "",
  "server.code_server_mirror": "https://github.com/coder/code-server/releases/download",
  "server.agent_runtime_dir": "",
  "server.agent_runtime_mirror": "https://github.com/denoland/deno/releases/download",
  "server.ssh.listen": "",
  "server.ssh.resumable": true,
  "server.zone": "",
  "server.hostname": "",
  "server.encrypt": "",
  "server.encrypt_previous": [],
  "server.timezone": "",
  "server.audit_retention": 90,
  "server.auth_ip_rate_limiting": true,
  "server.trusted_proxies": [],
  "server.data_dir": "./knot-data",
  "server.cluster.key": "",
  "server.cluster.id": "",
  "server.cluster.advertise_addr": "",
  "server.cluster.websocket_addr": "",
  "server.cluster.bind_addr": "",
  "server.cluster.peers": [],
  "server.cluster.compression": true,
  "server.cluster.tcp_only": false,
  "server.cluster.use_proxy": false,
  "server.tls.cert_file": "",
  "server.tls.key_file": "",
  "server.tls.ca_file": "",
  ...ENGINE_DEFAULTS,
  ...LIMIT_DEFAULTS,
  "server.nomad.addr": "",
  "server.nomad.token": "",
  "server.nomad.token_file": "",
  "server.nomad.namespace": "default",
  "server.nomad.dc": "",
  "server.nomad.region": "",
  "server.nomad.ca_file": "",
  "server.nomad.cert_file": "",
  "server.nomad.key_file": "",
  "server.kubernetes.kubeconfig": "",
  "server.kubernetes.context": "",
  "server.kubernetes.in_cluster": false,
  "server.kubernetes.namespace": "",
  "server.kubernetes.storage_class": "",
  "server.kubernetes.volume_size": "10Gi",
  "server.kubernetes.pod_overlay": "",
  "server.local_containers.runtime_pref": ["docker", "podman"],
  "tls.skip_verify": false,
  "server.totp.enabled": false,
  "server.totp.window": 1,
  "server.totp.issuer": "Knot",
  ...BACKUP_DEFAULTS,
  ...SNAPSHOT_DEFAULTS,
  ...TEMPLATE_DEFAULTS,
  ...ACME_DEFAULTS,
  ...OIDC_DEFAULTS,
  "log.level": "info",
  "log.format": "text",
};

/** Fills in defaults that depend on other keys or on the host. */
export function withDerivedDefaults(
  values: Values,
  machine: Machine,
  env: Readonly<Record<string, string | undefined>> = {},
): Values {
  const hostname = values["server.hostname"] || machine.hostname;
  return {
    ...values,
    "server.hostname": hostname,
    "server.acme.domains": acmeDomains(values),
    "server.zone": values["server.zone"] || [...hostname].slice(0, ZONE_LENGTH_MAX).join(""),
    "server.timezone": values["server.timezone"] || machine.timezone,
    // Upstream configurations may set only the token, and rely on the default address.
    "server.nomad.addr": values["server.nomad.addr"] ||
      ((values["server.nomad.token"] || values["server.nomad.token_file"]) && "http://127.0.0.1:4646"),
    "server.nomad.dc": values["server.nomad.dc"] || (env.NOMAD_DC ?? ""),
    "server.nomad.region": values["server.nomad.region"] || (env.NOMAD_REGION ?? ""),
    "server.url": values["server.url"].replace(/\/+$/, "") || localUrl(values),
  };
}

/** Derives the local URL from the listen address and TLS settings. */
function localUrl(values: Values): string {
  const listen = parseHostPort(values["server.listen"]);
  const protocol = values["server.tls.cert_file"] === "" ? "http" : "https";
  const any = listen === undefined || ["", "0.0.0.0", "::"].includes(listen.host);
  const host = any ? "127.0.0.1" : listen.host;
  return `${protocol}://${host.includes(":") ? `[${host}]` : host}:${listen?.port ?? 3000}`;
}

/** Returns the system hostname and time zone, with fallbacks. */
export function thisMachine(): Machine {
  return { hostname: systemHostname() || "localhost", timezone: systemTimezone() };
}

function systemHostname(): string {
  try {
    return Deno.hostname();
  } catch {
    return ""; // The runtime denied permission.
  }
}

/** Returns the system time zone. With an empty or offset `TZ`, the runtime reports a name that it then rejects. */
function systemTimezone(): string {
  return normalizeTimezone(new Intl.DateTimeFormat().resolvedOptions().timeZone ?? "") ?? "UTC";
}
