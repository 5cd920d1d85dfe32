import { z } from "zod";
import { normalizeTimezone } from "../base/mod.ts";
import {
  bindProblem,
  clusterAddressProblem,
  networkProblem,
  urlProblem,
  websocketAddressProblem,
  withAsciiHost,
} from "./address.ts";
import { ENGINE_KEYS } from "./engine_keys.ts";
import { SCHEDULER_KEYS } from "./scheduler_keys.ts";
import { checkedText, choice, integer, label, list, path, toggle } from "./value.ts";
import { normalizeWildcardDomain, wildcardDomainProblem } from "./wildcard_domain.ts";
import { BACKUP_KEYS } from "./backup_keys.ts";
import { TEMPLATE_KEYS } from "./template_keys.ts";
import { ACME_KEYS } from "./acme_keys.ts";
import { OIDC_KEYS } from "./oidc_keys.ts";
import { LIMIT_KEYS } from "./limit_keys.ts";
import { SNAPSHOT_KEYS } from "./snapshot_keys.ts";

/** A configuration key's schema, flag and environment variable. */
export interface KeyDefinition {
  readonly schema: z.ZodType;
  /** How to parse a flag or environment value. Paths expand `~` in every source. */
  readonly form: "text" | "path" | "integer" | "boolean" | "list";
  /** Flag without its dashes. */
  readonly flag: string;
  /** Letter of the short flag, where there is one. */
  readonly short?: string;
  readonly environment: string;
  /** The value's placeholder in `--help`. */
  readonly placeholder: string;
  /** One line for `--help`, without full stop. */
  readonly help: string;
  /** Never shown in a message. */
  readonly secret?: true;
  /** Alternative full names accepted in the file. */
  readonly aliases?: readonly string[];
}

/** Peers are only seeds, so a longer list is a mistake. */
const PEERS_MAX = 1000;
/** Cloud load balancers use a few dozen ranges. */
const PROXIES_MAX = 256;
/** 100 years, effectively unlimited. */
const AUDIT_RETENTION_DAYS_MAX = 36_500;
/** More than 5 minutes of 30-second steps would keep a stolen code valid too long. */
const TOTP_WINDOW_MAX = 10;

/** Each key is tried in turn, and announced in member metadata. A rotation needs only one. */
const PREVIOUS_KEYS_MAX = 8;

/** 32 alphanumeric characters provide 190 bits. */
export const CLUSTER_KEY_LENGTH = 32;

const LOG_LEVELS = ["trace", "debug", "info", "warn", "error"] as const;

function encryptionKey({ mayBeEmpty }: { mayBeEmpty: boolean }) {
  return z.string({ error: "be a quoted string" }).refine(
    (value) => (mayBeEmpty && value === "") || [...value].length === 32,
    { error: 'have 32 characters (run "knot genkey")' },
  );
}

/** Every key of the configuration file, by its full name. */
export const KEYS = {
  "server.listen": {
    schema: checkedText((value) => bindProblem(value, 0), withAsciiHost),
    form: "text",
    flag: "listen",
    short: "l",
    environment: "KNOT_LISTEN",
    placeholder: "ADDRESS",
    help: "listen address for the web UI and API (default :3000)",
  },
  "server.url": {
    schema: checkedText((value) => value === "" ? undefined : urlProblem(value, ["http:", "https:"]), withAsciiHost),
    form: "text",
    flag: "url",
    short: "u",
    environment: "KNOT_URL",
    placeholder: "URL",
    help: "public URL of this server (default http://127.0.0.1:3000)",
  },
  "server.wildcard_domain": {
    schema: checkedText(wildcardDomainProblem, normalizeWildcardDomain),
    form: "text",
    flag: "wildcard-domain",
    environment: "KNOT_WILDCARD_DOMAIN",
    placeholder: "*.DOMAIN",
    help: "wildcard DNS name for web ports and the browser editor",
  },
  "server.cli_dir": {
    schema: path(),
    form: "path",
    flag: "cli-dir",
    environment: "KNOT_CLI_DIR",
    placeholder: "DIR",
    help: "release executables for other platforms, which the web UI offers for download",
  },
  "server.code_server_dir": {
    schema: path(),
    form: "path",
    flag: "code-server-dir",
    environment: "KNOT_CODE_SERVER_DIR",
    placeholder: "DIR",
    help: "code-server installation for images without one (default: download on first use)",
  },
  "server.code_server_mirror": {
    schema: checkedText((value) => value === "" ? undefined : urlProblem(value, ["http:", "https:"])),
    form: "text",
    flag: "code-server-mirror",
    environment: "KNOT_CODE_SERVER_MIRROR",
    placeholder: "URL",
    help: "base URL of code-server's releases; empty disables the download",
  },
  "server.agent_runtime_dir": {
    schema: path(),
    form: "path",
    flag: "agent-runtime-dir",
    environment: "KNOT_AGENT_RUNTIME_DIR",
    placeholder: "DIR",
    help: "Linux builds of Deno for the agent in spaces, as ARCHITECTURE/deno",
  },
  "server.agent_runtime_mirror": {
    schema: checkedText((value) => value === "" ? undefined : urlProblem(value, ["http:", "https:"])),
    form: "text",
    flag: "agent-runtime-mirror",
    environment: "KNOT_AGENT_RUNTIME_MIRROR",
    placeholder: "URL",
    help: "base URL of Deno's releases, for the agent; empty disables the download",
  },
  "server.ssh.listen": {
    schema: checkedText((value) => value === "" ? undefined : bindProblem(value, 0), withAsciiHost),
    form: "text",
    flag: "ssh-listen",
    environment: "KNOT_SSH_LISTEN",
    placeholder: "ADDRESS",
    help: "address and port for direct SSH connections to spaces (default: off)",
  },
  "server.ssh.resumable": {
    schema: toggle(),
    form: "boolean",
    flag: "ssh-resumable",
    environment: "KNOT_SSH_RESUMABLE",
    placeholder: "true|false",
    help: "let the CLI verify SSH keys, so that connections resume (default true)",
  },
  "server.zone": {
    schema: label({ lengthMax: 64 }).refine((value) => !value.startsWith("!"), { error: 'not start with "!"' }),
    form: "text",
    flag: "zone",
    environment: "KNOT_ZONE",
    placeholder: "NAME",
    help: "zone that this server belongs to (default: the hostname)",
  },
  "server.hostname": {
    schema: label({ lengthMax: 253 }),
    form: "text",
    flag: "hostname",
    environment: "KNOT_HOSTNAME",
    placeholder: "NAME",
    help: "hostname of this server (default: the system hostname)",
  },
  "server.encrypt": {
    schema: encryptionKey({ mayBeEmpty: true }),
    form: "text",
    flag: "encrypt",
    environment: "KNOT_ENCRYPT",
    placeholder: "KEY",
    help: "32-character key that encrypts stored secrets",
    secret: true,
  },
  "server.encrypt_previous": {
    schema: list(encryptionKey({ mayBeEmpty: false }), { lengthMax: PREVIOUS_KEYS_MAX }),
    form: "list",
    flag: "encrypt-previous",
    environment: "KNOT_ENCRYPT_PREVIOUS",
    placeholder: "KEY",
    help: "further key that decrypts stored secrets, while server.encrypt is replaced",
    secret: true,
  },
  "server.timezone": {
    schema: checkedText(
      (value) => value === "" || normalizeTimezone(value) ? undefined : 'be an IANA time zone, such as "Europe/London"',
      (value) => normalizeTimezone(value) ?? value,
    ),
    form: "text",
    flag: "timezone",
    environment: "KNOT_TIMEZONE",
    placeholder: "ZONE",
    help: "default IANA time zone for users (default: the system time zone)",
  },
  "server.audit_retention": {
    schema: integer({ min: 1, max: AUDIT_RETENTION_DAYS_MAX, unit: "days" }),
    form: "integer",
    flag: "audit-retention",
    environment: "KNOT_AUDIT_RETENTION",
    placeholder: "DAYS",
    help: "audit log retention in days (default 90)",
  },
  "server.auth_ip_rate_limiting": {
    schema: toggle(),
    form: "boolean",
    flag: "auth-ip-rate-limiting",
    environment: "KNOT_AUTH_IP_RATE_LIMITING",
    placeholder: "true|false",
    help: "rate-limit sign-in attempts per client address (default true)",
  },
  "server.trusted_proxies": {
    schema: list(checkedText(networkProblem), { lengthMax: PROXIES_MAX }),
    form: "list",
    flag: "trusted-proxy",
    environment: "KNOT_TRUSTED_PROXIES",
    placeholder: "ADDRESS",
    help: "IP address or CIDR range of a reverse proxy whose X-Forwarded-For is trusted",
  },
  "server.data_dir": {
    schema: path({ lengthMin: 1 }),
    form: "path",
    flag: "data-dir",
    environment: "KNOT_DATA_DIR",
    placeholder: "DIR",
    help: "data directory (default ./knot-data)",
  },
  "server.cluster.key": {
    schema: z.string({ error: "be a quoted string" }).refine((value) => value === "" || isClusterKey(value), {
      error: `be ${CLUSTER_KEY_LENGTH} letters and digits (run "knot genkey")`,
    }),
    form: "text",
    flag: "cluster-key",
    environment: "KNOT_CLUSTER_KEY",
    placeholder: "KEY",
    help: "shared cluster key, from knot genkey",
    secret: true,
  },
  "server.cluster.id": {
    schema: label({ lengthMax: 128 }),
    form: "text",
    flag: "cluster-id",
    environment: "KNOT_CLUSTER_ID",
    placeholder: "ID",
    help: "cluster that knot cluster join has joined; if set, the server never offers setup",
  },
  "server.cluster.advertise_addr": {
    schema: checkedText((value) => value === "" ? undefined : clusterAddressProblem(value), withAsciiHost),
    form: "text",
    flag: "cluster-advertise-addr",
    environment: "KNOT_CLUSTER_ADVERTISE_ADDR",
    placeholder: "ADDRESS",
    help: "address advertised to peers, as host:port or wss://host/; enables cluster mode",
  },
  "server.cluster.websocket_addr": {
    schema: checkedText((value) => value === "" ? undefined : websocketAddressProblem(value), withAsciiHost),
    form: "text",
    flag: "cluster-websocket-addr",
    environment: "KNOT_CLUSTER_WEBSOCKET_ADDR",
    placeholder: "URL",
    help: "also accept WebSocket peers at this URL, if the advertised address is host:port",
  },
  "server.cluster.bind_addr": {
    schema: checkedText((value) => value === "" ? undefined : bindProblem(value, 1), withAsciiHost),
    form: "text",
    flag: "cluster-bind-addr",
    environment: "KNOT_CLUSTER_BIND_ADDR",
    placeholder: "ADDRESS",
    help: "UDP and TCP listen address (default: the advertised port on all interfaces)",
  },
  "server.cluster.peers": {
    schema: list(checkedText(clusterAddressProblem, withAsciiHost), { lengthMax: PEERS_MAX }),
    form: "list",
    flag: "cluster-peer",
    environment: "KNOT_CLUSTER_PEERS",
    placeholder: "ADDRESS",
    help: "address of a peer to join",
  },
  "server.cluster.compression": {
    schema: toggle(),
    form: "boolean",
    flag: "cluster-compression",
    environment: "KNOT_CLUSTER_COMPRESSION",
    placeholder: "true|false",
    help: "compress cluster traffic (default true)",
  },
  "server.cluster.tcp_only": {
    schema: toggle(),
    form: "boolean",
    flag: "cluster-tcp-only",
    environment: "KNOT_CLUSTER_TCP_ONLY",
    placeholder: "true|false",
    help: "disable UDP for cluster traffic (default false)",
  },
  "server.cluster.use_proxy": {
    schema: toggle(),
    form: "boolean",
    flag: "cluster-use-proxy",
    environment: "KNOT_CLUSTER_USE_PROXY",
    placeholder: "true|false",
    help: "connect to WebSocket peers through HTTPS_PROXY (default false)",
  },
  "server.tls.cert_file": {
    schema: path(),
    form: "path",
    flag: "cert-file",
    environment: "KNOT_CERT_FILE",
    placeholder: "FILE",
    help: "PEM certificate chain; enables TLS",
  },
  "server.tls.key_file": {
    schema: path(),
    form: "path",
    flag: "key-file",
    environment: "KNOT_KEY_FILE",
    placeholder: "FILE",
    help: "PEM private key for the certificate",
  },
  "server.tls.ca_file": {
    schema: path(),
    form: "path",
    flag: "ca-file",
    environment: "KNOT_CA_FILE",
    placeholder: "FILE",
    help: "PEM file with additional CA certificates to trust",
    aliases: ["tls.ca_file"],
  },
  ...ENGINE_KEYS,
  ...LIMIT_KEYS,
  ...SCHEDULER_KEYS,
  "server.local_containers.runtime_pref": {
    // "apple" is accepted for compatibility with upstream configurations.
    schema: list(choice(["docker", "podman", "apple"]), { lengthMax: 3 }),
    form: "list",
    flag: "local-container-runtime-pref",
    environment: "KNOT_LOCAL_CONTAINERS_RUNTIME_PREF",
    placeholder: "NAME",
    help: "container engine preference for templates that allow either (default docker, podman)",
  },
  "tls.skip_verify": {
    schema: toggle(),
    form: "boolean",
    flag: "tls-skip-verify",
    environment: "KNOT_TLS_SKIP_VERIFY",
    placeholder: "true|false",
    help: "skip TLS certificate verification for peers (default false; insecure)",
    aliases: ["server.tls.skip_verify"],
  },
  "server.totp.enabled": {
    schema: toggle(),
    form: "boolean",
    flag: "enable-totp",
    environment: "KNOT_ENABLE_TOTP",
    placeholder: "true|false",
    help: "require two-factor authentication (TOTP) at sign-in (default false)",
  },
  "server.totp.window": {
    schema: integer({ min: 0, max: TOTP_WINDOW_MAX, unit: "codes" }),
    form: "integer",
    flag: "totp-window",
    environment: "KNOT_TOTP_WINDOW",
    placeholder: "STEPS",
    help: "number of TOTP time steps accepted before and after the current one (default 1)",
  },
  "server.totp.issuer": {
    schema: label({ lengthMin: 1, lengthMax: 64 })
      .refine((value) => !value.includes(":"), {
        error: "not contain a colon (authenticator apps use it as a separator)",
      }),
    form: "text",
    flag: "totp-issuer",
    environment: "KNOT_TOTP_ISSUER",
    placeholder: "NAME",
    help: "name shown in authenticator apps (default Knot)",
  },
  ...BACKUP_KEYS,
  ...SNAPSHOT_KEYS,
  ...TEMPLATE_KEYS,
  ...ACME_KEYS,
  ...OIDC_KEYS,
  "log.level": {
    schema: choice(LOG_LEVELS),
    form: "text",
    flag: "log-level",
    environment: "KNOT_LOGLEVEL",
    placeholder: "LEVEL",
    help: "trace, debug, info, warn or error (default info)",
  },
  "log.format": {
    schema: choice(["text", "json"]),
    form: "text",
    flag: "log-format",
    environment: "KNOT_LOG_FORMAT",
    placeholder: "FORMAT",
    help: "text or json (default text)",
  },
} as const satisfies Record<string, KeyDefinition>;

/** Full name of a key, such as `server.cluster.key`. */
export type Key = keyof typeof KEYS;

/** The checked values of all keys. */
export type Values = { -readonly [Name in Key]: z.output<(typeof KEYS)[Name]["schema"]> };

/** All full names, in the order of the example file. */
export const KEY_NAMES = Object.keys(KEYS) as readonly Key[];

/** Returns the definition of `key`. */
export function definitionOf(key: Key): KeyDefinition {
  return KEYS[key];
}

/** Resolves a full name or alias to its key. */
export function keyNamed(name: string): Key | undefined {
  return KEY_NAMES.find((key) => key === name || definitionOf(key).aliases?.includes(name));
}

/** Checks whether `name` is a known section, such as `server.cluster`. */
export function isSection(name: string): boolean {
  return KEY_NAMES.some((key) => key.startsWith(`${name}.`));
}

function isClusterKey(value: string): boolean {
  return value.length === CLUSTER_KEY_LENGTH && /^[A-Za-z0-9]+$/.test(value);
}
