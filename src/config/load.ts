import { z } from "zod";
import { checkConsistency, unsuitableDefaults } from "./check.ts";
import type { KnotConfig } from "./config.ts";
import { DEFAULTS, type Machine, thisMachine, withDerivedDefaults } from "./defaults.ts";
import { engineConfig } from "./engine_keys.ts";
import type { ReadFile } from "./file_ownership.ts";
import { readConfigFile } from "./file_source.ts";
import { type RawValue, shown } from "./raw_value.ts";
import { definitionOf, type Key, KEY_NAMES, type Values } from "./keys.ts";
import { type Environment, type Flags, readEnvironment, readFlags } from "./text_sources.ts";
import { isInHome } from "./value.ts";
import { backupConfig } from "./backup_keys.ts";
import { templateConfig } from "./template_keys.ts";
import { acmeConfig } from "./acme_keys.ts";
import { oidcConfig } from "./oidc_keys.ts";
import { limitsConfig } from "./limit_keys.ts";
import { snapshotConfig } from "./snapshot_keys.ts";

/** The inputs to {@link loadConfig}. */
export interface ConfigSources {
  /** By long name without dashes; `config` names the file. */
  readonly flags: Flags;
  readonly env: Environment;
  /** Base for relative paths, and the first directory searched for `knot.toml`. */
  readonly cwd: string;
  readonly home: string | undefined;
  readonly readFile: ReadFile;
  /** Overrides the system hostname and time zone used for defaults. */
  readonly machine?: Machine;
  /** Milliseconds since the Unix epoch; default: now. */
  readonly nowMs?: number;
}

/** A configuration or its errors. Messages are printable and contain no secrets. */
export type LoadResult =
  | {
    readonly kind: "loaded";
    readonly config: KnotConfig;
    /** The file that was read; absent where none was found. */
    readonly file?: string;
    readonly warnings: readonly string[];
    /** Further warnings that only `knot validate` prints, because other commands would repeat them at every run. */
    readonly advice: readonly string[];
  }
  | { readonly kind: "invalid"; readonly problems: readonly string[]; readonly warnings: readonly string[] };

/** Loads the file, environment and flags, in increasing precedence, and reports all errors together. */
export function loadConfig(sources: ConfigSources): LoadResult {
  const { flags, env, cwd, home, readFile, machine = thisMachine(), nowMs = Date.now() } = sources;
  const named = typeof flags.config === "string" ? flags.config : env.KNOT_CONFIG || undefined;
  const file = readConfigFile({ named: named && fromHome(named, home), cwd, home, readFile });
  const readings = [file, readEnvironment(env), readFlags(flags)];
  const problems = readings.flatMap((reading) => reading.problems);
  const warnings = readings.flatMap((reading) => reading.warnings);

  const given = lastOfEach(readings.flatMap((reading) => reading.given).map((one) => located(one, home)));
  const checked = checkEach(given);
  problems.push(...checked.problems);
  warnings.push(...checked.warnings);
  if (!file.unreadable) { // Otherwise keys in the unreadable file would be reported as missing.
    const name = (key: Key) => given.has(key) ? `${given.get(key)!.origin}: ${key}` : key;
    const found = checkConsistency({ values: checked.values, invalid: checked.invalid, name, cwd, readFile, nowMs });
    problems.push(...found.problems);
    warnings.push(...found.warnings);
  }
  if (problems.length > 0) return { kind: "invalid", problems: inOrder(problems), warnings: inOrder(warnings) };
  return {
    kind: "loaded",
    config: toConfig(withDerivedDefaults(checked.values, machine, env)),
    file: file.file,
    warnings: inOrder(warnings),
    advice: unsuitableDefaults(checked.values),
  };
}

/** Sorts messages by line number, with those that have none last. */
function inOrder(messages: readonly string[]): string[] {
  const line = (message: string) => Number(/^[^"]*?:(\d+):/.exec(message)?.[1] ?? Infinity);
  return messages.toSorted((a, b) => line(a) === line(b) ? 0 : line(a) - line(b));
}

/** Keeps the highest-precedence value of each key. Overridden values are not validated. */
function lastOfEach(given: readonly RawValue[]): ReadonlyMap<Key, RawValue> {
  return new Map(given.map((one) => [one.key, one]));
}

function located(one: RawValue, home: string | undefined): RawValue {
  const isPath = definitionOf(one.key).form === "path" && typeof one.value === "string";
  return isPath ? { ...one, value: fromHome(String(one.value), home) } : one;
}

function fromHome(path: string, home: string | undefined): string {
  return home !== undefined && isInHome(path) ? home + path.slice(1) : path;
}

function checkEach(given: ReadonlyMap<Key, RawValue>) {
  const accepted: Partial<Record<Key, unknown>> = {};
  const invalid = new Set<Key>();
  const problems: string[] = [];
  const warnings: string[] = [];
  for (const key of KEY_NAMES) {
    const one = given.get(key);
    if (one === undefined) continue;
    const { value, warning } = translated(one);
    if (warning !== undefined) warnings.push(warning);
    const result = definitionOf(key).schema.safeParse(value);
    if (result.success) accepted[key] = result.data;
    else {
      invalid.add(key);
      if (Array.isArray(value) && definitionOf(key).form === "list") accepted[key] = validEntries(value, result.error);
      problems.push(...issueLines(one, result.error));
    }
  }
  // Safe: each value passed its key's schema.
  const values = { ...DEFAULTS, ...accepted } as Values;
  return { values, invalid, problems, warnings };
}

/** One bad peer must not hide that another one uses the wrong transport. */
function validEntries(value: readonly unknown[], error: z.ZodError): unknown[] {
  const bad = new Set(error.issues.map((issue) => issue.path[0]));
  return value.filter((_, index) => !bad.has(index));
}

/** Maps upstream's two log levels above `error` to `error`. */
function translated({ key, value, origin }: RawValue): { value: unknown; warning?: string } {
  if (key !== "log.level" || (value !== "fatal" && value !== "panic")) return { value };
  return { value: "error", warning: `${origin}: log.level ${shown(value)} is treated as "error"` };
}

function issueLines(one: RawValue, error: z.ZodError): string[] {
  const { key, value, origin } = one;
  return error.issues.map((issue) => {
    const location = issue.path.map((step) => typeof step === "number" ? `[${step + 1}]` : `.${String(step)}`).join("");
    return `${origin}: ${key}${location} must ${issue.message}${notThis(one, valueAt(value, issue.path))}`;
  });
}

function characters(count: number): string {
  return count === 1 ? "1 character" : `${count} characters`;
}

function notThis({ key, origin }: RawValue, value: unknown): string {
  const { secret, form } = definitionOf(key);
  if (secret) {
    if (typeof value !== "string") return "";
    const end = /\s$/.test(value) ? ", including trailing whitespace" : "";
    return `; got ${characters([...value].length)}${end}`;
  }
  // Point out a quoted number in a file. Flag values are always strings.
  const quoted = typeof value === "string" && (form === "integer" || form === "boolean") && /:\d+$/.test(origin);
  return `, not ${quoted ? "the string " : ""}${shown(redacted(value))}`;
}

/** Redacts passwords in URLs. */
function redacted(value: unknown): unknown {
  return typeof value === "string" ? value.replace(/^([a-z.+-]+:\/*)[^/]*@/i, "$1…@") : value;
}

function valueAt(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>((at, step) => Array.isArray(at) && typeof step === "number" ? at[step] : at, value);
}

function toConfig(values: Values): KnotConfig {
  return {
    server: {
      listen: values["server.listen"],
      url: values["server.url"],
      wildcardDomain: values["server.wildcard_domain"].slice(1),
      cliDir: values["server.cli_dir"],
      codeServer: { dir: values["server.code_server_dir"], mirror: values["server.code_server_mirror"] },
      agent: { runtimeDir: values["server.agent_runtime_dir"], runtimeMirror: values["server.agent_runtime_mirror"] },
      ssh: { listen: values["server.ssh.listen"], resumable: values["server.ssh.resumable"] },
      zone: values["server.zone"],
      hostname: values["server.hostname"],
      encrypt: values["server.encrypt"],
      encryptPrevious: values["server.encrypt_previous"],
      timezone: values["server.timezone"],
      auditRetentionDays: values["server.audit_retention"],
      authIpRateLimiting: values["server.auth_ip_rate_limiting"],
      trustedProxies: values["server.trusted_proxies"],
      dataDir: values["server.data_dir"],
      cluster: {
        key: values["server.cluster.key"],
        id: values["server.cluster.id"],
        advertiseAddr: values["server.cluster.advertise_addr"],
        websocketAddr: values["server.cluster.websocket_addr"],
        bindAddr: values["server.cluster.bind_addr"],
        peers: values["server.cluster.peers"],
        compression: values["server.cluster.compression"],
        tcpOnly: values["server.cluster.tcp_only"],
        useProxy: values["server.cluster.use_proxy"],
      },
      tls: {
        certFile: values["server.tls.cert_file"],
        keyFile: values["server.tls.key_file"],
        caFile: values["server.tls.ca_file"],
        skipVerify: values["tls.skip_verify"],
      },
      docker: engineConfig(values, "docker"),
      podman: engineConfig(values, "podman"),
      nomad: {
        addr: values["server.nomad.addr"],
        token: values["server.nomad.token"],
        tokenFile: values["server.nomad.token_file"],
        namespace: values["server.nomad.namespace"],
        dc: values["server.nomad.dc"],
        region: values["server.nomad.region"],
        caFile: values["server.nomad.ca_file"],
        certFile: values["server.nomad.cert_file"],
        keyFile: values["server.nomad.key_file"],
      },
      kubernetes: {
        kubeconfig: values["server.kubernetes.kubeconfig"],
        context: values["server.kubernetes.context"],
        inCluster: values["server.kubernetes.in_cluster"],
        namespace: values["server.kubernetes.namespace"],
        storageClass: values["server.kubernetes.storage_class"],
        volumeSize: values["server.kubernetes.volume_size"],
        podOverlay: values["server.kubernetes.pod_overlay"],
      },
      defaultLimits: limitsConfig(values),
      localContainers: {
        networkRanges: values["server.local_containers.network_ranges"],
        privateRanges: values["server.local_containers.private_ranges"],
        gatewayImage: values["server.local_containers.gateway_image"],
        runtimePref: values["server.local_containers.runtime_pref"].filter((name) => name !== "apple"),
      },
      totp: {
        enabled: values["server.totp.enabled"],
        window: values["server.totp.window"],
        issuer: values["server.totp.issuer"],
      },
      backup: backupConfig(values),
      snapshots: snapshotConfig(values),
      templateValues: templateConfig(values),
      acme: acmeConfig(values),
      oidc: oidcConfig(values),
    },
    log: { level: values["log.level"], format: values["log.format"] },
  };
}
